// A client program (docs/reference/clients.md) for the store of `testbed new`; it needs Node.js 18.
const server = `http://${process.env.TESTBED_HOST}:${process.env.TESTBED_PORT}`;

async function perform({ f, key, value, timeout_ms }) {
  if (f === "version") return { type: "fail", error: "the server has none" };
  const body = { write: { value }, cas: { expected: value?.[0], value: value?.[1] } }[f];
  try {
    const answer = await fetch(`${server}/keys/${encodeURIComponent(key)}`, {
      method: body ? "POST" : "GET",
      body: JSON.stringify(body),
      signal: AbortSignal.timeout(timeout_ms),
    });
    const content = await answer.json();
    if (answer.status === 409) return { type: "fail", error: "mismatch" };
    if (answer.ok || (answer.status === 404 && !body)) return { type: "ok", value: content.value };
    return { type: "info", error: `status ${answer.status}` };
  } catch (error) {
    // Only a request that was never sent has certainly failed.
    return { type: error.cause?.code === "ECONNREFUSED" ? "fail" : "info", error: (error.cause ?? error).message };
  }
}

require("node:readline").createInterface({ input: process.stdin }).on("line", async (line) => {
  const request = JSON.parse(line);
  console.log(JSON.stringify({ id: request.id, ...(await perform(request)) }));
});

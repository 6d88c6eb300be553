// A client program (docs/clients.md) for JetStream. Each set is a subject of one stream with three replicas.
const { existsSync } = require("node:fs");
const net = require("node:net");
const readline = require("node:readline");
const { randomUUID } = require("node:crypto");

const STREAM = { name: "sets", subjects: ["sets.*"], storage: "file" };
const STORE = "/var/lib/nats/jetstream";
const NO_STREAM = 10059;

let connection = null;

// Resolves to the server's INFO and a function that sends one request. Every payload is one line.
function connect() {
  return new Promise((resolve, reject) => {
    const socket = net.connect(process.env.TESTBED_PORT, process.env.TESTBED_HOST).setNoDelay();
    const inbox = `_INBOX.${randomUUID()}`;
    const waiting = new Map();
    let requests = 0;
    let answered = null;
    const request = (subject, text) =>
      new Promise((done) => {
        const reply = `${inbox}.${++requests}`;
        waiting.set(reply, done);
        socket.write(`PUB ${subject} ${reply} ${Buffer.byteLength(text)}\r\n${text}\r\n`);
      });
    socket.on("close", () => {
      connection = null;
      reject(new Error("connection closed"));
    });
    const lines = readline.createInterface({ input: socket, crlfDelay: Infinity }).on("error", reject);
    socket.on("error", reject);
    lines.once("line", (line) => {
      socket.write(`CONNECT {"verbose":false}\r\nSUB ${inbox}.* 1\r\n`);
      resolve({ info: JSON.parse(line.slice("INFO ".length)), request });
    });
    lines.on("line", (line) => {
      if (answered) {
        waiting.get(answered)?.(JSON.parse(line));
        waiting.delete(answered);
      }
      answered = line.startsWith("MSG ") && line.split(" ")[1];
      if (line === "PING") socket.write("PONG\r\n");
    });
  });
}

async function ask(server, subject, body) {
  const answer = await server.request(subject, JSON.stringify(body));
  if (answer.error) throw Object.assign(new Error(answer.error.description), answer.error);
  return answer;
}

const isEmptyServer = () => existsSync(STORE) && !existsSync(`${STORE}/$G/streams/sets`);
const settings = (server) => ({ ...STREAM, num_replicas: server.info.cluster ? 3 : 1 });
const streamInfo = (server) => ask(server, "$JS.API.STREAM.INFO.sets", {});

const operations = {
  version: async (server) => server.info.version,
  leader: async (server) => !server.info.cluster || (await streamInfo(server)).cluster.leader === server.info.server_name,
  async health(server) {
    const { cluster } = await streamInfo(server).catch((error) => {
      // After a restart, the servers may deny a stream that exists. Creating it then breaks it (docs/findings.md).
      if (error.err_code !== NO_STREAM || !isEmptyServer()) throw error;
      return ask(server, "$JS.API.STREAM.CREATE.sets", settings(server));
    });
    if (server.info.cluster && !cluster.leader) throw new Error("the stream has no leader");
  },
  async update_stream(server) {
    await ask(server, "$JS.API.STREAM.UPDATE.sets", { ...settings(server), description: randomUUID() });
  },
  // A filler is a message of its own, just ahead in the same stream, so that reading a set stays cheap.
  async add(server, subject, value, filler) {
    await Promise.all([filler && ask(server, "sets.filler", filler), ask(server, subject, value)]);
  },
  // Publishes a mark and reads up to it, so that a replica that lags cannot give a short answer.
  async elements(server, subject) {
    const mark = randomUUID();
    const elements = [];
    await ask(server, subject, mark);
    for (let seq = 1; ; ) {
      const { message } = await ask(server, "$JS.API.STREAM.MSG.GET.sets", { seq, next_by_subj: subject });
      const value = JSON.parse(Buffer.from(message.data, "base64"));
      if (value === mark) return elements;
      if (typeof value === "number") elements.push(value);
      seq = message.seq + 1;
    }
  },
};

async function perform({ f, key, value, filler, timeout_ms }) {
  let type = "fail"; // until something is sent
  const late = new Promise((_, reject) => setTimeout(reject, timeout_ms, new Error("timeout")));
  try {
    const server = await Promise.race([(connection ??= connect()), late]);
    const subject = `sets.${Buffer.from(key).toString("base64url")}`;
    type = "info";
    return { type: "ok", value: await Promise.race([operations[f](server, subject, value, filler), late]) };
  } catch (error) {
    return { type, error: error.message };
  }
}

readline.createInterface({ input: process.stdin }).on("line", async (line) => {
  const request = JSON.parse(line);
  console.log(JSON.stringify({ id: request.id, ...(await perform(request)) }));
});

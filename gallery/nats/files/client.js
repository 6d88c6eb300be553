// A client program (docs/reference/clients.md) for JetStream. Each key is a subject of one stream with three replicas.
const { existsSync } = require("node:fs");
const net = require("node:net");
const readline = require("node:readline");
const { setTimeout: sleep } = require("node:timers/promises");
const { randomUUID } = require("node:crypto");

const STREAM = { name: "sets", subjects: ["sets.*"], storage: "file" };
const STORE = "/var/lib/nats/jetstream";
const NO_STREAM = 10059;
const CATCH_UP_MS = 200; // how long a new consumer may take to deliver past messages
const IDLE_MS = 60_000; // an unused consumer is closed after this time

let connection = null;

// Resolves to the server's INFO, functions to request and to subscribe, and the sessions. Every payload is one line.
function connect() {
  return new Promise((resolve, reject) => {
    const socket = net.connect(process.env.TESTBED_PORT, process.env.TESTBED_HOST).setNoDelay();
    const inbox = `_INBOX.${randomUUID()}`;
    const waiting = new Map();
    const listeners = new Map();
    let requests = 0;
    let head = null;
    const request = (subject, text) =>
      new Promise((done) => {
        const reply = `${inbox}.${++requests}`;
        waiting.set(reply, done);
        socket.write(`PUB ${subject} ${reply} ${Buffer.byteLength(text)}\r\n${text}\r\n`);
      });
    const subscribe = (subject, listener) => {
      listeners.set(subject, listener);
      socket.write(`SUB ${subject} ${subject}\r\n`);
      return () => listeners.delete(subject) && socket.writable && socket.write(`UNSUB ${subject}\r\n`);
    };
    socket.on("close", () => {
      connection = null;
      reject(new Error("connection closed"));
    });
    const lines = readline.createInterface({ input: socket, crlfDelay: Infinity }).on("error", reject);
    socket.on("error", reject);
    lines.once("line", (line) => {
      socket.write(`CONNECT {"verbose":false}\r\nSUB ${inbox}.* 1\r\n`);
      resolve({ info: JSON.parse(line.slice("INFO ".length)), request, subscribe, sessions: new Map() });
    });
    lines.on("line", (line) => {
      if (head) {
        const [, subject, subscription, reply] = head;
        (listeners.get(subscription) ?? waiting.get(subject))?.(JSON.parse(line), reply);
        waiting.delete(subject);
      }
      head = line.startsWith("MSG ") && line.split(" ");
      if (line === "PING") socket.write("PONG\r\n");
    });
  });
}

async function ask(server, subject, body) {
  const answer = await server.request(subject, JSON.stringify(body) ?? "");
  if (answer.error) throw Object.assign(new Error(answer.error.description), answer.error);
  return answer;
}

const isEmptyServer = () => existsSync(STORE) && !existsSync(`${STORE}/$G/streams/sets`);
const settings = (server) => ({ ...STREAM, num_replicas: server.info.cluster ? 3 : 1 });
const streamInfo = (server) => ask(server, "$JS.API.STREAM.INFO.sets", {});

// An ordered consumer, as in NATS's own clients (ADR-17). The server numbers its deliveries, and may lose some
// on the way. After such a gap the consumer is closed, and its session resumes with a new one.
class Consumer {
  name = randomUUID();
  messages = [];
  received = 0;
  passedElsewhere = 0; // how far its session has got through other servers
  isClosed = false;
  onChange = () => {};

  constructor(server, position) {
    this.server = server;
    this.position = position;
    this.unsubscribe = server.subscribe(`_INBOX.${this.name}`, (value, reply) => this.receive(value, reply));
    this.idle = setTimeout(() => this.close(), IDLE_MS).unref();
  }

  create(subject) {
    const config = {
      name: this.name,
      deliver_subject: `_INBOX.${this.name}`,
      filter_subject: subject,
      deliver_policy: "by_start_sequence",
      opt_start_seq: this.position + 1,
      ack_policy: "none",
      max_deliver: 1,
      mem_storage: true,
      num_replicas: 1,
    };
    return ask(this.server, `$JS.API.CONSUMER.CREATE.sets.${this.name}`, { stream_name: "sets", config });
  }

  // The reply subject is $JS.ACK.stream.consumer.attempt.position.delivery.time.pending.
  receive(value, reply) {
    const [position, delivery] = reply.split(".").slice(5, 7).map(Number);
    if (delivery !== ++this.received) return this.close();
    this.messages.push({ position, value });
    this.onChange();
  }

  // Resolves when a condition holds, or the consumer is closed.
  until(condition) {
    return new Promise((resolve) => {
      this.onChange = () => (this.isClosed || condition()) && resolve();
      this.onChange();
    });
  }

  // Takes the place of heartbeats: fails if the consumer is gone, and closes it if its last deliveries are.
  async confirm() {
    const { delivered } = await ask(this.server, `$JS.API.CONSUMER.INFO.sets.${this.name}`);
    if (delivered.consumer_seq > this.received) this.close();
  }

  // The server removes a consumer some seconds after its subscriber has left.
  close() {
    this.isClosed = true;
    clearTimeout(this.idle);
    this.unsubscribe();
    this.onChange();
  }
}

// Leaves out the marks of `items`.
const eventsOf = (messages) => messages.filter(({ value }) => Array.isArray(value)).map(({ position, value }) => [position, ...value]);

// A delete is a message too, as in JetStream's key-value store.
const publishEvent = (f) => async (server, subject, { item }, filler) => {
  const [, { seq }] = await Promise.all([filler && ask(server, "sets.filler", filler), ask(server, subject, [f, item])]);
  return { item, position: seq };
};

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
  append: publishEvent("append"),
  delete: publishEvent("delete"),
  async watch(server, subject, { session, after }, _filler, late) {
    const id = `${subject} ${session}`;
    let consumer = server.sessions.get(id);
    try {
      if (!consumer || consumer.isClosed || consumer.position > after) {
        consumer?.close();
        consumer = new Consumer(server, after);
        server.sessions.set(id, consumer);
        const { num_pending } = await Promise.race([consumer.create(subject), late]);
        await Promise.race([consumer.until(() => consumer.received >= num_pending), sleep(CATCH_UP_MS), late]);
      } else if (!consumer.messages.length) {
        await Promise.race([consumer.confirm(), late]);
      }
    } catch (error) {
      consumer.close();
      throw error;
    }
    // A session may take turns among the servers. A new consumer for each turn would overload them.
    if (after > consumer.position) consumer.passedElsewhere = after;
    const events = eventsOf(consumer.messages.splice(0)).filter(([position]) => position > consumer.passedElsewhere);
    consumer.position = Math.max(after, ...events.map(([position]) => position));
    consumer.idle.refresh();
    return { session, after, events };
  },
  // Reads up to a mark, like `elements`.
  async items(server, subject, _value, _filler, late) {
    const mark = randomUUID();
    await ask(server, subject, mark);
    const consumer = new Consumer(server, 0);
    const isComplete = () => consumer.messages.some(({ value }) => value === mark);
    const reading = consumer.create(subject).then(() => consumer.until(isComplete));
    await Promise.race([reading, late]).finally(() => consumer.close());
    if (!isComplete()) throw new Error("a delivery was lost");
    const items = new Set();
    for (const [, f, item] of eventsOf(consumer.messages)) {
      if (f === "append") items.add(item);
      else items.delete(item);
    }
    return [...items];
  },
};

async function perform({ f, key, value, filler, timeout_ms }) {
  let type = "fail"; // until something is sent
  const late = new Promise((_, reject) => setTimeout(reject, timeout_ms, new Error("timeout")));
  try {
    const server = await Promise.race([(connection ??= connect()), late]);
    const subject = `sets.${Buffer.from(key).toString("base64url")}`;
    type = "info";
    return { type: "ok", value: await Promise.race([operations[f](server, subject, value, filler, late), late]) };
  } catch (error) {
    return { type, error: error.message };
  }
}

readline.createInterface({ input: process.stdin }).on("line", async (line) => {
  const request = JSON.parse(line);
  console.log(JSON.stringify({ id: request.id, ...(await perform(request)) }));
});

// One of the bare processes of the idle benchmark. They exchange as many messages as idle nodes,
// and do nothing else: their cost is the lower bound on this machine and runtime. Usage: bare.ts
// <own port> <all ports, the leader's first>

import { connect, createServer, type Socket } from "node:net";

/** Milliseconds between the leader's heartbeats. */
const heartbeatMs = 200;
/** The number of heartbeats between all-to-all probes. */
const heartbeatsPerContact = 5;
const messageBytes = 64;
/** Each message begins with one of these. */
const kind = { heartbeat: 1, probe: 2, reply: 3 } as const;

const [own = 0, ...ports] = process.argv.slice(2).map(Number);
const peers: Socket[] = [];
let heartbeats = 0;

function send(socket: Socket, messageKind: number): void {
  socket.write(Buffer.alloc(messageBytes, messageKind));
}

function tick(): void {
  if (++heartbeats % heartbeatsPerContact > 0) return;
  for (const peer of peers) send(peer, kind.probe);
}

function serve(socket: Socket): Socket {
  // The benchmark ends when a peer exits.
  socket.setNoDelay().on("error", () => undefined);
  return socket.on("data", (bytes: Buffer) => {
    for (let at = 0; at < bytes.length; at += messageBytes) {
      const messageKind = bytes[at];
      if (messageKind !== kind.reply) send(socket, kind.reply);
      if (messageKind === kind.heartbeat) tick();
    }
  });
}

function start(): void {
  for (const port of ports) if (port !== own) peers.push(serve(connect(port, "127.0.0.1")));
  if (own !== ports[0]) return;
  setInterval(() => {
    for (const peer of peers) send(peer, kind.heartbeat);
    tick();
  }, heartbeatMs);
}

process.once("disconnect", () => process.exit(0));
process.once("message", start);
createServer(serve).listen(own, "127.0.0.1", () => process.send?.("listening"));

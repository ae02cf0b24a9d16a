// A separate process that holds idle connections to a Redis listener.

import { connect, type Socket } from "node:net";

/** Connections that are opened at the same time. */
const concurrency = 100;

/** Opens a connection that completes the handshake and then stays idle. */
function open(port: number): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect(port, "127.0.0.1", () => {
      socket.write("CLIENT SETNAME idle\r\nPING\r\n");
    });
    let output = "";
    socket.on("error", reject);
    socket.on("close", () => reject(new Error("the node ended a connection")));
    socket.on("data", (data) => {
      output += data.toString();
      if (output === "+OK\r\n+PONG\r\n") resolve(socket);
    });
  });
}

async function main(port: number, count: number): Promise<void> {
  const sockets: Socket[] = [];
  while (sockets.length < count) {
    const next = Math.min(concurrency, count - sockets.length);
    sockets.push(...(await Promise.all(Array.from({ length: next }, () => open(port)))));
  }
  process.send?.("open");
  process.once("disconnect", () => process.exit(0));
}

await main(Number(process.argv[2]), Number(process.argv[3]));

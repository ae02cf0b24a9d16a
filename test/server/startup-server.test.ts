// The HTTP server of a joining node must hand over to the node, even with requests in flight.
import { connect } from "node:net";
import { expect, it } from "vitest";
import { StartupServer } from "../../src/server/node/startup-server.js";
import { freePort } from "../support/port-block.js";

it("closes even while a probe's handshake is pending", async () => {
  const port = await freePort();
  let onHandshake: (endHandshake: () => void) => void = () => undefined;
  const handshake = new Promise<() => void>((resolve) => {
    onHandshake = resolve;
  });
  const server = await StartupServer.open(`127.0.0.1:${port}`, {
    wrap: (receive) => (socket) => onHandshake(() => receive(socket)),
  });
  const prober = connect(port, "127.0.0.1").on("error", () => undefined);
  let response = "";
  prober.on("data", (part) => {
    response += part;
  });
  const disconnected = new Promise((resolve) => prober.once("close", resolve));
  const endHandshake = await handshake;
  const closed = server[Symbol.asyncDispose]();
  await new Promise((resolve) => setImmediate(resolve));
  endHandshake();
  prober.write("GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n");
  await Promise.all([closed, disconnected]);
  expect(response).toBe("");
});

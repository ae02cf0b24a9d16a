// The HTTP listener with slow clients.
import { connect } from "node:net";
import { expect, it } from "vitest";
import { HttpServer } from "../../../src/api/http/server.js";
import { freePort } from "../../support/port-block.js";

const sources = {
  notReady: () => undefined,
  metrics: () => Promise.resolve(""),
  metricsType: "text/plain",
};

it("keeps an idle connection longer than a load balancer's ten minutes", async () => {
  const server = new HttpServer(sources);
  const address = `127.0.0.1:${await freePort()}`;
  await server.listen(address);
  const { headers } = await fetch(`http://${address}/livez`);
  await server.close();
  expect(headers.get("keep-alive")).toBe("timeout=620");
});

it("disconnects a client that stalls in mid-request", async () => {
  const server = new HttpServer(sources, 100);
  const port = await freePort();
  await server.listen(`127.0.0.1:${port}`);
  const client = connect(port, "127.0.0.1");
  client.write("GET /livez HTTP/1.1\r\nHost: here\r\nX-Slow: ");
  const response = await new Promise((resolve) => {
    let text = "";
    client.on("data", (data) => {
      text += data;
    });
    client.on("error", () => undefined);
    client.on("close", () => resolve(text));
  });
  expect(response).toBe("");
  await server.close();
});

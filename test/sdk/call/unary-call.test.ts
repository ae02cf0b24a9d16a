// Unary calls to a node that never responds.
import { promisify } from "node:util";
import { Server, ServerCredentials } from "@grpc/grpc-js";
import { expect, it } from "vitest";
import { cacheServiceDefinition } from "../../../src/gen/services.js";
import { ChannelPool } from "../../../src/sdk/call/channel-pool.js";
import { callUnary } from "../../../src/sdk/call/unary-call.js";
import { onVirtualTime } from "../../virtual-time.js";

onVirtualTime();

it("cancels in-flight calls when the client is closed", async () => {
  const { invalidate } = cacheServiceDefinition;
  const node = new Server();
  const pool = new ChannelPool();
  const received = new Promise((resolve) =>
    node.addService({ invalidate }, { invalidate: resolve }),
  );
  const bind = promisify(node.bindAsync.bind(node));
  const address = `127.0.0.1:${await bind("127.0.0.1:0", ServerCredentials.createInsecure())}`;
  const startedAt = performance.now();
  const call = callUnary(invalidate, {}, { pool, address, timeoutMs: 5000 });
  await received;
  pool.close();
  await expect(call).rejects.toMatchObject({ code: "SHUTTING_DOWN", outcome: "indeterminate" });
  expect(performance.now() - startedAt).toBeLessThan(1000);
  node.forceShutdown();
});

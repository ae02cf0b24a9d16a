// Redis and HTTP clients of a node that is stopping.
import { afterEach, expect, it, vi } from "vitest";
import { RedisListener } from "../../src/api/resp/listener.js";
import { startRedisNode } from "./redis-node.js";

afterEach(() => void vi.restoreAllMocks());

it("rejects HTTP commands while it drains, and leaves time for the checkpoint", async () => {
  await using node = await startRedisNode();
  const set = async () => {
    const response = await fetch(`${node.url}/set/k/v`, { headers: { authorization: "Bearer x" } });
    return [response.status, await response.json()];
  };
  expect(await set()).toEqual([200, { result: "OK" }]);
  const { close } = RedisListener.prototype;
  const closeSpy = vi.spyOn(RedisListener.prototype, "close");
  closeSpy.mockImplementationOnce(function (this: RedisListener) {
    return close.call(this).then(() => new Promise(() => undefined));
  });
  await node.running.shutDown({ timeoutMs: 1000, handsOver: true });
  expect(closeSpy).toHaveBeenCalledOnce();
  expect(await set()).toEqual([503, { error: "LOADING this node is stopping" }]);
});

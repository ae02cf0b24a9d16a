// Which error a client reports when all its attempts to connect have failed.
import { expect, it, vi } from "vitest";
import { CacheError, connect } from "../../src/sdk/index.js";
import { TopologyWatcher } from "../../src/sdk/map/topology.js";

it("prefers the cause of an earlier attempt to the timeout of the last", async () => {
  using fetch = vi.spyOn(TopologyWatcher.prototype, "fetch");
  fetch.mockRejectedValueOnce(new CacheError("NO_PRIMARY", "no node can be reached"));
  fetch.mockRejectedValue(new CacheError("DEADLINE_EXCEEDED", "timed out connecting"));
  const connecting = connect({ endpoints: ["127.0.0.1:1"], timeoutMs: 300, shared: false });
  await expect(connecting).rejects.toMatchObject({ code: "NO_PRIMARY" });
});

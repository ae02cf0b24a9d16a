// However a node rejects a lease request for overload, no client then loads past an origin limit.
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from "vitest";
import { RateLimiter, RateLimiters } from "../../src/api/admission/rate-limiter.js";
import { RequestQueue } from "../../src/api/admission/request-queue.js";
import { TurnBudget } from "../../src/api/admission/turn-budget.js";
import { LoadShedder } from "../../src/base/load-shedder.js";
import { CacheError } from "../../src/model/cache-error.js";
import { connect as connectByFetch } from "../../src/sdk/fetch.js";
import { connect, text } from "../../src/sdk/index.js";
import { CacheService } from "../../src/service/cache-service.js";
import { FastPath } from "../../src/service/fast-path.js";
import { eventually } from "../eventually.js";
import { type OneNode, startOneNode } from "./one-node.js";

let node: OneNode;
beforeAll(async () => {
  node = await startOneNode();
  const config = { origin_concurrency: "5", max_bytes: "1mb" };
  await eventually(() => node.call("AdminService.CreateNamespace", { name: "limited", config }));
});
afterEach(() => void vi.restoreAllMocks());
afterAll(() => node[Symbol.asyncDispose]());

const error = new CacheError("OVERLOADED", "simulated");
const causes = {
  "a slow queue": () => {
    vi.spyOn(RequestQueue.prototype, "isFree", "get").mockReturnValue(false);
    vi.spyOn(LoadShedder.prototype, "sheds").mockReturnValue(true);
    // Every frame of a stream waits for one turn.
    const isSpent = vi.spyOn(TurnBudget.prototype, "isSpent", "get").mockReturnValue(true);
    vi.spyOn(TurnBudget.prototype, "enqueue").mockImplementation((resume) => {
      setTimeout(() => {
        isSpent.mockReturnValue(false);
        resume();
        isSpent.mockReturnValue(true);
      }, 2);
    });
  },
  "a rate limit": () => {
    const limiter = new RateLimiter({ now: () => 0 } as never, []);
    vi.spyOn(limiter, "take").mockImplementation(() => {
      throw error;
    });
    for (const method of ["open", "forAddress"] as const)
      vi.spyOn(RateLimiters.prototype, method).mockReturnValue(limiter);
  },
  "a full shard": () => {
    vi.spyOn(FastPath.prototype, "begin").mockReturnValue(false);
    vi.spyOn(CacheService.prototype, "execute").mockImplementation((_request, _options, respond) =>
      respond({ ok: false, error }),
    );
  },
};

describe.each(Object.entries(causes))("after %s", (_, overload) => {
  it.each(["sdk", "fetch"])("%s loads only where the origin has no limit", async (kind) => {
    // A new client has not learnt of the limit.
    await using sdk = await connect({ endpoints: [node.address], shared: false, maxAttempts: 2 });
    const edge = connectByFetch({ endpoints: [`http://${node.httpAddress}`] });
    const itemsOf = (name: string) =>
      kind === "sdk" ? sdk.namespace(name, { codec: text }) : edge.namespace(name, { codec: text });
    overload();
    const load = vi.fn(() => "loaded");
    const limited = itemsOf("limited").getOrLoad("k", load);
    await expect(limited).rejects.toMatchObject({ code: "ORIGIN_BUSY", retryable: true });
    expect(load).not.toHaveBeenCalled();
    expect(await itemsOf("default").getOrLoad("k", load)).toBe("loaded");
  });

  it.each([
    ["limited", "IF_MISS", "ORIGIN_BUSY"],
    ["limited", "NONE", "OVERLOADED"],
    ["default", "IF_MISS", "OVERLOADED"],
  ])("a gRPC read in %s with lease %s gets %s", async (namespace, lease, code) => {
    overload();
    const get = { namespace, key: Buffer.from("k"), lease };
    expect((await node.expectError("CacheService.Get", get)).error.code).toBe(code);
    const batch = await node.call("CacheService.Batch", { items: [{ get }] }).then(
      ({ results }) => JSON.stringify(results),
      ({ details }) => details,
    );
    expect(batch).toContain(code);
  });
});

it("does not let holdfast/fetch load when the retry of a shed request gets no response", async () => {
  const refusal = { code: "ORIGIN_BUSY", message: "shed", outcome: "refused", retryable: true };
  const send = vi.fn<typeof fetch>().mockRejectedValue(new Error("no connection"));
  send.mockResolvedValueOnce(Response.json({ error: refusal }, { status: 429 }));
  const client = connectByFetch({ endpoints: ["http://127.0.0.1:1"], fetch: send });
  const loading = client.namespace("limited", { codec: text }).getOrLoad("k", () => "loaded");
  await expect(loading).rejects.toMatchObject({ code: "ORIGIN_BUSY" });
});

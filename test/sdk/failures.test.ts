// The client while nodes die, hang and refuse requests: retry targets, request identities and
// deadlines, against fake nodes over the real protocol.
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { reasonTexts } from "../../src/model/released-texts.js";
import { type CacheClient, CacheError, connect, text } from "../../src/sdk/index.js";
import { until } from "../eventually.js";
import { onVirtualTime } from "../virtual-time.js";
import { FakeCluster } from "./fake-cluster.js";
import { Refusal } from "./fake-node.js";

let cluster: FakeCluster;
let client: CacheClient;

onVirtualTime();

beforeEach(async () => {
  cluster = await FakeCluster.start();
  client = await connect({ endpoints: cluster.endpoints, tryTimeoutMs: 150, timeoutMs: 3000 });
});

afterEach(async () => {
  await client.close();
  await cluster[Symbol.asyncDispose]();
});

type Identified = { clientId?: string; requestSeq?: number; ackedUpTo?: number };

/** Records the client and request ids that each node receives. */
function recordIdentities(): { node: string; clientId: string; requestSeq: number }[] {
  const seen: { node: string; clientId: string; requestSeq: number }[] = [];
  for (const node of cluster.nodes) {
    node.intercept = (_kind, request) => {
      const { clientId = "", requestSeq = 0 } = request as Identified;
      seen.push({ node: node.id, clientId, requestSeq });
      return undefined;
    };
  }
  return seen;
}

describe("a node that died", () => {
  it("is replaced by the new primary as soon as there is one", async () => {
    const [key = ""] = cluster.keysOn("n1", 1);
    const items = client.namespace("default", { codec: text });
    await items.set(key, "v");
    await cluster.node("n1").stop();
    const pending = items.get(key);
    await until("another node was asked", () =>
      cluster.nodes.some((node) => node.id !== "n1" && node.calls.some((c) => c.method === "get")),
    );
    cluster.failOver("n1", "n2");
    expect(await pending).toBe("v");
  });

  it("does not delay the requests to others", async () => {
    await cluster.node("n1").stop();
    const items = client.namespace("default");
    const dead = items.get(cluster.keysOn("n1", 1)[0] ?? "", { timeoutMs: 600 });
    const failed = expect(dead).rejects.toMatchObject({ outcome: "refused" });
    const startedAt = performance.now();
    await items.get(cluster.keysOn("n2", 1)[0] ?? "");
    expect(performance.now() - startedAt).toBeLessThan(500);
    await failed;
  });

  it("is used again once it is back", async () => {
    const [key = ""] = cluster.keysOn("n1", 1);
    const node = cluster.node("n1");
    await node.stop();
    const pending = client.namespace("default").get(key);
    await node.start();
    expect(await pending).toBeUndefined();
  });

  it("is identified by the id of the node that now has its address", async () => {
    await using singleNode = await FakeCluster.start({ nodes: 1 });
    await using one = await connect({ endpoints: singleNode.endpoints });
    const items = one.namespace("default");
    const node = singleNode.node("n1");
    expect((await items.lookup("k")).node).toBe("n1");
    await node.stop();
    node.name = "n9";
    await node.start();
    expect((await items.lookup("k")).node).toBe("n9");
  });

  it("is retried as long as there is no other", async () => {
    await using singleNode = await FakeCluster.start({ nodes: 1 });
    await using one = await connect({ endpoints: singleNode.endpoints });
    const items = one.namespace("default", { codec: text });
    await items.set("k", "v");
    const node = singleNode.node("n1");
    await node.stop();
    const refused = expect(items.get("k", { timeoutMs: 300 })).rejects;
    await refused.toMatchObject({ code: "NO_PRIMARY", outcome: "refused" });
    const pending = items.get("k");
    await node.start();
    expect(await pending).toBe("v");
  });
});

describe("a write that was relayed to an importer", () => {
  it.each([
    ["increment", reasonTexts["worker-lost"], "INDETERMINATE", 1],
    ["increment", "this node stopped during the write", "done", 2],
    ["delete", reasonTexts["worker-lost"], "done", 2],
  ] as const)("%s after '%s' ends as %s", async (method, message, expected, expectedAttempts) => {
    const failure = new Refusal("INDETERMINATE", message);
    await using singleNode = await FakeCluster.start({ nodes: 1 });
    await using one = await connect({ endpoints: singleNode.endpoints });
    let attempts = 0;
    singleNode.node("n1").intercept = () => (++attempts === 1 ? failure : undefined);
    const writing = one.namespace("default")[method]("k");
    const result = await writing.then(() => "done").catch(({ code }: CacheError) => code);
    expect([result, attempts]).toEqual([expected, expectedAttempts]);
  });
});

describe("a node that hangs", () => {
  it("costs one timeout, after which requests try other nodes first", async () => {
    const [key = ""] = cluster.keysOn("n1", 1);
    const items = client.namespace("default", { codec: text });
    const hung = cluster.node("n1");
    hung.hung = true;
    cluster.failOver("n1", "n3", false);
    expect(await items.get(key)).toBeUndefined();
    const before = hung.calls.filter(({ method }) => method === "get").length;
    const startedAt = performance.now();
    await items.get(cluster.keysOn("n2", 1)[0] ?? "");
    await items.get(key);
    expect(performance.now() - startedAt).toBeLessThan(140);
    expect(hung.calls.filter(({ method }) => method === "get")).toHaveLength(before);
  });

  it("costs only one timeout when all nodes hang, even for cross-namespace tags", async () => {
    for (const node of cluster.nodes) node.hung = true;
    const invalidate = () => client.invalidateTags(["t"], { timeoutMs: 1500 });
    await expect(invalidate()).rejects.toMatchObject({ code: "DEADLINE_EXCEEDED" });
    await expect(invalidate()).rejects.toMatchObject({
      code: "NO_PRIMARY",
      message: expect.stringMatching(/^no node responds; /),
    });
  });

  it("is tried last even by calls whose timeout is shorter than the detection time", async () => {
    const [key = ""] = cluster.keysOn("n1", 1);
    const items = client.namespace("default", { codec: text });
    await items.set(key, "v");
    cluster.node("n1").hung = true;
    cluster.failOver("n1", "n2", false);
    const pending = async () => items.get(key, { timeoutMs: 100 }).catch(() => undefined);
    const deadline = performance.now() + 3000;
    let value: string | undefined;
    while (value === undefined && performance.now() < deadline) value = await pending();
    expect(value).toBe("v");
  });

  it("delays thousands of writes, sent or not, until other nodes accept them", async () => {
    const [key = ""] = cluster.keysOn("n1", 1);
    const items = client.namespace("default", { codec: text });
    cluster.node("n1").hung = true;
    cluster.failOver("n1", "n2", false);
    // A node is sent 4,096 requests before it reports its limit.
    const sets = Array.from({ length: 4400 }, () => items.set(key, "v", { timeoutMs: 6000 }));
    const results = await Promise.allSettled(sets);
    expect(results.filter(({ status }) => status === "rejected")).toEqual([]);
  });

  it("fails unsent requests with a definite timeout", async () => {
    const [key = ""] = cluster.keysOn("n1", 1);
    const items = client.namespace("default", { codec: text });
    cluster.node("n1").hung = true;
    const sets = Array.from({ length: 4100 }, () => items.set(key, "v", { timeoutMs: 200 }));
    const late = { status: "rejected", reason: { code: "DEADLINE_EXCEEDED", outcome: "refused" } };
    expect((await Promise.allSettled(sets)).at(-1)).toMatchObject(late);
  });

  it("leaks no timer per pause", async () => {
    const items = client.namespace("default");
    const keys = cluster.nodes.flatMap(({ id }) => cluster.keysOn(id, 20));
    /** Takes the maximum over 200 ms, since occasionally all have just expired. */
    const maxTimers = async (): Promise<number> => {
      let max = 0;
      for (let sample = 0; sample < 40; sample++) {
        const active = process.getActiveResourcesInfo().filter((one) => one === "Timeout");
        max = Math.max(max, active.length);
        await new Promise((resolve) => setTimeout(resolve, 5));
      }
      return max;
    };
    let isStopped = false;
    const work = keys.map(async (key) => {
      while (!isStopped) await items.get(key).catch(() => undefined);
    });
    const whileBusy = await maxTimers();
    const node = cluster.node("n1");
    for (let pause = 0; pause < 3; pause++) {
      node.hung = true;
      await new Promise((resolve) => setTimeout(resolve, 400));
      node.hung = false;
      await items.get(keys[0] ?? "");
    }
    let afterwards = await maxTimers();
    const deadline = performance.now() + 2000;
    while (afterwards > whileBusy + 2 && performance.now() < deadline)
      afterwards = await maxTimers();
    isStopped = true;
    await Promise.all(work);
    expect(afterwards).toBeLessThanOrEqual(whileBusy + 2);
  });

  it("is no longer followed for the topology", async () => {
    await until("a node is watched", () => cluster.nodes.some((node) => node.watchers > 0));
    const watched = cluster.nodes.find((node) => node.watchers > 0);
    if (watched === undefined) throw new Error("nobody is watched");
    watched.hung = true;
    const items = client.namespace("default");
    await items.get(cluster.keysOn(watched.id, 1)[0] ?? "", { timeoutMs: 500 }).catch(() => {});
    await until("another node is watched", () =>
      cluster.nodes.some((node) => node !== watched && node.watchers > 0),
    );
  });

  it("can still complete a call with a late response during another attempt", async () => {
    const [key = ""] = cluster.keysOn("n1", 1);
    const items = client.namespace("default", { codec: text });
    await items.set(key, "v");
    const others = cluster.nodes.filter((node) => node.id !== "n1");
    // A node that hangs before its connection is verified gets no request.
    for (const { id } of others) await items.set(cluster.keysOn(id, 1)[0] ?? "", "v");
    let open: () => void = () => {};
    cluster.node("n1").gate = new Promise((resolve) => {
      open = resolve;
    });
    for (const node of others) node.hung = true;
    const events: string[] = [];
    const pending = items.get(key, { onRetry: (error) => void events.push(error.message) });
    await until("another node was asked", () =>
      others.some((node) => node.calls.some(({ method }) => method === "get")),
    );
    open();
    expect(await pending).toBe("v");
    expect(events[0]).toMatch(/has not responded for \d+ ms/);
  });

  it("makes a write indeterminate when the deadline passes", async () => {
    for (const node of cluster.nodes) node.hung = true;
    const items = client.namespace("default", { codec: text });
    const write = items.set("a", "v", { timeoutMs: 400 });
    await expect(write).rejects.toMatchObject({ code: "INDETERMINATE", outcome: "indeterminate" });
    const read = items.get("a", { timeoutMs: 400 });
    await expect(read).rejects.toMatchObject({ code: "DEADLINE_EXCEEDED", outcome: "refused" });
  });

  it("does not mask a live node's error for reads or indeterminate writes", async () => {
    const [key = ""] = cluster.keysOn("n1", 1);
    for (const id of ["n2", "n3"]) cluster.node(id).hung = true;
    cluster.node("n1").intercept = () => new Refusal("NO_PRIMARY", "shard 0 has no primary");
    const items = client.namespace("default", { codec: text });
    const read = items.get(key, { timeoutMs: 700 });
    await expect(read).rejects.toMatchObject({ code: "NO_PRIMARY", outcome: "refused" });
    const write = items.set(key, "v", { timeoutMs: 700 });
    await expect(write).rejects.toMatchObject({
      code: "INDETERMINATE",
      message: expect.stringContaining("NO_PRIMARY: shard 0 has no primary"),
    });
  });

  it("neither masks a refusal nor makes it indeterminate when unreachable", async () => {
    const [key = ""] = cluster.keysOn("n1", 1);
    for (const id of ["n2", "n3"]) await cluster.node(id).stop();
    cluster.node("n1").intercept = () => new Refusal("NO_PRIMARY", "shard 0 has no primary");
    const items = client.namespace("default", { codec: text });
    await expect(items.set(key, "v", { timeoutMs: 700 })).rejects.toMatchObject({
      code: "NO_PRIMARY",
      outcome: "refused",
      message: expect.stringContaining("shard 0 has no primary"),
    });
  });

  it("starts no attempt without enough time left, to avoid an indeterminate outcome", async () => {
    const attemptTimes: number[] = [];
    for (const node of cluster.nodes) {
      node.intercept = () => {
        attemptTimes.push(performance.now());
        return new Refusal("NO_PRIMARY", "no primary");
      };
    }
    const deadline = performance.now() + 800;
    const items = client.namespace("default", { codec: text });
    const write = items.set("a", "v", { timeoutMs: 800 });
    await expect(write).rejects.toMatchObject({ code: "NO_PRIMARY", outcome: "refused" });
    expect(attemptTimes.length).toBeGreaterThan(2);
    expect(Math.max(...attemptTimes)).toBeLessThan(deadline - 100);
  });

  it("does not block a caller that aborts", async () => {
    for (const node of cluster.nodes) node.hung = true;
    const items = client.namespace("default");
    const reason = new AbortController();
    const pending = items.get("a", { signal: reason.signal });
    reason.abort(new Error("enough"));
    await expect(pending).rejects.toMatchObject({ message: expect.stringContaining("aborted") });
  });
});

describe("a retried write", () => {
  it("carries the same identity to every node, and takes effect once", async () => {
    const [key = ""] = cluster.keysOn("n1", 1);
    const items = client.namespace("default", { codec: text });
    const seen = recordIdentities();
    const node = cluster.node("n1");
    const record = node.intercept;
    let lost = false;
    node.intercept = (kind, request) => {
      record(kind, request);
      if (lost) return undefined;
      lost = true;
      // The write takes effect, but its response is lost.
      const { clientId, requestSeq } = request as Identified;
      cluster.items.set(`default/${key}`, {
        value: Buffer.from("5"),
        version: 1,
        ttlMs: undefined,
        tags: [],
      });
      cluster.outcomes.set(`${clientId}/${requestSeq}`, 5);
      return new Refusal("INDETERMINATE", "the answer was lost");
    };
    expect(await items.increment(key, 5)).toMatchObject({ value: 5 });
    expect(seen.length).toBeGreaterThan(1);
    expect(new Set(seen.map(({ requestSeq }) => requestSeq)).size).toBe(1);
    expect(new Set(seen.map(({ clientId }) => clientId)).size).toBe(1);
  });

  it("stays indeterminate when a later attempt is refused", async () => {
    const items = client.namespace("default", { codec: text });
    let attempts = 0;
    for (const node of cluster.nodes) {
      node.intercept = () => {
        attempts++;
        return attempts === 1
          ? new Refusal("INDETERMINATE", "lost")
          : new Refusal("OUT_OF_MEMORY", "full");
      };
    }
    await expect(items.set("a", "v")).rejects.toMatchObject({
      code: "INDETERMINATE",
      outcome: "indeterminate",
      message: expect.stringContaining("full"),
    });
    expect(attempts).toBe(2);
  });

  it("acknowledges outcomes so that servers can discard them", async () => {
    const items = client.namespace("default", { codec: text });
    const seen: Identified[] = [];
    for (const node of cluster.nodes) {
      node.intercept = (_kind, request) => {
        const { requestSeq, ackedUpTo } = request as Identified;
        seen.push({ ...(requestSeq ? { requestSeq } : {}), ackedUpTo: ackedUpTo ?? 0 });
        return undefined;
      };
    }
    // The rejected request was never a write, and must not block anything.
    const wrong = [{ timeoutMs: 0 }, { writeConcern: "most" as "async" }];
    for (const options of wrong) await expect(items.set("a", "0", options)).rejects.toThrow();
    await items.set("a", "1");
    await items.set("a", "2");
    await items.set("a", "3");
    expect(seen.map(({ ackedUpTo }) => ackedUpTo)).toEqual([0, 1, 2]);
  });
});

describe("a refusal", () => {
  it("that is not retryable is returned immediately", async () => {
    let pending = 0;
    for (const node of cluster.nodes) {
      node.intercept = () => {
        pending++;
        return new Refusal("ITEM_TOO_LARGE", "at most 64 bytes");
      };
    }
    const items = client.namespace("default", { codec: text });
    const error = await items.set("a", "v").catch((reason: unknown) => reason);
    expect(error).toBeInstanceOf(CacheError);
    expect(error).toMatchObject({ code: "ITEM_TOO_LARGE", message: "at most 64 bytes" });
    expect(pending).toBe(1);
  });

  it("is retried at most maxAttempts times", async () => {
    await using limited = await connect({ endpoints: cluster.endpoints, maxAttempts: 4 });
    let pending = 0;
    for (const node of cluster.nodes) {
      node.intercept = () => {
        pending++;
        return new Refusal("OVERLOADED", "the queue is full");
      };
    }
    await expect(limited.namespace("default").get("a")).rejects.toMatchObject({
      code: "OVERLOADED",
      message: "the queue is full (after 4 attempts)",
    });
    expect(pending).toBe(4);
  });

  it("of one item in a batch does not affect the others", async () => {
    const keys = cluster.keysOn("n1", 3);
    for (const node of cluster.nodes) {
      node.intercept = (_kind, request) => {
        const { key } = request as { key: Uint8Array };
        const isSecond = Buffer.from(key).toString() === keys[1];
        return isSecond ? new Refusal("OUT_OF_MEMORY", "full") : undefined;
      };
    }
    const items = client.namespace("default", { codec: text });
    const writing = items.setMany(keys.map((key) => [key, "v"] as const));
    await expect(writing).rejects.toMatchObject({
      code: "OUT_OF_MEMORY",
      outcome: "indeterminate",
      results: [{ stored: true }, { code: "OUT_OF_MEMORY" }, { stored: true }],
    });
  });

  it("notifies the caller of every retry", async () => {
    let left = 2;
    for (const node of cluster.nodes) {
      node.intercept = () => (left-- > 0 ? new Refusal("NO_PRIMARY", "wait") : undefined);
    }
    const events: string[] = [];
    const onRetry = (error: CacheError) => void events.push(error.code);
    await client.namespace("default").get("a", { onRetry });
    expect(events).toEqual(["NO_PRIMARY", "NO_PRIMARY"]);
  });

  it("is still retried, as are other calls, when the retry callback throws", async () => {
    const items = client.namespace("default", { codec: text });
    let failures = 0;
    const onRetry = async (): Promise<void> => {
      if (failures++ === 0) throw new Error("no logger");
    };
    const keys = cluster.keysOn("n1", 20);
    cluster.node("n1").hung = true;
    const writes = keys.map((key, at) => items.set(key, "v", at === 0 ? { onRetry } : {}));
    await until("they are sent", () => cluster.node("n1").calls.length > 0);
    await cluster.node("n1").stop();
    const results = await Promise.allSettled(writes);
    expect(results).toHaveLength(keys.length);
  });
});

describe("a client", () => {
  it("rejects values that the protocol cannot encode, and stays usable", async () => {
    const items = client.namespace("default", { codec: text });
    const refused = { code: "INVALID_ARGUMENT", outcome: "refused" };
    await expect(items.increment("n", 1.5)).rejects.toMatchObject(refused);
    await expect(items.set("n", "v", { sourceVersion: 0.5 })).rejects.toMatchObject(refused);
    await items.set("n", "v");
    expect(await items.get("n")).toBe("v");
  });

  it("reports a write in flight at close as indeterminate", async () => {
    const [key = ""] = cluster.keysOn("n1", 1);
    const node = cluster.node("n1");
    let respond = (): void => undefined;
    const gate = new Promise<void>((resolve) => {
      respond = resolve;
    });
    await client.namespace("default").get(key);
    // Closing waits briefly for a response, which any node could send.
    for (const one of cluster.nodes) one.gate = gate;
    const written = client.namespace("default", { codec: text }).set(key, "v");
    const failed = expect(written).rejects.toMatchObject({ outcome: "indeterminate" });
    await until("the write was sent", () => node.calls.some(({ method }) => method === "set"));
    await client.close();
    await failed;
    respond();
  });
});

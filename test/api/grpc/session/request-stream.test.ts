// The request stream through a stub generated from the .proto files: out-of-order responses, no
// head-of-line blocking, refusals, cancellation and limits.
import { type ClientDuplexStream, status } from "@grpc/grpc-js";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { limits } from "../../../../src/model/limits.js";
import { eventually } from "../../../eventually.js";
import { type Message, type OneNode, startOneNode } from "../../../server/one-node.js";

let node: OneNode;
beforeAll(async () => {
  node = await startOneNode();
});
afterAll(async () => {
  await node[Symbol.asyncDispose]();
});

type Result = Message & { readonly tag: number };

/** A stream that records its responses. */
class Stream {
  readonly results: Result[] = [];
  readonly envelopes: Message[] = [];
  /** The number of results in each frame. */
  readonly counts: number[] = [];
  readonly #call: ClientDuplexStream<Message, Message>;
  ended: Message | undefined;

  constructor() {
    this.#call = node.duplex("CacheService.Session");
    this.#call.on("data", ({ results, ...envelope }: Message) => {
      this.results.push(...(results as Result[]));
      this.counts.push((results as Result[]).length);
      this.envelopes.push(envelope);
    });
    this.#call.on("error", () => {});
    this.#call.on("status", (ended: Message) => {
      this.ended = ended;
    });
  }

  send(...operations: Message[]): void {
    this.#call.write({ operations });
  }

  /** Waits for the results of these tags. */
  async resultsFor(...tags: number[]): Promise<Result[]> {
    await eventually(() => {
      const missing = tags.filter((tag) => !this.results.some((one) => one.tag === tag));
      if (missing.length > 0) throw new Error(`no result for ${missing.join(", ")}`);
    });
    return tags.map((tag) => this.results.find((one) => one.tag === tag) as Result);
  }

  async end(): Promise<Message> {
    this.#call.end();
    await eventually(() => expect(this.ended).toBeDefined());
    return this.ended as Message;
  }
}

const item = (text: string): Message => ({ namespace: "default", key: Buffer.from(text) });

/** Returns a message within a result, or an empty one if it is absent. */
const fieldOf = (result: Result | undefined, field: string): Message =>
  (result?.[field] ?? {}) as Message;

/** The epoch under which this node serves a key. */
async function epochOf(text: string): Promise<number> {
  const { fence } = await node.call("CacheService.Get", item(text));
  return (fence as { epoch: number }).epoch;
}

describe("a request stream", () => {
  it("sheds reads and increments that have queued past their deadline, but no delete", async () => {
    await node.call("CacheService.Set", { ...item("bulky"), value: Buffer.alloc(600_000) });
    const stream = new Stream();
    const reads = Array.from({ length: 20 }, (_, at) => ({ tag: at + 4, get: item("bulky") }));
    const late = { tag: 1, deadline_ms: 1, get: item("bulky") };
    const increment = { tag: 3, deadline_ms: 1, increment: { ...item("shed"), delta: 1 } };
    stream.send(...reads, late, increment, { tag: 2, deadline_ms: 1, delete: item("bulky") });
    const [read, deleted, incremented] = await stream.resultsFor(1, 2, 3);
    expect(fieldOf(incremented, "error")).toMatchObject({ code: "OVERLOADED", shed: true });
    expect(fieldOf(read, "error")).toMatchObject({
      code: "OVERLOADED",
      retryable: true,
      shed: true,
    });
    expect(fieldOf(deleted, "error")).not.toMatchObject({ shed: true });
    await stream.end();
  });

  it("yields during large batches so that heartbeats and other clients can run", async () => {
    const stream = new Stream();
    const tags = Array.from({ length: 3000 }, (_, at) => at + 1);
    stream.send(...tags.map((tag) => ({ tag, increment: { ...item("many"), delta: 1 } })));
    await eventually(() => expect(stream.results).toHaveLength(tags.length));
    expect(new Set(stream.results.map(({ tag }) => tag)).size).toBe(tags.length);
    expect(stream.counts[0]).toBeLessThan(tags.length / 2);
    await stream.end();
  });

  it("responds to every operation of a frame under its tag", async () => {
    const stream = new Stream();
    const epoch = await epochOf("a");
    stream.send(
      { tag: 1, set: { ...item("a"), value: Buffer.from("one"), ttl_ms: 60_000, epoch } },
      { tag: 2, get: { ...item("a"), epoch } },
      { tag: 3, get: { ...item("none"), epoch: await epochOf("none") } },
      { tag: 4, increment: { ...item("n"), delta: 5 } },
      { tag: 5, touch: { ...item("a"), no_ttl: true } },
      { tag: 6, delete: item("a") },
    );
    const [set, hit, miss, sum, touched, deleted] = await stream.resultsFor(1, 2, 3, 4, 5, 6);
    const version = fieldOf(set, "set")["version"];
    expect(set).toMatchObject({ set: { status: "STORED", achieved: 1 } });
    expect(hit).toMatchObject({ get: { status: "HIT", value: Buffer.from("one"), version } });
    expect(fieldOf(hit, "get")["ttl_ms"]).toBeGreaterThan(50_000);
    expect(miss).toMatchObject({ get: { status: "MISS" } });
    expect(fieldOf(miss, "get")["load_stamp"]).toBeGreaterThan(0);
    expect(sum).toMatchObject({ increment: { value: 5 } });
    expect(touched).toMatchObject({ touch: { status: "TOUCHED" } });
    expect(deleted).toMatchObject({ delete: { existed: true } });
    expect(stream.envelopes[0]).toMatchObject({ node: "n1", window: limits.sessionOperationsMax });
    expect(stream.envelopes[0]?.["map_version"]).toBeGreaterThan(0);
    expect(await stream.end()).toMatchObject({ code: status.OK });
  });

  it("gives each set its own tags, and rejects invalid ones", async () => {
    const stream = new Stream();
    const writes: [string, string[]][] = [
      ["gains", []],
      ["gains", ["rot", "grün"]],
      ["follows", []],
      ["loses", ["grün"]],
      ["loses", []],
      ["changes", ["grün"]],
      ["changes", ["blau"]],
      ["twice", ["grün", "grün"]],
      ["invalid", [""]],
    ];
    for (const [tag, [key, tags]] of writes.entries()) {
      const identity = { client_id: "tagger", request_seq: tag + 1 };
      const fields = { value: Buffer.from("v"), tags, epoch: await epochOf(key) };
      stream.send({ tag, set: { ...item(key), ...identity, ...fields } });
      const [result] = await stream.resultsFor(tag);
      if (key === "invalid") expect(result).toMatchObject({ error: { code: "INVALID_ARGUMENT" } });
      else expect(result).toMatchObject({ set: { status: "STORED" } });
    }
    await node.call("CacheService.Invalidate", { namespace: "default", tags: ["grün"] });
    const remaining: string[] = [];
    for (const key of new Map(writes).keys()) {
      if ((await node.call("CacheService.Get", item(key)))["status"] === "HIT") remaining.push(key);
    }
    expect(remaining).toEqual(["follows", "loses", "changes"]);
    await stream.end();
  });

  it("does not let one slow operation hold back the others", async () => {
    const stream = new Stream();
    const epoch = await epochOf("slow");
    // This request blocks on an epoch that the node never reaches.
    stream.send(
      { tag: 1, deadline_ms: 1500, get: { ...item("slow"), epoch: epoch + 1_000_000 } },
      { tag: 2, get: { ...item("slow"), epoch } },
    );
    const [late, quick] = await stream.resultsFor(1, 2);
    expect(stream.results.map(({ tag }) => tag)).toEqual([2, 1]);
    expect(quick).toMatchObject({ get: { status: "MISS" } });
    expect(late).toMatchObject({ error: { outcome: "REFUSED", retryable: true } });
    await stream.end();
  });

  it("stops reading while large writes are in flight", async () => {
    const stream = new Stream();
    const epoch = await epochOf("big");
    const set = { ...item("big"), value: Buffer.alloc(7_000_000), epoch: epoch + 1_000_000 };
    for (const tag of [1, 2]) stream.send({ tag, deadline_ms: 500, set });
    stream.send({ tag: 3, get: { ...item("big"), epoch } });
    await stream.resultsFor(1, 2, 3);
    expect(stream.results[0]?.tag).not.toBe(3);
    await stream.end();
  });

  it("frees a cancelled operation's tag and responds once", async () => {
    const stream = new Stream();
    const epoch = await epochOf("off");
    stream.send({ tag: 7, deadline_ms: 600, get: { ...item("off"), epoch: epoch + 1_000_000 } });
    stream.send({ cancel: 7 });
    expect(await stream.resultsFor(7)).toMatchObject([{ error: { code: "INDETERMINATE" } }]);
    stream.send({ tag: 8, deadline_ms: 700, get: { ...item("off"), epoch: epoch + 1_000_000 } });
    await stream.resultsFor(8);
    expect(stream.results.map(({ tag }) => tag)).toEqual([7, 8]);
    await stream.end();
  });

  it("refuses an operation with an error code and continues with the next", async () => {
    const stream = new Stream();
    const set = { ...item("a"), value: Buffer.from("v") };
    stream.send(
      { tag: 1, get: { namespace: "default", key: Buffer.alloc(0) } },
      { tag: 2, set: { ...set, ttl_ms: -5 } },
      { tag: 3, get: { ...item("a"), namespace: "nope" } },
      { tag: 4, fill: item("a") },
      { tag: 5 },
      { tag: 6, set: { ...set, client_id: "me" } },
      { tag: 7, set },
    );
    const results = await stream.resultsFor(1, 2, 3, 4, 5, 6, 7);
    expect(results.map((one) => fieldOf(one, "error")["code"])).toEqual([
      "KEY_TOO_LARGE",
      "INVALID_ARGUMENT",
      "UNKNOWN_NAMESPACE",
      "INVALID_ARGUMENT",
      "INVALID_ARGUMENT",
      "INVALID_ARGUMENT",
      undefined,
    ]);
    expect(fieldOf(results[1], "error")["message"]).toMatch(/ttl_ms is -5/);
    await stream.end();
  });

  it("refuses operations above the in-flight limit", async () => {
    const stream = new Stream();
    // One caller loads the item, and all others wait for it.
    await node.call("CacheService.Get", { ...item("loaded"), lease: "IF_MISS", lease_ms: 60_000 });
    const get = { ...item("loaded"), lease: "IF_MISS", wait_ms: 60_000 };
    const waiting = { deadline_ms: 60_000, get };
    const max = limits.sessionOperationsMax;
    stream.send(...Array.from({ length: max + 1 }, (_, n) => ({ tag: n + 1, ...waiting })));
    const [refused] = await stream.resultsFor(max + 1);
    expect(refused).toMatchObject({ error: { code: "OVERLOADED" } });
    stream.send(...Array.from({ length: max }, (_, n) => ({ cancel: n + 1 })));
    await stream.end();
    expect(stream.results).toHaveLength(max + 1);
  });

  it("splits read results that exceed the frame size", async () => {
    const stream = new Stream();
    const value = Buffer.alloc(1_000_000, 7);
    await node.call("CacheService.Set", { ...item("large"), value });
    const get = { ...item("large"), epoch: await epochOf("large") };
    stream.send(...Array.from({ length: 40 }, (_, n) => ({ tag: n + 1, get })));
    await stream.resultsFor(...Array.from({ length: 40 }, (_, n) => n + 1));
    expect(stream.envelopes.length).toBeGreaterThan(5);
    for (const one of stream.results) expect(one).toMatchObject({ get: { status: "HIT" } });
    await stream.end();
  });

  it("ends with INVALID_ARGUMENT on a malformed frame", async () => {
    const call = node.rawSession();
    const ended = new Promise<{ code: number }>((resolve) => call.on("status", resolve));
    call.on("error", () => {});
    call.resume();
    call.write(Buffer.from([0x0a, 0x7f, 0x08]));
    expect(await ended).toMatchObject({ code: status.INVALID_ARGUMENT });
  });
});

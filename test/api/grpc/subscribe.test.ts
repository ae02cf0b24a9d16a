// The invalidation stream through a stub generated from the .proto files: key, tag and namespace
// changes in shard order, resumed without a gap or with a reported one.
import { type ClientDuplexStream, status } from "@grpc/grpc-js";
import { afterAll, beforeAll, expect, it } from "vitest";
import { eventually } from "../../eventually.js";
import { type Message, type OneNode, startOneNode } from "../../server/one-node.js";

let node: OneNode;
beforeAll(async () => {
  node = await startOneNode();
});
afterAll(async () => {
  await node[Symbol.asyncDispose]();
});

type Event = Message & { readonly sequence: number };
type Update = Message & {
  readonly shard: number;
  readonly epoch: number;
  readonly sequence: number;
  readonly events: readonly Event[];
  readonly gap: boolean;
};

/** A subscription that records the events of one shard. */
class Subscriber {
  readonly responses: Message[] = [];
  readonly #call: ClientDuplexStream<Message, Message>;
  readonly #shard: number;
  ended: Message | undefined;

  constructor(shard: number, first: Message) {
    this.#shard = shard;
    this.#call = node.duplex("InvalidationService.Subscribe");
    this.#call.on("data", (response: Message) => this.responses.push(response));
    this.#call.on("error", () => {});
    this.#call.on("status", (ended: Message) => {
      this.ended = ended;
    });
    this.#call.write(first);
  }

  get updates(): Update[] {
    const all = this.responses.flatMap(({ shards }) => shards as Update[]);
    return all.filter(({ shard }) => shard === this.#shard);
  }

  get events(): Event[] {
    return this.updates.flatMap(({ events }) => events);
  }

  /**
   * Sends a probe and waits for its response, which confirms that all earlier events were
   * delivered.
   */
  async probe(number: number): Promise<void> {
    this.#call.write({ probe: number });
    await this.until(() => this.responses.some(({ answers }) => answers === number));
  }

  async until(holds: () => boolean): Promise<void> {
    await eventually(() => expect(holds()).toBe(true));
  }

  close(): void {
    this.#call.cancel();
  }
}

const item = (text: string): Message => ({ namespace: "default", key: Buffer.from(text) });
const start = (shard: number): Message => ({ positions: [{ shard }], client_id: "test" });

/** Writes a key and returns its shard. */
async function writeKey(text: string, extra: Message = {}): Promise<number> {
  const reply = await node.call("CacheService.Set", {
    ...item(text),
    value: Buffer.from("v"),
    ...extra,
  });
  return (reply["fence"] as { shard: number }).shard;
}

it("delivers every change in shard order and signals when it has caught up", async () => {
  const shard = await writeKey("{a}1");
  const subscriber = new Subscriber(shard, start(shard));
  await subscriber.probe(7);
  expect(subscriber.events).toEqual([]);
  expect(subscriber.updates[0]).toMatchObject({ gap: false, slots: { lo: expect.any(Number) } });
  await writeKey("{a}1", { tags: ["red"] });
  await node.call("CacheService.Increment", item("{a}n"));
  await node.call("CacheService.Touch", { ...item("{a}1"), ttl_ms: 5000 });
  await node.call("CacheService.Invalidate", { namespace: "default", tags: ["red"] });
  await node.call("CacheService.Delete", item("{a}1"));
  await node.call("CacheService.Invalidate", { namespace: "default", scope: "NAMESPACE" });
  await subscriber.probe(8);
  expect(
    subscriber.events.map(({ key, tag, whole_namespace: whole }) => whole || tag || `${key}`),
  ).toEqual(["{a}1", "{a}n", "{a}1", "red", "{a}1", true]);
  const sequences = subscriber.events.map(({ sequence }) => sequence);
  expect(sequences).toEqual([...sequences].sort((a, b) => a - b));
  expect(subscriber.updates.at(-1)?.sequence).toBeGreaterThanOrEqual(sequences.at(-1) ?? 0);
  subscriber.close();
});

it("resumes after a position or reports a gap", async () => {
  const shard = await writeKey("{b}1");
  const first = new Subscriber(shard, start(shard));
  await writeKey("{b}2");
  await first.until(() => first.events.length > 0);
  const { epoch, sequence } = first.updates.at(-1) as Update;
  first.close();
  await writeKey("{b}3");
  const next = new Subscriber(shard, { positions: [{ shard, epoch, sequence }] });
  await next.until(() => next.events.length > 0);
  expect(next.events.map(({ key }) => `${key}`)).toEqual(["{b}3"]);
  expect(next.updates.every(({ gap }) => !gap)).toBe(true);
  next.close();
  const wrongEpoch = new Subscriber(shard, { positions: [{ shard, epoch: epoch + 1, sequence }] });
  await wrongEpoch.until(() => wrongEpoch.updates.length > 0);
  expect(wrongEpoch.updates[0]).toMatchObject({ gap: true, events: [] });
  wrongEpoch.close();
});

it("filters by the requested namespaces", async () => {
  await node.call("AdminService.CreateNamespace", { name: "other" });
  const shard = await writeKey("{c}1");
  const subscriber = new Subscriber(shard, { ...start(shard), namespaces: ["other"] });
  await subscriber.probe(1);
  await writeKey("{c}1");
  await eventually(() => writeKey("{c}2", { namespace: "other" }));
  await subscriber.until(() => subscriber.events.some(({ key }) => `${key}` === "{c}2"));
  expect(subscriber.events.every(({ namespace }) => namespace === "other")).toBe(true);
  subscriber.close();
});

it("sends heartbeats while idle", async () => {
  const subscriber = new Subscriber(0, start(0));
  await subscriber.until(() => subscriber.responses.length > 0);
  const before = subscriber.responses.length;
  await subscriber.until(() => subscriber.responses.length > before + 1);
  subscriber.close();
});

it("refuses invalid requests with a specific error", async () => {
  const subscriber = new Subscriber(0, { positions: [{ shard: 70_000 }] });
  await subscriber.until(() => subscriber.ended !== undefined);
  expect(subscriber.ended).toMatchObject({ code: status.INVALID_ARGUMENT });
});

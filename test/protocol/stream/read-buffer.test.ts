// All sockets of a node read into one buffer. A client's queued data must not be overwritten by
// later reads from another.
import { afterAll, beforeAll, expect, it } from "vitest";
import { cache } from "../../../src/gen/messages.js";
import { ChannelPool } from "../../../src/sdk/call/channel-pool.js";
import { connect } from "../../../src/sdk/index.js";
import { eventually } from "../../eventually.js";
import { type OneNode, startOneNode } from "../../server/one-node.js";

let node: OneNode;

beforeAll(async () => {
  node = await startOneNode();
});
afterAll(() => node[Symbol.asyncDispose]());

it("stores what each stream has sent, even if a frame spans many event loop turns", async () => {
  const pool = new ChannelPool({ socket: () => ({ tls: undefined }) });
  const tags = Array.from({ length: 2000 }, (_, at) => at + 1);
  const names = ["a", "b", "c"];
  let responses = 0;
  for (const name of names) {
    const stream = pool.requestStream(node.address);
    stream.listen({
      frame: (bytes) => {
        responses += cache.v1.SessionResponse.decode(bytes).results.filter(({ set }) => set).length;
      },
      closed: () => undefined,
    });
    const operations = tags.map((tag) => {
      const [key, value] = [Buffer.from(`${name}${tag}`), Buffer.from(`${tag} of ${name}`)];
      return { tag, set: { namespace: "default", key, value, tags: [name] } };
    });
    for (const half of [operations.slice(0, 1000), operations.slice(1000)]) {
      const frame = cache.v1.SessionRequest.encode({ operations: half }).finish();
      stream.write(Buffer.from(frame), () => undefined);
    }
  }
  await eventually(() => expect(responses).toBe(names.length * tags.length));
  pool.close();
  await using client = await connect({ endpoints: [node.address] });
  for (const name of names) {
    const values = await client.namespace("default").getMany(tags.map((tag) => `${name}${tag}`));
    const texts = values.map((value) => Buffer.from(value ?? []).toString());
    expect(texts).toEqual(tags.map((tag) => `${tag} of ${name}`));
  }
});

it("isolates values of every size that several clients write and read concurrently", async () => {
  const sizes = [1, 100, 5000, 20_000, 70_000, 300_000, 900_000];
  const work = async (id: number): Promise<void> => {
    await using client = await connect({ endpoints: [node.address], timeoutMs: 60_000 });
    const items = client.namespace("default");
    for (let round = 0; round < 4; round++) {
      const values = sizes.map((size) => Buffer.alloc(size, `${id} ${round} ${size}.`));
      const options = round % 2 === 0 ? {} : { tags: ["t"] };
      await Promise.all(values.map((value, at) => items.set(`${id} ${at}`, value, options)));
      const read = await items.getMany(values.map((_, at) => `${id} ${at}`));
      expect(read.map((value, at) => values[at]?.equals(value ?? Buffer.of()))).not.toContain(
        false,
      );
    }
  };
  await Promise.all([1, 2, 3].map(work));
});

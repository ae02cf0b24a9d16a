// Pub/Sub delivery and the script cache of one node, without sockets.
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it } from "vitest";
import type { Peers } from "../../../../src/api/resp/peers.js";
import { PatternIndex } from "../../../../src/api/resp/push/pattern-index.js";
import { noSubscriptions, PubSub, type Subscriber } from "../../../../src/api/resp/push/pubsub.js";
import { ScriptStore } from "../../../../src/api/resp/script-store.js";
import { utf8 } from "../../../../src/base/bytes.js";
import { Random } from "../../../../src/base/random.js";
import { matchesGlob } from "../../../../src/model/glob.js";
import { textOf } from "../../../../src/redis/types/args.js";

const noPeers = {
  forSubscriberCounts: () => ({
    map: () => ({ nodes: new Map() }),
    reachable: () => [],
    onLoss: () => undefined,
  }),
  broadcast: async () => 0,
} as unknown as Peers;

it("finds every pattern that matches, as patterns are added and removed", () => {
  const random = new Random(1);
  const textOfParts = (parts: readonly string[]): string =>
    Array.from({ length: random.between(0, 4) }, () => random.pick(parts)).join("");
  const index = new PatternIndex<string>();
  for (let round = 0; round < 2000; round++) {
    const pattern = textOfParts(["a", "b", "*", "?", "[ab]", "\\*"]);
    if (random.chance(0.4)) index.delete(pattern);
    else index.set(pattern, pattern);
    const name = textOfParts(["a", "b", "*"]);
    const matches = (one: string): boolean => matchesGlob(utf8(one), utf8(name));
    const found = Array.from(index.candidates(name), ({ value }) => value).filter(matches);
    expect(found.sort()).toEqual([...index.keys()].filter(matches).sort());
  }
});

it("spreads a large fan-out over several turns, and keeps the order of messages", async () => {
  const pubsub = new PubSub(noPeers, () => true);
  const received = Array.from({ length: 2000 }, () => {
    const messages: string[] = [];
    const subscriber: Subscriber = {
      kind: "proxy",
      subscribed: noSubscriptions(),
      subscribedBytes: 0,
      caller: undefined,
      push: (push) =>
        void messages.push(
          textOf((push as unknown as { items: Uint8Array[] }).items[2] ?? utf8("")),
        ),
      may: () => true,
      isVisibleTo: () => true,
    };
    pubsub.subscribe(subscriber, "channel", "c");
    return messages;
  });
  const borrowed = new Uint8Array(1);
  const counts = [..."12"].map((text) => {
    borrowed.set(utf8(text));
    const message = { namespace: "n", channel: utf8("c"), message: borrowed, isSharded: false };
    return pubsub.deliver([message]);
  });
  await nextTurn();
  expect(received.flat().length).toBeLessThan(2000);
  expect(await Promise.all(counts)).toEqual([2000, 2000]);
  expect(new Set(received.map(String))).toEqual(new Set(["1,2"]));
});

it("keeps a loaded script while others that came by EVAL are evicted", async () => {
  const scripts = new ScriptStore(noPeers);
  const [evaluated, loaded] = [
    scripts.add(utf8("return 0")),
    await scripts.load(utf8("return 'x'")),
  ];
  for (let at = 1; at <= 2000; at++) scripts.add(utf8(`return ${at}`));
  expect([scripts.get(evaluated), scripts.get(loaded)]).toEqual([undefined, utf8("return 'x'")]);
});

// The table of invalidation rounds may only overestimate when a tag's last round ended, and rarely.
import { expect, it } from "vitest";
import { Random } from "../../../src/base/random.js";
import { instant } from "../../../src/base/time.js";
import { DerivedFills } from "../../../src/driver/shard/derived-fills.js";
import { OpenRounds } from "../../../src/driver/shard/open-rounds.js";
import { unusedLoad } from "../../../src/driver/shard/shard-loads.js";
import { shardTime } from "../../../src/model/ids.js";
import { limits } from "../../../src/model/limits.js";

const namespace = "pages";
const part = (id: number, tags: string[]) => ({ namespace, tags, round: { id, lifetimeMs: 50 } });
const names = (prefix: string, length: number) => Array.from({ length }, (_, at) => prefix + at);

it("agrees with a model, for overlapping rounds and lost notices", () => {
  const random = new Random(1);
  const rounds = new OpenRounds();
  const tags = names("tag", 40);
  const model: { readonly tags: string[]; end: number }[] = [];
  for (let now = 0; now < 1000; now++) {
    const round = { tags: [random.pick(tags), random.pick(tags)], end: now + 50 };
    rounds.open(part(model.push(round) - 1, round.tags), instant(now));
    const id = now - random.between(0, 60);
    const closed = model[id];
    if (closed !== undefined) closed.end = Math.min(closed.end, now);
    rounds.close(id, instant(now));
    if (random.chance(0.1)) rounds.expire(instant(now));
    const tag = random.pick(tags);
    const ends = model.filter((one) => one.tags.includes(tag)).map(({ end }) => end);
    expect(rounds.closedAt({ namespace, tags: [tag] })).toBe(Math.max(...ends));
  }
  expect(rounds.closedAt({ namespace: "other", tags })).toBeLessThan(0);
});

it("keeps a round that does not fit open until it expires", () => {
  const rounds = new OpenRounds();
  for (let id = 1; id <= limits.openRoundsMax; id++) rounds.open(part(id, ["tag"]), instant(0));
  rounds.open(part(0, ["extra"]), instant(0));
  expect(rounds.closedAt({ namespace, tags: ["extra"] })).toBe(50);
  expect(rounds.closedAt({ namespace, tags: ["other"] })).toBeLessThan(0);
});

it("lets notices close an invalidation of many tags in many namespaces", () => {
  const rounds = new OpenRounds();
  const tags = names("tag", 1000);
  const all = names("namespace", 100).map((name, id) => ({ ...part(id, tags), namespace: name }));
  for (const one of all) rounds.open(one, instant(0));
  expect(rounds.closedAt({ namespace, tags })).toBeLessThan(0);
  for (const { round } of all) rounds.close(round.id, instant(1));
  expect(rounds.closedAt({ namespace: "namespace99", tags })).toBe(1);
});

it("affects under 3% of other tags when 10,000 are invalidated during a load", () => {
  const rounds = new OpenRounds();
  rounds.open(part(1, names("user:", 10_000)), instant(0));
  rounds.close(1, instant(1));
  const others = names("product:", 10_000);
  const affected = others.filter((tag) => rounds.closedAt({ namespace, tags: [tag] }) > 0);
  expect(affected.length).toBeLessThan(300);
});

it("orders leases and the end of a round within one millisecond", () => {
  const rounds = new OpenRounds();
  const fills = new DerivedFills(rounds);
  rounds.open(part(1, ["tag"]), instant(9));
  fills.onLease(1, instant(10.1));
  rounds.close(1, instant(10.2));
  fills.onLease(2, instant(10.3));
  fills.onLease(3, instant(10.4));
  const cutoffs = [1, 2, 3].map((lease) => {
    const fill = { ...unusedLoad({ namespace, key: new Uint8Array(1), lease }), tags: ["tag"] };
    return fills.withCutoff(fill, instant(20.5), shardTime(20)).cutoff;
  });
  expect(cutoffs).toEqual([10, undefined, undefined]);
});

// The cases of get-or-load in a healthy cluster.

import { deepStrictEqual, match, ok, strictEqual } from "node:assert";
import { setTimeout as delay } from "node:timers/promises";
import type { Request } from "./example-apps.js";
import { retried } from "./retried.js";
import { itemBytesMax, limitedNamespaceOf, originConcurrency } from "./stage.js";
import { type Case, crowd, Gate, numbered, type Trial } from "./trial.js";

const fail = (): Promise<string> => delay(100).then(() => Promise.reject(new Error("down")));
/** Outlasts the test, so a caller that waited for a lease to expire would get no result. */
const longLease = { loadTimeout: 60_000 };
const removalsOf = (name: string): Request[] => [
  { op: "invalidateTags", list: [name] },
  { op: "invalidateKeys", list: [name] },
  { op: "delete" },
];

async function stampede(trial: Trial): Promise<void> {
  for (const name of ["own", "shared"]) {
    trial.serve(name, () => delay(1000, "once"));
    await trial.together(() => undefined);
    await trial.expectAll(crowd(name), "once");
    strictEqual(trial.loads(name), 1);
  }
}

async function overtakenFill(trial: Trial): Promise<void> {
  for (const [at, name] of numbered("key", 4).entries()) {
    const change = removalsOf(name)[at] ?? { op: "set", value: "fresh" };
    const gate = new Gate();
    trial.serve(
      name,
      gate.before(() => "old"),
    );
    const early = trial.expect(name, "old");
    await gate.untilRunning();
    match(await trial.call(name, change), /^(ok|false)$/);
    await Promise.all([early, trial.expectAll(crowd(name), "fresh"), delay(200).then(gate.open)]);
    await trial.expect(name, "fresh");
  }
}

async function failingLoader(trial: Trial): Promise<void> {
  let isDown = true;
  const query = () => (isDown ? fail() : "fresh");
  trial.serve("key", query, query);
  const results = await Promise.all(crowd("key").map((name) => trial.call(name, longLease)));
  for (const result of results) match(result, /^error loader .*500/);
  trial.figures["loads"] = trial.loads("key");
  ok(trial.loads("key") < results.length / 2, "the callers share loads");
  isDown = false;
  await trial.expect("key", "fresh", longLease);
  await retried(async () => {
    await trial.call("key");
    await trial.expect("key", "fresh", { op: "get" });
  }, 100);
}

async function missingRow(trial: Trial): Promise<void> {
  for (const [at, name] of numbered("key", 3).entries()) {
    trial.serve(name, () => "");
    await trial.expectAll(crowd(name), "none");
    await trial.expect(name, "none");
    strictEqual(trial.loads(name), 1);
    await trial.call(name, removalsOf(name)[at]);
    await trial.expect(name, "fresh");
  }
}

async function invalidation(trial: Trial): Promise<void> {
  const lifetime = { ttl: 60_000, grace: 60_000 };
  const names = numbered("key", 4);
  for (const name of names) trial.serve(name, () => "old");
  await trial.expectAll(names, "old", lifetime);
  // More than fit into one request.
  const list = [...numbered("other", 1100), "key0"];
  await trial.expect("-", "ok", { op: "invalidateTags", list });
  await trial.expect("-", "ok", { op: "invalidateKeys", list: ["key1"] });
  await trial.expect("key2", "true", { op: "delete" });
  for (const op of ["invalidateTags", "invalidateKeys"] as const)
    await trial.expect("-", "ok", { op, list: [] });
  const results = await Promise.all(names.map((name) => trial.call(name, lifetime)));
  deepStrictEqual(results, ["fresh", "fresh", "fresh", "old"]);
}

async function grace(trial: Trial): Promise<void> {
  const expire = async (name: string, graceMs: number): Promise<void> => {
    await trial.expect(name, "old", { ttl: 100, grace: graceMs });
    await delay(200);
  };
  const gate = new Gate();
  trial.serve(
    "key",
    () => "old",
    gate.before(() => "fresh"),
  );
  await expire("key", 60_000);
  const refresher = trial.call("key");
  await gate.untilRunning();
  await trial.expectAll(crowd("key"), "old");
  if (trial.isException) strictEqual(await refresher, "old");
  gate.open();
  if (!trial.isException) strictEqual(await refresher, "fresh");
  await retried(() => trial.expect("key", "fresh"));
  strictEqual(trial.loads("key"), 2);

  trial.serve("failing", () => "old", fail);
  await expire("failing", 60_000);
  await trial.expectAll(crowd("failing"), "old");
  await trial.expect("-", "ok", { op: "invalidateTags", list: ["failing"] });
  match(await trial.call("failing"), /^error loader/);

  trial.serve("brief", () => "old");
  await expire("brief", 10);
  await trial.expect("brief", "fresh");
}

async function tooLarge(trial: Trial): Promise<void> {
  trial.serve("key", () => delay(200, "x".repeat(itemBytesMax + 1)));
  const loader = trial.expect("key", "x".repeat(20), longLease);
  await retried(() => strictEqual(trial.loads("key"), 1));
  await Promise.all([loader, trial.expect("key", "fresh", longLease)]);
}

async function sharedValues(trial: Trial): Promise<void> {
  const { apps } = trial.stage;
  const values = ["é✓", ""];
  for (const [at, value] of values.entries())
    await trial.expect(`shared${at}${trial.app.name}`, "ok", { op: "set", value });
  // Larger than the default message limit of gRPC libraries.
  trial.serve("shared-large", () => "x".repeat(2 ** 22 + 1));
  await trial.together(() => trial.expect("shared-large", "x".repeat(20)));
  await trial.expect("shared-large", "x".repeat(20), { op: "get" });
  for (const [at, value] of values.entries()) {
    const names = apps.map(({ name }) => `shared${at}${name}`);
    await trial.expectAll(names, value);
    await trial.expectAll(names, value, { op: "get" });
  }
}

async function originLimit(trial: Trial): Promise<void> {
  const namespace = limitedNamespaceOf(trial.app);
  const impatient = { namespace, loadTimeout: 1000 };
  for (const request of [{ namespace }, impatient])
    await trial.expect("-", "none", { op: "get", ...request });
  const gate = new Gate();
  const names = numbered("key", 12);
  for (const name of names) {
    trial.serve(
      name,
      gate.before(() => delay(20, "limited")),
    );
  }
  const all = trial.expectAll(names, "limited", { namespace });
  const refused = gate
    .untilRunning(originConcurrency)
    .then(() => trial.expect("late", "error ORIGIN_BUSY", impatient));
  await Promise.all([all, refused.finally(gate.open)]);
  deepStrictEqual([gate.peak, trial.loads("late")], [originConcurrency, 0]);
}

async function access(trial: Trial): Promise<void> {
  const reader = { user: "viewer" };
  await trial.expect("cached", "ok", { op: "set", value: "stored" });
  await trial.expect("cached", "stored", { op: "get", ...reader });
  await trial.expect("cached", "stored", reader);
  await trial.expect("missing", "fresh", reader);
  await trial.expect("missing", "none", { op: "get" });
  const removal = { op: "invalidateTags", list: ["cached"], ...reader } as const;
  await trial.expect("-", "error PERMISSION_DENIED", removal);
}

export const loadCases: readonly Case[] = [
  { name: "Stampede", result: "One load serves all callers in all processes", run: stampede },
  {
    name: "Change during a load",
    result: "The old value is not stored, and later callers do not get it",
    run: overtakenFill,
  },
  {
    name: "Failing loader",
    result: "Callers share its error, which is not cached",
    run: failingLoader,
  },
  { name: "Missing row", result: "The absence is cached, with its tags", run: missingRow },
  { name: "Invalidated key or tag", result: "It is reloaded, despite grace", run: invalidation },
  {
    name: "Expired within grace",
    result: "One caller reloads. The others get the stale value, as do all if that fails",
    except: { clients: ["SDK"], result: "reloads in the background" },
    run: grace,
  },
  { name: "Value too large", result: "It is returned uncached", run: tooLarge },
  { name: "Another client's value", result: "It is a hit", run: sharedValues },
  { name: "Origin limit", result: "Callers wait, then get `ORIGIN_BUSY`", run: originLimit },
  { name: "`reader` role", result: "Misses are loaded, but not stored", run: access },
];

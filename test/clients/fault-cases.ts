// The cases of get-or-load while the cluster is overloaded, fails, or changes its credentials.

import { deepStrictEqual, match, ok, strictEqual } from "node:assert";
import { setTimeout as delay } from "node:timers/promises";
import { log } from "../support/command-line.js";
import type { Request } from "./example-apps.js";
import { retried } from "./retried.js";
import { limitedNamespaceOf, type Stage } from "./stage.js";
import { type Case, crowd, Gate, numbered, type Trial } from "./trial.js";

const uncachedLoadsMax = 32;
/** The SDK and `fetch` start another load after this long, since they cannot see all nesting. */
const stallMs = 100;
/** Far above the second that Go and Python take, and below the SDK's timeout. */
const promptMsMax = 3000;

/** A batch is charged in full, and this one takes the user minutes to pay off. */
async function exhaustRate(stage: Stage): Promise<void> {
  const python = stage.apps.find(({ name }) => name === "Python");
  const request = { op: "getMany", list: numbered("key", 1024) } as const;
  const flood = async (): Promise<unknown> => python?.call("-", request);
  await retried(async () => strictEqual(await flood(), "error OVERLOADED"));
}

async function overload(trial: Trial): Promise<void> {
  const namespace = limitedNamespaceOf(trial.app);
  await trial.expect("first", "fresh", { namespace });
  await trial.together(() => exhaustRate(trial.stage));
  await trial.expect("limited", "error ORIGIN_BUSY", { namespace });
  strictEqual(trial.loads("limited"), 0);
  await trial.expectAll(crowd("unlimited"), "fresh");
  ok(trial.loads("unlimited") < 10, "the callers share loads");
}

/** The clients' timeout for a call is 5 s. A starved cluster may need longer to fail over. */
const retryMsMin = 4000;
/** When a node was killed, while its shards may still be failing over. */
let crashedAt = Number.POSITIVE_INFINITY;

async function invalidate(trial: Trial, name: string): Promise<void> {
  for (;;) {
    const result = await trial.call("-", { op: "invalidateTags", list: [name] });
    if (result === "ok") return;
    ok(performance.now() - crashedAt >= retryMsMin, `an invalidation gave up early: ${result}`);
    trial.figures["timeouts"] = (trial.figures["timeouts"] ?? 0) + 1;
  }
}

/** Changes rows and reads them back until the fault has ended. */
async function updateDuring(trial: Trial, fault: () => Promise<void>): Promise<void> {
  let isOver = false;
  const ended = trial.together(fault).finally(() => {
    isOver = true;
  });
  const update = async (name: string): Promise<void> => {
    let version = 0;
    const query = (): string => `v${version}`;
    trial.serve(name, query, query);
    for (; !isOver; await delay(100)) {
      version++;
      await invalidate(trial, name);
      await trial.expect(name, query());
      await trial.expect(name, query());
      trial.figures["updates"] = (trial.figures["updates"] ?? 0) + 1;
    }
  };
  const results = await Promise.allSettled([ended, ...numbered("key", 4).map(update)]);
  for (const result of results) if (result.status === "rejected") throw result.reason;
}

function failover(trial: Trial): Promise<void> {
  const { stage } = trial;
  return updateDuring(trial, async () => {
    // Each node in turn, so that every connection and the Raft leader are affected.
    for (const node of stage.nodes) {
      await delay(500);
      crashedAt = performance.now();
      await stage.cluster.crash(node);
      log(`  ${node} was replaced after ${Math.round(performance.now() - crashedAt)} ms`);
      await delay(2000);
      await stage.recover();
      crashedAt = Number.POSITIVE_INFINITY;
    }
  });
}

async function expectBoundedLoads(trial: Trial): Promise<void> {
  const gate = new Gate();
  const names = numbered("many", 100);
  for (const name of names) {
    trial.serve(
      name,
      gate.before(() => "fresh"),
    );
  }
  const startedAt = performance.now();
  const all = trial.expectAll(names, "fresh");
  await Promise.race([all, gate.untilRunning(uncachedLoadsMax).then(() => delay(500))]);
  const { running } = gate;
  const stalls = trial.isException ? 0 : (performance.now() - startedAt) / stallMs;
  gate.open();
  await all;
  trial.figures["concurrent"] = running;
  ok(running <= uncachedLoadsMax + stalls, `${running} loads ran at once`);
}

async function outage(trial: Trial, how: "kill" | "freeze"): Promise<void> {
  const { stage } = trial;
  const [first, busy, slow] = [`${how}-first`, `${how}-busy`, `${how}-slow`];
  await trial.together(() => (how === "kill" ? stage.killAll() : stage.signalAll("SIGSTOP")));
  const startedAt = performance.now();
  await trial.expect(first, "fresh");
  const firstMs = Math.round(performance.now() - startedAt);
  trial.figures[`${how}Ms`] = firstMs;
  ok(!trial.isException || firstMs < promptMsMax, `the loader ran after ${firstMs} ms`);
  const changes: Request[] = [
    { op: "invalidateTags", list: ["other"] },
    { op: "invalidateKeys", list: ["other"] },
    { op: "delete" },
    { op: "set", value: "v" },
  ];
  for (const result of await Promise.all(changes.map((change) => trial.call("other", change))))
    match(result, /^error [A-Z_]+$/);
  const query = () => delay(500, "fresh");
  trial.serve(busy, query, query);
  await trial.expectAll(crowd(busy), "fresh");
  ok(trial.loads(busy) < 10, "the callers share loads");
  if (how === "freeze") {
    await expectBoundedLoads(trial);
    const nested = (name: string) => trial.expect(name, "fresh", { inner: `inner-${name}` });
    await Promise.all(numbered("outer", 2 * uncachedLoadsMax).map(nested));
  }
  // This load has no lease, so nothing could tell whether its value is still current.
  const gate = new Gate();
  trial.serve(
    slow,
    gate.before(() => "old"),
  );
  const outlasting = trial.call(slow, { loadTimeout: 60_000 });
  await gate.untilRunning();
  await trial.together(() => stage.recover());
  gate.open();
  strictEqual(await outlasting, "old");
  await trial.expectAll([first, busy, slow], "none", { op: "get" });
}

/** A get-or-load would also succeed without the cache. */
async function expectAccess(trial: Trial, value: string, user: string): Promise<void> {
  await trial.expect("key", "ok", { op: "set", value, user });
  await trial.expect("key", value, { user });
}

async function tokenRotation(trial: Trial): Promise<void> {
  const { stage } = trial;
  await updateDuring(trial, () => delay(300).then(() => stage.issueToken("app")));
  await expectAccess(trial, "rotated", "app");
}

async function certificateRotation(trial: Trial): Promise<void> {
  const { stage } = trial;
  await expectAccess(trial, "before", "certified");
  await updateDuring(trial, () => stage.rotateAuthority());
  await trial.together(() => stage.killAll().then(() => stage.recover()));
  await stage.origin.untilCaching(trial.app, { user: "certified" });
  for (const user of ["app", "certified"]) await expectAccess(trial, `after-${user}`, user);
}

async function mistakes(trial: Trial): Promise<void> {
  const { stage } = trial;
  await trial.expect("key", "error UNKNOWN_NAMESPACE", { namespace: "absent" });
  await trial.expect("key", "none", { op: "get", user: "viewer" });
  await trial.together(() => stage.cluster.client.admin.users.delete("viewer"));
  const denied = () => trial.expect("key", "error UNAUTHENTICATED", { op: "get", user: "viewer" });
  await retried(() => Promise.all(crowd("key").map(denied)));
  await trial.expect("key", "error UNAUTHENTICATED", { user: "viewer" });
  deepStrictEqual(trial.loads("key"), 0);
}

export const faultCases: readonly Case[] = [
  {
    name: "Bad token or namespace",
    result: "The call fails without loading",
    run: mistakes,
  },
  {
    name: "Overload",
    result: "The loader runs, or under an origin limit, `ORIGIN_BUSY`",
    userRate: 20,
    run: overload,
  },
  {
    name: "Failover",
    result: "Calls wait or load, and return no invalidated value",
    run: failover,
  },
  {
    name: "Outage",
    result: "Loads are shared, run 32 at a time, and are not stored. Invalidations fail",
    except: { clients: ["Go", "Python"], result: "load within a second" },
    run: (trial) => outage(trial, "kill").then(() => outage(trial, "freeze")),
  },
  { name: "New token", result: "No call fails", run: tokenRotation },
  { name: "New CA and certificates", result: "No restart is needed", run: certificateRotation },
];

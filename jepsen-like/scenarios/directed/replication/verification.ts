// Scenarios for the verification and repair of replicas (PROTOCOL §6.9).

import { instant } from "../../../../src/base/time.js";
import { defaultPace } from "../../../../src/driver/shard/verifier.js";
import { settingsForLease } from "../../../../src/model/settings.js";
import type { ShardStore } from "../../../../src/model/shard-store.js";
import type { ShardVerification } from "../../../../src/model/verification.js";
import { beginVerification } from "../../../invariants/verification.js";
import { damageItem, damageKinds } from "../../../world/item-damage.js";
import { removePages } from "../../../world/sim/page-damage.js";
import { redisRequest } from "../../../world/sim/redis-requests.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import { noVerification } from "../../../world/sim/tuning.js";
import type { Directed } from "../directed.js";
import { call, handTo, isInSync, send, setRequest } from "../fixture/parts.js";
import { NotReached, type Stage } from "../fixture/stage.js";
import { awaitHealthy } from "../persistence/durable-parts.js";

const keys = Array.from({ length: 60 }, (_, at) => `key-${at}`);

/** The independent comparison of replicas runs only at the end, when the damage is repaired. */
const knobs = {
  shards: 1,
  settings: { ...settingsForLease(1000), copies: 2 },
  defersChecks: true,
  verificationPace: { ...noVerification, itemsPerRange: 4 },
};

/** Fills the evictable namespace `pages`, and the unevictable `sessions`. */
function fill(stage: Stage): void {
  for (const [name, eviction] of [
    ["pages", "lru"],
    ["sessions", "none"],
  ] as const) {
    stage.admin(stage.leader(), name, (admin, options, done) => {
      admin.createNamespace({ name, config: { eviction, max_bytes: "8mb" } }, options, done);
    });
    stage.runFor(100);
    for (const key of keys)
      call(stage, stage.primary(0), setRequest(key, key, { namespace: name }));
  }
  awaitHealthy(stage);
}

function backupOf(stage: Stage): SimNode {
  const backup = stage.others(stage.primary(0)).find((node) => isInSync(stage, 0, node));
  if (backup === undefined) throw new NotReached("there is no backup");
  return backup;
}

function storeOn(stage: Stage, node: SimNode): ShardStore {
  const [replica] = stage.running(node).driver.shardDrivers();
  if (replica === undefined) throw new NotReached(`${node.id} has no replica`);
  return replica.store;
}

/** Does not wait for the response. */
function write(stage: Stage, key: string): void {
  const request = setRequest(key, stage.value(), { namespace: "pages" });
  send(stage, stage.primary(0), { kind: "data", request, epoch: 0 });
}

/** Verifies the shard through another node, while writes arrive. */
function verify(stage: Stage, gapMs = 1): ShardVerification {
  const [entry = stage.leader()] = stage.others(stage.primary(0));
  const result = beginVerification(stage.running(entry), 0);
  for (let at = 0; at < 2000; at++) {
    write(stage, `busy-${at % 40}`);
    stage.runFor(gapMs);
    const report = result();
    if (report !== undefined) return report;
  }
  throw new NotReached("the verification does not end");
}

/** For example "diverged: n2 pages missing 1". */
function expectResult(stage: Stage, report: ShardVerification, expected: string): void {
  const rows = report.differences.map(({ node, namespace, ...counts }) => {
    return [
      node,
      namespace,
      ...Object.entries(counts)
        .filter(([, count]) => count > 0)
        .flat(),
    ].join(" ");
  });
  const actual = [report.state, report.reason ?? [], ...rows].flat().join(": ");
  stage.demand(actual === expected, "I58", `the result is "${actual}", not "${expected}"`);
}

/** Returns the refusal, or an empty text. */
function repair(
  stage: Stage,
  { pass }: ShardVerification,
  { id }: SimNode,
  acceptLoss = false,
): string {
  let refusal: string | undefined;
  const { process, clock, verifications } = stage.running(stage.node(3));
  process.run("client", () => {
    const options = { deadline: instant(clock.now() + 5000) };
    verifications.repair({ shard: 0, pass, node: id, acceptLoss }, options, (error) => {
      refusal = error?.message ?? "";
    });
  });
  stage.eventually("a response to the repair", () => refusal !== undefined);
  return refusal ?? "";
}

function repairBackup(stage: Stage, acceptLoss = false): void {
  const refusal = repair(stage, verify(stage), backupOf(stage), acceptLoss);
  stage.demand(refusal === "", "I58", refusal);
  stage.runFor(1000);
  awaitHealthy(stage);
  expectResult(stage, verify(stage), "equal");
}

const findsDamage: Directed = {
  name: "verify-finds-damage",
  rule: "I58 a missing, extra or altered item on either side is found, and a repair corrects it",
  knobs,
  script(stage) {
    fill(stage);
    const onBackup = { missing: "missing", extra: "extra", altered: "different" };
    const onPrimary = { missing: "extra", extra: "missing", altered: "different" };
    for (const seenAs of [onBackup, onPrimary]) {
      for (const kind of damageKinds) {
        const backup = backupOf(stage);
        const victim = seenAs === onBackup ? backup : stage.primary(0);
        const key = stage.cluster.random.pick(keys);
        stage.assume(damageItem(storeOn(stage, victim), kind, "pages", key), "the item exists");
        expectResult(stage, verify(stage), `diverged: ${backup.id} pages ${seenAs[kind]} 1`);
        if (victim !== backup) handTo(stage, 0, backup);
        awaitHealthy(stage);
        repairBackup(stage);
      }
    }
  },
};

const findsMissingPages: Directed = {
  name: "verify-finds-missing-pages",
  rule: "I58 a collection that lacks pages is reported, even if all replicas agree",
  knobs,
  script(stage) {
    fill(stage);
    const nodes = [stage.primary(0), backupOf(stage)];
    const elements = Array<string>(20).fill("x".repeat(1000)).join(" ");
    call(stage, stage.leader(), redisRequest("sessions", [`RPUSH list ${elements}`]));
    expectResult(stage, verify(stage), "equal");
    for (const node of nodes) removePages(storeOn(stage, node), "list");
    const rows = nodes.map(({ id }) => `${id} sessions damaged 1`);
    expectResult(stage, verify(stage), ["diverged", ...rows].join(": "));
    call(stage, stage.leader(), redisRequest("sessions", ["DEL list"]));
  },
};

const survivesLosses: Directed = {
  name: "verify-survives-lost-messages",
  rule: "I58 lost records and checks cause no false alarm, and silence never means equal",
  knobs,
  script(stage) {
    fill(stage);
    const { scheduler } = stage.cluster;
    for (const kind of ["append", "check", "check-result"]) {
      const rule = stage.drop({ replication: (one) => one.kind === kind }, "strip");
      scheduler.after(100, () => rule.stop());
      for (const key of keys) write(stage, key);
      stage.runFor(10);
      const result = beginVerification(stage.running(stage.leader()), 0);
      stage.eventually("a result", () => result() !== undefined);
      stage.demand(
        result()?.state === "equal",
        "I58",
        `without ${kind}: ${JSON.stringify(result())}`,
      );
    }
    stage.drop({ replication: (one) => one.kind === "check" }, "strip");
    const report = verify(stage, 500);
    expectResult(stage, report, "incomplete: unresponsive");
    const refusal = repair(stage, report, backupOf(stage), true);
    stage.demand(refusal.includes("incomplete"), "I58", "a repair followed an incomplete pass");
  },
};

const repairIsGuarded: Directed = {
  name: "repair-is-guarded",
  rule: "I58 a repair discards no protected item unasked, and stops no writes",
  knobs,
  script(stage) {
    fill(stage);
    const [primary, backup] = [stage.primary(0), backupOf(stage)];
    const expectRefusal = (refusal: string, cause: string): void =>
      stage.demand(refusal.includes(cause), "I58", `no refusal for ${cause}: ${refusal}`);
    const requireReplicas = (count: string): boolean =>
      stage.admin(stage.leader(), "min_in_sync", (admin, options, done) => {
        const config = { min_in_sync: count };
        admin.setNamespace({ name: "strict", config, expectVersion: 0 }, options, done);
      });
    damageItem(storeOn(stage, backup), "extra", "sessions", "key-1");
    const report = verify(stage);
    expectResult(stage, report, `diverged: ${backup.id} sessions extra 1 atRisk 1`);
    expectRefusal(repair(stage, report, backup), "--accept-loss");
    expectRefusal(repair(stage, report, primary, true), "is its primary");
    requireReplicas("2");
    stage.runFor(200);
    expectRefusal(repair(stage, report, backup, true), "min_in_sync=2");
    requireReplicas("1");
    for (const next of [backup, primary]) {
      handTo(stage, 0, next);
      awaitHealthy(stage);
    }
    expectRefusal(repair(stage, report, backup, true), "has changed");
    const lost = stage.drop({ replication: (one) => one.kind === "rebuild" }, "strip");
    stage.cluster.scheduler.after(300, () => lost.stop());
    repairBackup(stage, true);
  },
};

const runsAutomatically: Directed = {
  name: "verify-runs-automatically",
  rule: "§6.9 a shard is verified after a catch-up and periodically, unless that is turned off",
  knobs: { ...knobs, verificationPace: { ...defaultPace, delayMs: 1000, intervalMs: 15_000 } },
  script(stage) {
    fill(stage);
    const ranges = (): number => stage.cluster.metrics.value("holdfast_verified_ranges_total");
    const isWarned = (): boolean => {
      const { process, driver } = stage.running(stage.primary(0));
      return process
        .observe(() => driver.warnings.list())
        .some(({ kind }) => kind === "replica_diverged");
    };
    stage.runFor(3000);
    const before = ranges();
    const backup = backupOf(stage);
    damageItem(storeOn(stage, backup), "altered", "pages", "key-1");
    stage.runFor(3000);
    stage.demand(before > 0 && ranges() === before, "I58", "passes do not pause");
    stage.eventually("the periodic pass's warning", isWarned);
    stage.demand(isInSync(stage, 0, backup), "I58", "a finding removed the replica");
    repair(stage, verify(stage), backup);
    stage.eventually("a pass after the catch-up", () => !isWarned(), 5000);
    stage.changeSettings({ autoVerify: false });
    const last = ranges();
    stage.runFor(20_000);
    stage.demand(ranges() === last, "I58", "auto_verify=off is ignored");
  },
};

const pausesBalancing: Directed = {
  name: "verify-pauses-balancing",
  rule: "§6.9 no automatic balancing begins while a shard has failed its verification",
  knobs: { ...knobs, shards: 3, settings: { ...knobs.settings, copies: 3 } },
  script(stage) {
    fill(stage);
    const primaries = (): string[] => [0, 1, 2].map((shard) => stage.primary(shard).id);
    const isBalanced = (): boolean => new Set(primaries()).size === 3 && stage.isHealthy();
    stage.until("each node leads one shard", isBalanced, 40_000);
    const [node] = stage.others(stage.leader(), stage.primary(0));
    if (node === undefined) throw new NotReached("there is no third node");
    stage.pause(node);
    stage.until("a failover", () => !primaries().includes(node.id));
    stage.resume(node);
    stage.until("its return", () => isInSync(stage, 0, node));
    const key = stage.keyIn(0);
    call(stage, stage.primary(0), setRequest(key, key, { namespace: "pages" }));
    stage.runFor(100);
    const store = stage.running(node).driver.shard(stage.shard(0).id)?.store;
    stage.assume(store !== undefined && damageItem(store, "missing", "pages", key), "damage");
    expectResult(stage, verify(stage), `diverged: ${node.id} pages missing 1`);
    stage.runFor(20_000);
    stage.demand(!primaries().includes(node.id), "I58", `${node.id} was given a primary`);
    stage.demand(repair(stage, verify(stage), node) === "", "I58", "the repair is refused");
    stage.runFor(1000);
    awaitHealthy(stage);
    expectResult(stage, verify(stage), "equal");
    stage.eventually("its share", isBalanced, 40_000);
  },
};

export const verificationScenarios: readonly Directed[] = [
  findsDamage,
  findsMissingPages,
  survivesLosses,
  repairIsGuarded,
  runsAutomatically,
  pausesBalancing,
];

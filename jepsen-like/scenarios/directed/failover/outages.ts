// Scenarios for outages that outlast a failover (PROTOCOL §5, §12 and §14): who stops waiting, what
// is still served, and what becomes stale afterwards.

import { utf8 } from "../../../../src/base/bytes.js";
import { after } from "../../../../src/base/time.js";
import type { DataRequest } from "../../../../src/model/data-request.js";
import type {
  Invalidation,
  InvalidationResult,
} from "../../../../src/service/invalidation/invalidation.js";
import type { ExecuteOptions } from "../../../../src/service/request-context.js";
import { reportsOutage } from "../../../../src/service/request-errors.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import type { Directed } from "../directed.js";
import {
  awaitSuccessor,
  call,
  getRequest,
  handTo,
  isInSync,
  pickRoles,
  setRequest,
  statusText,
} from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { threeRegions } from "../regions/regions.js";

export function createNamespaces(
  stage: Stage,
  configs: Record<string, Record<string, string>>,
): void {
  for (const [name, settings] of Object.entries(configs)) {
    const config = { max_bytes: "1mb", ...settings };
    const isCreated = stage.admin(stage.leader(), `namespace ${name}`, (admin, options, done) => {
      admin.createNamespace({ name, config }, options, done);
    });
    stage.assume(isCreated, `${name} is created`);
  }
  stage.runFor(500);
}

/** Whether the node rejects the request at once, as one for an unavailable shard. */
function failsFast(
  stage: Stage,
  at: SimNode,
  request: DataRequest,
  { timeoutMs = 5000, ...rest }: Partial<ExecuteOptions> & { timeoutMs?: number } = {},
): boolean {
  const { process, cache, clock } = stage.running(at);
  let hasFailed = false;
  process.run("client", () => {
    const options = {
      deadline: after(clock.now(), timeoutMs),
      mayForward: true,
      epoch: 0,
      ...rest,
    };
    cache.execute(request, options, (result) => {
      hasFailed = !result.ok && reportsOutage(result.error);
    });
  });
  stage.runFor(5);
  return hasFailed;
}

export function statusOf(stage: Stage, namespace: string, key: string): string {
  return statusText(call(stage, stage.leader(), getRequest(key, "linearizable", namespace)));
}

const trust = {
  explicit: { trusted_outage: "4s" },
  longer: { trusted_outage: "10m" },
  minute: { trusted_outage: "1m" },
  automatic: { trusted_outage: "auto" },
  unevictable: { trusted_outage: "4s", eviction: "none" },
};

/** Stores a tagged and a plain item in each namespace, and checks which ones the fault outdates. */
function checkStaleAfter(stage: Stage, shard: number, expected: string, fault: () => void): void {
  createNamespaces(stage, trust);
  const items = Object.keys(trust).flatMap((namespace) =>
    ["tagged", "plain"].map((kind) => ({ namespace, kind, key: stage.keyIn(shard, kind) })),
  );
  for (const { namespace, kind, key } of items) {
    const tags = kind === "tagged" ? ["t"] : [];
    call(stage, stage.primary(shard), setRequest(key, "v", { namespace, tags }));
  }
  stage.runFor(200);
  fault();
  stage.eventually("a primary", () => stage.others().some((node) => stage.serves(node, shard)));
  const stale = items.filter(({ namespace, key }) => statusOf(stage, namespace, key) !== "HIT");
  const actual = stale.map(({ namespace, kind }) => `${namespace} ${kind}`).join();
  stage.demand(actual === expected, "I23", `stale are [${actual}] instead of [${expected}]`);
}

function hang(stage: Stage, nodes: readonly SimNode[], ms: number): void {
  for (const node of nodes) stage.pause(node);
  stage.runFor(ms);
  for (const node of nodes) stage.resume(node);
}

function dropCopies(stage: Stage, at: SimNode, targets: Partial<Invalidation>): InvalidationResult {
  const { process, invalidation, clock } = stage.running(at);
  const results: InvalidationResult[] = [];
  const defaults = { namespace: "rows", keys: [], tags: [], wholeNamespace: false, soft: false };
  process.run("client", () => {
    const terms = { copyOnly: true, wait: "IN_SYNC", deadline: after(clock.now(), 5000) } as const;
    invalidation.invalidate({ ...defaults, ...terms, ...targets }, (one) => results.push(one));
  });
  stage.eventually("a receipt", () => results.length > 0);
  return results[0] as InvalidationResult;
}

export const outageScenarios: readonly Directed[] = [
  {
    name: "outage-without-quorum",
    rule: "§5 only impatient requests fail at once, and only once a failover would have ended",
    script(stage) {
      createNamespaces(stage, { jobs: { eviction: "none" } });
      const survivor = stage.primary(0);
      const reads = [0, 1, 2].map((shard) => getRequest(stage.keyIn(shard)));
      const failing = (options = {}): number =>
        reads.filter((read) => failsFast(stage, survivor, read, options)).length;
      for (const node of stage.others(survivor)) stage.pause(node);
      stage.runFor(5000);
      stage.demand(failing() === 0, "I22", "a slow failover is not waited out");
      stage.runFor(3500);
      stage.demand(failing() === 3, "I22", "a request waits during an outage");
      stage.demand(failing({ mayTakeLong: true }) === 3, "I22", "a Redis command waits");
      stage.demand(failing({ timeoutMs: 6000 }) === 0, "I22", "a long timeout is cut short");
      const job = getRequest("job", "linearizable", "jobs");
      const isRejected = failsFast(stage, survivor, job, { mayTakeLong: true });
      stage.demand(!isRejected, "I22", "the command of a job queue does not wait");
      for (const node of stage.others(survivor)) stage.resume(node);
      stage.eventually("a healthy cluster", () => stage.isHealthy());
      stage.runFor(200);
      stage.demand(failing() === 0, "I22", "requests fail after the recovery");
    },
  },
  {
    name: "outage-of-one-lease",
    rule: "§5 a node without a lease keeps forwarding to primaries that serve",
    script(stage) {
      const { shard, backups } = pickRoles(stage);
      const [node] = backups;
      stage.drop({ to: node, kind: "lease" });
      stage.runFor(10_000);
      const isRejected = failsFast(stage, node, getRequest(stage.keyIn(shard)));
      stage.demand(!isRejected, "I22", "a healthy shard counts as unavailable");
    },
  },
  {
    name: "outage-of-home",
    rule: "§13 stale_if_cut_off also applies while the home region is lost",
    knobs: threeRegions(),
    script(stage) {
      createNamespaces(stage, { pages: { stale_if_cut_off: "true" }, prices: {} });
      const key = stage.keyIn(0);
      const names = ["pages", "prices"];
      for (const namespace of names)
        call(stage, stage.primary(0), setRequest(key, "v", { namespace }));
      stage.runFor(1000);
      for (const node of stage.region("eu")) stage.kill(node);
      const { id } = stage.primary(0);
      stage.until("a fence", () => stage.cluster.control.newest.nodes.get(id)?.state === "FENCED");
      stage.runFor(1500);
      for (const node of stage.region("us")) {
        const read = { kind: "get", key: utf8(key), readMode: "bounded" } as const;
        const found = names.map((namespace) =>
          statusText(call(stage, node, { namespace, ...read })),
        );
        stage.demand(`${found}` === "STALE,NO_PRIMARY", "I22", `${node.id} responds with ${found}`);
      }
    },
  },
  {
    name: "outage-hang-of-all",
    rule: "§12 a hang beyond trusted_outage makes evictable, tagged items stale",
    script(stage) {
      const stale = "explicit tagged,minute tagged,automatic tagged";
      checkStaleAfter(stage, 0, stale, () => hang(stage, stage.others(), 70_000));
    },
  },
  {
    name: "outage-then-failover",
    rule: "§12 the successor of a primary that died during the outage logs it",
    script(stage) {
      const { shard, primary, leader } = pickRoles(stage);
      checkStaleAfter(stage, shard, "explicit tagged", () => {
        stage.kill(primary);
        hang(stage, [leader], 6000);
      });
    },
  },
  {
    name: "outage-hang-of-one",
    rule: "§12 the hang of one node is no outage, even if it becomes the primary soon after",
    script(stage) {
      const { shard, primary } = pickRoles(stage);
      checkStaleAfter(stage, shard, "", () => {
        hang(stage, [primary], 6000);
        awaitSuccessor(stage, shard, primary);
        stage.eventually("its return", () => isInSync(stage, shard, primary));
        handTo(stage, shard, primary);
      });
    },
  },
  {
    name: "outage-late-invalidations",
    rule: "§14 a late invalidation removes only copies, and only in the requested shards",
    script(stage) {
      createNamespaces(stage, { rows: {}, mixed: { eviction: "volatile-lru" } });
      const at = stage.leader();
      const keys = [0, 1, 2].map((shard) => stage.keyIn(shard));
      const check = (namespace: string, expected: string): void => {
        const actual = keys.map((key) => statusOf(stage, namespace, key)).join();
        stage.demand(actual === expected, "I10", `${namespace} has ${actual}, not ${expected}`);
      };
      for (const [index, key] of keys.entries()) {
        const ttl = index === 0 ? 60_000 : "none";
        for (const namespace of ["rows", "mixed"])
          call(stage, at, setRequest(key, "v", { namespace, ttl, tags: ["t"] }));
      }
      dropCopies(stage, at, { tags: ["t"], slots: [stage.shard(1).slots] });
      check("rows", "HIT,MISS,HIT");
      const byTag = dropCopies(stage, at, { namespace: "mixed", tags: ["t"] });
      stage.demand(!byTag.ok, "I10", "tags are accepted under a volatile policy");
      // A coordinator with outdated settings would send these parts.
      for (const { slots } of stage.cluster.control.newest.shards) {
        const part = { kind: "invalidate", namespace: "mixed", wait: "IN_SYNC" } as const;
        call(stage, at, { slots, tags: ["t"], copyOnly: true, ...part });
      }
      check("mixed", "HIT,HIT,HIT");
      const byKey = dropCopies(stage, at, {
        namespace: "mixed",
        keys: keys.map((key) => utf8(key)),
      });
      stage.demand(byKey.ok && byKey.receipt.kept?.length === 2, "I10", "kept keys are not listed");
      check("mixed", "MISS,HIT,HIT");
    },
  },
];

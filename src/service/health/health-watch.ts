// Checks once a second that workers and background operations do their jobs, and raises warnings.
// All nodes measure how long a problem has lasted, so that a new leader need not start over. Only
// the leader reports those that concern the whole cluster.

import { after, type Duration, type Instant } from "../../base/time.js";
import {
  awaitedImportText,
  namespacesAwaitingImport,
} from "../../core/control/state/awaited-imports.js";
import type { MoveRecord } from "../../core/control/state/operation.js";
import type { NodeDriver } from "../../driver/node.js";
import type { Warning } from "../../driver/node-warnings.js";
import { oneWayProblems } from "../../model/links.js";
import { sameMember } from "../../model/shard-map.js";
import type { AdminService } from "../admin/admin-service.js";
import type { Flushes } from "../origin/flushes.js";
import { JobWatch } from "./job-watch.js";
import { OperationWatch } from "./operation-watch.js";
import { type OriginFacts, OriginWatch } from "./origin-watch.js";
import { lostData } from "./recorded-losses.js";
import { starvedNodes } from "./starved-nodes.js";

type Deps = {
  readonly node: NodeDriver;
  readonly admin: Pick<AdminService, "change">;
  readonly flushes: Pick<Flushes, "errorOf">;
};

const intervalMs: Duration = 1000;
/** A node that was paused has not read its workers' reports, so the pause does not count. */
const elapsedMsMax: Duration = 3000;
const changeTimeoutMs: Duration = 5000;

export class HealthWatch {
  readonly jobs = new JobWatch();
  readonly #deps: Deps;
  readonly #origins = new OriginWatch();
  readonly #operations = new OperationWatch();
  #checkedAt: Instant;
  #isChanging = false;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#checkedAt = deps.node.options.ports.clock.now();
    deps.node.onTick((now) => {
      if (now - this.#checkedAt >= intervalMs) this.#check(now);
    });
  }

  #check(now: Instant): void {
    const { node } = this.#deps;
    const { state, warnings, options } = node;
    const elapsedMs = Math.min(now - this.#checkedAt, elapsedMsMax);
    this.#checkedAt = now;
    const found: Warning[] = [];
    const ofJobs = this.jobs.check(state, now, elapsedMs);
    const ofSteps = this.#operations.checkSteps(state, elapsedMs);
    if (node.leader === node.self) {
      found.push(...lostData(state, options.ports.clock.wall()), ...starvedNodes(state));
      found.push(...this.#awaitedImports(), ...ofJobs, ...ofSteps);
      for (const text of oneWayProblems(state)) found.push({ kind: "link_one_way", text });
      this.#updateRegistrations(now);
    }
    found.push(
      ...this.#origins.check(this.#originFacts(now), elapsedMs),
      ...this.#operations.checkTransfers(state, (move) => this.#transferOf(move), elapsedMs),
    );
    for (const warning of found) warnings.raise(warning, now);
  }

  /** These leave the cluster healthy, since its nodes must be ready before the import can run. */
  #awaitedImports(): Warning[] {
    const { node } = this.#deps;
    return namespacesAwaitingImport(node.state).map((name) => ({
      kind: "import_awaited",
      text: awaitedImportText(name),
      isResolved: () => !node.state.namespaces.get(name)?.awaitsImport,
    }));
  }

  #originFacts(now: Instant): OriginFacts {
    const { node, flushes } = this.#deps;
    const replicas = node.areReplicasIdle ? [] : [...node.shardDrivers()];
    return {
      backlogs: replicas.flatMap((replica) => replica.flushBacklogs(now)),
      flushError: (namespace) => flushes.errorOf(namespace),
      openBreakers: [...node.state.namespaces.keys()].filter((name) =>
        node.origin(name)?.isRejecting(now),
      ),
    };
  }

  #transferOf({ shard, to }: MoveRecord) {
    const replicas = this.#deps.node.shard(shard)?.replica.status().replicas;
    return replicas?.find(({ member }) => sameMember(member, to));
  }

  #updateRegistrations(now: Instant): void {
    const { node, admin } = this.#deps;
    const { namespaces, settings } = node.state;
    if (this.#isChanging) return;
    const { jobs: known = [] } = settings;
    const jobs = this.jobs.unregistered(node.state, now);
    // A later namespace of the same name must not inherit the job.
    const names = known.flatMap(({ kind, name }) =>
      kind === "cdc" && !namespaces.has(name) ? name : [],
    );
    if (jobs.length + names.length === 0) return;
    this.#isChanging = true;
    admin.change(
      names.length > 0
        ? { kind: "forget-jobs", jobKind: "cdc", names }
        : { kind: "register-jobs", jobs },
      { requestId: "", basisIndex: 0, deadline: after(now, changeTimeoutMs) },
      () => {
        this.#isChanging = false;
      },
    );
  }
}

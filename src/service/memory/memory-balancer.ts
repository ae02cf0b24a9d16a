// Runs the `balance=auto` policy on the Raft leader. It is idle unless at least two namespaces have
// that setting.

import { after, distantPast, type Instant } from "../../base/time.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import type { NodeDriver } from "../../driver/node.js";
import { savedPartOf } from "../../model/statistics/memory-report.js";
import type { AdminService } from "../admin/admin-service.js";
import type { MemoryCandidate } from "./advice.js";
import { Balancer } from "./balancer.js";
import type { MemoryReports } from "./memory-reports.js";

export type MemoryBalancerDeps = {
  readonly node: NodeDriver;
  readonly admin: Pick<AdminService, "change">;
  readonly memory: Pick<MemoryReports, "candidates">;
  /** The check interval, and the minimum measurement period of the curves. */
  readonly pollMs?: number;
  readonly settledMs?: number;
};

/** Milliseconds between checks, and for each request or change. */
const defaultPollMs = 60_000;
const timeoutMs = 10_000;

export class MemoryBalancer {
  readonly #deps: MemoryBalancerDeps;
  readonly #balancer: Balancer;
  #checkAt: Instant = distantPast;

  constructor(deps: MemoryBalancerDeps) {
    this.#deps = deps;
    this.#balancer = new Balancer(deps.settledMs);
    deps.node.onTick((now) => this.#tick(now));
  }

  #tick(now: Instant): void {
    const { node, memory, pollMs = defaultPollMs } = this.#deps;
    if (now < this.#checkAt) return;
    this.#checkAt = after(now, pollMs);
    const balanced = [...node.state.namespaces.values()].filter(
      ({ config }) => config.balance === "auto",
    );
    // While shards move, their requests are counted at two nodes or at none.
    if (node.leader !== node.self || balanced.length < 2 || node.state.inProgress.size > 0) return;
    memory.candidates(after(now, timeoutMs), (candidates, state) => {
      if (node.leader === node.self) this.#step(candidates, state);
    });
  }

  #step(candidates: readonly MemoryCandidate[], { namespaces }: ControlState): void {
    const { node, admin } = this.#deps;
    const { clock, logger } = node.options.ports;
    const balanced = candidates.flatMap((one) => {
      const config = namespaces.get(one.name)?.config;
      if (config?.balance !== "auto") return [];
      return { ...one, minBytes: Math.max(one.minBytes, config.balanceMinBytes) };
    });
    const step = this.#balancer.check(balanced, clock.now());
    if (step === undefined) return;
    const { from, to, bytes } = step;
    const reason = `balance=auto, expecting ${Math.round(100 * savedPartOf(step))} % fewer loads`;
    const expectVersions = [from, to].map((name) => namespaces.get(name)?.version ?? 0);
    const command = { kind: "move-memory", from, to, bytes, expectVersions, reason } as const;
    const options = { requestId: "", basisIndex: 0, deadline: after(clock.now(), timeoutMs) };
    admin.change(command, options, (changed) => {
      if (changed.ok) this.#balancer.recordMove(step, clock.now());
      logger.info("moved memory between namespaces (balance=auto)", {
        from,
        to,
        bytes,
        done: changed.ok,
      });
    });
  }
}

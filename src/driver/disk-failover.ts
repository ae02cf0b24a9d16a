// Decides whether a node whose disk hangs withholds its heartbeats, so that its shards fail over as
// if it had crashed (PROTOCOL §21). A regular handover cannot work, because it requires the node to
// write Raft entries. Letting a lease expire is always safe, but helps only if the failover can be
// committed and the successor is better off, so the node first asks its peers to test their disks.

import { flag, message, struct } from "../base/schema.js";
import { after, type Duration, distantPast, type Instant } from "../base/time.js";
import type { ControlState } from "../core/control/state/control-state.js";
import { isEligible } from "../core/control/state/registry.js";
import type { NodeId } from "../model/ids.js";
import { hasMember, type Member, type Shard, sameMember } from "../model/shard-map.js";
import type { DiskWatch } from "./disk-watch.js";
import type { NodePorts } from "./node-options.js";
import type { PeerCalls } from "./peer-calls.js";

export type DiskFailoverOptions = Pick<NodePorts, "logger"> & {
  readonly self: Member;
  readonly disk: DiskWatch;
  readonly calls: PeerCalls;
  readonly state: () => ControlState;
  readonly holdsLease: () => boolean;
  readonly voters: () => readonly NodeId[];
};

const testResult = message(struct({ isWorking: flag }));
const testIntervalMs: Duration = 1000;
/** A passed test counts for this many rounds, so that one lost message renews no lease. */
const validRounds = 3;

export class DiskFailover {
  readonly #options: DiskFailoverOptions;
  /** The last round in which each peer's disk passed its test, during the current hang. */
  readonly #passedIn = new Map<NodeId, number>();
  /** The peers that wait for the running test of the local disk. */
  readonly #askers = new Map<NodeId, (payload: Uint8Array) => void>();
  #round = 0;
  #nextRoundAt: Instant = distantPast;
  #isWithholding = false;

  constructor(options: DiskFailoverOptions) {
    this.#options = options;
    options.calls.serve("test-disk", ({ from, reply }) => this.#testOwnDisk(from, reply));
  }

  /** Call this whenever a heartbeat is due. */
  withholdsHeartbeats(now: Instant): boolean {
    const { disk, logger } = this.#options;
    const isHanging = disk.isHanging(now);
    if (!isHanging && this.#passedIn.size > 0) this.#passedIn.clear();
    const withholds = isHanging && this.#wouldFailoverHelp(now);
    if (withholds && !this.#isWithholding) {
      logger.error("the disk hangs; leaving shards to other replicas", {
        problem: disk.problem ?? "",
      });
    }
    this.#isWithholding = withholds;
    return withholds;
  }

  #wouldFailoverHelp(now: Instant): boolean {
    const { self, state } = this.#options;
    const { shards, nodes } = state();
    const voters = this.#options.voters();
    const own = shards.filter(({ inSync }) => hasMember(inSync, self));
    // The failover is complete, so heartbeats would only attract new replicas.
    if (own.length === 0 && !isEligible(nodes, self)) return true;
    const replicas = own.flatMap(({ inSync }) => inSync.map(({ node }) => node));
    this.#testPeers(new Set([...voters, ...replicas]), now);
    // ⚑ hung-disk-needs-a-quorum
    if (2 * voters.filter((id) => this.#isWorkingPeer(id)).length <= voters.length) return false;
    const hasSuccessor = ({ inSync }: Shard): boolean =>
      inSync.some((member) => {
        // ⚑ successor-needs-a-disk
        return isEligible(nodes, member) && this.#isWorkingPeer(member.node);
      });
    const led = own.filter(({ primary }) => sameMember(primary, self));
    // A node that cannot apply a newer shard map has no lease, and so serves no shard anyway.
    // ⚑ unserved-shards-fail-over
    if (!this.#options.holdsLease() && led.some(hasSuccessor)) return true;
    // ⚑ last-replica-outlasts-its-disk
    return (led.length > 0 ? led : own).every(hasSuccessor);
  }

  #isWorkingPeer(node: NodeId): boolean {
    const round = this.#passedIn.get(node);
    return round !== undefined && this.#round - round < validRounds;
  }

  #testPeers(peers: ReadonlySet<NodeId>, now: Instant): void {
    if (now < this.#nextRoundAt) return;
    const { self, calls } = this.#options;
    const round = ++this.#round;
    const deadline = after(now, testIntervalMs);
    this.#nextRoundAt = deadline;
    const request = { payload: new Uint8Array(), deadline, decode: testResult.decode };
    for (const to of peers) {
      if (to === self.node) continue;
      calls.call({ to, method: "test-disk", ...request }, (outcome) => {
        if (outcome.kind !== "answered") return;
        if (outcome.answer.isWorking) this.#passedIn.set(to, round);
        else this.#passedIn.delete(to);
      });
    }
  }

  /** All peers share one test, so that writes do not pile up behind a stalled disk. */
  #testOwnDisk(from: NodeId, reply: (payload: Uint8Array) => void): void {
    const isRunning = this.#askers.size > 0;
    this.#askers.set(from, reply);
    if (isRunning) return;
    this.#options.disk.test((isWorking) => {
      for (const respond of this.#askers.values()) respond(testResult.encode({ isWorking }));
      this.#askers.clear();
    });
  }
}

// Detects two processes with the same node id, as after cloning a machine or its configuration.
// Each node decides which one to accept as a peer, and the leader decides which may register.

import { flag, message, struct, text } from "../base/schema.js";
import { after, type Duration, type Instant } from "../base/time.js";
import type { Command, CommandResult } from "../core/control/commands/command.js";
import type { ControlState, NodeRecord } from "../core/control/state/control-state.js";
import type { NodeId } from "../model/ids.js";
import { maxLeaseDuration } from "../model/settings.js";
import type { Member } from "../model/shard-map.js";
import type { Admission, PeerProcess } from "../ports/peer-transport.js";
import type { NodeOptions } from "./node-options.js";
import type { PeerCalls } from "./peer-calls.js";

export type DuplicateNodeIdsOptions = {
  readonly node: NodeOptions;
  readonly calls: PeerCalls;
  readonly state: () => ControlState;
  /** Whether this node has no cluster yet and will bootstrap one with the given node. */
  readonly isBootstrapping: (peer: NodeId) => boolean;
  /** Whether the leader confirmed this process within the last lease duration. */
  readonly holdsLease: () => boolean;
  /**
   * Whether this process is shutting down, in which case its replacement may already be running.
   */
  readonly isLeaving: () => boolean;
  /** Whether this node is the leader and the process may still be alive. */
  readonly mayLive: (member: Member) => boolean;
  /** Called with the address of each process that was admitted. */
  readonly onArrival: (node: NodeId, address: string) => void;
  readonly onFatal: (reason: string) => void;
};

/** A process's response to an identity probe. */
const responseFormat = message(struct({ process: text(), address: text(), holdsLease: flag }));

/** A connecting process whose node id is already in use by another connected process. */
type Conflict = {
  /** When the new process last connected. */
  connectedAt: Instant;
  /** When the first unanswered probe was sent to the existing process. */
  unansweredSince: Instant | undefined;
  isProbing: boolean;
  refusal: string | undefined;
};

/** The response timeout, and how long a peer's report of a duplicate id stays valid. */
const responseMsMax: Duration = 400;
const suspicionMs: Duration = 1500;
/** The limits on tracked conflicts, and on addresses per node. */
const conflictsMax = 64;
const observationsMax = 4;

/** Extracts the process id from a boot id. One process may register several times. */
function processOf(bootId: string): string {
  return bootId.split("/", 1)[0] ?? "";
}

export class DuplicateNodeIds {
  readonly #options: DuplicateNodeIdsOptions;
  /** Keyed by the connecting process, oldest first. */
  readonly #conflicts = new Map<string, Conflict>();
  /** Peers that have reported another process with this node id, and when they last did. */
  readonly #conflictReports = new Map<NodeId, Instant>();
  /** The processes that this node has reached and their addresses, most recent last. */
  readonly #observations = new Map<
    NodeId,
    { readonly process: string; readonly address: string }[]
  >();

  constructor(options: DuplicateNodeIdsOptions) {
    this.#options = options;
    const { node, calls, holdsLease, isLeaving } = options;
    const { transport } = node.ports;
    transport.onPeerConnect((peer, others) => this.#onPeerConnect(peer, others));
    transport.onAdmission?.((by, admission) => this.#onAdmission(by, admission));
    calls.serve("process", ({ reply }) => {
      const { process = "", address } = node;
      // A process that is shutting down yields its node ID to the newcomer.
      const keepsId = holdsLease() && !isLeaving();
      reply(responseFormat.encode({ process, address, holdsLease: keepsId }));
    });
  }

  /**
   * Whether a peer may know another process with this node id. This process then suspends its Raft
   * participation: a cloned voter could vote a second time ⚑.
   */
  get isSuspected(): boolean {
    if (this.#conflictReports.size === 0) return false;
    const now = this.#now();
    // ⚑ doubted-voter-is-silent
    return [...this.#conflictReports.values()].some(
      (reportedAt) => now < after(reportedAt, suspicionMs),
    );
  }

  /** Whether this node has dialed that process itself. */
  hasDialed(node: NodeId, process: string): boolean {
    const info = this.#options.node.ports.transport.peerInfo(node);
    return info?.address !== undefined && (info.process ?? "") === process;
  }

  /**
   * Why the leader must delay a registration: the node's current process may be alive ⚑. That is
   * ruled out if it recorded its shutdown, or if the new process responds at the address where this
   * node reached the old one.
   */
  refusal(command: Command): CommandResult | undefined {
    if (command.kind !== "register" || command.node === this.#options.node.self.id)
      return undefined;
    const record = this.#options.state().nodes.get(command.node);
    if (record === undefined || record.state === "GONE") return undefined;
    const process = processOf(command.bootId);
    const { id: node, incarnation } = record;
    const isPredecessorDead =
      process === processOf(record.bootId) ||
      command.sealed?.incarnation === incarnation ||
      (command.storeId === record.storeId && this.#isAtRegisteredAddress(record, process));
    // ⚑ living-process-stays
    if (isPredecessorDead || !this.#options.mayLive({ node, incarnation })) return undefined;
    const reason = `duplicate node id: ${node} may still be running at ${record.address}`;
    return { ok: false, index: 0, code: "CONFLICT", message: reason };
  }

  /** Whether the process responds at the registered address, as its predecessor did. */
  #isAtRegisteredAddress({ id, address, bootId }: NodeRecord, process: string): boolean {
    const info = this.#options.node.ports.transport.peerInfo(id);
    if (info?.address !== address || info.process !== process) return false;
    const before = processOf(bootId);
    // ⚑ previous-process-had-this-address
    return (
      this.#observations
        .get(id)
        ?.some(
          (observation) => observation.address === address && observation.process === before,
        ) === true
    );
  }

  #onPeerConnect(peer: PeerProcess, others: readonly PeerProcess[]): Admission {
    // Other clusters may use the same ids and still connect to this address, so ignore their
    // advertised addresses.
    // ⚑ bootstrap-probes-configured-address
    if (this.#options.isBootstrapping(peer.node)) return "beside";
    const admission = this.#evaluate(peer, others);
    if (admission !== "welcome") return admission;
    this.#conflicts.delete(peer.process);
    if (peer.address !== "") this.#options.onArrival(peer.node, peer.address);
    return admission;
  }

  #evaluate(peer: PeerProcess, others: readonly PeerProcess[]): Admission {
    const { node, process } = peer;
    const record = this.#options.state().nodes.get(node);
    const isRegistered = record !== undefined && processOf(record.bootId) === process;
    const duplicates = others.filter((other) => other.process !== "");
    if (process === "" || isRegistered || duplicates.length === 0) return "welcome";
    const now = this.#now();
    const timeoutMs = maxLeaseDuration(this.#options.state().settings);
    const conflict = this.#conflictOf(process, { now, timeoutMs });
    if (conflict.refusal !== undefined) return { refusal: conflict.refusal };
    const { unansweredSince: since = now } = conflict;
    // ⚑ unresponsive-duplicate-id-is-replaced
    if (now >= after(since, timeoutMs)) return "welcome";
    this.#probe(peer, conflict);
    return "later";
  }

  #conflictOf(
    process: string,
    { now, timeoutMs }: { readonly now: Instant; readonly timeoutMs: Duration },
  ): Conflict {
    const existing = this.#conflicts.get(process);
    // The existing process was not probed while the new one was disconnected.
    if (existing !== undefined && now < after(existing.connectedAt, timeoutMs)) {
      existing.connectedAt = now;
      return existing;
    }
    this.#conflicts.delete(process);
    const [oldest] = this.#conflicts.keys();
    if (oldest !== undefined && this.#conflicts.size >= conflictsMax) {
      this.#conflicts.delete(oldest);
    }
    const fresh = { unansweredSince: undefined, isProbing: false, refusal: undefined };
    const conflict: Conflict = { connectedAt: now, ...fresh };
    this.#conflicts.set(process, conflict);
    return conflict;
  }

  /** Sends an identity probe to the connected process with that node id. */
  #probe({ node, process }: PeerProcess, conflict: Conflict): void {
    if (conflict.isProbing) return;
    conflict.isProbing = true;
    const now = this.#now();
    conflict.unansweredSince ??= now;
    const deadline = after(now, responseMsMax);
    const request = { to: node, method: "process", payload: new Uint8Array(0), deadline } as const;
    this.#options.calls.call({ ...request, decode: responseFormat.decode }, (outcome) => {
      conflict.isProbing = false;
      if (outcome.kind !== "answered" || outcome.answer.process === process) return;
      conflict.unansweredSince = undefined;
      // Only the registered process has a lease. Any other live process may still be replaced.
      // ⚑ refused-by-a-lease
      if (!outcome.answer.holdsLease) return;
      conflict.refusal =
        `duplicate node id: ${node} is already running at ` + `${outcome.answer.address}`;
    });
  }

  /** Handles a peer's decision to admit or reject this process. */
  #onAdmission(by: NodeId, admission: Admission): void {
    if (admission === "later") {
      this.#conflictReports.set(by, this.#now());
      return;
    }
    if (typeof admission === "object") {
      this.#exitAsDuplicate(admission.refusal);
      return;
    }
    this.#conflictReports.delete(by);
    const { process = "", address } = this.#options.node.ports.transport.peerInfo(by) ?? {};
    if (address === undefined) return;
    const observations = this.#observations.get(by) ?? [];
    this.#observations.set(by, [...observations, { process, address }].slice(-observationsMax));
  }

  #exitAsDuplicate(refusal: string): void {
    const { node, holdsLease, onFatal } = this.#options;
    // The sender did not know yet that this process has replaced the other one.
    if (holdsLease()) return;
    const { listen = node.address, address } = node;
    const location = listen === address ? address : `${address}, listening on ${listen}`;
    onFatal(
      `${refusal}; this process (${location}) exits: ` +
        "use another --id with a new --data, or stop the other one",
    );
  }

  #now(): Instant {
    return this.#options.node.ports.clock.now();
  }
}

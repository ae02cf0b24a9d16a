// Detects two processes with the same node id, as after cloning a machine or its configuration.
// Each node decides which one to accept as a peer, and the leader decides which may register.

import { flag, message, struct, text } from "../base/shape.js";
import { after, type Duration, type Instant } from "../base/time.js";
import type { Command, CommandResult } from "../control/commands/command.js";
import type { ControlState, NodeRecord } from "../control/state/control-state.js";
import type { NodeId } from "../model/ids.js";
import { fullLease } from "../model/settings.js";
import type { Member } from "../model/shard-map.js";
import type { Guest, Reception } from "../ports/peer-transport.js";
import type { NodeOptions } from "./node-options.js";
import type { PeerCalls } from "./peer-calls.js";

export type DuplicateNodeIdsOptions = {
  readonly node: NodeOptions;
  readonly calls: PeerCalls;
  readonly state: () => ControlState;
  /** Whether this node has no cluster yet, and is to found one with a node of that name. */
  readonly isFounding: (guest: NodeId) => boolean;
  /** Whether the leader confirmed this process within a lease. */
  readonly holdsLease: () => boolean;
  /** Whether this process was asked to stop: another one may already be there to replace it. */
  readonly isLeaving: () => boolean;
  /** Whether this node leads and cannot exclude that the process lives. */
  readonly mayLive: (member: Member) => boolean;
  /** Called with the address of each process that was received. */
  readonly onArrival: (node: NodeId, address: string) => void;
  readonly onFatal: (reason: string) => void;
};

/** What a process says of itself when it is asked whether it is the node. */
const answer = message(struct({ process: text(), address: text(), holdsLease: flag }));

/** A guest of whose name another process is connected. */
type Rivalry = {
  /** When the guest last came. */
  cameAt: Instant;
  /** When the other one was first asked without any answer since. */
  unansweredSince: Instant | undefined;
  isAsking: boolean;
  refusal: string | undefined;
};

/** Milliseconds for an answer, and for which a peer's doubt in this process counts. */
const answerMsMax: Duration = 400;
const doubtMs: Duration = 1500;
/** Rivalries remembered at once, and addresses for each node. */
const rivalriesMax = 64;
const sightingsMax = 4;

/** The process that registered with a boot id: one process may register several times. */
function processOf(bootId: string): string {
  return bootId.split("/", 1)[0] ?? "";
}

export class DuplicateNodeIds {
  readonly #options: DuplicateNodeIdsOptions;
  /** By the guest's process, the oldest first. */
  readonly #rivalries = new Map<string, Rivalry>();
  /** Peers that know another process of this name, and when they last said so. */
  readonly #doubts = new Map<NodeId, Instant>();
  /** Where this node reached which processes, the latest last. */
  readonly #sightings = new Map<NodeId, { readonly process: string; readonly address: string }[]>();

  constructor(options: DuplicateNodeIdsOptions) {
    this.#options = options;
    const { node, calls, holdsLease, isLeaving } = options;
    const { transport } = node.ports;
    transport.onMeeting((guest, others) => this.#receive(guest, others));
    transport.onReception?.((by, reception) => this.#received(by, reception));
    calls.serve("process", ({ reply }) => {
      const { process = "", address } = node;
      // A process that is shutting down yields its node ID to the newcomer.
      const stays = holdsLease() && !isLeaving();
      reply(answer.encode({ process, address, holdsLease: stays }));
    });
  }

  /**
   * Whether a peer may know another process of this name. This one then takes no part in Raft: a
   * copied voter could vote a second time ⚑.
   */
  get isDoubted(): boolean {
    if (this.#doubts.size === 0) return false;
    const now = this.#now();
    // ⚑ doubted-voter-is-silent
    return [...this.#doubts.values()].some((saidAt) => now < after(saidAt, doubtMs));
  }

  /** Whether this node itself reached that process, at an address that it looked at. */
  isReached(node: NodeId, process: string): boolean {
    const facts = this.#options.node.ports.transport.factsOf(node);
    return facts?.address !== undefined && (facts.process ?? "") === process;
  }

  /**
   * Why the leader does not log a registration now: the node's present process may live ⚑. It does
   * not if it wrote down its end, or if the new one answers where this node had reached it.
   */
  refusal(command: Command): CommandResult | undefined {
    if (command.kind !== "register" || command.node === this.#options.node.self.id)
      return undefined;
    const record = this.#options.state().nodes.get(command.node);
    if (record === undefined || record.state === "GONE") return undefined;
    const process = processOf(command.bootId);
    const { id: node, incarnation } = record;
    const isOver =
      process === processOf(record.bootId) ||
      command.sealed?.incarnation === incarnation ||
      (command.storeId === record.storeId && this.#isInPlaceOf(record, process));
    // ⚑ living-process-stays
    if (isOver || !this.#options.mayLive({ node, incarnation })) return undefined;
    const reason = `duplicate node id: ${node} may still be running at ${record.address}`;
    return { ok: false, index: 0, code: "CONFLICT", message: reason };
  }

  /** Whether the process answers at the registered address, where the earlier one had answered. */
  #isInPlaceOf({ id, address, bootId }: NodeRecord, process: string): boolean {
    const facts = this.#options.node.ports.transport.factsOf(id);
    if (facts?.address !== address || facts.process !== process) return false;
    const before = processOf(bootId);
    // ⚑ earlier-one-stood-there
    return (
      this.#sightings
        .get(id)
        ?.some((sighting) => sighting.address === address && sighting.process === before) === true
    );
  }

  #receive(guest: Guest, others: readonly Guest[]): Reception {
    // Other clusters may have the same names and still call this address: it learns none from them.
    // ⚑ founder-looks-where-it-was-told
    if (this.#options.isFounding(guest.node)) return "beside";
    const reception = this.#judge(guest, others);
    if (reception !== "welcome") return reception;
    this.#rivalries.delete(guest.process);
    if (guest.address !== "") this.#options.onArrival(guest.node, guest.address);
    return reception;
  }

  #judge(guest: Guest, others: readonly Guest[]): Reception {
    const { node, process } = guest;
    const record = this.#options.state().nodes.get(node);
    const isRegistered = record !== undefined && processOf(record.bootId) === process;
    const rivals = others.filter((other) => other.process !== "");
    if (process === "" || isRegistered || rivals.length === 0) return "welcome";
    const now = this.#now();
    const silenceMs = fullLease(this.#options.state().settings);
    const rivalry = this.#rivalryOf(process, { now, silenceMs });
    if (rivalry.refusal !== undefined) return { refusal: rivalry.refusal };
    const { unansweredSince: since = now } = rivalry;
    // ⚑ silent-namesake-goes
    if (now >= after(since, silenceMs)) return "welcome";
    this.#ask(guest, rivalry);
    return "later";
  }

  #rivalryOf(
    process: string,
    { now, silenceMs }: { readonly now: Instant; readonly silenceMs: Duration },
  ): Rivalry {
    const existing = this.#rivalries.get(process);
    // While the newcomer was away, the other process was not probed.
    if (existing !== undefined && now < after(existing.cameAt, silenceMs)) {
      existing.cameAt = now;
      return existing;
    }
    this.#rivalries.delete(process);
    const [oldest] = this.#rivalries.keys();
    if (oldest !== undefined && this.#rivalries.size >= rivalriesMax) {
      this.#rivalries.delete(oldest);
    }
    const fresh = { unansweredSince: undefined, isAsking: false, refusal: undefined };
    const rivalry: Rivalry = { cameAt: now, ...fresh };
    this.#rivalries.set(process, rivalry);
    return rivalry;
  }

  /** Asks the process that this node has as a peer whether it is the node. */
  #ask({ node, process }: Guest, rivalry: Rivalry): void {
    if (rivalry.isAsking) return;
    rivalry.isAsking = true;
    const now = this.#now();
    rivalry.unansweredSince ??= now;
    const deadline = after(now, answerMsMax);
    const question = { to: node, method: "process", payload: new Uint8Array(0), deadline } as const;
    this.#options.calls.call({ ...question, decode: answer.decode }, (outcome) => {
      rivalry.isAsking = false;
      if (outcome.kind !== "answered" || outcome.answer.process === process) return;
      rivalry.unansweredSince = undefined;
      // Only the registered process has a lease. Another that lives may still have to give way.
      // ⚑ refused-by-a-lease
      if (!outcome.answer.holdsLease) return;
      rivalry.refusal =
        `duplicate node id: ${node} is already running at ` + `${outcome.answer.address}`;
    });
  }

  /** A peer received this process, or did not. */
  #received(by: NodeId, reception: Reception): void {
    if (reception === "later") {
      this.#doubts.set(by, this.#now());
      return;
    }
    if (typeof reception === "object") {
      this.#end(reception.refusal);
      return;
    }
    this.#doubts.delete(by);
    const { process = "", address } = this.#options.node.ports.transport.factsOf(by) ?? {};
    if (address === undefined) return;
    const sightings = this.#sightings.get(by) ?? [];
    this.#sightings.set(by, [...sightings, { process, address }].slice(-sightingsMax));
  }

  #end(refusal: string): void {
    const { node, holdsLease, onFatal } = this.#options;
    // The sender did not know yet that this process has replaced the other one.
    if (holdsLease()) return;
    const { listen = node.address, address } = node;
    const here = listen === address ? address : `${address}, listening on ${listen}`;
    onFatal(`${refusal}; this process (${here}) exits: use another --id, or stop the other one`);
  }

  #now(): Instant {
    return this.#options.node.ports.clock.now();
  }
}

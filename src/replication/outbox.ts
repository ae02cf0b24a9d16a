// Collects the effects of a replica until the driver drains them.

import type { Sequence } from "../model/ids.js";
import type { Member } from "../model/shard-map.js";
import type { ReplicationMessage } from "./message.js";
import type {
  Dropped,
  InSyncProposal,
  LossReport,
  Outgoing,
  Release,
  ReplicaEvent,
  ReplicaReady,
} from "./ready.js";

/** Reports of one kind that wait for the driver; later ones are dropped. */
const reportsMax = 1024;

/** The rare effects, apart from messages. */
class Reports {
  proposals: InSyncProposal[] = [];
  readonly lossReports: LossReport[] = [];
  readonly events: ReplicaEvent[] = [];
  readonly dropped: Dropped[] = [];
}

/** Shared by all outboxes without reports. */
const nothing: Pick<ReplicaReady, keyof Reports> = new Reports();

/** The effects of one replica, in order. */
export class Outbox {
  #messages: Outgoing[] = [];
  /** Created when there is something to report. */
  #reports: Reports | undefined;
  #released: Release | undefined;
  #ackedSeen = -1;

  /** Whether nothing was added since the last drain. */
  get isEmpty(): boolean {
    const isQuiet = this.#released === undefined && this.#reports === undefined;
    return isQuiet && this.#messages.length === 0;
  }

  send(to: Member, message: ReplicationMessage): void {
    this.#messages.push({ to, message });
  }

  propose(proposal: InSyncProposal): void {
    this.#report().proposals.push(proposal);
  }

  release(release: Release): void {
    this.#released = release;
  }

  reportLoss(report: LossReport): void {
    this.#report().lossReports.push(report);
  }

  note(event: ReplicaEvent): void {
    const { events } = this.#report();
    if (events.length < reportsMax) events.push(event);
  }

  drop(from: Member, message: ReplicationMessage, reason: string): void {
    const { dropped } = this.#report();
    if (dropped.length < reportsMax) dropped.push({ from, kind: message.kind, reason });
  }

  /** Discards proposals and messages of an epoch that is over. */
  abandon(): void {
    this.#messages = [];
    this.#released = undefined;
    if (this.#reports !== undefined) this.#reports.proposals = [];
  }

  /** Everything since the last drain; undefined = nothing. */
  drain(acked: Sequence): ReplicaReady | undefined {
    const messages = this.#messages;
    const released = this.#released;
    const { proposals, lossReports, events, dropped } = this.#reports ?? nothing;
    if (this.isEmpty && acked === this.#ackedSeen) return undefined;
    if (messages.length > 0) this.#messages = [];
    this.#released = undefined;
    this.#reports = undefined;
    this.#ackedSeen = acked;
    return { messages, proposals, acked, released, lossReports, events, dropped };
  }

  #report(): Reports {
    this.#reports ??= new Reports();
    return this.#reports;
  }
}

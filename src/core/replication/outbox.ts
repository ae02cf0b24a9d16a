// Collects the output of a replica's state machine. Messages go to the driver immediately; other
// effects, such as Raft proposals and events, are queued until the driver takes them.

import type { Member, Standby } from "../../model/shard-map.js";
import type { ReplicationMessage } from "./message.js";
import type {
  DroppedMessage,
  InSyncProposal,
  LossReport,
  OutgoingNotes,
  PromotionReport,
  Release,
  ReplicaEvent,
  ReplicaReady,
  Send,
} from "./ready.js";

/** The queue limit per kind of report; further ones are dropped. */
const reportsMax = 1024;

class Reports implements ReplicaReady {
  proposals: InSyncProposal[] = [];
  released: Release | undefined = undefined;
  readonly lossReports: LossReport[] = [];
  notes: OutgoingNotes | undefined = undefined;
  lateStandby: Standby | undefined = undefined;
  promotion: PromotionReport | undefined = undefined;
  readonly events: ReplicaEvent[] = [];
  readonly dropped: DroppedMessage[] = [];
}

export class Outbox {
  readonly send: Send;
  /** Created when there is something to report. */
  #reports: Reports | undefined;

  constructor(send: Send) {
    this.send = send;
  }

  /** Whether nothing was reported since the last drain. */
  get isEmpty(): boolean {
    return this.#reports === undefined;
  }

  propose(proposal: InSyncProposal): void {
    this.#pending().proposals.push(proposal);
  }

  release(release: Release): void {
    this.#pending().released = release;
  }

  reportLoss(report: LossReport): void {
    this.#pending().lossReports.push(report);
  }

  sendNotes(notes: OutgoingNotes): void {
    this.#pending().notes = notes;
  }

  endStandby(standby: Standby): void {
    this.#pending().lateStandby = standby;
  }

  reportPromotion(report: PromotionReport): void {
    this.#pending().promotion = report;
  }

  record(event: ReplicaEvent): void {
    const { events } = this.#pending();
    if (events.length < reportsMax) events.push(event);
  }

  drop(from: Member, message: ReplicationMessage, reason: string): void {
    const { dropped } = this.#pending();
    if (dropped.length < reportsMax) dropped.push({ from, kind: message.kind, reason });
  }

  /** Discards the proposals and the release of an epoch that is over. */
  abandon(): void {
    if (this.#reports === undefined) return;
    this.#reports.proposals = [];
    this.#reports.released = undefined;
  }

  /** Everything since the last drain; undefined if there is nothing. */
  drain(): ReplicaReady | undefined {
    const reports = this.#reports;
    this.#reports = undefined;
    return reports;
  }

  #pending(): Reports {
    this.#reports ??= new Reports();
    return this.#reports;
  }
}

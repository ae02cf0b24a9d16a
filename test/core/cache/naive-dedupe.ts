// The reference model of the deduplication table: arrays in event order.

import type { MutationRequest } from "../../../src/model/shard-store.js";

type Row = { readonly seq: number; readonly version: number; namespace?: number | undefined };
type Session = {
  readonly client: string;
  floor: number;
  highest: number;
  idleSince: number | undefined;
  rows: Row[];
};

export class NaiveDedupe {
  readonly #limits: { clientsMax: number; rowsPerClientMax: number; sessionMs: number };
  /** Least recently active first. */
  #sessions: Session[] = [];
  #evicted: { client: string; highest: number }[] = [];

  constructor(limits: { clientsMax: number; rowsPerClientMax: number; sessionMs: number }) {
    this.#limits = limits;
  }

  lookup(client: string, seq: number, acked: number): "new" | "expired" | Row {
    const session = this.#sessions.find((one) => one.client === client);
    const row = session?.rows.find((one) => one.seq === seq);
    if (row !== undefined) return row;
    const evicted = this.#evicted.find((one) => one.client === client);
    const floor = Math.max(session?.floor ?? 0, evicted?.highest ?? 0, acked);
    return seq <= floor ? "expired" : "new";
  }

  record(client: string, seq: number, acked: number, version: number): void {
    let session = this.#sessions.find((one) => one.client === client);
    if (session === undefined) {
      const floor = this.#evicted.find((one) => one.client === client)?.highest ?? 0;
      this.#evicted = this.#evicted.filter((one) => one.client !== client);
      const oldest = this.#sessions[0];
      if (oldest !== undefined && this.#sessions.length === this.#limits.clientsMax) {
        this.#evict(oldest);
      }
      session = { client, floor, highest: floor, idleSince: undefined, rows: [] };
    }
    if (acked > session.floor) {
      session.floor = acked;
      session.rows = session.rows.filter((row) => row.seq > acked);
    }
    session.highest = Math.max(session.highest, seq);
    session.idleSince = undefined;
    session.rows.push({ seq, version });
    if (session.rows.length > this.#limits.rowsPerClientMax) {
      session.floor = Math.max(session.floor, session.rows.shift()?.seq ?? 0);
    }
    this.#sessions = [...this.#sessions.filter((one) => one !== session), session];
  }

  /** Only the namespace of an applied request may repeat it. */
  bind(request: MutationRequest, namespace: number | undefined): void {
    if (!("identity" in request) || request.identity === undefined) return;
    const row = this.lookup(request.identity.clientId, request.identity.requestSeq, 0);
    if (typeof row === "object") row.namespace = namespace;
  }

  advanceTime(now: number): void {
    for (const session of this.#sessions) session.idleSince ??= now;
    for (const session of [...this.#sessions]) {
      if ((session.idleSince ?? now) + this.#limits.sessionMs <= now) this.#evict(session);
    }
  }

  #evict(session: Session): void {
    this.#sessions = this.#sessions.filter((one) => one !== session);
    const { client } = session;
    this.#evicted.push({ client, highest: Math.max(session.highest, session.floor) });
    this.#evicted = this.#evicted.slice(-this.#limits.clientsMax);
  }
}

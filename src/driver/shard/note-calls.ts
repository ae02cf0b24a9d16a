// The peer calls of the standby mechanism (core/replication/standby/notes.ts). They carry the names
// of changed keys from a primary to a third node, the keeper, and from there to the backup that
// takes over (PROTOCOL §6.10). Every node serves them, since even a witness can be a keeper.

import { counter, message, optional, struct } from "../../base/schema.js";
import { after } from "../../base/time.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import type { OutgoingNotes } from "../../core/replication/ready.js";
import type { ReplicationTuning } from "../../core/replication/settings.js";
import { NoteStore, type StandbyName } from "../../core/replication/standby/note-store.js";
import { type NotePage, noteBatch, notePage } from "../../core/replication/standby/notes.js";
import type { ShardId } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import { streamSequence } from "../../model/sequence.js";
import { congestedTimeoutMs } from "../../model/settings.js";
import { type Member, member, type Standby, sameMember } from "../../model/shard-map.js";
import type { Clock } from "../../ports/clock.js";
import type { CallMethod, PeerCalls } from "../peer-calls.js";
import type { ShardDriver } from "./shard-driver.js";

/** The cluster version whose fields these messages have. */
const version = 10;
const address = { shard: counter<ShardId>(), since: counter(), keeper: member };
const addRequest = message(struct({ ...address, batch: noteBatch }), undefined, version);
const addResponse = message(optional(streamSequence), undefined, version);
const fetchRequest = message(struct({ ...address, offset: counter() }), undefined, version);
const fetchResponse = message(optional(notePage), undefined, version);

export type NoteCallsOptions = {
  readonly self: Member;
  readonly calls: PeerCalls;
  readonly clock: Clock;
  readonly state: () => ControlState;
  readonly tuning: ReplicationTuning | undefined;
};

export class NoteCalls {
  readonly #options: NoteCallsOptions;
  readonly #store: NoteStore;

  constructor(options: NoteCallsOptions) {
    this.#options = options;
    const { calls, tuning } = options;
    const store = new NoteStore(tuning?.noteBytesMax ?? limits.noteBytesMax);
    const pageBytes = tuning?.chunkBytes ?? limits.catchUpChunkBytes;
    this.#store = store;
    calls.serve("add-notes", ({ payload, reply }) => {
      const request = addRequest.decode(payload);
      const last = this.#keeps(request) ? store.add(request, request.batch) : undefined;
      reply(addResponse.encode(last));
    });
    calls.serve("fetch-notes", ({ payload, reply }) => {
      const request = fetchRequest.decode(payload);
      const { offset } = request;
      const page = this.#keeps(request) ? store.fetch(request, offset, pageBytes) : undefined;
      reply(fetchResponse.encode(page));
    });
  }

  tick(): void {
    this.#store.prune(this.#hasEnded);
  }

  /** Sends a primary's batch. The primary repeats it until the keeper has stored it. */
  add(primary: ShardDriver, { standby, batch }: OutgoingNotes): void {
    const payload = addRequest.encode({ shard: primary.shard, batch, ...standby });
    this.#call(standby.keeper, { method: "add-notes", payload, ...addResponse }, (last) => {
      primary.receiveNotesAck(standby.since, last);
    });
  }

  /** Calls `onPage` only if the keeper has the notes. */
  fetch(shard: ShardId, standby: Standby, offset: number, onPage: (page: NotePage) => void): void {
    const payload = fetchRequest.encode({ shard, offset, ...standby });
    this.#call(standby.keeper, { method: "fetch-notes", payload, ...fetchResponse }, onPage);
  }

  #call<Result>(
    { node: to }: Member,
    { method, payload, decode }: KeeperCall<Result>,
    done: (result: Result) => void,
  ): void {
    const { calls, clock } = this.#options;
    const deadline = after(clock.now(), congestedTimeoutMs);
    calls.call({ to, method, payload, deadline, decode }, (outcome) => {
      if (outcome.kind === "answered" && outcome.answer !== undefined) done(outcome.answer);
    });
  }

  #keeps(request: StandbyName & { readonly keeper: Member }): boolean {
    // A process that never had the notes, or has freed them, would report that nothing changed.
    // ⚑ only-the-keeper-responds
    return sameMember(request.keeper, this.#options.self) && !this.#hasEnded(request);
  }

  readonly #hasEnded = ({ shard, since }: StandbyName): boolean => {
    const { appliedIndex, shards } = this.#options.state();
    return appliedIndex >= since && shards[shard]?.standby?.since !== since;
  };
}

type KeeperCall<Result> = {
  readonly method: CallMethod;
  readonly payload: Uint8Array;
  readonly decode: (payload: Uint8Array) => Result | undefined;
};

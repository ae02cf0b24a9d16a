// Makes the first attempt of a single-key Redis command on its primary's fast path. Commands for
// another node share one call per event loop iteration (PROTOCOL §16). The caller repeats a command
// that is declined or lost as an atomic operation (step).
//
// Invariant: a forwarded write has an identity, and its record stores the reply. If the outcome of
// the attempt is unknown, the step has the same identity, so the write takes effect once.
// Hot path: bench:mix.

import type { Writer } from "../../base/binary.js";
import { after, type Instant } from "../../base/time.js";
import { lapsed } from "../../driver/shard/refusals.js";
import { CacheError } from "../../model/cache-error.js";
import type { RequestIdentity } from "../../model/data-request.js";
import { IdentitySource } from "../../model/identity-source.js";
import { clientId, type NodeId, type Sequence, type Slot } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { Shard, ShardMap } from "../../model/shard-map.js";
import type { OperationLabel } from "../../model/step.js";
import type { DataNode } from "../data-node.js";
import { resendTimer } from "../resends.js";
import {
  addCommand,
  beginFrame,
  type CommandAnswer,
  decodeAnswers,
  frameCommandsMax,
  serveFrame,
} from "./command-frames.js";
import type { BatchedCommand, CommandRunner } from "./command-runner.js";

const batchedCommandsSince = 4;
const frameBytes = 128 * 1024;

/** A command that was started. Exactly one of its methods is called, perhaps at once. */
export type Attempt = BatchedCommand & {
  readonly slot: Slot;
  /** The operation label of its metrics. */
  readonly kind: OperationLabel;
  /** @param sequence of its record; `noSequence` = it has none */
  answered(reply: Uint8Array, sequence: Sequence, shard: Shard, map: ShardMap): void;
  /** It has had no effect. */
  declined(): void;
  /** It may have. Repeat it with this identity, and then pass that to `conclude`. */
  unknown(identity: RequestIdentity): void;
  failed(error: CacheError): void;
};

type Sent = { readonly attempt: Attempt; readonly shard: Shard; readonly requestSeq: number };

type Frame = Pick<BatchedCommand, "namespace" | "version"> & {
  readonly to: NodeId;
  readonly map: ShardMap;
  readonly begun: Instant;
  readonly writer: Writer;
  readonly sent: Sent[];
};

export class BatchedCommands {
  readonly #node: DataNode;
  readonly #runner: CommandRunner;
  readonly #identities: IdentitySource;
  #unsent: Frame[] = [];
  readonly #awaited = new Set<Frame>();
  #inFlight = 0;
  #mapSeen: ShardMap | undefined;

  constructor(node: DataNode, runner: CommandRunner) {
    this.#node = node;
    this.#runner = runner;
    this.#identities = new IdentitySource(clientId(`commands-${node.bootId}`));
    node.calls.serve("data-commands", ({ payload, reply }) => reply(serveFrame(runner, payload)));
    node.onProgress(() => this.#followMap());
  }

  /** False = no batch can run it, and none of its methods is called. */
  start(attempt: Attempt, mayForward: boolean): boolean {
    const node = this.#node;
    const map = node.map();
    const shard = map.shards[map.slotTable[attempt.slot] ?? -1];
    if (shard?.primary === undefined || node.state.clusterVersion < batchedCommandsSince) {
      return false;
    }
    const route = this.#runner.batch.currentRouteOf(attempt.namespace);
    // A session has to remember what it reads.
    if (!route?.isBatched || route.readMode === "session") return false;
    const to = shard.primary.node;
    if (to === node.self) return this.#runHere(attempt, shard, map);
    const hasRoom = this.#inFlight < limits.peerCallsMax;
    const frame = mayForward && hasRoom ? this.#frameFor(to, attempt, map) : undefined;
    if (frame === undefined) return false;
    const requestSeq = attempt.isRead ? 0 : this.#identities.nextSeq();
    addCommand(frame.writer, attempt, shard.epoch, requestSeq);
    frame.sent.push({ attempt, shard, requestSeq });
    this.#inFlight++;
    return true;
  }

  /** The write will not be repeated any more. */
  conclude({ requestSeq }: RequestIdentity): void {
    this.#identities.conclude(requestSeq);
  }

  #runHere(attempt: Attempt, shard: Shard, map: ShardMap): boolean {
    const runner = this.#runner;
    const { batch } = runner;
    if (!batch.begin()) return false;
    const reply = runner.run(attempt, 0);
    const isLeased = batch.end();
    if (reply === undefined || (!isLeased && attempt.isRead)) attempt.declined();
    else if (!isLeased) attempt.failed(lapsed());
    else {
      batch.meter(attempt.namespace, attempt.kind, batch.eachMs);
      attempt.answered(reply, runner.sequence, shard, map);
    }
    return true;
  }

  #frameFor(to: NodeId, attempt: Attempt, map: ShardMap): Frame | undefined {
    const { namespace, version } = attempt;
    for (const frame of this.#unsent) {
      if (frame.to !== to || frame.namespace !== namespace || frame.version !== version) continue;
      const hasRoom = frame.sent.length < frameCommandsMax && frame.writer.length < frameBytes;
      if (hasRoom && frame.map === map) return frame;
    }
    const node = this.#node;
    // A declined attempt costs a round trip, which is too expensive between regions.
    const isNear = map.nodes.get(to)?.region === map.nodes.get(node.self)?.region;
    if (!isNear || node.isCutOff()) return undefined;
    const writer = beginFrame(attempt, this.#identities);
    const frame = { to, namespace, version, map, begun: node.clock.now(), writer, sent: [] };
    if (this.#unsent.push(frame) === 1) node.timers.soon(this.#sendAll);
    return frame;
  }

  readonly #sendAll = (): void => {
    const frames = this.#unsent;
    this.#unsent = [];
    for (const frame of frames) this.#send(frame);
  };

  #send(frame: Frame): void {
    const { calls, metrics } = this.#node;
    const { to, begun, writer, sent } = frame;
    const payload = writer.finishPooled();
    const deadline = after(begun, limits.defaultDeadlineMs);
    this.#awaited.add(frame);
    metrics.count("holdfast_forwards_total", sent.length);
    const timer = resendTimer(this.#node, deadline);
    const onResend = (): void => this.#end(frame, [], true);
    calls.call(
      { to, method: "data-commands", payload, deadline, decode: decodeAnswers, onResend, ...timer },
      (outcome) => {
        if (outcome.kind === "answered") this.#end(frame, outcome.answer, true);
        else if (outcome.kind === "unsent") this.#end(frame, [], false);
        else this.#timeOut(frame);
      },
    );
  }

  #timeOut(frame: Frame): void {
    if (!this.#awaited.delete(frame)) return;
    this.#inFlight -= frame.sent.length;
    const ms = this.#node.clock.now() - frame.begun;
    const text = `the primary on ${frame.to} did not respond in time`;
    const unanswered = new CacheError("NO_PRIMARY", text);
    const unknown = new CacheError("INDETERMINATE", `${text}; the write may have taken effect`);
    for (const { attempt, requestSeq } of frame.sent.splice(0)) {
      this.#identities.conclude(requestSeq);
      const error = attempt.isRead ? unanswered : unknown;
      this.#runner.batch.meter(frame.namespace, attempt.kind, ms, error.code);
      attempt.failed(error);
    }
  }

  /** After a failover, commands need not wait for the former primary. */
  #followMap(): void {
    const map = this.#node.map();
    if (map === this.#mapSeen) return;
    this.#mapSeen = map;
    const hasMoved = ({ shard }: Sent): boolean => map.shards[shard.id]?.epoch !== shard.epoch;
    for (const frame of this.#awaited) if (frame.sent.some(hasMoved)) this.#end(frame, [], true);
  }

  #end(frame: Frame, answers: readonly CommandAnswer[], mayHaveRun: boolean): void {
    if (!this.#awaited.delete(frame)) return;
    const identities = this.#identities;
    const ms = this.#node.clock.now() - frame.begun;
    this.#inFlight -= frame.sent.length;
    let at = 0;
    for (const { attempt, shard, requestSeq } of frame.sent) {
      const answer = answers[at++];
      // ⚑ unanswered-command-keeps-identity
      const isUnknown = answer === undefined && mayHaveRun && !attempt.isRead;
      if (isUnknown) {
        const { clientId: client, ackedUpTo } = identities;
        attempt.unknown({ clientId: client, requestSeq, ackedUpTo });
        continue;
      }
      identities.conclude(requestSeq);
      if (answer === undefined || answer.reply.length === 0) attempt.declined();
      else {
        this.#runner.batch.meter(frame.namespace, attempt.kind, ms);
        attempt.answered(answer.reply, answer.sequence, shard, frame.map);
      }
    }
    // The Set's discarded tables still reference the frame, and would keep its commands alive.
    frame.sent.length = 0;
  }
}

// Forwards sequences of pipelined Redis commands (runs) to their primaries, in one call per node
// and event loop iteration (PROTOCOL §16). The caller retries a declined or lost command
// individually.
//
// Invariant: a run's commands on one slot share a frame, and those that take effect are a prefix of
// them. A write has an identity and its record stores the reply, so a retry has no effect.
// Hot path: `npm run bench -- mix`.

import { after, type Instant } from "../../base/time.js";
import { IdentitySource } from "../../model/identity-source.js";
import { clientId, type NodeId, type Slot } from "../../model/ids.js";
import { limits } from "../../model/limits.js";
import type { Shard, ShardMap } from "../../model/shard-map.js";
import type { DataNode } from "../data-node.js";
import { type ForwardPacer, smallRequestBytes } from "../forward-pacer.js";
import {
  decodeResponse,
  encodeFrame,
  type FrameExecutor,
  type RemoteCommand,
  type Run,
  serveFrame,
} from "./run-frames.js";

/** No further run joins a frame of this size. */
const frameMax = { commands: 256, bytes: 128 * 1024 };

type Frame = {
  readonly to: NodeId;
  readonly map: ShardMap;
  readonly startedAt: Instant;
  readonly commands: RemoteCommand[];
  bytes: number;
  /** The part of `bytes` that the pacer has counted. */
  chargedBytes: number;
};

export class RunForwarder {
  readonly identities: IdentitySource;
  readonly pacer: ForwardPacer;
  /** Runs the commands of peers. Until the Redis listener provides it, they are declined. */
  executor: FrameExecutor | undefined;
  readonly #node: DataNode;
  #unsent: Frame[] = [];
  readonly #pending = new Set<Frame>();
  /** In-flight commands per node, so that a stalled node cannot exhaust the others' limit. */
  readonly #inFlight = new Map<NodeId, number>();
  /** Whether the last batch was a single command, and no other was in flight. */
  #isSerial = false;
  #isSendingEarly = false;
  #lastMap: ShardMap | undefined;

  constructor(node: DataNode, pacer: ForwardPacer) {
    this.pacer = pacer;
    this.#node = node;
    this.identities = new IdentitySource(clientId(`commands-${node.bootId}`));
    node.calls.serve("runs", ({ payload, reply }) => reply(serveFrame(this.executor, payload)));
    node.onProgress(() => this.#onMapChange());
  }

  get isAvailable(): boolean {
    return !this.#node.isCutOff();
  }

  /** The slot's shard, if its primary is another node that accepts a command of this size. */
  targetOf(slot: Slot, bytes = 0): Shard | undefined {
    const { self } = this.#node;
    const { shards, slotTable, nodes } = this.#node.map();
    const shard = shards[slotTable[slot] ?? -1];
    const to = shard?.primary?.node;
    if (to === undefined || to === self) return undefined;
    if (this.#node.availability.isUnavailable(shard)) return undefined;
    // A declined command costs a round trip, which is too expensive between regions.
    if (nodes.get(to)?.region !== nodes.get(self)?.region) return undefined;
    // Only the general path can wait for the link.
    if (bytes > smallRequestBytes && this.pacer.isSlow(to)) return undefined;
    return (this.#inFlight.get(to) ?? 0) < limits.peerCallsMax ? shard : undefined;
  }

  /** Calls the run's `ended` once, in a later callback. Returns a peer that it saturates. */
  send(run: Run): NodeId | undefined {
    const isFirst = this.#unsent.length === 0;
    run.awaited = run.commands.length;
    for (const command of run.commands) {
      const frame = this.#frameFor(command.shard.primary?.node as NodeId, run);
      if (!command.isRead) command.requestSeq = this.identities.nextSeq();
      frame.commands.push(command);
      frame.bytes += command.end - command.at;
    }
    const first = run.commands[0]?.shard.primary?.node as NodeId;
    const saturated = this.#charge() ?? (isFirst && this.pacer.isSlow(first) ? first : undefined);
    if (isFirst) this.#schedule(run);
    return saturated;
  }

  #charge(): NodeId | undefined {
    let saturated: NodeId | undefined;
    for (const frame of this.#unsent) {
      const bytes = frame.bytes - frame.chargedBytes;
      // Counting each short run would slow the common case.
      if (bytes <= smallRequestBytes) continue;
      frame.chargedBytes = frame.bytes;
      this.pacer.charge(frame.to, bytes);
      if (this.pacer.isSaturated(frame.to)) saturated = frame.to;
    }
    return saturated;
  }

  #schedule(run: Run): void {
    // The transport waits for the end of the turn too, so batching here costs a second turn.
    if (this.#isSerial && this.#pending.size === 0 && run.commands[0]?.isRead) {
      this.#isSendingEarly = true;
      this.#sendAll();
      this.#isSendingEarly = false;
    } else this.#node.timers.soon(this.#sendAll);
  }

  #frameFor(to: NodeId, run: Run): Frame {
    const node = this.#node;
    const unsent = this.#unsent;
    for (let at = unsent.length - 1; at >= 0; at--) {
      const frame = unsent[at] as Frame;
      if (frame.to !== to) continue;
      const last = (frame.commands[frame.commands.length - 1] as RemoteCommand).run;
      if (last === run) return frame;
      if (last.namespace !== run.namespace || last.version !== run.version) continue;
      const hasRoom = frame.commands.length < frameMax.commands && frame.bytes < frameMax.bytes;
      if (hasRoom && frame.map === node.map()) return frame;
      break;
    }
    const frame = {
      to,
      map: node.map(),
      startedAt: node.clock.now(),
      commands: [],
      bytes: 0,
      chargedBytes: 0,
    };
    unsent.push(frame);
    return frame;
  }

  readonly #sendAll = (): void => {
    const frames = this.#unsent;
    this.#unsent = [];
    this.#isSerial = this.#pending.size + frames.length === 1 && frames[0]?.commands.length === 1;
    for (const frame of frames) this.#call(frame);
  };

  #call(frame: Frame): void {
    const { calls, metrics } = this.#node;
    const { to, startedAt, commands } = frame;
    const payload = encodeFrame(commands, this.identities);
    const deadline = after(startedAt, limits.defaultDeadlineMs);
    this.#pending.add(frame);
    this.#inFlight.set(to, (this.#inFlight.get(to) ?? 0) + commands.length);
    if (hasMoved(frame, this.#node.map())) {
      this.#completeFrame(frame, "declined");
      return;
    }
    metrics.count("holdfast_forwards_total", commands.length);
    const onResend = (): void => this.#completeFrame(frame, "unknown");
    const decode = (response: Uint8Array): boolean => decodeResponse(response, commands);
    calls.call({ to, method: "runs", payload, deadline, decode, onResend }, (outcome) => {
      if (outcome.kind === "answered")
        this.#completeFrame(frame, outcome.answer ? "answered" : "unknown");
      else this.#completeFrame(frame, outcome.kind === "unsent" ? "declined" : "timed-out");
    });
  }

  /** After a failover, commands need not wait for the former primary. */
  #onMapChange(): void {
    const map = this.#node.map();
    if (map === this.#lastMap) return;
    this.#lastMap = map;
    for (const frame of this.#pending)
      if (hasMoved(frame, map)) this.#completeFrame(frame, "unknown");
  }

  #completeFrame(frame: Frame, outcome: RemoteCommand["outcome"]): void {
    if (this.#isSendingEarly) {
      this.#node.timers.soon(() => this.#completeFrame(frame, outcome));
      return;
    }
    if (!this.#pending.delete(frame)) return;
    const { to, commands, startedAt } = frame;
    const ms = this.#node.clock.now() - startedAt;
    this.#inFlight.set(to, (this.#inFlight.get(to) ?? 0) - commands.length);
    for (const command of commands) {
      // ⚑ unanswered-command-keeps-identity
      const mayHaveRun = !command.isRead;
      if (outcome === "unknown") command.outcome = mayHaveRun ? "unknown" : "declined";
      else if (outcome !== "answered") command.outcome = outcome;
      if (command.outcome !== "unknown") this.identities.complete(command.requestSeq);
      if (--command.run.awaited === 0) command.run.ended(ms);
    }
    // A late response must change nothing, and the Set's discarded tables still reference the
    // frame.
    commands.length = 0;
  }
}

function hasMoved({ map, commands }: Frame, current: ShardMap): boolean {
  if (map === current) return false;
  return commands.some(({ shard }) => current.shards[shard.id]?.epoch !== shard.epoch);
}

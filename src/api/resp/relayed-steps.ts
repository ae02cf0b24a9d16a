// Relays Redis commands to the source server while it is still authoritative during an import.
// Commands and replies pass through unchanged, except that scripts are instrumented.

import { setTimeout as delay } from "node:timers/promises";
import { utf8 } from "../../base/bytes.js";
import { after, type Instant } from "../../base/time.js";
import { CacheError } from "../../model/cache-error.js";
import { limits } from "../../model/limits.js";
import type { RelayRequest } from "../../model/relay.js";
import { relayedChanges } from "../../redis/commands/relayed-changes.js";
import type { ScriptMessage } from "../../redis/step-scripts.js";
import type { StepCall } from "../../redis/steps.js";
import { crossSlot, unsupported } from "../../redis/types/args.js";
import type { ImportGate, RelayedReply } from "../../service/import/import-gate.js";
import type { DisconnectSignal } from "../../service/request-context.js";
import { incompatibilityOf, instrumentScript, parseTrace } from "./relayed-script.js";

export type RelayedStep = Pick<StepCall, "version" | "watched" | "work"> & {
  readonly namespace: string;
  readonly key: Uint8Array;
  /** The keys that it may change. */
  readonly written: readonly Uint8Array[];
  readonly isRead: boolean;
  readonly isOneSlot: boolean;
  /** Undefined if the command does not block. */
  readonly turn: { readonly waitMs: number; readonly caller: DisconnectSignal } | undefined;
};

type Replies = {
  readonly isAborted: boolean;
  readonly replies: readonly Uint8Array[];
  /** Published by a script. */
  readonly messages: readonly ScriptMessage[];
};

/** The polling interval for a blocked client, since no command may block the importer. */
const pollMs = 50;

/** Returns undefined if the cluster runs the step. */
export async function relayStep(
  gate: ImportGate,
  step: RelayedStep,
  now: Instant,
): Promise<Replies | CacheError | undefined> {
  const { namespace, isRead, turn } = step;
  const deadline = after(now, limits.defaultDeadlineMs);
  // A slow source still runs the command, and its reply may hold the only copy of a job.
  const resultDeadline = after(now, limits.longDeadlineMs);
  const isAwaited = (): boolean => turn?.caller.isDisconnected !== true;
  const options = { namespace, isRead, deadline, resultDeadline, isAwaited };
  const request = requestOf(step);
  const response = await new Promise<RelayedReply | CacheError | undefined>((resolve) => {
    gate.relay(request, options, resolve);
  });
  if (response === undefined || response instanceof CacheError) return response;
  if (response.kind !== "replies")
    return new CacheError("INTERNAL", "unexpected response from the importer");
  const [reply] = response.replies;
  const isNull = reply?.[0] === 0x5f || reply?.[1] === 0x2d;
  if (turn !== undefined && isNull) await delay(Math.min(pollMs, turn.waitMs));
  const { work, version, isOneSlot } = step;
  const scope = { namespace, deadline: resultDeadline };
  const trace = work.kind === "script" && reply ? parseTrace(work, reply, version) : undefined;
  const link = gate.linkOf(namespace);
  if (link !== "none" && request.kind === "commands" && !response.isAborted) {
    const calls = trace?.calls ?? request.commands;
    const results = trace?.results ?? response.replies;
    const untraced = work.kind === "script" && !work.isRead && !trace?.isComplete ? work.keys : [];
    const keys = relayedChanges(link, calls, results, Date.now(), untraced);
    const error = await new Promise((done) => gate.invalidateLinked(keys, scope, done));
    if (error instanceof CacheError) return error;
  }
  if (work.kind !== "script" || trace === undefined) return { messages: [], ...response };
  // Rejecting the script halfway would leave its earlier writes, so the cutover is refused instead.
  const problem = incompatibilityOf(work, trace.calls, isOneSlot);
  if (problem !== undefined) {
    await new Promise<void>((done) => gate.storeMarker("script", problem, scope, done));
  }
  return { isAborted: false, replies: [trace.reply], messages: trace.messages };
}

function requestOf(step: RelayedStep): RelayRequest {
  const { work, version, key, watched, written } = step;
  if (work.kind === "marks") return work;
  const rest = { kind: "commands", version, key, watched, written, isRead: step.isRead } as const;
  if (work.kind === "commands") return { ...rest, commands: work.commands };
  if (work.kind === "mixed") throw new Error("unreachable: scripts are relayed one by one");
  if (work.kind === "pipeline") throw new Error("unreachable: commands are relayed one by one");
  if (work.kind === "move-source" || work.kind === "move-end") throw unsupported(crossSlot);
  if (work.kind === "part") return { ...rest, commands: [work.command] };
  if (work.kind === "copies") return { ...rest, commands: [] };
  const { source, keys, args, isRead } = work;
  const head = [
    utf8(isRead ? "EVAL_RO" : "EVAL"),
    instrumentScript(source),
    utf8(String(keys.length)),
  ];
  return { ...rest, commands: [[...head, ...keys, ...args]] };
}

// Requests that are forwarded in one batch succeed or fail independently.

import { describe, expect, it } from "vitest";
import { fromUtf8, utf8 } from "../../src/base/bytes.js";
import { instant } from "../../src/base/time.js";
import { PeerCalls } from "../../src/driver/peer-calls.js";
import { CacheError } from "../../src/model/cache-error.js";
import { nodeId } from "../../src/model/ids.js";
import type { PeerMessage, PeerTransport } from "../../src/ports/peer-transport.js";
import type { DataNode } from "../../src/service/data-node.js";
import { ForwardBatches } from "../../src/service/forward-batches.js";

const [sender, primary] = [nodeId("n1"), nodeId("n2")];

/** Two nodes. The primary echoes each key, unless it begins with "wait". */
function pair(padding = "") {
  const clock = { now: () => instant(0), wall: () => 0 };
  const turns: (() => void)[] = [];
  const messages: string[] = [];
  const outcomes: string[] = [];
  const waiting = new Map<string, () => void>();
  const start = (self: typeof sender, peer: () => PeerCalls) => {
    const send = (_to: unknown, _lane: unknown, { kind, payload }: PeerMessage): boolean => {
      messages.push(kind);
      turns.push(() => peer()[kind === "call" ? "receiveCall" : "receiveResponse"](self, payload));
      return true;
    };
    const transport = { send, onLoss: () => undefined } as unknown as PeerTransport;
    const calls = new PeerCalls({ clock, transport, identity: { unique: () => "0".repeat(32) } });
    const timers = { soon: (work: () => void) => turns.push(work) };
    const node = { clock, calls, timers, metrics: { count: () => undefined } };
    const batches = new ForwardBatches<string>(node as unknown as DataNode, {
      resend: () => undefined,
      onComplete: (key, outcome) => {
        const isError = outcome.kind === "answered" && !outcome.answer.ok;
        outcomes.push(`${key}: ${isError ? outcome.answer.error.message : outcome.kind}`);
      },
      newBatch: () => ({
        execute: (request, { epoch }, respond) => {
          const key = request.kind === "get" ? fromUtf8(request.key) : "";
          const error = new CacheError("NOT_FOUND", `${key} at ${epoch}${padding}`);
          const finish = () => respond({ ok: false, error });
          if (key.startsWith("wait")) waiting.set(key, finish);
          else finish();
        },
        end: () => undefined,
      }),
      responseOf: (_, executed) => (executed.ok ? executed : { shard: undefined, ...executed }),
    });
    return { calls, batches };
  };
  const local: ReturnType<typeof start> = start(sender, () => remote.calls);
  const remote = start(primary, () => local.calls);
  const add = (key: string, epoch = 1): void => {
    const request = { kind: "get", namespace: "n", key: utf8(key), readMode: undefined } as const;
    local.batches.add(primary, epoch, request, instant(1000), key);
  };
  const settle = (): string[] => {
    while (turns.length > 0) turns.shift()?.();
    return outcomes.splice(0);
  };
  return { turns, add, settle, messages, waiting, calls: local.calls };
}

describe("a batch of forwards", () => {
  it("uses one call for up to 256 requests per event loop turn", () => {
    const { add, settle, messages, calls } = pair();
    const keys = Array.from({ length: 300 }, (_, at) => `k${at}`);
    for (const [at, key] of keys.entries()) add(key, at);
    expect(settle()).toEqual(keys.map((key, at) => `${key}: ${key} at ${at}`));
    expect(messages).toEqual(["call", "call", "answer", "answer"]);
    expect(calls.hasPendingCalls).toBe(false);
  });

  it("serves reads with large responses over several turns", () => {
    const { add, settle, messages, turns } = pair("x".repeat(1024 * 1024));
    for (let at = 0; at < 5; at++) add(`k${at}`);
    while (!messages.includes("answer")) turns.shift()?.();
    expect(messages).toEqual(["call", "answer", "answer"]);
    expect(settle().map((one) => one.slice(0, 6))).toEqual(
      [0, 1, 2, 3, 4].map((at) => `k${at}: k${at}`),
    );
  });

  it("is not held up by requests that wait, and only those time out", () => {
    const { add, settle, waiting, calls } = pair();
    for (const key of ["wait-1", "a", "wait-2", "b"]) add(key);
    expect(settle()).toEqual(["a: a at 1", "b: b at 1"]);
    waiting.get("wait-2")?.();
    expect(settle()).toEqual(["wait-2: wait-2 at 1"]);
    calls.tick(instant(1000));
    waiting.get("wait-1")?.();
    expect(settle()).toEqual(["wait-1: timed-out"]);
  });
});

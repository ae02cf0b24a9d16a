// A blocking command whose own node stalls beyond the request's deadline.
import { afterEach, expect, it, vi } from "vitest";
import type { BlockingAttempt, Data, DataClient } from "../../../src/api/resp/data.js";
import { BlockingState } from "../../../src/api/resp/waiting.js";
import { errorReply } from "../../../src/protocol/resp/reply.js";
import type { ItemCommand } from "../../../src/redis/commands/command.js";

const unknown = errorReply("INDETERMINATE no response");
const refused = errorReply("TRYAGAIN the primary changed");
const job = { kind: "encoded", bytes: Buffer.from("$3\r\njob\r\n") };

afterEach(() => void vi.restoreAllMocks());

it.each([
  { name: "delivers the popped element", replies: [unknown, job], expected: job },
  { name: "times out normally", replies: [refused, null], expected: { kind: "null-array" } },
  { name: "stays indeterminate after a refusal", replies: [unknown, refused], expected: unknown },
  { name: "becomes indeterminate", replies: [refused, unknown], expected: unknown },
  { name: "is not repeated in an import", replies: [unknown], expected: unknown, isRelayed: true },
  { name: "is not repeated before its deadline", replies: [refused], expected: refused, ms: 9 },
])("a failed pop $name", async ({ replies, expected, isRelayed = false, ms = 7000 }) => {
  const sequence: number[] = [];
  vi.spyOn(performance, "now").mockImplementation(() => sequence.length * ms);
  const run = (...call: [unknown, unknown, unknown, { turn: BlockingAttempt }]) =>
    replies[sequence.push(call[3].turn.identity.requestSeq) - 1];
  const data = { run, options: { meta: { of: () => ({ isRelayed }) } } } as unknown as Data;
  const request = { command: { name: "brpop", writes: true } as ItemCommand, args: [], ms: 1000 };
  expect(await new BlockingState("client").run(data, {} as DataClient, request)).toEqual(expected);
  expect(sequence).toEqual(replies.map(() => 1));
});

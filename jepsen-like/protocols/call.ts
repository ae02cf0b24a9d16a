// One command with its reply: the unit of a protocol history.

import type { Timing } from "../../src/drill/history/history.js";
import { errorTable } from "../../src/model/cache-error.js";
import type { Command, Reply, Target } from "./ports.js";

export type Call = Target & {
  /** Increases in the order of sending. */
  readonly id: number;
  readonly client: number;
  readonly command: Command;
  readonly reply: Reply;
  readonly sentAt: number;
  readonly endedAt: number;
};

const indeterminatePrefixes = new Set<string>([
  "CLOSED",
  ...Object.values(errorTable).flatMap((row) => (row.outcome === "refused" ? [] : row.redisPrefix)),
]);

/** The first error in a reply, also inside that of a transaction. */
export function errorOf(reply: Reply): string | undefined {
  if (typeof reply !== "object" || reply === null) return undefined;
  return "error" in reply ? reply.error : reply.map(errorOf).find((error) => error !== undefined);
}

export function succeeded({ reply }: Call): boolean {
  return errorOf(reply) === undefined;
}

/** Whether the call failed with an error that guarantees that it had no effect. */
export function wasRejected({ reply }: Pick<Call, "reply">): boolean {
  const prefix = errorOf(reply)?.split(" ")[0];
  return prefix !== undefined && !indeterminatePrefixes.has(prefix);
}

export function timingOf(call: Call): Timing {
  const ending = succeeded(call) ? "ok" : wasRejected(call) ? "fail" : "info";
  return { invokedAt: call.sentAt, endedAt: call.endedAt, ending };
}

export function callText(call: Call): string {
  const { client, protocol, node, namespace, command, reply, sentAt, endedAt } = call;
  const time = `${(sentAt / 1000).toFixed(3)}–${(endedAt / 1000).toFixed(3)}`;
  const [request, response] = [command.join(" "), JSON.stringify(reply)].map((text) =>
    text.length > 150 ? `${text.slice(0, 150)}…` : text,
  );
  return `${time} c${client} ${protocol}@${node} ${namespace}: ${request} → ${response}`;
}

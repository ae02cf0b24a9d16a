// Describes a difference, with commands that can be piped into redis-cli.

import { requestsOf } from "./execute.js";
import type { Command, Reply } from "./messages.js";
import type { Failure } from "./shrink.js";

/** Only the cases at the limits have longer commands. */
const lineMax = 500_000;

function quoted(arg: string): string {
  if (/^[\w{}.:*+#$>=([-]+$/.test(arg)) return arg;
  const hex = (byte: string) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, "0")}`;
  return `"${arg.replace(/[^ -~]|["\\]/g, hex)}"`;
}

const lineOf = (command: Command): string => command.map(quoted).join(" ");

const textOf = (reply: Reply): string =>
  typeof reply === "string" ? quoted(reply) : `${reply.type}[${reply.items.map(textOf).join(" ")}]`;

export function report({ episode, difference }: Failure): string {
  const { protocol, database, steps } = episode;
  const [redis, holdfast] = [textOf(difference.redis), textOf(difference.holdfast)];
  let same = 0;
  while (same < redis.length && redis[same] === holdfast[same]) same++;
  const from = Math.max(0, same - 100);
  const excerpt = (text: string) => (from > 0 ? "…" : "") + text.slice(from, same + 200);
  return [
    `command:  ${lineOf(difference.command).slice(0, 300)}`,
    `Redis:    ${excerpt(redis)}`,
    `Holdfast: ${excerpt(holdfast)}`,
    "replay on an empty database:",
    `HELLO ${protocol}`,
    `SELECT ${database}`,
    ...steps
      .flatMap((step) => requestsOf(step, protocol))
      .map((one) => lineOf(one).slice(0, lineMax)),
  ].join("\n");
}

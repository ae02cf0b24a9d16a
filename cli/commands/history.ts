// `cachectl history`: the control plane's event history (failovers, moves, configuration changes),
// with the reason for each event.

import type { Command } from "commander";
import { rangesText } from "../../src/model/id-ranges.js";
import type { HistoryView } from "../../src/sdk/index.js";
import type { Context } from "../context.js";
import type { ExitCode } from "../exit-code.js";
import { table, timeText } from "../output/table.js";
import { integerOption, type RegisterVerb } from "../verb.js";
import { emitNext, watch } from "../watch.js";

export function addHistory(program: Command, register: RegisterVerb): void {
  const history = program
    .command("history")
    .description("list failovers, moves and other cluster events, oldest first")
    .option("--limit <n>", "show only the newest n events", integerOption(1, 1_000_000))
    .option("-f, --follow", "keep printing new events, one per line");
  register<{ limit?: number; follow?: boolean }>(history, async (context, call) => {
    const limit = call.options.limit ?? 0;
    if (call.options.follow) return follow(context, limit);
    const rows = await context.query("history", (admin, options) => admin.history(limit, options));
    const hasUsers = rows.some((row) => row.by !== "");
    return context.emit(rows, () =>
      table(
        [
          { head: "INDEX", align: "right" },
          { head: "TIME" },
          { head: "EVENT" },
          { head: "SHARDS" },
          ...(hasUsers ? [{ head: "USER" }] : []),
          { head: "DETAILS" },
        ],
        rows.map((row) => [
          row.index,
          timeText(row.time),
          row.kind,
          rangesText(row.shards) || "–",
          ...(hasUsers ? [row.by || "–"] : []),
          detailsText(row) || "–",
        ]),
        "no events",
      ),
    );
  });
}

/** @param limit how many past events to print first; 0 means all */
function follow(context: Context, limit: number): Promise<ExitCode> {
  let afterIndex = 0;
  const poll = (signal: AbortSignal) =>
    context.client.admin.history(afterIndex === 0 ? limit : 0, { afterIndex, signal });
  return watch(context, poll, (rows) => {
    for (const row of rows) emitNext(context, row, () => eventLine(row));
    afterIndex = rows.at(-1)?.index ?? afterIndex;
  });
}

/** Labels replace the table's columns, whose widths are unknown in advance. */
function eventLine({ index, time, kind, shards, from, to, by, reason }: HistoryView): string {
  const details = Object.entries({ shards: rangesText(shards), from, to, user: by })
    .filter(([, value]) => value !== "")
    .map(([name, value]) => `${name}=${value}`);
  return [index, timeText(time), kind.padEnd(16), ...details, printable(reason)]
    .join("  ")
    .trimEnd();
}

/** For example "n1 → n2: no heartbeat" or "default: eviction lru → lfu". */
function detailsText({ from, to, reason }: HistoryView): string {
  const subject = [...new Set([from, to])].filter(Boolean).join(" → ");
  return [subject, printable(reason)].filter(Boolean).join(": ");
}

/** A reason may be another user's text, which must not forge a row or control the terminal. */
function printable(reason: string): string {
  return reason.replace(/\p{Cc}/gu, " ");
}

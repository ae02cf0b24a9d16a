// `cachectl history`: the control plane's event history (failovers, moves, configuration changes),
// with the reason for each event.

import type { Command } from "commander";
import { rangesText } from "../../src/model/id-ranges.js";
import { table, timeText } from "../output/table.js";
import { integerOption, type RegisterVerb } from "../verb.js";

export function addHistory(program: Command, register: RegisterVerb): void {
  const history = program
    .command("history")
    .description("list failovers, moves and other cluster events, oldest first")
    .option("--limit <n>", "show only the newest n events", integerOption(1, 1_000_000));
  register<{ limit?: number }>(history, async (context, call) => {
    const limit = call.options.limit ?? 0;
    const rows = await context.ask("history", (admin, how) => admin.history(limit, how));
    const isNamed = rows.some((row) => row.by !== "");
    return context.emit(rows, () =>
      table(
        [
          { head: "INDEX", align: "right" },
          { head: "TIME" },
          { head: "EVENT" },
          { head: "SHARDS" },
          { head: "FROM" },
          { head: "TO" },
          ...(isNamed ? [{ head: "USER" }] : []),
          { head: "REASON" },
        ],
        rows.map((row) => [
          row.index,
          timeText(row.time),
          row.kind,
          rangesText(row.shards) || "–",
          row.from || "–",
          row.to || "–",
          ...(isNamed ? [row.by || "–"] : []),
          row.reason || "–",
        ]),
      ),
    );
  });
}

// Text output of `cachectl`: borderless tables, and formatting of sizes, durations and timestamps.

import Table from "cli-table3";

/** A column's heading and alignment. */
export type Column = { readonly head: string; readonly align?: "left" | "right" };

const noBorders = Object.fromEntries(
  [
    ...["top", "top-mid", "top-left", "top-right"],
    ...["bottom", "bottom-mid", "bottom-left", "bottom-right"],
    ...["left", "left-mid", "mid", "mid-mid", "right", "right-mid"],
  ].map((border) => [border, ""]),
);

/** A table without a trailing newline, or `emptyText` when there are no rows. */
export function table(
  columns: readonly Column[],
  rows: readonly (readonly (string | number)[])[],
  emptyText = "(none)",
): string {
  if (rows.length === 0) return emptyText;
  const output = new Table({
    head: columns.map((column) => column.head),
    colAligns: columns.map((column) => column.align ?? "left"),
    chars: { ...noBorders, middle: "  " },
    style: { head: [], border: [], "padding-left": 0, "padding-right": 0 },
  });
  for (const row of rows) output.push([...row]);
  return output
    .toString()
    .split("\n")
    .map((line) => line.trimEnd())
    .join("\n");
}

/** Name and value pairs, one per line. */
export function propertyTable(pairs: readonly (readonly [string, string | number])[]): string {
  const width = Math.max(...pairs.map(([name]) => name.length));
  return pairs.map(([name, value]) => `${name.padEnd(width)}  ${value}`).join("\n");
}

/** A size such as `64mb` or `1.5kb`, in powers of 1024. */
export function sizeText(bytes: number): string {
  const units = ["b", "kb", "mb", "gb", "tb"];
  let value = bytes;
  let unit = 0;
  while (value >= 1024 && unit < units.length - 1) {
    value /= 1024;
    unit++;
  }
  return unit === 0 ? `${value}` : `${round(value)}${units[unit]}`;
}

/** A size in running text, where a bare number would be unclear: `56 bytes`, `64mb`. */
export function bytesText(bytes: number): string {
  return bytes < 1024 ? `${bytes} bytes` : sizeText(bytes);
}

/** A duration such as `90ms`, `10s`, `1.5m` or `2h`. */
export function durationText(ms: number): string {
  if (ms < 1000) return `${Math.round(ms)}ms`;
  if (ms < 60_000) return `${round(ms / 1000)}s`;
  if (ms < 3_600_000) return `${round(ms / 60_000)}m`;
  return ms < 86_400_000 ? `${round(ms / 3_600_000)}h` : `${round(ms / 86_400_000)}d`;
}

/** A wall-clock time in milliseconds as `2025-01-31 14:05:09+01:00`, in the local time zone. */
export function timeText(ms: number): string {
  const at = new Date(ms);
  const pad = (value: number): string => String(value).padStart(2, "0");
  const day = `${at.getFullYear()}-${pad(at.getMonth() + 1)}-${pad(at.getDate())}`;
  const time = `${pad(at.getHours())}:${pad(at.getMinutes())}:${pad(at.getSeconds())}`;
  const offsetMin = -at.getTimezoneOffset();
  const offset = `${pad(Math.floor(Math.abs(offsetMin) / 60))}:${pad(Math.abs(offsetMin) % 60)}`;
  return `${day} ${time}${offsetMin < 0 ? "-" : "+"}${offset}`;
}

function round(value: number): string {
  return value >= 100 ? `${Math.round(value)}` : `${Math.round(value * 10) / 10}`;
}

/** A count with its noun, such as "1 key" or "2 keys". */
export function countText(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

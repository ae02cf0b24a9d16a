// Compact formatting of counts, sizes, latencies, percentages and times for the console.

function formatCompact(value: number): string {
  if (value >= 100 || value === 0) return value.toFixed(0);
  return value >= 10
    ? value.toFixed(1).replace(/\.0$/, "")
    : value.toPrecision(2).replace(/\.0$/, "");
}

/** `950`, `12.3k`, `4.5M`. */
export function countText(value: number): string {
  if (value < 1) return value === 0 ? "0" : formatCompact(value);
  if (value < 1000) return value < 10 ? formatCompact(value) : value.toFixed(0);
  return value < 1e6 ? `${formatCompact(value / 1e3)}k` : `${formatCompact(value / 1e6)}M`;
}

export function bytesText(value: number): string {
  if (value < 1024) return `${value.toFixed(0)} B`;
  const units = ["KB", "MB", "GB", "TB"];
  let at = -1;
  let left = value;
  while (left >= 1024 && at < units.length - 1) {
    left /= 1024;
    at++;
  }
  return `${formatCompact(left)} ${units[at]}`;
}

export function latencyText(milliseconds: number | null): string {
  if (milliseconds === null) return "–";
  if (milliseconds < 1) return `${formatCompact(milliseconds * 1000)} µs`;
  return milliseconds < 1000
    ? `${formatCompact(milliseconds)} ms`
    : `${formatCompact(milliseconds / 1000)} s`;
}

/** `40 s`, `12 min`, `3.5 h`, `2 d`. */
export function durationText(milliseconds: number): string {
  const minutes = milliseconds / 60_000;
  if (minutes < 1) return `${Math.ceil(milliseconds / 1000)} s`;
  if (minutes < 60) return `${Math.round(minutes)} min`;
  return minutes < 48 * 60
    ? `${formatCompact(minutes / 60)} h`
    : `${formatCompact(minutes / (24 * 60))} d`;
}

export function percentText(share: number | null): string {
  if (share === null) return "–";
  return share > 0.99 && share < 1
    ? `${(100 * share).toFixed(2)} %`
    : `${formatCompact(100 * share)} %`;
}

const clock = new Intl.DateTimeFormat(undefined, { timeStyle: "medium", hourCycle: "h23" });
const date = new Intl.DateTimeFormat(undefined, { dateStyle: "medium" });

export function timeText(epochMs: number): string {
  return clock.format(epochMs);
}

/** Includes the date, for lists without day headings. */
export function dateTimeText(epochMs: number): string {
  return `${dayText(epochMs)}, ${timeText(epochMs)}`;
}

export function dayText(epochMs: number): string {
  const day = date.format(epochMs);
  if (day === date.format(Date.now())) return "Today";
  return day === date.format(Date.now() - 86_400_000) ? "Yesterday" : day;
}

export function plural(count: number, one: string, many = `${one}s`): string {
  return `${count} ${count === 1 ? one : many}`;
}

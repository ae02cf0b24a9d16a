// Compares times and durations that were written to the database with what it has stored, by
// converting ISO 8601 and PostgreSQL's output to canonical forms. These keep all digits, so a
// rounded value differs from its original. Unknown spellings have no canonical form.

const date = /^(\d{4})-?(\d\d)-?(\d\d)(?:[T ](.+))?$/i;
const clock = /^T?(\d\d):?(\d\d)(?::?(\d\d(?:\.\d+)?))?(?:Z|([+-])(\d\d)(?::?(\d\d))?)?$/i;

const amount = String.raw`([+-]?\d+(?:\.\d+)?)`;
const designated = (units: string): string =>
  [...units].map((unit) => `(?:${amount}${unit})?`).join("");
const isoDuration = new RegExp(`^P${designated("YMWD")}(?:T${designated("HMS")})?$`);
const alternativeDuration = /^P(\d{4})-?(\d\d)-?(\d\d)T(\d\d):?(\d\d):?([\d.]+)$/;
const printedDuration = /^(?:(\S+) years? ?)?(?:(\S+) mons? ?)?(?:(\S+) days? ?)?/;
const printedClock = /^([+-]?)(\d+):(\d\d)(?::([\d.]+))?$/;

/** The longest text, and therefore more than the digits of any fraction. */
const lengthMax = 100;

/** A decimal number as an integer with a fixed scale. */
function scaled(text = "0"): bigint {
  const [whole, fraction = ""] = text.split(".");
  return BigInt(`${whole}${fraction.padEnd(lengthMax, "0")}`);
}

function secondsOf(hours?: string, minutes?: string, seconds?: string): bigint {
  return 3600n * scaled(hours) + 60n * scaled(minutes) + scaled(seconds);
}

/**
 * An instant or a time of day. Without a zone it is in UTC, so it differs from the instant that a
 * database in another zone makes of it.
 */
export function exactTime(text: string): string | undefined {
  if (text.length > lengthMax) return undefined;
  const [, year, month, day, time = year === undefined ? text : "00:00"] = date.exec(text) ?? [];
  const [, hours, minutes, seconds, sign, zoneHours, zoneMinutes] = clock.exec(time) ?? [];
  // PostgreSQL has no leap seconds.
  if (hours === undefined || Number(seconds) >= 60) return undefined;
  const local = secondsOf(hours, minutes, seconds);
  const offset = secondsOf(zoneHours, zoneMinutes) * (sign === "-" ? -1n : 1n);
  // Unlike a timestamp, a time of day keeps its offset.
  if (year === undefined) return `${local} ${offset}`;
  const midnightMs = Date.parse(`${year}-${month}-${day}`);
  return Number.isNaN(midnightMs)
    ? undefined
    : `@${scaled(`${midnightMs / 1000}`) + local - offset}`;
}

/** Months, days and seconds, which cannot be converted into each other. */
export function exactDuration(text: string): string | undefined {
  const parts = text.length > lengthMax ? null : isoDuration.exec(withDesignators(text));
  if (parts === null) return undefined;
  const [, years, months, weeks, days, ...time] = parts;
  const calendar = [12n * scaled(years) + scaled(months), 7n * scaled(weeks) + scaled(days)];
  return [...calendar, secondsOf(...time)].join(" ");
}

/** Rewrites a duration in the form P1Y2M3DT4H5M6S. */
function withDesignators(text: string): string {
  if (text.startsWith("P")) return text.replace(alternativeDuration, "P$1Y$2M$3DT$4H$5M$6S");
  const [calendar = "", years = 0, months = 0, days = 0] = printedDuration.exec(text) ?? [];
  const time = printedClock.exec(text.slice(calendar.length) || "0:00");
  if (time === null) return text;
  const [, sign, hours, minutes, seconds = 0] = time;
  return `P${years}Y${months}M${days}DT${sign}${hours}H${sign}${minutes}M${sign}${seconds}S`;
}

// Parses and formats sizes and durations such as "64mb" and "10m", for configs, flags and commands.

/** Powers of 1024 by all their names: "64mb", "64MiB", "64Mi" (Kubernetes), "64m" (Docker). */
function listSizeUnits(): ReadonlyMap<string, number> {
  const multiples = ["k", "m", "g", "t"].flatMap((letter, at) =>
    ["", "b", "i", "ib"].map((rest): [string, number] => [letter + rest, 1024 ** (at + 1)]),
  );
  return new Map([["", 1], ["b", 1], ...multiples]);
}

// The annotation lets bundles that parse only durations omit this table.
const sizeUnits = /* @__PURE__ */ listSizeUnits();

const durationUnits: ReadonlyMap<string, number> = new Map([
  ["", 1],
  ["ms", 1],
  ["s", 1000],
  ["m", 60_000],
  ["h", 3_600_000],
  ["d", 86_400_000],
]);

const quantityPattern = /^(\d{1,16})(?:\.(\d{1,6}))?\s*([a-z]*)$/;

/**
 * A size in bytes: a plain integer, or a number with b, kb, mb, gb or tb (powers of 1024, also
 * written as KiB, Ki or k). Returns undefined if it is malformed or not a whole number of bytes.
 */
export function parseSize(text: string): number | undefined {
  return parseQuantity(text, sizeUnits);
}

/**
 * A duration in milliseconds: a plain integer, or numbers with ms, s, m, h or d, as in "1h30m".
 * Returns undefined if it is malformed or not a whole number of milliseconds.
 */
export function parseDuration(text: string): number | undefined {
  const terms = text.trim().split(/(?<=[a-z])\s*(?=\d)/i);
  // "1h30" could mean minutes or milliseconds.
  if (terms.length > 1 && /\d$/.test(text.trim())) return undefined;
  const ms = terms.reduce(
    (sum, term) => sum + (parseQuantity(term, durationUnits) ?? Number.NaN),
    0,
  );
  return Number.isSafeInteger(ms) ? ms : undefined;
}

/**
 * Like {@link parseDuration}, for what people type. It rejects "3600", which usually means seconds,
 * and "1M", which may mean a month. Zero needs no unit.
 */
export function parseDurationWithUnit(text: string): number | undefined {
  const ms = parseDuration(text);
  return ms && /^[\d.\s]+M?\s*$/.test(text) ? undefined : ms;
}

/** Why {@link parseDurationWithUnit} rejects a text, to follow the name of an option. */
export function durationProblem(text: string): string {
  const [, number, month] = /^\s*([\d.]+)\s*(M?)\s*$/.exec(text) ?? [];
  const given = JSON.stringify(text);
  if (number === undefined) return `must be a duration such as "10m", not ${given}`;
  if (month) return `${given} is ambiguous; write "${number}m" for minutes, or use days`;
  return `${given} needs a unit, such as "${number}s" or "${number}ms"`;
}

/** A size in the largest unit that needs no rounding. */
export function formatSize(bytes: number): string {
  return formatQuantity(bytes, ["tb", "gb", "mb", "kb"], sizeUnits);
}

/** A duration in the largest unit that needs no rounding. */
export function formatDuration(ms: number): string {
  return formatQuantity(ms, ["d", "h", "m", "s", "ms"], durationUnits);
}

function formatQuantity(
  amount: number,
  names: readonly string[],
  units: ReadonlyMap<string, number>,
): string {
  for (const name of names) {
    const count = amount / (units.get(name) ?? 1);
    if (count > 0 && Number.isInteger(count)) return `${count}${name}`;
  }
  return String(amount);
}

function parseQuantity(text: string, units: ReadonlyMap<string, number>): number | undefined {
  const parts = quantityPattern.exec(text.trim().toLowerCase());
  const unit = units.get(parts?.[3] ?? "?");
  if (parts === null || unit === undefined) return undefined;
  // In floating point, 1.1 hours is not a whole number of milliseconds.
  const [, integer, fraction = ""] = parts;
  const scaled = BigInt(integer + fraction) * BigInt(unit);
  const scale = 10n ** BigInt(fraction.length);
  const amount = Number(scaled / scale);
  return scaled % scale === 0n && Number.isSafeInteger(amount) ? amount : undefined;
}

/** true for "on" and "true", false for "off" and "false"; otherwise undefined. */
export function parseSwitch(text: string): boolean | undefined {
  if (text === "on" || text === "true") return true;
  return text === "off" || text === "false" ? false : undefined;
}

// Tells whether PostgreSQL has stored the value that it was given. All values are JSON text.

/** @param parsed the given value as its column's type spells it */
export function isStoredAsGiven(given: string, parsed = given, stored = ""): boolean {
  return isSameJson(given, stored) || (isSameJson(parsed, stored) && !isLossy(given, stored));
}

/** Parsing alone can round a number, drop a time of day or a zone, or evaluate "now". */
function isLossy(givenJson: string, storedJson: string): boolean {
  const [given, stored]: unknown[] = [JSON.parse(givenJson), JSON.parse(storedJson)];
  if (typeof stored === "number") return Number(given) !== stored;
  if (typeof stored === "boolean") return Boolean(given) !== stored;
  if (typeof stored !== "string" || !/^\d{4}-\d\d-\d\d/.test(stored)) return false;
  return instantOf(String(given)) !== instantOf(stored);
}

/** A time without a zone is in UTC, as in the worker's sessions. */
function instantOf(text: string): number {
  return Date.parse(/[T ][\d:.]+$/.test(text) ? `${text}Z` : text);
}

/** Ignores the zeros that the scale of a `numeric` column adds. */
function isSameJson(one: string, other: string): boolean {
  return one === other || withoutTrailingZeros(one) === withoutTrailingZeros(other);
}

function withoutTrailingZeros(json: string): string {
  return json.includes('"') ? json : json.replace(/(?:\.|(\.\d*[1-9]))0+\b/g, "$1");
}

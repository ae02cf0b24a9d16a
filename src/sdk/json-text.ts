// Serializes values for the `json` codec, and rejects those that JSON would lose without an error.
// `holdfast/fetch` shares this file, so it must not use Node.js modules.

/** @param invalid creates the error for a value that JSON cannot represent */
export function jsonText(value: unknown, invalid: (message: string) => Error): string {
  // Despite its type, this returns undefined for undefined, functions and symbols.
  const text = JSON.stringify(value) as string | undefined;
  if (text === undefined) {
    const hint = value === undefined ? "; use null, or delete the key" : "";
    throw invalid(`cannot serialize ${typeof value} as JSON${hint}`);
  }
  // Most values have no empty object, and need no inspection.
  const type = text.includes("{}") && emptiedType(value, "");
  if (type)
    throw invalid(`cannot serialize ${type} as JSON, which would store {}; convert it first`);
  return text;
}

/**
 * The type of the first part, such as a Set or an Error, whose contents JSON does not see. Like
 * JSON, it passes `key` to `toJSON`, and visits only the elements of an array.
 */
function emptiedType(given: unknown, key: string | number): string | undefined {
  // A Date becomes a string, which is slow to compute again.
  if (typeof given !== "object" || given === null || given instanceof Date) return undefined;
  const { toJSON } = given as { toJSON?: unknown };
  const value: unknown = typeof toJSON === "function" ? toJSON.call(given, `${key}`) : given;
  if (typeof value !== "object" || value === null) return undefined;
  let hasParts = false;
  for (const name of Array.isArray(value) ? value.keys() : Object.keys(value)) {
    const part = (value as Record<string, unknown>)[name];
    const type = emptiedType(part, name);
    if (type) return type;
    hasParts ||= part !== undefined && typeof part !== "function";
  }
  if (hasParts || "length" in value || (value as { size?: unknown }).size === 0) return undefined;
  // Unlike `instanceof`, this works across realms and knows every built-in class.
  const type = Object.prototype.toString.call(value).slice(8, -1);
  return /^(Object|Number|Boolean)$/.test(type) ? undefined : type;
}

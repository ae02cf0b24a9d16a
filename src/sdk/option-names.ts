// The names of the options that the SDK and `holdfast/fetch` have in common, and the search for an
// unknown one. It must not use Node.js modules. method-options.ts checks them against their types.

/** The set of all option names of a type. */
export type OptionNames<Options> = { readonly [Name in keyof Required<Options>]: true };

export const callOptionNames = {
  timeoutMs: true,
  signal: true,
  onRetry: true,
} as const;

/** How a set or a load stores its value. */
const valueOptionNames = {
  ttl: true,
  tags: true,
  grace: true,
  ttlJitterPct: true,
  writeConcern: true,
} as const;

/** `holdfast/fetch` has neither `orDelete` nor `keep`. */
export const commonSetOptionNames = {
  ...callOptionNames,
  ...valueOptionNames,
  ifAbsent: true,
  ifPresent: true,
  ifVersion: true,
  sourceVersion: true,
  loadStamp: true,
  ignoreDeletes: true,
} as const;

export const loadOptionNames = {
  ...valueOptionNames,
  softTimeout: true,
  hardTimeout: true,
  cacheTimeout: true,
  outageTtl: true,
  waitOnce: true,
  strict: true,
  signal: true,
  onStatus: true,
} as const;

export const invalidateOptionNames = {
  ...callOptionNames,
  soft: true,
  wait: true,
  local: true,
} as const;

/** Besides its signal, the context of a loader, which may pass it to the calls that it makes. */
export const contextNames = { stale: true, setTags: true, notFound: true } as const;

/** What a load accepts. A read or a delete stores nothing, so it can ignore all of them. */
export const loadNames = ignoring(contextNames, loadOptionNames);

/**
 * Also accepts the `ignored` names, so that one object can serve several methods. They are
 * inherited, so errors do not suggest them.
 */
export function ignoring(ignored: object, names: object): object {
  return { __proto__: ignored, ...names };
}

/**
 * Why `options` is not an object with only these names; undefined if it is. An option that is
 * undefined asks for nothing, so it may have any name. This is a hot path.
 * @param guess finds the option that an unknown name probably means
 */
export function optionsProblem(
  method: string,
  options: unknown,
  names: object,
  guess?: (name: string, known: readonly string[]) => string | undefined,
): string | undefined {
  if (typeof options !== "object" || options === null) {
    const type = options === null ? null : typeof options;
    return `options must be an object in ${method}, not ${type}`;
  }
  for (const name in options) {
    if (name in names || (options as Record<string, unknown>)[name] === undefined) continue;
    const known = Object.keys(names);
    const likely = guess?.(name, known) ?? known.find((one) => isVariant(name, one));
    const advice = likely ? `use ${likely}` : `its options are ${known.join(", ")}`;
    return `${method} has no option ${name}; ${advice}`;
  }
  return undefined;
}

/** Whether the names differ only in case, underscores, a plural or the suffix "Ms". */
function isVariant(name: string, other: string): boolean {
  const stem = (text: string): string => text.replace(/_|Ms$|s$/g, "").toLowerCase();
  return stem(name) === stem(other);
}

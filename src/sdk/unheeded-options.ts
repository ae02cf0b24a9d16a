// Warns of options that have no effect, and of times to live that are probably meant in seconds.
// The compiler tells TypeScript callers of the first. Others would never hear of it.

/** Every option of a type. */
export type Names<Options> = { readonly [Name in keyof Required<Options>]: true };

/** A number below this is as likely to be one of seconds. */
const secondMs = 1000;
/** No more warnings than this, each once. */
const warningsMax = 100;
const warned = new Set<string>();

/** Call it with the options that an application gave to a method, and those that there are. */
export function warnOfOptions(method: string, options: object | null, names: object): void {
  if (typeof options !== "object" || options === null) return;
  for (const name in options) {
    if (name in names) continue;
    const takes = Object.keys(names).join(", ");
    warnOnce(`${method} ${name}`, `${method} ignores the option ${name}; it takes ${takes}`);
  }
  const { ttl } = options as { readonly ttl?: unknown };
  if (typeof ttl !== "number" || ttl <= 0 || ttl >= secondMs) return;
  warnOnce("ttl", `ttl: ${ttl} means ${ttl} milliseconds; write "${ttl}s" for seconds`);
}

function warnOnce(what: string, text: string): void {
  if (warned.has(what) || warned.size >= warningsMax) return;
  warned.add(what);
  process.emitWarning(text, "HoldfastWarning");
}

// Infers key or tag patterns such as `user:*:cart`. Names are split into tokens; frequent tokens
// are kept, and the others are treated as identifiers.

/** The characters between tokens. */
const separators = /([:/|._\-#=?&@,;{} ]+)/;
/** Any further tokens are treated as one. */
const tokensMax = 12;
/** The vocabulary size limit, which keeps the number of patterns small. */
const vocabularyMax = 48;

/** The minimum memory share of a literal token: first in a name, later, or containing digits. */
const sharesMin = { first: 0.002, later: 0.02, numbered: 0.1 };

/** The total size of all names that contain a token, and the size of the largest. */
type Usage = { bytes: number; largest: number; isFirst: boolean };

/** Count all names first, then query their patterns. Names are latin1 strings. */
export class NamePatterns {
  readonly #usages = new Map<string, Usage>();
  #bytes = 0;
  #vocabulary: ReadonlySet<string> | undefined;

  /** Counts a name that represents this many bytes of memory. */
  count(name: string, bytes: number): void {
    this.#bytes += bytes;
    const counted = new Set<string>();
    for (const [at, token] of partsOf(name).entries()) {
      if (at % 2 === 1 || token === "") continue;
      const isFirst = counted.size === 0;
      for (const form of [token, stemOf(token)]) {
        if (form === undefined || counted.has(form)) continue;
        counted.add(form);
        const usage = this.#usages.get(form) ?? { bytes: 0, largest: 0, isFirst };
        usage.bytes += bytes;
        usage.largest = Math.max(usage.largest, bytes);
        this.#usages.set(form, usage);
      }
    }
  }

  /** The name with one `*` for each run of infrequent tokens. */
  patternOf(name: string): string {
    this.#vocabulary ??= this.#frequentTokens();
    const vocabulary = this.#vocabulary;
    const parts = partsOf(name);
    let pattern = "";
    for (let at = 0; at < parts.length; at += 2) {
      const token = parts[at] ?? "";
      const stem = stemOf(token) ?? "*";
      const isRetained = token === "" || vocabulary.has(token);
      const segment = isRetained ? token : vocabulary.has(stem) ? stem : "*";
      const isSameRun = (segment === "*" || segment === "") && pattern.endsWith("*");
      if (isSameRun) continue;
      let separator = parts[at - 1] ?? "";
      // Identifiers in base64url may begin or end with what looks like a separator.
      if (pattern.endsWith("*")) separator = separator.replace(/^[-_]+(?=.)/, "");
      if (segment === "*") separator = separator.replace(/(?<=.)[-_]+$/, "");
      pattern += separator + segment;
    }
    return pattern;
  }

  #frequentTokens(): ReadonlySet<string> {
    const frequent: (readonly [word: string, bytes: number])[] = [];
    for (const [token, { bytes, largest, isFirst }] of this.#usages) {
      const minShare = /\d/.test(token)
        ? sharesMin.numbered
        : sharesMin[isFirst ? "first" : "later"];
      // One large item does not make its tokens frequent.
      if (bytes - largest >= minShare * this.#bytes) frequent.push([token, bytes]);
    }
    frequent.sort((a, b) => b[1] - a[1]);
    return new Set(frequent.slice(0, vocabularyMax).map(([token]) => token));
  }
}

/** Splits a name into tokens and separators. */
function partsOf(name: string): string[] {
  const parts = name.split(separators, 2 * tokensMax + 1);
  if (parts.length > 2 * tokensMax) parts[2 * tokensMax] = "*";
  return parts;
}

/** `user*` for `user42`. */
function stemOf(token: string): string | undefined {
  const stem = /^[A-Za-z]{3,}(?=\d+$)/.exec(token)?.[0];
  return stem === undefined ? undefined : `${stem}*`;
}

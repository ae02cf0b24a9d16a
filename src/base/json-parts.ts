// Splits JSON text into its parts without parsing numbers, which would lose precision.

/**
 * Returns the source text of each object member or array element, by name or index. Returns
 * undefined for other values and for invalid JSON.
 */
export function jsonParts(text: string): ReadonlyMap<string, string> | undefined {
  try {
    // Parse first, so that the scan below only sees well-formed input.
    const parsed: unknown = JSON.parse(text);
    return typeof parsed === "object" && parsed !== null ? scanParts(text) : undefined;
  } catch {
    return undefined;
  }
}

function scanParts(text: string): ReadonlyMap<string, string> {
  const parts = new Map<string, string>();
  const begin = text.search(/[[{]/);
  const isArray = text[begin] === "[";
  let depth = 0;
  let from = begin + 1;
  let name: string | undefined = isArray ? "0" : undefined;
  const finishPart = (at: number): void => {
    const part = text.slice(from, at).trim();
    if (name !== undefined && part !== "") parts.set(name, part);
    name = isArray ? `${parts.size}` : undefined;
    from = at + 1;
  };
  for (let at = begin; at < text.length; at++) {
    const character = text[at];
    if (character === '"') at = endOfString(text, at);
    else if (character === "{" || character === "[") depth++;
    else if (character === "}" || character === "]") {
      if (--depth > 0) continue;
      finishPart(at);
      break;
    } else if (depth === 1 && character === ",") finishPart(at);
    else if (depth === 1 && character === ":") {
      name = JSON.parse(text.slice(from, at)) as string;
      from = at + 1;
    }
  }
  return parts;
}

/** The index of a string's closing quote. */
function endOfString(text: string, begin: number): number {
  for (let at = text.indexOf('"', begin + 1); ; at = text.indexOf('"', at + 1)) {
    let slashes = 0;
    while (text[at - slashes - 1] === "\\") slashes++;
    if (slashes % 2 === 0) return at;
  }
}

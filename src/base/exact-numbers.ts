// Keeps JSON numbers that a double cannot hold, such as 64-bit ids and long decimals, by quoting
// them. It uses no Node.js modules.

/** A double holds any 15 digits, unless the exponent is extreme. */
const longNumber = /(?:^|[\s:,[])-?\d(?:[\d.]{15}|[\d.]*[eE][+-]?\d{3})/;
const longQuotedNumber = /"-?\d(?:[\d.]{15}|[\d.]*[eE][+-]?\d{3})[\d.eE+-]*"/;
const number = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;
/** A name includes its colon. The optional quote keeps the time linear for invalid JSON. */
const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"?(?:\s*:)?|-?\d[\d.eE+-]*/g;

/** Whether the text is a JSON number that has another value once it is parsed and printed. */
export function isRounded(text: string): boolean {
  const printed = String(Number(text));
  if (printed === text) return false;
  const exact = canonicalForm(text);
  return exact !== undefined && exact !== canonicalForm(printed);
}

/** The significant digits and the exponent; undefined if the text is not a JSON number. */
function canonicalForm(text: string): string | undefined {
  const [, sign, whole, fraction = "", exponent = "0"] = number.exec(text) ?? [];
  if (whole === undefined) return undefined;
  const digits = `${whole}${fraction}`.replace(/(?<!0)0+$/, "");
  const scale = Number(exponent) + whole.length - digits.length;
  return digits === "" ? "0" : `${sign}${digits.replace(/^0+/, "")}e${scale}`;
}

/** Puts the numbers that `JSON.parse` would round in quotes. */
export function quoteRounded(json: string): string {
  if (!longNumber.test(json)) return json;
  return json.replace(stringOrNumber, (token) => (isRounded(token) ? `"${token}"` : token));
}

/** False only if {@link quoteRounded} cannot have changed the text. */
export function mayHaveQuotedNumber(json: string): boolean {
  return longQuotedNumber.test(json);
}

/**
 * Reverses {@link quoteRounded} in an edited document, wherever the numbers have moved.
 * @param original the document before it was quoted and edited
 */
export function restoreNumbers(edited: string, original: string): string {
  // Where the original has a value both as a number and as a string, the preceding member name
  // decides, and among equal names the order.
  const forms = new Map<string, string[]>();
  let name = "";
  for (const [token] of original.matchAll(stringOrNumber)) {
    if (token.endsWith(":")) name = nameOf(token);
    const text = token.replace(/^"(.*)"$/, "$1");
    if (!isRounded(text)) continue;
    for (const key of [`${name}:"${text}"`, `"${text}"`]) {
      const earlier = forms.get(key);
      if (earlier === undefined) forms.set(key, [token]);
      else earlier.push(token);
    }
  }
  name = "";
  return edited.replace(stringOrNumber, (token) => {
    if (token.endsWith(":")) name = nameOf(token);
    const left = forms.get(`${name}:${token}`) ?? forms.get(token) ?? [token];
    return (left.length > 1 ? left.shift() : left[0]) as string;
  });
}

function nameOf(token: string): string {
  return token.slice(0, -1).trimEnd();
}

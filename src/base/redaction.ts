// Removes passwords from user input, before a message quotes it. A mistyped URL is the one that
// gets quoted, so nothing here relies on a URL parser, and ambiguous input is over-redacted.

const mask = "***";
/** Also matches with a missing colon or slash, or after a flag or field name. */
const scheme = /^(?:--[\w-]+=|\w+:(?=[a-z]+:\/))?\s*[a-z][a-z0-9+.-]*(?::[/\\]+|;?\/\/+)/i;
const urlCredentials = /([a-z]:\/+)[^\s"']*@/gi;
const secretParameter = /(pass(?:word|wd)?|pwd|secret|token|api[-_]?key)(\s*=).*/is;

/** Masks the credentials of a URL, including the user name, which may be a bare password. */
export function redactUrl(text: string): string {
  const start = scheme.exec(text)?.[0] ?? "";
  const rest = text.slice(start.length);
  const at = rest.lastIndexOf("@");
  const parameter = rest.search(secretParameter);
  // The "@" may be part of either password.
  if (parameter >= 0 && parameter < at) return `${start}${mask}`;
  const location = rest.slice(at + 1).replace(secretParameter, `$1$2${mask}`);
  if (at >= 0) return `${start}${mask}@${location}`;
  // Without its "@", a password looks like a malformed port.
  const isBadPort = start !== "" && /^[^/?#:[]*:(?!\d{1,5}(?:[/?#]|$))./s.test(rest);
  return `${start}${isBadPort ? mask : location}`;
}

/**
 * The message with every quotation of the input {@link redactUrl}.
 * @param input text, or lists and objects with text in their keys and values
 */
export function redactInput(message: string, input: unknown): string {
  const texts = collectStrings(input, new Set()).sort((a, b) => b.length - a.length);
  return texts.reduce((result, text) => {
    const shown = redactUrl(text);
    if (shown === text) return result;
    const quoted = JSON.stringify(text).slice(1, -1);
    return result.split(text).join(shown).split(quoted).join(shown);
  }, message);
}

/**
 * Masks command-line passwords in a message. Programs split their arguments and resolve them as
 * paths, so every part of a password is hidden, as are the credentials of any other URL.
 */
export function redactArguments(message: string, args: readonly string[]): string {
  // "n1@host:port" names a voter.
  const secrets = args.flatMap((arg) => (/^[^:]*@/.test(arg) ? [] : secretPartsOf(arg)));
  return secrets
    .reduce((text, part) => text.replace(wholeWord(part), mask), message)
    .replace(urlCredentials, `$1${mask}@`);
}

/** Masks known secrets in a message, as well as the credentials of any URL. */
export function redactSecrets(message: string, secrets: readonly string[]): string {
  // A server may echo a header's value without its scheme.
  const words = secrets.flatMap((one) => [
    one.trim(),
    one.replace(/^(?:Basic|Bearer) /i, "").trim(),
  ]);
  return words
    .filter((word) => word !== "")
    .sort((a, b) => b.length - a.length)
    .reduce((text, word) => text.replace(wholeWord(word), mask), message)
    .replace(urlCredentials, `$1${mask}@`);
}

/** The password of a URL, and the values of its secret parameters. */
export function secretsOfUrl(url: string): string[] {
  const password = /^[^/]*\/\/[^:/]*:(.*)@/s.exec(url)?.[1] ?? [];
  const parameters = url
    .split(/[?&]/)
    .slice(1)
    .filter((one) => secretParameter.test(one));
  return [password, parameters.map((one) => one.slice(one.indexOf("=") + 1))].flat();
}

/** The runs of letters and digits that {@link redactUrl} hides, except the user name. */
function secretPartsOf(text: string): string[] {
  const shown = redactUrl(text);
  if (shown === text) return [];
  const start = shown.indexOf(mask);
  const retained = shown.length - start - mask.length;
  const hidden = text.slice(
    start,
    shown.lastIndexOf(mask) === start ? text.length - retained : undefined,
  );
  return hidden.replace(/^\w*:/, "").match(/[\p{L}\p{N}]+/gu) ?? [];
}

function wholeWord(word: string): RegExp {
  const literal = word.replace(/[\\^$.*+?()[\]{}|/]/g, "\\$&");
  return new RegExp(`(?<![\\p{L}\\p{N}])${literal}(?![\\p{L}\\p{N}])`, "gu");
}

/** @param seen YAML's aliases can form cycles */
function collectStrings(input: unknown, seen: Set<unknown>): string[] {
  if (typeof input === "string") return [input];
  if (typeof input !== "object" || input === null || seen.has(input)) return [];
  seen.add(input);
  return Object.entries(input).flatMap(([key, value]) => [key, ...collectStrings(value, seen)]);
}

/**
 * The name to report for an unknown field. In YAML's `{ … }`, the commas of an unquoted password
 * turn its parts into fields without a value.
 */
export function unknownFieldName(given: object, name: string): string {
  const hasValue = (given as Readonly<Record<string, unknown>>)[name] !== null;
  return hasValue ? name : "(a field without a value; quote values that contain commas)";
}

// Parses commands from HTTP requests in the formats of the Upstash REST API (one command in the
// path, or one or several as JSON in the body), and encodes them as RESP requests.

/** A word of a command: text, or bytes as they came. */
export type Word = string | Uint8Array;

/** How the answer looks: one result, a list, a list of which all or nothing ran, or a stream. */
export type AnswerForm = "one" | "pipeline" | "multi-exec" | "stream";

export type Asked = {
  readonly form: AnswerForm;
  readonly commands: readonly (readonly Word[])[];
  /** The number of a database; undefined = 0. */
  readonly database: string | undefined;
};

export type Url = {
  /** The parts of the path behind the database. */
  readonly path: readonly Uint8Array[];
  readonly database: string | undefined;
  readonly query: readonly Uint8Array[];
  /** The parameter `_token`. */
  readonly token: string | undefined;
};

/** The request says nothing that could be run. */
export class RequestError extends Error {
  override readonly name = "RequestError";
}

const streams = new Set(["subscribe", "psubscribe"]);
/** They would end the transaction around them, or begin another. */
const transactional = new Set(["multi", "exec", "discard", "watch", "unwatch", "quit", "reset"]);

/** @throws {RequestError} when a part is malformed */
export function readUrl(url: string): Url {
  const mark = url.indexOf("?");
  const parts = (mark < 0 ? url : url.slice(0, mark)).split("/").slice(1);
  if (parts.at(-1) === "") parts.pop();
  const database = parts[0] === "db" && /^\d{1,9}$/.test(parts[1] ?? "") ? parts[1] : undefined;
  const path = (database === undefined ? parts : parts.slice(2)).map(unescaped);
  const query: Uint8Array[] = [];
  let token: string | undefined;
  for (const pair of mark < 0 ? [] : url.slice(mark + 1).split("&")) {
    const [name = "", ...rest] = pair.replaceAll("+", " ").split("=");
    const value = unescaped(rest.join("="));
    if (name === "_token") token = Buffer.from(value).toString("latin1");
    else if (name !== "") query.push(unescaped(name), ...(value.length > 0 ? [value] : []));
  }
  return { path, database, query, token };
}

/** Bytes may be written as `%` and two digits, and need not be UTF-8. */
function unescaped(part: string): Uint8Array {
  if (!part.includes("%")) return Buffer.from(part, "latin1");
  if (/%(?![0-9a-f]{2})/i.test(part))
    throw new RequestError("ERR invalid percent-encoding in the URL");
  const text = part.replace(/%(..)/g, (_all, digits: string) =>
    String.fromCharCode(Number.parseInt(digits, 16)),
  );
  return Buffer.from(text, "latin1");
}

/**
 * The commands of a request.
 * @param body undefined = the method has none
 * @throws {RequestError} when there is none, or one has something other than words
 */
export function readCommands(
  { path, query, database }: Url,
  body: Buffer | undefined,
  wantsStream: boolean,
): Asked {
  const [first] = path;
  const name = first === undefined ? "" : nameOf(first);
  const isList = path.length === 1 && (name === "pipeline" || name === "multi-exec");
  if (body !== undefined && (first === undefined || isList)) {
    const given = jsonOf(body);
    if (!isList) return { form: "one", commands: [commandOf(given)], database };
    if (!Array.isArray(given))
      throw new RequestError("ERR the body must be a JSON array of commands");
    const commands = given.map(commandOf);
    if (name === "multi-exec") for (const one of commands) demandPlain(one);
    return { form: name, commands, database };
  }
  if (first === undefined)
    throw new RequestError(
      "ERR missing command; send it in the URL path or as a JSON array in the body",
    );
  if (wantsStream && streams.has(name)) return { form: "stream", commands: [path], database };
  const value = body !== undefined && body.length > 0 ? [body] : [];
  return { form: "one", commands: [[...path, ...value, ...query]], database };
}

/** The databases that commands select before any of them changes the user. */
export function selectsIn(commands: readonly (readonly Word[])[]): string[] {
  const login = commands.findIndex(([first = ""]) => nameOf(first) === "auth");
  return commands
    .slice(0, login < 0 ? undefined : login)
    .flatMap(([first = "", number = ""]) => (nameOf(first) === "select" ? [nameOf(number)] : []));
}

function demandPlain([first = ""]: readonly Word[]): void {
  const name = nameOf(first);
  if (!transactional.has(name)) return;
  throw new RequestError(`ERR ${name.toUpperCase()} is not allowed inside a transaction`);
}

function nameOf(word: Word): string {
  return (typeof word === "string" ? word : Buffer.from(word).toString("latin1")).toLowerCase();
}

function jsonOf(body: Buffer): unknown {
  try {
    return JSON.parse(withNumbersAsText(body.toString("utf8")));
  } catch {
    throw new RequestError(
      'ERR the body is not valid JSON; expected an array such as ["GET", "key"]',
    );
  }
}

function commandOf(given: unknown): readonly Word[] {
  if (!Array.isArray(given) || given.length === 0) {
    throw new RequestError('ERR a command must be a non-empty JSON array, such as ["GET", "key"]');
  }
  return given.map((word: unknown) => {
    if (typeof word === "string") return word;
    if (typeof word === "boolean") return String(word);
    const what = word === null ? "null" : "an array or object";
    throw new RequestError(
      `ERR ${what} is not a valid command argument; send a string or a number`,
    );
  });
}

/** JSON with its numbers in quotes. As numbers, those above 2^53 would lose digits. */
function withNumbersAsText(json: string): string {
  let text = "";
  for (let at = 0; at < json.length; ) {
    const quote = json.indexOf('"', at);
    const end = quote < 0 ? json.length : quote;
    text += json.slice(at, end).replace(/-?\d[\d.eE+-]*/g, '"$&"');
    at = quote < 0 ? end : endOfString(json, quote);
    text += json.slice(end, at);
  }
  return text;
}

function endOfString(json: string, quote: number): number {
  for (let at = quote + 1; ; ) {
    const end = json.indexOf('"', at);
    if (end < 0) return json.length;
    let slashes = 0;
    while (json[end - 1 - slashes] === "\\") slashes++;
    if (slashes % 2 === 0) return end + 1;
    at = end + 1;
  }
}

/** Requests of Redis' protocol, one behind the other. */
export function encodeCommands(commands: readonly (readonly Word[])[]): Buffer {
  const parts: Uint8Array[] = [];
  let text = "";
  for (const words of commands) {
    text += `*${words.length}\r\n`;
    for (const word of words) {
      if (typeof word === "string") text += `$${Buffer.byteLength(word)}\r\n${word}\r\n`;
      else {
        parts.push(Buffer.from(`${text}$${word.length}\r\n`), word);
        text = "\r\n";
      }
    }
  }
  parts.push(Buffer.from(text));
  return parts.length === 1 ? (parts[0] as Buffer) : Buffer.concat(parts);
}

// Parses commands from HTTP requests in the formats of the Upstash REST API (one command in the
// path, or one or several as JSON in the body), and encodes them as RESP requests.

import { parseCommands, RequestError } from "./json-commands.js";

/** A command argument, as text or raw bytes. */
export type Arg = string | Uint8Array;

/** The response format: a single result, a pipeline's list, a transaction's list, or a stream. */
export type ResponseForm = "one" | "pipeline" | "multi-exec" | "stream";

export type ParsedCommands = {
  readonly form: ResponseForm;
  readonly commands: readonly (readonly Arg[])[];
  /** The number of a database; undefined means 0. */
  readonly database: string | undefined;
};

export type Url = {
  /** The path segments after the database. */
  readonly path: readonly Uint8Array[];
  readonly database: string | undefined;
  readonly query: readonly Uint8Array[];
  /** The parameter `_token`. */
  readonly token: string | undefined;
};

const chunkLength = 256 * 1024;
const streamCommands = new Set(["subscribe", "psubscribe"]);
/** Commands that would end the enclosing transaction or start another. */
const transactional = new Set(["multi", "exec", "discard", "watch", "unwatch", "quit", "reset"]);

/** @throws {RequestError} when a part is malformed */
export function readUrl(url: string): Url {
  const mark = url.indexOf("?");
  const parts = (mark < 0 ? url : url.slice(0, mark)).split("/").slice(1);
  if (parts.at(-1) === "") parts.pop();
  const database = parts[0] === "db" && /^\d{1,9}$/.test(parts[1] ?? "") ? parts[1] : undefined;
  const path = (database === undefined ? parts : parts.slice(2)).map(percentDecode);
  const query: Uint8Array[] = [];
  let token: string | undefined;
  for (const pair of mark < 0 ? [] : url.slice(mark + 1).split("&")) {
    const [name = "", ...rest] = pair.replaceAll("+", " ").split("=");
    const value = percentDecode(rest.join("="));
    if (name === "_token") token = Buffer.from(value).toString("latin1");
    else if (name !== "") query.push(percentDecode(name), ...(value.length > 0 ? [value] : []));
  }
  return { path, database, query, token };
}

/** Decodes percent-encoded bytes, which need not be UTF-8. */
function percentDecode(part: string): Uint8Array {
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
 * @param body undefined means that the method has none
 * @throws {RequestError} when there is no command, or a command has an invalid argument
 */
export async function readCommands(
  { path, query, database }: Url,
  body: Buffer | undefined,
  wantsStream: boolean,
): Promise<ParsedCommands> {
  const [first] = path;
  const name = first === undefined ? "" : nameOf(first);
  const isList = path.length === 1 && (name === "pipeline" || name === "multi-exec");
  if (body !== undefined && (first === undefined || isList)) {
    const commands = await parseCommands(body, isList);
    if (!isList) return { form: "one", commands, database };
    if (name === "multi-exec") for (const one of commands) checkTransactionSafe(one);
    return { form: name, commands, database };
  }
  if (first === undefined)
    throw new RequestError(
      "ERR missing command; send it in the URL path or as a JSON array in the body",
    );
  if (wantsStream && streamCommands.has(name))
    return { form: "stream", commands: [path], database };
  const value = body !== undefined && body.length > 0 ? [body] : [];
  return { form: "one", commands: [[...path, ...value, ...query]], database };
}

/** How client lists name a request. An unknown command may be a misplaced secret. */
export function requestName(
  { form, commands }: ParsedCommands,
  isKnown: (name: string) => boolean,
): string {
  if (form === "pipeline" || form === "multi-exec") return form;
  const name = nameOf(commands[0]?.[0]?.slice(0, 64) ?? "");
  return isKnown(name) ? name : "";
}

/** The databases that commands select before any of them changes the user. */
export function selectedDatabases(commands: readonly (readonly Arg[])[]): string[] {
  const login = commands.findIndex(([first = ""]) => nameOf(first) === "auth");
  return commands
    .slice(0, login < 0 ? undefined : login)
    .flatMap(([first = "", number = ""]) => (nameOf(first) === "select" ? [nameOf(number)] : []));
}

/** Commands that may invalidate something, or release a lock. */
const unsheddable = /^(?:(?:h|get)?del(?:ex)?|unlink|flush(?:db|all)|holdfast\..*)$/;

/** Whether an overloaded node may reject these commands. */
export function areSheddable(commands: readonly (readonly Arg[])[]): boolean {
  return !commands.some(([first = ""]) => unsheddable.test(nameOf(first)));
}

function checkTransactionSafe([first = ""]: readonly Arg[]): void {
  const name = nameOf(first);
  if (!transactional.has(name)) return;
  throw new RequestError(`ERR ${name.toUpperCase()} is not allowed inside a transaction`);
}

function nameOf(arg: Arg): string {
  return (typeof arg === "string" ? arg : Buffer.from(arg).toString("latin1")).toLowerCase();
}

/** Encodes commands as RESP requests, in chunks that each take at most a few milliseconds. */
export function* encodeChunks(commands: readonly (readonly Arg[])[]): Generator<Buffer> {
  let text = "";
  for (const args of commands) {
    text += `*${args.length}\r\n`;
    for (const arg of args) {
      if (typeof arg === "string") text += `$${Buffer.byteLength(arg)}\r\n${arg}\r\n`;
      else {
        yield Buffer.concat([Buffer.from(`${text}$${arg.length}\r\n`), arg]);
        text = "\r\n";
      }
      if (text.length < chunkLength) continue;
      yield Buffer.from(text);
      text = "";
    }
  }
  yield Buffer.from(text);
}

// Parses the JSON body of a REST request, which is one command or a list of them. It may have tens
// of megabytes, so the parser yields to other clients, and stops at the first limit.

import { setImmediate as nextTurn } from "node:timers/promises";
import { limits } from "../../model/limits.js";

/** The request contains no runnable command. */
export class RequestError extends Error {
  override readonly name = "RequestError";
}

/** Bytes and values that are parsed in one turn. */
const turnBytes = 1024 * 1024;
const turnValues = 8192;
/** The limit on arguments across all commands of a request. */
const valuesMax = 8 * limits.respArgsMax;

const [quote, backslash, comma, open, close] = [0x22, 0x5c, 0x2c, 0x5b, 0x5d];
const isSpace = (byte: number | undefined): boolean =>
  byte === 0x20 || byte === 0x0a || byte === 0x0d || byte === 0x09;
/** Numbers are kept as text, since values above 2^53 would lose precision. */
const literal = /^(?:true|false|-?\d[\d.eE+-]*)$/;

const malformed = (): RequestError =>
  new RequestError('ERR the body is not valid JSON; expected an array such as ["GET", "key"]');
const noCommand = 'ERR a command must be a non-empty JSON array, such as ["GET", "key"]';

/** Only chooses between two errors, so a large body is assumed to be JSON. */
function isJson(body: Buffer): boolean {
  try {
    return body.length > turnBytes || JSON.parse(body.toString("utf8")) !== undefined;
  } catch {
    return false;
  }
}

class Parser {
  readonly #body: Buffer;
  #at = 0;
  #values = 0;
  #turnStart = { at: 0, values: 0 };

  constructor(body: Buffer) {
    this.#body = body;
  }

  *commands(isList: boolean): Generator<undefined, string[][]> {
    const commands: string[][] = [];
    if (!isList) commands.push(yield* this.#command());
    else if (this.#beginArray("ERR the body must be a JSON array of commands")) {
      do commands.push(yield* this.#command());
      while (this.#hasMore());
    }
    if (this.#peek() !== undefined) throw malformed();
    return commands;
  }

  *#command(): Generator<undefined, string[]> {
    if (!this.#beginArray(noCommand)) throw new RequestError(noCommand);
    const args: string[] = [];
    do {
      if (args.push(this.#arg()) > limits.respArgsMax) {
        throw new RequestError(`ERR a command may have at most ${limits.respArgsMax} arguments`);
      }
      if (++this.#values > valuesMax) {
        throw new RequestError(`ERR a request may have at most ${valuesMax} arguments in total`);
      }
      const { at, values } = this.#turnStart;
      if (this.#at - at < turnBytes && this.#values - values < turnValues) continue;
      this.#turnStart = { at: this.#at, values: this.#values };
      yield;
    } while (this.#hasMore());
    return args;
  }

  #peek(): number | undefined {
    while (isSpace(this.#body[this.#at])) this.#at++;
    return this.#body[this.#at];
  }

  /** Enters an array. Returns whether it has elements. */
  #beginArray(errorText: string): boolean {
    const first = this.#peek();
    if (first !== open) throw isJson(this.#body) ? new RequestError(errorText) : malformed();
    this.#at++;
    if (this.#peek() !== close) return true;
    this.#at++;
    return false;
  }

  #hasMore(): boolean {
    const next = this.#peek();
    this.#at++;
    if (next !== comma && next !== close) throw malformed();
    return next === comma;
  }

  #arg(): string {
    const body = this.#body;
    const first = this.#peek();
    if (first === quote) return this.#string();
    const start = this.#at;
    const isEnd = (byte = comma): boolean => byte === comma || byte === close || isSpace(byte);
    while (!isEnd(body[this.#at])) this.#at++;
    const text = body.toString("latin1", start, this.#at);
    if (literal.test(text)) return text;
    if (text !== "null" && first !== open && first !== 0x7b) throw malformed();
    const what = text === "null" ? "null" : "an array or object";
    throw new RequestError(
      `ERR ${what} is not a valid command argument; send a string or a number`,
    );
  }

  #string(): string {
    const body = this.#body;
    const start = this.#at;
    // The native search is many times faster, but only the loop can tell which quotes are escaped.
    const first = body.indexOf(quote, start + 1);
    let end = first > 0 && body[first - 1] !== backslash ? first : start + 1;
    while (end < body.length && body[end] !== quote) end += body[end] === backslash ? 2 : 1;
    this.#at = end + 1;
    try {
      return JSON.parse(body.toString("utf8", start, this.#at));
    } catch {
      throw malformed();
    }
  }
}

/**
 * Parses the commands in a body. Asynchronous only for large bodies.
 * @throws {RequestError} when it has something other than commands, or exceeds a limit
 */
export function parseCommands(body: Buffer, isList: boolean): string[][] | Promise<string[][]> {
  const steps = new Parser(body).commands(isList);
  const advance = (): string[][] | Promise<string[][]> => {
    const step = steps.next();
    return step.done === true ? step.value : nextTurn().then(advance);
  };
  return advance();
}

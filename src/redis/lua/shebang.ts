// Parses a script's shebang line, such as `#!lua flags=no-writes`.

import { fromUtf8, utf8 } from "../../base/bytes.js";
import { CommandError } from "../types/args.js";

/** An Upstash flag: the script uses only its declared keys. */
const keyLocking = "allow-key-locking";
const flags = [
  "no-writes",
  "allow-oom",
  "allow-stale",
  "no-cluster",
  "allow-cross-slot-keys",
  keyLocking,
];
const newline = 0x0a;

export type Shebang = {
  /** The script without its first line, which is left empty so that lines keep their numbers. */
  readonly body: Uint8Array;
  readonly isRead: boolean;
};

/** Whether a script was written for Upstash, where keys have no slots. */
export function isForUpstash(source: Uint8Array): boolean {
  const end = source.indexOf(newline);
  return source[0] === 0x23 && end > 0 && fromUtf8(source.subarray(0, end)).includes(keyLocking);
}

/** @throws {CommandError} when the line has an unknown engine, option or flag */
export function parseShebang(source: Uint8Array): Shebang {
  if (source[0] !== 0x23 || source[1] !== 0x21) return { body: source, isRead: false };
  const end = source.indexOf(newline);
  if (end < 0) throw new CommandError("ERR Invalid script shebang");
  const [engine = "", ...options] = fromUtf8(source.subarray(2, end)).trim().split(/\s+/);
  if (engine !== "lua") {
    throw new CommandError(`ERR Unexpected engine in script shebang: #!${engine}`);
  }
  let isRead = false;
  for (const option of options) {
    const [, names] = /^flags=(.*)$/.exec(option) ?? [];
    if (names === undefined) {
      throw new CommandError(`ERR Unknown lua shebang option: ${option}`);
    }
    for (const name of names.split(",")) {
      if (!flags.includes(name)) {
        throw new CommandError(`ERR Unexpected flag in script shebang: ${name}`);
      }
      if (name === "no-writes") isRead = true;
    }
  }
  return { body: source.length > end ? source.subarray(end) : utf8(""), isRead };
}

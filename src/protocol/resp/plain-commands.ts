// Fast-path parser for `GET key` and `SET key value`, with optional EX or PX, as clients usually
// encode them. It compares several bytes at a time, and leaves everything else, including errors,
// to the general parser. Hot path: `npm run bench -- mix`.

import type { FastPathItem } from "../../model/fast-path-item.js";

const wordOf = (text: string): number =>
  [...text].reduceRight((word, letter) => (word << 8) | letter.charCodeAt(0), 0);

const [twoArgs, threeArgs, fiveArgs] = [wordOf("*2\r\n"), wordOf("*3\r\n"), wordOf("*5\r\n")];
const [twoLetters, threeLetters] = [wordOf("$2\r\n"), wordOf("$3\r\n")];
const [get, set] = [wordOf("get\r"), wordOf("set\r")];
const [seconds, milliseconds] = [wordOf("ex\r\n"), wordOf("px\r\n")];
const lineEnd = wordOf("\r\n");
const [lf, dollar, zero] = [0x0a, 0x24, 0x30];
/** Bytes of "*2\r\n$3\r\nGET\r\n". */
const nameBytes = 13;
/** Digits of a length, and of a time to live. */
const lengthDigitsMax = 7;
const ttlDigitsMax = 8;

export class PlainCommands {
  /** The end offset of the last command found. */
  end = 0;
  isSet = false;
  /** The start offset of the last string. */
  #stringStart = 0;

  /**
   * Fills the item with the command at `at`. Returns false if no complete plain command is
   * buffered.
   */
  find(view: DataView, at: number, limit: number, item: FastPathItem): boolean {
    if (at + nameBytes > limit || view.getInt32(at + 4, true) !== threeLetters) return false;
    const args = view.getInt32(at, true);
    const name = view.getInt32(at + 8, true) | 0x202020;
    const isSet = name === set && (args === threeArgs || args === fiveArgs);
    if (!(isSet || (name === get && args === twoArgs)) || view.getUint8(at + 12) !== lf) {
      return false;
    }
    let end = this.#readString(view, at + nameBytes, limit);
    if (end < 0) return false;
    item.setKeyRange(view, this.#stringStart, end);
    if (isSet) {
      end = this.#readString(view, end + 2, limit);
      if (end < 0) return false;
      item.valueAt = this.#stringStart;
      item.valueEnd = end;
      item.ttl = "default";
      item.ttlJitterPct = undefined;
      if (args === fiveArgs) end = this.#readTtl(view, end + 2, limit, item);
    }
    this.isSet = isSet;
    this.end = end + 2;
    return end >= 0;
  }

  /** Reads a string's length. Returns where its bytes end; −1 if it is incomplete or malformed. */
  #readString(view: DataView, start: number, limit: number): number {
    if (start >= limit || view.getUint8(start) !== dollar) return -1;
    const stop = Math.min(limit, start + 1 + lengthDigitsMax);
    let at = start + 1;
    let length = 0;
    for (; at < stop; at++) {
      const digit = view.getUint8(at) - zero;
      if (digit < 0 || digit > 9) break;
      length = 10 * length + digit;
    }
    const end = at + 2 + length;
    if (at === start + 1 || end + 2 > limit) return -1;
    if (view.getUint16(at, true) !== lineEnd || view.getUint16(end, true) !== lineEnd) return -1;
    this.#stringStart = at + 2;
    return end;
  }

  /** Reads `EX seconds` or `PX milliseconds`. Returns as {@link #readString}. */
  #readTtl(view: DataView, at: number, limit: number, item: FastPathItem): number {
    if (at + 8 > limit || view.getInt32(at, true) !== twoLetters) return -1;
    const unit = view.getInt32(at + 4, true) | 0x2020;
    if (unit !== seconds && unit !== milliseconds) return -1;
    const end = this.#readString(view, at + 8, limit);
    if (end < 0 || end - this.#stringStart > ttlDigitsMax) return -1;
    let time = 0;
    for (let next = this.#stringStart; next < end; next++) {
      const digit = view.getUint8(next) - zero;
      if (digit > 9 || digit < (time === 0 ? 1 : 0)) return -1;
      time = 10 * time + digit;
    }
    item.ttl = unit === seconds ? 1000 * time : time;
    // An explicit TTL is applied exactly.
    item.ttlJitterPct = 0;
    return time === 0 ? -1 : end;
  }
}

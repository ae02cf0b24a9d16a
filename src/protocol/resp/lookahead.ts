// Reads complete RESP requests in place, without consuming them. Anything incomplete, unusual or
// malformed is left to the request parser. Hot path: `npm run bench -- mix`.

import { emptyView } from "../../base/byte-ranges.js";
import { emptyBytes } from "../../base/bytes.js";

const [cr, lf, star, dollar, zero] = [0x0d, 0x0a, 0x2a, 0x24, 0x30];
const digitsMax = 4;
const argsMax = 512;

export class Lookahead {
  bytes: Uint8Array = emptyBytes;
  /** The bounds of the argument that was read last. */
  argStart = 0;
  argEnd = 0;
  /** The position after it. */
  at = 0;
  #view = emptyView;
  #buffer = emptyBytes.buffer;
  #offset = 0;
  #limit = 0;
  #count = 0;

  open(view: DataView, at: number, limit: number): void {
    if (view !== this.#view) {
      this.#view = view;
      this.#buffer = view.buffer;
      this.#offset = view.byteOffset;
      this.bytes = new Uint8Array(this.#buffer, this.#offset, view.byteLength);
    }
    this.at = at;
    this.#limit = limit;
  }

  /** Reads up to the end of the next command's name. */
  readName(): boolean {
    this.#count = this.#readNumber(star);
    return this.#count > 0 && this.#count <= argsMax && this.#readArg();
  }

  /** Whether that request consists only of the name. */
  get hasNoArgs(): boolean {
    return this.#count === 1;
  }

  /** Reads the rest of that request. The views are valid as long as the input is. */
  args(): Uint8Array[] | undefined {
    const args = new Array<Uint8Array>(this.#count);
    for (let i = 0; i < args.length; i++) {
      if (i > 0 && !this.#readArg()) return undefined;
      const length = this.argEnd - this.argStart;
      args[i] = new Uint8Array(this.#buffer, this.#offset + this.argStart, length);
    }
    return args;
  }

  #readArg(): boolean {
    const length = this.#readNumber(dollar);
    this.argStart = this.at;
    this.argEnd = this.at + length;
    return length >= 0 && this.#endsLine(this.argEnd);
  }

  /** Reads a line with a type byte and a number; −1 if there is none. */
  #readNumber(type: number): number {
    const { bytes } = this;
    if (this.at >= this.#limit || bytes[this.at] !== type) return -1;
    const first = this.at + 1;
    const stop = Math.min(this.#limit, first + digitsMax);
    let value = 0;
    let at = first;
    for (; at < stop; at++) {
      const digit = (bytes[at] ?? 0) - zero;
      if (digit < 0 || digit > 9) break;
      value = 10 * value + digit;
    }
    return at > first && this.#endsLine(at) ? value : -1;
  }

  #endsLine(at: number): boolean {
    this.at = at + 2;
    return this.at <= this.#limit && this.bytes[at] === cr && this.bytes[at + 1] === lf;
  }
}

// The fingerprint of a run: all events are mixed into one number, so that two runs of a seed can be
// compared; the last events are kept as text.

import { RingBuffer } from "../../../src/base/ring-buffer.js";

const eventsMax = 400;

/** Hashes events in order and remembers the last ones. */
export class Trace {
  #hash = 0x811c9dc5;
  readonly #last = new RingBuffer<string>();
  readonly #print: ((line: string) => void) | undefined;

  /** @param print gets every readable event at once, for `--trace` */
  constructor(print?: (line: string) => void) {
    this.#print = print;
  }

  /** 8 hexadecimal digits. */
  get hash(): string {
    return (this.#hash >>> 0).toString(16).padStart(8, "0");
  }

  /** Mixes in a number: the low 32 bits of its integer part, and six decimal places. */
  mix(value: number): void {
    const integer = Math.floor(value);
    const fraction = Math.floor((value - integer) * 1_000_000);
    this.#hash = Math.imul(this.#hash ^ (integer | 0), 0x01000193);
    this.#hash = Math.imul(this.#hash ^ fraction, 0x01000193) ^ (this.#hash >>> 15);
  }

  mixText(text: string): void {
    for (let i = 0; i < text.length; i++) {
      this.#hash = Math.imul(this.#hash ^ text.charCodeAt(i), 0x01000193);
    }
  }

  /** Notes an event for the report. */
  event(at: number, text: string): void {
    this.mix(at);
    this.mixText(text);
    const line = `${at.toFixed(3).padStart(10)} ${text}`;
    this.#print?.(line);
    this.#last.push(line);
    if (this.#last.length > eventsMax) this.#last.shift();
  }

  /** The readable events kept, oldest first. */
  last(): readonly string[] {
    return [...this.#last];
  }
}

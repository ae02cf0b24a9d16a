// Saves space in item headers. An item's version includes the epoch of the primary that wrote it;
// few epochs are in use on a node, so this table maps each to a short code.
// Hot path: `npm run bench -- engine`.

import type { Epoch } from "../../../model/ids.js";

/** The placeholder code for an epoch when all real codes are in use. */
export const noEpochCode = 63;
const cacheSlots = 64;

/** A reference-counted table of the epochs in use, indexed by code. */
export class EpochCodes {
  readonly #epochs = new Float64Array(noEpochCode);
  /** The number of items with each code. */
  readonly #refCounts = new Uint32Array(noEpochCode + 1);
  /** Caches each epoch's code by its low bits, since writes alternate between shards. */
  readonly #codeCache = new Uint8Array(cacheSlots);

  epochOf(code: number): Epoch {
    return this.#epochs[code]! as Epoch;
  }

  /** The code of an epoch, or {@link noEpochCode}. It stays valid as long as an item has it. */
  codeOf(epoch: number): number {
    const cached = this.#codeCache[epoch & (cacheSlots - 1)]!;
    return this.#epochs[cached] === epoch ? cached : this.#findOrAssign(epoch);
  }

  #findOrAssign(epoch: number): number {
    let code = this.#epochs.indexOf(epoch);
    if (code < 0) {
      code = this.#refCounts.indexOf(0);
      if (code < 0 || code === noEpochCode) return noEpochCode;
      this.#epochs[code] = epoch;
    }
    this.#codeCache[epoch & (cacheSlots - 1)] = code;
    return code;
  }

  /** Counts one more item that uses this code. */
  add(code: number): void {
    this.#refCounts[code]!++;
  }

  /** Counts one fewer item that uses this code. */
  remove(code: number): void {
    this.#refCounts[code]!--;
  }
}

// The pages of a shop. Each reads five JSON records of 0.3 to 3 KB at once: 96% from a catalogue
// with Zipf popularity, and 4% that were never read before. Every tenth page invalidates a key,
// and one in 500 a tag. The sequence is the same in every process.

import assert from "node:assert/strict";
import { setImmediate as nextTurn } from "node:timers/promises";

const catalogueSize = 5000;
const shops = 250;
const readsPerPage = 5;
const newFraction = 0.04;
const modulus = 2 ** 31 - 1;

/** A third of a record is structured, and the rest is text. Sizes are spread logarithmically. */
function templateOf(number) {
  const bytes = 300 * 10 ** (((7 * number + 8) % 16) / 15);
  const variants = Array.from({ length: Math.round(bytes / 150) }, (_, stock) => ({
    sku: `SKU-${number}-${stock}`,
    price: 19.99 + stock,
    stock,
  }));
  const fields = { name: `Product ${number}`, updatedAt: "2026-01-01T00:00:00Z", variants };
  const textBytes = bytes - JSON.stringify(fields).length - 20;
  return { ...fields, text: "".padEnd(textBytes, "A description. ") };
}

const templates = Array.from({ length: 16 }, (_, number) => templateOf(number));
const cumulativeWeights = [1];
for (let rank = 2; rank <= catalogueSize; rank++) {
  cumulativeWeights.push(cumulativeWeights.at(-1) + 1 / rank);
}

export class Pages {
  loads = 0;
  #cache;
  #prefix;
  #served = 0;
  #nextNewId = catalogueSize;
  #seed = 1;

  /** @param prefix separates applications that share their servers */
  constructor(cache, prefix) {
    this.#cache = cache;
    this.#prefix = prefix;
  }

  async serve() {
    const number = ++this.#served;
    const ids = [];
    while (ids.length < readsPerPage) {
      ids.push(this.#random() < newFraction ? this.#nextNewId++ : this.#popularId());
    }
    const changedId = this.#popularId();
    const records = await Promise.all(
      ids.map((id) => this.#cache.read(this.#keyOf(id), this.#tagOf(id), () => this.#load(id))),
    );
    assert(records.every(({ id }, at) => id === ids[at]));
    if (number % 10 === 0) await this.#cache.invalidateKey(this.#keyOf(changedId));
    if (number % 500 === 255) {
      await this.#cache.invalidateTag(this.#tagOf(37 * Math.floor(number / 500)));
    }
  }

  async #load(id) {
    this.loads++;
    await nextTurn();
    return { id, ...templates[id % templates.length] };
  }

  #keyOf(id) {
    return `${this.#prefix}:product:${id}`;
  }

  #tagOf(id) {
    return `${this.#prefix}:shop:${id % shops}`;
  }

  #popularId() {
    const weight = this.#random() * cumulativeWeights.at(-1);
    let [first, last] = [0, catalogueSize - 1];
    while (first < last) {
      const middle = (first + last) >> 1;
      if (cumulativeWeights[middle] < weight) first = middle + 1;
      else last = middle;
    }
    return first;
  }

  #random() {
    this.#seed = (this.#seed * 48_271) % modulus;
    return this.#seed / modulus;
  }
}

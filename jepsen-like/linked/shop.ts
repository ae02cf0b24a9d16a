// An application in two regions: pages that are built from cached products, and counters that each
// region writes for itself. The database is a model, so the checks know every correct value.

import { setTimeout as delay } from "node:timers/promises";
import type { Random } from "../../src/base/random.js";
import { demand } from "../../src/drill/checkers/violation.js";
import { type CacheClient, text } from "../../src/sdk/index.js";
import type { Region } from "./regions.js";

const pageCount = 10;
const productCount = 4000;
const productsPerPage = 10;
const replicaLagMs = 400;
/** Invalidations that follow each other sooner may be applied in either order. */
const pageDelayMs = 300;

const range = (count: number): number[] => Array.from({ length: count }, (_, at) => at);
const productsOn = (page: number): number[] =>
  range(productsPerPage).map((at) => page + (at * productCount) / productsPerPage);

export class Shop {
  /** The version of all products, on the primary and on the replica in `us`. */
  readonly #version = { eu: 0, us: 0 };
  readonly #random: Random;
  /** By region, the increments that were acknowledged, and those that may have been applied. */
  readonly #counts = new Map<Region, { least: number; most: number }>();
  requests = 0;
  /** Pages that were read without a load. */
  hits = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  /** Reads pages until the signal is aborted. Errors are expected during faults. */
  async visit(client: CacheClient, from: Region["name"], signal: AbortSignal): Promise<void> {
    for (; !signal.aborted; await delay(5)) {
      const page = this.#random.between(0, pageCount - 1);
      await this.readPage(client, from, page).catch(() => undefined);
    }
  }

  /** Counts until the signal is aborted. */
  async count(region: Region, signal: AbortSignal): Promise<void> {
    const counts = this.#counts.get(region) ?? { least: 0, most: 0 };
    this.#counts.set(region, counts);
    for (; !signal.aborted; await delay(50)) {
      counts.most++;
      const counting = region.client.namespace("carts").increment(`visits in ${region.name}`);
      if (await counting.catch(() => undefined)) counts.least++;
    }
  }

  async readPage(client: CacheClient, from: Region["name"], page: number): Promise<string> {
    const items = client.namespace("shop", { codec: text });
    const keys = productsOn(page).map((id) => `product:${id}`);
    let isHit = true;
    const build = async (): Promise<string> => {
      isHit = false;
      const load = (missing: readonly string[]) => missing.map(() => `${this.#version[from]}`);
      return (await items.getOrLoadMany(keys, load)).join();
    };
    const value = await items.getOrLoad(`page:${page}`, build, { tags: ["pages"] });
    this.requests++;
    if (isHit) this.hits++;
    return value ?? "";
  }

  /** Changes all products, invalidates them, and then the pages. */
  async changePrices({ client }: Region): Promise<void> {
    const version = ++this.#version.eu;
    const replayed = delay(replicaLagMs).then(() => {
      this.#version.us = Math.max(this.#version.us, version);
    });
    const items = client.namespace("shop");
    const options = { timeoutMs: 30_000 };
    await items.invalidateKeys(
      range(productCount).map((id) => `product:${id}`),
      options,
    );
    await delay(pageDelayMs);
    await items.invalidateTags(["pages"], options);
    await replayed;
  }

  /** @throws {Violation} if the region serves an old value, or has lost a write */
  async check(region: Region, after: string): Promise<void> {
    const { client, name } = region;
    const current = range(productsPerPage).fill(this.#version.eu).join();
    for (const page of range(pageCount)) {
      const value = await this.readPage(client, name, page);
      demand(value === current, "I50", () => {
        return `after ${after}, ${name} serves page ${page} as ${value}, not ${current}`;
      });
    }
    const { least = 0, most = 0 } = this.#counts.get(region) ?? {};
    const count = Number(await client.namespace("carts", { codec: text }).get(`visits in ${name}`));
    demand(count >= least && count <= most, "I61", () => {
      return `after ${after}, the counter in ${name} is ${count}, after ${least} increments`;
    });
  }
}

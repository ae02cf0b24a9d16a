// Random trees of nested loads over a simulated database, which counts its concurrent queries.
import { setTimeout as delay } from "node:timers/promises";
import type { Random } from "../../src/base/random.js";
import { type CacheClient, json } from "../../src/sdk/index.js";

/** The versions of the rows from which a value was built. */
export type Versions = Record<string, number>;

export type Part = {
  readonly key: string;
  readonly namespace: string;
  readonly children: readonly Part[];
  /** How the loader requests its children. */
  readonly style: "in-turn" | "at-once" | "batch";
  readonly rows: readonly string[];
};

export const namespaces = ["left", "right"];
export const rowNames = Array.from({ length: 10 }, (_, at) => `row:${at}`);

/** Levels of parts, leaves first. Parents share children, and nest in either namespace. */
export function randomForest(random: Random, prefix: string, width: number): Part[][] {
  const levels: Part[][] = [];
  for (let depth = 0, depths = random.between(2, 4); depth < depths; depth++) {
    const below = levels.at(-1);
    const partAt = (_: unknown, at: number): Part => {
      const picks = Array.from({ length: random.between(1, 4) }, () => below && random.pick(below));
      const children = [...new Set(picks)].filter((one) => one !== undefined);
      const rows = below ? children.flatMap((one) => one.rows) : [random.pick(rowNames)];
      const style = random.pick(["in-turn", "at-once", "batch"] as const);
      const namespace = random.pick(namespaces);
      return {
        key: `${prefix}/${depth}/${at}`,
        namespace,
        children,
        style,
        rows: [...new Set(rows)],
      };
    };
    levels.push(Array.from({ length: width }, partAt));
  }
  return levels;
}

export class Database {
  readonly versions: Versions = Object.fromEntries(rowNames.map((row) => [row, 0]));
  /** The most concurrent queries of each group. */
  readonly peaks = new Map<string, number>();
  readonly #running = new Map<string, number>();

  async query(groups: readonly string[], ms = 3): Promise<Versions> {
    for (const group of groups) {
      const running = (this.#running.get(group) ?? 0) + 1;
      this.#running.set(group, running);
      this.peaks.set(group, Math.max(running, this.peaks.get(group) ?? 0));
    }
    const versions = { ...this.versions };
    await delay(ms);
    for (const group of groups) this.#running.set(group, (this.#running.get(group) ?? 0) - 1);
    return versions;
  }
}

/** An application process. Its queries count for its name and for their namespace. */
export class Application {
  readonly cache: CacheClient;
  readonly #name: string;
  readonly #database: Database;

  constructor(name: string, cache: CacheClient, database: Database) {
    this.#name = name;
    this.cache = cache;
    this.#database = database;
  }

  async read(part: Part): Promise<Versions> {
    const options = { ttl: "1h", tags: part.rows, hardTimeout: 60_000 };
    const load = async () => (await this.#build([part]))[0];
    return (await this.#items(part.namespace).getOrLoad(part.key, load, options)) ?? {};
  }

  #items(namespace: string) {
    return this.cache.namespace(namespace, { codec: json<Versions>() });
  }

  /** Reads the children, and then makes one query. */
  async #build(parts: readonly Part[]): Promise<Versions[]> {
    const inputs = await Promise.all(parts.map((part) => this.#childrenOf(part)));
    const current = await this.#database.query([this.#name, `${parts[0]?.namespace}`]);
    return parts.map(({ rows, children }, at) => {
      const sources = children.length === 0 ? [current] : (inputs[at] ?? []);
      const oldest = (row: string) => Math.min(...sources.flatMap((one) => one[row] ?? []));
      return Object.fromEntries(rows.map((row) => [row, oldest(row)]));
    });
  }

  async #childrenOf({ children, style }: Part): Promise<Versions[]> {
    if (style === "at-once") return Promise.all(children.map((child) => this.read(child)));
    const values: Versions[] = [];
    if (style === "in-turn") for (const child of children) values.push(await this.read(child));
    else for (const name of namespaces) values.push(...(await this.#readBatch(name, children)));
    return values;
  }

  async #readBatch(namespace: string, all: readonly Part[]): Promise<Versions[]> {
    const parts = all.filter((part) => part.namespace === namespace);
    const load = (keys: readonly string[]) =>
      this.#build(keys.flatMap((key) => parts.filter((part) => part.key === key)));
    const options = { ttl: "1h", tags: parts.flatMap(({ rows }) => rows), hardTimeout: 60_000 };
    const keys = parts.map(({ key }) => key);
    const values = await this.#items(namespace).getOrLoadMany(keys, load, options);
    return values.map((value) => value ?? {});
  }
}

// Runs operations on items in given states, and reports every change of data that was not asked
// for. The expected result of an acknowledged change is that of the same call in a plain cache.
import type { Redis } from "ioredis";
import { type Clients, loaded, type Operation, oversized } from "./operation.js";
import type { Origin } from "./origins.js";

/** A namespace, and where its data is. With neither an origin nor a source, it is in the cache. */
export type Subject = {
  readonly clients: Clients;
  readonly origin?: Origin;
  readonly policy?: string | undefined;
  /** The source server of an import. */
  readonly source?: Redis;
  /** Whether the items are copies of data that the test does not see. */
  readonly isEvictable?: boolean;
  /** Resolves once acknowledged changes have reached the origin or the source. */
  readonly drain: () => Promise<unknown>;
};

type State = {
  readonly value: string | undefined;
  readonly applies?: (subject: Subject) => boolean;
  readonly prepare?: (clients: Clients, key: string) => Promise<unknown>;
};

const hasOrigin = ({ origin }: Subject) => origin !== undefined;
const cached =
  (value: string): NonNullable<State["prepare"]> =>
  ({ items }, key) =>
    items.getOrLoad(key, () => value, { ttl: "1h", grace: "1h" });

const states = {
  absent: { value: undefined },
  uncached: { value: "1000", applies: hasOrigin },
  fresh: {
    value: "1000",
    prepare: (c, key) => c.items.get(key).then(() => cached("1000")(c, key)),
  },
  stale: {
    value: "1000",
    applies: hasOrigin,
    prepare: (c, key) =>
      cached("1000")(c, key).then(() => c.items.invalidateKeys([key], { soft: true })),
  },
  "loaded by a client": { value: "1000", applies: hasOrigin, prepare: cached(loaded) },
  "expired in Keyv": { value: '{"value":1,"expires":1}' },
  oversized: { value: oversized, applies: hasOrigin },
  unflushed: { value: "1000", applies: ({ policy }) => policy === "write_behind" },
} satisfies Record<string, State>;

type StateName = keyof typeof states;

export function statesOf(subject: Subject): StateName[] {
  const all = Object.entries(states) as [StateName, State][];
  return all.filter(([, { applies }]) => applies?.(subject) ?? true).map(([name]) => name);
}

type Item = {
  readonly key: string;
  readonly history: string[];
  /** The data, as the acknowledged changes have left it. */
  expected: string | undefined;
  mayBeWritten: boolean;
};

let keys = 0;

function valueIn(redis: Redis, key: string): Promise<string | undefined> {
  return redis.get(key).then(
    (value) => value ?? undefined,
    () => redis.type(key),
  );
}

export class Matrix {
  /** The operations that have succeeded at least once. The others have tested little. */
  static readonly succeeded = new Set<string>();
  readonly #subject: Subject;
  readonly #reference: Clients;
  readonly #items: Item[] = [];
  readonly #violations: string[] = [];

  constructor(subject: Subject, reference: Clients) {
    this.#subject = subject;
    this.#reference = reference;
  }

  async create(name: StateName): Promise<Item> {
    const { clients, origin } = this.#subject;
    const { value, prepare }: State = states[name];
    // The key is in the namespace "item" of both Keyv 5 and Keyv 6.
    const [key, isUnflushed] = [`item::${keys++}`, name === "unflushed"];
    if (value !== undefined) {
      await origin?.insert(clients.namespace, key, isUnflushed ? "999" : value);
      if (origin === undefined || isUnflushed) await clients.items.set(key, value);
    }
    await prepare?.(clients, key);
    const item = { key, history: [name], expected: value, mayBeWritten: isUnflushed };
    this.#items.push(item);
    return item;
  }

  /** Runs an operation on the last of the items, and checks them all. */
  async run({ name, intent, run }: Operation, items: readonly Item[]): Promise<void> {
    const { clients, origin, policy, source, isEvictable } = this.#subject;
    const isDone = await run(clients, items.at(-1)?.key ?? "").then(
      () => true,
      () => false,
    );
    if (isDone) Matrix.succeeded.add(name);
    for (const item of items) {
      item.history.push(isDone ? name : `${name} (rejected)`);
      const isChanged = isDone && intent === "change" && (!origin || policy !== undefined);
      if (isChanged) await this.#applyToReference(item, run);
      if (origin !== undefined) continue;
      const found = await valueIn(source ?? clients.redis, item.key);
      // A copy may fill a gap, or replace another copy.
      const isCopy = !isChanged && (item.expected === undefined || isEvictable);
      if (isCopy || (intent === "invalidate" && found === undefined)) item.expected = found;
      this.#compare(item, found);
    }
  }

  async #applyToReference(item: Item, run: Operation["run"]): Promise<void> {
    const { redis } = this.#reference;
    await (item.expected === undefined ? redis.del(item.key) : redis.set(item.key, item.expected));
    await run(this.#reference, item.key).catch(() =>
      item.history.push("rejected by a plain cache"),
    );
    item.expected = await valueIn(redis, item.key);
    item.mayBeWritten = true;
  }

  #compare({ history, expected }: Item, found: string | undefined): void {
    // With an origin, the session store records its own expiry in the cookie.
    const cookie = /,"cookie":{[^}]*}/;
    if (found?.replace(cookie, "") === expected?.replace(cookie, "")) return;
    this.#violations.push(
      `${history.join(", ")}: ${found?.slice(0, 99)}, not ${expected?.slice(0, 99)}`,
    );
  }

  /** Waits for all flushes, and compares the origin with the acknowledged changes. */
  async violations(): Promise<string[]> {
    const { clients, origin, drain } = this.#subject;
    if (origin === undefined) return this.#violations;
    await drain();
    const rows = await origin.rows(clients.namespace);
    for (const item of this.#items) this.#compare(item, rows.get(item.key));
    for (const key of new Set(await origin.takeAudit(clients.namespace))) {
      const item = this.#items.find((one) => one.key === key);
      if (!item?.mayBeWritten) this.#violations.push(`${item?.history.join(", ") ?? key}: written`);
    }
    return this.#violations;
  }
}

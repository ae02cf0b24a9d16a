// Copies only the changed members of large hashes, sets and sorted sets during a live migration.
// Change tracking names only keys, but a relayed command also names its members, so its cost need
// not depend on the size of the key.
//
// Until those members are copied, notifications for the key are assumed to come from that command.
// This can hide a direct write, so the key is also copied in full periodically and before a
// cutover.

import { ServerError } from "../../protocol/resp/reply-parser.js";
import { bytesOf, type Command, listOf, textOf, unwrapReply } from "./connection.js";
import type { ServerPair } from "./redis-server.js";

type Args = readonly Uint8Array[];
type Step = () => Promise<void>;
type TypeCommands = {
  readonly add: string;
  readonly read: string;
  readonly remove: string;
  readonly count: string;
};
/** Relayed writes in flight, and the members of completed ones that are not copied yet. */
type PendingKey = { writes: number; readonly members: Set<string> };

const typeCommands: readonly TypeCommands[] = [
  { add: "HSET", read: "HMGET", remove: "HDEL", count: "HLEN" },
  { add: "SADD", read: "SMISMEMBER", remove: "SREM", count: "SCARD" },
  { add: "ZADD", read: "ZMSCORE", remove: "ZREM", count: "ZCARD" },
];

/** The members among the arguments after the key. Mistaking an option for a member is harmless. */
const selectors: readonly (readonly [RegExp, (args: Args) => Args])[] = [
  [/^h(?:m?set|setnx|incrby|incrbyfloat)$/i, (args) => args.filter((_, at) => at % 2 === 0)],
  [/^z(?:add|incrby)$/i, (args) => args.filter((_, at) => (args.length - at) % 2 === 1)],
  [/^(?:hdel|sadd|srem|zrem)$/i, (args) => args],
  [/^(?:p?expire(?:at)?|persist)$/i, () => []],
];

const memberBatchSize = 500;
const membersMax = 100_000;
const keysMax = 10_000;

/** The members that commands may change, by key; undefined if they may change more than that. */
export function membersOf(commands: readonly Args[]): ReadonlyMap<string, Args> | undefined {
  const members = new Map<string, Uint8Array[]>();
  for (const [name, key, ...args] of commands) {
    const select = selectors.find(([names]) => names.test(textOf(name)))?.[1];
    if (select === undefined) return undefined;
    const keyMembers = members.get(textOf(key)) ?? [];
    for (const member of select(args)) keyMembers.push(member);
    members.set(textOf(key), keyMembers);
  }
  return members;
}

/** Keys are identified by their {@link textOf} encoding. */
export class MemberCopies {
  readonly #sides: ServerPair;
  readonly #largeKeys = new Map<string, TypeCommands>();
  readonly #pendingKeys = new Map<string, PendingKey>();
  /** When a notification was first attributed since the key's last full copy. */
  readonly #attributedAt = new Map<string, number>();

  constructor(sides: ServerPair) {
    this.#sides = sides;
  }

  /**
   * Registers a relayed write; undefined if the key is not large. Call the returned function when
   * the write has ended. It returns false if too many members are waiting.
   */
  beginWrite(name: string, members: Args): (() => boolean) | undefined {
    if (!this.#largeKeys.has(name)) return undefined;
    const pending = this.#pendingKeys.get(name) ?? { writes: 0, members: new Set() };
    this.#pendingKeys.set(name, pending);
    pending.writes++;
    return () => {
      pending.writes--;
      if (pending.members.size + members.length > membersMax) return false;
      for (const member of members) pending.members.add(textOf(member));
      return true;
    };
  }

  /** Attributes a notification to an open write, if there is one. */
  attributeToWrite(name: string): boolean {
    if (!this.#pendingKeys.has(name)) return false;
    if (!this.#attributedAt.has(name)) this.#attributedAt.set(name, performance.now());
    return true;
  }

  /** Whether the copy of a key may lack a change. */
  isUncertain(name: string): boolean {
    return this.#pendingKeys.has(name) || this.#attributedAt.has(name);
  }

  /** All keys whose copy may lack a change. */
  uncertainKeys(): string[] {
    return [...this.#pendingKeys.keys(), ...this.#attributedAt.keys()];
  }

  /** The keys with a notification that was attributed more than `ms` ago. */
  overdueKeys(ms: number): string[] {
    const before = performance.now() - ms;
    return [...this.#attributedAt].flatMap(([name, at]) => (at < before ? name : []));
  }

  /** Call before a full copy of a key. */
  beginFullCopy(name: string): void {
    this.#attributedAt.delete(name);
    this.#pendingKeys.get(name)?.members.clear();
    this.#closeIfIdle(name);
  }

  /** @param commands the commands of a large key's full copy; empty for other keys */
  endFullCopy(name: string, commands: ReadonlySet<string>): void {
    const type =
      commands.size === 1 ? typeCommands.find(({ add }) => commands.has(add)) : undefined;
    this.#largeKeys.delete(name);
    if (type !== undefined && this.#largeKeys.size < keysMax) this.#largeKeys.set(name, type);
  }

  /**
   * Copies the pending members and the TTL. Returns false if the key needs a full copy.
   * @param catchUp resolves once the notifications of completed writes have arrived
   * @param beforeWrite runs between each read and its write, and throws to prevent the write
   */
  async copy(name: string, catchUp: Step, beforeWrite: Step): Promise<boolean> {
    const type = this.#largeKeys.get(name);
    if (type === undefined) return false;
    const waiting = this.#pendingKeys.get(name)?.members;
    const members = Array.from(waiting ?? [], (member) => Buffer.from(member, "latin1"));
    waiting?.clear();
    await catchUp();
    const key = Buffer.from(name, "latin1");
    try {
      for (;;) {
        const batch = members.splice(-memberBatchSize);
        const surplus = await copyMembers(this.#sides, key, type, batch, beforeWrite);
        if (surplus === undefined) return false;
        // The sizes can only be compared once no write is open.
        if (members.length === 0) return !this.#closeIfIdle(name) || surplus === 0;
      }
    } catch (error) {
      if (error instanceof ServerError) return false;
      throw error;
    }
  }

  #closeIfIdle(name: string): boolean {
    const pending = this.#pendingKeys.get(name);
    if (pending !== undefined && pending.writes + pending.members.size > 0) return false;
    this.#pendingKeys.delete(name);
    return true;
  }
}

/** Returns how many more members the target has; undefined means one side lacks the key. */
async function copyMembers(
  { from, to }: ServerPair,
  key: Uint8Array,
  { add, read, remove, count }: TypeCommands,
  members: Args,
  beforeWrite: Step,
): Promise<number | undefined> {
  const reads: Command[] = [
    ["PTTL", key],
    [count, key],
  ];
  if (members.length > 0) reads.push([read, key, ...members]);
  const [ttlMs, size, values] = (await from.run(key, reads, { isAtomic: true })).map(unwrapReply);
  if (ttlMs === -2) return undefined;
  await beforeWrite();
  const changes = members.map((member, at): Command => {
    const value = listOf(values)[at];
    if (value === null || value === 0) return [remove, key, member];
    if (add === "SADD") return [add, key, member];
    return add === "ZADD" ? [add, key, bytesOf(value), member] : [add, key, member, bytesOf(value)];
  });
  const expiry = ttlMs === -1 ? ["PERSIST", key] : ["PEXPIRE", key, Number(ttlMs)];
  const writes = [["EXISTS", key], ...changes, expiry, [count, key]];
  const replies = (await to.run(key, writes, { isAtomic: true })).map(unwrapReply);
  return replies[0] === 0 ? undefined : Number(replies.at(-1)) - Number(size);
}

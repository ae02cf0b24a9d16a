// Decodes a stream in an RDB file, with its consumer groups, consumers and pending entries.

import { groupPart, type Part, pendingPart, streamParts } from "../key-content.js";
import { listpack } from "./packed-lists.js";
import { DamagedFile, type RdbInput } from "./rdb-input.js";

const isDeleted = 1;
const hasFirstFields = 2;
const unknownCount = 2n ** 64n - 1n;

/** @param form 1 since Redis 5, 2 since 7.0, 3 since 7.2, 4 since 8.6, 5 since 8.8 */
export function* streamIn(input: RdbInput, form: number): Iterable<Part> {
  for (let nodes = input.length(); nodes > 0; nodes--) {
    yield* entriesIn(input.string(), listpack(input.string()));
  }
  const id = (): string => `${input.bigLength()}-${input.bigLength()}`;
  const isEmpty = input.length() === 0;
  const lastId = id();
  const [, deletedId = "", added] = form < 2 ? [] : [id(), id(), `${input.bigLength()}`];
  const counts = added === undefined ? undefined : { added, deletedId };
  yield* streamParts({ isEmpty, lastId, counts });
  for (let groups = input.length(); groups > 0; groups--) {
    const [name, deliveredId] = [input.string(), id()];
    const read = form < 2 ? unknownCount : input.bigLength();
    yield groupPart(name, deliveredId, read === unknownCount ? undefined : Number(read));
    yield* pendingIn(input, name, form);
  }
  if (form >= 4) skipProducers(input);
}

/** Ids are counted from that of the node, and most entries have the fields of its first one. */
function* entriesIn(nodeId: Buffer, words: readonly Buffer[]): Iterable<Part> {
  let at = 0;
  const take = (count: number): Buffer[] => {
    if (at + count > words.length) throw malformed();
    at += count;
    return words.slice(at - count, at);
  };
  const integer = (): bigint => {
    const text = String(take(1)[0]);
    if (!/^-?\d+$/.test(text)) throw malformed();
    return BigInt(text);
  };
  const count = (): number => Math.abs(Number(integer()));
  if (nodeId.length !== 16) throw malformed();
  take(2);
  const fields = take(count());
  take(1);
  while (at < words.length) {
    const flags = count();
    const time = BigInt.asUintN(64, nodeId.readBigUInt64BE(0) + integer());
    const number = BigInt.asUintN(64, nodeId.readBigUInt64BE(8) + integer());
    const content =
      flags & hasFirstFields ? fields.flatMap((field) => [field, ...take(1)]) : take(2 * count());
    take(1);
    if ((flags & isDeleted) === 0) yield ["XADD", `${time}-${number}`, ...content];
  }
}

function* pendingIn(input: RdbInput, group: Buffer, form: number): Iterable<Part> {
  const rawId = (): string => {
    const bytes = input.bytes(16);
    return `${bytes.readBigUInt64BE(0)}-${bytes.readBigUInt64BE(8)}`;
  };
  const pending = new Map<string, { readonly givenAt: number; readonly deliveries: number }>();
  for (let count = input.length(); count > 0; count--) {
    pending.set(rawId(), { givenAt: input.time(), deliveries: input.length() });
  }
  function* claims(consumer: Buffer | string): Iterable<Part> {
    for (let count = input.length(); count > 0; count--) {
      const id = rawId();
      const entry = pending.get(id);
      if (entry === undefined) throw malformed();
      yield pendingPart({ group, consumer, id, ...entry, idleMs: Date.now() - entry.givenAt });
    }
  }
  for (let consumers = input.length(); consumers > 0; consumers--) {
    const consumer = input.string();
    // When it was last seen, and last got an entry.
    input.bytes(form >= 3 ? 16 : 8);
    yield ["XGROUP CREATECONSUMER", group, consumer];
    yield* claims(consumer);
  }
  // Entries that XNACK gave back have no consumer. Others can claim them from this one.
  if (form >= 5) yield* claims("released");
}

/** What XADD IDMP remembers of its producers, which is not served. */
function skipProducers(input: RdbInput): void {
  input.length();
  input.length();
  for (let producers = input.length(); producers > 0; producers--) {
    input.string();
    for (let entries = input.length(); entries > 0; entries--) {
      input.string();
      input.length();
      input.length();
    }
  }
  input.length();
  input.length();
}

function malformed(): DamagedFile {
  return new DamagedFile("malformed stream");
}

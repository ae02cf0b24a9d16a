// Decodes a stream in an RDB file, with its consumer groups, consumers and pending entries.

import type { KeyCommand } from "./key-content.js";
import { listpack } from "./packed-lists.js";
import { DamagedFile, type RdbInput } from "./rdb-input.js";
import { type ConsumerGroup, type PendingEntry, StreamContent } from "./stream-content.js";

const deletedFlag = 1;
const sameFieldsFlag = 2;
const unknownCount = 2n ** 64n - 1n;

/** @param version 1 since Redis 5, 2 since 7.0, 3 since 7.2, 4 since 8.6, 5 since 8.8 */
export function* readStream(input: RdbInput, version: number): Iterable<KeyCommand> {
  // The groups follow the entries but are needed first, so the entries are read twice.
  const start = input.offset;
  for (let strings = 2 * input.length(); strings > 0; strings--) input.string();
  const id = (): string => `${input.bigLength()}-${input.bigLength()}`;
  const [, lastId] = [input.length(), id()];
  const [, deletedId = "", added] = version < 2 ? [] : [id(), id(), input.length()];
  const groups: ConsumerGroup[] = [];
  for (let left = input.length(); left > 0; left--) {
    const [name, deliveredId] = [input.string(), id()];
    const count = version < 2 ? unknownCount : input.bigLength();
    const read = count === unknownCount ? undefined : Number(count);
    groups.push({ name, deliveredId, read, ...readConsumers(input, version) });
  }
  if (version >= 4) skipProducers(input);
  const end = input.offset;
  const stream = new StreamContent(groups);
  input.seek(start);
  for (let nodes = input.length(); nodes > 0; nodes--) {
    yield* readNode(stream, input.string(), listpack(input.string()));
  }
  input.seek(end);
  yield* stream.end({ lastId, counts: added === undefined ? undefined : { added, deletedId } });
}

/** Ids are relative to the node's id, and most entries share the first entry's fields. */
function* readNode(
  stream: StreamContent,
  nodeId: Buffer,
  elements: readonly Buffer[],
): Iterable<KeyCommand> {
  let at = 0;
  const take = (count: number): Buffer[] => {
    if (at + count > elements.length) throw streamError();
    at += count;
    return elements.slice(at - count, at);
  };
  const integer = (): bigint => {
    const text = String(take(1)[0]);
    if (!/^-?\d+$/.test(text)) throw streamError();
    return BigInt(text);
  };
  const count = (): number => Math.abs(Number(integer()));
  if (nodeId.length !== 16) throw streamError();
  take(2);
  const fields = take(count());
  take(1);
  while (at < elements.length) {
    const flags = count();
    const time = BigInt.asUintN(64, nodeId.readBigUInt64BE(0) + integer());
    const number = BigInt.asUintN(64, nodeId.readBigUInt64BE(8) + integer());
    const content =
      flags & sameFieldsFlag ? fields.flatMap((field) => [field, ...take(1)]) : take(2 * count());
    take(1);
    if ((flags & deletedFlag) === 0) yield* stream.entry(`${time}-${number}`, content);
  }
}

function readConsumers(
  input: RdbInput,
  version: number,
): Pick<ConsumerGroup, "consumers" | "pending"> {
  const rawId = (): string => {
    const bytes = input.bytes(16);
    return `${bytes.readBigUInt64BE(0)}-${bytes.readBigUInt64BE(8)}`;
  };
  const delivered = new Map<
    string,
    { readonly deliveredAt: number; readonly deliveries: number }
  >();
  for (let count = input.length(); count > 0; count--) {
    delivered.set(rawId(), { deliveredAt: input.time(), deliveries: input.length() });
  }
  const consumers: Buffer[] = [];
  const pending: PendingEntry[] = [];
  function readClaims(consumer: Buffer | string): void {
    for (let count = input.length(); count > 0; count--) {
      const id = rawId();
      const entry = delivered.get(id);
      if (entry === undefined) throw streamError();
      pending.push({ consumer, id, ...entry, idleMs: input.wall() - entry.deliveredAt });
    }
  }
  for (let left = input.length(); left > 0; left--) {
    const consumer = input.string();
    // The consumer's seen time and active time.
    input.bytes(version >= 3 ? 16 : 8);
    consumers.push(consumer);
    readClaims(consumer);
  }
  // Entries that XNACK released have no consumer. Assign a placeholder, so that they can be
  // claimed.
  if (version >= 5) readClaims("released");
  return { consumers, pending };
}

/** Skips the producer state of XADD IDMP, which is not supported. */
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

function streamError(): DamagedFile {
  return new DamagedFile("malformed stream");
}

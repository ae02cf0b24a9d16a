// Journal compaction while the items of a large record are deferred. The store does not count them
// yet, so the live data seems smaller than it is.
import { assert, expect, it } from "vitest";
import { emptyBytes, utf8 } from "../../../src/base/bytes.js";
import { Catalog } from "../../../src/driver/journal/catalog.js";
import { ShardJournal } from "../../../src/driver/journal/shard-journal.js";
import { groupSlice } from "../../../src/model/data-record.js";
import { incarnation, namespaceId, sequence, shardTime, storeId } from "../../../src/model/ids.js";
import { limits } from "../../../src/model/limits.js";
import type { MutationRequest } from "../../../src/model/shard-store.js";
import type { JournalFiles } from "../../../src/ports/journal-files.js";
import { setRequest } from "../../core/cache/requests.js";
import { SingleShard } from "../../core/cache/single-shard.js";
import { shard } from "../shard/single-primary.js";

const smallWrite = setRequest("small", "v");
const largeWrite: MutationRequest = {
  kind: "step",
  namespace: "n",
  key: utf8("{k}"),
  call: emptyBytes,
  isRead: false,
  isReplay: true,
  writeConcern: undefined,
  identity: undefined,
  program: (_call, items) => {
    for (let at = 0; at < 2 * groupSlice.items; at++) {
      items.set(utf8(`{k}${at}`), new Uint8Array(100), { ttl: "none", tags: [] });
    }
    return emptyBytes;
  },
};

/** A journaled replica whose first segment has a synced base. Delayed timers never fire. */
function journaledReplica() {
  const replica = new SingleShard();
  replica.recordsPerCheck = Number.POSITIVE_INFINITY;
  replica.log({ kind: "durable", namespaces: [namespaceId(7)] });
  const turns: (() => void)[] = [];
  let created = 0;
  const files: JournalFiles = {
    bootId: "boot",
    checksum: () => 0,
    list: () => [],
    create: () => ++created,
    append: () => undefined,
    sync: (_file, done) => turns.push(() => done(undefined)),
    close: () => undefined,
    read: () => expect.unreachable(),
    remove: () => undefined,
    syncedBytes: () => expect.unreachable(),
    setAside: () => expect.unreachable(),
    listSetAside: () => [],
    pathOf: String,
    freeBytes: () => Number.POSITIVE_INFINITY,
  };
  const writer = { storeId: storeId("1".repeat(32)), incarnation: incarnation(1) };
  const catalog = new Catalog(files, writer.storeId);
  const soon = (work: () => void) => turns.push(work);
  const journal = new ShardJournal(
    {
      catalog,
      writer,
      clock: { now: () => 0 } as never,
      wall: () => 0,
      timers: { soon, after: () => ({ cancel: () => undefined }) } as never,
      background: { defer: (_priority, work) => void soon(work) },
      pace: { slackBytes: 16_384, chunkBytes: 65_536, chunkPauseMs: 0 },
      needsSyncs: () => false,
      space: { isLow: false, isCompacting: false, refresh: () => undefined, reserve: () => true },
      onClosed: () => undefined,
      onError: ({ message }) => expect.unreachable(message),
    },
    () => undefined,
  );
  const config = shard(1, []);
  const time = shardTime(replica.now);
  journal.attach({
    store: replica.store,
    clock: { now: () => time } as never,
    lineage: [{ epoch: config.coldEpoch }] as never,
    complete: true,
    get last() {
      return sequence(replica.last);
    },
  });
  journal.configure(config, "written");
  while (turns.length > 0) turns.shift()?.();
  const [segment] = catalog.newestFirst();
  assert(segment?.hasSyncedBase);
  const write = (request: MutationRequest): void => {
    replica.records.length = 0;
    replica.send(request);
    for (const entry of replica.records) {
      journal.onApplied({ time, ...entry }, sequence(entry.sequence - 1));
    }
    journal.flush();
  };
  return { engine: replica.engine, segment, write, journal, replica };
}

it("does not compact a segment whose size is due to deferred items", () => {
  const { engine, segment, write } = journaledReplica();
  write(largeWrite);
  expect(segment.state).toBe("open");
  expect(engine.hasDeferred()).toBe(true);
});

it("compacts at the first write after the deferred items are stored", () => {
  const { engine, segment, write } = journaledReplica();
  for (let round = 0; round < 10; round++) write(largeWrite);
  expect(segment.state).toBe("open");
  while (engine.hasDeferred()) engine.writeDeferred();
  write(smallWrite);
  expect(segment.state).toBe("closed");
});

it("compacts a segment that is too large for any deferred record to explain", () => {
  const { segment, write } = journaledReplica();
  // Simulates a long series of large records, each of which left items deferred.
  segment.bytes += 2 * limits.longStepBytesMax;
  write(largeWrite);
  expect(segment.state).toBe("closed");
});

it.each([
  ["off", "retain"],
  ["synced", "retain"],
  ["off", "handOff"],
  ["synced", "handOff"],
] as const)("awaits no sync once it is abandoned, after journal=%s and %s", (mode, step) => {
  const { journal, replica } = journaledReplica();
  const later = sequence(replica.last + 1);
  journal.changeMode(mode);
  journal[step]();
  expect(journal.safeThrough(later)).toBe(replica.last);
  journal.abandon();
  expect(journal.safeThrough(later)).toBe(later);
});

// A keeper's notes against a plain model, with batches that are repeated and reordered.

import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import { NoteStore } from "../../../src/core/replication/standby/note-store.js";
import {
  type Note,
  type NoteBatch,
  noteBytes,
  notesOf,
  recordOf,
} from "../../../src/core/replication/standby/notes.js";
import type { DataRecord } from "../../../src/model/data-record.js";
import { limits } from "../../../src/model/limits.js";

const name = (shard: number, since = 5) => ({ shard: shard as never, since });

function batchOf(sequence: number, record: DataRecord): NoteBatch {
  const coverage = {
    base: sequence - 1,
    last: sequence,
    lastStoredInSync: 0,
    time: 1,
    lineage: [],
  };
  const notes = notesOf({ sequence, time: 1, record } as never);
  return { coverage, notes, requests: [] } as never;
}

function deletion(namespace: number, key: number): DataRecord {
  return { kind: "delete", namespace: namespace as never, key: utf8(`key${key}`) };
}

function fetchAll(store: NoteStore, shard: number, pageBytes: number): Note[] {
  const notes: Note[] = [];
  for (;;) {
    const page = store.fetch(name(shard), notes.length, pageBytes);
    notes.push(...(page?.notes ?? []));
    if (notes.length >= (page?.total ?? 0)) return notes;
  }
}

describe("note store", () => {
  const change = fc.record({ shard: fc.nat(2), namespace: fc.nat(2), key: fc.nat(30) });

  it("keeps the highest request of the latest clients, in whatever order batches arrive", () => {
    const store = new NoteStore(1000);
    const add = (client: number, requestSeq: number) => {
      const requests = [{ clientId: `c${client}`, requestSeq, sequence: requestSeq }];
      store.add(name(0), { ...batchOf(1, deletion(1, 1)), requests } as never);
    };
    for (let client = 0; client < limits.dedupeClientsMax; client++) add(client, 5);
    add(0, 3);
    add(limits.dedupeClientsMax, 1);
    const requests = store.fetch(name(0), 0, 1000)?.requests ?? [];
    expect(requests).toHaveLength(limits.dedupeClientsMax);
    expect(requests).toContainEqual({ clientId: "c0", requestSeq: 5, sequence: 5 });
    expect(requests.map(({ clientId }) => clientId)).not.toContain("c1");
  });

  it("covers every change within its memory limit, in pages of any size", () => {
    const inputs = [fc.array(change, { size: "large" }), fc.nat(4000), fc.nat(500)] as const;
    const property = fc.property(...inputs, (changes, spare, pageBytes) => {
      // One overflow for each namespace of each shard always fits.
      const bytesMax = 9 * noteBytes(0) + spare;
      const store = new NoteStore(bytesMax);
      for (const [at, { shard, namespace, key }] of changes.entries()) {
        expect(store.add(name(shard), batchOf(at + 1, deletion(namespace, key)))).toBe(at + 1);
        const late = changes[at >> 1] ?? { shard, namespace, key };
        store.add(name(late.shard), batchOf((at >> 1) + 1, deletion(late.namespace, late.key)));
        expect(store.bytes).toBeLessThanOrEqual(bytesMax);
      }
      const fetched = [0, 1, 2].map((shard) => fetchAll(store, shard, pageBytes + 1));
      for (const [at, { shard, namespace, key }] of changes.entries()) {
        const records = fetched[shard]?.filter(({ sequence }) => sequence > at).map(recordOf);
        const flush = { kind: "invalidate-namespace", namespace };
        expect(records).toContainEqual(expect.toBeOneOf([deletion(namespace, key), flush]));
      }
      store.prune(() => true);
      expect(store.bytes).toBe(0);
    });
    fc.assert(property, { seed: 20_270_104, numRuns: 25 });
  });

  it("overflows only the namespace with the most notes", () => {
    const store = new NoteStore(1000);
    store.add(name(0), batchOf(1, deletion(1, 0)));
    for (let key = 0; key < 11; key++) store.add(name(0), batchOf(key + 2, deletion(2, key)));
    const records = fetchAll(store, 0, 1000).map(recordOf);
    expect(records.slice(0, 2)).toEqual([
      deletion(1, 0),
      { kind: "invalidate-namespace", namespace: 2 },
    ]);
  });

  it("serves only a shard's latest standby", () => {
    const store = new NoteStore(1000);
    store.add(name(0, 5), batchOf(1, deletion(1, 0)));
    expect(store.fetch(name(0, 9), 0, 1000)).toMatchObject({ coverage: undefined, total: 0 });
    expect(store.add(name(0, 5), batchOf(2, deletion(1, 0)))).toBeUndefined();
    expect(store.fetch(name(0, 5), 0, 1000)).toBeUndefined();
  });
});

describe("notes", () => {
  const key = utf8("k");
  const gap = { kind: "link-gap", namespace: 1, isVolatile: true, isSoft: false };

  it.each([
    [{ kind: "touch", namespace: 1, key, expiresAt: 5 }, [{ kind: "delete", namespace: 1, key }]],
    [{ kind: "soften-key", namespace: 1, key }, [{ kind: "delete", namespace: 1, key }]],
    [
      { kind: "soften", namespace: 1, tag: "t" },
      [{ kind: "invalidate-tag", namespace: 1, tag: "t" }],
    ],
    [{ kind: "soften", namespace: 1, tag: "" }, [{ kind: "invalidate-namespace", namespace: 1 }]],
    [gap, [gap]],
    [
      { kind: "distrust-loaded", namespaces: [1, 2] },
      [1, 2].map((id) => ({ kind: "distrust-loaded", namespaces: [id] })),
    ],
    [{ kind: "lease-end", hash: 7 }, []],
  ])("replace %j", (record, expected) => {
    expect(notesOf({ sequence: 1, time: 1, record } as never).map(recordOf)).toEqual(expected);
  });
});

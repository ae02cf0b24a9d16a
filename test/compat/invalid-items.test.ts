// Items with invalid tags from an older release are dropped without affecting other items.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { encodeFrame } from "../../jepsen-like/world/encode-frame.js";
import { Reader } from "../../src/base/binary.js";
import { fromUtf8, utf8 } from "../../src/base/bytes.js";
import { decodeFrame } from "../../src/core/replication/codec.js";
import { decodeStreamRecord } from "../../src/core/replication/stream-record.js";
import { rareFields } from "../../src/model/data-record.js";
import { readCheckpoint } from "../core/replication/read-checkpoint.js";
import { invalidItemsFile, invalidTags, keptKey } from "./invalid-items.js";
import { unpack } from "./stores.js";

it("are omitted from the checkpoints that eb621196 wrote", async () => {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-invalid-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  unpack(readFileSync(invalidItemsFile), folder);
  const nodes = await Promise.all(["n1", "n2", "n3"].map((id) => readCheckpoint(join(folder, id))));
  const items = nodes.flatMap((node) => node.items);
  const keys = Object.keys(invalidTags);
  expect(nodes.reduce((sum, { dropped }) => sum + dropped, 0)).toBe(keys.length - 1);
  const kept = items.filter(({ value }) => fromUtf8(value) === "invalid");
  expect(kept.map(({ key }) => fromUtf8(key))).toEqual([keptKey]);
  const present = new Set(items.map(({ key }) => fromUtf8(key)));
  for (const key of ["item-1", "hash", ...keys.map((one) => `{${one}}later`)]) {
    expect(present).toContain(key);
  }
});

const stillInvalid = { ...invalidTags, [keptKey]: Array.from({ length: 128 }, (_, at) => `${at}`) };

describe.each(Object.entries(stillInvalid))("with %s tags in a stored record", (_name, tags) => {
  const fields = { value: utf8("value"), stamp: 9, ...rareFields.usual };
  const valid = { key: utf8("valid"), ...fields, tags: ["tag"] };
  const invalid = { key: utf8("invalid"), ...fields, tags };
  const deleted = { kind: "delete", key: invalid.key };

  it("become deletes, also in the bytes that are logged again", () => {
    const outcome = { status: "INCREMENTED", value: 1, expiresAt: 0 };
    const dedupe = { clientId: "client", requestSeq: 2, ackedUpTo: 1, outcome };
    const changes = [valid, invalid].map((item) => ({ kind: "set", ...item }));
    const records = [
      { kind: "group", namespace: 3, changes, insync: false },
      { kind: "set", namespace: 3, ...invalid, dedupe },
    ].map((record, at) => ({ sequence: 10 + at, time: 1000, record }));
    const append = {
      kind: "append",
      shard: 5,
      epoch: 7,
      previous: 9,
      walked: 0,
      acked: 9,
      records,
    };
    const frame = { from: 1, to: 2, allowance: 1, messages: [{ round: 1, time: 1000, ...append }] };
    const [message] = decodeFrame(encodeFrame(frame as never)).messages;
    const entries = message?.kind === "append" ? [...message.records] : [];
    const logged = entries.map(({ encoded = utf8("") }) => decodeStreamRecord(new Reader(encoded)));
    const expected = [
      { sequence: 10, record: { kind: "group", changes: [changes[0], deleted] } },
      { sequence: 11, record: { kind: "group", changes: [deleted], dedupe } },
    ];
    expect(entries).toMatchObject(expected.map((entry) => ({ ...entry, dropped: 1 })));
    expect(logged).toMatchObject(expected);
    expect(logged.map(({ dropped }) => dropped)).toEqual([undefined, undefined]);
  });
});

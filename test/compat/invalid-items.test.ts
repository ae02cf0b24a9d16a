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
import { ItemRun } from "../../src/model/item-run.js";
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

describe.each(Object.entries(stillInvalid))("with %s tags from an older primary", (_name, tags) => {
  const head = { shard: 5, epoch: 7, round: 1, time: 1000 };
  const fields = { value: utf8("value"), stamp: 9, ...rareFields.usual };
  const valid = { key: utf8("valid"), ...fields, tags: ["tag"] };
  const invalid = { key: utf8("invalid"), ...fields, tags };
  const copy = { namespace: 3, version: 10, writtenAt: 900, frequency: 0 };
  const deleted = { kind: "delete", key: invalid.key };

  /** Decodes the message as a replica would, and collects the reported problems. */
  function receive(sent: object) {
    const frame = { from: 1, to: 2, allowance: 1, messages: [{ ...head, ...sent }] };
    const reports: number[][] = [];
    const { messages } = decodeFrame(encodeFrame(frame as never), [], (...report) => {
      reports.push(report);
    });
    return { message: messages[0], reports };
  }

  it("become deletes in the stream, also in the bytes that are logged", () => {
    const outcome = { status: "INCREMENTED", value: 1, expiresAt: 0 };
    const dedupe = { clientId: "client", requestSeq: 2, ackedUpTo: 1, outcome };
    const changes = [valid, invalid].map((item) => ({ kind: "set", ...item }));
    const records = [
      { kind: "group", namespace: 3, changes, insync: false },
      { kind: "set", namespace: 3, ...invalid, dedupe },
    ].map((record, at) => ({ sequence: 10 + at, time: 1000, record }));
    const append = { kind: "append", previous: 9, walked: 0, acked: 9, records };
    const { message, reports } = receive(append);
    const entries = message?.kind === "append" ? [...message.records] : [];
    const logged = entries.map(({ encoded = utf8("") }) => decodeStreamRecord(new Reader(encoded)));
    const expected = [
      { sequence: 10, record: { kind: "group", changes: [changes[0], deleted] } },
      { sequence: 11, record: { kind: "group", changes: [deleted], dedupe } },
    ];
    expect(entries).toMatchObject(expected);
    expect(logged).toMatchObject(expected);
    expect(logged.map(({ dropped }) => dropped)).toEqual([undefined, undefined]);
    expect(reports).toEqual([
      [5, 1],
      [5, 1],
    ]);
  });

  it.each(["chunk", "changes"])("are omitted from the %s of a catch-up", (kind) => {
    const sent = [invalid, valid, invalid, invalid, valid].map((item) => ({ ...copy, ...item }));
    const items = ItemRun.of(sent as never);
    const { message, reports } = receive({ kind, at: 10, from: 0, to: 9, items, kept: [] });
    const read = message !== undefined && "items" in message ? [...message.items] : [];
    expect(read).toMatchObject([valid, valid]);
    expect(reports).toEqual([[5, 3]]);
  });

  it("count as absent in a rewind response", () => {
    const answers = [invalid, valid].map((item) => ({ ...copy, ...item }));
    const { message, reports } = receive({ kind: "rewind-answer", offset: 0, at: 10, answers });
    expect(message).toMatchObject({ answers: [undefined, valid] });
    expect(reports).toEqual([[5, 1]]);
  });
});

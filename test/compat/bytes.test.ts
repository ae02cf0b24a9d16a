// Current code reads and writes the storage formats of every release and the messages of the latest
// one byte for byte, and the control plane reaches the same state. Old log entries are replayed and
// sent to new nodes, and the latest release rejects unknown formats and compares state hashes.
import { describe, expect, it } from "vitest";
import {
  decodeControlState,
  decodeLoggedCommand,
  encodeControlState,
  encodeLoggedCommand,
} from "../../src/core/control/codec.js";
import { applyCommand, initialControlState } from "../../src/core/control/commands/apply.js";
import { stateHash } from "../../src/core/control/state/state-hash.js";
import { CacheError } from "../../src/model/cache-error.js";
import { fromText, sampleOf } from "./byte-files.js";
import { formats, upgradeSample } from "./formats.js";
import { hashOfLongLog } from "./long-log.js";
import { readFixture, releases } from "./releases.js";

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");

/** Converts bytes to text, so that a Buffer and a plain byte array compare equal. */
function readable(value: unknown): unknown {
  if (value instanceof Uint8Array) return `bytes ${hex(value)}`;
  if (Array.isArray(value)) return value.map(readable);
  if (typeof value !== "object" || value === null) return value;
  if (value instanceof CacheError) return `${value.code} ${value.outcome}: ${value.message}`;
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, readable(one)]));
}

for (const release of releases) {
  describe(`release ${release.commit.slice(0, 7)}`, () => {
    const written = fromText(readFixture(release, "bytes.txt"));

    for (const format of new Set(written.map(({ name }) => name.replace(/\/.*/, "")))) {
      it(`encoded ${format} like the current code`, () => {
        for (const { name, bytes } of written.filter((one) => one.name.startsWith(`${format}/`))) {
          const current = formats[format];
          const value = current?.decode(bytes, release.clusterVersion);
          const expected = sampleOf(format, name.slice(format.length + 1)).value;
          if (format !== "tables") {
            expect({ [name]: readable(value) }).toMatchObject({ [name]: readable(expected) });
          }
          const reencoded = current?.encode(value as never, release.clusterVersion);
          expect({ [name]: reencoded && hex(reencoded) }).toEqual({ [name]: hex(bytes) });
        }
      });
    }

    it("built the same tables from records as the current code", () => {
      for (const { name, bytes } of written.filter((one) => one.name.startsWith("tables/"))) {
        const { value, version } = sampleOf("tables", name.slice("tables/".length));
        const made = upgradeSample("tables", value, { from: version, to: release.clusterVersion });
        const reencoded = formats["tables"]?.encode(made as never, release.clusterVersion);
        expect({ [name]: reencoded && hex(reencoded) }).toEqual({ [name]: hex(bytes) });
      }
    });

    it("reached the same control state after every entry", () => {
      let state = initialControlState;
      for (const { name, bytes } of fromText(readFixture(release, "logs.txt"))) {
        const [index = "", hash = "", kind] = name.split(" ");
        if (index === "state") {
          expect(hex(encodeControlState(state))).toBe(hex(bytes));
          expect(decodeControlState(bytes)).toEqual(state);
        } else if (index !== "long") {
          if (kind === "bootstrap") state = initialControlState;
          const logged = decodeLoggedCommand(bytes);
          expect(hex(encodeLoggedCommand(logged, state.clusterVersion))).toBe(hex(bytes));
          state = applyCommand(state, Number(index), logged).state;
          expect([name, stateHash(state)]).toEqual([name, Number.parseInt(hash, 16)]);
        }
      }
    });

    it("evicted the same entries from full tables as the current code", () => {
      const match = /^long (\w+)/m.exec(readFixture(release, "logs.txt"));
      expect(hashOfLongLog().toString(16).padStart(8, "0")).toBe(match?.[1]);
    });
  });
}

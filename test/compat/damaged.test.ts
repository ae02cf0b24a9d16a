// Damaged messages and records: the decoder of each format returns a value or throws a DecodeError.
// Any other error would stop the node that received the bytes.
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { DecodeError } from "../../src/base/binary.js";
import { samplesByVersion } from "./byte-files.js";
import { formats } from "./formats.js";
import { peerFormats } from "./peer-formats.js";
import { latestRelease } from "./releases.js";

/** protobufjs decodes these, with its own errors. The envelopes of calls are tested in driver/. */
const skippedFormats = new Set([
  "answer",
  "call",
  "peer-frame",
  "session-request",
  "session-response",
  "session-token",
]);

describe("damaged bytes", () => {
  const all = samplesByVersion.flatMap((samples, index) =>
    Object.entries(samples).map(([name, values]) => {
      const version = name in peerFormats ? latestRelease.clusterVersion : index + 1;
      return { name, values, since: index + 1, version };
    }),
  );
  for (const { name, values, since, version } of all) {
    const format = formats[name];
    if (format === undefined || skippedFormats.has(name)) continue;
    it(`in format ${name} version ${since} throw only DecodeError`, () => {
      const valid = Object.values(values).map((value) => format.encode(value as never, version));
      const edits = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 3 });
      const damaged = fc
        .tuple(fc.constantFrom(...valid), edits, fc.nat())
        .map(([bytes, changes, cut]) => {
          const copy = Uint8Array.from(bytes);
          for (const [at, byte] of changes) copy[at % copy.length] = byte;
          return cut % 3 === 0 ? copy.subarray(0, cut % (copy.length + 1)) : copy;
        });
      fc.assert(
        fc.property(damaged, (bytes) => {
          try {
            format.decode(bytes);
          } catch (error) {
            expect(error).toBeInstanceOf(DecodeError);
          }
        }),
        { numRuns: 300, seed: 20_261_222 },
      );
    });
  }
});

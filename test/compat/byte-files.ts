// A release's encoding fixtures: each name is followed by its bytes in hexadecimal, for readable
// diffs.
import { controlSamples } from "./samples/control.js";
import { eighthSamples } from "./samples/eighth.js";
import { fifthSamples } from "./samples/fifth.js";
import { fourthSamples } from "./samples/fourth.js";
import { ninthSamples } from "./samples/ninth.js";
import { raftSamples } from "./samples/raft.js";
import { recordSamples } from "./samples/records.js";
import { secondSamples } from "./samples/second.js";
import { serviceSamples } from "./samples/service.js";
import { seventhSamples } from "./samples/seventh.js";
import { sixthSamples } from "./samples/sixth.js";
import { streamSamples } from "./samples/streams.js";
import { tenthSamples } from "./samples/tenth.js";
import { thirdSamples } from "./samples/third.js";

type Samples = Readonly<Record<string, Readonly<Record<string, unknown>>>>;

/** Samples of the formats that each cluster version introduced, by format and name. */
export const samplesByVersion: readonly Samples[] = [
  { ...controlSamples, ...raftSamples, ...recordSamples, ...serviceSamples, ...streamSamples },
  secondSamples,
  thirdSamples,
  fourthSamples,
  fifthSamples,
  sixthSamples,
  seventhSamples,
  eighthSamples,
  ninthSamples,
  tenthSamples,
];

/** Looks up a sample by format and name, with the cluster version that introduced it. */
export function sampleOf(format: string, name: string): { value: unknown; version: number } {
  const index = samplesByVersion.findIndex((samples) => samples[format]?.[name] !== undefined);
  return { value: samplesByVersion[index]?.[format]?.[name], version: index + 1 };
}

/** One sample's bytes. */
export type EncodedSample = { readonly name: string; readonly bytes: Uint8Array };

const lineDigits = 96;

export function toText(all: readonly EncodedSample[]): string {
  return all
    .map(({ name, bytes }) => {
      const digits = Buffer.from(bytes).toString("hex");
      const lines = digits.match(new RegExp(`.{1,${lineDigits}}`, "g")) ?? [];
      return [name, ...lines.map((line) => `  ${line}`), ""].join("\n");
    })
    .join("");
}

export function fromText(text: string): EncodedSample[] {
  return text
    .split(/^(?=\S)/m)
    .map((block) => block.split("\n"))
    .map(([name = "", ...lines]) => {
      return {
        name,
        bytes: Uint8Array.from(Buffer.from(lines.join("").replaceAll(" ", ""), "hex")),
      };
    });
}

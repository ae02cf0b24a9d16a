// Removes the messages between nodes from the encodings of a release that is no longer the latest.
// scripts/record-release.mjs runs it.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fromText, toText } from "./byte-files.js";
import { storedFormats } from "./formats.js";

const path = join(process.argv[2] ?? ".", "bytes.txt");
const samples = fromText(readFileSync(path, "utf8"));
writeFileSync(
  path,
  toText(samples.filter(({ name }) => name.replace(/\/.*/, "") in storedFormats)),
);

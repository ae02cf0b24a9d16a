// Records a release's wire and storage formats by encoding all samples with this checkout's code.
// scripts/record-release.mjs runs it.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { samplesByVersion, toText } from "./byte-files.js";
import { formatOf, upgradeSample } from "./formats.js";

const [folder = ".", newest = "1"] = process.argv.slice(2);
const clusterVersion = Number(newest);

const written = samplesByVersion.slice(0, clusterVersion).flatMap((samples, index) =>
  Object.entries(samples).flatMap(([name, values]) => {
    const format = formatOf(name);
    return Object.entries(values).map(([example, value]) => ({
      name: `${name}/${example}`,
      bytes: format.encode(
        upgradeSample(name, value, { from: index + 1, to: clusterVersion }) as never,
        clusterVersion,
      ),
    }));
  }),
);
writeFileSync(join(folder, "bytes.txt"), toText(written));

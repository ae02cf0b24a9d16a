// Golden scenarios of the Raft core: the output of every transcripts/raft-*.txt is unchanged.
// `REWRITE=1 npx vitest run test/core/raft/scenarios.test.ts` updates them; review the diff.

import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { expect, it } from "vitest";
import { runScenario } from "./scenario.js";

const folder = new URL("transcripts/", import.meta.url);
const names = readdirSync(folder).filter((name) => /^raft-.*\.txt$/.test(name));

it("there are scenarios to run", () => {
  expect(names.length).toBeGreaterThanOrEqual(9);
});

for (const name of names) {
  it(`${name} matches its golden output`, () => {
    const file = new URL(name, folder);
    const text = readFileSync(file, "utf8");
    const actual = runScenario(text);
    if (process.env["REWRITE"] === "1") writeFileSync(file, actual);
    else expect(actual).toBe(text);
  });
}

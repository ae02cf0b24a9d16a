// `npm run chaos -- --rules SECTION`: the index of a protocol section's rules, each with its
// marker, its mutant, and the scenarios or test that detect the mutant.

import { catalogue } from "../mutants/catalogue.js";
import { type Mutant, sectionOf } from "../mutants/mutant.js";
import { UsageError } from "./options.js";

/** @throws {UsageError} when the section has no rules */
export function rulesText(query: string): string {
  const section = query.replace(/^§?/, "§");
  const mutants = catalogue.filter((mutant) => `${sectionOf(mutant)}.`.startsWith(`${section}.`));
  if (mutants.length === 0) {
    throw new UsageError(`${section} has no rules; docs/internals/protocol.md lists the sections`);
  }
  return mutants.map(entryOf).join("");
}

function entryOf(mutant: Mutant): string {
  const proof = "test" in mutant ? mutant.test : mutant.scenarios.join(", ");
  return `${mutant.rule}\n  ⚑ ${mutant.at}; mutant ${mutant.name}; fails ${proof}\n`;
}

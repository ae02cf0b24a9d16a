// Expands the notation in which generators.ts describes the arguments of a command.
//
//   WORD      a literal, as is anything that does not start with a lower-case letter
//   'word     a literal in lower case
//   name      a placeholder from values.ts
//   ( a | b ) one of the alternatives
//   [ a | b ] the same, or nothing
//   { a }     one to four times
//   #{ a }    the same, preceded by the number of repetitions
//   < a >     up to 300 times
import type { Random } from "../../../src/base/random.js";
import { randomBelow } from "./values.js";

type Term = string | { readonly bracket: string; readonly alternatives: readonly Term[][] };

function parse(tokens: string[]): Term[][] {
  const alternatives: Term[][] = [[]];
  for (let token = tokens.shift(); token !== undefined; token = tokens.shift()) {
    if (")]}>".includes(token)) break;
    if (token === "|") alternatives.push([]);
    else {
      const isBracket = ["(", "[", "{", "#{", "<"].includes(token);
      alternatives
        .at(-1)
        ?.push(isBracket ? { bracket: token, alternatives: parse(tokens) } : token);
    }
  }
  return alternatives;
}

export function expand(
  syntax: string,
  random: Random,
  values: Readonly<Record<string, () => string>>,
): string[] {
  const repetitions = (bracket: string): number => {
    if (bracket === "(") return 1;
    if (bracket === "[") return random.chance(0.4) ? 1 : 0;
    if (bracket === "<") return 1 + randomBelow(random, random.pick([20, 100, 300]));
    return random.pick([1, 1, 2, 2, 3, 4]);
  };
  const argumentsOf = (term: Term): string[] => {
    if (typeof term === "string") {
      if (!/^[a-z]/.test(term)) return [term.replace(/^'/, "")];
      const value = values[term];
      if (value === undefined) throw new Error(`unknown placeholder ${term} in ${syntax}`);
      return [value()];
    }
    const length = repetitions(term.bracket);
    const terms = Array.from({ length }, () => random.pick(term.alternatives)).flat();
    return [...(term.bracket === "#{" ? [String(length)] : []), ...terms.flatMap(argumentsOf)];
  };
  const tokens = syntax.match(/'\S+|#\{|[()[\]{}<>|]|[^\s()[\]{}<>|]+/g) ?? [];
  return argumentsOf({ bracket: "(", alternatives: parse(tokens) });
}

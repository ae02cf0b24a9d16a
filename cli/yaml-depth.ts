// Limits the nesting of YAML files before a recursive parser reads them.

import { Lexer, Parser } from "yaml";

/** Far above any real file, and far below what overflows the stack of a recursive reader. */
export const yamlDepthMax = 100;
export const tooDeepText = `the nesting exceeds the limit of ${yamlDepthMax} levels`;

/** The first line that is nested too deeply, counted from 1, if any. */
export function tooDeepLine(text: string): number | undefined {
  const parser = new Parser();
  for (const lexeme of new Lexer().lex(text)) {
    Array.from(parser.next(lexeme));
    // The stack also holds the document and the current scalar.
    if (parser.stack.length > yamlDepthMax + 2)
      return text.slice(0, parser.offset).split("\n").length;
  }
  return undefined;
}

// Prepares YAML text for the parser, and explains the errors of text pasted from a web page or
// chat.

/** The parser does not treat a lone CR as a line ending. */
export function withLineFeeds(text: string): string {
  return text.replace(/\r\n?/g, "\n");
}

/**
 * The likely cause of a syntax error in a line, counted from 1; undefined means none is evident.
 */
export function pasteProblem(text: string, line: number): string | undefined {
  const content = withLineFeeds(text).split("\n")[line - 1] ?? "";
  if (content.trimStart().startsWith("```")) return "remove the Markdown code fence";
  if (/(?:^ *|[:-])\u00a0/.test(content)) return "replace the non-breaking space with a plain one";
  return undefined;
}

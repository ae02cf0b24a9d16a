// Makes text from another program safe to quote in a message or a terminal.

/** The text as one line of bounded length, without control characters. */
export function oneLine(text: string, lengthMax = 400): string {
  return text.slice(0, lengthMax).replace(/\p{Cc}+/gu, " ");
}

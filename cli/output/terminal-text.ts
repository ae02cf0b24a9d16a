// Keeps text from the cluster from controlling the operator's terminal. All output to a terminal
// passes here, so that no command has to remember which of its fields users can choose.

import { randomInt } from "node:crypto";
import { escapeControls } from "../../src/model/shown-bytes.js";
import type { Terminal } from "../terminal.js";

/** Starts the colour codes of `cachectl` itself. Stored text cannot imitate it. */
const ownCode = `\x1b[${randomInt(2 ** 47)};`;

/** Marks a colour code, so that {@link terminalText} lets it pass. */
export function ownColourCode(code: string): string {
  return code.replace("\x1b[", ownCode);
}

/** Escapes all control characters except for the colour codes of `cachectl` itself. */
export function terminalText(text: string): string {
  return text.split(ownCode).map(escapeControls).join("\x1b[");
}

/** The same terminal, with {@link terminalText} applied to the streams that reach a screen. */
export function escapingTerminal(terminal: Terminal): Terminal {
  const { out, err, ask, outIsTerminal, errIsTerminal } = terminal;
  return {
    ...terminal,
    out: outIsTerminal ? (text) => out(terminalText(Buffer.from(text as string).toString())) : out,
    err: errIsTerminal ? (text) => err(terminalText(text)) : err,
    ask: ask && ((prompt) => ask(terminalText(prompt))),
  };
}

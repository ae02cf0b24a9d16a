// Keeps text from the cluster from controlling the operator's terminal. All output to a terminal
// passes here, so that no command has to remember which of its fields users can choose.

import { randomInt } from "node:crypto";
import type { Terminal } from "../terminal.js";

/** Starts the colour codes of `cachectl` itself. Stored text cannot imitate it. */
const ownCode = `\x1b[${randomInt(2 ** 47)};`;
/** All C0, C1 and bidirectional controls, except for tabs and line feeds. */
const controls = /(?![\t\n])[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu;

/** Marks a colour code, so that {@link terminalText} lets it pass. */
export function ownColourCode(code: string): string {
  return code.replace("\x1b[", ownCode);
}

/** Writes control characters as `\u001b`, which also leaves JSON valid. */
export function terminalText(text: string): string {
  const escaped = text.split(ownCode).map((part) => {
    return part.replace(controls, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`);
  });
  return escaped.join("\x1b[");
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

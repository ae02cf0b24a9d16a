// Terminal colours for `cachectl`. They are disabled when NO_COLOR is set or TERM is `dumb`.

import picocolors from "picocolors";
import { ownColourCode } from "./terminal-text.js";

/** Functions that colour a text, or return it unchanged. The result needs `terminalText`. */
export type Colours = Record<"red" | "green" | "yellow" | "cyan", (text: string) => string>;

export function coloursFor(
  isTerminal: boolean,
  env: Readonly<Record<string, string | undefined>>,
): Colours {
  const isDisabled = (env["NO_COLOR"] ?? "") !== "" || env["TERM"] === "dumb";
  const colours = picocolors.createColors(isTerminal && !isDisabled);
  const own = (name: keyof Colours): Colours["red"] => {
    const [open, close] = colours[name](" ").split(" ").map(ownColourCode);
    return (text) => `${open}${text}${close}`;
  };
  return { red: own("red"), green: own("green"), yellow: own("yellow"), cyan: own("cyan") };
}

/** Green, yellow or red, by the state's severity. */
export function stateColour(colours: Colours, state: string): string {
  switch (state) {
    case "ACTIVE":
    case "serving":
    case "leader":
    case "DONE":
      return colours.green(state);
    case "DRAINING":
    case "handing-over":
    case "failing-over":
    case "candidate":
      return colours.yellow(state);
    case "FENCED":
    case "GONE":
    case "no-primary":
    case "not-serving":
    case "unknown":
    case "REFUSED":
    case "INDETERMINATE":
      return colours.red(state);
    default:
      return state;
  }
}

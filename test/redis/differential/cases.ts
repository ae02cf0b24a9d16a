// The notation for fixed sequences of commands.
import type { Episode, Step } from "./episodes.js";
import type { Command } from "./messages.js";
import { defaultSession, type Session } from "./servers.js";

/** A command, optionally as a string of space-separated arguments. */
export type Line = string | Command;

const commandOf = (line: Line): Command => (typeof line === "string" ? line.split(" ") : line);

const stepOf =
  (mode: Step["mode"]) =>
  (...lines: readonly Line[]): Step => ({ mode, commands: lines.map(commandOf) });

export const direct = stepOf("direct");
export const script = stepOf("script");
export const transaction = (lines: readonly Line[]): Step => ({
  mode: "transaction",
  commands: lines.map(commandOf),
});

export type Case = Partial<Session> & { readonly steps: readonly Step[] };

export function episodeOf(one: Case): Episode {
  return { ...defaultSession, epoch: Date.now(), ...one };
}

export const times = (length: number, make: (n: number) => string | string[]): string[] =>
  Array.from({ length }, (_, n) => make(n)).flat();

/** Fills the list "list" with numbers. */
export const listOf = (length: number): Command => ["RPUSH", "list", ...times(length, String)];

// Generates episodes: sequences of commands that start from an empty database.
import { Random } from "../../../src/base/random.js";
import { allItemCommands } from "../../../src/redis/commands/item-commands.js";
import { families, generators } from "./generators.js";
import type { Command } from "./messages.js";
import { databases, type Session } from "./servers.js";
import { expand } from "./syntax.js";
import { otherTypes, placeholders, randomBelow } from "./values.js";

export type Step = {
  /** "direct" with several commands is a pipeline; "script" runs each in a script of its own. */
  readonly mode: "direct" | "transaction" | "script";
  readonly commands: readonly Command[];
};

export type Episode = Session & {
  /** Deadlines are whole hours after this time, in milliseconds since 1970. */
  readonly epoch: number;
  readonly steps: readonly Step[];
};

const stepsPerEpisode = 60;

/** Corrupts the arguments. Never adds a number, which could be a short TTL or a long timeout. */
function corrupt(command: Command, random: Random): Command {
  const at = 1 + randomBelow(random, command.length - 1);
  const [head, tail] = [command.slice(0, at), command.slice(at)];
  return random.pick([
    head,
    [...command, "BOGUS"],
    [...head, "BOGUS", ...tail.slice(1)],
    command.map((arg) => (/^[A-Z_]+$/.test(arg) ? arg.toLowerCase() : arg)),
  ]);
}

export function generateEpisode(group: string, seed: number): Episode {
  const family = families[group];
  if (family === undefined) throw new Error(`unknown family ${group}`);
  const random = new Random(seed);
  const epoch = Date.now();
  const values = placeholders(random, family.kind, epoch);
  const familyCommands = allItemCommands.filter((command) => command.group === group);
  const general = allItemCommands.filter((command) => !(command.group in families));
  // Corrupted arguments could name keys in another slot.
  const database = random.chance(0.3) ? databases.sharded : databases.singleSlot;
  const command = (): Command => {
    const { name } = random.pick(random.chance(0.8) ? familyCommands : general);
    const syntax = generators[name];
    if (syntax === undefined) throw new Error(`${name} has no generator`);
    const valid = [name.toUpperCase(), ...expand(syntax, random, values)];
    return database !== databases.sharded && random.chance(0.1) ? corrupt(valid, random) : valid;
  };
  const step = (_: unknown, index: number): Step => {
    if (index === 0) return { mode: "direct", commands: otherTypes };
    if (index < 3 || random.chance(0.1)) {
      return { mode: "direct", commands: family.fills.map((one) => expand(one, random, values)) };
    }
    const mode = random.pick(["direct", "direct", "transaction", "script"] as const);
    const commands = Array.from({ length: 1 + randomBelow(random, 5) }, command);
    // The servers differ after SPOP until the members are back, so it ends the step.
    const pop = commands.findIndex(([name]) => name?.toUpperCase() === "SPOP");
    return { mode, commands: pop < 0 ? commands : commands.slice(0, pop + 1) };
  };
  const protocol = random.pick([2, 3] as const);
  return { protocol, database, epoch, steps: Array.from({ length: stepsPerEpisode }, step) };
}

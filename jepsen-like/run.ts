// The command line of the suite, `npm run chaos`: reads the options and runs the requested command.

import { HistoryFileError } from "../src/drill/history/history-file.js";
import { combineOutcomes } from "../src/drill/report/verdict.js";
import {
  type Options,
  readOptions,
  redisClientSeeds,
  UsageError,
  usage,
} from "./command/options.js";
import { type CommandResult, finish } from "./command/print.js";
import { defaultScenario, simScenarios, type World } from "./scenarios/registry.js";
import {
  isLive,
  linkedScenario,
  protocolScenario,
  scenarioOf,
  scenarios,
  seedsPerCycle,
} from "./scenarios/scenarios.js";
import { workerScenarioOf, workerScenarios } from "./workers/scenarios.js";

async function main(): Promise<number> {
  const options = readOptions(process.argv.slice(2));
  switch (options.task) {
    case "help":
      process.stdout.write(usage);
      return 0;
    case "list":
      process.stdout.write(listText(scenariosOf(options.world)));
      return 0;
    case "rules": {
      const { rulesText } = await import("./command/rules-text.js");
      process.stdout.write(rulesText(options.section));
      return 0;
    }
    case "check": {
      const { checkCommand } = await import("./command/check-command.js");
      return checkCommand(options);
    }
    case "mutants": {
      const { mutantsCommand } = await import("./command/mutants-command.js");
      return mutantsCommand(options);
    }
    case "mutant": {
      const { mutantCommand } = await import("./command/mutant-command.js");
      return mutantCommand(options);
    }
    case "run":
    case "plan":
      return run(options);
  }
}

/** Each command loads its modules only when needed. */
async function run(options: Options): Promise<number> {
  const requested = options.scenario ?? defaultScenario[options.world];
  const scenario = scenarioOf(requested)?.name ?? requested;
  const names = scenariosOf(options.world).map(({ name }) => name);
  if (!names.includes(scenario)) {
    if (simScenarios().some(({ name }) => name === scenario)) {
      throw new UsageError(
        `${scenario} is only simulated: npm run chaos -- --scenario ${scenario}`,
      );
    }
    throw new UsageError(`--scenario must be one of ${names.join(", ")}, not "${scenario}"`);
  }
  if (scenario === protocolScenario.name) return finish(await protocols(options), options.json);
  const workerScenario = workerScenarioOf(scenario);
  if (workerScenario !== undefined) {
    const { workersCommand } = await import("./command/workers-command.js");
    return finish(await workersCommand(options, workerScenario), options.json);
  }
  if (options.world === "live" && scenario === linkedScenario.name) {
    const { linkedCommand } = await import("./command/workers-command.js");
    return finish(await linkedCommand(options), options.json);
  }
  if (options.world === "live") {
    const { liveCommand } = await import("./command/live-command.js");
    return liveCommand(options, scenario);
  }
  const { simCommand } = await import("./command/sim-command.js");
  const stop = stopOnInterrupt();
  const sim = await simCommand(options, scenario, stop);
  if (!options.bothWorlds || stop.aborted) return finish(sim, options.json);
  const redis = await simCommand({ ...options, seeds: redisClientSeeds }, "redis-clients", stop);
  const live = stop.aborted ? undefined : await protocols({ ...options, seeds: seedsPerCycle });
  const parts = live === undefined ? [sim, redis] : [sim, redis, live];
  const result = {
    code: Math.max(...parts.map(({ code }) => code)),
    summary: { ...sim.summary, redisClients: redis.summary, live: live?.summary },
    outcome: combineOutcomes(parts.map(({ outcome }) => outcome)),
  };
  return finish(result, options.json);
}

async function protocols(options: Options): Promise<CommandResult> {
  const { protocolsCommand } = await import("./command/protocols-command.js");
  return protocolsCommand(options);
}

type Listed = { readonly name: string; readonly summary: string };

function scenariosOf(world: World): readonly Listed[] {
  if (world === "sim") return simScenarios();
  return [...scenarios.filter(isLive), protocolScenario, linkedScenario, ...workerScenarios];
}

function listText(rows: readonly Listed[]): string {
  const width = Math.max(...rows.map(({ name }) => name.length));
  return rows.map(({ name, summary }) => `${name.padEnd(width)}  ${summary}\n`).join("");
}

/** Ctrl-C or SIGTERM ends the run and prints the results so far; a second one ends it at once. */
function stopOnInterrupt(): AbortSignal {
  const stop = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    process.on(signal, () => (stop.signal.aborted ? process.exit(130) : stop.abort()));
  }
  return stop.signal;
}

/** Prints what is wrong with an option or file. */
function reportUsageError(error: unknown): number {
  const isUsage = error instanceof UsageError || error instanceof HistoryFileError;
  if (!isUsage) throw error;
  process.stderr.write(`${error.message}\n`);
  if (error instanceof UsageError)
    process.stderr.write("npm run chaos -- --help lists all options\n");
  return 2;
}

const code = await main().catch(reportUsageError);
// Exit explicitly: Node may wait forever for a connection that a proxy has reset.
process.stdout.write("", () => process.exit(code));

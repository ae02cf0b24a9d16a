// Defines the `cachectl` command line: global options, all commands, and error reporting. Every
// failure becomes one line on stderr and an exit code.

import { createRequire } from "node:module";
import { Command, CommanderError, InvalidArgumentError } from "commander";
import { redactInput } from "../src/base/redaction.js";
import { endpointsProblem } from "../src/sdk/options.js";
import { addBench } from "./commands/bench.js";
import { addCluster } from "./commands/cluster.js";
import { addCompletion } from "./commands/completion.js";
import { addDrill } from "./commands/drill.js";
import { addHistory } from "./commands/history.js";
import { addHotKeys } from "./commands/hot-keys.js";
import { addImport } from "./commands/import.js";
import { addInvalidate } from "./commands/invalidate.js";
import { addItemVerbs } from "./commands/item.js";
import { addKeys } from "./commands/keys.js";
import { addLink } from "./commands/link.js";
import { addLosses } from "./commands/losses.js";
import { addMemory } from "./commands/memory.js";
import { addNamespace } from "./commands/namespace.js";
import { addNode } from "./commands/node.js";
import { addOperation } from "./commands/operation.js";
import { addOrigin } from "./commands/origin.js";
import { addPolicyVerbs } from "./commands/policy.js";
import { addProfile } from "./commands/profile.js";
import { addRaft } from "./commands/raft.js";
import { addRebalance } from "./commands/rebalance.js";
import { addRegion } from "./commands/region.js";
import { addReplay } from "./commands/replay.js";
import { addShard } from "./commands/shard.js";
import { addSize } from "./commands/size.js";
import { addStatus } from "./commands/status.js";
import { addUser } from "./commands/user.js";
import { addVersion } from "./commands/version.js";
import { addWorker } from "./commands/worker.js";
import { Context, type GlobalOptions } from "./context.js";
import { type ExitCode, exitCodes, toFailure, UsageError } from "./exit-code.js";
import { nextStep, withEquivalent } from "./hints.js";
import { coloursFor } from "./output/colour.js";
import { type OutputFormat, outputFormats, structuredText } from "./output/json.js";
import { escapingTerminal } from "./output/terminal-text.js";
import { malformedArgument, type Terminal } from "./terminal.js";
import { choiceOption, collect, durationOption, type RegisterVerb } from "./verb.js";

type ParsedGlobals = {
  readonly endpoints?: readonly string[];
  readonly endpointsOnly?: true;
  readonly output: OutputFormat;
  readonly json?: boolean;
  readonly timeout?: number;
  readonly namespace?: readonly string[];
  readonly proxy?: boolean;
  readonly profile?: string;
};

type AddCommands = (program: Command, register: RegisterVerb) => void;

/** The sections of `--help`, with the everyday commands first. */
const commandGroups: Readonly<Record<string, readonly AddCommands[]>> = {
  "Everyday commands": [addStatus, addItemVerbs, addKeys, addInvalidate, addNamespace],
  Troubleshooting: [addHistory, addLosses, addMemory, addHotKeys],
  "Cluster management": [addNode, addShard, addRebalance, addOperation, addRegion, addRaft],
  "Configuration and access": [addCluster, addPolicyVerbs, addUser, addProfile],
  Integrations: [addOrigin, addLink, addImport, addWorker],
  "Planning and testing": [addSize, addBench, addReplay, addDrill],
  "Other commands": [addVersion, addCompletion],
};

/**
 * Runs one command line.
 * @param args the arguments after `cachectl`
 */
export async function runCachectl(args: readonly string[], terminal: Terminal): Promise<ExitCode> {
  let code: ExitCode = exitCodes.ok;
  let failureCode: ExitCode = exitCodes.failed;
  const register: RegisterVerb = (command, verb, traits = {}) => {
    command.action(async () => {
      failureCode = traits.failureCode ?? failureCode;
      const globals = globalsOf(command.optsWithGlobals<ParsedGlobals>());
      if (globals.namespace !== undefined && !traits.namespace) {
        throw new UsageError(`--namespace has no effect on \`${pathOf(command)}\``);
      }
      await using context = new Context(terminal, globals);
      const call = { args: command.args, options: command.opts() as never };
      code = await context.untilInterrupted(verb(context, call));
    });
  };
  const program = makeProgram(terminal, register);
  try {
    checkUtf8(args, terminal);
    await program.parseAsync([...args], { from: "user" });
    return code;
  } catch (error) {
    const reported = reportFailure(
      withEquivalent(error, program),
      args,
      escapingTerminal(terminal),
    );
    return reported === exitCodes.failed ? failureCode : reported;
  }
}

/** Bytes that are not UTF-8 arrive as U+FFFD, so different keys would become equal. */
function checkUtf8(args: readonly string[], terminal: Terminal): void {
  const malformed = malformedArgument(args, terminal.commandLine?.());
  if (malformed === undefined) return;
  throw new UsageError(`argument "${malformed}" is not UTF-8 (\ufffd marks the invalid bytes)`);
}

/** Defines all commands. `register` receives each command's handler. */
export function makeProgram(terminal: Terminal, register: RegisterVerb): Command {
  const program = new Command("cachectl")
    .description("Inspect, administer and query a Holdfast cluster.")
    .version(packageVersion(), "-V, --version", "print the version and exit")
    .option("--endpoints <host:port,…>", "seed nodes (default 127.0.0.1:7401–7403)", endpoints)
    .option("--endpoints-only", "connect only to --endpoints, never to advertised addresses")
    .option("-o, --output <format>", "table, json or yaml", choiceOption(outputFormats), "table")
    .option("--json", "shorthand for -o json")
    .option(
      "--timeout <duration>",
      "timeout of each operation, such as 500ms or 10s (default 5s)",
      durationOption,
    )
    .option("--profile <name>", "connection profile to use (default: $HOLDFAST_PROFILE)")
    .option("--proxy", "connect through the proxy set in $http_proxy")
    .option("-n, --namespace <name>", "namespace for item commands (default `default`)", collect)
    .configureHelp({ showGlobalOptions: true })
    .configureOutput({
      writeOut: (text) => terminal.out(text),
      writeErr: (text) => terminal.err(text),
      // `reportFailure` reports every error once.
      outputError: () => {},
    })
    .exitOverride();
  for (const [heading, commands] of Object.entries(commandGroups)) {
    program.commandsGroup(`${heading}:`);
    for (const add of commands) add(program, register);
  }
  // An implicit `help` command would get a group of its own.
  program.helpCommand(true);
  return program;
}

/** The version of this installation. */
function packageVersion(): string {
  const manifest = createRequire(import.meta.url)("holdfast/package.json") as { version: string };
  return manifest.version;
}

function endpoints(text: string): readonly string[] {
  const list = text.split(",").map((part) => part.trim());
  const problem = endpointsProblem(list);
  if (problem === undefined) return list;
  throw new InvalidArgumentError(`${problem}.`);
}

function globalsOf(parsed: ParsedGlobals): GlobalOptions {
  return {
    endpoints: parsed.endpoints,
    endpointsOnly: parsed.endpointsOnly,
    output: parsed.json ? "json" : parsed.output,
    timeout: parsed.timeout,
    namespace: parsed.namespace?.at(-1),
    namespaces: parsed.namespace,
    proxy: parsed.proxy ?? false,
    profile: parsed.profile,
  };
}

function pathOf(command: Command): string {
  const parent = command.parent === null ? "" : `${pathOf(command.parent)} `;
  return `${parent}${command.name()}`;
}

/** Reports a failure: human-readable on stderr, machine-readable on stdout. */
function reportFailure(error: unknown, args: readonly string[], terminal: Terminal): ExitCode {
  if (error instanceof CommanderError && error.exitCode === 0) return exitCodes.ok;
  // The subcommand is missing, and commander has already printed the help to stderr.
  const printedHelp = error instanceof CommanderError && error.code === "commander.help";
  const failure = toFailure(printedHelp ? new UsageError("missing command") : error);
  const { red } = coloursFor(terminal.errIsTerminal, terminal.env);
  // Keys may contain an "@" too, so other failures hide only what looks like a URL.
  const argv = [...args, ...args.map((arg) => arg.replace(/^--[\w-]+=/, ""))];
  const secret = failure.code === "USAGE" ? argv : argv.filter((arg) => /:\/|\/\//.test(arg));
  const line = oneLine(redactInput(failure.message, secret));
  const code = failure.code === "USAGE" ? "" : ` [${failure.code}]`;
  const next = nextStep(failure);
  const advice = next ? `${line.endsWith("?") ? "" : ";"} ${next}` : "";
  if (!printedHelp) terminal.err(`cachectl: ${red(line)}${advice}${code}\n`);
  const format = outputFormats.find((one) => one !== "table" && requestsFormat(one, args));
  if (format !== undefined) {
    const { outcome } = failure;
    const shown = { error: { code: failure.code, outcome, message: line } };
    if (failure.code !== "OUTPUT")
      terminal.out(structuredText(shown, format, terminal.outIsTerminal));
  }
  return failure.exitCode;
}

function oneLine(message: string): string {
  return message
    .replace(/^error: /, "")
    .replace(/\s*\n\s*\(Did you mean (.*?)\?\)/, " (did you mean $1?)")
    .replace(/\s*\n\s*/g, " ")
    .trim();
}

/** Whether the command line asks for a format, even if it could not be parsed. */
function requestsFormat(format: OutputFormat, args: readonly string[]): boolean {
  return args.some((arg, index) => {
    if (["-o", "--output=", "--"].some((flag) => arg === flag + format)) return true;
    return arg === format && /^(?:-o|--output)$/.test(args[index - 1] ?? "");
  });
}

// `cachectl memory [move]`: reports memory usage and estimated hit ratios at other sizes, and moves
// memory between namespaces.

import type { Command } from "commander";
import { namedKey } from "../../src/model/key-name.js";
import type { MemoryContents, MemoryReport, PatternGroup } from "../../src/sdk/index.js";
import type { Context } from "../context.js";
import { type ExitCode, UsageError } from "../exit-code.js";
import { jsonBytes } from "../output/json.js";
import { memoryText } from "../output/memory-text.js";
import { bytesText } from "../output/table.js";
import { type RegisterVerb, sizeOption } from "../verb.js";

type MoveOptions = { from: string; to: string; size: number; dryRun?: boolean };

export function addMemory(program: Command, register: RegisterVerb): void {
  const memory = program
    .command("memory")
    .description("show memory usage and estimated hit ratios at other sizes")
    .option("--prefix <text>", "analyze only keys in --namespace with this prefix");
  register<{ prefix?: string }>(memory, (context, call) => show(context, call.options.prefix), {
    namespace: true,
  });
  const move = memory
    .command("move")
    .description("move part of one namespace's max_bytes to another")
    .requiredOption("--size <size>", "amount to move, such as 200mb", sizeOption)
    .requiredOption("--from <namespace>", "namespace to shrink")
    .requiredOption("--to <namespace>", "namespace to grow")
    .option("--dry-run", "validate without applying");
  register<MoveOptions>(move, (context, call) => moveMemory(context, call.options));
}

async function show(context: Context, prefix: string | undefined): Promise<ExitCode> {
  const { timeout: timeoutMs } = context.options;
  const namespace = prefix === undefined ? context.options.namespace : context.namespace;
  const report = await context.query("memory samples", (admin, options) =>
    admin.memory.report({ ...options, namespace, prefix: prefix && namedKey(prefix), timeoutMs }),
  );
  return context.emit(reportRecord(report), () => {
    const text = memoryText(report, { isSingle: namespace !== undefined, prefix });
    if (report.silentNodes.length === 0) return text;
    const missing = `No response from ${report.silentNodes.join(", ")}; their shards are omitted.`;
    return `${context.colours.red(missing)}\n\n${text}`;
  });
}

async function moveMemory(context: Context, options: MoveOptions): Promise<ExitCode> {
  const { from, to, size: bytes, dryRun = false } = options;
  if (bytes < 1024) throw new UsageError(`--size must be at least 1kb, got ${bytes} bytes`);
  const work = context.client.admin.memory.move({ from, to, bytes }, { dryRun });
  const { index } = await context.change(`moving memory from ${from} to ${to}`, work);
  return context.emit({ from, to, bytes, dryRun, index }, () => {
    return `${dryRun ? "would move" : "moved"} ${bytesText(bytes)} from ${from} to ${to}`;
  });
}

/** The machine-readable report, with keys and patterns as text or base64. */
function reportRecord(report: MemoryReport) {
  const namespaces = report.namespaces.map(({ contents, ...namespace }) => {
    return { ...namespace, contents: contents === undefined ? null : contentsRecord(contents) };
  });
  return { ...report, namespaces };
}

function contentsRecord(contents: MemoryContents) {
  const groupRecord = (group: PatternGroup) => {
    const { value, encoding } = jsonBytes(group.pattern);
    return { ...group, pattern: value, encoding };
  };
  return {
    ...contents,
    prefixes: contents.prefixes.map(groupRecord),
    tags: contents.tags.map(groupRecord),
    largest: contents.largest.map((item) => {
      const { value, encoding } = jsonBytes(item.key);
      return { ...item, key: value, encoding };
    }),
  };
}

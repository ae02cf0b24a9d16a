// `cachectl hotkeys`: lists the keys that account for a large share of their node's load.

import { type Command, Option } from "commander";
import { limits } from "../../src/model/limits.js";
import type { HotKeyView, NamespaceView } from "../../src/sdk/index.js";
import type { Context } from "../context.js";
import type { ExitCode } from "../exit-code.js";
import { jsonBytes } from "../output/json.js";
import { keyText } from "../output/key-text.js";
import { durationText, sizeText, table } from "../output/table.js";
import type { RegisterVerb } from "../verb.js";

/** The refresh interval of --watch. Nodes measure once a second. */
const pollMs = 1000;

export function addHotKeys(program: Command, register: RegisterVerb): void {
  const hotKeys = program
    .command("hotkeys")
    .description("list keys that dominate a node's load, hottest first")
    .option("--watch", "refresh every second until Ctrl-C; JSON output is one line per refresh")
    .addOption(new Option("-w").implies({ watch: true }).hideHelp());
  register<{ watch?: boolean }>(hotKeys, async (context, call) => {
    if (call.options.watch !== true) return show(context);
    let stop = (): void => undefined;
    const stopped = new Promise<"stopped">((resolve) => {
      stop = () => resolve("stopped");
    });
    return context.stoppable(stop, watch(context, stopped));
  });
}

async function watch(context: Context, stopped: Promise<"stopped">): Promise<ExitCode> {
  for (;;) {
    const code = await show(context);
    let timer: NodeJS.Timeout | undefined;
    const next = new Promise<"next">((resolve) => {
      timer = setTimeout(() => resolve("next"), pollMs);
    });
    const outcome = await Promise.race([next, stopped]);
    clearTimeout(timer);
    if (outcome === "stopped") return code;
  }
}

async function show(context: Context): Promise<ExitCode> {
  const report = await context.query("hot keys", (admin, options) => admin.hotKeys(options));
  const { keys, silentNodes } = report;
  const value = { keys: keys.map((hotKey) => ({ ...hotKey, ...keyFields(hotKey) })), silentNodes };
  const needsSettings = keys.length > 0 && context.options.output === "table";
  // The settings only explain the report, so it does not fail for lack of them.
  const namespaces = needsSettings ? await context.client.admin.namespaces().catch(() => []) : [];
  const needsBusiest = keys.length === 0 && context.options.output === "table";
  const busiest = needsBusiest ? await context.client.admin.busiestKeys().catch(() => []) : [];
  return context.emit(value, () => {
    const shown = keys.length === 0 ? noHotKeysText(busiest) : hotKeysTable(keys, namespaces);
    if (silentNodes.length === 0) return shown;
    const missing = `No response from ${silentNodes.join(", ")}; their hot keys are not shown.`;
    return `${context.colours.red(missing)}\n\n${shown}`;
  });
}

function noHotKeysText(busiest: readonly HotKeyView[]): string {
  const threshold = `${limits.hotKeyPct} % of its node's capacity`;
  const text = `no hot keys: none reaches the threshold of ${threshold}`;
  if (busiest.length === 0) return text;
  const columns = [
    ...["BUSIEST KEYS", "NAMESPACE", "NODE"].map((head) => ({ head })),
    ...["NODE LOAD", "READS/S", "WRITES/S"].map((head) => ({ head, align: "right" }) as const),
  ];
  const rows = busiest.slice(0, limits.busiestKeysShown).map((one) => {
    const load = `${(100 * one.weight).toFixed(1)} %`;
    return [keyText(one.key), one.namespace, one.node, load, one.reads, one.writes];
  });
  return `${text}\n\n${table(columns, rows)}`;
}

function keyFields({ key }: HotKeyView) {
  const { value, encoding } = jsonBytes(key);
  return { key: value, encoding };
}

function hotKeysTable(keys: readonly HotKeyView[], namespaces: readonly NamespaceView[]): string {
  const right = (head: string) => ({ head, align: "right" }) as const;
  return table(
    [
      { head: "KEY" },
      { head: "NAMESPACE" },
      { head: "NODE" },
      ...["SHARD", "NODE LOAD", "READS/S", "NEAR/S", "WRITES/S", "BYTES/S", "HOT FOR"].map(right),
      { head: "MITIGATION" },
    ],
    keys.map((hotKey) => [
      keyText(hotKey.key),
      hotKey.namespace,
      hotKey.node,
      hotKey.shard,
      `${Math.round(100 * hotKey.weight)} %`,
      hotKey.reads,
      hotKey.nearReads,
      hotKey.writes,
      sizeText(hotKey.bytes),
      durationText(hotKey.sinceMs),
      mitigationText(
        hotKey,
        keys,
        namespaces.find(({ name }) => name === hotKey.namespace),
      ),
    ]),
  );
}

/** Claims only what the report shows: `keptNear` merely permits a near cache. */
export function mitigationText(
  hotKey: HotKeyView,
  all: readonly HotKeyView[],
  namespace: Pick<NamespaceView, "config" | "readModeWaits"> | undefined,
): string {
  const rows = all.filter(
    (one) => one.namespace === hotKey.namespace && Buffer.compare(one.key, hotKey.key) === 0,
  );
  if (rows.some(({ nearReads }) => nearReads > 0)) return "near cache";
  const readers = rows.filter(({ reads }) => reads > 0).length;
  if (readers > 1) return `reads spread over ${readers} nodes`;
  if (hotKey.writes > hotKey.reads) return "none: writes need the primary; split the key";
  if (namespace === undefined) return "none observed";
  const mode = namespace.readModeWaits ? "linearizable" : namespace.config.readMode;
  return mode === "linearizable" || mode === "session"
    ? `none: read_mode is ${mode}; set read_mode=bounded to spread reads`
    : "none observed; use the SDK, or connect Redis clients to the proxy ports of several nodes";
}

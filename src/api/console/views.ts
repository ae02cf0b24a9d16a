// Builds the console's views (cluster, shards, traffic, namespaces, operations, losses, hot keys)
// from the node's knowledge of the cluster.

import type {
  ControlState,
  HistoryRow,
  LossRecord,
} from "../../core/control/state/control-state.js";
import { reportedKind } from "../../core/control/state/history.js";
import { healthOf } from "../../model/cluster-health.js";
import { shortKeyName } from "../../model/key-name.js";
import { limits } from "../../model/limits.js";
import { shownSettingRows } from "../../model/namespace-config.js";
import { configTexts } from "../../model/namespace-schema.js";
import { sameMember } from "../../model/shard-map.js";
import type { StatusReport } from "../../service/admin/admin-service.js";
import type { WatchedState } from "../../service/admin/cluster-watch.js";
import { healthFacts } from "../../service/admin/health-facts.js";
import type { HotKeyReport } from "../../service/admin/hot-key-reports.js";
import { timedLosses } from "../../service/health/recorded-losses.js";
import type { ClusterTraffic, TrafficPoint } from "../../service/traffic/cluster-traffic.js";
import { slotMs, slotsMax } from "../../service/traffic/traffic-history.js";
import { operationMessages } from "../grpc/admin/operation-messages.js";
import { eventText, shardsText } from "./event-text.js";
import type {
  ClusterView,
  EventView,
  HotKeyView,
  LossView,
  NamespaceView,
  OperationView,
  SettingView,
  ShardView,
  TrafficRow,
  TrafficView,
} from "./view.js";
import type { Viewer } from "./viewer.js";

/** The maximum number of recent history events on a page. */
const eventsMax = 300;
/** The maximum operations on a page; a rebalance may have thousands of moves. */
const operationsMax = 100;
/** A node begins its traffic history up to this long before it registers. */
const startupMs = 120_000;

/** @param urlOf returns a node's console URL */
export function clusterView(
  status: StatusReport,
  { seesAll }: Viewer,
  urlOf: (node: { readonly address: string; readonly httpAddress: string }) => string,
): ClusterView {
  const { state, reports, leader } = status;
  const members = [...state.nodes.values()].filter((node) => node.state !== "GONE");
  const facts = healthFacts({ ...status, polled: status });
  // Warnings name namespaces and tokens.
  const { isHealthy, problems } = healthOf(seesAll ? facts : { ...facts, warnings: [] });
  return {
    name: state.clusterId ?? "",
    isWell: isHealthy,
    problems: problems.map((problem) => problemText(problem, state.nodes)),
    copies: state.settings.copies,
    version: state.clusterVersion,
    nodes: members.map((node) => ({
      id: node.id,
      region: node.region,
      zone: node.zone,
      state: node.state,
      answers: reports.has(node.id),
      leads: node.id === leader,
      url: urlOf(node),
      memoryBytes: node.memoryBytes,
      usedBytes: reports.get(node.id)?.bytesUsed ?? null,
    })),
  };
}

/** Formats a problem as a sentence. A leading node name keeps its case. */
export function problemText(problem: string, nodes: ReadonlyMap<string, unknown>): string {
  const [first = ""] = /^[^ ,]*/.exec(problem) ?? [];
  if (nodes.has(first)) return `${problem}.`;
  return `${problem.charAt(0).toUpperCase()}${problem.slice(1)}.`;
}

export function shardViews({ state, serving }: StatusReport): ShardView[] {
  return state.shards.map(({ id, slots, primary, backups, joining, inSync, followers }) => {
    const isInSync = (one: (typeof backups)[number]) =>
      inSync.some((each) => sameMember(each, one));
    return {
      id,
      lo: slots.lo,
      hi: slots.hi,
      primary: primary?.node ?? null,
      copies: backups.filter(isInSync).map(({ node }) => node),
      joining: [...backups.filter((one) => !isInSync(one)), ...joining].map(({ node }) => node),
      followers: followers?.map(({ node }) => node),
      serves: serving.has(id),
    };
  });
}

/** @param wall the wall clock in milliseconds */
export function trafficView(
  { traffic, status }: Pick<WatchedState, "traffic"> & { readonly status: StatusReport },
  { revision, wall }: { readonly revision: number; readonly wall: number },
  isVisible: (namespace: string) => boolean,
): TrafficView {
  const slots = traffic.changedSince(revision, isVisible).map(({ at, all, rows }) => ({
    at,
    rows: [rowOf("", all), ...[...rows].map(([name, point]) => rowOf(name, point))],
  }));
  const time = { slotMs, present: Math.floor(wall / slotMs), passedMs: wall % slotMs };
  return { ...time, slots, missingNodes: nodesWithoutHistory(traffic, status, wall) };
}

/** A node keeps its history in memory, so it is missing while it is down and after a restart. */
function nodesWithoutHistory(
  traffic: ClusterTraffic,
  { state, reports }: StatusReport,
  wall: number,
): string[] {
  const recent = state.history.filter(({ time }) => time > wall - slotsMax * slotMs);
  const lastTimes = (...kinds: string[]) =>
    new Map(recent.filter(({ kind }) => kinds.includes(kind)).map((one) => [one.from, one.time]));
  const [departures, restarts] = [lastTimes("fence", "leave"), lastTimes("register")];
  return [...state.nodes.values()]
    .filter(({ id, state }) => {
      const firstSlot = traffic.firstSlot(id);
      if (firstSlot === undefined) {
        const isAbsent = state === "FENCED" || state === "GONE";
        return !reports.has(id) && (!isAbsent || departures.has(id));
      }
      return (restarts.get(id) ?? Number.POSITIVE_INFINITY) < firstSlot * slotMs + startupMs;
    })
    .map(({ id }) => id);
}

function rowOf(namespace: string, point: TrafficPoint): TrafficRow {
  const { requests, failures, p50, p99, hits, misses, items, bytes } = point;
  const times = [roundLatency(p50), roundLatency(p99)] as const;
  const row = [namespace, requests, failures, ...times, hits, misses, items, bytes] as const;
  return failures > 0 ? [...row, point.failureCode] : row;
}

/** Rounds to three significant digits, which suffices for a chart. */
function roundLatency(value: number | null): number | null {
  return value === null ? null : Number(value.toPrecision(3));
}

export function namespaceViews({ namespaces }: ControlState, viewer: Viewer): NamespaceView[] {
  return [...namespaces.values()].map(({ name, version, config }) => ({
    name,
    version,
    maxBytes: config.maxBytes,
    config: configTexts(config),
    mayChange: viewer.mayChange(name),
    mayRead: viewer.canRead(name),
    mayWrite: viewer.canWrite(name),
  }));
}

export const settingViews: readonly SettingView[] = shownSettingRows.map(([, setting]) => {
  const { name, help, kind } = setting;
  const words = kind === "choice" ? setting.allowed : kind === "toggle" ? ["true", "false"] : [];
  return { name, help, words };
});

export function operationViews({ reports }: WatchedState, state: ControlState): OperationView[] {
  if (state.inProgress.size === 0) return [];
  const all = operationMessages({ ids: [], ended: false }, state, reports);
  return all.slice(0, operationsMax).map(({ id, kind, shard, from, to, node, step, progress }) => {
    const titles: Readonly<Record<string, string>> = {
      "hand-over": `Failing over shard ${shard} to ${to?.node}`,
      move: `Moving shard ${shard} from ${from?.node} to ${to?.node}`,
      split: `Splitting shard ${shard}`,
      merge: `Merging shard ${shard} with its neighbour`,
      drain: `Draining ${node}`,
      rebalance: "Rebalancing",
    };
    const isComposite = kind === "drain" || kind === "rebalance";
    const { moves, movesTotal, bytes, bytesTotal } = progress ?? {};
    const [done, total] = isComposite
      ? [moves ?? 0, movesTotal ?? 0]
      : [bytes ?? 0, bytesTotal ?? 0];
    return {
      id: id ?? 0,
      title: titles[kind ?? ""] ?? `${kind}`,
      step: step ?? "",
      progress: total > 0 ? done / total : null,
      detail: isComposite ? `${done} of ${total} shards moved` : "",
    };
  });
}

export function eventViews(history: readonly HistoryRow[]): EventView[] {
  return history.slice(-eventsMax).map((row) => {
    const text = eventText({ ...row, kind: reportedKind(row) });
    return { index: row.index, time: row.time, by: row.by ?? "", ...text };
  });
}

export function lossViews(state: ControlState, canSee: (namespace: string) => boolean): LossView[] {
  const groups = new Map<string, LossRecord[]>();
  for (const record of timedLosses(state)) {
    const staleIn = record.staleIn?.filter((name) => canSee(name));
    if (staleIn?.length === 0) continue;
    const loss = staleIn === undefined ? record : { ...record, staleIn };
    const key =
      loss.lostCount === "unknown" ? `${loss.toEpoch} ${lossText(loss)}` : `#${groups.size}`;
    groups.set(`${key}`, [...(groups.get(`${key}`) ?? []), loss]);
  }
  return [...groups.values()].flatMap((group) => {
    const [first] = group;
    if (first === undefined) return [];
    return {
      shards: shardsText(group.map(({ shard }) => shard)),
      time: first.time ?? null,
      lost: first.lostCount === "unknown" ? null : first.lostCount,
      text: lossText(first),
    };
  });
}

const durableTexts = {
  closed: "No replica survived. Caches started empty; durable namespaces awaited recovery.",
  exact: "Durable namespaces were recovered without loss; other namespaces started empty.",
  lossy: "Durable namespaces may lack recent writes, and deleted items may be back.",
  lost: "No node had the data of the durable namespaces, so they restarted empty.",
};

function lossText(loss: LossRecord): string {
  const { clean, lostCount, from, keptThrough, staleIn, durable, isUnconfirmed } = loss;
  if (isUnconfirmed) return "Durable namespaces were recovered from one journal, unconfirmed.";
  if (durable !== undefined) return durableTexts[durable];
  if (loss.deletedOn !== undefined) {
    return `${loss.deletedOn} deleted an old checkpoint with items of: ${staleIn?.join(", ")}.`;
  }
  if (staleIn !== undefined) {
    return `A long outage left ${lostCount} items stale in namespaces: ${staleIn.join(", ")}.`;
  }
  if (loss.standby !== undefined) {
    return "A standby took over. It dropped recent changes, and unevictable locks and queues.";
  }
  const owner = from === undefined ? "the former primary" : `former primary ${from.node}`;
  if (clean) return "No writes were lost: the new primary was fully in sync.";
  if (keptThrough === 0)
    return "All items were lost: no replica survived; the shard started empty.";
  if (lostCount === "unknown") {
    const later = `The count is known only if it rejoins with its data intact.`;
    return `Recent writes that ${owner} had not replicated may be lost. ${later}`;
  }
  if (lostCount === 0) return `No writes were lost: ${owner} had replicated all of them.`;
  const what = lostCount === 1 ? "One write" : `${lostCount} writes`;
  return `${what} that ${owner} had not replicated ${lostCount === 1 ? "was" : "were"} lost.`;
}

/** The hot keys, or if there are none the busiest, as in `cachectl hotkeys`. */
export function hotKeyViews(
  { hotKeys, busiestKeys }: WatchedState,
  { canRead }: Viewer,
): HotKeyView[] {
  const isReadable = ({ namespace }: HotKeyReport): boolean => canRead(namespace);
  const hot = hotKeys.filter(isReadable);
  if (hot.length > 0) return hot.map((one) => hotKeyView(one, true));
  const busiest = busiestKeys.filter(isReadable).slice(0, limits.busiestKeysShown);
  return busiest.map((one) => hotKeyView(one, false));
}

function hotKeyView(one: HotKeyReport, isHot: boolean): HotKeyView {
  const { namespace, shard, node, reads, nearReads, writes } = one;
  const rates = { reads, nearReads, writes, isKeptNear: one.keptNear, isHot };
  return {
    namespace,
    shard,
    node,
    key: keyText(one.key),
    weight: one.weightPermille / 1000,
    ...rates,
  };
}

/** @param length the length of the whole key, if `key` is only its beginning */
export function keyText(key: Uint8Array, length?: number): string {
  return shortKeyName(key, 200, length);
}

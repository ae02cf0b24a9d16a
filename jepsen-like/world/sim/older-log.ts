// The Raft stores of a cluster that an older release has stopped, below the oldest supported
// cluster version. Its shards have no checkpoints, so they begin with a cold start.

import { emptyBytes } from "../../../src/base/bytes.js";
import {
  decodeLoggedCommand,
  encodeControlState,
  encodeLoggedCommand,
  versionNeeded,
} from "../../../src/core/control/codec.js";
import { applyCommand } from "../../../src/core/control/commands/apply.js";
import type { Command } from "../../../src/core/control/commands/command.js";
import { initialControlState } from "../../../src/core/control/state/control-state.js";
import { memberOf } from "../../../src/core/control/state/registry.js";
import type { LogEntry } from "../../../src/core/raft/log-entry.js";
import { encodeMembership, type GroupMember } from "../../../src/core/raft/membership.js";
import {
  encodeEntry,
  encodeHardState,
  encodeSnapshot,
} from "../../../src/core/raft/record-codec.js";
import { makeSnapshot } from "../../../src/core/raft/snapshot.js";
import { initialBatch } from "../../../src/driver/raft/initial-batches.js";
import { clusterId, logIndex, type NodeId, term } from "../../../src/model/ids.js";
import { newNamespaceConfigAt } from "../../../src/model/namespace-config.js";
import type { Settings } from "../../../src/model/settings.js";
import { expectationOf } from "../../../src/model/shard-map.js";
import type { StoreBatch } from "../../../src/ports/log-store.js";

export type OlderLog = {
  readonly version: number;
  /** Whether a snapshot has replaced the committed entries. */
  readonly isCompacted?: boolean;
  /** How many of the first nodes have stored no commit index, and so start with no state. */
  readonly unawareNodes?: number;
  /**
   * The commands that only the first voter has appended. The second one then has an entry of a
   * later term in their place, so the next election decides whether they take effect.
   */
  readonly tail?: readonly TailCommand[];
};

/** `raise` is an upgrade to version 10 that the previous release had begun. */
export type TailCommand = "register" | "namespace" | "raise";

type OlderCluster = {
  readonly log: OlderLog;
  readonly settings: Settings;
  readonly shardCount: number;
  readonly voters: readonly GroupMember[];
  readonly nodes: readonly (GroupMember & { readonly region: string })[];
};

export type OlderStores = {
  readonly batches: ReadonlyMap<NodeId, StoreBatch>;
  /** The position of the snapshot, if there is one. */
  readonly snapshot: { readonly lastIndex: number; readonly lastTerm: number } | undefined;
};

/** No entry of an older log has a later term. */
export const olderTermMax = 3;
export const olderClusterId = clusterId("older-cluster");
/** A namespace that every older log creates. */
export const olderNamespace = "before-migration";

/** The first version at which a cluster could start; earlier ones rose from 1, one at a time. */
const directStartSince = 5;

export function olderStores(cluster: OlderCluster): OlderStores {
  const { log, voters, nodes } = cluster;
  const membership = {
    voters,
    learners: nodes.slice(voters.length).map(({ id, storeId }) => ({ id, storeId })),
  };
  const writer = new LogWriter();
  writeHistory(writer, cluster, encodeMembership(membership));
  const committed = [...writer.entries];
  const position = { lastIndex: logIndex(committed.length), lastTerm: term(1) };
  const state = encodeControlState(writer.state);
  const base = log.isCompacted
    ? { snapshot: encodeSnapshot(makeSnapshot({ ...position, membership, state })) }
    : initialBatch(voters);
  const tails = tailsOf(writer, cluster);
  const batches = nodes.map(({ id }, at) => {
    const tail = tails[at] ?? [];
    const entries = log.isCompacted ? tail : [...committed, ...tail];
    const commands = entries.filter(({ kind }) => kind === "command");
    const hardState = encodeHardState({
      term: term(olderTermMax),
      votedFor: undefined,
      commitIndex: logIndex(
        at < (log.unawareNodes ?? 0) && !log.isCompacted ? 0 : committed.length,
      ),
      lastDurableIndex: logIndex(committed.length + tail.length),
    });
    const batch: StoreBatch = {
      ...base,
      version: Math.max(log.version, ...commands.map(({ data }) => versionNeeded(data))),
      hardState,
      entries: entries.map((entry) => ({ index: entry.index, bytes: encodeEntry(entry) })),
    };
    return [id, batch] as const;
  });
  return { batches: new Map(batches), snapshot: log.isCompacted ? position : undefined };
}

function writeHistory(writer: LogWriter, cluster: OlderCluster, membership: Uint8Array): void {
  const { log, settings, shardCount, voters, nodes } = cluster;
  writer.append("noop", emptyBytes);
  const first = log.version >= directStartSince && { version: log.version };
  // As in other simulated clusters, operators choose the voters.
  const stored = { ...settings, autoVoters: false };
  const clusterId = olderClusterId;
  writer.apply({ kind: "bootstrap", clusterId, settings: stored, shardCount, ...first });
  for (const node of nodes) writer.apply(registration(node, "first"));
  if (nodes.length > voters.length) writer.append("membership", membership);
  const members = [...writer.state.nodes.values()].map(memberOf);
  const items = writer.state.shards.flatMap((shard) => {
    const to = members[shard.id % members.length];
    return to === undefined ? [] : { expect: expectationOf(shard), to, cold: true, keptThrough: 0 };
  });
  writer.apply({ kind: "failover", fence: undefined, items, reason: "first start" });
  writer.apply(namespaceCreation(olderNamespace, writer));
  for (let to = writer.state.clusterVersion + 1; to <= log.version; to++) {
    writer.apply({ kind: "raise-version", to, reason: "every node supports it" });
  }
}

/** The uncommitted entries of the first two voters. */
function tailsOf(writer: LogWriter, { log, voters, nodes }: OlderCluster): LogEntry[][] {
  const [leader] = nodes;
  if (log.tail === undefined || leader === undefined) return [];
  const committed = writer.entries.length;
  for (const [at, name] of log.tail.entries()) {
    if (name === "register") writer.apply(registration(leader, `tail-${at}`));
    else if (name === "namespace") writer.apply(namespaceCreation(`tail-${at}`, writer));
    else writer.apply({ kind: "raise-version", to: 10, reason: "every node supports it" });
  }
  const tail = writer.entries.slice(committed);
  if (voters.length < 3) return [tail];
  return [
    tail,
    [{ index: logIndex(committed + 1), term: term(2), kind: "noop", data: emptyBytes }],
  ];
}

function registration(
  { id, storeId, region }: OlderCluster["nodes"][number],
  boot: string,
): Command {
  const addresses = { address: `${id}:7401`, httpAddress: `${id}:7501` };
  const machine = { region, zone: id, memoryBytes: 1024 ** 3 };
  return { kind: "register", node: id, storeId, bootId: `${id}-${boot}`, ...addresses, ...machine };
}

function namespaceCreation(name: string, { state }: LogWriter): Command {
  const config = { ...newNamespaceConfigAt(state.clusterVersion), maxBytes: 64 * 1024 };
  return { kind: "create-namespace", name, config };
}

/** The log of the first term's leader. */
class LogWriter {
  readonly entries: LogEntry[] = [];
  state = initialControlState;

  append(kind: LogEntry["kind"], data: Uint8Array): void {
    this.entries.push({ index: logIndex(this.entries.length + 1), term: term(1), kind, data });
  }

  /** Applies the decoded command, which lacks the fields of later versions. */
  apply(command: Command): void {
    const logged = { requestId: undefined, basisIndex: this.entries.length, at: 0, command };
    const data = encodeLoggedCommand(logged, this.state.clusterVersion);
    this.append("command", data);
    const { state, result } = applyCommand(
      this.state,
      this.entries.length,
      decodeLoggedCommand(data),
    );
    if (!result.ok) throw new Error(`${command.kind} in an older log: ${result.message}`);
    this.state = state;
  }
}

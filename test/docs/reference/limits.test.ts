// Generates docs/reference/limits.md: the limits of src/model/limits.ts that a user can reach.
import { it } from "vitest";
import { limits } from "../../../src/model/limits.js";
import { expectSection, table } from "../generated.js";

function count(value: number): string {
  return String(value).replace(/\B(?=(?:\d{3})+$)/g, ",");
}

/** Formats a value in the largest unit that divides it, so that nothing is rounded. */
function exactFormatter(units: Readonly<Record<string, number>>): (value: number) => string {
  return (value) => {
    const unit = Object.entries(units).find(([, size]) => value % size === 0);
    if (unit === undefined) throw new Error(`no unit divides ${value}`);
    return `${count(value / unit[1])} ${unit[0]}`;
  };
}

const size = exactFormatter({ MiB: 2 ** 20, KiB: 2 ** 10, bytes: 1 });
const time = exactFormatter({ days: 86_400_000, min: 60_000, s: 1000, ms: 1 });

const sections: Readonly<Record<string, readonly (readonly [string, string])[]>> = {
  "Keys and values": [
    ["Key size", size(limits.keyBytesMax)],
    ["Value size", size(limits.valueBytesMax)],
    ["Tags per item", count(limits.tagsPerItemMax)],
    ["Tag size", size(limits.tagBytesMax)],
    ["TTL", time(limits.ttlMsMax)],
  ],
  Requests: [
    ["gRPC message size", size(limits.messageBytesMax)],
    ["Items per `Batch`", count(limits.batchItemsMax)],
    ["Keys or tags per `Invalidate`", count(limits.invalidateTargetsMax)],
    ["Keys per `Scan` page", count(limits.scanKeysMax)],
    ["Operations in flight per stream", count(limits.sessionOperationsMax)],
    ["Large writes in flight per stream, before it is paused", size(limits.sessionLargeBytesMax)],
    ["Characters of a client ID", count(limits.clientIdMax)],
    ["Timeout of a request without a deadline", time(limits.defaultDeadlineMs)],
    ["Wait for a primary, before `NO_PRIMARY`", time(limits.ownerWaitMs)],
    ["The same for `getOrLoad` and Redis clients", time(limits.longOwnerWaitMs)],
    [
      "The same for Redis clients, in a namespace with unevictable items, during a failover",
      `${limits.ownerWaitLeases} leases, from ${time(limits.longOwnerWaitMs)} ` +
        `to ${time(limits.longDeadlineMs)}`,
    ],
    ["The same for unary gRPC calls, within their deadline", time(limits.failoverWaitMs)],
    ["Wait of a large write for a saturated link", "Half its timeout"],
    ["The same for Redis and HTTP commands", time(limits.longDeadlineMs)],
    ["The same for `SET` if over 128 connections wait", time(limits.defaultDeadlineMs)],
    ["Requests waiting for a primary, per node", count(limits.parkedRequestsMax)],
    ["Total size of their values", size(limits.parkedBytesMax)],
    ["Retry deduplication after a write", time(limits.clientSessionMs)],
    ["Unacknowledged results, per client and shard", count(limits.dedupeRowsPerClientMax)],
    ["Memory for them, in all primaries of a node", size(limits.dedupeBytesMax)],
    ["Clients with retry deduplication, per shard", count(limits.dedupeClientsMax)],
    ["Buffers of all clients, per node", size(limits.clientBuffersBytesMax)],
  ],
  "Redis protocol": [
    ["Connections per node; fewer with a low open-file limit", count(limits.respClientsMax)],
    ["Arguments per command", count(limits.respArgsMax)],
    ["Request size", size(limits.respRequestBytesMax)],
    ["Inline command size", size(limits.respLineBytesMax)],
    ["Lua script size", size(limits.respScriptBytesMax)],
    ["Commands queued by `MULTI`", count(limits.respQueuedCommandsMax)],
    ["Keys of a transaction that is isolated across slots", count(limits.transactionHoldsMax)],
    ["Keys that all such transactions may hold, per node", count(limits.keyHoldsMax)],
    ["Keys of one slot changed by a command or transaction", count(limits.commandChangesMax)],
    ["The same for a script", count(limits.longStepChangesMax)],
    ["Keys and values written per atomic operation", size(limits.longStepBytesMax)],
    ["Reply size of an atomic operation", size(limits.respLongReplyBytesMax)],
    ["Reply size of an `MGET` of several slots", size(limits.respSpreadReplyBytesMax)],
    ["Reply size that a new primary can replay after a failover", size(limits.stepResultBytesMax)],
    [
      "The same with `eviction=none` or `volatile-*`",
      size(limits.unevictableResultBytesMax - limits.stepResultBytesMax),
    ],
    ["Unread output per client, before it is disconnected", size(limits.respUnreadBytesMax)],
  ],
  "Loads, origins and locks": [
    ["Load lease", time(limits.loadLeaseMsMax)],
    ["Wait for another caller's load, per request", time(limits.loadWaitMsMax)],
    ["Duration of a load whose value has tags", time(limits.loadMsMax)],
    ["Concurrent loads per shard", count(limits.loadLeasesPerShardMax)],
    ["Callers waiting for a load, per key", count(limits.loadWaitersPerKeyMax)],
    ["Callers waiting for a load, per node", count(limits.loadWaitersPerNodeMax)],
    ["Unflushed write-behind items, per namespace and shard", count(limits.dirtyItemsMax)],
    ["Invalidation subscribers, such as near caches, per node", count(limits.subscriptionsMax)],
    ["Waiters per lock", count(limits.lockWaitersMax)],
    ["Events per period of a rate limit", count(limits.limitMax)],
  ],
  Cluster: [
    ["Nodes, not counting removed ones", count(limits.nodesMax)],
    ["Shards", count(limits.shardsMax)],
    ["Namespaces", count(limits.namespacesMax)],
    ["Characters of a namespace name", count(limits.namespaceNameMax)],
    ["Users", count(limits.usersMax)],
    ["Tokens per user", count(limits.tokensPerUserMax)],
    ["Role grants per user", count(limits.grantsPerUserMax)],
    ["Moves per rebalance", count(limits.movesPerRebalanceMax)],
    ["Events in `cachectl history`", count(limits.historyRowsMax)],
    ["Records in `cachectl losses`", count(limits.lossRowsMax)],
    ["Notes for standbys, per node; about 150,000 short keys", size(limits.noteBytesMax)],
    ["Open console pages per node", count(limits.consolePagesMax)],
  ],
};

it("states the limits with the values in the code", () => {
  const parts = Object.entries(sections).map(([title, rows]) => {
    return `## ${title}\n\n${table(["Limit", "Maximum"], rows)}`;
  });
  expectSection("docs/reference/limits.md", "limits", parts.join("\n"));
});

// The permission that each gRPC method requires (RBAC), and the filters that hide other namespaces
// in its response. A node refuses to start if a method has no rule.

import type { Action, AllowedNamespaces, Permission } from "../../model/access.js";
import { CacheError } from "../../model/cache-error.js";
import {
  type MemoryReport,
  redactedReport,
  visibleReport,
} from "../../model/statistics/memory-report.js";

/** The access that a caller needs for one request. */
type Requirement = {
  readonly action: Action;
  readonly namespace?: string;
  /** Further namespaces that need the same permission. */
  readonly others?: readonly string[] | undefined;
};

export type AccessRule = Permission & {
  /**
   * The access that a request requires, if it depends on its fields. `each part`: the handler of a
   * stream or batch checks its messages or items. Default: the declared action, on the cluster.
   */
  readonly requirement?: ((request: never) => Requirement) | "each part";
  /** Filters out the namespaces that the caller may not see. */
  readonly filter?: (response: never, visible: AllowedNamespaces) => unknown;
  /** Filters responses that reveal items, which require read permission. */
  readonly filterItems?: (response: never, read: AllowedNamespaces) => unknown;
  /** Tells the caller which of the listed namespaces it may not invalidate. */
  readonly markUnwritable?: (response: never, writable: AllowedNamespaces) => unknown;
};

type Named = { readonly name: string };
type Namespaced = { readonly namespace: string };

const publicRule: AccessRule = { scope: "node", action: "none" };
const cluster = (action: Action): AccessRule => ({ scope: "cluster", action });
const itemRule = (action: Action): AccessRule => ({
  scope: "namespace",
  action,
  requirement: ({ namespace }: Namespaced) => ({ action, namespace }),
});
const settingsRule = (action: Action): AccessRule => ({
  scope: "namespace",
  action,
  requirement: ({ name }: Named) => ({ action, namespace: name }),
});
/** @param action the minimum permission for any part */
const perMessage = (action: Action): AccessRule => ({
  scope: "namespace",
  action,
  requirement: "each part",
});

type Worker = Readonly<
  Record<"flushesFor" | "followsFor" | "loadsFor" | "writesFor", readonly string[]>
> & {
  readonly relaysFor: Readonly<Record<string, number>>;
  readonly trouble: string;
  readonly lastError: string;
};

const hiddenTrouble = "an error that only users who may see all namespaces can read";

type Loss = Readonly<Record<"staleNamespaces" | "unflushedNamespaces", readonly string[]>>;

/** A loss that made only other namespaces stale is omitted, or it would read as a total one. */
function visibleLosses(losses: readonly Loss[], visible: AllowedNamespaces): readonly Loss[] {
  return losses.flatMap((loss) => {
    const staleNamespaces = loss.staleNamespaces.filter((name) => visible.has(name));
    if (staleNamespaces.length === 0 && loss.staleNamespaces.length > 0) return [];
    const unflushedNamespaces = loss.unflushedNamespaces.filter((name) => visible.has(name));
    return { ...loss, staleNamespaces, unflushedNamespaces };
  });
}

type Lists = {
  readonly namespaces?: readonly Named[];
  readonly stats?: readonly Namespaced[];
};

/** The rule for lists of namespaces or of per-namespace rows. */
const listRule: AccessRule = {
  ...cluster("see"),
  requirement: ({ name = "" }: Partial<Named>) => {
    return name === "" ? { action: "see" } : { action: "see", namespace: name };
  },
  filter: (response: Lists, visible) => {
    const { namespaces, stats } = response;
    return {
      ...response,
      ...(namespaces && { namespaces: namespaces.filter(({ name }) => visible.has(name)) }),
      ...(stats && { stats: stats.filter(({ namespace }) => visible.has(namespace)) }),
    };
  },
};

const items: Readonly<Record<string, AccessRule>> = {
  Get: {
    ...itemRule("read"),
    // A load lease blocks other loaders, and lets its holder write the value.
    requirement: ({ namespace, lease }: Namespaced & { readonly lease: number }) => {
      return { action: lease === 0 ? "read" : "write", namespace };
    },
  },
  Set: itemRule("write"),
  Delete: itemRule("write"),
  Touch: itemRule("write"),
  Increment: itemRule("write"),
  Fill: itemRule("write"),
  Limit: itemRule("write"),
  Lock: itemRule("write"),
  Invalidate: {
    ...itemRule("invalidate"),
    requirement: ({ namespace, namespaces }: Namespaced & { readonly namespaces?: string[] }) => {
      return { action: "invalidate", namespace, others: namespaces };
    },
  },
  Scan: itemRule("read"),
  Batch: perMessage("read"),
  Session: perMessage("read"),
};

const invalidations: Readonly<Record<string, AccessRule>> = {
  Subscribe: perMessage("follow"),
  ListLinks: cluster("see"),
  LinkHeartbeat: perMessage("invalidate"),
  Trace: {
    ...cluster("see"),
    filter: (response: Namespaced, visible) => {
      if (visible.has(response.namespace)) return response;
      throw new CacheError(
        "NOT_FOUND",
        "invalidation receipt not found in the namespaces that this user may see",
      );
    },
  },
};

type PolicyFields = {
  readonly policy?: { readonly users: readonly unknown[] } | null;
  readonly includeUsers?: boolean;
  readonly pruneUsers?: boolean;
};

const policy: AccessRule = {
  ...cluster("operate"),
  requirement: ({ policy, includeUsers, pruneUsers }: PolicyFields) => {
    const coversUsers = includeUsers || pruneUsers || (policy?.users.length ?? 0) > 0;
    return { action: coversUsers ? "administer" : "operate" };
  },
};

const admin: Readonly<Record<string, AccessRule>> = {
  // Warnings and notices name namespaces and tokens.
  GetStatus: {
    ...cluster("see"),
    filter: (status: object) => ({ ...status, warnings: [], standbyNotices: [] }),
  },
  ListNodes: cluster("see"),
  ListShards: cluster("see"),
  ListRegions: cluster("see"),
  PlanDrain: cluster("see"),
  PlanMove: cluster("see"),
  PlanRebalance: cluster("see"),
  ListOperations: cluster("see"),
  ListLosses: {
    ...cluster("see"),
    filter: (response: { readonly losses: readonly Loss[] }, visible) => {
      return { ...response, losses: visibleLosses(response.losses, visible) };
    },
  },
  RaftStatus: cluster("see"),
  GetCluster: cluster("see"),
  GetNamespace: settingsRule("see"),
  WaitEffective: settingsRule("see"),
  ListNamespaces: {
    ...listRule,
    filter: (response: Lists, visible) => {
      const { namespaces: all = [] } = response;
      const namespaces = all.filter(({ name }) => visible.has(name));
      return { ...response, namespaces, hasHidden: namespaces.length < all.length };
    },
    markUnwritable: (response: Lists, writable) => {
      const names = response.namespaces?.map(({ name }) => name);
      return { ...response, unwritable: names?.filter((name) => !writable.has(name)) };
    },
  },
  GetNamespaceStats: { ...listRule, scope: "namespace" },
  DescribeItem: itemRule("read"),
  ExportShard: perMessage("read"),
  ListHotKeys: {
    ...cluster("see"),
    filterItems: (response: { readonly keys: readonly Namespaced[] }, read) => {
      return { ...response, keys: response.keys.filter(({ namespace }) => read.has(namespace)) };
    },
  },
  GetMemory: {
    ...settingsRule("see"),
    // Memory sizes by prefix would reveal key names.
    requirement: ({ name, prefix }: Named & { readonly prefix: Uint8Array }) => {
      if (name === "") return { action: "see" };
      return { action: prefix.length > 0 ? "read" : "see", namespace: name };
    },
    filter: (report: MemoryReport, visible) => visibleReport(report, (name) => visible.has(name)),
    filterItems: (report: MemoryReport, read) => redactedReport(report, (name) => read.has(name)),
  },
  CreateNamespace: settingsRule("operate"),
  SetNamespace: settingsRule("operate"),
  FlushNamespace: settingsRule("operate"),
  DismissFlush: settingsRule("operate"),
  AcceptImportLoss: settingsRule("operate"),
  RecoverNamespace: settingsRule("operate"),
  DeleteNamespace: settingsRule("operate"),
  SetNodeState: cluster("operate"),
  FailoverShard: cluster("operate"),
  MoveShard: cluster("operate"),
  SplitShard: cluster("operate"),
  MergeShards: cluster("operate"),
  VerifyShard: cluster("operate"),
  RepairShard: cluster("operate"),
  Rebalance: cluster("operate"),
  ChangeVoters: cluster("operate"),
  CancelOperation: cluster("operate"),
  SetCluster: cluster("operate"),
  AddLinks: cluster("invalidate"),
  RemoveLink: cluster("operate"),
  ForgetWorkers: cluster("operate"),
  UpgradeCluster: cluster("operate"),
  ListHistory: cluster("operate"),
  BackUpCluster: cluster("operate"),
  MoveMemory: cluster("operate"),
  ExportPolicy: policy,
  DiffPolicy: policy,
  ApplyPolicy: policy,
  ReloadNode: { scope: "node", action: "operate" },
  ListUsers: cluster("administer"),
  ListTokenUses: cluster("administer"),
  CreateUser: cluster("administer"),
  DeleteUser: cluster("administer"),
  ChangeGrants: cluster("administer"),
  AddToken: cluster("administer"),
  RevokeAccess: cluster("administer"),
};

const services: Readonly<Record<string, Readonly<Record<string, AccessRule>>>> = {
  "cache.v1.CacheService": items,
  "cache.v1.TopologyService": { GetTopology: listRule, WatchTopology: cluster("see") },
  "cache.v1.InvalidationService": invalidations,
  "cache.v1.AdminService": admin,
  "cache.v1.OriginService": {
    Work: perMessage("invalidate"),
    Report: perMessage("follow"),
    Import: perMessage("write"),
    SampleKeys: itemRule("read"),
    Inspect: itemRule("read"),
    ListFailed: itemRule("read"),
    SettleFailed: itemRule("write"),
    // The origin ranks whole clusters, so this concerns the namespaces of all tenants.
    Reclaim: cluster("operate"),
    ListWorkers: {
      ...cluster("see"),
      filter: ({ workers }: { readonly workers: readonly Worker[] }, visible) => ({
        workers: workers.map((worker) => ({
          ...worker,
          // An error may name any table or namespace of the worker.
          trouble: worker.trouble && hiddenTrouble,
          lastError: worker.lastError && hiddenTrouble,
          loadsFor: worker.loadsFor.filter((name) => visible.has(name)),
          writesFor: worker.writesFor.filter((name) => visible.has(name)),
          flushesFor: worker.flushesFor.filter((name) => visible.has(name)),
          followsFor: worker.followsFor.filter((name) => visible.has(name)),
          relaysFor: Object.fromEntries(
            Object.entries(worker.relaysFor).filter(([name]) => visible.has(name)),
          ),
        })),
      }),
    },
  },
  "cache.v1.PeerService": { Exchange: cluster("peer") },
  // Orchestrators probe without credentials.
  "grpc.health.v1.Health": { Check: publicRule, Watch: publicRule, List: publicRule },
  "grpc.reflection.v1.ServerReflection": { ServerReflectionInfo: cluster("see") },
  "grpc.reflection.v1alpha.ServerReflection": { ServerReflectionInfo: cluster("see") },
};

/** The rule of a method such as "/cache.v1.CacheService/Get", or undefined when it has none. */
export function accessRuleOf(path: string): AccessRule | undefined {
  const [, service = "", method = ""] = path.split("/");
  const rules = Object.hasOwn(services, service) ? services[service] : undefined;
  return rules !== undefined && Object.hasOwn(rules, method) ? rules[method] : undefined;
}

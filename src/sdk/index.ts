// The public API of the TypeScript client. Anything not exported here may change at any time.

export { CacheError, type ErrorCode, type Outcome } from "../model/cache-error.js";
export type { NamespaceConfig, ReadMode, WriteConcern } from "../model/namespace-config.js";
export type { Policy, PolicyChange, PolicyNamespace, PolicyUser } from "../model/policy.js";
export type {
  AgeGroup,
  CurvePoint,
  ItemGroup,
  LargeItem,
  MemoryAdvice,
  MemoryContents,
  MemoryReport,
  NamespaceMemory,
  NodeMemoryUse,
  PatternGroup,
} from "../model/statistics/memory-report.js";
export type {
  IncompleteReason,
  ReplicaDifference,
  ShardVerification,
} from "../model/verification.js";
export type { AdminClient } from "./admin/admin-client.js";
export type { AdminOptions, ChangeOptions, LossOptions } from "./admin/admin-options.js";
export type {
  AsOf,
  ChangeView,
  ClusterStatus,
  HistoryView,
  ItemView,
  LossView,
  NamespaceView,
  NodeView,
  RaftPeerView,
  RaftRole,
  RaftView,
  ShardStatus,
} from "./admin/admin-view.js";
export type { HotKeysReport, HotKeyView } from "./admin/hot-keys-view.js";
export type { MemoryAdmin, MemoryOptions } from "./admin/memory-admin.js";
export type {
  NamespaceStatsReport,
  NamespaceStatsView,
  RegionStatsView,
} from "./admin/namespace-stats-view.js";
export type {
  OperationView,
  PlannedMoveView,
  ProgressView,
  RebalanceView,
} from "./admin/operation-view.js";
export type {
  FailedItemView,
  InspectionView,
  OriginWorkerView,
  ReclaimedView,
} from "./admin/origin-view.js";
export type { PolicyAdmin, PolicyOptions } from "./admin/policy-admin.js";
export type { RegionsView, RegionView } from "./admin/region-view.js";
export type { ReplicaAdmin, VerifyOptions } from "./admin/replica-admin.js";
export type { SettingValues } from "./admin/setting-values.js";
export type {
  GrantView,
  NewToken,
  TokenUsesView,
  TokenUseView,
  TokenView,
  UserAdmin,
  UserView,
} from "./admin/user-admin.js";
export { type Cache, CacheClient, connect } from "./cache-client.js";
export type { TokenSource } from "./call/bearer-token.js";
export type { SetResult } from "./call/operation.js";
export type { TlsOptions } from "./call/secure-channel.js";
export type { CallOptions } from "./call-options.js";
export { bytes, type Codec, json, text } from "./codec.js";
export { type CompressionAlgorithm, type CompressionOptions, compressed } from "./compression.js";
export type { LeaderOptions, Leadership } from "./coordination/leader.js";
export type { LimitOptions, LimitResult } from "./coordination/limit.js";
export type { Held, LockOptions } from "./coordination/lock.js";
export type { ClientEvents, ClientStatus } from "./events.js";
export type { InvalidateOptions } from "./invalidator.js";
export type { Key, Ttl } from "./item-fields.js";
export type { KeysOptions } from "./key-scanner.js";
export type {
  LoadContext,
  Loader,
  LoadOptions,
  LoadStatus,
  ManyLoader,
} from "./load/load-options.js";
export type { Lookup } from "./lookup.js";
export type {
  ClusterSettingsView,
  RegionSettingsView,
  VersionView,
} from "./map/cluster-view.js";
export type { ClusterMap, ShardView } from "./map/shard-view.js";
export type {
  GetOptions,
  IncrementResult,
  NamespaceClient,
  TouchResult,
} from "./namespace-client.js";
export type { NearStats } from "./near/near-cache.js";
export {
  type ConnectOptions,
  defaultEndpoints,
  type FallbackOptions,
  isEndpoint,
  type NearOptions,
} from "./options.js";
export type {
  IncomingLinkView,
  InvalidationTrace,
  LinkView,
  ReachedView,
  Receipt,
  ShardReceipt,
} from "./receipt.js";
export type { SecurityOptions } from "./security-options.js";
export type { Session } from "./session.js";
export type { SetOptions, WriteOptions } from "./set-fields.js";
export { tagHeaders } from "./tag-headers.js";

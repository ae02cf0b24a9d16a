// Generated from proto/ by `npm run proto`. Never edit: change the .proto instead.
import { cache } from "./messages.js";

interface MessageClass {
  create(properties: never): unknown;
  encode(message: never): unknown;
  decode(bytes: Uint8Array): unknown;
}

/** The accepted form of a message of this class: a plain object will do. */
export type Sent<Class extends MessageClass> = Parameters<Class["encode"]>[0];

/** The form in which a message of this class arrives. */
export type Received<Class extends MessageClass> = ReturnType<Class["decode"]>;

/** One call, in the shape that grpc-js takes. */
export interface MethodDefinition<
  Request extends MessageClass,
  Response extends MessageClass,
  RequestStream extends boolean,
  ResponseStream extends boolean,
> {
  readonly path: string;
  readonly requestStream: RequestStream;
  readonly responseStream: ResponseStream;
  readonly requestSerialize: (message: Sent<Request>) => Buffer;
  readonly requestDeserialize: (bytes: Buffer) => Received<Request>;
  readonly responseSerialize: (message: Sent<Response>) => Buffer;
  readonly responseDeserialize: (bytes: Buffer) => Received<Response>;
}

/** cache.v1.AdminService */
export declare const adminServiceDefinition: {
  readonly getStatus: MethodDefinition<typeof cache.v1.GetStatusRequest, typeof cache.v1.GetStatusResponse, false, false>;
  readonly listNodes: MethodDefinition<typeof cache.v1.ListNodesRequest, typeof cache.v1.ListNodesResponse, false, false>;
  readonly setNodeState: MethodDefinition<typeof cache.v1.SetNodeStateRequest, typeof cache.v1.AdminChange, false, false>;
  readonly listShards: MethodDefinition<typeof cache.v1.ListShardsRequest, typeof cache.v1.ListShardsResponse, false, false>;
  readonly failoverShard: MethodDefinition<typeof cache.v1.FailoverShardRequest, typeof cache.v1.AdminChange, false, false>;
  readonly moveShard: MethodDefinition<typeof cache.v1.MoveShardRequest, typeof cache.v1.AdminChange, false, false>;
  readonly planMove: MethodDefinition<typeof cache.v1.MoveShardRequest, typeof cache.v1.PlanRebalanceResponse, false, false>;
  readonly planDrain: MethodDefinition<typeof cache.v1.PlanDrainRequest, typeof cache.v1.PlanRebalanceResponse, false, false>;
  readonly splitShard: MethodDefinition<typeof cache.v1.SplitShardRequest, typeof cache.v1.AdminChange, false, false>;
  readonly mergeShards: MethodDefinition<typeof cache.v1.MergeShardsRequest, typeof cache.v1.AdminChange, false, false>;
  readonly verifyShard: MethodDefinition<typeof cache.v1.VerifyShardRequest, typeof cache.v1.ShardVerification, false, false>;
  readonly repairShard: MethodDefinition<typeof cache.v1.RepairShardRequest, typeof cache.v1.RepairShardResponse, false, false>;
  readonly planRebalance: MethodDefinition<typeof cache.v1.PlanRebalanceRequest, typeof cache.v1.PlanRebalanceResponse, false, false>;
  readonly rebalance: MethodDefinition<typeof cache.v1.RebalanceRequest, typeof cache.v1.AdminChange, false, false>;
  readonly createNamespace: MethodDefinition<typeof cache.v1.CreateNamespaceRequest, typeof cache.v1.AdminChange, false, false>;
  readonly getNamespace: MethodDefinition<typeof cache.v1.GetNamespaceRequest, typeof cache.v1.Namespace, false, false>;
  readonly listNamespaces: MethodDefinition<typeof cache.v1.ListNamespacesRequest, typeof cache.v1.ListNamespacesResponse, false, false>;
  readonly getNamespaceStats: MethodDefinition<typeof cache.v1.GetNamespaceStatsRequest, typeof cache.v1.GetNamespaceStatsResponse, false, false>;
  readonly describeItem: MethodDefinition<typeof cache.v1.DescribeItemRequest, typeof cache.v1.ItemDescription, false, false>;
  readonly exportShard: MethodDefinition<typeof cache.v1.ExportShardRequest, typeof cache.v1.ExportShardResponse, false, false>;
  readonly listHotKeys: MethodDefinition<typeof cache.v1.ListHotKeysRequest, typeof cache.v1.ListHotKeysResponse, false, false>;
  readonly getMemory: MethodDefinition<typeof cache.v1.GetMemoryRequest, typeof cache.v1.GetMemoryResponse, false, false>;
  readonly moveMemory: MethodDefinition<typeof cache.v1.MoveMemoryRequest, typeof cache.v1.AdminChange, false, false>;
  readonly setNamespace: MethodDefinition<typeof cache.v1.SetNamespaceRequest, typeof cache.v1.AdminChange, false, false>;
  readonly flushNamespace: MethodDefinition<typeof cache.v1.FlushNamespaceRequest, typeof cache.v1.AdminChange, false, false>;
  readonly recoverNamespace: MethodDefinition<typeof cache.v1.RecoverNamespaceRequest, typeof cache.v1.AdminChange, false, false>;
  readonly deleteNamespace: MethodDefinition<typeof cache.v1.DeleteNamespaceRequest, typeof cache.v1.AdminChange, false, false>;
  readonly waitEffective: MethodDefinition<typeof cache.v1.WaitEffectiveRequest, typeof cache.v1.WaitEffectiveResponse, false, false>;
  readonly listOperations: MethodDefinition<typeof cache.v1.ListOperationsRequest, typeof cache.v1.ListOperationsResponse, false, false>;
  readonly cancelOperation: MethodDefinition<typeof cache.v1.CancelOperationRequest, typeof cache.v1.AdminChange, false, false>;
  readonly listHistory: MethodDefinition<typeof cache.v1.ListHistoryRequest, typeof cache.v1.ListHistoryResponse, false, false>;
  readonly listLosses: MethodDefinition<typeof cache.v1.ListLossesRequest, typeof cache.v1.ListLossesResponse, false, false>;
  readonly changeVoters: MethodDefinition<typeof cache.v1.ChangeVotersRequest, typeof cache.v1.ChangeVotersResponse, false, false>;
  readonly raftStatus: MethodDefinition<typeof cache.v1.RaftStatusRequest, typeof cache.v1.RaftStatusResponse, false, false>;
  readonly reloadNode: MethodDefinition<typeof cache.v1.ReloadNodeRequest, typeof cache.v1.ReloadNodeResponse, false, false>;
  readonly getCluster: MethodDefinition<typeof cache.v1.GetClusterRequest, typeof cache.v1.ClusterSettings, false, false>;
  readonly setCluster: MethodDefinition<typeof cache.v1.SetClusterRequest, typeof cache.v1.AdminChange, false, false>;
  readonly addLinks: MethodDefinition<typeof cache.v1.AddLinksRequest, typeof cache.v1.AdminChange, false, false>;
  readonly removeLink: MethodDefinition<typeof cache.v1.RemoveLinkRequest, typeof cache.v1.AdminChange, false, false>;
  readonly forgetWorkers: MethodDefinition<typeof cache.v1.ForgetWorkersRequest, typeof cache.v1.AdminChange, false, false>;
  readonly dismissFlush: MethodDefinition<typeof cache.v1.DismissFlushRequest, typeof cache.v1.AdminChange, false, false>;
  readonly acceptImportLoss: MethodDefinition<typeof cache.v1.AcceptImportLossRequest, typeof cache.v1.AdminChange, false, false>;
  readonly listRegions: MethodDefinition<typeof cache.v1.ListRegionsRequest, typeof cache.v1.ListRegionsResponse, false, false>;
  readonly upgradeCluster: MethodDefinition<typeof cache.v1.UpgradeClusterRequest, typeof cache.v1.AdminChange, false, false>;
  readonly backUpCluster: MethodDefinition<typeof cache.v1.BackUpClusterRequest, typeof cache.v1.ClusterBackup, false, false>;
  readonly listUsers: MethodDefinition<typeof cache.v1.ListUsersRequest, typeof cache.v1.ListUsersResponse, false, false>;
  readonly listTokenUses: MethodDefinition<typeof cache.v1.ListTokenUsesRequest, typeof cache.v1.ListTokenUsesResponse, false, false>;
  readonly createUser: MethodDefinition<typeof cache.v1.CreateUserRequest, typeof cache.v1.AdminChange, false, false>;
  readonly deleteUser: MethodDefinition<typeof cache.v1.DeleteUserRequest, typeof cache.v1.AdminChange, false, false>;
  readonly changeGrants: MethodDefinition<typeof cache.v1.ChangeGrantsRequest, typeof cache.v1.AdminChange, false, false>;
  readonly addToken: MethodDefinition<typeof cache.v1.AddTokenRequest, typeof cache.v1.AdminChange, false, false>;
  readonly revokeAccess: MethodDefinition<typeof cache.v1.RevokeAccessRequest, typeof cache.v1.AdminChange, false, false>;
  readonly exportPolicy: MethodDefinition<typeof cache.v1.ExportPolicyRequest, typeof cache.v1.Policy, false, false>;
  readonly diffPolicy: MethodDefinition<typeof cache.v1.ApplyPolicyRequest, typeof cache.v1.DiffPolicyResponse, false, false>;
  readonly applyPolicy: MethodDefinition<typeof cache.v1.ApplyPolicyRequest, typeof cache.v1.AdminChange, false, false>;
};

/** cache.v1.CacheService */
export declare const cacheServiceDefinition: {
  readonly get: MethodDefinition<typeof cache.v1.GetRequest, typeof cache.v1.GetResponse, false, false>;
  readonly set: MethodDefinition<typeof cache.v1.SetRequest, typeof cache.v1.SetResponse, false, false>;
  readonly delete: MethodDefinition<typeof cache.v1.DeleteRequest, typeof cache.v1.DeleteResponse, false, false>;
  readonly touch: MethodDefinition<typeof cache.v1.TouchRequest, typeof cache.v1.TouchResponse, false, false>;
  readonly increment: MethodDefinition<typeof cache.v1.IncrementRequest, typeof cache.v1.IncrementResponse, false, false>;
  readonly fill: MethodDefinition<typeof cache.v1.FillRequest, typeof cache.v1.FillResponse, false, false>;
  readonly limit: MethodDefinition<typeof cache.v1.LimitRequest, typeof cache.v1.LimitResponse, false, false>;
  readonly lock: MethodDefinition<typeof cache.v1.LockRequest, typeof cache.v1.LockResponse, false, false>;
  readonly batch: MethodDefinition<typeof cache.v1.BatchRequest, typeof cache.v1.BatchResponse, false, false>;
  readonly session: MethodDefinition<typeof cache.v1.SessionRequest, typeof cache.v1.SessionResponse, true, true>;
  readonly invalidate: MethodDefinition<typeof cache.v1.InvalidateRequest, typeof cache.v1.InvalidateResponse, false, false>;
  readonly scan: MethodDefinition<typeof cache.v1.ScanRequest, typeof cache.v1.ScanResponse, false, false>;
};

/** cache.v1.TopologyService */
export declare const topologyServiceDefinition: {
  readonly getTopology: MethodDefinition<typeof cache.v1.GetTopologyRequest, typeof cache.v1.GetTopologyResponse, false, false>;
  readonly watchTopology: MethodDefinition<typeof cache.v1.WatchTopologyRequest, typeof cache.v1.WatchTopologyResponse, false, true>;
};

/** cache.v1.InvalidationService */
export declare const invalidationServiceDefinition: {
  readonly subscribe: MethodDefinition<typeof cache.v1.SubscribeRequest, typeof cache.v1.SubscribeResponse, true, true>;
  readonly trace: MethodDefinition<typeof cache.v1.TraceRequest, typeof cache.v1.TraceResponse, false, false>;
  readonly listLinks: MethodDefinition<typeof cache.v1.ListLinksRequest, typeof cache.v1.ListLinksResponse, false, false>;
  readonly linkHeartbeat: MethodDefinition<typeof cache.v1.LinkHeartbeatRequest, typeof cache.v1.LinkHeartbeatResponse, false, false>;
};

/** cache.v1.OriginService */
export declare const originServiceDefinition: {
  readonly work: MethodDefinition<typeof cache.v1.WorkerMessage, typeof cache.v1.OriginTask, true, true>;
  readonly report: MethodDefinition<typeof cache.v1.WorkerMessage, typeof cache.v1.OriginTask, true, true>;
  readonly import: MethodDefinition<typeof cache.v1.ImportChunk, typeof cache.v1.ImportChunk, true, true>;
  readonly sampleKeys: MethodDefinition<typeof cache.v1.SampleKeysRequest, typeof cache.v1.SampleKeysResponse, false, false>;
  readonly listWorkers: MethodDefinition<typeof cache.v1.ListWorkersRequest, typeof cache.v1.ListWorkersResponse, false, false>;
  readonly inspect: MethodDefinition<typeof cache.v1.InspectRequest, typeof cache.v1.Inspection, false, false>;
  readonly listFailed: MethodDefinition<typeof cache.v1.ListFailedRequest, typeof cache.v1.FailedItems, false, false>;
  readonly settleFailed: MethodDefinition<typeof cache.v1.SettleFailedRequest, typeof cache.v1.FailedItems, false, false>;
  readonly reclaim: MethodDefinition<typeof cache.v1.ReclaimRequest, typeof cache.v1.ReclaimResponse, false, false>;
};

/** cache.v1.PeerService */
export declare const peerServiceDefinition: {
  readonly exchange: MethodDefinition<typeof cache.v1.PeerFrame, typeof cache.v1.PeerFrame, true, true>;
};

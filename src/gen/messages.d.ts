// Generated from proto/ by `npm run proto`. Never edit: change the .proto instead.
import * as $protobuf from "./runtime.js";

/** Namespace cache. */
export namespace cache {

    /** Namespace v1. */
    namespace v1 {

        /**
         * Properties of an AdminChange.
         * @deprecated Use cache.v1.AdminChange.$Properties instead.
         */
        interface IAdminChange extends cache.v1.AdminChange.$Properties {
        }

        /** The result of a committed change. */
        class AdminChange {

            /**
             * Constructs a new AdminChange.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.AdminChange.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Raft index of the change. */
            index: number;

            /** Shards that were skipped because they had changed in the meantime. */
            conflicts: number[];

            /** The id of the new operation or namespace; 0 = none. */
            id: number;

            /** For ApplyPolicy, the committed changes. Unset if the responding node does not know them. */
            policy?: (cache.v1.DiffPolicyResponse|null)|undefined;

            /** For the removal of a node, its removal_warning. Empty in the response to a retry. */
            warning: string;

            /**
             * Creates a new AdminChange instance using the specified properties.
             * @param [properties] Properties to set
             * @returns AdminChange instance
             */
            static create(properties: cache.v1.AdminChange.$Shape): cache.v1.AdminChange & cache.v1.AdminChange.$Shape;
            static create(properties?: cache.v1.AdminChange.$Properties): cache.v1.AdminChange;

            /**
             * Encodes the specified AdminChange message. Does not implicitly {@link cache.v1.AdminChange.verify|verify} messages.
             * @param message AdminChange message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.AdminChange.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an AdminChange message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.AdminChange & cache.v1.AdminChange.$Shape} AdminChange
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.AdminChange & cache.v1.AdminChange.$Shape;
        }

        namespace AdminChange {

            /** Properties of an AdminChange. */
            interface $Properties {

                /** Raft index of the change. */
                index?: (number|null)|undefined;

                /** Shards that were skipped because they had changed in the meantime. */
                conflicts?: (number[]|null)|undefined;

                /** The id of the new operation or namespace; 0 = none. */
                id?: (number|null)|undefined;

                /** For ApplyPolicy, the committed changes. Unset if the responding node does not know them. */
                policy?: (cache.v1.DiffPolicyResponse.$Properties|null)|undefined;

                /** For the removal of a node, its removal_warning. Empty in the response to a retry. */
                warning?: (string|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an AdminChange. */
            type $Shape = cache.v1.AdminChange.$Properties;
        }

        /**
         * Properties of an AsOf.
         * @deprecated Use cache.v1.AsOf.$Properties instead.
         */
        interface IAsOf extends cache.v1.AsOf.$Properties {
        }

        /** The freshness of a response. Nodes serve queries even without a Raft leader. */
        class AsOf {

            /**
             * Constructs a new AsOf.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.AsOf.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** The id of the responding node. */
            node: string;

            /**
             * Whether the leader confirmed, after the request arrived, that nothing newer was committed. If
             * not, the response is the node's last known state and may be stale.
             */
            confirmed: boolean;

            /** Milliseconds since the node last knew a leader; 0 if it knows one. */
            leaderlessMs: number;

            /**
             * Creates a new AsOf instance using the specified properties.
             * @param [properties] Properties to set
             * @returns AsOf instance
             */
            static create(properties: cache.v1.AsOf.$Shape): cache.v1.AsOf & cache.v1.AsOf.$Shape;
            static create(properties?: cache.v1.AsOf.$Properties): cache.v1.AsOf;

            /**
             * Encodes the specified AsOf message. Does not implicitly {@link cache.v1.AsOf.verify|verify} messages.
             * @param message AsOf message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.AsOf.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an AsOf message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.AsOf & cache.v1.AsOf.$Shape} AsOf
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.AsOf & cache.v1.AsOf.$Shape;
        }

        namespace AsOf {

            /** Properties of an AsOf. */
            interface $Properties {

                /** The id of the responding node. */
                node?: (string|null)|undefined;

                /**
                 * Whether the leader confirmed, after the request arrived, that nothing newer was committed. If
                 * not, the response is the node's last known state and may be stale.
                 */
                confirmed?: (boolean|null)|undefined;

                /** Milliseconds since the node last knew a leader; 0 if it knows one. */
                leaderlessMs?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an AsOf. */
            type $Shape = cache.v1.AsOf.$Properties;
        }

        /**
         * Properties of a GetStatusRequest.
         * @deprecated Use cache.v1.GetStatusRequest.$Properties instead.
         */
        interface IGetStatusRequest extends cache.v1.GetStatusRequest.$Properties {
        }

        /** Represents a GetStatusRequest. */
        class GetStatusRequest {

            /**
             * Constructs a new GetStatusRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.GetStatusRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Creates a new GetStatusRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns GetStatusRequest instance
             */
            static create(properties: cache.v1.GetStatusRequest.$Shape): cache.v1.GetStatusRequest & cache.v1.GetStatusRequest.$Shape;
            static create(properties?: cache.v1.GetStatusRequest.$Properties): cache.v1.GetStatusRequest;

            /**
             * Encodes the specified GetStatusRequest message. Does not implicitly {@link cache.v1.GetStatusRequest.verify|verify} messages.
             * @param message GetStatusRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.GetStatusRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a GetStatusRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.GetStatusRequest & cache.v1.GetStatusRequest.$Shape} GetStatusRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.GetStatusRequest & cache.v1.GetStatusRequest.$Shape;
        }

        namespace GetStatusRequest {

            /** Properties of a GetStatusRequest. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a GetStatusRequest. */
            type $Shape = cache.v1.GetStatusRequest.$Properties;
        }

        /**
         * Properties of a GetStatusResponse.
         * @deprecated Use cache.v1.GetStatusResponse.$Properties instead.
         */
        interface IGetStatusResponse extends cache.v1.GetStatusResponse.$Properties {
        }

        /** Represents a GetStatusResponse. */
        class GetStatusResponse {

            /**
             * Constructs a new GetStatusResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.GetStatusResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** GetStatusResponse clusterId. */
            clusterId: string;

            /** The id of the Raft leader; absent if this node cannot reach one. */
            leader?: (string|null)|undefined;

            /** GetStatusResponse term. */
            term: number;

            /** GetStatusResponse mapVersion. */
            mapVersion: number;

            /** GetStatusResponse appliedIndex. */
            appliedIndex: number;

            /** Sorted by id. */
            nodes: cache.v1.NodeStatus[];

            /** GetStatusResponse shards. */
            shards?: (cache.v1.ShardCounts|null)|undefined;

            /** GetStatusResponse answeredBy. */
            answeredBy: string;

            /** GetStatusResponse asOf. */
            asOf?: (cache.v1.AsOf|null)|undefined;

            /** As in ClusterSettings. */
            clusterVersion: number;

            /** GetStatusResponse nextVersion. */
            nextVersion?: (number|null)|undefined;

            /** GetStatusResponse nextVersionWaitsFor. */
            nextVersionWaitsFor: string[];

            /** Raft voters that cannot vote because their data directory was replaced. */
            lostVotes: string[];

            /** Only set in a cluster with a home region. */
            regions?: (cache.v1.RegionSettings|null)|undefined;

            /** The Raft voters, and those of them that do not respond. */
            voters: string[];

            /** GetStatusResponse silentVoters. */
            silentVoters: string[];

            /** The replication factor, as in ClusterSettings. It may exceed the number of nodes. */
            copies?: (number|null)|undefined;

            /** GetStatusResponse delays. */
            delays: cache.v1.NodeDelays[];

            /** The bytes of all replicas on the nodes that respond. */
            itemBytes?: (number|null)|undefined;

            /** Requests rejected in the last hour that Redis might have accepted. */
            redisRejections: cache.v1.RedisRejections[];

            /** The URL of the responding node's listener for standalone Redis clients; empty if it has none. */
            redisUrl: string;

            /** GetStatusResponse recovering. */
            recovering: cache.v1.RecoveringNamespace[];

            /** GetStatusResponse disks. */
            disks: cache.v1.DiskStatus[];

            /** A description of each late or dead link to or from another cluster. */
            linkProblems: string[];

            /** Why shards that have lost all replicas wait instead of starting empty, and for how long. */
            shardWaits: string[];

            /**
             * Conditions that need attention, but leave the cluster healthy. Empty for a caller that may see
             * only some namespaces.
             */
            warnings: string[];

            /** Why the responding node's cluster may not be the intended one; empty if nothing suggests that. */
            identityProblem: string;

            /** GetStatusResponse awaitedNodes. */
            awaitedNodes: cache.v1.AwaitedNode[];

            /**
             * Which namespaces prevent standbys, and which splits wait for a standby to end. Empty for a
             * caller that may see only some namespaces.
             */
            standbyNotices: string[];

            /**
             * Creates a new GetStatusResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns GetStatusResponse instance
             */
            static create(properties: cache.v1.GetStatusResponse.$Shape): cache.v1.GetStatusResponse & cache.v1.GetStatusResponse.$Shape;
            static create(properties?: cache.v1.GetStatusResponse.$Properties): cache.v1.GetStatusResponse;

            /**
             * Encodes the specified GetStatusResponse message. Does not implicitly {@link cache.v1.GetStatusResponse.verify|verify} messages.
             * @param message GetStatusResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.GetStatusResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a GetStatusResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.GetStatusResponse & cache.v1.GetStatusResponse.$Shape} GetStatusResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.GetStatusResponse & cache.v1.GetStatusResponse.$Shape;
        }

        namespace GetStatusResponse {

            /** Properties of a GetStatusResponse. */
            interface $Properties {

                /** GetStatusResponse clusterId */
                clusterId?: (string|null)|undefined;

                /** The id of the Raft leader; absent if this node cannot reach one. */
                leader?: (string|null)|undefined;

                /** GetStatusResponse term */
                term?: (number|null)|undefined;

                /** GetStatusResponse mapVersion */
                mapVersion?: (number|null)|undefined;

                /** GetStatusResponse appliedIndex */
                appliedIndex?: (number|null)|undefined;

                /** Sorted by id. */
                nodes?: (cache.v1.NodeStatus.$Properties[]|null)|undefined;

                /** GetStatusResponse shards */
                shards?: (cache.v1.ShardCounts.$Properties|null)|undefined;

                /** GetStatusResponse answeredBy */
                answeredBy?: (string|null)|undefined;

                /** GetStatusResponse asOf */
                asOf?: (cache.v1.AsOf.$Properties|null)|undefined;

                /** As in ClusterSettings. */
                clusterVersion?: (number|null)|undefined;

                /** GetStatusResponse nextVersion */
                nextVersion?: (number|null)|undefined;

                /** GetStatusResponse nextVersionWaitsFor */
                nextVersionWaitsFor?: (string[]|null)|undefined;

                /** Raft voters that cannot vote because their data directory was replaced. */
                lostVotes?: (string[]|null)|undefined;

                /** Only set in a cluster with a home region. */
                regions?: (cache.v1.RegionSettings.$Properties|null)|undefined;

                /** The Raft voters, and those of them that do not respond. */
                voters?: (string[]|null)|undefined;

                /** GetStatusResponse silentVoters */
                silentVoters?: (string[]|null)|undefined;

                /** The replication factor, as in ClusterSettings. It may exceed the number of nodes. */
                copies?: (number|null)|undefined;

                /** GetStatusResponse delays */
                delays?: (cache.v1.NodeDelays.$Properties[]|null)|undefined;

                /** The bytes of all replicas on the nodes that respond. */
                itemBytes?: (number|null)|undefined;

                /** Requests rejected in the last hour that Redis might have accepted. */
                redisRejections?: (cache.v1.RedisRejections.$Properties[]|null)|undefined;

                /** The URL of the responding node's listener for standalone Redis clients; empty if it has none. */
                redisUrl?: (string|null)|undefined;

                /** GetStatusResponse recovering */
                recovering?: (cache.v1.RecoveringNamespace.$Properties[]|null)|undefined;

                /** GetStatusResponse disks */
                disks?: (cache.v1.DiskStatus.$Properties[]|null)|undefined;

                /** A description of each late or dead link to or from another cluster. */
                linkProblems?: (string[]|null)|undefined;

                /** Why shards that have lost all replicas wait instead of starting empty, and for how long. */
                shardWaits?: (string[]|null)|undefined;

                /**
                 * Conditions that need attention, but leave the cluster healthy. Empty for a caller that may see
                 * only some namespaces.
                 */
                warnings?: (string[]|null)|undefined;

                /** Why the responding node's cluster may not be the intended one; empty if nothing suggests that. */
                identityProblem?: (string|null)|undefined;

                /** GetStatusResponse awaitedNodes */
                awaitedNodes?: (cache.v1.AwaitedNode.$Properties[]|null)|undefined;

                /**
                 * Which namespaces prevent standbys, and which splits wait for a standby to end. Empty for a
                 * caller that may see only some namespaces.
                 */
                standbyNotices?: (string[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a GetStatusResponse. */
            type $Shape = cache.v1.GetStatusResponse.$Properties;
        }

        /**
         * Properties of an AwaitedNode.
         * @deprecated Use cache.v1.AwaitedNode.$Properties instead.
         */
        interface IAwaitedNode extends cache.v1.AwaitedNode.$Properties {
        }

        /** An absent node that the leader still waits for. */
        class AwaitedNode {

            /**
             * Constructs a new AwaitedNode.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.AwaitedNode.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** AwaitedNode node. */
            node: string;

            /** The rest of `return_wait`. It does not pass while no other node could serve. */
            inMs: number;

            /** A description of everything that waits for the node. */
            waits: string[];

            /** Whether a process with another data directory waits to register as this node. */
            hasNewStore: boolean;

            /**
             * Creates a new AwaitedNode instance using the specified properties.
             * @param [properties] Properties to set
             * @returns AwaitedNode instance
             */
            static create(properties: cache.v1.AwaitedNode.$Shape): cache.v1.AwaitedNode & cache.v1.AwaitedNode.$Shape;
            static create(properties?: cache.v1.AwaitedNode.$Properties): cache.v1.AwaitedNode;

            /**
             * Encodes the specified AwaitedNode message. Does not implicitly {@link cache.v1.AwaitedNode.verify|verify} messages.
             * @param message AwaitedNode message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.AwaitedNode.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an AwaitedNode message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.AwaitedNode & cache.v1.AwaitedNode.$Shape} AwaitedNode
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.AwaitedNode & cache.v1.AwaitedNode.$Shape;
        }

        namespace AwaitedNode {

            /** Properties of an AwaitedNode. */
            interface $Properties {

                /** AwaitedNode node */
                node?: (string|null)|undefined;

                /** The rest of `return_wait`. It does not pass while no other node could serve. */
                inMs?: (number|null)|undefined;

                /** A description of everything that waits for the node. */
                waits?: (string[]|null)|undefined;

                /** Whether a process with another data directory waits to register as this node. */
                hasNewStore?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an AwaitedNode. */
            type $Shape = cache.v1.AwaitedNode.$Properties;
        }

        /**
         * Properties of a DiskStatus.
         * @deprecated Use cache.v1.DiskStatus.$Properties instead.
         */
        interface IDiskStatus extends cache.v1.DiskStatus.$Properties {
        }

        /** A node whose disk needs attention. */
        class DiskStatus {

            /**
             * Constructs a new DiskStatus.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.DiskStatus.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** DiskStatus node. */
            node: string;

            /** Set if the disk hangs, fails or is nearly full. */
            problem: string;

            /** DiskStatus setAside. */
            setAside: cache.v1.SetAsideJournal[];

            /**
             * Creates a new DiskStatus instance using the specified properties.
             * @param [properties] Properties to set
             * @returns DiskStatus instance
             */
            static create(properties: cache.v1.DiskStatus.$Shape): cache.v1.DiskStatus & cache.v1.DiskStatus.$Shape;
            static create(properties?: cache.v1.DiskStatus.$Properties): cache.v1.DiskStatus;

            /**
             * Encodes the specified DiskStatus message. Does not implicitly {@link cache.v1.DiskStatus.verify|verify} messages.
             * @param message DiskStatus message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.DiskStatus.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DiskStatus message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.DiskStatus & cache.v1.DiskStatus.$Shape} DiskStatus
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.DiskStatus & cache.v1.DiskStatus.$Shape;
        }

        namespace DiskStatus {

            /** Properties of a DiskStatus. */
            interface $Properties {

                /** DiskStatus node */
                node?: (string|null)|undefined;

                /** Set if the disk hangs, fails or is nearly full. */
                problem?: (string|null)|undefined;

                /** DiskStatus setAside */
                setAside?: (cache.v1.SetAsideJournal.$Properties[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a DiskStatus. */
            type $Shape = cache.v1.DiskStatus.$Properties;
        }

        /**
         * Properties of a SetAsideJournal.
         * @deprecated Use cache.v1.SetAsideJournal.$Properties instead.
         */
        interface ISetAsideJournal extends cache.v1.SetAsideJournal.$Properties {
        }

        /** A folder of journal files that may have acknowledged writes which the cluster lacks. */
        class SetAsideJournal {

            /**
             * Constructs a new SetAsideJournal.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.SetAsideJournal.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SetAsideJournal path. */
            path: string;

            /** SetAsideJournal bytes. */
            bytes: number;

            /**
             * Creates a new SetAsideJournal instance using the specified properties.
             * @param [properties] Properties to set
             * @returns SetAsideJournal instance
             */
            static create(properties: cache.v1.SetAsideJournal.$Shape): cache.v1.SetAsideJournal & cache.v1.SetAsideJournal.$Shape;
            static create(properties?: cache.v1.SetAsideJournal.$Properties): cache.v1.SetAsideJournal;

            /**
             * Encodes the specified SetAsideJournal message. Does not implicitly {@link cache.v1.SetAsideJournal.verify|verify} messages.
             * @param message SetAsideJournal message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.SetAsideJournal.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SetAsideJournal message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.SetAsideJournal & cache.v1.SetAsideJournal.$Shape} SetAsideJournal
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.SetAsideJournal & cache.v1.SetAsideJournal.$Shape;
        }

        namespace SetAsideJournal {

            /** Properties of a SetAsideJournal. */
            interface $Properties {

                /** SetAsideJournal path */
                path?: (string|null)|undefined;

                /** SetAsideJournal bytes */
                bytes?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a SetAsideJournal. */
            type $Shape = cache.v1.SetAsideJournal.$Properties;
        }

        /**
         * Properties of a RecoveringNamespace.
         * @deprecated Use cache.v1.RecoveringNamespace.$Properties instead.
         */
        interface IRecoveringNamespace extends cache.v1.RecoveringNamespace.$Properties {
        }

        /** A namespace that some shards do not fully serve, because they lost all in-sync replicas. */
        class RecoveringNamespace {

            /**
             * Constructs a new RecoveringNamespace.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.RecoveringNamespace.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** RecoveringNamespace name. */
            name: string;

            /** RecoveringNamespace shards. */
            shards: number[];

            /** The nodes whose journals it waits for. */
            awaited: string[];

            /** Whether only locks are unavailable, until those lost with the shard have expired. */
            locksOnly: boolean;

            /** The files and offsets at which journals are corrupt or truncated. */
            damage: string[];

            /** Why nodes cannot read or replay their journals at present. */
            failures: string[];

            /**
             * Creates a new RecoveringNamespace instance using the specified properties.
             * @param [properties] Properties to set
             * @returns RecoveringNamespace instance
             */
            static create(properties: cache.v1.RecoveringNamespace.$Shape): cache.v1.RecoveringNamespace & cache.v1.RecoveringNamespace.$Shape;
            static create(properties?: cache.v1.RecoveringNamespace.$Properties): cache.v1.RecoveringNamespace;

            /**
             * Encodes the specified RecoveringNamespace message. Does not implicitly {@link cache.v1.RecoveringNamespace.verify|verify} messages.
             * @param message RecoveringNamespace message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.RecoveringNamespace.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RecoveringNamespace message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.RecoveringNamespace & cache.v1.RecoveringNamespace.$Shape} RecoveringNamespace
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.RecoveringNamespace & cache.v1.RecoveringNamespace.$Shape;
        }

        namespace RecoveringNamespace {

            /** Properties of a RecoveringNamespace. */
            interface $Properties {

                /** RecoveringNamespace name */
                name?: (string|null)|undefined;

                /** RecoveringNamespace shards */
                shards?: (number[]|null)|undefined;

                /** The nodes whose journals it waits for. */
                awaited?: (string[]|null)|undefined;

                /** Whether only locks are unavailable, until those lost with the shard have expired. */
                locksOnly?: (boolean|null)|undefined;

                /** The files and offsets at which journals are corrupt or truncated. */
                damage?: (string[]|null)|undefined;

                /** Why nodes cannot read or replay their journals at present. */
                failures?: (string[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a RecoveringNamespace. */
            type $Shape = cache.v1.RecoveringNamespace.$Properties;
        }

        /**
         * Properties of a RedisRejections.
         * @deprecated Use cache.v1.RedisRejections.$Properties instead.
         */
        interface IRedisRejections extends cache.v1.RedisRejections.$Properties {
        }

        /** Represents a RedisRejections. */
        class RedisRejections {

            /**
             * Constructs a new RedisRejections.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.RedisRejections.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** cross_slot, limit, timeout or unsupported. */
            reason: string;

            /** RedisRejections count. */
            count: number;

            /**
             * Creates a new RedisRejections instance using the specified properties.
             * @param [properties] Properties to set
             * @returns RedisRejections instance
             */
            static create(properties: cache.v1.RedisRejections.$Shape): cache.v1.RedisRejections & cache.v1.RedisRejections.$Shape;
            static create(properties?: cache.v1.RedisRejections.$Properties): cache.v1.RedisRejections;

            /**
             * Encodes the specified RedisRejections message. Does not implicitly {@link cache.v1.RedisRejections.verify|verify} messages.
             * @param message RedisRejections message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.RedisRejections.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RedisRejections message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.RedisRejections & cache.v1.RedisRejections.$Shape} RedisRejections
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.RedisRejections & cache.v1.RedisRejections.$Shape;
        }

        namespace RedisRejections {

            /** Properties of a RedisRejections. */
            interface $Properties {

                /** cross_slot, limit, timeout or unsupported. */
                reason?: (string|null)|undefined;

                /** RedisRejections count */
                count?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a RedisRejections. */
            type $Shape = cache.v1.RedisRejections.$Properties;
        }

        /**
         * Properties of a NodeDelays.
         * @deprecated Use cache.v1.NodeDelays.$Properties instead.
         */
        interface INodeDelays extends cache.v1.NodeDelays.$Properties {
        }

        /** What a node has measured in most of its last seconds. */
        class NodeDelays {

            /**
             * Constructs a new NodeDelays.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.NodeDelays.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** NodeDelays node. */
            node: string;

            /** How late its timers run. */
            eventLoopMs: number;

            /** How long requests wait for it, in the node or in clients. */
            queueMs: number;

            /** How long writes wait for its backups. */
            replicationMs: number;

            /** Whether it or its clients reject requests that have waited too long. */
            isShedding: boolean;

            /**
             * Creates a new NodeDelays instance using the specified properties.
             * @param [properties] Properties to set
             * @returns NodeDelays instance
             */
            static create(properties: cache.v1.NodeDelays.$Shape): cache.v1.NodeDelays & cache.v1.NodeDelays.$Shape;
            static create(properties?: cache.v1.NodeDelays.$Properties): cache.v1.NodeDelays;

            /**
             * Encodes the specified NodeDelays message. Does not implicitly {@link cache.v1.NodeDelays.verify|verify} messages.
             * @param message NodeDelays message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.NodeDelays.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a NodeDelays message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.NodeDelays & cache.v1.NodeDelays.$Shape} NodeDelays
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.NodeDelays & cache.v1.NodeDelays.$Shape;
        }

        namespace NodeDelays {

            /** Properties of a NodeDelays. */
            interface $Properties {

                /** NodeDelays node */
                node?: (string|null)|undefined;

                /** How late its timers run. */
                eventLoopMs?: (number|null)|undefined;

                /** How long requests wait for it, in the node or in clients. */
                queueMs?: (number|null)|undefined;

                /** How long writes wait for its backups. */
                replicationMs?: (number|null)|undefined;

                /** Whether it or its clients reject requests that have waited too long. */
                isShedding?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a NodeDelays. */
            type $Shape = cache.v1.NodeDelays.$Properties;
        }

        /**
         * Properties of a ShardCounts.
         * @deprecated Use cache.v1.ShardCounts.$Properties instead.
         */
        interface IShardCounts extends cache.v1.ShardCounts.$Properties {
        }

        /** Represents a ShardCounts. */
        class ShardCounts {

            /**
             * Constructs a new ShardCounts.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ShardCounts.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ShardCounts total. */
            total: number;

            /** Shards whose primary holds a confirmed lease now. */
            serving: number;

            /**
             * Shards with fewer in-sync replicas than `copies`, or than the nodes could hold. On a single
             * node, every shard counts. Only replicas on responding nodes are counted.
             */
            underReplicated: number;

            /** The ids of the unavailable shards, and of the under-replicated ones. */
            unserved: number[];

            /** ShardCounts shortOfCopies. */
            shortOfCopies: number[];

            /** Shards that reject insync writes: survive is `region`, but all in-sync replicas are in one. */
            refusing: number;

            /**
             * The under-replicated shards whose last backup is a standby. It can still take over, without the
             * items that have changed since it left the in-sync set.
             */
            standbyOnly: number[];

            /**
             * Creates a new ShardCounts instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ShardCounts instance
             */
            static create(properties: cache.v1.ShardCounts.$Shape): cache.v1.ShardCounts & cache.v1.ShardCounts.$Shape;
            static create(properties?: cache.v1.ShardCounts.$Properties): cache.v1.ShardCounts;

            /**
             * Encodes the specified ShardCounts message. Does not implicitly {@link cache.v1.ShardCounts.verify|verify} messages.
             * @param message ShardCounts message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ShardCounts.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ShardCounts message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ShardCounts & cache.v1.ShardCounts.$Shape} ShardCounts
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ShardCounts & cache.v1.ShardCounts.$Shape;
        }

        namespace ShardCounts {

            /** Properties of a ShardCounts. */
            interface $Properties {

                /** ShardCounts total */
                total?: (number|null)|undefined;

                /** Shards whose primary holds a confirmed lease now. */
                serving?: (number|null)|undefined;

                /**
                 * Shards with fewer in-sync replicas than `copies`, or than the nodes could hold. On a single
                 * node, every shard counts. Only replicas on responding nodes are counted.
                 */
                underReplicated?: (number|null)|undefined;

                /** The ids of the unavailable shards, and of the under-replicated ones. */
                unserved?: (number[]|null)|undefined;

                /** ShardCounts shortOfCopies */
                shortOfCopies?: (number[]|null)|undefined;

                /** Shards that reject insync writes: survive is `region`, but all in-sync replicas are in one. */
                refusing?: (number|null)|undefined;

                /**
                 * The under-replicated shards whose last backup is a standby. It can still take over, without the
                 * items that have changed since it left the in-sync set.
                 */
                standbyOnly?: (number[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ShardCounts. */
            type $Shape = cache.v1.ShardCounts.$Properties;
        }

        /**
         * Properties of a NodeStatus.
         * @deprecated Use cache.v1.NodeStatus.$Properties instead.
         */
        interface INodeStatus extends cache.v1.NodeStatus.$Properties {
        }

        /** Represents a NodeStatus. */
        class NodeStatus {

            /**
             * Constructs a new NodeStatus.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.NodeStatus.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** NodeStatus id. */
            id: string;

            /** NodeStatus address. */
            address: string;

            /** NodeStatus httpAddress. */
            httpAddress: string;

            /** The process id; absent if the node is down. */
            pid?: (number|null)|undefined;

            /** NodeStatus region. */
            region: string;

            /** NodeStatus zone. */
            zone: string;

            /** NodeStatus state. */
            state: cache.v1.NodeAddress.State;

            /** NodeStatus incarnation. */
            incarnation: number;

            /** NodeStatus raftRole. */
            raftRole: cache.v1.NodeStatus.RaftRole;

            /** The number of primaries, and of backup replicas, on this node. */
            primaries: number;

            /** NodeStatus backups. */
            backups: number;

            /** NodeStatus memoryBytes. */
            memoryBytes: number;

            /** How many of its primaries hold a lease now; absent if the node is down. */
            serving?: (number|null)|undefined;

            /** What its removal could lose, if it may have the last replica of a shard; otherwise empty. */
            removalWarning: string;

            /**
             * Creates a new NodeStatus instance using the specified properties.
             * @param [properties] Properties to set
             * @returns NodeStatus instance
             */
            static create(properties: cache.v1.NodeStatus.$Shape): cache.v1.NodeStatus & cache.v1.NodeStatus.$Shape;
            static create(properties?: cache.v1.NodeStatus.$Properties): cache.v1.NodeStatus;

            /**
             * Encodes the specified NodeStatus message. Does not implicitly {@link cache.v1.NodeStatus.verify|verify} messages.
             * @param message NodeStatus message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.NodeStatus.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a NodeStatus message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.NodeStatus & cache.v1.NodeStatus.$Shape} NodeStatus
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.NodeStatus & cache.v1.NodeStatus.$Shape;
        }

        namespace NodeStatus {

            /** Properties of a NodeStatus. */
            interface $Properties {

                /** NodeStatus id */
                id?: (string|null)|undefined;

                /** NodeStatus address */
                address?: (string|null)|undefined;

                /** NodeStatus httpAddress */
                httpAddress?: (string|null)|undefined;

                /** The process id; absent if the node is down. */
                pid?: (number|null)|undefined;

                /** NodeStatus region */
                region?: (string|null)|undefined;

                /** NodeStatus zone */
                zone?: (string|null)|undefined;

                /** NodeStatus state */
                state?: (cache.v1.NodeAddress.State|null)|undefined;

                /** NodeStatus incarnation */
                incarnation?: (number|null)|undefined;

                /** NodeStatus raftRole */
                raftRole?: (cache.v1.NodeStatus.RaftRole|null)|undefined;

                /** The number of primaries, and of backup replicas, on this node. */
                primaries?: (number|null)|undefined;

                /** NodeStatus backups */
                backups?: (number|null)|undefined;

                /** NodeStatus memoryBytes */
                memoryBytes?: (number|null)|undefined;

                /** How many of its primaries hold a lease now; absent if the node is down. */
                serving?: (number|null)|undefined;

                /** What its removal could lose, if it may have the last replica of a shard; otherwise empty. */
                removalWarning?: (string|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a NodeStatus. */
            type $Shape = cache.v1.NodeStatus.$Properties;

            /** RaftRole enum. */
            enum RaftRole {

                /** UNKNOWN value */
                UNKNOWN = 0,

                /** LEADER value */
                LEADER = 1,

                /** FOLLOWER value */
                FOLLOWER = 2,

                /** CANDIDATE value */
                CANDIDATE = 3,

                /** LEARNER value */
                LEARNER = 4
            }
        }

        /**
         * Properties of a ListNodesRequest.
         * @deprecated Use cache.v1.ListNodesRequest.$Properties instead.
         */
        interface IListNodesRequest extends cache.v1.ListNodesRequest.$Properties {
        }

        /** Represents a ListNodesRequest. */
        class ListNodesRequest {

            /**
             * Constructs a new ListNodesRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ListNodesRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Creates a new ListNodesRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ListNodesRequest instance
             */
            static create(properties: cache.v1.ListNodesRequest.$Shape): cache.v1.ListNodesRequest & cache.v1.ListNodesRequest.$Shape;
            static create(properties?: cache.v1.ListNodesRequest.$Properties): cache.v1.ListNodesRequest;

            /**
             * Encodes the specified ListNodesRequest message. Does not implicitly {@link cache.v1.ListNodesRequest.verify|verify} messages.
             * @param message ListNodesRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ListNodesRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListNodesRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ListNodesRequest & cache.v1.ListNodesRequest.$Shape} ListNodesRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListNodesRequest & cache.v1.ListNodesRequest.$Shape;
        }

        namespace ListNodesRequest {

            /** Properties of a ListNodesRequest. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ListNodesRequest. */
            type $Shape = cache.v1.ListNodesRequest.$Properties;
        }

        /**
         * Properties of a ListNodesResponse.
         * @deprecated Use cache.v1.ListNodesResponse.$Properties instead.
         */
        interface IListNodesResponse extends cache.v1.ListNodesResponse.$Properties {
        }

        /** Represents a ListNodesResponse. */
        class ListNodesResponse {

            /**
             * Constructs a new ListNodesResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ListNodesResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ListNodesResponse nodes. */
            nodes: cache.v1.NodeStatus[];

            /** ListNodesResponse asOf. */
            asOf?: (cache.v1.AsOf|null)|undefined;

            /**
             * Creates a new ListNodesResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ListNodesResponse instance
             */
            static create(properties: cache.v1.ListNodesResponse.$Shape): cache.v1.ListNodesResponse & cache.v1.ListNodesResponse.$Shape;
            static create(properties?: cache.v1.ListNodesResponse.$Properties): cache.v1.ListNodesResponse;

            /**
             * Encodes the specified ListNodesResponse message. Does not implicitly {@link cache.v1.ListNodesResponse.verify|verify} messages.
             * @param message ListNodesResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ListNodesResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListNodesResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ListNodesResponse & cache.v1.ListNodesResponse.$Shape} ListNodesResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListNodesResponse & cache.v1.ListNodesResponse.$Shape;
        }

        namespace ListNodesResponse {

            /** Properties of a ListNodesResponse. */
            interface $Properties {

                /** ListNodesResponse nodes */
                nodes?: (cache.v1.NodeStatus.$Properties[]|null)|undefined;

                /** ListNodesResponse asOf */
                asOf?: (cache.v1.AsOf.$Properties|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ListNodesResponse. */
            type $Shape = cache.v1.ListNodesResponse.$Properties;
        }

        /**
         * Properties of a SetNodeStateRequest.
         * @deprecated Use cache.v1.SetNodeStateRequest.$Properties instead.
         */
        interface ISetNodeStateRequest extends cache.v1.SetNodeStateRequest.$Properties {
        }

        /** Represents a SetNodeStateRequest. */
        class SetNodeStateRequest {

            /**
             * Constructs a new SetNodeStateRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.SetNodeStateRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SetNodeStateRequest node. */
            node: string;

            /** ACTIVE, DRAINING or GONE. */
            state: cache.v1.NodeAddress.State;

            /** SetNodeStateRequest reason. */
            reason: string;

            /** SetNodeStateRequest requestId. */
            requestId: string;

            /** SetNodeStateRequest basisIndex. */
            basisIndex: number;

            /** Removes the node even if it may have the last replica of data that cannot be loaded again. */
            acceptLoss?: (boolean|null)|undefined;

            /**
             * Creates a new SetNodeStateRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns SetNodeStateRequest instance
             */
            static create(properties: cache.v1.SetNodeStateRequest.$Shape): cache.v1.SetNodeStateRequest & cache.v1.SetNodeStateRequest.$Shape;
            static create(properties?: cache.v1.SetNodeStateRequest.$Properties): cache.v1.SetNodeStateRequest;

            /**
             * Encodes the specified SetNodeStateRequest message. Does not implicitly {@link cache.v1.SetNodeStateRequest.verify|verify} messages.
             * @param message SetNodeStateRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.SetNodeStateRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SetNodeStateRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.SetNodeStateRequest & cache.v1.SetNodeStateRequest.$Shape} SetNodeStateRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.SetNodeStateRequest & cache.v1.SetNodeStateRequest.$Shape;
        }

        namespace SetNodeStateRequest {

            /** Properties of a SetNodeStateRequest. */
            interface $Properties {

                /** SetNodeStateRequest node */
                node?: (string|null)|undefined;

                /** ACTIVE, DRAINING or GONE. */
                state?: (cache.v1.NodeAddress.State|null)|undefined;

                /** SetNodeStateRequest reason */
                reason?: (string|null)|undefined;

                /** SetNodeStateRequest requestId */
                requestId?: (string|null)|undefined;

                /** SetNodeStateRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** Removes the node even if it may have the last replica of data that cannot be loaded again. */
                acceptLoss?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a SetNodeStateRequest. */
            type $Shape = cache.v1.SetNodeStateRequest.$Properties;
        }

        /**
         * Properties of a ListShardsRequest.
         * @deprecated Use cache.v1.ListShardsRequest.$Properties instead.
         */
        interface IListShardsRequest extends cache.v1.ListShardsRequest.$Properties {
        }

        /** Represents a ListShardsRequest. */
        class ListShardsRequest {

            /**
             * Constructs a new ListShardsRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ListShardsRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Empty = all. */
            ids: number[];

            /**
             * Creates a new ListShardsRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ListShardsRequest instance
             */
            static create(properties: cache.v1.ListShardsRequest.$Shape): cache.v1.ListShardsRequest & cache.v1.ListShardsRequest.$Shape;
            static create(properties?: cache.v1.ListShardsRequest.$Properties): cache.v1.ListShardsRequest;

            /**
             * Encodes the specified ListShardsRequest message. Does not implicitly {@link cache.v1.ListShardsRequest.verify|verify} messages.
             * @param message ListShardsRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ListShardsRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListShardsRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ListShardsRequest & cache.v1.ListShardsRequest.$Shape} ListShardsRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListShardsRequest & cache.v1.ListShardsRequest.$Shape;
        }

        namespace ListShardsRequest {

            /** Properties of a ListShardsRequest. */
            interface $Properties {

                /** Empty = all. */
                ids?: (number[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ListShardsRequest. */
            type $Shape = cache.v1.ListShardsRequest.$Properties;
        }

        /**
         * Properties of a ShardStatus.
         * @deprecated Use cache.v1.ShardStatus.$Properties instead.
         */
        interface IShardStatus extends cache.v1.ShardStatus.$Properties {
        }

        /** Represents a ShardStatus. */
        class ShardStatus {

            /**
             * Constructs a new ShardStatus.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ShardStatus.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ShardStatus record. */
            record?: (cache.v1.ShardRecord|null)|undefined;

            /**
             * serving, handing-over, failing-over or no-primary, according to the shard map. GetStatus
             * reports which primaries actually hold a lease.
             */
            state: string;

            /**
             * Creates a new ShardStatus instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ShardStatus instance
             */
            static create(properties: cache.v1.ShardStatus.$Shape): cache.v1.ShardStatus & cache.v1.ShardStatus.$Shape;
            static create(properties?: cache.v1.ShardStatus.$Properties): cache.v1.ShardStatus;

            /**
             * Encodes the specified ShardStatus message. Does not implicitly {@link cache.v1.ShardStatus.verify|verify} messages.
             * @param message ShardStatus message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ShardStatus.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ShardStatus message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ShardStatus & cache.v1.ShardStatus.$Shape} ShardStatus
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ShardStatus & cache.v1.ShardStatus.$Shape;
        }

        namespace ShardStatus {

            /** Properties of a ShardStatus. */
            interface $Properties {

                /** ShardStatus record */
                record?: (cache.v1.ShardRecord.$Properties|null)|undefined;

                /**
                 * serving, handing-over, failing-over or no-primary, according to the shard map. GetStatus
                 * reports which primaries actually hold a lease.
                 */
                state?: (string|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ShardStatus. */
            type $Shape = cache.v1.ShardStatus.$Properties;
        }

        /**
         * Properties of a ListShardsResponse.
         * @deprecated Use cache.v1.ListShardsResponse.$Properties instead.
         */
        interface IListShardsResponse extends cache.v1.ListShardsResponse.$Properties {
        }

        /** Represents a ListShardsResponse. */
        class ListShardsResponse {

            /**
             * Constructs a new ListShardsResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ListShardsResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ListShardsResponse shards. */
            shards: cache.v1.ShardStatus[];

            /** ListShardsResponse asOf. */
            asOf?: (cache.v1.AsOf|null)|undefined;

            /**
             * Creates a new ListShardsResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ListShardsResponse instance
             */
            static create(properties: cache.v1.ListShardsResponse.$Shape): cache.v1.ListShardsResponse & cache.v1.ListShardsResponse.$Shape;
            static create(properties?: cache.v1.ListShardsResponse.$Properties): cache.v1.ListShardsResponse;

            /**
             * Encodes the specified ListShardsResponse message. Does not implicitly {@link cache.v1.ListShardsResponse.verify|verify} messages.
             * @param message ListShardsResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ListShardsResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListShardsResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ListShardsResponse & cache.v1.ListShardsResponse.$Shape} ListShardsResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListShardsResponse & cache.v1.ListShardsResponse.$Shape;
        }

        namespace ListShardsResponse {

            /** Properties of a ListShardsResponse. */
            interface $Properties {

                /** ListShardsResponse shards */
                shards?: (cache.v1.ShardStatus.$Properties[]|null)|undefined;

                /** ListShardsResponse asOf */
                asOf?: (cache.v1.AsOf.$Properties|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ListShardsResponse. */
            type $Shape = cache.v1.ListShardsResponse.$Properties;
        }

        /**
         * Properties of a FailoverShardRequest.
         * @deprecated Use cache.v1.FailoverShardRequest.$Properties instead.
         */
        interface IFailoverShardRequest extends cache.v1.FailoverShardRequest.$Properties {
        }

        /** Represents a FailoverShardRequest. */
        class FailoverShardRequest {

            /**
             * Constructs a new FailoverShardRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.FailoverShardRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** FailoverShardRequest shard. */
            shard: number;

            /** The node to promote; empty = the best in-sync replica. */
            to: string;

            /** Not supported: the cluster rejects it. */
            force: boolean;

            /** FailoverShardRequest reason. */
            reason: string;

            /** FailoverShardRequest requestId. */
            requestId: string;

            /** FailoverShardRequest basisIndex. */
            basisIndex: number;

            /**
             * Creates a new FailoverShardRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns FailoverShardRequest instance
             */
            static create(properties: cache.v1.FailoverShardRequest.$Shape): cache.v1.FailoverShardRequest & cache.v1.FailoverShardRequest.$Shape;
            static create(properties?: cache.v1.FailoverShardRequest.$Properties): cache.v1.FailoverShardRequest;

            /**
             * Encodes the specified FailoverShardRequest message. Does not implicitly {@link cache.v1.FailoverShardRequest.verify|verify} messages.
             * @param message FailoverShardRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.FailoverShardRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a FailoverShardRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.FailoverShardRequest & cache.v1.FailoverShardRequest.$Shape} FailoverShardRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.FailoverShardRequest & cache.v1.FailoverShardRequest.$Shape;
        }

        namespace FailoverShardRequest {

            /** Properties of a FailoverShardRequest. */
            interface $Properties {

                /** FailoverShardRequest shard */
                shard?: (number|null)|undefined;

                /** The node to promote; empty = the best in-sync replica. */
                to?: (string|null)|undefined;

                /** Not supported: the cluster rejects it. */
                force?: (boolean|null)|undefined;

                /** FailoverShardRequest reason */
                reason?: (string|null)|undefined;

                /** FailoverShardRequest requestId */
                requestId?: (string|null)|undefined;

                /** FailoverShardRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a FailoverShardRequest. */
            type $Shape = cache.v1.FailoverShardRequest.$Properties;
        }

        /**
         * Properties of a MoveShardRequest.
         * @deprecated Use cache.v1.MoveShardRequest.$Properties instead.
         */
        interface IMoveShardRequest extends cache.v1.MoveShardRequest.$Properties {
        }

        /** Represents a MoveShardRequest. */
        class MoveShardRequest {

            /**
             * Constructs a new MoveShardRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.MoveShardRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** MoveShardRequest shard. */
            shard: number;

            /** The node whose replica moves; empty = the primary's. */
            from: string;

            /** The target node. If it already has an in-sync replica, only the primary role moves. */
            to: string;

            /** MoveShardRequest reason. */
            reason: string;

            /** MoveShardRequest requestId. */
            requestId: string;

            /** MoveShardRequest basisIndex. */
            basisIndex: number;

            /**
             * Creates a new MoveShardRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns MoveShardRequest instance
             */
            static create(properties: cache.v1.MoveShardRequest.$Shape): cache.v1.MoveShardRequest & cache.v1.MoveShardRequest.$Shape;
            static create(properties?: cache.v1.MoveShardRequest.$Properties): cache.v1.MoveShardRequest;

            /**
             * Encodes the specified MoveShardRequest message. Does not implicitly {@link cache.v1.MoveShardRequest.verify|verify} messages.
             * @param message MoveShardRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.MoveShardRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a MoveShardRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.MoveShardRequest & cache.v1.MoveShardRequest.$Shape} MoveShardRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.MoveShardRequest & cache.v1.MoveShardRequest.$Shape;
        }

        namespace MoveShardRequest {

            /** Properties of a MoveShardRequest. */
            interface $Properties {

                /** MoveShardRequest shard */
                shard?: (number|null)|undefined;

                /** The node whose replica moves; empty = the primary's. */
                from?: (string|null)|undefined;

                /** The target node. If it already has an in-sync replica, only the primary role moves. */
                to?: (string|null)|undefined;

                /** MoveShardRequest reason */
                reason?: (string|null)|undefined;

                /** MoveShardRequest requestId */
                requestId?: (string|null)|undefined;

                /** MoveShardRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a MoveShardRequest. */
            type $Shape = cache.v1.MoveShardRequest.$Properties;
        }

        /**
         * Properties of a SplitShardRequest.
         * @deprecated Use cache.v1.SplitShardRequest.$Properties instead.
         */
        interface ISplitShardRequest extends cache.v1.SplitShardRequest.$Properties {
        }

        /** Represents a SplitShardRequest. */
        class SplitShardRequest {

            /**
             * Constructs a new SplitShardRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.SplitShardRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SplitShardRequest shard. */
            shard: number;

            /** The first slot of the new shard; unset = in the middle. */
            at?: (number|null)|undefined;

            /** SplitShardRequest reason. */
            reason: string;

            /** SplitShardRequest requestId. */
            requestId: string;

            /** SplitShardRequest basisIndex. */
            basisIndex: number;

            /**
             * Creates a new SplitShardRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns SplitShardRequest instance
             */
            static create(properties: cache.v1.SplitShardRequest.$Shape): cache.v1.SplitShardRequest & cache.v1.SplitShardRequest.$Shape;
            static create(properties?: cache.v1.SplitShardRequest.$Properties): cache.v1.SplitShardRequest;

            /**
             * Encodes the specified SplitShardRequest message. Does not implicitly {@link cache.v1.SplitShardRequest.verify|verify} messages.
             * @param message SplitShardRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.SplitShardRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SplitShardRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.SplitShardRequest & cache.v1.SplitShardRequest.$Shape} SplitShardRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.SplitShardRequest & cache.v1.SplitShardRequest.$Shape;
        }

        namespace SplitShardRequest {

            /** Properties of a SplitShardRequest. */
            interface $Properties {

                /** SplitShardRequest shard */
                shard?: (number|null)|undefined;

                /** The first slot of the new shard; unset = in the middle. */
                at?: (number|null)|undefined;

                /** SplitShardRequest reason */
                reason?: (string|null)|undefined;

                /** SplitShardRequest requestId */
                requestId?: (string|null)|undefined;

                /** SplitShardRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a SplitShardRequest. */
            type $Shape = cache.v1.SplitShardRequest.$Properties;
        }

        /**
         * Properties of a MergeShardsRequest.
         * @deprecated Use cache.v1.MergeShardsRequest.$Properties instead.
         */
        interface IMergeShardsRequest extends cache.v1.MergeShardsRequest.$Properties {
        }

        /** Represents a MergeShardsRequest. */
        class MergeShardsRequest {

            /**
             * Constructs a new MergeShardsRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.MergeShardsRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** In any order. The merged shard keeps the lower id; the cluster's last shard takes the other. */
            shard: number;

            /** MergeShardsRequest other. */
            other: number;

            /** MergeShardsRequest reason. */
            reason: string;

            /** MergeShardsRequest requestId. */
            requestId: string;

            /** MergeShardsRequest basisIndex. */
            basisIndex: number;

            /**
             * Creates a new MergeShardsRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns MergeShardsRequest instance
             */
            static create(properties: cache.v1.MergeShardsRequest.$Shape): cache.v1.MergeShardsRequest & cache.v1.MergeShardsRequest.$Shape;
            static create(properties?: cache.v1.MergeShardsRequest.$Properties): cache.v1.MergeShardsRequest;

            /**
             * Encodes the specified MergeShardsRequest message. Does not implicitly {@link cache.v1.MergeShardsRequest.verify|verify} messages.
             * @param message MergeShardsRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.MergeShardsRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a MergeShardsRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.MergeShardsRequest & cache.v1.MergeShardsRequest.$Shape} MergeShardsRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.MergeShardsRequest & cache.v1.MergeShardsRequest.$Shape;
        }

        namespace MergeShardsRequest {

            /** Properties of a MergeShardsRequest. */
            interface $Properties {

                /** In any order. The merged shard keeps the lower id; the cluster's last shard takes the other. */
                shard?: (number|null)|undefined;

                /** MergeShardsRequest other */
                other?: (number|null)|undefined;

                /** MergeShardsRequest reason */
                reason?: (string|null)|undefined;

                /** MergeShardsRequest requestId */
                requestId?: (string|null)|undefined;

                /** MergeShardsRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a MergeShardsRequest. */
            type $Shape = cache.v1.MergeShardsRequest.$Properties;
        }

        /**
         * Properties of a VerifyShardRequest.
         * @deprecated Use cache.v1.VerifyShardRequest.$Properties instead.
         */
        interface IVerifyShardRequest extends cache.v1.VerifyShardRequest.$Properties {
        }

        /** Represents a VerifyShardRequest. */
        class VerifyShardRequest {

            /**
             * Constructs a new VerifyShardRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.VerifyShardRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** VerifyShardRequest shard. */
            shard: number;

            /** Empty = start a pass, or join the one that another caller has started. */
            pass: string;

            /**
             * Creates a new VerifyShardRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns VerifyShardRequest instance
             */
            static create(properties: cache.v1.VerifyShardRequest.$Shape): cache.v1.VerifyShardRequest & cache.v1.VerifyShardRequest.$Shape;
            static create(properties?: cache.v1.VerifyShardRequest.$Properties): cache.v1.VerifyShardRequest;

            /**
             * Encodes the specified VerifyShardRequest message. Does not implicitly {@link cache.v1.VerifyShardRequest.verify|verify} messages.
             * @param message VerifyShardRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.VerifyShardRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a VerifyShardRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.VerifyShardRequest & cache.v1.VerifyShardRequest.$Shape} VerifyShardRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.VerifyShardRequest & cache.v1.VerifyShardRequest.$Shape;
        }

        namespace VerifyShardRequest {

            /** Properties of a VerifyShardRequest. */
            interface $Properties {

                /** VerifyShardRequest shard */
                shard?: (number|null)|undefined;

                /** Empty = start a pass, or join the one that another caller has started. */
                pass?: (string|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a VerifyShardRequest. */
            type $Shape = cache.v1.VerifyShardRequest.$Properties;
        }

        /**
         * Properties of a ShardVerification.
         * @deprecated Use cache.v1.ShardVerification.$Properties instead.
         */
        interface IShardVerification extends cache.v1.ShardVerification.$Properties {
        }

        /** Represents a ShardVerification. */
        class ShardVerification {

            /**
             * Constructs a new ShardVerification.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ShardVerification.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ShardVerification shard. */
            shard: number;

            /** Empty if no comparison could start. */
            pass: string;

            /** running, equal, diverged or incomplete. */
            state: string;

            /**
             * Why not everything was compared: no-primary, no-backup, changed, catching-up or
             * unresponsive. A diverged shard may have a reason too.
             */
            reason: string;

            /** From 0 to 1. */
            progress: number;

            /** ShardVerification primary. */
            primary: string;

            /** The nodes of the backups and read replicas. */
            replicas: string[];

            /** The primary's items that have been compared. */
            items: number;

            /** ShardVerification differences. */
            differences: cache.v1.ReplicaDifference[];

            /**
             * Creates a new ShardVerification instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ShardVerification instance
             */
            static create(properties: cache.v1.ShardVerification.$Shape): cache.v1.ShardVerification & cache.v1.ShardVerification.$Shape;
            static create(properties?: cache.v1.ShardVerification.$Properties): cache.v1.ShardVerification;

            /**
             * Encodes the specified ShardVerification message. Does not implicitly {@link cache.v1.ShardVerification.verify|verify} messages.
             * @param message ShardVerification message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ShardVerification.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ShardVerification message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ShardVerification & cache.v1.ShardVerification.$Shape} ShardVerification
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ShardVerification & cache.v1.ShardVerification.$Shape;
        }

        namespace ShardVerification {

            /** Properties of a ShardVerification. */
            interface $Properties {

                /** ShardVerification shard */
                shard?: (number|null)|undefined;

                /** Empty if no comparison could start. */
                pass?: (string|null)|undefined;

                /** running, equal, diverged or incomplete. */
                state?: (string|null)|undefined;

                /**
                 * Why not everything was compared: no-primary, no-backup, changed, catching-up or
                 * unresponsive. A diverged shard may have a reason too.
                 */
                reason?: (string|null)|undefined;

                /** From 0 to 1. */
                progress?: (number|null)|undefined;

                /** ShardVerification primary */
                primary?: (string|null)|undefined;

                /** The nodes of the backups and read replicas. */
                replicas?: (string[]|null)|undefined;

                /** The primary's items that have been compared. */
                items?: (number|null)|undefined;

                /** ShardVerification differences */
                differences?: (cache.v1.ReplicaDifference.$Properties[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ShardVerification. */
            type $Shape = cache.v1.ShardVerification.$Properties;
        }

        /**
         * Properties of a ReplicaDifference.
         * @deprecated Use cache.v1.ReplicaDifference.$Properties instead.
         */
        interface IReplicaDifference extends cache.v1.ReplicaDifference.$Properties {
        }

        /** How one replica's items of one namespace differ. Each page of a collection counts as an item. */
        class ReplicaDifference {

            /**
             * Constructs a new ReplicaDifference.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ReplicaDifference.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ReplicaDifference node. */
            node: string;

            /** ReplicaDifference namespace. */
            namespace: string;

            /** Items that only the primary has. */
            missing: number;

            /** Items that the primary lacks. */
            extra: number;

            /** ReplicaDifference different. */
            different: number;

            /** The extra and different items that are durable or unevictable. */
            atRisk: number;

            /** Collections that lack pages on this replica, which may be the primary. */
            damaged: number;

            /**
             * Creates a new ReplicaDifference instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ReplicaDifference instance
             */
            static create(properties: cache.v1.ReplicaDifference.$Shape): cache.v1.ReplicaDifference & cache.v1.ReplicaDifference.$Shape;
            static create(properties?: cache.v1.ReplicaDifference.$Properties): cache.v1.ReplicaDifference;

            /**
             * Encodes the specified ReplicaDifference message. Does not implicitly {@link cache.v1.ReplicaDifference.verify|verify} messages.
             * @param message ReplicaDifference message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ReplicaDifference.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReplicaDifference message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ReplicaDifference & cache.v1.ReplicaDifference.$Shape} ReplicaDifference
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ReplicaDifference & cache.v1.ReplicaDifference.$Shape;
        }

        namespace ReplicaDifference {

            /** Properties of a ReplicaDifference. */
            interface $Properties {

                /** ReplicaDifference node */
                node?: (string|null)|undefined;

                /** ReplicaDifference namespace */
                namespace?: (string|null)|undefined;

                /** Items that only the primary has. */
                missing?: (number|null)|undefined;

                /** Items that the primary lacks. */
                extra?: (number|null)|undefined;

                /** ReplicaDifference different */
                different?: (number|null)|undefined;

                /** The extra and different items that are durable or unevictable. */
                atRisk?: (number|null)|undefined;

                /** Collections that lack pages on this replica, which may be the primary. */
                damaged?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ReplicaDifference. */
            type $Shape = cache.v1.ReplicaDifference.$Properties;
        }

        /**
         * Properties of a RepairShardRequest.
         * @deprecated Use cache.v1.RepairShardRequest.$Properties instead.
         */
        interface IRepairShardRequest extends cache.v1.RepairShardRequest.$Properties {
        }

        /** Represents a RepairShardRequest. */
        class RepairShardRequest {

            /**
             * Constructs a new RepairShardRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.RepairShardRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** RepairShardRequest shard. */
            shard: number;

            /** The shard's latest pass of VerifyShard. */
            pass: string;

            /** The node whose replica is discarded. */
            node: string;

            /** Allows discarding items that are at risk. */
            acceptLoss: boolean;

            /**
             * Creates a new RepairShardRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns RepairShardRequest instance
             */
            static create(properties: cache.v1.RepairShardRequest.$Shape): cache.v1.RepairShardRequest & cache.v1.RepairShardRequest.$Shape;
            static create(properties?: cache.v1.RepairShardRequest.$Properties): cache.v1.RepairShardRequest;

            /**
             * Encodes the specified RepairShardRequest message. Does not implicitly {@link cache.v1.RepairShardRequest.verify|verify} messages.
             * @param message RepairShardRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.RepairShardRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RepairShardRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.RepairShardRequest & cache.v1.RepairShardRequest.$Shape} RepairShardRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.RepairShardRequest & cache.v1.RepairShardRequest.$Shape;
        }

        namespace RepairShardRequest {

            /** Properties of a RepairShardRequest. */
            interface $Properties {

                /** RepairShardRequest shard */
                shard?: (number|null)|undefined;

                /** The shard's latest pass of VerifyShard. */
                pass?: (string|null)|undefined;

                /** The node whose replica is discarded. */
                node?: (string|null)|undefined;

                /** Allows discarding items that are at risk. */
                acceptLoss?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a RepairShardRequest. */
            type $Shape = cache.v1.RepairShardRequest.$Properties;
        }

        /**
         * Properties of a RepairShardResponse.
         * @deprecated Use cache.v1.RepairShardResponse.$Properties instead.
         */
        interface IRepairShardResponse extends cache.v1.RepairShardResponse.$Properties {
        }

        /** Represents a RepairShardResponse. */
        class RepairShardResponse {

            /**
             * Constructs a new RepairShardResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.RepairShardResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Creates a new RepairShardResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns RepairShardResponse instance
             */
            static create(properties: cache.v1.RepairShardResponse.$Shape): cache.v1.RepairShardResponse & cache.v1.RepairShardResponse.$Shape;
            static create(properties?: cache.v1.RepairShardResponse.$Properties): cache.v1.RepairShardResponse;

            /**
             * Encodes the specified RepairShardResponse message. Does not implicitly {@link cache.v1.RepairShardResponse.verify|verify} messages.
             * @param message RepairShardResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.RepairShardResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RepairShardResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.RepairShardResponse & cache.v1.RepairShardResponse.$Shape} RepairShardResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.RepairShardResponse & cache.v1.RepairShardResponse.$Shape;
        }

        namespace RepairShardResponse {

            /** Properties of a RepairShardResponse. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a RepairShardResponse. */
            type $Shape = cache.v1.RepairShardResponse.$Properties;
        }

        /**
         * Properties of a PlanDrainRequest.
         * @deprecated Use cache.v1.PlanDrainRequest.$Properties instead.
         */
        interface IPlanDrainRequest extends cache.v1.PlanDrainRequest.$Properties {
        }

        /** Represents a PlanDrainRequest. */
        class PlanDrainRequest {

            /**
             * Constructs a new PlanDrainRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.PlanDrainRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** PlanDrainRequest node. */
            node: string;

            /**
             * Creates a new PlanDrainRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns PlanDrainRequest instance
             */
            static create(properties: cache.v1.PlanDrainRequest.$Shape): cache.v1.PlanDrainRequest & cache.v1.PlanDrainRequest.$Shape;
            static create(properties?: cache.v1.PlanDrainRequest.$Properties): cache.v1.PlanDrainRequest;

            /**
             * Encodes the specified PlanDrainRequest message. Does not implicitly {@link cache.v1.PlanDrainRequest.verify|verify} messages.
             * @param message PlanDrainRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.PlanDrainRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PlanDrainRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.PlanDrainRequest & cache.v1.PlanDrainRequest.$Shape} PlanDrainRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.PlanDrainRequest & cache.v1.PlanDrainRequest.$Shape;
        }

        namespace PlanDrainRequest {

            /** Properties of a PlanDrainRequest. */
            interface $Properties {

                /** PlanDrainRequest node */
                node?: (string|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a PlanDrainRequest. */
            type $Shape = cache.v1.PlanDrainRequest.$Properties;
        }

        /**
         * Properties of a PlanRebalanceRequest.
         * @deprecated Use cache.v1.PlanRebalanceRequest.$Properties instead.
         */
        interface IPlanRebalanceRequest extends cache.v1.PlanRebalanceRequest.$Properties {
        }

        /** Represents a PlanRebalanceRequest. */
        class PlanRebalanceRequest {

            /**
             * Constructs a new PlanRebalanceRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.PlanRebalanceRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Moves shards only onto this node; empty = balance all nodes. */
            onto: string;

            /**
             * Creates a new PlanRebalanceRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns PlanRebalanceRequest instance
             */
            static create(properties: cache.v1.PlanRebalanceRequest.$Shape): cache.v1.PlanRebalanceRequest & cache.v1.PlanRebalanceRequest.$Shape;
            static create(properties?: cache.v1.PlanRebalanceRequest.$Properties): cache.v1.PlanRebalanceRequest;

            /**
             * Encodes the specified PlanRebalanceRequest message. Does not implicitly {@link cache.v1.PlanRebalanceRequest.verify|verify} messages.
             * @param message PlanRebalanceRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.PlanRebalanceRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PlanRebalanceRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.PlanRebalanceRequest & cache.v1.PlanRebalanceRequest.$Shape} PlanRebalanceRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.PlanRebalanceRequest & cache.v1.PlanRebalanceRequest.$Shape;
        }

        namespace PlanRebalanceRequest {

            /** Properties of a PlanRebalanceRequest. */
            interface $Properties {

                /** Moves shards only onto this node; empty = balance all nodes. */
                onto?: (string|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a PlanRebalanceRequest. */
            type $Shape = cache.v1.PlanRebalanceRequest.$Properties;
        }

        /**
         * Properties of a PlannedMove.
         * @deprecated Use cache.v1.PlannedMove.$Properties instead.
         */
        interface IPlannedMove extends cache.v1.PlannedMove.$Properties {
        }

        /** Represents a PlannedMove. */
        class PlannedMove {

            /**
             * Constructs a new PlannedMove.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.PlannedMove.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** PlannedMove shard. */
            shard: number;

            /** PlannedMove from. */
            from: string;

            /** PlannedMove to. */
            to: string;

            /** `copy` if a replica moves, or `role` if only the primary role does. */
            what: string;

            /** Size of the shard; 0 if only the role moves, or if the primary did not report it. */
            items: number;

            /** PlannedMove bytes. */
            bytes: number;

            /**
             * Creates a new PlannedMove instance using the specified properties.
             * @param [properties] Properties to set
             * @returns PlannedMove instance
             */
            static create(properties: cache.v1.PlannedMove.$Shape): cache.v1.PlannedMove & cache.v1.PlannedMove.$Shape;
            static create(properties?: cache.v1.PlannedMove.$Properties): cache.v1.PlannedMove;

            /**
             * Encodes the specified PlannedMove message. Does not implicitly {@link cache.v1.PlannedMove.verify|verify} messages.
             * @param message PlannedMove message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.PlannedMove.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PlannedMove message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.PlannedMove & cache.v1.PlannedMove.$Shape} PlannedMove
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.PlannedMove & cache.v1.PlannedMove.$Shape;
        }

        namespace PlannedMove {

            /** Properties of a PlannedMove. */
            interface $Properties {

                /** PlannedMove shard */
                shard?: (number|null)|undefined;

                /** PlannedMove from */
                from?: (string|null)|undefined;

                /** PlannedMove to */
                to?: (string|null)|undefined;

                /** `copy` if a replica moves, or `role` if only the primary role does. */
                what?: (string|null)|undefined;

                /** Size of the shard; 0 if only the role moves, or if the primary did not report it. */
                items?: (number|null)|undefined;

                /** PlannedMove bytes */
                bytes?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a PlannedMove. */
            type $Shape = cache.v1.PlannedMove.$Properties;
        }

        /**
         * Properties of a NodeBalance.
         * @deprecated Use cache.v1.NodeBalance.$Properties instead.
         */
        interface INodeBalance extends cache.v1.NodeBalance.$Properties {
        }

        /** A node's number of replicas and primaries, before and after the moves. */
        class NodeBalance {

            /**
             * Constructs a new NodeBalance.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.NodeBalance.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** NodeBalance node. */
            node: string;

            /** NodeBalance copiesBefore. */
            copiesBefore: number;

            /** NodeBalance copiesAfter. */
            copiesAfter: number;

            /** NodeBalance primariesBefore. */
            primariesBefore: number;

            /** NodeBalance primariesAfter. */
            primariesAfter: number;

            /**
             * Creates a new NodeBalance instance using the specified properties.
             * @param [properties] Properties to set
             * @returns NodeBalance instance
             */
            static create(properties: cache.v1.NodeBalance.$Shape): cache.v1.NodeBalance & cache.v1.NodeBalance.$Shape;
            static create(properties?: cache.v1.NodeBalance.$Properties): cache.v1.NodeBalance;

            /**
             * Encodes the specified NodeBalance message. Does not implicitly {@link cache.v1.NodeBalance.verify|verify} messages.
             * @param message NodeBalance message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.NodeBalance.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a NodeBalance message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.NodeBalance & cache.v1.NodeBalance.$Shape} NodeBalance
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.NodeBalance & cache.v1.NodeBalance.$Shape;
        }

        namespace NodeBalance {

            /** Properties of a NodeBalance. */
            interface $Properties {

                /** NodeBalance node */
                node?: (string|null)|undefined;

                /** NodeBalance copiesBefore */
                copiesBefore?: (number|null)|undefined;

                /** NodeBalance copiesAfter */
                copiesAfter?: (number|null)|undefined;

                /** NodeBalance primariesBefore */
                primariesBefore?: (number|null)|undefined;

                /** NodeBalance primariesAfter */
                primariesAfter?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a NodeBalance. */
            type $Shape = cache.v1.NodeBalance.$Properties;
        }

        /**
         * Properties of a PlanRebalanceResponse.
         * @deprecated Use cache.v1.PlanRebalanceResponse.$Properties instead.
         */
        interface IPlanRebalanceResponse extends cache.v1.PlanRebalanceResponse.$Properties {
        }

        /** Represents a PlanRebalanceResponse. */
        class PlanRebalanceResponse {

            /**
             * Constructs a new PlanRebalanceResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.PlanRebalanceResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** PlanRebalanceResponse moves. */
            moves: cache.v1.PlannedMove[];

            /** PlanRebalanceResponse nodes. */
            nodes: cache.v1.NodeBalance[];

            /** PlanRebalanceResponse asOf. */
            asOf?: (cache.v1.AsOf|null)|undefined;

            /**
             * Creates a new PlanRebalanceResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns PlanRebalanceResponse instance
             */
            static create(properties: cache.v1.PlanRebalanceResponse.$Shape): cache.v1.PlanRebalanceResponse & cache.v1.PlanRebalanceResponse.$Shape;
            static create(properties?: cache.v1.PlanRebalanceResponse.$Properties): cache.v1.PlanRebalanceResponse;

            /**
             * Encodes the specified PlanRebalanceResponse message. Does not implicitly {@link cache.v1.PlanRebalanceResponse.verify|verify} messages.
             * @param message PlanRebalanceResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.PlanRebalanceResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PlanRebalanceResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.PlanRebalanceResponse & cache.v1.PlanRebalanceResponse.$Shape} PlanRebalanceResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.PlanRebalanceResponse & cache.v1.PlanRebalanceResponse.$Shape;
        }

        namespace PlanRebalanceResponse {

            /** Properties of a PlanRebalanceResponse. */
            interface $Properties {

                /** PlanRebalanceResponse moves */
                moves?: (cache.v1.PlannedMove.$Properties[]|null)|undefined;

                /** PlanRebalanceResponse nodes */
                nodes?: (cache.v1.NodeBalance.$Properties[]|null)|undefined;

                /** PlanRebalanceResponse asOf */
                asOf?: (cache.v1.AsOf.$Properties|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a PlanRebalanceResponse. */
            type $Shape = cache.v1.PlanRebalanceResponse.$Properties;
        }

        /**
         * Properties of a RebalanceRequest.
         * @deprecated Use cache.v1.RebalanceRequest.$Properties instead.
         */
        interface IRebalanceRequest extends cache.v1.RebalanceRequest.$Properties {
        }

        /** Represents a RebalanceRequest. */
        class RebalanceRequest {

            /**
             * Constructs a new RebalanceRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.RebalanceRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** RebalanceRequest onto. */
            onto: string;

            /** RebalanceRequest reason. */
            reason: string;

            /** RebalanceRequest requestId. */
            requestId: string;

            /** RebalanceRequest basisIndex. */
            basisIndex: number;

            /**
             * Creates a new RebalanceRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns RebalanceRequest instance
             */
            static create(properties: cache.v1.RebalanceRequest.$Shape): cache.v1.RebalanceRequest & cache.v1.RebalanceRequest.$Shape;
            static create(properties?: cache.v1.RebalanceRequest.$Properties): cache.v1.RebalanceRequest;

            /**
             * Encodes the specified RebalanceRequest message. Does not implicitly {@link cache.v1.RebalanceRequest.verify|verify} messages.
             * @param message RebalanceRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.RebalanceRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RebalanceRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.RebalanceRequest & cache.v1.RebalanceRequest.$Shape} RebalanceRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.RebalanceRequest & cache.v1.RebalanceRequest.$Shape;
        }

        namespace RebalanceRequest {

            /** Properties of a RebalanceRequest. */
            interface $Properties {

                /** RebalanceRequest onto */
                onto?: (string|null)|undefined;

                /** RebalanceRequest reason */
                reason?: (string|null)|undefined;

                /** RebalanceRequest requestId */
                requestId?: (string|null)|undefined;

                /** RebalanceRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a RebalanceRequest. */
            type $Shape = cache.v1.RebalanceRequest.$Properties;
        }

        /**
         * Properties of a NamespaceConfig.
         * @deprecated Use cache.v1.NamespaceConfig.$Properties instead.
         */
        interface INamespaceConfig extends cache.v1.NamespaceConfig.$Properties {
        }

        /**
         * The settings of a namespace; see docs/reference/namespaces.md. Sizes are bytes and durations are
         * milliseconds; 0 means none, where that is allowed.
         */
        class NamespaceConfig {

            /**
             * Constructs a new NamespaceConfig.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.NamespaceConfig.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** lru, lfu, volatile-lru, volatile-lfu, tinylfu, s3fifo, adaptive or none. */
            eviction: string;

            /** The memory limit, summed over all shards and not counting replication. */
            maxBytes: number;

            /** NamespaceConfig maxItems. */
            maxItems: number;

            /** NamespaceConfig maxItemBytes. */
            maxItemBytes: number;

            /** NamespaceConfig ttlDefault. */
            ttlDefault: number;

            /** NamespaceConfig ttlMax. */
            ttlMax: number;

            /** NamespaceConfig ttlJitterPct. */
            ttlJitterPct: number;

            /** NamespaceConfig ttlNegative. */
            ttlNegative: number;

            /** NamespaceConfig ttlGrace. */
            ttlGrace: number;

            /** async, coherent or insync. */
            writeConcern: string;

            /** NamespaceConfig minInSync. */
            minInSync: number;

            /** linearizable, session, bounded or any. */
            readMode: string;

            /** NamespaceConfig maxStalenessMs. */
            maxStalenessMs: number;

            /** Whether clients may keep values in near caches, and the maximum time. */
            nearAllowed: boolean;

            /** NamespaceConfig nearMaxTtlMs. */
            nearMaxTtlMs: number;

            /** Restored items are stale after a longer cluster outage; 0 = never. */
            trustedOutage?: (number|null)|undefined;

            /** Limits on loads from the origin, over all clients: concurrent, and per second; 0 = no limit. */
            originConcurrency?: (number|null)|undefined;

            /** NamespaceConfig originRate. */
            originRate?: (number|null)|undefined;

            /** With such a limit: the load timeout, and the backoff after failed loads. */
            originTimeout?: (number|null)|undefined;

            /** NamespaceConfig originRest. */
            originRest?: (number|null)|undefined;

            /** The percentage of failed loads that opens the origin's circuit breaker; 0 = never. */
            originBreakerPct?: (number|null)|undefined;

            /** NamespaceConfig originAdaptive. */
            originAdaptive?: (boolean|null)|undefined;

            /** none or read_through. */
            origin?: (string|null)|undefined;

            /** cache, write_through or write_behind. */
            writePolicy?: (string|null)|undefined;

            /** Whether a partitioned region serves bounded reads with values of any age. */
            staleIfCutOff?: (boolean|null)|undefined;

            /** The database number that Redis clients SELECT for this namespace; 0 = none. */
            redisDb?: (number|null)|undefined;

            /**
             * Lets the namespace use up to this percentage of the memory pool that fixed-size namespaces
             * leave; 0 = max_bytes is fixed.
             */
            maxBytesPct?: (number|null)|undefined;

            /** Whether all keys map to one slot, and therefore to one shard. */
            oneSlot?: (boolean|null)|undefined;

            /** The phase of a migration from Redis: none, following, switched, returning or finished. */
            import?: (string|null)|undefined;

            /** manual, or auto to move memory automatically, down to balance_min_bytes. */
            balance?: (string|null)|undefined;

            /** NamespaceConfig balanceMinBytes. */
            balanceMinBytes?: (number|null)|undefined;

            /** The most elements that one Redis command, script or transaction may read or change. */
            maxStepElements?: (number|null)|undefined;

            /** Keyspace notification flags, as in Redis' notify-keyspace-events, or none. */
            keyspaceEvents?: (string|null)|undefined;

            /** trusted_outage affects no unevictable item, unless it was loaded or written to an origin. */
            trustedOutageAuto?: (boolean|null)|undefined;

            /** Whether writes are journaled to disk, and recovered if all replicas fail. */
            durable?: (boolean|null)|undefined;

            /** restore or empty: the contents after a recovery that may lack acknowledged writes. */
            onLoss?: (string|null)|undefined;

            /** What invalidates linked clusters: none, deletes, net-deletes or writes. */
            link?: (string|null)|undefined;

            /**
             * Creates a new NamespaceConfig instance using the specified properties.
             * @param [properties] Properties to set
             * @returns NamespaceConfig instance
             */
            static create(properties: cache.v1.NamespaceConfig.$Shape): cache.v1.NamespaceConfig & cache.v1.NamespaceConfig.$Shape;
            static create(properties?: cache.v1.NamespaceConfig.$Properties): cache.v1.NamespaceConfig;

            /**
             * Encodes the specified NamespaceConfig message. Does not implicitly {@link cache.v1.NamespaceConfig.verify|verify} messages.
             * @param message NamespaceConfig message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.NamespaceConfig.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a NamespaceConfig message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.NamespaceConfig & cache.v1.NamespaceConfig.$Shape} NamespaceConfig
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.NamespaceConfig & cache.v1.NamespaceConfig.$Shape;
        }

        namespace NamespaceConfig {

            /** Properties of a NamespaceConfig. */
            interface $Properties {

                /** lru, lfu, volatile-lru, volatile-lfu, tinylfu, s3fifo, adaptive or none. */
                eviction?: (string|null)|undefined;

                /** The memory limit, summed over all shards and not counting replication. */
                maxBytes?: (number|null)|undefined;

                /** NamespaceConfig maxItems */
                maxItems?: (number|null)|undefined;

                /** NamespaceConfig maxItemBytes */
                maxItemBytes?: (number|null)|undefined;

                /** NamespaceConfig ttlDefault */
                ttlDefault?: (number|null)|undefined;

                /** NamespaceConfig ttlMax */
                ttlMax?: (number|null)|undefined;

                /** NamespaceConfig ttlJitterPct */
                ttlJitterPct?: (number|null)|undefined;

                /** NamespaceConfig ttlNegative */
                ttlNegative?: (number|null)|undefined;

                /** NamespaceConfig ttlGrace */
                ttlGrace?: (number|null)|undefined;

                /** async, coherent or insync. */
                writeConcern?: (string|null)|undefined;

                /** NamespaceConfig minInSync */
                minInSync?: (number|null)|undefined;

                /** linearizable, session, bounded or any. */
                readMode?: (string|null)|undefined;

                /** NamespaceConfig maxStalenessMs */
                maxStalenessMs?: (number|null)|undefined;

                /** Whether clients may keep values in near caches, and the maximum time. */
                nearAllowed?: (boolean|null)|undefined;

                /** NamespaceConfig nearMaxTtlMs */
                nearMaxTtlMs?: (number|null)|undefined;

                /** Restored items are stale after a longer cluster outage; 0 = never. */
                trustedOutage?: (number|null)|undefined;

                /** Limits on loads from the origin, over all clients: concurrent, and per second; 0 = no limit. */
                originConcurrency?: (number|null)|undefined;

                /** NamespaceConfig originRate */
                originRate?: (number|null)|undefined;

                /** With such a limit: the load timeout, and the backoff after failed loads. */
                originTimeout?: (number|null)|undefined;

                /** NamespaceConfig originRest */
                originRest?: (number|null)|undefined;

                /** The percentage of failed loads that opens the origin's circuit breaker; 0 = never. */
                originBreakerPct?: (number|null)|undefined;

                /** NamespaceConfig originAdaptive */
                originAdaptive?: (boolean|null)|undefined;

                /** none or read_through. */
                origin?: (string|null)|undefined;

                /** cache, write_through or write_behind. */
                writePolicy?: (string|null)|undefined;

                /** Whether a partitioned region serves bounded reads with values of any age. */
                staleIfCutOff?: (boolean|null)|undefined;

                /** The database number that Redis clients SELECT for this namespace; 0 = none. */
                redisDb?: (number|null)|undefined;

                /**
                 * Lets the namespace use up to this percentage of the memory pool that fixed-size namespaces
                 * leave; 0 = max_bytes is fixed.
                 */
                maxBytesPct?: (number|null)|undefined;

                /** Whether all keys map to one slot, and therefore to one shard. */
                oneSlot?: (boolean|null)|undefined;

                /** The phase of a migration from Redis: none, following, switched, returning or finished. */
                "import"?: (string|null);

                /** manual, or auto to move memory automatically, down to balance_min_bytes. */
                balance?: (string|null)|undefined;

                /** NamespaceConfig balanceMinBytes */
                balanceMinBytes?: (number|null)|undefined;

                /** The most elements that one Redis command, script or transaction may read or change. */
                maxStepElements?: (number|null)|undefined;

                /** Keyspace notification flags, as in Redis' notify-keyspace-events, or none. */
                keyspaceEvents?: (string|null)|undefined;

                /** trusted_outage affects no unevictable item, unless it was loaded or written to an origin. */
                trustedOutageAuto?: (boolean|null)|undefined;

                /** Whether writes are journaled to disk, and recovered if all replicas fail. */
                durable?: (boolean|null)|undefined;

                /** restore or empty: the contents after a recovery that may lack acknowledged writes. */
                onLoss?: (string|null)|undefined;

                /** What invalidates linked clusters: none, deletes, net-deletes or writes. */
                link?: (string|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a NamespaceConfig. */
            type $Shape = cache.v1.NamespaceConfig.$Properties;
        }

        /**
         * Properties of a Namespace.
         * @deprecated Use cache.v1.Namespace.$Properties instead.
         */
        interface INamespace extends cache.v1.Namespace.$Properties {
        }

        /** Represents a Namespace. */
        class Namespace {

            /**
             * Constructs a new Namespace.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.Namespace.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Namespace name. */
            name: string;

            /** Raft index of its last change. */
            configVersion: number;

            /** Starts at 1 and increases with every flush. */
            generation: number;

            /** The newest config_version that the primary of every shard has applied. */
            effectiveVersion: number;

            /** Namespace config. */
            config?: (cache.v1.NamespaceConfig|null)|undefined;

            /** Namespace id. */
            id: number;

            /** `read_mode` was set before it was supported. Set it again to activate it. */
            readModeWaits: boolean;

            /** It skipped a link's flush during its import, which was neither repeated nor dismissed. */
            missedFlush: boolean;

            /** The slots in which it has lost data since the cutover of its import. */
            lostSlots: cache.v1.SlotRange[];

            /** A disaster recovery has closed it until its items are imported; see RecoverNamespace. */
            awaitsImport: boolean;

            /** Only in the response of GetNamespace. */
            asOf?: (cache.v1.AsOf|null)|undefined;

            /**
             * Creates a new Namespace instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Namespace instance
             */
            static create(properties: cache.v1.Namespace.$Shape): cache.v1.Namespace & cache.v1.Namespace.$Shape;
            static create(properties?: cache.v1.Namespace.$Properties): cache.v1.Namespace;

            /**
             * Encodes the specified Namespace message. Does not implicitly {@link cache.v1.Namespace.verify|verify} messages.
             * @param message Namespace message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.Namespace.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Namespace message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.Namespace & cache.v1.Namespace.$Shape} Namespace
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.Namespace & cache.v1.Namespace.$Shape;
        }

        namespace Namespace {

            /** Properties of a Namespace. */
            interface $Properties {

                /** Namespace name */
                name?: (string|null)|undefined;

                /** Raft index of its last change. */
                configVersion?: (number|null)|undefined;

                /** Starts at 1 and increases with every flush. */
                generation?: (number|null)|undefined;

                /** The newest config_version that the primary of every shard has applied. */
                effectiveVersion?: (number|null)|undefined;

                /** Namespace config */
                config?: (cache.v1.NamespaceConfig.$Properties|null)|undefined;

                /** Namespace id */
                id?: (number|null)|undefined;

                /** `read_mode` was set before it was supported. Set it again to activate it. */
                readModeWaits?: (boolean|null)|undefined;

                /** It skipped a link's flush during its import, which was neither repeated nor dismissed. */
                missedFlush?: (boolean|null)|undefined;

                /** The slots in which it has lost data since the cutover of its import. */
                lostSlots?: (cache.v1.SlotRange.$Properties[]|null)|undefined;

                /** A disaster recovery has closed it until its items are imported; see RecoverNamespace. */
                awaitsImport?: (boolean|null)|undefined;

                /** Only in the response of GetNamespace. */
                asOf?: (cache.v1.AsOf.$Properties|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Namespace. */
            type $Shape = cache.v1.Namespace.$Properties;
        }

        /**
         * Properties of a CreateNamespaceRequest.
         * @deprecated Use cache.v1.CreateNamespaceRequest.$Properties instead.
         */
        interface ICreateNamespaceRequest extends cache.v1.CreateNamespaceRequest.$Properties {
        }

        /** Represents a CreateNamespaceRequest. */
        class CreateNamespaceRequest {

            /**
             * Constructs a new CreateNamespaceRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.CreateNamespaceRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** CreateNamespaceRequest name. */
            name: string;

            /**
             * Settings of NamespaceConfig by name, as strings such as `lfu`, `64mb`, `10m` or `none`. kb, mb
             * and gb are powers of 1024; `ttl.default` is an alias of `ttl_default`. Omitted settings get
             * their defaults.
             */
            config: { [k: string]: string };

            /** CreateNamespaceRequest requestId. */
            requestId: string;

            /** CreateNamespaceRequest basisIndex. */
            basisIndex: number;

            /** Validates and responds as usual, but changes nothing. */
            dryRun: boolean;

            /**
             * Creates a new CreateNamespaceRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns CreateNamespaceRequest instance
             */
            static create(properties: cache.v1.CreateNamespaceRequest.$Shape): cache.v1.CreateNamespaceRequest & cache.v1.CreateNamespaceRequest.$Shape;
            static create(properties?: cache.v1.CreateNamespaceRequest.$Properties): cache.v1.CreateNamespaceRequest;

            /**
             * Encodes the specified CreateNamespaceRequest message. Does not implicitly {@link cache.v1.CreateNamespaceRequest.verify|verify} messages.
             * @param message CreateNamespaceRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.CreateNamespaceRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a CreateNamespaceRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.CreateNamespaceRequest & cache.v1.CreateNamespaceRequest.$Shape} CreateNamespaceRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.CreateNamespaceRequest & cache.v1.CreateNamespaceRequest.$Shape;
        }

        namespace CreateNamespaceRequest {

            /** Properties of a CreateNamespaceRequest. */
            interface $Properties {

                /** CreateNamespaceRequest name */
                name?: (string|null)|undefined;

                /**
                 * Settings of NamespaceConfig by name, as strings such as `lfu`, `64mb`, `10m` or `none`. kb, mb
                 * and gb are powers of 1024; `ttl.default` is an alias of `ttl_default`. Omitted settings get
                 * their defaults.
                 */
                config?: ({ [k: string]: string }|null)|undefined;

                /** CreateNamespaceRequest requestId */
                requestId?: (string|null)|undefined;

                /** CreateNamespaceRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** Validates and responds as usual, but changes nothing. */
                dryRun?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a CreateNamespaceRequest. */
            type $Shape = cache.v1.CreateNamespaceRequest.$Properties;
        }

        /**
         * Properties of a GetNamespaceRequest.
         * @deprecated Use cache.v1.GetNamespaceRequest.$Properties instead.
         */
        interface IGetNamespaceRequest extends cache.v1.GetNamespaceRequest.$Properties {
        }

        /** Represents a GetNamespaceRequest. */
        class GetNamespaceRequest {

            /**
             * Constructs a new GetNamespaceRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.GetNamespaceRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** GetNamespaceRequest name. */
            name: string;

            /**
             * Creates a new GetNamespaceRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns GetNamespaceRequest instance
             */
            static create(properties: cache.v1.GetNamespaceRequest.$Shape): cache.v1.GetNamespaceRequest & cache.v1.GetNamespaceRequest.$Shape;
            static create(properties?: cache.v1.GetNamespaceRequest.$Properties): cache.v1.GetNamespaceRequest;

            /**
             * Encodes the specified GetNamespaceRequest message. Does not implicitly {@link cache.v1.GetNamespaceRequest.verify|verify} messages.
             * @param message GetNamespaceRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.GetNamespaceRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a GetNamespaceRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.GetNamespaceRequest & cache.v1.GetNamespaceRequest.$Shape} GetNamespaceRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.GetNamespaceRequest & cache.v1.GetNamespaceRequest.$Shape;
        }

        namespace GetNamespaceRequest {

            /** Properties of a GetNamespaceRequest. */
            interface $Properties {

                /** GetNamespaceRequest name */
                name?: (string|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a GetNamespaceRequest. */
            type $Shape = cache.v1.GetNamespaceRequest.$Properties;
        }

        /**
         * Properties of a ListNamespacesRequest.
         * @deprecated Use cache.v1.ListNamespacesRequest.$Properties instead.
         */
        interface IListNamespacesRequest extends cache.v1.ListNamespacesRequest.$Properties {
        }

        /** Represents a ListNamespacesRequest. */
        class ListNamespacesRequest {

            /**
             * Constructs a new ListNamespacesRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ListNamespacesRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Creates a new ListNamespacesRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ListNamespacesRequest instance
             */
            static create(properties: cache.v1.ListNamespacesRequest.$Shape): cache.v1.ListNamespacesRequest & cache.v1.ListNamespacesRequest.$Shape;
            static create(properties?: cache.v1.ListNamespacesRequest.$Properties): cache.v1.ListNamespacesRequest;

            /**
             * Encodes the specified ListNamespacesRequest message. Does not implicitly {@link cache.v1.ListNamespacesRequest.verify|verify} messages.
             * @param message ListNamespacesRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ListNamespacesRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListNamespacesRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ListNamespacesRequest & cache.v1.ListNamespacesRequest.$Shape} ListNamespacesRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListNamespacesRequest & cache.v1.ListNamespacesRequest.$Shape;
        }

        namespace ListNamespacesRequest {

            /** Properties of a ListNamespacesRequest. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ListNamespacesRequest. */
            type $Shape = cache.v1.ListNamespacesRequest.$Properties;
        }

        /**
         * Properties of a ListNamespacesResponse.
         * @deprecated Use cache.v1.ListNamespacesResponse.$Properties instead.
         */
        interface IListNamespacesResponse extends cache.v1.ListNamespacesResponse.$Properties {
        }

        /** Represents a ListNamespacesResponse. */
        class ListNamespacesResponse {

            /**
             * Constructs a new ListNamespacesResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ListNamespacesResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ListNamespacesResponse namespaces. */
            namespaces: cache.v1.Namespace[];

            /** The names of those in which the caller may not invalidate. */
            unwritable: string[];

            /** Whether there are other namespaces, which the caller may not see. */
            hasHidden: boolean;

            /** ListNamespacesResponse asOf. */
            asOf?: (cache.v1.AsOf|null)|undefined;

            /**
             * Creates a new ListNamespacesResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ListNamespacesResponse instance
             */
            static create(properties: cache.v1.ListNamespacesResponse.$Shape): cache.v1.ListNamespacesResponse & cache.v1.ListNamespacesResponse.$Shape;
            static create(properties?: cache.v1.ListNamespacesResponse.$Properties): cache.v1.ListNamespacesResponse;

            /**
             * Encodes the specified ListNamespacesResponse message. Does not implicitly {@link cache.v1.ListNamespacesResponse.verify|verify} messages.
             * @param message ListNamespacesResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ListNamespacesResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListNamespacesResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ListNamespacesResponse & cache.v1.ListNamespacesResponse.$Shape} ListNamespacesResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListNamespacesResponse & cache.v1.ListNamespacesResponse.$Shape;
        }

        namespace ListNamespacesResponse {

            /** Properties of a ListNamespacesResponse. */
            interface $Properties {

                /** ListNamespacesResponse namespaces */
                namespaces?: (cache.v1.Namespace.$Properties[]|null)|undefined;

                /** The names of those in which the caller may not invalidate. */
                unwritable?: (string[]|null)|undefined;

                /** Whether there are other namespaces, which the caller may not see. */
                hasHidden?: (boolean|null)|undefined;

                /** ListNamespacesResponse asOf */
                asOf?: (cache.v1.AsOf.$Properties|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ListNamespacesResponse. */
            type $Shape = cache.v1.ListNamespacesResponse.$Properties;
        }

        /**
         * Properties of a GetNamespaceStatsRequest.
         * @deprecated Use cache.v1.GetNamespaceStatsRequest.$Properties instead.
         */
        interface IGetNamespaceStatsRequest extends cache.v1.GetNamespaceStatsRequest.$Properties {
        }

        /** Represents a GetNamespaceStatsRequest. */
        class GetNamespaceStatsRequest {

            /**
             * Constructs a new GetNamespaceStatsRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.GetNamespaceStatsRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Empty = all namespaces. */
            name: string;

            /** Whether to add a row for every shard. */
            byShard: boolean;

            /**
             * Creates a new GetNamespaceStatsRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns GetNamespaceStatsRequest instance
             */
            static create(properties: cache.v1.GetNamespaceStatsRequest.$Shape): cache.v1.GetNamespaceStatsRequest & cache.v1.GetNamespaceStatsRequest.$Shape;
            static create(properties?: cache.v1.GetNamespaceStatsRequest.$Properties): cache.v1.GetNamespaceStatsRequest;

            /**
             * Encodes the specified GetNamespaceStatsRequest message. Does not implicitly {@link cache.v1.GetNamespaceStatsRequest.verify|verify} messages.
             * @param message GetNamespaceStatsRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.GetNamespaceStatsRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a GetNamespaceStatsRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.GetNamespaceStatsRequest & cache.v1.GetNamespaceStatsRequest.$Shape} GetNamespaceStatsRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.GetNamespaceStatsRequest & cache.v1.GetNamespaceStatsRequest.$Shape;
        }

        namespace GetNamespaceStatsRequest {

            /** Properties of a GetNamespaceStatsRequest. */
            interface $Properties {

                /** Empty = all namespaces. */
                name?: (string|null)|undefined;

                /** Whether to add a row for every shard. */
                byShard?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a GetNamespaceStatsRequest. */
            type $Shape = cache.v1.GetNamespaceStatsRequest.$Properties;
        }

        /**
         * Properties of a NamespaceStats.
         * @deprecated Use cache.v1.NamespaceStats.$Properties instead.
         */
        interface INamespaceStats extends cache.v1.NamespaceStats.$Properties {
        }

        /** Represents a NamespaceStats. */
        class NamespaceStats {

            /**
             * Constructs a new NamespaceStats.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.NamespaceStats.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** NamespaceStats namespace. */
            namespace: string;

            /** Absent in the total over all shards. */
            shard?: (number|null)|undefined;

            /** Sizes, evictions and expirations are counted on primaries, reads on all replicas. */
            items: number;

            /** NamespaceStats bytes. */
            bytes: number;

            /** The limit on `bytes`. */
            budgetBytes: number;

            /** NamespaceStats hits. */
            hits: number;

            /** NamespaceStats misses. */
            misses: number;

            /** NamespaceStats stale. */
            stale: number;

            /** NamespaceStats negative. */
            negative: number;

            /** Live items evicted because of max_bytes, of max_items, or of a reduced budget. */
            evictedForBytes: number;

            /** NamespaceStats evictedForItems. */
            evictedForItems: number;

            /** NamespaceStats evictedByShrinking. */
            evictedByShrinking: number;

            /** Items that had already expired or been invalidated when they were evicted. */
            evictedDead: number;

            /** The sum of the ages of the evicted live items. */
            evictedAgeMs: number;

            /** NamespaceStats expirations. */
            expirations: number;

            /** NamespaceStats invalidations. */
            invalidations: number;

            /** Write-behind changes that have not reached the origin. */
            unflushed?: (number|null)|undefined;

            /**
             * Creates a new NamespaceStats instance using the specified properties.
             * @param [properties] Properties to set
             * @returns NamespaceStats instance
             */
            static create(properties: cache.v1.NamespaceStats.$Shape): cache.v1.NamespaceStats & cache.v1.NamespaceStats.$Shape;
            static create(properties?: cache.v1.NamespaceStats.$Properties): cache.v1.NamespaceStats;

            /**
             * Encodes the specified NamespaceStats message. Does not implicitly {@link cache.v1.NamespaceStats.verify|verify} messages.
             * @param message NamespaceStats message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.NamespaceStats.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a NamespaceStats message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.NamespaceStats & cache.v1.NamespaceStats.$Shape} NamespaceStats
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.NamespaceStats & cache.v1.NamespaceStats.$Shape;
        }

        namespace NamespaceStats {

            /** Properties of a NamespaceStats. */
            interface $Properties {

                /** NamespaceStats namespace */
                namespace?: (string|null)|undefined;

                /** Absent in the total over all shards. */
                shard?: (number|null)|undefined;

                /** Sizes, evictions and expirations are counted on primaries, reads on all replicas. */
                items?: (number|null)|undefined;

                /** NamespaceStats bytes */
                bytes?: (number|null)|undefined;

                /** The limit on `bytes`. */
                budgetBytes?: (number|null)|undefined;

                /** NamespaceStats hits */
                hits?: (number|null)|undefined;

                /** NamespaceStats misses */
                misses?: (number|null)|undefined;

                /** NamespaceStats stale */
                stale?: (number|null)|undefined;

                /** NamespaceStats negative */
                negative?: (number|null)|undefined;

                /** Live items evicted because of max_bytes, of max_items, or of a reduced budget. */
                evictedForBytes?: (number|null)|undefined;

                /** NamespaceStats evictedForItems */
                evictedForItems?: (number|null)|undefined;

                /** NamespaceStats evictedByShrinking */
                evictedByShrinking?: (number|null)|undefined;

                /** Items that had already expired or been invalidated when they were evicted. */
                evictedDead?: (number|null)|undefined;

                /** The sum of the ages of the evicted live items. */
                evictedAgeMs?: (number|null)|undefined;

                /** NamespaceStats expirations */
                expirations?: (number|null)|undefined;

                /** NamespaceStats invalidations */
                invalidations?: (number|null)|undefined;

                /** Write-behind changes that have not reached the origin. */
                unflushed?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a NamespaceStats. */
            type $Shape = cache.v1.NamespaceStats.$Properties;
        }

        /**
         * Properties of a GetNamespaceStatsResponse.
         * @deprecated Use cache.v1.GetNamespaceStatsResponse.$Properties instead.
         */
        interface IGetNamespaceStatsResponse extends cache.v1.GetNamespaceStatsResponse.$Properties {
        }

        /** Represents a GetNamespaceStatsResponse. */
        class GetNamespaceStatsResponse {

            /**
             * Constructs a new GetNamespaceStatsResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.GetNamespaceStatsResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Sorted by namespace and shard; a namespace's total comes first. */
            stats: cache.v1.NamespaceStats[];

            /** Nodes that did not respond. Their numbers are missing. */
            silentNodes: string[];

            /** Totals per region over all namespaces, sorted by name. */
            regions: cache.v1.RegionStats[];

            /** GetNamespaceStatsResponse asOf. */
            asOf?: (cache.v1.AsOf|null)|undefined;

            /**
             * Creates a new GetNamespaceStatsResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns GetNamespaceStatsResponse instance
             */
            static create(properties: cache.v1.GetNamespaceStatsResponse.$Shape): cache.v1.GetNamespaceStatsResponse & cache.v1.GetNamespaceStatsResponse.$Shape;
            static create(properties?: cache.v1.GetNamespaceStatsResponse.$Properties): cache.v1.GetNamespaceStatsResponse;

            /**
             * Encodes the specified GetNamespaceStatsResponse message. Does not implicitly {@link cache.v1.GetNamespaceStatsResponse.verify|verify} messages.
             * @param message GetNamespaceStatsResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.GetNamespaceStatsResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a GetNamespaceStatsResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.GetNamespaceStatsResponse & cache.v1.GetNamespaceStatsResponse.$Shape} GetNamespaceStatsResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.GetNamespaceStatsResponse & cache.v1.GetNamespaceStatsResponse.$Shape;
        }

        namespace GetNamespaceStatsResponse {

            /** Properties of a GetNamespaceStatsResponse. */
            interface $Properties {

                /** Sorted by namespace and shard; a namespace's total comes first. */
                stats?: (cache.v1.NamespaceStats.$Properties[]|null)|undefined;

                /** Nodes that did not respond. Their numbers are missing. */
                silentNodes?: (string[]|null)|undefined;

                /** Totals per region over all namespaces, sorted by name. */
                regions?: (cache.v1.RegionStats.$Properties[]|null)|undefined;

                /** GetNamespaceStatsResponse asOf */
                asOf?: (cache.v1.AsOf.$Properties|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a GetNamespaceStatsResponse. */
            type $Shape = cache.v1.GetNamespaceStatsResponse.$Properties;
        }

        /**
         * Properties of a ListHotKeysRequest.
         * @deprecated Use cache.v1.ListHotKeysRequest.$Properties instead.
         */
        interface IListHotKeysRequest extends cache.v1.ListHotKeysRequest.$Properties {
        }

        /** Represents a ListHotKeysRequest. */
        class ListHotKeysRequest {

            /**
             * Constructs a new ListHotKeysRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ListHotKeysRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Lists each node's five busiest keys of the last second, hot or not. */
            busiest: boolean;

            /**
             * Creates a new ListHotKeysRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ListHotKeysRequest instance
             */
            static create(properties: cache.v1.ListHotKeysRequest.$Shape): cache.v1.ListHotKeysRequest & cache.v1.ListHotKeysRequest.$Shape;
            static create(properties?: cache.v1.ListHotKeysRequest.$Properties): cache.v1.ListHotKeysRequest;

            /**
             * Encodes the specified ListHotKeysRequest message. Does not implicitly {@link cache.v1.ListHotKeysRequest.verify|verify} messages.
             * @param message ListHotKeysRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ListHotKeysRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListHotKeysRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ListHotKeysRequest & cache.v1.ListHotKeysRequest.$Shape} ListHotKeysRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListHotKeysRequest & cache.v1.ListHotKeysRequest.$Shape;
        }

        namespace ListHotKeysRequest {

            /** Properties of a ListHotKeysRequest. */
            interface $Properties {

                /** Lists each node's five busiest keys of the last second, hot or not. */
                busiest?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ListHotKeysRequest. */
            type $Shape = cache.v1.ListHotKeysRequest.$Properties;
        }

        /**
         * Properties of a HotKey.
         * @deprecated Use cache.v1.HotKey.$Properties instead.
         */
        interface IHotKey extends cache.v1.HotKey.$Properties {
        }

        /** One key at one node. Rates are per second, measured in the last full second. */
        class HotKey {

            /**
             * Constructs a new HotKey.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.HotKey.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** HotKey namespace. */
            namespace: string;

            /** HotKey key. */
            key: Uint8Array;

            /** HotKey shard. */
            shard: number;

            /** HotKey node. */
            node: string;

            /**
             * The key's requests in thousandths of the node's capacity. Includes reads served by near caches,
             * so it may exceed 1000.
             */
            weightPermille: number;

            /** Reads served by the node, and reads served by clients' near caches. */
            reads: number;

            /** HotKey nearReads. */
            nearReads: number;

            /** HotKey writes. */
            writes: number;

            /** Value bytes read and written at the node. */
            bytes: number;

            /** Milliseconds since the key became hot. */
            sinceMs: number;

            /** Whether clients may cache the key locally; false if it is written too often. */
            keptNear: boolean;

            /**
             * Creates a new HotKey instance using the specified properties.
             * @param [properties] Properties to set
             * @returns HotKey instance
             */
            static create(properties: cache.v1.HotKey.$Shape): cache.v1.HotKey & cache.v1.HotKey.$Shape;
            static create(properties?: cache.v1.HotKey.$Properties): cache.v1.HotKey;

            /**
             * Encodes the specified HotKey message. Does not implicitly {@link cache.v1.HotKey.verify|verify} messages.
             * @param message HotKey message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.HotKey.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a HotKey message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.HotKey & cache.v1.HotKey.$Shape} HotKey
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.HotKey & cache.v1.HotKey.$Shape;
        }

        namespace HotKey {

            /** Properties of a HotKey. */
            interface $Properties {

                /** HotKey namespace */
                namespace?: (string|null)|undefined;

                /** HotKey key */
                key?: (Uint8Array|null)|undefined;

                /** HotKey shard */
                shard?: (number|null)|undefined;

                /** HotKey node */
                node?: (string|null)|undefined;

                /**
                 * The key's requests in thousandths of the node's capacity. Includes reads served by near caches,
                 * so it may exceed 1000.
                 */
                weightPermille?: (number|null)|undefined;

                /** Reads served by the node, and reads served by clients' near caches. */
                reads?: (number|null)|undefined;

                /** HotKey nearReads */
                nearReads?: (number|null)|undefined;

                /** HotKey writes */
                writes?: (number|null)|undefined;

                /** Value bytes read and written at the node. */
                bytes?: (number|null)|undefined;

                /** Milliseconds since the key became hot. */
                sinceMs?: (number|null)|undefined;

                /** Whether clients may cache the key locally; false if it is written too often. */
                keptNear?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a HotKey. */
            type $Shape = cache.v1.HotKey.$Properties;
        }

        /**
         * Properties of a ListHotKeysResponse.
         * @deprecated Use cache.v1.ListHotKeysResponse.$Properties instead.
         */
        interface IListHotKeysResponse extends cache.v1.ListHotKeysResponse.$Properties {
        }

        /** Represents a ListHotKeysResponse. */
        class ListHotKeysResponse {

            /**
             * Constructs a new ListHotKeysResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ListHotKeysResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Heaviest first. */
            keys: cache.v1.HotKey[];

            /** Nodes that did not respond. Their keys are missing. */
            silentNodes: string[];

            /** ListHotKeysResponse asOf. */
            asOf?: (cache.v1.AsOf|null)|undefined;

            /**
             * Creates a new ListHotKeysResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ListHotKeysResponse instance
             */
            static create(properties: cache.v1.ListHotKeysResponse.$Shape): cache.v1.ListHotKeysResponse & cache.v1.ListHotKeysResponse.$Shape;
            static create(properties?: cache.v1.ListHotKeysResponse.$Properties): cache.v1.ListHotKeysResponse;

            /**
             * Encodes the specified ListHotKeysResponse message. Does not implicitly {@link cache.v1.ListHotKeysResponse.verify|verify} messages.
             * @param message ListHotKeysResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ListHotKeysResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListHotKeysResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ListHotKeysResponse & cache.v1.ListHotKeysResponse.$Shape} ListHotKeysResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListHotKeysResponse & cache.v1.ListHotKeysResponse.$Shape;
        }

        namespace ListHotKeysResponse {

            /** Properties of a ListHotKeysResponse. */
            interface $Properties {

                /** Heaviest first. */
                keys?: (cache.v1.HotKey.$Properties[]|null)|undefined;

                /** Nodes that did not respond. Their keys are missing. */
                silentNodes?: (string[]|null)|undefined;

                /** ListHotKeysResponse asOf */
                asOf?: (cache.v1.AsOf.$Properties|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ListHotKeysResponse. */
            type $Shape = cache.v1.ListHotKeysResponse.$Properties;
        }

        /**
         * Properties of a RegionStats.
         * @deprecated Use cache.v1.RegionStats.$Properties instead.
         */
        interface IRegionStats extends cache.v1.RegionStats.$Properties {
        }

        /** The counters of a region's nodes since node start. */
        class RegionStats {

            /**
             * Constructs a new RegionStats.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.RegionStats.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** RegionStats region. */
            region: string;

            /** RegionStats nodes. */
            nodes: number;

            /** Reads served by non-primary replicas in this region. */
            copyReads: number;

            /** The maximum replica lag; absent if it is unknown or there is no replica. */
            stalenessMs?: (number|null)|undefined;

            /** Bytes sent to other regions, as transmitted on the network. */
            sentBytes: number;

            /**
             * Creates a new RegionStats instance using the specified properties.
             * @param [properties] Properties to set
             * @returns RegionStats instance
             */
            static create(properties: cache.v1.RegionStats.$Shape): cache.v1.RegionStats & cache.v1.RegionStats.$Shape;
            static create(properties?: cache.v1.RegionStats.$Properties): cache.v1.RegionStats;

            /**
             * Encodes the specified RegionStats message. Does not implicitly {@link cache.v1.RegionStats.verify|verify} messages.
             * @param message RegionStats message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.RegionStats.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RegionStats message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.RegionStats & cache.v1.RegionStats.$Shape} RegionStats
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.RegionStats & cache.v1.RegionStats.$Shape;
        }

        namespace RegionStats {

            /** Properties of a RegionStats. */
            interface $Properties {

                /** RegionStats region */
                region?: (string|null)|undefined;

                /** RegionStats nodes */
                nodes?: (number|null)|undefined;

                /** Reads served by non-primary replicas in this region. */
                copyReads?: (number|null)|undefined;

                /** The maximum replica lag; absent if it is unknown or there is no replica. */
                stalenessMs?: (number|null)|undefined;

                /** Bytes sent to other regions, as transmitted on the network. */
                sentBytes?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a RegionStats. */
            type $Shape = cache.v1.RegionStats.$Properties;
        }

        /**
         * Properties of a SetNamespaceRequest.
         * @deprecated Use cache.v1.SetNamespaceRequest.$Properties instead.
         */
        interface ISetNamespaceRequest extends cache.v1.SetNamespaceRequest.$Properties {
        }

        /** Represents a SetNamespaceRequest. */
        class SetNamespaceRequest {

            /**
             * Constructs a new SetNamespaceRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.SetNamespaceRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SetNamespaceRequest name. */
            name: string;

            /** As in CreateNamespaceRequest. Omitted settings are unchanged. */
            config: { [k: string]: string };

            /** Applies the change only if config_version has this value; 0 = unconditional. */
            expectVersion: number;

            /** SetNamespaceRequest requestId. */
            requestId: string;

            /** SetNamespaceRequest basisIndex. */
            basisIndex: number;

            /** SetNamespaceRequest dryRun. */
            dryRun: boolean;

            /** Allows a change that discards unevictable items, or makes them evictable. */
            acceptLoss?: (boolean|null)|undefined;

            /**
             * Creates a new SetNamespaceRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns SetNamespaceRequest instance
             */
            static create(properties: cache.v1.SetNamespaceRequest.$Shape): cache.v1.SetNamespaceRequest & cache.v1.SetNamespaceRequest.$Shape;
            static create(properties?: cache.v1.SetNamespaceRequest.$Properties): cache.v1.SetNamespaceRequest;

            /**
             * Encodes the specified SetNamespaceRequest message. Does not implicitly {@link cache.v1.SetNamespaceRequest.verify|verify} messages.
             * @param message SetNamespaceRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.SetNamespaceRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SetNamespaceRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.SetNamespaceRequest & cache.v1.SetNamespaceRequest.$Shape} SetNamespaceRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.SetNamespaceRequest & cache.v1.SetNamespaceRequest.$Shape;
        }

        namespace SetNamespaceRequest {

            /** Properties of a SetNamespaceRequest. */
            interface $Properties {

                /** SetNamespaceRequest name */
                name?: (string|null)|undefined;

                /** As in CreateNamespaceRequest. Omitted settings are unchanged. */
                config?: ({ [k: string]: string }|null)|undefined;

                /** Applies the change only if config_version has this value; 0 = unconditional. */
                expectVersion?: (number|null)|undefined;

                /** SetNamespaceRequest requestId */
                requestId?: (string|null)|undefined;

                /** SetNamespaceRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** SetNamespaceRequest dryRun */
                dryRun?: (boolean|null)|undefined;

                /** Allows a change that discards unevictable items, or makes them evictable. */
                acceptLoss?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a SetNamespaceRequest. */
            type $Shape = cache.v1.SetNamespaceRequest.$Properties;
        }

        /**
         * Properties of a FlushNamespaceRequest.
         * @deprecated Use cache.v1.FlushNamespaceRequest.$Properties instead.
         */
        interface IFlushNamespaceRequest extends cache.v1.FlushNamespaceRequest.$Properties {
        }

        /** Represents a FlushNamespaceRequest. */
        class FlushNamespaceRequest {

            /**
             * Constructs a new FlushNamespaceRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.FlushNamespaceRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** FlushNamespaceRequest name. */
            name: string;

            /** FlushNamespaceRequest requestId. */
            requestId: string;

            /** FlushNamespaceRequest basisIndex. */
            basisIndex: number;

            /** Allows discarding unevictable items. */
            acceptLoss?: (boolean|null)|undefined;

            /**
             * Creates a new FlushNamespaceRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns FlushNamespaceRequest instance
             */
            static create(properties: cache.v1.FlushNamespaceRequest.$Shape): cache.v1.FlushNamespaceRequest & cache.v1.FlushNamespaceRequest.$Shape;
            static create(properties?: cache.v1.FlushNamespaceRequest.$Properties): cache.v1.FlushNamespaceRequest;

            /**
             * Encodes the specified FlushNamespaceRequest message. Does not implicitly {@link cache.v1.FlushNamespaceRequest.verify|verify} messages.
             * @param message FlushNamespaceRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.FlushNamespaceRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a FlushNamespaceRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.FlushNamespaceRequest & cache.v1.FlushNamespaceRequest.$Shape} FlushNamespaceRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.FlushNamespaceRequest & cache.v1.FlushNamespaceRequest.$Shape;
        }

        namespace FlushNamespaceRequest {

            /** Properties of a FlushNamespaceRequest. */
            interface $Properties {

                /** FlushNamespaceRequest name */
                name?: (string|null)|undefined;

                /** FlushNamespaceRequest requestId */
                requestId?: (string|null)|undefined;

                /** FlushNamespaceRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** Allows discarding unevictable items. */
                acceptLoss?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a FlushNamespaceRequest. */
            type $Shape = cache.v1.FlushNamespaceRequest.$Properties;
        }

        /**
         * Properties of a DismissFlushRequest.
         * @deprecated Use cache.v1.DismissFlushRequest.$Properties instead.
         */
        interface IDismissFlushRequest extends cache.v1.DismissFlushRequest.$Properties {
        }

        /** Represents a DismissFlushRequest. */
        class DismissFlushRequest {

            /**
             * Constructs a new DismissFlushRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.DismissFlushRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** The namespace. */
            name: string;

            /** DismissFlushRequest requestId. */
            requestId: string;

            /** DismissFlushRequest basisIndex. */
            basisIndex: number;

            /**
             * Creates a new DismissFlushRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns DismissFlushRequest instance
             */
            static create(properties: cache.v1.DismissFlushRequest.$Shape): cache.v1.DismissFlushRequest & cache.v1.DismissFlushRequest.$Shape;
            static create(properties?: cache.v1.DismissFlushRequest.$Properties): cache.v1.DismissFlushRequest;

            /**
             * Encodes the specified DismissFlushRequest message. Does not implicitly {@link cache.v1.DismissFlushRequest.verify|verify} messages.
             * @param message DismissFlushRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.DismissFlushRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DismissFlushRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.DismissFlushRequest & cache.v1.DismissFlushRequest.$Shape} DismissFlushRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.DismissFlushRequest & cache.v1.DismissFlushRequest.$Shape;
        }

        namespace DismissFlushRequest {

            /** Properties of a DismissFlushRequest. */
            interface $Properties {

                /** The namespace. */
                name?: (string|null)|undefined;

                /** DismissFlushRequest requestId */
                requestId?: (string|null)|undefined;

                /** DismissFlushRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a DismissFlushRequest. */
            type $Shape = cache.v1.DismissFlushRequest.$Properties;
        }

        /**
         * Properties of an AcceptImportLossRequest.
         * @deprecated Use cache.v1.AcceptImportLossRequest.$Properties instead.
         */
        interface IAcceptImportLossRequest extends cache.v1.AcceptImportLossRequest.$Properties {
        }

        /** Represents an AcceptImportLossRequest. */
        class AcceptImportLossRequest {

            /**
             * Constructs a new AcceptImportLossRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.AcceptImportLossRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** The namespace. */
            name: string;

            /** AcceptImportLossRequest requestId. */
            requestId: string;

            /** AcceptImportLossRequest basisIndex. */
            basisIndex: number;

            /** The namespace's config_version at which the caller saw the loss. */
            configVersion: number;

            /**
             * Creates a new AcceptImportLossRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns AcceptImportLossRequest instance
             */
            static create(properties: cache.v1.AcceptImportLossRequest.$Shape): cache.v1.AcceptImportLossRequest & cache.v1.AcceptImportLossRequest.$Shape;
            static create(properties?: cache.v1.AcceptImportLossRequest.$Properties): cache.v1.AcceptImportLossRequest;

            /**
             * Encodes the specified AcceptImportLossRequest message. Does not implicitly {@link cache.v1.AcceptImportLossRequest.verify|verify} messages.
             * @param message AcceptImportLossRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.AcceptImportLossRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an AcceptImportLossRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.AcceptImportLossRequest & cache.v1.AcceptImportLossRequest.$Shape} AcceptImportLossRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.AcceptImportLossRequest & cache.v1.AcceptImportLossRequest.$Shape;
        }

        namespace AcceptImportLossRequest {

            /** Properties of an AcceptImportLossRequest. */
            interface $Properties {

                /** The namespace. */
                name?: (string|null)|undefined;

                /** AcceptImportLossRequest requestId */
                requestId?: (string|null)|undefined;

                /** AcceptImportLossRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** The namespace's config_version at which the caller saw the loss. */
                configVersion?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an AcceptImportLossRequest. */
            type $Shape = cache.v1.AcceptImportLossRequest.$Properties;
        }

        /**
         * Properties of a RecoverNamespaceRequest.
         * @deprecated Use cache.v1.RecoverNamespaceRequest.$Properties instead.
         */
        interface IRecoverNamespaceRequest extends cache.v1.RecoverNamespaceRequest.$Properties {
        }

        /** Represents a RecoverNamespaceRequest. */
        class RecoverNamespaceRequest {

            /**
             * Constructs a new RecoverNamespaceRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.RecoverNamespaceRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** RecoverNamespaceRequest name. */
            name: string;

            /** RecoverNamespaceRequest requestId. */
            requestId: string;

            /** RecoverNamespaceRequest basisIndex. */
            basisIndex: number;

            /** Ends the wait for lost locks instead, although they may still be held. */
            locks: boolean;

            /**
             * Creates a new RecoverNamespaceRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns RecoverNamespaceRequest instance
             */
            static create(properties: cache.v1.RecoverNamespaceRequest.$Shape): cache.v1.RecoverNamespaceRequest & cache.v1.RecoverNamespaceRequest.$Shape;
            static create(properties?: cache.v1.RecoverNamespaceRequest.$Properties): cache.v1.RecoverNamespaceRequest;

            /**
             * Encodes the specified RecoverNamespaceRequest message. Does not implicitly {@link cache.v1.RecoverNamespaceRequest.verify|verify} messages.
             * @param message RecoverNamespaceRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.RecoverNamespaceRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RecoverNamespaceRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.RecoverNamespaceRequest & cache.v1.RecoverNamespaceRequest.$Shape} RecoverNamespaceRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.RecoverNamespaceRequest & cache.v1.RecoverNamespaceRequest.$Shape;
        }

        namespace RecoverNamespaceRequest {

            /** Properties of a RecoverNamespaceRequest. */
            interface $Properties {

                /** RecoverNamespaceRequest name */
                name?: (string|null)|undefined;

                /** RecoverNamespaceRequest requestId */
                requestId?: (string|null)|undefined;

                /** RecoverNamespaceRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** Ends the wait for lost locks instead, although they may still be held. */
                locks?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a RecoverNamespaceRequest. */
            type $Shape = cache.v1.RecoverNamespaceRequest.$Properties;
        }

        /**
         * Properties of a DeleteNamespaceRequest.
         * @deprecated Use cache.v1.DeleteNamespaceRequest.$Properties instead.
         */
        interface IDeleteNamespaceRequest extends cache.v1.DeleteNamespaceRequest.$Properties {
        }

        /** Represents a DeleteNamespaceRequest. */
        class DeleteNamespaceRequest {

            /**
             * Constructs a new DeleteNamespaceRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.DeleteNamespaceRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** DeleteNamespaceRequest name. */
            name: string;

            /** DeleteNamespaceRequest requestId. */
            requestId: string;

            /** DeleteNamespaceRequest basisIndex. */
            basisIndex: number;

            /** Allows discarding unevictable items and unflushed writes. */
            acceptLoss?: (boolean|null)|undefined;

            /**
             * Creates a new DeleteNamespaceRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns DeleteNamespaceRequest instance
             */
            static create(properties: cache.v1.DeleteNamespaceRequest.$Shape): cache.v1.DeleteNamespaceRequest & cache.v1.DeleteNamespaceRequest.$Shape;
            static create(properties?: cache.v1.DeleteNamespaceRequest.$Properties): cache.v1.DeleteNamespaceRequest;

            /**
             * Encodes the specified DeleteNamespaceRequest message. Does not implicitly {@link cache.v1.DeleteNamespaceRequest.verify|verify} messages.
             * @param message DeleteNamespaceRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.DeleteNamespaceRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DeleteNamespaceRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.DeleteNamespaceRequest & cache.v1.DeleteNamespaceRequest.$Shape} DeleteNamespaceRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.DeleteNamespaceRequest & cache.v1.DeleteNamespaceRequest.$Shape;
        }

        namespace DeleteNamespaceRequest {

            /** Properties of a DeleteNamespaceRequest. */
            interface $Properties {

                /** DeleteNamespaceRequest name */
                name?: (string|null)|undefined;

                /** DeleteNamespaceRequest requestId */
                requestId?: (string|null)|undefined;

                /** DeleteNamespaceRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** Allows discarding unevictable items and unflushed writes. */
                acceptLoss?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a DeleteNamespaceRequest. */
            type $Shape = cache.v1.DeleteNamespaceRequest.$Properties;
        }

        /**
         * Properties of a WaitEffectiveRequest.
         * @deprecated Use cache.v1.WaitEffectiveRequest.$Properties instead.
         */
        interface IWaitEffectiveRequest extends cache.v1.WaitEffectiveRequest.$Properties {
        }

        /** Represents a WaitEffectiveRequest. */
        class WaitEffectiveRequest {

            /**
             * Constructs a new WaitEffectiveRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.WaitEffectiveRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** WaitEffectiveRequest name. */
            name: string;

            /** The config_version to wait for. The wait also ends if the namespace is deleted. */
            version: number;

            /**
             * Creates a new WaitEffectiveRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns WaitEffectiveRequest instance
             */
            static create(properties: cache.v1.WaitEffectiveRequest.$Shape): cache.v1.WaitEffectiveRequest & cache.v1.WaitEffectiveRequest.$Shape;
            static create(properties?: cache.v1.WaitEffectiveRequest.$Properties): cache.v1.WaitEffectiveRequest;

            /**
             * Encodes the specified WaitEffectiveRequest message. Does not implicitly {@link cache.v1.WaitEffectiveRequest.verify|verify} messages.
             * @param message WaitEffectiveRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.WaitEffectiveRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a WaitEffectiveRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.WaitEffectiveRequest & cache.v1.WaitEffectiveRequest.$Shape} WaitEffectiveRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.WaitEffectiveRequest & cache.v1.WaitEffectiveRequest.$Shape;
        }

        namespace WaitEffectiveRequest {

            /** Properties of a WaitEffectiveRequest. */
            interface $Properties {

                /** WaitEffectiveRequest name */
                name?: (string|null)|undefined;

                /** The config_version to wait for. The wait also ends if the namespace is deleted. */
                version?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a WaitEffectiveRequest. */
            type $Shape = cache.v1.WaitEffectiveRequest.$Properties;
        }

        /**
         * Properties of a WaitEffectiveResponse.
         * @deprecated Use cache.v1.WaitEffectiveResponse.$Properties instead.
         */
        interface IWaitEffectiveResponse extends cache.v1.WaitEffectiveResponse.$Properties {
        }

        /** Represents a WaitEffectiveResponse. */
        class WaitEffectiveResponse {

            /**
             * Constructs a new WaitEffectiveResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.WaitEffectiveResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** WaitEffectiveResponse effectiveVersion. */
            effectiveVersion: number;

            /**
             * Creates a new WaitEffectiveResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns WaitEffectiveResponse instance
             */
            static create(properties: cache.v1.WaitEffectiveResponse.$Shape): cache.v1.WaitEffectiveResponse & cache.v1.WaitEffectiveResponse.$Shape;
            static create(properties?: cache.v1.WaitEffectiveResponse.$Properties): cache.v1.WaitEffectiveResponse;

            /**
             * Encodes the specified WaitEffectiveResponse message. Does not implicitly {@link cache.v1.WaitEffectiveResponse.verify|verify} messages.
             * @param message WaitEffectiveResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.WaitEffectiveResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a WaitEffectiveResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.WaitEffectiveResponse & cache.v1.WaitEffectiveResponse.$Shape} WaitEffectiveResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.WaitEffectiveResponse & cache.v1.WaitEffectiveResponse.$Shape;
        }

        namespace WaitEffectiveResponse {

            /** Properties of a WaitEffectiveResponse. */
            interface $Properties {

                /** WaitEffectiveResponse effectiveVersion */
                effectiveVersion?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a WaitEffectiveResponse. */
            type $Shape = cache.v1.WaitEffectiveResponse.$Properties;
        }

        /**
         * Properties of a ListOperationsRequest.
         * @deprecated Use cache.v1.ListOperationsRequest.$Properties instead.
         */
        interface IListOperationsRequest extends cache.v1.ListOperationsRequest.$Properties {
        }

        /** Represents a ListOperationsRequest. */
        class ListOperationsRequest {

            /**
             * Constructs a new ListOperationsRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ListOperationsRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Whether to include finished operations. */
            ended: boolean;

            /** Lists only these operations and their sub-operations, finished or not; empty = all. */
            ids: number[];

            /**
             * Creates a new ListOperationsRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ListOperationsRequest instance
             */
            static create(properties: cache.v1.ListOperationsRequest.$Shape): cache.v1.ListOperationsRequest & cache.v1.ListOperationsRequest.$Shape;
            static create(properties?: cache.v1.ListOperationsRequest.$Properties): cache.v1.ListOperationsRequest;

            /**
             * Encodes the specified ListOperationsRequest message. Does not implicitly {@link cache.v1.ListOperationsRequest.verify|verify} messages.
             * @param message ListOperationsRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ListOperationsRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListOperationsRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ListOperationsRequest & cache.v1.ListOperationsRequest.$Shape} ListOperationsRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListOperationsRequest & cache.v1.ListOperationsRequest.$Shape;
        }

        namespace ListOperationsRequest {

            /** Properties of a ListOperationsRequest. */
            interface $Properties {

                /** Whether to include finished operations. */
                ended?: (boolean|null)|undefined;

                /** Lists only these operations and their sub-operations, finished or not; empty = all. */
                ids?: (number[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ListOperationsRequest. */
            type $Shape = cache.v1.ListOperationsRequest.$Properties;
        }

        /**
         * Properties of an OperationProgress.
         * @deprecated Use cache.v1.OperationProgress.$Properties instead.
         */
        interface IOperationProgress extends cache.v1.OperationProgress.$Properties {
        }

        /** The progress of an operation, as reported by the nodes involved. */
        class OperationProgress {

            /**
             * Constructs a new OperationProgress.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.OperationProgress.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Completed moves, and all moves of the operation. */
            moves: number;

            /** OperationProgress movesTotal. */
            movesTotal: number;

            /** Items and bytes copied so far, and the totals known so far. */
            items: number;

            /** OperationProgress itemsTotal. */
            itemsTotal: number;

            /** OperationProgress bytes. */
            bytes: number;

            /** OperationProgress bytesTotal. */
            bytesTotal: number;

            /**
             * Creates a new OperationProgress instance using the specified properties.
             * @param [properties] Properties to set
             * @returns OperationProgress instance
             */
            static create(properties: cache.v1.OperationProgress.$Shape): cache.v1.OperationProgress & cache.v1.OperationProgress.$Shape;
            static create(properties?: cache.v1.OperationProgress.$Properties): cache.v1.OperationProgress;

            /**
             * Encodes the specified OperationProgress message. Does not implicitly {@link cache.v1.OperationProgress.verify|verify} messages.
             * @param message OperationProgress message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.OperationProgress.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an OperationProgress message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.OperationProgress & cache.v1.OperationProgress.$Shape} OperationProgress
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.OperationProgress & cache.v1.OperationProgress.$Shape;
        }

        namespace OperationProgress {

            /** Properties of an OperationProgress. */
            interface $Properties {

                /** Completed moves, and all moves of the operation. */
                moves?: (number|null)|undefined;

                /** OperationProgress movesTotal */
                movesTotal?: (number|null)|undefined;

                /** Items and bytes copied so far, and the totals known so far. */
                items?: (number|null)|undefined;

                /** OperationProgress itemsTotal */
                itemsTotal?: (number|null)|undefined;

                /** OperationProgress bytes */
                bytes?: (number|null)|undefined;

                /** OperationProgress bytesTotal */
                bytesTotal?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an OperationProgress. */
            type $Shape = cache.v1.OperationProgress.$Properties;
        }

        /**
         * Properties of an Operation.
         * @deprecated Use cache.v1.Operation.$Properties instead.
         */
        interface IOperation extends cache.v1.Operation.$Properties {
        }

        /** Represents an Operation. */
        class Operation {

            /**
             * Constructs a new Operation.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.Operation.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Operation id. */
            id: number;

            /** hand-over, move, split, merge, drain or rebalance. */
            kind: string;

            /** For a hand-over, move, split or merge. */
            shard?: (number|null)|undefined;

            /** Operation to. */
            to?: (cache.v1.Member|null)|undefined;

            /** queued, moving or releasing; finally done, aborted or superseded. */
            phase: string;

            /** Operation reason. */
            reason: string;

            /** Operation from. */
            from?: (cache.v1.Member|null)|undefined;

            /** The node being drained. */
            node: string;

            /** The drain, rebalance or merge that it is part of; 0 = none. */
            parent: number;

            /** A description of the current stage, such as `copying`. */
            step: string;

            /** Why the operation did not complete as requested. */
            outcome: string;

            /** The Raft indexes of its first and last entry; ended_at is 0 while it runs. */
            beganAt: number;

            /** Operation endedAt. */
            endedAt: number;

            /** Operation progress. */
            progress?: (cache.v1.OperationProgress|null)|undefined;

            /** For a split: the first slot of the new shard, and the new shard once it exists. */
            at?: (number|null)|undefined;

            /** Operation into. */
            into?: (number|null)|undefined;

            /** For a merge: the absorbed shard, and the former id of the shard that took its id. */
            other?: (number|null)|undefined;

            /** Operation renumbered. */
            renumbered?: (number|null)|undefined;

            /**
             * Creates a new Operation instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Operation instance
             */
            static create(properties: cache.v1.Operation.$Shape): cache.v1.Operation & cache.v1.Operation.$Shape;
            static create(properties?: cache.v1.Operation.$Properties): cache.v1.Operation;

            /**
             * Encodes the specified Operation message. Does not implicitly {@link cache.v1.Operation.verify|verify} messages.
             * @param message Operation message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.Operation.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an Operation message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.Operation & cache.v1.Operation.$Shape} Operation
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.Operation & cache.v1.Operation.$Shape;
        }

        namespace Operation {

            /** Properties of an Operation. */
            interface $Properties {

                /** Operation id */
                id?: (number|null)|undefined;

                /** hand-over, move, split, merge, drain or rebalance. */
                kind?: (string|null)|undefined;

                /** For a hand-over, move, split or merge. */
                shard?: (number|null)|undefined;

                /** Operation to */
                to?: (cache.v1.Member.$Properties|null)|undefined;

                /** queued, moving or releasing; finally done, aborted or superseded. */
                phase?: (string|null)|undefined;

                /** Operation reason */
                reason?: (string|null)|undefined;

                /** Operation from */
                from?: (cache.v1.Member.$Properties|null)|undefined;

                /** The node being drained. */
                node?: (string|null)|undefined;

                /** The drain, rebalance or merge that it is part of; 0 = none. */
                parent?: (number|null)|undefined;

                /** A description of the current stage, such as `copying`. */
                step?: (string|null)|undefined;

                /** Why the operation did not complete as requested. */
                outcome?: (string|null)|undefined;

                /** The Raft indexes of its first and last entry; ended_at is 0 while it runs. */
                beganAt?: (number|null)|undefined;

                /** Operation endedAt */
                endedAt?: (number|null)|undefined;

                /** Operation progress */
                progress?: (cache.v1.OperationProgress.$Properties|null)|undefined;

                /** For a split: the first slot of the new shard, and the new shard once it exists. */
                at?: (number|null)|undefined;

                /** Operation into */
                into?: (number|null)|undefined;

                /** For a merge: the absorbed shard, and the former id of the shard that took its id. */
                other?: (number|null)|undefined;

                /** Operation renumbered */
                renumbered?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an Operation. */
            type $Shape = cache.v1.Operation.$Properties;
        }

        /**
         * Properties of a CancelOperationRequest.
         * @deprecated Use cache.v1.CancelOperationRequest.$Properties instead.
         */
        interface ICancelOperationRequest extends cache.v1.CancelOperationRequest.$Properties {
        }

        /** Represents a CancelOperationRequest. */
        class CancelOperationRequest {

            /**
             * Constructs a new CancelOperationRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.CancelOperationRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** CancelOperationRequest id. */
            id: number;

            /** CancelOperationRequest reason. */
            reason: string;

            /** CancelOperationRequest requestId. */
            requestId: string;

            /** CancelOperationRequest basisIndex. */
            basisIndex: number;

            /**
             * Creates a new CancelOperationRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns CancelOperationRequest instance
             */
            static create(properties: cache.v1.CancelOperationRequest.$Shape): cache.v1.CancelOperationRequest & cache.v1.CancelOperationRequest.$Shape;
            static create(properties?: cache.v1.CancelOperationRequest.$Properties): cache.v1.CancelOperationRequest;

            /**
             * Encodes the specified CancelOperationRequest message. Does not implicitly {@link cache.v1.CancelOperationRequest.verify|verify} messages.
             * @param message CancelOperationRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.CancelOperationRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a CancelOperationRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.CancelOperationRequest & cache.v1.CancelOperationRequest.$Shape} CancelOperationRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.CancelOperationRequest & cache.v1.CancelOperationRequest.$Shape;
        }

        namespace CancelOperationRequest {

            /** Properties of a CancelOperationRequest. */
            interface $Properties {

                /** CancelOperationRequest id */
                id?: (number|null)|undefined;

                /** CancelOperationRequest reason */
                reason?: (string|null)|undefined;

                /** CancelOperationRequest requestId */
                requestId?: (string|null)|undefined;

                /** CancelOperationRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a CancelOperationRequest. */
            type $Shape = cache.v1.CancelOperationRequest.$Properties;
        }

        /**
         * Properties of a ListOperationsResponse.
         * @deprecated Use cache.v1.ListOperationsResponse.$Properties instead.
         */
        interface IListOperationsResponse extends cache.v1.ListOperationsResponse.$Properties {
        }

        /** Represents a ListOperationsResponse. */
        class ListOperationsResponse {

            /**
             * Constructs a new ListOperationsResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ListOperationsResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ListOperationsResponse operations. */
            operations: cache.v1.Operation[];

            /** ListOperationsResponse asOf. */
            asOf?: (cache.v1.AsOf|null)|undefined;

            /**
             * Creates a new ListOperationsResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ListOperationsResponse instance
             */
            static create(properties: cache.v1.ListOperationsResponse.$Shape): cache.v1.ListOperationsResponse & cache.v1.ListOperationsResponse.$Shape;
            static create(properties?: cache.v1.ListOperationsResponse.$Properties): cache.v1.ListOperationsResponse;

            /**
             * Encodes the specified ListOperationsResponse message. Does not implicitly {@link cache.v1.ListOperationsResponse.verify|verify} messages.
             * @param message ListOperationsResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ListOperationsResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListOperationsResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ListOperationsResponse & cache.v1.ListOperationsResponse.$Shape} ListOperationsResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListOperationsResponse & cache.v1.ListOperationsResponse.$Shape;
        }

        namespace ListOperationsResponse {

            /** Properties of a ListOperationsResponse. */
            interface $Properties {

                /** ListOperationsResponse operations */
                operations?: (cache.v1.Operation.$Properties[]|null)|undefined;

                /** ListOperationsResponse asOf */
                asOf?: (cache.v1.AsOf.$Properties|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ListOperationsResponse. */
            type $Shape = cache.v1.ListOperationsResponse.$Properties;
        }

        /**
         * Properties of a ListHistoryRequest.
         * @deprecated Use cache.v1.ListHistoryRequest.$Properties instead.
         */
        interface IListHistoryRequest extends cache.v1.ListHistoryRequest.$Properties {
        }

        /** Represents a ListHistoryRequest. */
        class ListHistoryRequest {

            /**
             * Constructs a new ListHistoryRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ListHistoryRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Returns the newest `limit` rows; 0 = all. */
            limit: number;

            /** Only rows above this Raft index. */
            afterIndex: number;

            /**
             * Creates a new ListHistoryRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ListHistoryRequest instance
             */
            static create(properties: cache.v1.ListHistoryRequest.$Shape): cache.v1.ListHistoryRequest & cache.v1.ListHistoryRequest.$Shape;
            static create(properties?: cache.v1.ListHistoryRequest.$Properties): cache.v1.ListHistoryRequest;

            /**
             * Encodes the specified ListHistoryRequest message. Does not implicitly {@link cache.v1.ListHistoryRequest.verify|verify} messages.
             * @param message ListHistoryRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ListHistoryRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListHistoryRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ListHistoryRequest & cache.v1.ListHistoryRequest.$Shape} ListHistoryRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListHistoryRequest & cache.v1.ListHistoryRequest.$Shape;
        }

        namespace ListHistoryRequest {

            /** Properties of a ListHistoryRequest. */
            interface $Properties {

                /** Returns the newest `limit` rows; 0 = all. */
                limit?: (number|null)|undefined;

                /** Only rows above this Raft index. */
                afterIndex?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ListHistoryRequest. */
            type $Shape = cache.v1.ListHistoryRequest.$Properties;
        }

        /**
         * Properties of a HistoryRow.
         * @deprecated Use cache.v1.HistoryRow.$Properties instead.
         */
        interface IHistoryRow extends cache.v1.HistoryRow.$Properties {
        }

        /** Represents a HistoryRow. */
        class HistoryRow {

            /**
             * Constructs a new HistoryRow.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.HistoryRow.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** HistoryRow index. */
            index: number;

            /** The leader's Unix time in milliseconds, for display only. */
            time: number;

            /** For example failover. */
            kind: string;

            /** HistoryRow shards. */
            shards: number[];

            /** HistoryRow from. */
            from: string;

            /** HistoryRow to. */
            to: string;

            /** HistoryRow reason. */
            reason: string;

            /** The requesting user; empty for automatic changes and unauthenticated callers. */
            by: string;

            /**
             * Creates a new HistoryRow instance using the specified properties.
             * @param [properties] Properties to set
             * @returns HistoryRow instance
             */
            static create(properties: cache.v1.HistoryRow.$Shape): cache.v1.HistoryRow & cache.v1.HistoryRow.$Shape;
            static create(properties?: cache.v1.HistoryRow.$Properties): cache.v1.HistoryRow;

            /**
             * Encodes the specified HistoryRow message. Does not implicitly {@link cache.v1.HistoryRow.verify|verify} messages.
             * @param message HistoryRow message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.HistoryRow.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a HistoryRow message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.HistoryRow & cache.v1.HistoryRow.$Shape} HistoryRow
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.HistoryRow & cache.v1.HistoryRow.$Shape;
        }

        namespace HistoryRow {

            /** Properties of a HistoryRow. */
            interface $Properties {

                /** HistoryRow index */
                index?: (number|null)|undefined;

                /** The leader's Unix time in milliseconds, for display only. */
                time?: (number|null)|undefined;

                /** For example failover. */
                kind?: (string|null)|undefined;

                /** HistoryRow shards */
                shards?: (number[]|null)|undefined;

                /** HistoryRow from */
                from?: (string|null)|undefined;

                /** HistoryRow to */
                to?: (string|null)|undefined;

                /** HistoryRow reason */
                reason?: (string|null)|undefined;

                /** The requesting user; empty for automatic changes and unauthenticated callers. */
                by?: (string|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a HistoryRow. */
            type $Shape = cache.v1.HistoryRow.$Properties;
        }

        /**
         * Properties of a ListHistoryResponse.
         * @deprecated Use cache.v1.ListHistoryResponse.$Properties instead.
         */
        interface IListHistoryResponse extends cache.v1.ListHistoryResponse.$Properties {
        }

        /** Represents a ListHistoryResponse. */
        class ListHistoryResponse {

            /**
             * Constructs a new ListHistoryResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ListHistoryResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Oldest first. */
            rows: cache.v1.HistoryRow[];

            /** ListHistoryResponse asOf. */
            asOf?: (cache.v1.AsOf|null)|undefined;

            /**
             * Creates a new ListHistoryResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ListHistoryResponse instance
             */
            static create(properties: cache.v1.ListHistoryResponse.$Shape): cache.v1.ListHistoryResponse & cache.v1.ListHistoryResponse.$Shape;
            static create(properties?: cache.v1.ListHistoryResponse.$Properties): cache.v1.ListHistoryResponse;

            /**
             * Encodes the specified ListHistoryResponse message. Does not implicitly {@link cache.v1.ListHistoryResponse.verify|verify} messages.
             * @param message ListHistoryResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ListHistoryResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListHistoryResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ListHistoryResponse & cache.v1.ListHistoryResponse.$Shape} ListHistoryResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListHistoryResponse & cache.v1.ListHistoryResponse.$Shape;
        }

        namespace ListHistoryResponse {

            /** Properties of a ListHistoryResponse. */
            interface $Properties {

                /** Oldest first. */
                rows?: (cache.v1.HistoryRow.$Properties[]|null)|undefined;

                /** ListHistoryResponse asOf */
                asOf?: (cache.v1.AsOf.$Properties|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ListHistoryResponse. */
            type $Shape = cache.v1.ListHistoryResponse.$Properties;
        }

        /**
         * Properties of a ListLossesRequest.
         * @deprecated Use cache.v1.ListLossesRequest.$Properties instead.
         */
        interface IListLossesRequest extends cache.v1.ListLossesRequest.$Properties {
        }

        /** Represents a ListLossesRequest. */
        class ListLossesRequest {

            /**
             * Constructs a new ListLossesRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ListLossesRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Creates a new ListLossesRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ListLossesRequest instance
             */
            static create(properties: cache.v1.ListLossesRequest.$Shape): cache.v1.ListLossesRequest & cache.v1.ListLossesRequest.$Shape;
            static create(properties?: cache.v1.ListLossesRequest.$Properties): cache.v1.ListLossesRequest;

            /**
             * Encodes the specified ListLossesRequest message. Does not implicitly {@link cache.v1.ListLossesRequest.verify|verify} messages.
             * @param message ListLossesRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ListLossesRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListLossesRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ListLossesRequest & cache.v1.ListLossesRequest.$Shape} ListLossesRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListLossesRequest & cache.v1.ListLossesRequest.$Shape;
        }

        namespace ListLossesRequest {

            /** Properties of a ListLossesRequest. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ListLossesRequest. */
            type $Shape = cache.v1.ListLossesRequest.$Properties;
        }

        /**
         * Properties of a Loss.
         * @deprecated Use cache.v1.Loss.$Properties instead.
         */
        interface ILoss extends cache.v1.Loss.$Properties {
        }

        /** Represents a Loss. */
        class Loss {

            /**
             * Constructs a new Loss.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.Loss.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Loss shard. */
            shard: number;

            /** Loss fromEpoch. */
            fromEpoch: number;

            /** Loss toEpoch. */
            toEpoch: number;

            /** Whether it is certain that nothing was lost. */
            clean: boolean;

            /** The number of lost records; absent until the former primary returns with its data. */
            lostCount?: (number|null)|undefined;

            /** The replica that had the lost records. */
            from?: (cache.v1.Member|null)|undefined;

            /**
             * The last sequence number that survived; only later records may be lost. 0 = unknown, or the
             * shard restarted empty.
             */
            keptThrough: number;

            /** The Unix time of the loss in milliseconds. Old records from before cluster version 11 lack it. */
            time?: (number|null)|undefined;

            /** Set if no failover happened, but an outage made lost_count items of these namespaces stale. */
            staleNamespaces: string[];

            /** The outcome for durable namespaces: closed, exact, lossy or lost. Empty = as for the others. */
            durable: string;

            /** Whether an exact journal could not be checked against those of all other in-sync replicas. */
            unconfirmed: boolean;

            /** Whether the promotion of a read replica, not an outage, affected stale_namespaces. */
            promotion: boolean;

            /**
             * If the shard restarted empty: the current write-behind namespaces, whose unflushed database
             * writes may be lost.
             */
            unflushedNamespaces: string[];

            /** Set if a standby took over, and dropped the items that had changed without it. */
            standby?: (cache.v1.StandbyLoss|null)|undefined;

            /** Set if this node deleted an old checkpoint with items of stale_namespaces, for its disk space. */
            deletedOn: string;

            /**
             * Creates a new Loss instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Loss instance
             */
            static create(properties: cache.v1.Loss.$Shape): cache.v1.Loss & cache.v1.Loss.$Shape;
            static create(properties?: cache.v1.Loss.$Properties): cache.v1.Loss;

            /**
             * Encodes the specified Loss message. Does not implicitly {@link cache.v1.Loss.verify|verify} messages.
             * @param message Loss message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.Loss.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Loss message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.Loss & cache.v1.Loss.$Shape} Loss
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.Loss & cache.v1.Loss.$Shape;
        }

        namespace Loss {

            /** Properties of a Loss. */
            interface $Properties {

                /** Loss shard */
                shard?: (number|null)|undefined;

                /** Loss fromEpoch */
                fromEpoch?: (number|null)|undefined;

                /** Loss toEpoch */
                toEpoch?: (number|null)|undefined;

                /** Whether it is certain that nothing was lost. */
                clean?: (boolean|null)|undefined;

                /** The number of lost records; absent until the former primary returns with its data. */
                lostCount?: (number|null)|undefined;

                /** The replica that had the lost records. */
                from?: (cache.v1.Member.$Properties|null)|undefined;

                /**
                 * The last sequence number that survived; only later records may be lost. 0 = unknown, or the
                 * shard restarted empty.
                 */
                keptThrough?: (number|null)|undefined;

                /** The Unix time of the loss in milliseconds. Old records from before cluster version 11 lack it. */
                time?: (number|null)|undefined;

                /** Set if no failover happened, but an outage made lost_count items of these namespaces stale. */
                staleNamespaces?: (string[]|null)|undefined;

                /** The outcome for durable namespaces: closed, exact, lossy or lost. Empty = as for the others. */
                durable?: (string|null)|undefined;

                /** Whether an exact journal could not be checked against those of all other in-sync replicas. */
                unconfirmed?: (boolean|null)|undefined;

                /** Whether the promotion of a read replica, not an outage, affected stale_namespaces. */
                promotion?: (boolean|null)|undefined;

                /**
                 * If the shard restarted empty: the current write-behind namespaces, whose unflushed database
                 * writes may be lost.
                 */
                unflushedNamespaces?: (string[]|null)|undefined;

                /** Set if a standby took over, and dropped the items that had changed without it. */
                standby?: (cache.v1.StandbyLoss.$Properties|null)|undefined;

                /** Set if this node deleted an old checkpoint with items of stale_namespaces, for its disk space. */
                deletedOn?: (string|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Loss. */
            type $Shape = cache.v1.Loss.$Properties;
        }

        /**
         * Properties of a StandbyLoss.
         * @deprecated Use cache.v1.StandbyLoss.$Properties instead.
         */
        interface IStandbyLoss extends cache.v1.StandbyLoss.$Properties {
        }

        /** Both counts are absent until the new primary reports them, and are estimates for a large shard. */
        class StandbyLoss {

            /**
             * Constructs a new StandbyLoss.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.StandbyLoss.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** StandbyLoss keptItems. */
            keptItems?: (number|null)|undefined;

            /** StandbyLoss droppedItems. */
            droppedItems?: (number|null)|undefined;

            /**
             * Creates a new StandbyLoss instance using the specified properties.
             * @param [properties] Properties to set
             * @returns StandbyLoss instance
             */
            static create(properties: cache.v1.StandbyLoss.$Shape): cache.v1.StandbyLoss & cache.v1.StandbyLoss.$Shape;
            static create(properties?: cache.v1.StandbyLoss.$Properties): cache.v1.StandbyLoss;

            /**
             * Encodes the specified StandbyLoss message. Does not implicitly {@link cache.v1.StandbyLoss.verify|verify} messages.
             * @param message StandbyLoss message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.StandbyLoss.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a StandbyLoss message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.StandbyLoss & cache.v1.StandbyLoss.$Shape} StandbyLoss
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.StandbyLoss & cache.v1.StandbyLoss.$Shape;
        }

        namespace StandbyLoss {

            /** Properties of a StandbyLoss. */
            interface $Properties {

                /** StandbyLoss keptItems */
                keptItems?: (number|null)|undefined;

                /** StandbyLoss droppedItems */
                droppedItems?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a StandbyLoss. */
            type $Shape = cache.v1.StandbyLoss.$Properties;
        }

        /**
         * Properties of a ListLossesResponse.
         * @deprecated Use cache.v1.ListLossesResponse.$Properties instead.
         */
        interface IListLossesResponse extends cache.v1.ListLossesResponse.$Properties {
        }

        /** Represents a ListLossesResponse. */
        class ListLossesResponse {

            /**
             * Constructs a new ListLossesResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ListLossesResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ListLossesResponse losses. */
            losses: cache.v1.Loss[];

            /** ListLossesResponse asOf. */
            asOf?: (cache.v1.AsOf|null)|undefined;

            /**
             * Creates a new ListLossesResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ListLossesResponse instance
             */
            static create(properties: cache.v1.ListLossesResponse.$Shape): cache.v1.ListLossesResponse & cache.v1.ListLossesResponse.$Shape;
            static create(properties?: cache.v1.ListLossesResponse.$Properties): cache.v1.ListLossesResponse;

            /**
             * Encodes the specified ListLossesResponse message. Does not implicitly {@link cache.v1.ListLossesResponse.verify|verify} messages.
             * @param message ListLossesResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ListLossesResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListLossesResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ListLossesResponse & cache.v1.ListLossesResponse.$Shape} ListLossesResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListLossesResponse & cache.v1.ListLossesResponse.$Shape;
        }

        namespace ListLossesResponse {

            /** Properties of a ListLossesResponse. */
            interface $Properties {

                /** ListLossesResponse losses */
                losses?: (cache.v1.Loss.$Properties[]|null)|undefined;

                /** ListLossesResponse asOf */
                asOf?: (cache.v1.AsOf.$Properties|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ListLossesResponse. */
            type $Shape = cache.v1.ListLossesResponse.$Properties;
        }

        /**
         * Properties of a ChangeVotersRequest.
         * @deprecated Use cache.v1.ChangeVotersRequest.$Properties instead.
         */
        interface IChangeVotersRequest extends cache.v1.ChangeVotersRequest.$Properties {
        }

        /** Represents a ChangeVotersRequest. */
        class ChangeVotersRequest {

            /**
             * Constructs a new ChangeVotersRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ChangeVotersRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ChangeVotersRequest add. */
            add: string[];

            /** ChangeVotersRequest remove. */
            remove: string[];

            /** Applies the change even if the reachable voters would not form a quorum. */
            force: boolean;

            /** The node to transfer leadership to. The other fields are then ignored. */
            lead: string;

            /**
             * Creates a new ChangeVotersRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ChangeVotersRequest instance
             */
            static create(properties: cache.v1.ChangeVotersRequest.$Shape): cache.v1.ChangeVotersRequest & cache.v1.ChangeVotersRequest.$Shape;
            static create(properties?: cache.v1.ChangeVotersRequest.$Properties): cache.v1.ChangeVotersRequest;

            /**
             * Encodes the specified ChangeVotersRequest message. Does not implicitly {@link cache.v1.ChangeVotersRequest.verify|verify} messages.
             * @param message ChangeVotersRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ChangeVotersRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ChangeVotersRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ChangeVotersRequest & cache.v1.ChangeVotersRequest.$Shape} ChangeVotersRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ChangeVotersRequest & cache.v1.ChangeVotersRequest.$Shape;
        }

        namespace ChangeVotersRequest {

            /** Properties of a ChangeVotersRequest. */
            interface $Properties {

                /** ChangeVotersRequest add */
                add?: (string[]|null)|undefined;

                /** ChangeVotersRequest remove */
                remove?: (string[]|null)|undefined;

                /** Applies the change even if the reachable voters would not form a quorum. */
                force?: (boolean|null)|undefined;

                /** The node to transfer leadership to. The other fields are then ignored. */
                lead?: (string|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ChangeVotersRequest. */
            type $Shape = cache.v1.ChangeVotersRequest.$Properties;
        }

        /**
         * Properties of a ChangeVotersResponse.
         * @deprecated Use cache.v1.ChangeVotersResponse.$Properties instead.
         */
        interface IChangeVotersResponse extends cache.v1.ChangeVotersResponse.$Properties {
        }

        /** Represents a ChangeVotersResponse. */
        class ChangeVotersResponse {

            /**
             * Constructs a new ChangeVotersResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ChangeVotersResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Creates a new ChangeVotersResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ChangeVotersResponse instance
             */
            static create(properties: cache.v1.ChangeVotersResponse.$Shape): cache.v1.ChangeVotersResponse & cache.v1.ChangeVotersResponse.$Shape;
            static create(properties?: cache.v1.ChangeVotersResponse.$Properties): cache.v1.ChangeVotersResponse;

            /**
             * Encodes the specified ChangeVotersResponse message. Does not implicitly {@link cache.v1.ChangeVotersResponse.verify|verify} messages.
             * @param message ChangeVotersResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ChangeVotersResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ChangeVotersResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ChangeVotersResponse & cache.v1.ChangeVotersResponse.$Shape} ChangeVotersResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ChangeVotersResponse & cache.v1.ChangeVotersResponse.$Shape;
        }

        namespace ChangeVotersResponse {

            /** Properties of a ChangeVotersResponse. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ChangeVotersResponse. */
            type $Shape = cache.v1.ChangeVotersResponse.$Properties;
        }

        /**
         * Properties of a ReloadNodeRequest.
         * @deprecated Use cache.v1.ReloadNodeRequest.$Properties instead.
         */
        interface IReloadNodeRequest extends cache.v1.ReloadNodeRequest.$Properties {
        }

        /** Represents a ReloadNodeRequest. */
        class ReloadNodeRequest {

            /**
             * Constructs a new ReloadNodeRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ReloadNodeRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Creates a new ReloadNodeRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ReloadNodeRequest instance
             */
            static create(properties: cache.v1.ReloadNodeRequest.$Shape): cache.v1.ReloadNodeRequest & cache.v1.ReloadNodeRequest.$Shape;
            static create(properties?: cache.v1.ReloadNodeRequest.$Properties): cache.v1.ReloadNodeRequest;

            /**
             * Encodes the specified ReloadNodeRequest message. Does not implicitly {@link cache.v1.ReloadNodeRequest.verify|verify} messages.
             * @param message ReloadNodeRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ReloadNodeRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReloadNodeRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ReloadNodeRequest & cache.v1.ReloadNodeRequest.$Shape} ReloadNodeRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ReloadNodeRequest & cache.v1.ReloadNodeRequest.$Shape;
        }

        namespace ReloadNodeRequest {

            /** Properties of a ReloadNodeRequest. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ReloadNodeRequest. */
            type $Shape = cache.v1.ReloadNodeRequest.$Properties;
        }

        /**
         * Properties of a ReloadNodeResponse.
         * @deprecated Use cache.v1.ReloadNodeResponse.$Properties instead.
         */
        interface IReloadNodeResponse extends cache.v1.ReloadNodeResponse.$Properties {
        }

        /** The names of the configuration fields that changed. */
        class ReloadNodeResponse {

            /**
             * Constructs a new ReloadNodeResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ReloadNodeResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ReloadNodeResponse inEffect. */
            inEffect: string[];

            /** These take effect only after a restart. */
            needRestart: string[];

            /**
             * Creates a new ReloadNodeResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ReloadNodeResponse instance
             */
            static create(properties: cache.v1.ReloadNodeResponse.$Shape): cache.v1.ReloadNodeResponse & cache.v1.ReloadNodeResponse.$Shape;
            static create(properties?: cache.v1.ReloadNodeResponse.$Properties): cache.v1.ReloadNodeResponse;

            /**
             * Encodes the specified ReloadNodeResponse message. Does not implicitly {@link cache.v1.ReloadNodeResponse.verify|verify} messages.
             * @param message ReloadNodeResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ReloadNodeResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReloadNodeResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ReloadNodeResponse & cache.v1.ReloadNodeResponse.$Shape} ReloadNodeResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ReloadNodeResponse & cache.v1.ReloadNodeResponse.$Shape;
        }

        namespace ReloadNodeResponse {

            /** Properties of a ReloadNodeResponse. */
            interface $Properties {

                /** ReloadNodeResponse inEffect */
                inEffect?: (string[]|null)|undefined;

                /** These take effect only after a restart. */
                needRestart?: (string[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ReloadNodeResponse. */
            type $Shape = cache.v1.ReloadNodeResponse.$Properties;
        }

        /**
         * Properties of a RaftStatusRequest.
         * @deprecated Use cache.v1.RaftStatusRequest.$Properties instead.
         */
        interface IRaftStatusRequest extends cache.v1.RaftStatusRequest.$Properties {
        }

        /** Represents a RaftStatusRequest. */
        class RaftStatusRequest {

            /**
             * Constructs a new RaftStatusRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.RaftStatusRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Creates a new RaftStatusRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns RaftStatusRequest instance
             */
            static create(properties: cache.v1.RaftStatusRequest.$Shape): cache.v1.RaftStatusRequest & cache.v1.RaftStatusRequest.$Shape;
            static create(properties?: cache.v1.RaftStatusRequest.$Properties): cache.v1.RaftStatusRequest;

            /**
             * Encodes the specified RaftStatusRequest message. Does not implicitly {@link cache.v1.RaftStatusRequest.verify|verify} messages.
             * @param message RaftStatusRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.RaftStatusRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RaftStatusRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.RaftStatusRequest & cache.v1.RaftStatusRequest.$Shape} RaftStatusRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.RaftStatusRequest & cache.v1.RaftStatusRequest.$Shape;
        }

        namespace RaftStatusRequest {

            /** Properties of a RaftStatusRequest. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a RaftStatusRequest. */
            type $Shape = cache.v1.RaftStatusRequest.$Properties;
        }

        /**
         * Properties of a RaftPeer.
         * @deprecated Use cache.v1.RaftPeer.$Properties instead.
         */
        interface IRaftPeer extends cache.v1.RaftPeer.$Properties {
        }

        /** The Raft leader's replication state for one other member. */
        class RaftPeer {

            /**
             * Constructs a new RaftPeer.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.RaftPeer.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** RaftPeer node. */
            node: string;

            /** RaftPeer voter. */
            voter: boolean;

            /** probe, replicate or snapshot. */
            flow: string;

            /** RaftPeer matchIndex. */
            matchIndex: number;

            /** RaftPeer nextIndex. */
            nextIndex: number;

            /** Whether the peer responds with the store_id recorded in the membership. */
            storeMatches: boolean;

            /**
             * Creates a new RaftPeer instance using the specified properties.
             * @param [properties] Properties to set
             * @returns RaftPeer instance
             */
            static create(properties: cache.v1.RaftPeer.$Shape): cache.v1.RaftPeer & cache.v1.RaftPeer.$Shape;
            static create(properties?: cache.v1.RaftPeer.$Properties): cache.v1.RaftPeer;

            /**
             * Encodes the specified RaftPeer message. Does not implicitly {@link cache.v1.RaftPeer.verify|verify} messages.
             * @param message RaftPeer message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.RaftPeer.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RaftPeer message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.RaftPeer & cache.v1.RaftPeer.$Shape} RaftPeer
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.RaftPeer & cache.v1.RaftPeer.$Shape;
        }

        namespace RaftPeer {

            /** Properties of a RaftPeer. */
            interface $Properties {

                /** RaftPeer node */
                node?: (string|null)|undefined;

                /** RaftPeer voter */
                voter?: (boolean|null)|undefined;

                /** probe, replicate or snapshot. */
                flow?: (string|null)|undefined;

                /** RaftPeer matchIndex */
                matchIndex?: (number|null)|undefined;

                /** RaftPeer nextIndex */
                nextIndex?: (number|null)|undefined;

                /** Whether the peer responds with the store_id recorded in the membership. */
                storeMatches?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a RaftPeer. */
            type $Shape = cache.v1.RaftPeer.$Properties;
        }

        /**
         * Properties of a RaftMember.
         * @deprecated Use cache.v1.RaftMember.$Properties instead.
         */
        interface IRaftMember extends cache.v1.RaftMember.$Properties {
        }

        /** One member of the Raft group. */
        class RaftMember {

            /**
             * Constructs a new RaftMember.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.RaftMember.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** RaftMember node. */
            node: string;

            /** The random id of its data directory. With a different directory, it is a different member. */
            storeId: string;

            /** RaftMember voter. */
            voter: boolean;

            /** Empty while the node is not registered. */
            address: string;

            /**
             * Creates a new RaftMember instance using the specified properties.
             * @param [properties] Properties to set
             * @returns RaftMember instance
             */
            static create(properties: cache.v1.RaftMember.$Shape): cache.v1.RaftMember & cache.v1.RaftMember.$Shape;
            static create(properties?: cache.v1.RaftMember.$Properties): cache.v1.RaftMember;

            /**
             * Encodes the specified RaftMember message. Does not implicitly {@link cache.v1.RaftMember.verify|verify} messages.
             * @param message RaftMember message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.RaftMember.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RaftMember message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.RaftMember & cache.v1.RaftMember.$Shape} RaftMember
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.RaftMember & cache.v1.RaftMember.$Shape;
        }

        namespace RaftMember {

            /** Properties of a RaftMember. */
            interface $Properties {

                /** RaftMember node */
                node?: (string|null)|undefined;

                /** The random id of its data directory. With a different directory, it is a different member. */
                storeId?: (string|null)|undefined;

                /** RaftMember voter */
                voter?: (boolean|null)|undefined;

                /** Empty while the node is not registered. */
                address?: (string|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a RaftMember. */
            type $Shape = cache.v1.RaftMember.$Properties;
        }

        /**
         * Properties of a RaftStatusResponse.
         * @deprecated Use cache.v1.RaftStatusResponse.$Properties instead.
         */
        interface IRaftStatusResponse extends cache.v1.RaftStatusResponse.$Properties {
        }

        /** Represents a RaftStatusResponse. */
        class RaftStatusResponse {

            /**
             * Constructs a new RaftStatusResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.RaftStatusResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** RaftStatusResponse node. */
            node: string;

            /** RaftStatusResponse role. */
            role: cache.v1.NodeStatus.RaftRole;

            /** RaftStatusResponse term. */
            term: number;

            /** RaftStatusResponse leader. */
            leader?: (string|null)|undefined;

            /** RaftStatusResponse votedFor. */
            votedFor?: (string|null)|undefined;

            /** RaftStatusResponse commitIndex. */
            commitIndex: number;

            /** RaftStatusResponse appliedIndex. */
            appliedIndex: number;

            /** RaftStatusResponse lastIndex. */
            lastIndex: number;

            /** RaftStatusResponse durableIndex. */
            durableIndex: number;

            /** RaftStatusResponse snapshotIndex. */
            snapshotIndex: number;

            /** RaftStatusResponse voters. */
            voters: string[];

            /** RaftStatusResponse learners. */
            learners: string[];

            /** Only reported by the leader. */
            peers: cache.v1.RaftPeer[];

            /** The hash of the control state at applied_index, in hexadecimal. */
            stateHash: string;

            /** RaftStatusResponse members. */
            members: cache.v1.RaftMember[];

            /** As in GetStatusResponse. */
            lostVotes: string[];

            /**
             * Creates a new RaftStatusResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns RaftStatusResponse instance
             */
            static create(properties: cache.v1.RaftStatusResponse.$Shape): cache.v1.RaftStatusResponse & cache.v1.RaftStatusResponse.$Shape;
            static create(properties?: cache.v1.RaftStatusResponse.$Properties): cache.v1.RaftStatusResponse;

            /**
             * Encodes the specified RaftStatusResponse message. Does not implicitly {@link cache.v1.RaftStatusResponse.verify|verify} messages.
             * @param message RaftStatusResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.RaftStatusResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RaftStatusResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.RaftStatusResponse & cache.v1.RaftStatusResponse.$Shape} RaftStatusResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.RaftStatusResponse & cache.v1.RaftStatusResponse.$Shape;
        }

        namespace RaftStatusResponse {

            /** Properties of a RaftStatusResponse. */
            interface $Properties {

                /** RaftStatusResponse node */
                node?: (string|null)|undefined;

                /** RaftStatusResponse role */
                role?: (cache.v1.NodeStatus.RaftRole|null)|undefined;

                /** RaftStatusResponse term */
                term?: (number|null)|undefined;

                /** RaftStatusResponse leader */
                leader?: (string|null)|undefined;

                /** RaftStatusResponse votedFor */
                votedFor?: (string|null)|undefined;

                /** RaftStatusResponse commitIndex */
                commitIndex?: (number|null)|undefined;

                /** RaftStatusResponse appliedIndex */
                appliedIndex?: (number|null)|undefined;

                /** RaftStatusResponse lastIndex */
                lastIndex?: (number|null)|undefined;

                /** RaftStatusResponse durableIndex */
                durableIndex?: (number|null)|undefined;

                /** RaftStatusResponse snapshotIndex */
                snapshotIndex?: (number|null)|undefined;

                /** RaftStatusResponse voters */
                voters?: (string[]|null)|undefined;

                /** RaftStatusResponse learners */
                learners?: (string[]|null)|undefined;

                /** Only reported by the leader. */
                peers?: (cache.v1.RaftPeer.$Properties[]|null)|undefined;

                /** The hash of the control state at applied_index, in hexadecimal. */
                stateHash?: (string|null)|undefined;

                /** RaftStatusResponse members */
                members?: (cache.v1.RaftMember.$Properties[]|null)|undefined;

                /** As in GetStatusResponse. */
                lostVotes?: (string[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a RaftStatusResponse. */
            type $Shape = cache.v1.RaftStatusResponse.$Properties;
        }

        /**
         * Properties of a GetClusterRequest.
         * @deprecated Use cache.v1.GetClusterRequest.$Properties instead.
         */
        interface IGetClusterRequest extends cache.v1.GetClusterRequest.$Properties {
        }

        /** Represents a GetClusterRequest. */
        class GetClusterRequest {

            /**
             * Constructs a new GetClusterRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.GetClusterRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Creates a new GetClusterRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns GetClusterRequest instance
             */
            static create(properties: cache.v1.GetClusterRequest.$Shape): cache.v1.GetClusterRequest & cache.v1.GetClusterRequest.$Shape;
            static create(properties?: cache.v1.GetClusterRequest.$Properties): cache.v1.GetClusterRequest;

            /**
             * Encodes the specified GetClusterRequest message. Does not implicitly {@link cache.v1.GetClusterRequest.verify|verify} messages.
             * @param message GetClusterRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.GetClusterRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a GetClusterRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.GetClusterRequest & cache.v1.GetClusterRequest.$Shape} GetClusterRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.GetClusterRequest & cache.v1.GetClusterRequest.$Shape;
        }

        namespace GetClusterRequest {

            /** Properties of a GetClusterRequest. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a GetClusterRequest. */
            type $Shape = cache.v1.GetClusterRequest.$Properties;
        }

        /**
         * Properties of a ClusterSettings.
         * @deprecated Use cache.v1.ClusterSettings.$Properties instead.
         */
        interface IClusterSettings extends cache.v1.ClusterSettings.$Properties {
        }

        /** Represents a ClusterSettings. */
        class ClusterSettings {

            /**
             * Constructs a new ClusterSettings.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ClusterSettings.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** The version that all nodes use; new features may need a later one. */
            version: number;

            /** Absent if the responding node's release supports no later version. */
            nextVersion?: (number|null)|undefined;

            /** What blocks the next version, one sentence each. If empty, it activates within seconds. */
            nextVersionWaitsFor: string[];

            /** How long a primary may serve without renewing its lease, in milliseconds. */
            lease: number;

            /** The replication factor: replicas per shard, including the primary. */
            copies: number;

            /** Whether the version is raised automatically once every node supports the next one. */
            autoUpgrade: boolean;

            /** Whether Raft voters are chosen automatically. */
            autoVoters: boolean;

            /** Only set in a cluster with a home region. */
            regions?: (cache.v1.RegionSettings|null)|undefined;

            /** Milliseconds to wait for a stopped node to return before its replicas are replaced. */
            returnWait: number;

            /** Whether shards are rebalanced automatically onto a node that joins. */
            autoBalance: boolean;

            /** Whether hot or large shards are split automatically, and merged again when they are small. */
            autoSplit: boolean;

            /** off, written or synced: how far a durable write is journaled before it is acknowledged. */
            journal: string;

            /** Milliseconds that durable namespaces wait for their last replicas; 0 = without limit. */
            recoveryTimeout: number;

            /** The linked clusters that invalidations with Wait.ALL wait for. */
            links: string[];

            /** cluster or node: whose keys a Redis Cluster port announces in keyspace notifications. */
            redisEvents: string;

            /** Whether Redis databases are created with one_slot; chosen when the cluster is created. */
            oneSlotDatabases: boolean;

            /** Whether the automatic verification of replicas is turned off. */
            autoVerifyOff: boolean;

            /** ClusterSettings asOf. */
            asOf?: (cache.v1.AsOf|null)|undefined;

            /**
             * Creates a new ClusterSettings instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ClusterSettings instance
             */
            static create(properties: cache.v1.ClusterSettings.$Shape): cache.v1.ClusterSettings & cache.v1.ClusterSettings.$Shape;
            static create(properties?: cache.v1.ClusterSettings.$Properties): cache.v1.ClusterSettings;

            /**
             * Encodes the specified ClusterSettings message. Does not implicitly {@link cache.v1.ClusterSettings.verify|verify} messages.
             * @param message ClusterSettings message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ClusterSettings.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ClusterSettings message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ClusterSettings & cache.v1.ClusterSettings.$Shape} ClusterSettings
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ClusterSettings & cache.v1.ClusterSettings.$Shape;
        }

        namespace ClusterSettings {

            /** Properties of a ClusterSettings. */
            interface $Properties {

                /** The version that all nodes use; new features may need a later one. */
                version?: (number|null)|undefined;

                /** Absent if the responding node's release supports no later version. */
                nextVersion?: (number|null)|undefined;

                /** What blocks the next version, one sentence each. If empty, it activates within seconds. */
                nextVersionWaitsFor?: (string[]|null)|undefined;

                /** How long a primary may serve without renewing its lease, in milliseconds. */
                lease?: (number|null)|undefined;

                /** The replication factor: replicas per shard, including the primary. */
                copies?: (number|null)|undefined;

                /** Whether the version is raised automatically once every node supports the next one. */
                autoUpgrade?: (boolean|null)|undefined;

                /** Whether Raft voters are chosen automatically. */
                autoVoters?: (boolean|null)|undefined;

                /** Only set in a cluster with a home region. */
                regions?: (cache.v1.RegionSettings.$Properties|null)|undefined;

                /** Milliseconds to wait for a stopped node to return before its replicas are replaced. */
                returnWait?: (number|null)|undefined;

                /** Whether shards are rebalanced automatically onto a node that joins. */
                autoBalance?: (boolean|null)|undefined;

                /** Whether hot or large shards are split automatically, and merged again when they are small. */
                autoSplit?: (boolean|null)|undefined;

                /** off, written or synced: how far a durable write is journaled before it is acknowledged. */
                journal?: (string|null)|undefined;

                /** Milliseconds that durable namespaces wait for their last replicas; 0 = without limit. */
                recoveryTimeout?: (number|null)|undefined;

                /** The linked clusters that invalidations with Wait.ALL wait for. */
                links?: (string[]|null)|undefined;

                /** cluster or node: whose keys a Redis Cluster port announces in keyspace notifications. */
                redisEvents?: (string|null)|undefined;

                /** Whether Redis databases are created with one_slot; chosen when the cluster is created. */
                oneSlotDatabases?: (boolean|null)|undefined;

                /** Whether the automatic verification of replicas is turned off. */
                autoVerifyOff?: (boolean|null)|undefined;

                /** ClusterSettings asOf */
                asOf?: (cache.v1.AsOf.$Properties|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ClusterSettings. */
            type $Shape = cache.v1.ClusterSettings.$Properties;
        }

        /**
         * Properties of a RegionSettings.
         * @deprecated Use cache.v1.RegionSettings.$Properties instead.
         */
        interface IRegionSettings extends cache.v1.RegionSettings.$Properties {
        }

        /** The placement and failover settings of a multi-region cluster. */
        class RegionSettings {

            /**
             * Constructs a new RegionSettings.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.RegionSettings.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** The region that holds primaries and backups; empty = they are spread over all regions. */
            home: string;

            /** The failure that an acknowledged insync write survives: the loss of a `zone` or a `region`. */
            survive: string;

            /** Read replicas per shard in each region that has no primary or backup. */
            followers: number;

            /** Milliseconds that a region may be unreachable before its shards fail over to another. */
            regionPatience: number;

            /** Whether such shards restart empty (`cold`) or with the read replicas' items marked `stale`. */
            onHomeLost: string;

            /** A region that an operator declared lost; empty = none. */
            lostRegion: string;

            /** The region that holds the other replica; empty = the one with the most memory. */
            nextRegion: string;

            /**
             * With survive = region: regions excluded from insync writes because they were unreachable for
             * region_patience and have not caught up yet.
             */
            leftOut: string[];

            /**
             * Creates a new RegionSettings instance using the specified properties.
             * @param [properties] Properties to set
             * @returns RegionSettings instance
             */
            static create(properties: cache.v1.RegionSettings.$Shape): cache.v1.RegionSettings & cache.v1.RegionSettings.$Shape;
            static create(properties?: cache.v1.RegionSettings.$Properties): cache.v1.RegionSettings;

            /**
             * Encodes the specified RegionSettings message. Does not implicitly {@link cache.v1.RegionSettings.verify|verify} messages.
             * @param message RegionSettings message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.RegionSettings.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RegionSettings message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.RegionSettings & cache.v1.RegionSettings.$Shape} RegionSettings
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.RegionSettings & cache.v1.RegionSettings.$Shape;
        }

        namespace RegionSettings {

            /** Properties of a RegionSettings. */
            interface $Properties {

                /** The region that holds primaries and backups; empty = they are spread over all regions. */
                home?: (string|null)|undefined;

                /** The failure that an acknowledged insync write survives: the loss of a `zone` or a `region`. */
                survive?: (string|null)|undefined;

                /** Read replicas per shard in each region that has no primary or backup. */
                followers?: (number|null)|undefined;

                /** Milliseconds that a region may be unreachable before its shards fail over to another. */
                regionPatience?: (number|null)|undefined;

                /** Whether such shards restart empty (`cold`) or with the read replicas' items marked `stale`. */
                onHomeLost?: (string|null)|undefined;

                /** A region that an operator declared lost; empty = none. */
                lostRegion?: (string|null)|undefined;

                /** The region that holds the other replica; empty = the one with the most memory. */
                nextRegion?: (string|null)|undefined;

                /**
                 * With survive = region: regions excluded from insync writes because they were unreachable for
                 * region_patience and have not caught up yet.
                 */
                leftOut?: (string[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a RegionSettings. */
            type $Shape = cache.v1.RegionSettings.$Properties;
        }

        /**
         * Properties of a ListRegionsRequest.
         * @deprecated Use cache.v1.ListRegionsRequest.$Properties instead.
         */
        interface IListRegionsRequest extends cache.v1.ListRegionsRequest.$Properties {
        }

        /** Represents a ListRegionsRequest. */
        class ListRegionsRequest {

            /**
             * Constructs a new ListRegionsRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ListRegionsRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Creates a new ListRegionsRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ListRegionsRequest instance
             */
            static create(properties: cache.v1.ListRegionsRequest.$Shape): cache.v1.ListRegionsRequest & cache.v1.ListRegionsRequest.$Shape;
            static create(properties?: cache.v1.ListRegionsRequest.$Properties): cache.v1.ListRegionsRequest;

            /**
             * Encodes the specified ListRegionsRequest message. Does not implicitly {@link cache.v1.ListRegionsRequest.verify|verify} messages.
             * @param message ListRegionsRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ListRegionsRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListRegionsRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ListRegionsRequest & cache.v1.ListRegionsRequest.$Shape} ListRegionsRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListRegionsRequest & cache.v1.ListRegionsRequest.$Shape;
        }

        namespace ListRegionsRequest {

            /** Properties of a ListRegionsRequest. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ListRegionsRequest. */
            type $Shape = cache.v1.ListRegionsRequest.$Properties;
        }

        /**
         * Properties of a Region.
         * @deprecated Use cache.v1.Region.$Properties instead.
         */
        interface IRegion extends cache.v1.Region.$Properties {
        }

        /** Represents a Region. */
        class Region {

            /**
             * Constructs a new Region.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.Region.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Region name. */
            name: string;

            /** Sorted by id. */
            nodes: string[];

            /** The nodes that currently respond. */
            answering: string[];

            /** The Raft voters in this region. */
            voters: string[];

            /** The total memory of its active nodes. */
            memoryBytes: number;

            /** The number of shards with their primary here, an in-sync replica here, or only read replicas. */
            primaries: number;

            /** Region copies. */
            copies: number;

            /** Region followers. */
            followers: number;

            /**
             * Creates a new Region instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Region instance
             */
            static create(properties: cache.v1.Region.$Shape): cache.v1.Region & cache.v1.Region.$Shape;
            static create(properties?: cache.v1.Region.$Properties): cache.v1.Region;

            /**
             * Encodes the specified Region message. Does not implicitly {@link cache.v1.Region.verify|verify} messages.
             * @param message Region message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.Region.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Region message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.Region & cache.v1.Region.$Shape} Region
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.Region & cache.v1.Region.$Shape;
        }

        namespace Region {

            /** Properties of a Region. */
            interface $Properties {

                /** Region name */
                name?: (string|null)|undefined;

                /** Sorted by id. */
                nodes?: (string[]|null)|undefined;

                /** The nodes that currently respond. */
                answering?: (string[]|null)|undefined;

                /** The Raft voters in this region. */
                voters?: (string[]|null)|undefined;

                /** The total memory of its active nodes. */
                memoryBytes?: (number|null)|undefined;

                /** The number of shards with their primary here, an in-sync replica here, or only read replicas. */
                primaries?: (number|null)|undefined;

                /** Region copies */
                copies?: (number|null)|undefined;

                /** Region followers */
                followers?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Region. */
            type $Shape = cache.v1.Region.$Properties;
        }

        /**
         * Properties of a ListRegionsResponse.
         * @deprecated Use cache.v1.ListRegionsResponse.$Properties instead.
         */
        interface IListRegionsResponse extends cache.v1.ListRegionsResponse.$Properties {
        }

        /** Represents a ListRegionsResponse. */
        class ListRegionsResponse {

            /**
             * Constructs a new ListRegionsResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ListRegionsResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ListRegionsResponse settings. */
            settings?: (cache.v1.RegionSettings|null)|undefined;

            /** The home region first, then by name. */
            regions: cache.v1.Region[];

            /** ListRegionsResponse asOf. */
            asOf?: (cache.v1.AsOf|null)|undefined;

            /**
             * Creates a new ListRegionsResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ListRegionsResponse instance
             */
            static create(properties: cache.v1.ListRegionsResponse.$Shape): cache.v1.ListRegionsResponse & cache.v1.ListRegionsResponse.$Shape;
            static create(properties?: cache.v1.ListRegionsResponse.$Properties): cache.v1.ListRegionsResponse;

            /**
             * Encodes the specified ListRegionsResponse message. Does not implicitly {@link cache.v1.ListRegionsResponse.verify|verify} messages.
             * @param message ListRegionsResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ListRegionsResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListRegionsResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ListRegionsResponse & cache.v1.ListRegionsResponse.$Shape} ListRegionsResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListRegionsResponse & cache.v1.ListRegionsResponse.$Shape;
        }

        namespace ListRegionsResponse {

            /** Properties of a ListRegionsResponse. */
            interface $Properties {

                /** ListRegionsResponse settings */
                settings?: (cache.v1.RegionSettings.$Properties|null)|undefined;

                /** The home region first, then by name. */
                regions?: (cache.v1.Region.$Properties[]|null)|undefined;

                /** ListRegionsResponse asOf */
                asOf?: (cache.v1.AsOf.$Properties|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ListRegionsResponse. */
            type $Shape = cache.v1.ListRegionsResponse.$Properties;
        }

        /**
         * Properties of an AddLinksRequest.
         * @deprecated Use cache.v1.AddLinksRequest.$Properties instead.
         */
        interface IAddLinksRequest extends cache.v1.AddLinksRequest.$Properties {
        }

        /** Represents an AddLinksRequest. */
        class AddLinksRequest {

            /**
             * Constructs a new AddLinksRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.AddLinksRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** AddLinksRequest names. */
            names: string[];

            /** AddLinksRequest requestId. */
            requestId: string;

            /** AddLinksRequest basisIndex. */
            basisIndex: number;

            /**
             * Creates a new AddLinksRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns AddLinksRequest instance
             */
            static create(properties: cache.v1.AddLinksRequest.$Shape): cache.v1.AddLinksRequest & cache.v1.AddLinksRequest.$Shape;
            static create(properties?: cache.v1.AddLinksRequest.$Properties): cache.v1.AddLinksRequest;

            /**
             * Encodes the specified AddLinksRequest message. Does not implicitly {@link cache.v1.AddLinksRequest.verify|verify} messages.
             * @param message AddLinksRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.AddLinksRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an AddLinksRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.AddLinksRequest & cache.v1.AddLinksRequest.$Shape} AddLinksRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.AddLinksRequest & cache.v1.AddLinksRequest.$Shape;
        }

        namespace AddLinksRequest {

            /** Properties of an AddLinksRequest. */
            interface $Properties {

                /** AddLinksRequest names */
                names?: (string[]|null)|undefined;

                /** AddLinksRequest requestId */
                requestId?: (string|null)|undefined;

                /** AddLinksRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an AddLinksRequest. */
            type $Shape = cache.v1.AddLinksRequest.$Properties;
        }

        /**
         * Properties of a RemoveLinkRequest.
         * @deprecated Use cache.v1.RemoveLinkRequest.$Properties instead.
         */
        interface IRemoveLinkRequest extends cache.v1.RemoveLinkRequest.$Properties {
        }

        /** Represents a RemoveLinkRequest. */
        class RemoveLinkRequest {

            /**
             * Constructs a new RemoveLinkRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.RemoveLinkRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** RemoveLinkRequest name. */
            name: string;

            /** RemoveLinkRequest requestId. */
            requestId: string;

            /** RemoveLinkRequest basisIndex. */
            basisIndex: number;

            /**
             * Creates a new RemoveLinkRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns RemoveLinkRequest instance
             */
            static create(properties: cache.v1.RemoveLinkRequest.$Shape): cache.v1.RemoveLinkRequest & cache.v1.RemoveLinkRequest.$Shape;
            static create(properties?: cache.v1.RemoveLinkRequest.$Properties): cache.v1.RemoveLinkRequest;

            /**
             * Encodes the specified RemoveLinkRequest message. Does not implicitly {@link cache.v1.RemoveLinkRequest.verify|verify} messages.
             * @param message RemoveLinkRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.RemoveLinkRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RemoveLinkRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.RemoveLinkRequest & cache.v1.RemoveLinkRequest.$Shape} RemoveLinkRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.RemoveLinkRequest & cache.v1.RemoveLinkRequest.$Shape;
        }

        namespace RemoveLinkRequest {

            /** Properties of a RemoveLinkRequest. */
            interface $Properties {

                /** RemoveLinkRequest name */
                name?: (string|null)|undefined;

                /** RemoveLinkRequest requestId */
                requestId?: (string|null)|undefined;

                /** RemoveLinkRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a RemoveLinkRequest. */
            type $Shape = cache.v1.RemoveLinkRequest.$Properties;
        }

        /**
         * Properties of a ForgetWorkersRequest.
         * @deprecated Use cache.v1.ForgetWorkersRequest.$Properties instead.
         */
        interface IForgetWorkersRequest extends cache.v1.ForgetWorkersRequest.$Properties {
        }

        /** Represents a ForgetWorkersRequest. */
        class ForgetWorkersRequest {

            /**
             * Constructs a new ForgetWorkersRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ForgetWorkersRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** cdc or purge. */
            kind: string;

            /** Namespaces for cdc, and CDNs or proxies for purge. */
            names: string[];

            /** ForgetWorkersRequest requestId. */
            requestId: string;

            /** ForgetWorkersRequest basisIndex. */
            basisIndex: number;

            /** Forgets every worker of the kind. Exactly one of this and `names` is required. */
            all: boolean;

            /**
             * Creates a new ForgetWorkersRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ForgetWorkersRequest instance
             */
            static create(properties: cache.v1.ForgetWorkersRequest.$Shape): cache.v1.ForgetWorkersRequest & cache.v1.ForgetWorkersRequest.$Shape;
            static create(properties?: cache.v1.ForgetWorkersRequest.$Properties): cache.v1.ForgetWorkersRequest;

            /**
             * Encodes the specified ForgetWorkersRequest message. Does not implicitly {@link cache.v1.ForgetWorkersRequest.verify|verify} messages.
             * @param message ForgetWorkersRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ForgetWorkersRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ForgetWorkersRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ForgetWorkersRequest & cache.v1.ForgetWorkersRequest.$Shape} ForgetWorkersRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ForgetWorkersRequest & cache.v1.ForgetWorkersRequest.$Shape;
        }

        namespace ForgetWorkersRequest {

            /** Properties of a ForgetWorkersRequest. */
            interface $Properties {

                /** cdc or purge. */
                kind?: (string|null)|undefined;

                /** Namespaces for cdc, and CDNs or proxies for purge. */
                names?: (string[]|null)|undefined;

                /** ForgetWorkersRequest requestId */
                requestId?: (string|null)|undefined;

                /** ForgetWorkersRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** Forgets every worker of the kind. Exactly one of this and `names` is required. */
                all?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ForgetWorkersRequest. */
            type $Shape = cache.v1.ForgetWorkersRequest.$Properties;
        }

        /**
         * Properties of a SetClusterRequest.
         * @deprecated Use cache.v1.SetClusterRequest.$Properties instead.
         */
        interface ISetClusterRequest extends cache.v1.SetClusterRequest.$Properties {
        }

        /** Represents a SetClusterRequest. */
        class SetClusterRequest {

            /**
             * Constructs a new SetClusterRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.SetClusterRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Settings by name, as strings: `lease` (2s), `copies` (3), `auto_upgrade` (on, off). */
            settings: { [k: string]: string };

            /** SetClusterRequest requestId. */
            requestId: string;

            /** SetClusterRequest basisIndex. */
            basisIndex: number;

            /** Validates and responds as usual, but changes nothing. */
            dryRun: boolean;

            /** Allows giving up a `lost_region` whose nodes still respond. */
            acceptLoss?: (boolean|null)|undefined;

            /**
             * Creates a new SetClusterRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns SetClusterRequest instance
             */
            static create(properties: cache.v1.SetClusterRequest.$Shape): cache.v1.SetClusterRequest & cache.v1.SetClusterRequest.$Shape;
            static create(properties?: cache.v1.SetClusterRequest.$Properties): cache.v1.SetClusterRequest;

            /**
             * Encodes the specified SetClusterRequest message. Does not implicitly {@link cache.v1.SetClusterRequest.verify|verify} messages.
             * @param message SetClusterRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.SetClusterRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SetClusterRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.SetClusterRequest & cache.v1.SetClusterRequest.$Shape} SetClusterRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.SetClusterRequest & cache.v1.SetClusterRequest.$Shape;
        }

        namespace SetClusterRequest {

            /** Properties of a SetClusterRequest. */
            interface $Properties {

                /** Settings by name, as strings: `lease` (2s), `copies` (3), `auto_upgrade` (on, off). */
                settings?: ({ [k: string]: string }|null)|undefined;

                /** SetClusterRequest requestId */
                requestId?: (string|null)|undefined;

                /** SetClusterRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** Validates and responds as usual, but changes nothing. */
                dryRun?: (boolean|null)|undefined;

                /** Allows giving up a `lost_region` whose nodes still respond. */
                acceptLoss?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a SetClusterRequest. */
            type $Shape = cache.v1.SetClusterRequest.$Properties;
        }

        /**
         * Properties of an UpgradeClusterRequest.
         * @deprecated Use cache.v1.UpgradeClusterRequest.$Properties instead.
         */
        interface IUpgradeClusterRequest extends cache.v1.UpgradeClusterRequest.$Properties {
        }

        /** Represents an UpgradeClusterRequest. */
        class UpgradeClusterRequest {

            /**
             * Constructs a new UpgradeClusterRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.UpgradeClusterRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** UpgradeClusterRequest reason. */
            reason: string;

            /** UpgradeClusterRequest requestId. */
            requestId: string;

            /** UpgradeClusterRequest basisIndex. */
            basisIndex: number;

            /**
             * Creates a new UpgradeClusterRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns UpgradeClusterRequest instance
             */
            static create(properties: cache.v1.UpgradeClusterRequest.$Shape): cache.v1.UpgradeClusterRequest & cache.v1.UpgradeClusterRequest.$Shape;
            static create(properties?: cache.v1.UpgradeClusterRequest.$Properties): cache.v1.UpgradeClusterRequest;

            /**
             * Encodes the specified UpgradeClusterRequest message. Does not implicitly {@link cache.v1.UpgradeClusterRequest.verify|verify} messages.
             * @param message UpgradeClusterRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.UpgradeClusterRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an UpgradeClusterRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.UpgradeClusterRequest & cache.v1.UpgradeClusterRequest.$Shape} UpgradeClusterRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.UpgradeClusterRequest & cache.v1.UpgradeClusterRequest.$Shape;
        }

        namespace UpgradeClusterRequest {

            /** Properties of an UpgradeClusterRequest. */
            interface $Properties {

                /** UpgradeClusterRequest reason */
                reason?: (string|null)|undefined;

                /** UpgradeClusterRequest requestId */
                requestId?: (string|null)|undefined;

                /** UpgradeClusterRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an UpgradeClusterRequest. */
            type $Shape = cache.v1.UpgradeClusterRequest.$Properties;
        }

        /**
         * Properties of a BackUpClusterRequest.
         * @deprecated Use cache.v1.BackUpClusterRequest.$Properties instead.
         */
        interface IBackUpClusterRequest extends cache.v1.BackUpClusterRequest.$Properties {
        }

        /** Represents a BackUpClusterRequest. */
        class BackUpClusterRequest {

            /**
             * Constructs a new BackUpClusterRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.BackUpClusterRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Creates a new BackUpClusterRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns BackUpClusterRequest instance
             */
            static create(properties: cache.v1.BackUpClusterRequest.$Shape): cache.v1.BackUpClusterRequest & cache.v1.BackUpClusterRequest.$Shape;
            static create(properties?: cache.v1.BackUpClusterRequest.$Properties): cache.v1.BackUpClusterRequest;

            /**
             * Encodes the specified BackUpClusterRequest message. Does not implicitly {@link cache.v1.BackUpClusterRequest.verify|verify} messages.
             * @param message BackUpClusterRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.BackUpClusterRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a BackUpClusterRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.BackUpClusterRequest & cache.v1.BackUpClusterRequest.$Shape} BackUpClusterRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.BackUpClusterRequest & cache.v1.BackUpClusterRequest.$Shape;
        }

        namespace BackUpClusterRequest {

            /** Properties of a BackUpClusterRequest. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a BackUpClusterRequest. */
            type $Shape = cache.v1.BackUpClusterRequest.$Properties;
        }

        /**
         * Properties of a ClusterBackup.
         * @deprecated Use cache.v1.ClusterBackup.$Properties instead.
         */
        interface IClusterBackup extends cache.v1.ClusterBackup.$Properties {
        }

        /** Represents a ClusterBackup. */
        class ClusterBackup {

            /**
             * Constructs a new ClusterBackup.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ClusterBackup.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ClusterBackup content. */
            content: Uint8Array;

            /** ClusterBackup asOf. */
            asOf?: (cache.v1.AsOf|null)|undefined;

            /**
             * Creates a new ClusterBackup instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ClusterBackup instance
             */
            static create(properties: cache.v1.ClusterBackup.$Shape): cache.v1.ClusterBackup & cache.v1.ClusterBackup.$Shape;
            static create(properties?: cache.v1.ClusterBackup.$Properties): cache.v1.ClusterBackup;

            /**
             * Encodes the specified ClusterBackup message. Does not implicitly {@link cache.v1.ClusterBackup.verify|verify} messages.
             * @param message ClusterBackup message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ClusterBackup.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ClusterBackup message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ClusterBackup & cache.v1.ClusterBackup.$Shape} ClusterBackup
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ClusterBackup & cache.v1.ClusterBackup.$Shape;
        }

        namespace ClusterBackup {

            /** Properties of a ClusterBackup. */
            interface $Properties {

                /** ClusterBackup content */
                content?: (Uint8Array|null)|undefined;

                /** ClusterBackup asOf */
                asOf?: (cache.v1.AsOf.$Properties|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ClusterBackup. */
            type $Shape = cache.v1.ClusterBackup.$Properties;
        }

        /**
         * Properties of a Grant.
         * @deprecated Use cache.v1.Grant.$Properties instead.
         */
        interface IGrant extends cache.v1.Grant.$Properties {
        }

        /** A role granted on a set of namespaces. */
        class Grant {

            /**
             * Constructs a new Grant.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.Grant.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** reader, writer, operator or admin. */
            role: string;

            /** A namespace name, a prefix followed by `*`, or `*` for all namespaces and the cluster. */
            namespaces: string;

            /**
             * Creates a new Grant instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Grant instance
             */
            static create(properties: cache.v1.Grant.$Shape): cache.v1.Grant & cache.v1.Grant.$Shape;
            static create(properties?: cache.v1.Grant.$Properties): cache.v1.Grant;

            /**
             * Encodes the specified Grant message. Does not implicitly {@link cache.v1.Grant.verify|verify} messages.
             * @param message Grant message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.Grant.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Grant message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.Grant & cache.v1.Grant.$Shape} Grant
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.Grant & cache.v1.Grant.$Shape;
        }

        namespace Grant {

            /** Properties of a Grant. */
            interface $Properties {

                /** reader, writer, operator or admin. */
                role?: (string|null)|undefined;

                /** A namespace name, a prefix followed by `*`, or `*` for all namespaces and the cluster. */
                namespaces?: (string|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Grant. */
            type $Shape = cache.v1.Grant.$Properties;
        }

        /**
         * Properties of a UserToken.
         * @deprecated Use cache.v1.UserToken.$Properties instead.
         */
        interface IUserToken extends cache.v1.UserToken.$Properties {
        }

        /** Represents a UserToken. */
        class UserToken {

            /**
             * Constructs a new UserToken.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.UserToken.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** The 12 hexadecimal digits after `hf_` in the token. */
            id: string;

            /** Unix times in milliseconds. expires_at is absent if the token does not expire. */
            expiresAt?: (number|null)|undefined;

            /** UserToken createdAt. */
            createdAt: number;

            /**
             * Creates a new UserToken instance using the specified properties.
             * @param [properties] Properties to set
             * @returns UserToken instance
             */
            static create(properties: cache.v1.UserToken.$Shape): cache.v1.UserToken & cache.v1.UserToken.$Shape;
            static create(properties?: cache.v1.UserToken.$Properties): cache.v1.UserToken;

            /**
             * Encodes the specified UserToken message. Does not implicitly {@link cache.v1.UserToken.verify|verify} messages.
             * @param message UserToken message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.UserToken.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a UserToken message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.UserToken & cache.v1.UserToken.$Shape} UserToken
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.UserToken & cache.v1.UserToken.$Shape;
        }

        namespace UserToken {

            /** Properties of a UserToken. */
            interface $Properties {

                /** The 12 hexadecimal digits after `hf_` in the token. */
                id?: (string|null)|undefined;

                /** Unix times in milliseconds. expires_at is absent if the token does not expire. */
                expiresAt?: (number|null)|undefined;

                /** UserToken createdAt */
                createdAt?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a UserToken. */
            type $Shape = cache.v1.UserToken.$Properties;
        }

        /**
         * Properties of a User.
         * @deprecated Use cache.v1.User.$Properties instead.
         */
        interface IUser extends cache.v1.User.$Properties {
        }

        /** Represents a User. */
        class User {

            /**
             * Constructs a new User.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.User.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** User name. */
            name: string;

            /** User grants. */
            grants: cache.v1.Grant[];

            /** User tokens. */
            tokens: cache.v1.UserToken[];

            /** Client certificates issued before this Unix time, in seconds, are rejected. */
            certificatesSince: number;

            /**
             * Creates a new User instance using the specified properties.
             * @param [properties] Properties to set
             * @returns User instance
             */
            static create(properties: cache.v1.User.$Shape): cache.v1.User & cache.v1.User.$Shape;
            static create(properties?: cache.v1.User.$Properties): cache.v1.User;

            /**
             * Encodes the specified User message. Does not implicitly {@link cache.v1.User.verify|verify} messages.
             * @param message User message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.User.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a User message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.User & cache.v1.User.$Shape} User
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.User & cache.v1.User.$Shape;
        }

        namespace User {

            /** Properties of a User. */
            interface $Properties {

                /** User name */
                name?: (string|null)|undefined;

                /** User grants */
                grants?: (cache.v1.Grant.$Properties[]|null)|undefined;

                /** User tokens */
                tokens?: (cache.v1.UserToken.$Properties[]|null)|undefined;

                /** Client certificates issued before this Unix time, in seconds, are rejected. */
                certificatesSince?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a User. */
            type $Shape = cache.v1.User.$Properties;
        }

        /**
         * Properties of a ListUsersRequest.
         * @deprecated Use cache.v1.ListUsersRequest.$Properties instead.
         */
        interface IListUsersRequest extends cache.v1.ListUsersRequest.$Properties {
        }

        /** Represents a ListUsersRequest. */
        class ListUsersRequest {

            /**
             * Constructs a new ListUsersRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ListUsersRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Creates a new ListUsersRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ListUsersRequest instance
             */
            static create(properties: cache.v1.ListUsersRequest.$Shape): cache.v1.ListUsersRequest & cache.v1.ListUsersRequest.$Shape;
            static create(properties?: cache.v1.ListUsersRequest.$Properties): cache.v1.ListUsersRequest;

            /**
             * Encodes the specified ListUsersRequest message. Does not implicitly {@link cache.v1.ListUsersRequest.verify|verify} messages.
             * @param message ListUsersRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ListUsersRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListUsersRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ListUsersRequest & cache.v1.ListUsersRequest.$Shape} ListUsersRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListUsersRequest & cache.v1.ListUsersRequest.$Shape;
        }

        namespace ListUsersRequest {

            /** Properties of a ListUsersRequest. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ListUsersRequest. */
            type $Shape = cache.v1.ListUsersRequest.$Properties;
        }

        /**
         * Properties of a ListUsersResponse.
         * @deprecated Use cache.v1.ListUsersResponse.$Properties instead.
         */
        interface IListUsersResponse extends cache.v1.ListUsersResponse.$Properties {
        }

        /** Represents a ListUsersResponse. */
        class ListUsersResponse {

            /**
             * Constructs a new ListUsersResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ListUsersResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Sorted by name. */
            users: cache.v1.User[];

            /** ListUsersResponse asOf. */
            asOf?: (cache.v1.AsOf|null)|undefined;

            /**
             * Creates a new ListUsersResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ListUsersResponse instance
             */
            static create(properties: cache.v1.ListUsersResponse.$Shape): cache.v1.ListUsersResponse & cache.v1.ListUsersResponse.$Shape;
            static create(properties?: cache.v1.ListUsersResponse.$Properties): cache.v1.ListUsersResponse;

            /**
             * Encodes the specified ListUsersResponse message. Does not implicitly {@link cache.v1.ListUsersResponse.verify|verify} messages.
             * @param message ListUsersResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ListUsersResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListUsersResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ListUsersResponse & cache.v1.ListUsersResponse.$Shape} ListUsersResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListUsersResponse & cache.v1.ListUsersResponse.$Shape;
        }

        namespace ListUsersResponse {

            /** Properties of a ListUsersResponse. */
            interface $Properties {

                /** Sorted by name. */
                users?: (cache.v1.User.$Properties[]|null)|undefined;

                /** ListUsersResponse asOf */
                asOf?: (cache.v1.AsOf.$Properties|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ListUsersResponse. */
            type $Shape = cache.v1.ListUsersResponse.$Properties;
        }

        /**
         * Properties of a ListTokenUsesRequest.
         * @deprecated Use cache.v1.ListTokenUsesRequest.$Properties instead.
         */
        interface IListTokenUsesRequest extends cache.v1.ListTokenUsesRequest.$Properties {
        }

        /** Represents a ListTokenUsesRequest. */
        class ListTokenUsesRequest {

            /**
             * Constructs a new ListTokenUsesRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ListTokenUsesRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Creates a new ListTokenUsesRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ListTokenUsesRequest instance
             */
            static create(properties: cache.v1.ListTokenUsesRequest.$Shape): cache.v1.ListTokenUsesRequest & cache.v1.ListTokenUsesRequest.$Shape;
            static create(properties?: cache.v1.ListTokenUsesRequest.$Properties): cache.v1.ListTokenUsesRequest;

            /**
             * Encodes the specified ListTokenUsesRequest message. Does not implicitly {@link cache.v1.ListTokenUsesRequest.verify|verify} messages.
             * @param message ListTokenUsesRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ListTokenUsesRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListTokenUsesRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ListTokenUsesRequest & cache.v1.ListTokenUsesRequest.$Shape} ListTokenUsesRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListTokenUsesRequest & cache.v1.ListTokenUsesRequest.$Shape;
        }

        namespace ListTokenUsesRequest {

            /** Properties of a ListTokenUsesRequest. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ListTokenUsesRequest. */
            type $Shape = cache.v1.ListTokenUsesRequest.$Properties;
        }

        /**
         * Properties of a ListTokenUsesResponse.
         * @deprecated Use cache.v1.ListTokenUsesResponse.$Properties instead.
         */
        interface IListTokenUsesResponse extends cache.v1.ListTokenUsesResponse.$Properties {
        }

        /** Represents a ListTokenUsesResponse. */
        class ListTokenUsesResponse {

            /**
             * Constructs a new ListTokenUsesResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ListTokenUsesResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ListTokenUsesResponse uses. */
            uses: cache.v1.ListTokenUsesResponse.Use[];

            /** The nodes that did not respond, whose clients are missing. */
            silentNodes: string[];

            /**
             * Creates a new ListTokenUsesResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ListTokenUsesResponse instance
             */
            static create(properties: cache.v1.ListTokenUsesResponse.$Shape): cache.v1.ListTokenUsesResponse & cache.v1.ListTokenUsesResponse.$Shape;
            static create(properties?: cache.v1.ListTokenUsesResponse.$Properties): cache.v1.ListTokenUsesResponse;

            /**
             * Encodes the specified ListTokenUsesResponse message. Does not implicitly {@link cache.v1.ListTokenUsesResponse.verify|verify} messages.
             * @param message ListTokenUsesResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ListTokenUsesResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListTokenUsesResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ListTokenUsesResponse & cache.v1.ListTokenUsesResponse.$Shape} ListTokenUsesResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListTokenUsesResponse & cache.v1.ListTokenUsesResponse.$Shape;
        }

        namespace ListTokenUsesResponse {

            /** Properties of a ListTokenUsesResponse. */
            interface $Properties {

                /** ListTokenUsesResponse uses */
                uses?: (cache.v1.ListTokenUsesResponse.Use.$Properties[]|null)|undefined;

                /** The nodes that did not respond, whose clients are missing. */
                silentNodes?: (string[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ListTokenUsesResponse. */
            type $Shape = cache.v1.ListTokenUsesResponse.$Properties;

            /**
             * Properties of a Use.
             * @deprecated Use cache.v1.ListTokenUsesResponse.Use.$Properties instead.
             */
            interface IUse extends cache.v1.ListTokenUsesResponse.Use.$Properties {
            }

            /** The use of one token from one host. */
            class Use {

                /**
                 * Constructs a new Use.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: cache.v1.ListTokenUsesResponse.Use.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** The token's ID. */
                token: string;

                /** Use host. */
                host: string;

                /** Open connections. */
                connections: number;

                /**
                 * Unix time in milliseconds at which the token was last presented. Each node remembers one host
                 * per token until it restarts; other hosts have 0.
                 */
                lastLoginAt: number;

                /**
                 * Creates a new Use instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Use instance
                 */
                static create(properties: cache.v1.ListTokenUsesResponse.Use.$Shape): cache.v1.ListTokenUsesResponse.Use & cache.v1.ListTokenUsesResponse.Use.$Shape;
                static create(properties?: cache.v1.ListTokenUsesResponse.Use.$Properties): cache.v1.ListTokenUsesResponse.Use;

                /**
                 * Encodes the specified Use message. Does not implicitly {@link cache.v1.ListTokenUsesResponse.Use.verify|verify} messages.
                 * @param message Use message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: cache.v1.ListTokenUsesResponse.Use.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a Use message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {cache.v1.ListTokenUsesResponse.Use & cache.v1.ListTokenUsesResponse.Use.$Shape} Use
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListTokenUsesResponse.Use & cache.v1.ListTokenUsesResponse.Use.$Shape;
            }

            namespace Use {

                /** Properties of a Use. */
                interface $Properties {

                    /** The token's ID. */
                    token?: (string|null)|undefined;

                    /** Use host */
                    host?: (string|null)|undefined;

                    /** Open connections. */
                    connections?: (number|null)|undefined;

                    /**
                     * Unix time in milliseconds at which the token was last presented. Each node remembers one host
                     * per token until it restarts; other hosts have 0.
                     */
                    lastLoginAt?: (number|null)|undefined;

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a Use. */
                type $Shape = cache.v1.ListTokenUsesResponse.Use.$Properties;
            }
        }

        /**
         * Properties of a CreateUserRequest.
         * @deprecated Use cache.v1.CreateUserRequest.$Properties instead.
         */
        interface ICreateUserRequest extends cache.v1.CreateUserRequest.$Properties {
        }

        /** Represents a CreateUserRequest. */
        class CreateUserRequest {

            /**
             * Constructs a new CreateUserRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.CreateUserRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** 1-64 characters of a-z 0-9 . _ - */
            name: string;

            /** CreateUserRequest grants. */
            grants: cache.v1.Grant[];

            /** CreateUserRequest requestId. */
            requestId: string;

            /** CreateUserRequest basisIndex. */
            basisIndex: number;

            /**
             * Creates a new CreateUserRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns CreateUserRequest instance
             */
            static create(properties: cache.v1.CreateUserRequest.$Shape): cache.v1.CreateUserRequest & cache.v1.CreateUserRequest.$Shape;
            static create(properties?: cache.v1.CreateUserRequest.$Properties): cache.v1.CreateUserRequest;

            /**
             * Encodes the specified CreateUserRequest message. Does not implicitly {@link cache.v1.CreateUserRequest.verify|verify} messages.
             * @param message CreateUserRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.CreateUserRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a CreateUserRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.CreateUserRequest & cache.v1.CreateUserRequest.$Shape} CreateUserRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.CreateUserRequest & cache.v1.CreateUserRequest.$Shape;
        }

        namespace CreateUserRequest {

            /** Properties of a CreateUserRequest. */
            interface $Properties {

                /** 1-64 characters of a-z 0-9 . _ - */
                name?: (string|null)|undefined;

                /** CreateUserRequest grants */
                grants?: (cache.v1.Grant.$Properties[]|null)|undefined;

                /** CreateUserRequest requestId */
                requestId?: (string|null)|undefined;

                /** CreateUserRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a CreateUserRequest. */
            type $Shape = cache.v1.CreateUserRequest.$Properties;
        }

        /**
         * Properties of a DeleteUserRequest.
         * @deprecated Use cache.v1.DeleteUserRequest.$Properties instead.
         */
        interface IDeleteUserRequest extends cache.v1.DeleteUserRequest.$Properties {
        }

        /** Represents a DeleteUserRequest. */
        class DeleteUserRequest {

            /**
             * Constructs a new DeleteUserRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.DeleteUserRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** DeleteUserRequest name. */
            name: string;

            /** DeleteUserRequest requestId. */
            requestId: string;

            /** DeleteUserRequest basisIndex. */
            basisIndex: number;

            /**
             * Creates a new DeleteUserRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns DeleteUserRequest instance
             */
            static create(properties: cache.v1.DeleteUserRequest.$Shape): cache.v1.DeleteUserRequest & cache.v1.DeleteUserRequest.$Shape;
            static create(properties?: cache.v1.DeleteUserRequest.$Properties): cache.v1.DeleteUserRequest;

            /**
             * Encodes the specified DeleteUserRequest message. Does not implicitly {@link cache.v1.DeleteUserRequest.verify|verify} messages.
             * @param message DeleteUserRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.DeleteUserRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DeleteUserRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.DeleteUserRequest & cache.v1.DeleteUserRequest.$Shape} DeleteUserRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.DeleteUserRequest & cache.v1.DeleteUserRequest.$Shape;
        }

        namespace DeleteUserRequest {

            /** Properties of a DeleteUserRequest. */
            interface $Properties {

                /** DeleteUserRequest name */
                name?: (string|null)|undefined;

                /** DeleteUserRequest requestId */
                requestId?: (string|null)|undefined;

                /** DeleteUserRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a DeleteUserRequest. */
            type $Shape = cache.v1.DeleteUserRequest.$Properties;
        }

        /**
         * Properties of a ChangeGrantsRequest.
         * @deprecated Use cache.v1.ChangeGrantsRequest.$Properties instead.
         */
        interface IChangeGrantsRequest extends cache.v1.ChangeGrantsRequest.$Properties {
        }

        /** Represents a ChangeGrantsRequest. */
        class ChangeGrantsRequest {

            /**
             * Constructs a new ChangeGrantsRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ChangeGrantsRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ChangeGrantsRequest name. */
            name: string;

            /** ChangeGrantsRequest add. */
            add: cache.v1.Grant[];

            /** ChangeGrantsRequest remove. */
            remove: cache.v1.Grant[];

            /** ChangeGrantsRequest requestId. */
            requestId: string;

            /** ChangeGrantsRequest basisIndex. */
            basisIndex: number;

            /**
             * Creates a new ChangeGrantsRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ChangeGrantsRequest instance
             */
            static create(properties: cache.v1.ChangeGrantsRequest.$Shape): cache.v1.ChangeGrantsRequest & cache.v1.ChangeGrantsRequest.$Shape;
            static create(properties?: cache.v1.ChangeGrantsRequest.$Properties): cache.v1.ChangeGrantsRequest;

            /**
             * Encodes the specified ChangeGrantsRequest message. Does not implicitly {@link cache.v1.ChangeGrantsRequest.verify|verify} messages.
             * @param message ChangeGrantsRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ChangeGrantsRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ChangeGrantsRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ChangeGrantsRequest & cache.v1.ChangeGrantsRequest.$Shape} ChangeGrantsRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ChangeGrantsRequest & cache.v1.ChangeGrantsRequest.$Shape;
        }

        namespace ChangeGrantsRequest {

            /** Properties of a ChangeGrantsRequest. */
            interface $Properties {

                /** ChangeGrantsRequest name */
                name?: (string|null)|undefined;

                /** ChangeGrantsRequest add */
                add?: (cache.v1.Grant.$Properties[]|null)|undefined;

                /** ChangeGrantsRequest remove */
                remove?: (cache.v1.Grant.$Properties[]|null)|undefined;

                /** ChangeGrantsRequest requestId */
                requestId?: (string|null)|undefined;

                /** ChangeGrantsRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ChangeGrantsRequest. */
            type $Shape = cache.v1.ChangeGrantsRequest.$Properties;
        }

        /**
         * Properties of an AddTokenRequest.
         * @deprecated Use cache.v1.AddTokenRequest.$Properties instead.
         */
        interface IAddTokenRequest extends cache.v1.AddTokenRequest.$Properties {
        }

        /**
         * A token is `hf_`, 12 hexadecimal digits, `_` and 32 random bytes in URL-safe base64 without
         * padding. Callers send it as `authorization: Bearer TOKEN`.
         */
        class AddTokenRequest {

            /**
             * Constructs a new AddTokenRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.AddTokenRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** AddTokenRequest name. */
            name: string;

            /** The 12 hexadecimal digits. */
            id: string;

            /** SHA-256 of the whole token, in hexadecimal digits. */
            hash: string;

            /** Unix time in milliseconds; unset = no expiry. */
            expiresAt?: (number|null)|undefined;

            /** AddTokenRequest requestId. */
            requestId: string;

            /** AddTokenRequest basisIndex. */
            basisIndex: number;

            /**
             * Creates a new AddTokenRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns AddTokenRequest instance
             */
            static create(properties: cache.v1.AddTokenRequest.$Shape): cache.v1.AddTokenRequest & cache.v1.AddTokenRequest.$Shape;
            static create(properties?: cache.v1.AddTokenRequest.$Properties): cache.v1.AddTokenRequest;

            /**
             * Encodes the specified AddTokenRequest message. Does not implicitly {@link cache.v1.AddTokenRequest.verify|verify} messages.
             * @param message AddTokenRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.AddTokenRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an AddTokenRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.AddTokenRequest & cache.v1.AddTokenRequest.$Shape} AddTokenRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.AddTokenRequest & cache.v1.AddTokenRequest.$Shape;
        }

        namespace AddTokenRequest {

            /** Properties of an AddTokenRequest. */
            interface $Properties {

                /** AddTokenRequest name */
                name?: (string|null)|undefined;

                /** The 12 hexadecimal digits. */
                id?: (string|null)|undefined;

                /** SHA-256 of the whole token, in hexadecimal digits. */
                hash?: (string|null)|undefined;

                /** Unix time in milliseconds; unset = no expiry. */
                expiresAt?: (number|null)|undefined;

                /** AddTokenRequest requestId */
                requestId?: (string|null)|undefined;

                /** AddTokenRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an AddTokenRequest. */
            type $Shape = cache.v1.AddTokenRequest.$Properties;
        }

        /**
         * Properties of a RevokeAccessRequest.
         * @deprecated Use cache.v1.RevokeAccessRequest.$Properties instead.
         */
        interface IRevokeAccessRequest extends cache.v1.RevokeAccessRequest.$Properties {
        }

        /** Represents a RevokeAccessRequest. */
        class RevokeAccessRequest {

            /**
             * Constructs a new RevokeAccessRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.RevokeAccessRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** RevokeAccessRequest name. */
            name: string;

            /** The ids of the tokens to revoke. */
            tokens: string[];

            /** RevokeAccessRequest allTokens. */
            allTokens: boolean;

            /** Revokes certificates issued before this Unix time, in seconds; 0 = none. */
            certificatesBefore: number;

            /** RevokeAccessRequest requestId. */
            requestId: string;

            /** RevokeAccessRequest basisIndex. */
            basisIndex: number;

            /**
             * Creates a new RevokeAccessRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns RevokeAccessRequest instance
             */
            static create(properties: cache.v1.RevokeAccessRequest.$Shape): cache.v1.RevokeAccessRequest & cache.v1.RevokeAccessRequest.$Shape;
            static create(properties?: cache.v1.RevokeAccessRequest.$Properties): cache.v1.RevokeAccessRequest;

            /**
             * Encodes the specified RevokeAccessRequest message. Does not implicitly {@link cache.v1.RevokeAccessRequest.verify|verify} messages.
             * @param message RevokeAccessRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.RevokeAccessRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RevokeAccessRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.RevokeAccessRequest & cache.v1.RevokeAccessRequest.$Shape} RevokeAccessRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.RevokeAccessRequest & cache.v1.RevokeAccessRequest.$Shape;
        }

        namespace RevokeAccessRequest {

            /** Properties of a RevokeAccessRequest. */
            interface $Properties {

                /** RevokeAccessRequest name */
                name?: (string|null)|undefined;

                /** The ids of the tokens to revoke. */
                tokens?: (string[]|null)|undefined;

                /** RevokeAccessRequest allTokens */
                allTokens?: (boolean|null)|undefined;

                /** Revokes certificates issued before this Unix time, in seconds; 0 = none. */
                certificatesBefore?: (number|null)|undefined;

                /** RevokeAccessRequest requestId */
                requestId?: (string|null)|undefined;

                /** RevokeAccessRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a RevokeAccessRequest. */
            type $Shape = cache.v1.RevokeAccessRequest.$Properties;
        }

        /**
         * Properties of a GetMemoryRequest.
         * @deprecated Use cache.v1.GetMemoryRequest.$Properties instead.
         */
        interface IGetMemoryRequest extends cache.v1.GetMemoryRequest.$Properties {
        }

        /** Represents a GetMemoryRequest. */
        class GetMemoryRequest {

            /**
             * Constructs a new GetMemoryRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.GetMemoryRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** A namespace; empty = all. */
            name: string;

            /** With a name: analyzes only the keys with this prefix, of at most 128 bytes. */
            prefix: Uint8Array;

            /**
             * Creates a new GetMemoryRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns GetMemoryRequest instance
             */
            static create(properties: cache.v1.GetMemoryRequest.$Shape): cache.v1.GetMemoryRequest & cache.v1.GetMemoryRequest.$Shape;
            static create(properties?: cache.v1.GetMemoryRequest.$Properties): cache.v1.GetMemoryRequest;

            /**
             * Encodes the specified GetMemoryRequest message. Does not implicitly {@link cache.v1.GetMemoryRequest.verify|verify} messages.
             * @param message GetMemoryRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.GetMemoryRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a GetMemoryRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.GetMemoryRequest & cache.v1.GetMemoryRequest.$Shape} GetMemoryRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.GetMemoryRequest & cache.v1.GetMemoryRequest.$Shape;
        }

        namespace GetMemoryRequest {

            /** Properties of a GetMemoryRequest. */
            interface $Properties {

                /** A namespace; empty = all. */
                name?: (string|null)|undefined;

                /** With a name: analyzes only the keys with this prefix, of at most 128 bytes. */
                prefix?: (Uint8Array|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a GetMemoryRequest. */
            type $Shape = cache.v1.GetMemoryRequest.$Properties;
        }

        /**
         * Properties of a GetMemoryResponse.
         * @deprecated Use cache.v1.GetMemoryResponse.$Properties instead.
         */
        interface IGetMemoryResponse extends cache.v1.GetMemoryResponse.$Properties {
        }

        /** Represents a GetMemoryResponse. */
        class GetMemoryResponse {

            /**
             * Constructs a new GetMemoryResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.GetMemoryResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Fullest first. */
            namespaces: cache.v1.NamespaceMemory[];

            /** Recommended moves, best first. They can all be applied together. */
            advice: cache.v1.MemoryAdvice[];

            /** GetMemoryResponse nodes. */
            nodes: cache.v1.NodeMemoryUse[];

            /** Nodes that did not respond. Their shards are missing, and no advice is given. */
            silentNodes: string[];

            /** GetMemoryResponse asOf. */
            asOf?: (cache.v1.AsOf|null)|undefined;

            /**
             * Creates a new GetMemoryResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns GetMemoryResponse instance
             */
            static create(properties: cache.v1.GetMemoryResponse.$Shape): cache.v1.GetMemoryResponse & cache.v1.GetMemoryResponse.$Shape;
            static create(properties?: cache.v1.GetMemoryResponse.$Properties): cache.v1.GetMemoryResponse;

            /**
             * Encodes the specified GetMemoryResponse message. Does not implicitly {@link cache.v1.GetMemoryResponse.verify|verify} messages.
             * @param message GetMemoryResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.GetMemoryResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a GetMemoryResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.GetMemoryResponse & cache.v1.GetMemoryResponse.$Shape} GetMemoryResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.GetMemoryResponse & cache.v1.GetMemoryResponse.$Shape;
        }

        namespace GetMemoryResponse {

            /** Properties of a GetMemoryResponse. */
            interface $Properties {

                /** Fullest first. */
                namespaces?: (cache.v1.NamespaceMemory.$Properties[]|null)|undefined;

                /** Recommended moves, best first. They can all be applied together. */
                advice?: (cache.v1.MemoryAdvice.$Properties[]|null)|undefined;

                /** GetMemoryResponse nodes */
                nodes?: (cache.v1.NodeMemoryUse.$Properties[]|null)|undefined;

                /** Nodes that did not respond. Their shards are missing, and no advice is given. */
                silentNodes?: (string[]|null)|undefined;

                /** GetMemoryResponse asOf */
                asOf?: (cache.v1.AsOf.$Properties|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a GetMemoryResponse. */
            type $Shape = cache.v1.GetMemoryResponse.$Properties;
        }

        /**
         * Properties of a NamespaceMemory.
         * @deprecated Use cache.v1.NamespaceMemory.$Properties instead.
         */
        interface INamespaceMemory extends cache.v1.NamespaceMemory.$Properties {
        }

        /** Represents a NamespaceMemory. */
        class NamespaceMemory {

            /**
             * Constructs a new NamespaceMemory.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.NamespaceMemory.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** NamespaceMemory namespace. */
            namespace: string;

            /** Exact values, not counting replication. */
            maxBytes: number;

            /** NamespaceMemory items. */
            items: number;

            /** NamespaceMemory bytes. */
            bytes: number;

            /** Absent for an empty namespace, and beyond the 64 largest unless requested by name. */
            contents?: (cache.v1.MemoryContents|null)|undefined;

            /**
             * Estimated hit ratios at 0.5, 1, 1.5, 2 and 4 times max_bytes. Empty until there were enough
             * reads, and for namespaces that never evict.
             */
            curve: cache.v1.CurvePoint[];

            /** The observation time and the number of simulated reads behind the curve. */
            observedMs: number;

            /** NamespaceMemory sampledReads. */
            sampledReads: number;

            /**
             * Creates a new NamespaceMemory instance using the specified properties.
             * @param [properties] Properties to set
             * @returns NamespaceMemory instance
             */
            static create(properties: cache.v1.NamespaceMemory.$Shape): cache.v1.NamespaceMemory & cache.v1.NamespaceMemory.$Shape;
            static create(properties?: cache.v1.NamespaceMemory.$Properties): cache.v1.NamespaceMemory;

            /**
             * Encodes the specified NamespaceMemory message. Does not implicitly {@link cache.v1.NamespaceMemory.verify|verify} messages.
             * @param message NamespaceMemory message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.NamespaceMemory.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a NamespaceMemory message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.NamespaceMemory & cache.v1.NamespaceMemory.$Shape} NamespaceMemory
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.NamespaceMemory & cache.v1.NamespaceMemory.$Shape;
        }

        namespace NamespaceMemory {

            /** Properties of a NamespaceMemory. */
            interface $Properties {

                /** NamespaceMemory namespace */
                namespace?: (string|null)|undefined;

                /** Exact values, not counting replication. */
                maxBytes?: (number|null)|undefined;

                /** NamespaceMemory items */
                items?: (number|null)|undefined;

                /** NamespaceMemory bytes */
                bytes?: (number|null)|undefined;

                /** Absent for an empty namespace, and beyond the 64 largest unless requested by name. */
                contents?: (cache.v1.MemoryContents.$Properties|null)|undefined;

                /**
                 * Estimated hit ratios at 0.5, 1, 1.5, 2 and 4 times max_bytes. Empty until there were enough
                 * reads, and for namespaces that never evict.
                 */
                curve?: (cache.v1.CurvePoint.$Properties[]|null)|undefined;

                /** The observation time and the number of simulated reads behind the curve. */
                observedMs?: (number|null)|undefined;

                /** NamespaceMemory sampledReads */
                sampledReads?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a NamespaceMemory. */
            type $Shape = cache.v1.NamespaceMemory.$Properties;
        }

        /**
         * Properties of a MemoryContents.
         * @deprecated Use cache.v1.MemoryContents.$Properties instead.
         */
        interface IMemoryContents extends cache.v1.MemoryContents.$Properties {
        }

        /** Estimates from a sample of the items. */
        class MemoryContents {

            /**
             * Constructs a new MemoryContents.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.MemoryContents.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** MemoryContents sampledItems. */
            sampledItems: number;

            /** MemoryContents live. */
            live?: (cache.v1.ItemGroup|null)|undefined;

            /** Bytes of expired or invalidated items that are not freed yet. */
            deadBytes: number;

            /** MemoryContents ages. */
            ages: cache.v1.ItemGroup[];

            /** Largest first. These three fields are empty for users who may not read the namespace. */
            prefixes: cache.v1.ItemGroup[];

            /** MemoryContents tags. */
            tags: cache.v1.ItemGroup[];

            /** Complete for items of 16 KiB or more; smaller ones come from the sample. */
            largest: cache.v1.LargeItem[];

            /**
             * Creates a new MemoryContents instance using the specified properties.
             * @param [properties] Properties to set
             * @returns MemoryContents instance
             */
            static create(properties: cache.v1.MemoryContents.$Shape): cache.v1.MemoryContents & cache.v1.MemoryContents.$Shape;
            static create(properties?: cache.v1.MemoryContents.$Properties): cache.v1.MemoryContents;

            /**
             * Encodes the specified MemoryContents message. Does not implicitly {@link cache.v1.MemoryContents.verify|verify} messages.
             * @param message MemoryContents message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.MemoryContents.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a MemoryContents message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.MemoryContents & cache.v1.MemoryContents.$Shape} MemoryContents
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.MemoryContents & cache.v1.MemoryContents.$Shape;
        }

        namespace MemoryContents {

            /** Properties of a MemoryContents. */
            interface $Properties {

                /** MemoryContents sampledItems */
                sampledItems?: (number|null)|undefined;

                /** MemoryContents live */
                live?: (cache.v1.ItemGroup.$Properties|null)|undefined;

                /** Bytes of expired or invalidated items that are not freed yet. */
                deadBytes?: (number|null)|undefined;

                /** MemoryContents ages */
                ages?: (cache.v1.ItemGroup.$Properties[]|null)|undefined;

                /** Largest first. These three fields are empty for users who may not read the namespace. */
                prefixes?: (cache.v1.ItemGroup.$Properties[]|null)|undefined;

                /** MemoryContents tags */
                tags?: (cache.v1.ItemGroup.$Properties[]|null)|undefined;

                /** Complete for items of 16 KiB or more; smaller ones come from the sample. */
                largest?: (cache.v1.LargeItem.$Properties[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a MemoryContents. */
            type $Shape = cache.v1.MemoryContents.$Properties;
        }

        /**
         * Properties of an ItemGroup.
         * @deprecated Use cache.v1.ItemGroup.$Properties instead.
         */
        interface IItemGroup extends cache.v1.ItemGroup.$Properties {
        }

        /** Represents an ItemGroup. */
        class ItemGroup {

            /**
             * Constructs a new ItemGroup.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ItemGroup.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ItemGroup items. */
            items: number;

            /** ItemGroup bytes. */
            bytes: number;

            /** Bytes of items not read since they were written. */
            unreadBytes: number;

            /** Bytes of items for which that is unknown, because their primary has changed. */
            unobservedBytes: number;

            /** Bytes of items without a TTL. */
            lastingBytes: number;

            /** For key and tag groups: the pattern, such as "user:*:cart". */
            pattern: Uint8Array;

            /** For age groups: the exclusive upper bound of the age; 0 = all older items. */
            belowMs: number;

            /**
             * Creates a new ItemGroup instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ItemGroup instance
             */
            static create(properties: cache.v1.ItemGroup.$Shape): cache.v1.ItemGroup & cache.v1.ItemGroup.$Shape;
            static create(properties?: cache.v1.ItemGroup.$Properties): cache.v1.ItemGroup;

            /**
             * Encodes the specified ItemGroup message. Does not implicitly {@link cache.v1.ItemGroup.verify|verify} messages.
             * @param message ItemGroup message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ItemGroup.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an ItemGroup message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ItemGroup & cache.v1.ItemGroup.$Shape} ItemGroup
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ItemGroup & cache.v1.ItemGroup.$Shape;
        }

        namespace ItemGroup {

            /** Properties of an ItemGroup. */
            interface $Properties {

                /** ItemGroup items */
                items?: (number|null)|undefined;

                /** ItemGroup bytes */
                bytes?: (number|null)|undefined;

                /** Bytes of items not read since they were written. */
                unreadBytes?: (number|null)|undefined;

                /** Bytes of items for which that is unknown, because their primary has changed. */
                unobservedBytes?: (number|null)|undefined;

                /** Bytes of items without a TTL. */
                lastingBytes?: (number|null)|undefined;

                /** For key and tag groups: the pattern, such as "user:*:cart". */
                pattern?: (Uint8Array|null)|undefined;

                /** For age groups: the exclusive upper bound of the age; 0 = all older items. */
                belowMs?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an ItemGroup. */
            type $Shape = cache.v1.ItemGroup.$Properties;
        }

        /**
         * Properties of a LargeItem.
         * @deprecated Use cache.v1.LargeItem.$Properties instead.
         */
        interface ILargeItem extends cache.v1.LargeItem.$Properties {
        }

        /** Represents a LargeItem. */
        class LargeItem {

            /**
             * Constructs a new LargeItem.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.LargeItem.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Truncated if it is shorter than key_length. */
            key: Uint8Array;

            /** LargeItem keyLength. */
            keyLength: number;

            /** LargeItem bytes. */
            bytes: number;

            /** LargeItem ageMs. */
            ageMs: number;

            /** The remaining TTL; 0 = no expiry. */
            ttlMs: number;

            /** LargeItem unread. */
            unread: boolean;

            /**
             * Creates a new LargeItem instance using the specified properties.
             * @param [properties] Properties to set
             * @returns LargeItem instance
             */
            static create(properties: cache.v1.LargeItem.$Shape): cache.v1.LargeItem & cache.v1.LargeItem.$Shape;
            static create(properties?: cache.v1.LargeItem.$Properties): cache.v1.LargeItem;

            /**
             * Encodes the specified LargeItem message. Does not implicitly {@link cache.v1.LargeItem.verify|verify} messages.
             * @param message LargeItem message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.LargeItem.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a LargeItem message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.LargeItem & cache.v1.LargeItem.$Shape} LargeItem
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.LargeItem & cache.v1.LargeItem.$Shape;
        }

        namespace LargeItem {

            /** Properties of a LargeItem. */
            interface $Properties {

                /** Truncated if it is shorter than key_length. */
                key?: (Uint8Array|null)|undefined;

                /** LargeItem keyLength */
                keyLength?: (number|null)|undefined;

                /** LargeItem bytes */
                bytes?: (number|null)|undefined;

                /** LargeItem ageMs */
                ageMs?: (number|null)|undefined;

                /** The remaining TTL; 0 = no expiry. */
                ttlMs?: (number|null)|undefined;

                /** LargeItem unread */
                unread?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a LargeItem. */
            type $Shape = cache.v1.LargeItem.$Properties;
        }

        /**
         * Properties of a CurvePoint.
         * @deprecated Use cache.v1.CurvePoint.$Properties instead.
         */
        interface ICurvePoint extends cache.v1.CurvePoint.$Properties {
        }

        /** Represents a CurvePoint. */
        class CurvePoint {

            /**
             * Constructs a new CurvePoint.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.CurvePoint.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** CurvePoint maxBytes. */
            maxBytes: number;

            /** CurvePoint hitRatio. */
            hitRatio: number;

            /** CurvePoint missesPerSecond. */
            missesPerSecond: number;

            /**
             * Creates a new CurvePoint instance using the specified properties.
             * @param [properties] Properties to set
             * @returns CurvePoint instance
             */
            static create(properties: cache.v1.CurvePoint.$Shape): cache.v1.CurvePoint & cache.v1.CurvePoint.$Shape;
            static create(properties?: cache.v1.CurvePoint.$Properties): cache.v1.CurvePoint;

            /**
             * Encodes the specified CurvePoint message. Does not implicitly {@link cache.v1.CurvePoint.verify|verify} messages.
             * @param message CurvePoint message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.CurvePoint.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a CurvePoint message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.CurvePoint & cache.v1.CurvePoint.$Shape} CurvePoint
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.CurvePoint & cache.v1.CurvePoint.$Shape;
        }

        namespace CurvePoint {

            /** Properties of a CurvePoint. */
            interface $Properties {

                /** CurvePoint maxBytes */
                maxBytes?: (number|null)|undefined;

                /** CurvePoint hitRatio */
                hitRatio?: (number|null)|undefined;

                /** CurvePoint missesPerSecond */
                missesPerSecond?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a CurvePoint. */
            type $Shape = cache.v1.CurvePoint.$Properties;
        }

        /**
         * Properties of a MemoryAdvice.
         * @deprecated Use cache.v1.MemoryAdvice.$Properties instead.
         */
        interface IMemoryAdvice extends cache.v1.MemoryAdvice.$Properties {
        }

        /** Represents a MemoryAdvice. */
        class MemoryAdvice {

            /**
             * Constructs a new MemoryAdvice.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.MemoryAdvice.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** MemoryAdvice from. */
            from: string;

            /** MemoryAdvice to. */
            to: string;

            /** MemoryAdvice bytes. */
            bytes: number;

            /** For both namespaces together, before and after the move. */
            missesPerSecond: number;

            /** MemoryAdvice missesPerSecondAfter. */
            missesPerSecondAfter: number;

            /**
             * Creates a new MemoryAdvice instance using the specified properties.
             * @param [properties] Properties to set
             * @returns MemoryAdvice instance
             */
            static create(properties: cache.v1.MemoryAdvice.$Shape): cache.v1.MemoryAdvice & cache.v1.MemoryAdvice.$Shape;
            static create(properties?: cache.v1.MemoryAdvice.$Properties): cache.v1.MemoryAdvice;

            /**
             * Encodes the specified MemoryAdvice message. Does not implicitly {@link cache.v1.MemoryAdvice.verify|verify} messages.
             * @param message MemoryAdvice message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.MemoryAdvice.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a MemoryAdvice message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.MemoryAdvice & cache.v1.MemoryAdvice.$Shape} MemoryAdvice
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.MemoryAdvice & cache.v1.MemoryAdvice.$Shape;
        }

        namespace MemoryAdvice {

            /** Properties of a MemoryAdvice. */
            interface $Properties {

                /** MemoryAdvice from */
                from?: (string|null)|undefined;

                /** MemoryAdvice to */
                to?: (string|null)|undefined;

                /** MemoryAdvice bytes */
                bytes?: (number|null)|undefined;

                /** For both namespaces together, before and after the move. */
                missesPerSecond?: (number|null)|undefined;

                /** MemoryAdvice missesPerSecondAfter */
                missesPerSecondAfter?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a MemoryAdvice. */
            type $Shape = cache.v1.MemoryAdvice.$Properties;
        }

        /**
         * Properties of a NodeMemoryUse.
         * @deprecated Use cache.v1.NodeMemoryUse.$Properties instead.
         */
        interface INodeMemoryUse extends cache.v1.NodeMemoryUse.$Properties {
        }

        /** Represents a NodeMemoryUse. */
        class NodeMemoryUse {

            /**
             * Constructs a new NodeMemoryUse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.NodeMemoryUse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** NodeMemoryUse node. */
            node: string;

            /** The memory available for items. */
            memoryBytes: number;

            /** The size of the items in all its replicas, and the memory allocated for them. */
            usedBytes: number;

            /** NodeMemoryUse heldBytes. */
            heldBytes: number;

            /**
             * Creates a new NodeMemoryUse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns NodeMemoryUse instance
             */
            static create(properties: cache.v1.NodeMemoryUse.$Shape): cache.v1.NodeMemoryUse & cache.v1.NodeMemoryUse.$Shape;
            static create(properties?: cache.v1.NodeMemoryUse.$Properties): cache.v1.NodeMemoryUse;

            /**
             * Encodes the specified NodeMemoryUse message. Does not implicitly {@link cache.v1.NodeMemoryUse.verify|verify} messages.
             * @param message NodeMemoryUse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.NodeMemoryUse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a NodeMemoryUse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.NodeMemoryUse & cache.v1.NodeMemoryUse.$Shape} NodeMemoryUse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.NodeMemoryUse & cache.v1.NodeMemoryUse.$Shape;
        }

        namespace NodeMemoryUse {

            /** Properties of a NodeMemoryUse. */
            interface $Properties {

                /** NodeMemoryUse node */
                node?: (string|null)|undefined;

                /** The memory available for items. */
                memoryBytes?: (number|null)|undefined;

                /** The size of the items in all its replicas, and the memory allocated for them. */
                usedBytes?: (number|null)|undefined;

                /** NodeMemoryUse heldBytes */
                heldBytes?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a NodeMemoryUse. */
            type $Shape = cache.v1.NodeMemoryUse.$Properties;
        }

        /**
         * Properties of a MoveMemoryRequest.
         * @deprecated Use cache.v1.MoveMemoryRequest.$Properties instead.
         */
        interface IMoveMemoryRequest extends cache.v1.MoveMemoryRequest.$Properties {
        }

        /** Represents a MoveMemoryRequest. */
        class MoveMemoryRequest {

            /**
             * Constructs a new MoveMemoryRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.MoveMemoryRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** MoveMemoryRequest from. */
            from: string;

            /** MoveMemoryRequest to. */
            to: string;

            /** MoveMemoryRequest bytes. */
            bytes: number;

            /** MoveMemoryRequest requestId. */
            requestId: string;

            /** MoveMemoryRequest basisIndex. */
            basisIndex: number;

            /** MoveMemoryRequest dryRun. */
            dryRun: boolean;

            /**
             * Creates a new MoveMemoryRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns MoveMemoryRequest instance
             */
            static create(properties: cache.v1.MoveMemoryRequest.$Shape): cache.v1.MoveMemoryRequest & cache.v1.MoveMemoryRequest.$Shape;
            static create(properties?: cache.v1.MoveMemoryRequest.$Properties): cache.v1.MoveMemoryRequest;

            /**
             * Encodes the specified MoveMemoryRequest message. Does not implicitly {@link cache.v1.MoveMemoryRequest.verify|verify} messages.
             * @param message MoveMemoryRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.MoveMemoryRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a MoveMemoryRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.MoveMemoryRequest & cache.v1.MoveMemoryRequest.$Shape} MoveMemoryRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.MoveMemoryRequest & cache.v1.MoveMemoryRequest.$Shape;
        }

        namespace MoveMemoryRequest {

            /** Properties of a MoveMemoryRequest. */
            interface $Properties {

                /** MoveMemoryRequest from */
                from?: (string|null)|undefined;

                /** MoveMemoryRequest to */
                to?: (string|null)|undefined;

                /** MoveMemoryRequest bytes */
                bytes?: (number|null)|undefined;

                /** MoveMemoryRequest requestId */
                requestId?: (string|null)|undefined;

                /** MoveMemoryRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** MoveMemoryRequest dryRun */
                dryRun?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a MoveMemoryRequest. */
            type $Shape = cache.v1.MoveMemoryRequest.$Properties;
        }

        /**
         * Properties of a Policy.
         * @deprecated Use cache.v1.Policy.$Properties instead.
         */
        interface IPolicy extends cache.v1.Policy.$Properties {
        }

        /** The declarative configuration of a cluster; see docs/operations/policies.md. */
        class Policy {

            /**
             * Constructs a new Policy.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.Policy.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** As in SetClusterRequest. Omitted settings are unchanged. */
            cluster: { [k: string]: string };

            /** Policy namespaces. */
            namespaces: cache.v1.PolicyNamespace[];

            /** Requires the admin role on `*`. */
            users: cache.v1.PolicyUser[];

            /**
             * Creates a new Policy instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Policy instance
             */
            static create(properties: cache.v1.Policy.$Shape): cache.v1.Policy & cache.v1.Policy.$Shape;
            static create(properties?: cache.v1.Policy.$Properties): cache.v1.Policy;

            /**
             * Encodes the specified Policy message. Does not implicitly {@link cache.v1.Policy.verify|verify} messages.
             * @param message Policy message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.Policy.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Policy message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.Policy & cache.v1.Policy.$Shape} Policy
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.Policy & cache.v1.Policy.$Shape;
        }

        namespace Policy {

            /** Properties of a Policy. */
            interface $Properties {

                /** As in SetClusterRequest. Omitted settings are unchanged. */
                cluster?: ({ [k: string]: string }|null)|undefined;

                /** Policy namespaces */
                namespaces?: (cache.v1.PolicyNamespace.$Properties[]|null)|undefined;

                /** Requires the admin role on `*`. */
                users?: (cache.v1.PolicyUser.$Properties[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Policy. */
            type $Shape = cache.v1.Policy.$Properties;
        }

        /**
         * Properties of a PolicyNamespace.
         * @deprecated Use cache.v1.PolicyNamespace.$Properties instead.
         */
        interface IPolicyNamespace extends cache.v1.PolicyNamespace.$Properties {
        }

        /** Represents a PolicyNamespace. */
        class PolicyNamespace {

            /**
             * Constructs a new PolicyNamespace.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.PolicyNamespace.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** PolicyNamespace name. */
            name: string;

            /** As in CreateNamespaceRequest. Omitted settings get their defaults. */
            settings: { [k: string]: string };

            /**
             * Creates a new PolicyNamespace instance using the specified properties.
             * @param [properties] Properties to set
             * @returns PolicyNamespace instance
             */
            static create(properties: cache.v1.PolicyNamespace.$Shape): cache.v1.PolicyNamespace & cache.v1.PolicyNamespace.$Shape;
            static create(properties?: cache.v1.PolicyNamespace.$Properties): cache.v1.PolicyNamespace;

            /**
             * Encodes the specified PolicyNamespace message. Does not implicitly {@link cache.v1.PolicyNamespace.verify|verify} messages.
             * @param message PolicyNamespace message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.PolicyNamespace.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PolicyNamespace message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.PolicyNamespace & cache.v1.PolicyNamespace.$Shape} PolicyNamespace
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.PolicyNamespace & cache.v1.PolicyNamespace.$Shape;
        }

        namespace PolicyNamespace {

            /** Properties of a PolicyNamespace. */
            interface $Properties {

                /** PolicyNamespace name */
                name?: (string|null)|undefined;

                /** As in CreateNamespaceRequest. Omitted settings get their defaults. */
                settings?: ({ [k: string]: string }|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a PolicyNamespace. */
            type $Shape = cache.v1.PolicyNamespace.$Properties;
        }

        /**
         * Properties of a PolicyUser.
         * @deprecated Use cache.v1.PolicyUser.$Properties instead.
         */
        interface IPolicyUser extends cache.v1.PolicyUser.$Properties {
        }

        /** Represents a PolicyUser. */
        class PolicyUser {

            /**
             * Constructs a new PolicyUser.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.PolicyUser.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** PolicyUser name. */
            name: string;

            /** All roles of the user; others are revoked. */
            grants: cache.v1.Grant[];

            /**
             * Creates a new PolicyUser instance using the specified properties.
             * @param [properties] Properties to set
             * @returns PolicyUser instance
             */
            static create(properties: cache.v1.PolicyUser.$Shape): cache.v1.PolicyUser & cache.v1.PolicyUser.$Shape;
            static create(properties?: cache.v1.PolicyUser.$Properties): cache.v1.PolicyUser;

            /**
             * Encodes the specified PolicyUser message. Does not implicitly {@link cache.v1.PolicyUser.verify|verify} messages.
             * @param message PolicyUser message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.PolicyUser.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PolicyUser message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.PolicyUser & cache.v1.PolicyUser.$Shape} PolicyUser
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.PolicyUser & cache.v1.PolicyUser.$Shape;
        }

        namespace PolicyUser {

            /** Properties of a PolicyUser. */
            interface $Properties {

                /** PolicyUser name */
                name?: (string|null)|undefined;

                /** All roles of the user; others are revoked. */
                grants?: (cache.v1.Grant.$Properties[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a PolicyUser. */
            type $Shape = cache.v1.PolicyUser.$Properties;
        }

        /**
         * Properties of an ExportPolicyRequest.
         * @deprecated Use cache.v1.ExportPolicyRequest.$Properties instead.
         */
        interface IExportPolicyRequest extends cache.v1.ExportPolicyRequest.$Properties {
        }

        /** Represents an ExportPolicyRequest. */
        class ExportPolicyRequest {

            /**
             * Constructs a new ExportPolicyRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ExportPolicyRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ExportPolicyRequest includeUsers. */
            includeUsers: boolean;

            /**
             * Creates a new ExportPolicyRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ExportPolicyRequest instance
             */
            static create(properties: cache.v1.ExportPolicyRequest.$Shape): cache.v1.ExportPolicyRequest & cache.v1.ExportPolicyRequest.$Shape;
            static create(properties?: cache.v1.ExportPolicyRequest.$Properties): cache.v1.ExportPolicyRequest;

            /**
             * Encodes the specified ExportPolicyRequest message. Does not implicitly {@link cache.v1.ExportPolicyRequest.verify|verify} messages.
             * @param message ExportPolicyRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ExportPolicyRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an ExportPolicyRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ExportPolicyRequest & cache.v1.ExportPolicyRequest.$Shape} ExportPolicyRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ExportPolicyRequest & cache.v1.ExportPolicyRequest.$Shape;
        }

        namespace ExportPolicyRequest {

            /** Properties of an ExportPolicyRequest. */
            interface $Properties {

                /** ExportPolicyRequest includeUsers */
                includeUsers?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an ExportPolicyRequest. */
            type $Shape = cache.v1.ExportPolicyRequest.$Properties;
        }

        /**
         * Properties of an ApplyPolicyRequest.
         * @deprecated Use cache.v1.ApplyPolicyRequest.$Properties instead.
         */
        interface IApplyPolicyRequest extends cache.v1.ApplyPolicyRequest.$Properties {
        }

        /** Represents an ApplyPolicyRequest. */
        class ApplyPolicyRequest {

            /**
             * Constructs a new ApplyPolicyRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ApplyPolicyRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ApplyPolicyRequest policy. */
            policy?: (cache.v1.Policy|null)|undefined;

            /** Deletes unlisted namespaces, except `default` and automatically created ones. */
            pruneNamespaces: boolean;

            /** Deletes unlisted users, except `admin`, the caller and the last administrators. */
            pruneUsers: boolean;

            /** Implies accept_loss, and resets omitted settings even if that can lose data. */
            force: boolean;

            /** ApplyPolicyRequest requestId. */
            requestId: string;

            /** ApplyPolicyRequest basisIndex. */
            basisIndex: number;

            /** If set, the request fails with CONFLICT instead of pruning anything else. */
            permittedDeletions?: (cache.v1.PolicyDeletions|null)|undefined;

            /** As in DeleteNamespaceRequest and SetNamespaceRequest. */
            acceptLoss?: (boolean|null)|undefined;

            /**
             * Creates a new ApplyPolicyRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ApplyPolicyRequest instance
             */
            static create(properties: cache.v1.ApplyPolicyRequest.$Shape): cache.v1.ApplyPolicyRequest & cache.v1.ApplyPolicyRequest.$Shape;
            static create(properties?: cache.v1.ApplyPolicyRequest.$Properties): cache.v1.ApplyPolicyRequest;

            /**
             * Encodes the specified ApplyPolicyRequest message. Does not implicitly {@link cache.v1.ApplyPolicyRequest.verify|verify} messages.
             * @param message ApplyPolicyRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ApplyPolicyRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an ApplyPolicyRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ApplyPolicyRequest & cache.v1.ApplyPolicyRequest.$Shape} ApplyPolicyRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ApplyPolicyRequest & cache.v1.ApplyPolicyRequest.$Shape;
        }

        namespace ApplyPolicyRequest {

            /** Properties of an ApplyPolicyRequest. */
            interface $Properties {

                /** ApplyPolicyRequest policy */
                policy?: (cache.v1.Policy.$Properties|null)|undefined;

                /** Deletes unlisted namespaces, except `default` and automatically created ones. */
                pruneNamespaces?: (boolean|null)|undefined;

                /** Deletes unlisted users, except `admin`, the caller and the last administrators. */
                pruneUsers?: (boolean|null)|undefined;

                /** Implies accept_loss, and resets omitted settings even if that can lose data. */
                force?: (boolean|null)|undefined;

                /** ApplyPolicyRequest requestId */
                requestId?: (string|null)|undefined;

                /** ApplyPolicyRequest basisIndex */
                basisIndex?: (number|null)|undefined;

                /** If set, the request fails with CONFLICT instead of pruning anything else. */
                permittedDeletions?: (cache.v1.PolicyDeletions.$Properties|null)|undefined;

                /** As in DeleteNamespaceRequest and SetNamespaceRequest. */
                acceptLoss?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an ApplyPolicyRequest. */
            type $Shape = cache.v1.ApplyPolicyRequest.$Properties;
        }

        /**
         * Properties of a PolicyDeletions.
         * @deprecated Use cache.v1.PolicyDeletions.$Properties instead.
         */
        interface IPolicyDeletions extends cache.v1.PolicyDeletions.$Properties {
        }

        /** Represents a PolicyDeletions. */
        class PolicyDeletions {

            /**
             * Constructs a new PolicyDeletions.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.PolicyDeletions.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** PolicyDeletions namespaces. */
            namespaces: string[];

            /** PolicyDeletions users. */
            users: string[];

            /**
             * Creates a new PolicyDeletions instance using the specified properties.
             * @param [properties] Properties to set
             * @returns PolicyDeletions instance
             */
            static create(properties: cache.v1.PolicyDeletions.$Shape): cache.v1.PolicyDeletions & cache.v1.PolicyDeletions.$Shape;
            static create(properties?: cache.v1.PolicyDeletions.$Properties): cache.v1.PolicyDeletions;

            /**
             * Encodes the specified PolicyDeletions message. Does not implicitly {@link cache.v1.PolicyDeletions.verify|verify} messages.
             * @param message PolicyDeletions message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.PolicyDeletions.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PolicyDeletions message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.PolicyDeletions & cache.v1.PolicyDeletions.$Shape} PolicyDeletions
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.PolicyDeletions & cache.v1.PolicyDeletions.$Shape;
        }

        namespace PolicyDeletions {

            /** Properties of a PolicyDeletions. */
            interface $Properties {

                /** PolicyDeletions namespaces */
                namespaces?: (string[]|null)|undefined;

                /** PolicyDeletions users */
                users?: (string[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a PolicyDeletions. */
            type $Shape = cache.v1.PolicyDeletions.$Properties;
        }

        /**
         * Properties of a PolicyChange.
         * @deprecated Use cache.v1.PolicyChange.$Properties instead.
         */
        interface IPolicyChange extends cache.v1.PolicyChange.$Properties {
        }

        /** Represents a PolicyChange. */
        class PolicyChange {

            /**
             * Constructs a new PolicyChange.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.PolicyChange.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** cluster, namespace or user. */
            kind: string;

            /** PolicyChange name. */
            name: string;

            /** create, update or delete. */
            action: string;

            /** PolicyChange fields. */
            fields: cache.v1.FieldChange[];

            /**
             * Creates a new PolicyChange instance using the specified properties.
             * @param [properties] Properties to set
             * @returns PolicyChange instance
             */
            static create(properties: cache.v1.PolicyChange.$Shape): cache.v1.PolicyChange & cache.v1.PolicyChange.$Shape;
            static create(properties?: cache.v1.PolicyChange.$Properties): cache.v1.PolicyChange;

            /**
             * Encodes the specified PolicyChange message. Does not implicitly {@link cache.v1.PolicyChange.verify|verify} messages.
             * @param message PolicyChange message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.PolicyChange.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PolicyChange message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.PolicyChange & cache.v1.PolicyChange.$Shape} PolicyChange
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.PolicyChange & cache.v1.PolicyChange.$Shape;
        }

        namespace PolicyChange {

            /** Properties of a PolicyChange. */
            interface $Properties {

                /** cluster, namespace or user. */
                kind?: (string|null)|undefined;

                /** PolicyChange name */
                name?: (string|null)|undefined;

                /** create, update or delete. */
                action?: (string|null)|undefined;

                /** PolicyChange fields */
                fields?: (cache.v1.FieldChange.$Properties[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a PolicyChange. */
            type $Shape = cache.v1.PolicyChange.$Properties;
        }

        /**
         * Properties of a FieldChange.
         * @deprecated Use cache.v1.FieldChange.$Properties instead.
         */
        interface IFieldChange extends cache.v1.FieldChange.$Properties {
        }

        /** One setting or role. The value is empty on a side that does not have it. */
        class FieldChange {

            /**
             * Constructs a new FieldChange.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.FieldChange.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** FieldChange name. */
            name: string;

            /** FieldChange from. */
            from: string;

            /** FieldChange to. */
            to: string;

            /**
             * Creates a new FieldChange instance using the specified properties.
             * @param [properties] Properties to set
             * @returns FieldChange instance
             */
            static create(properties: cache.v1.FieldChange.$Shape): cache.v1.FieldChange & cache.v1.FieldChange.$Shape;
            static create(properties?: cache.v1.FieldChange.$Properties): cache.v1.FieldChange;

            /**
             * Encodes the specified FieldChange message. Does not implicitly {@link cache.v1.FieldChange.verify|verify} messages.
             * @param message FieldChange message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.FieldChange.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a FieldChange message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.FieldChange & cache.v1.FieldChange.$Shape} FieldChange
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.FieldChange & cache.v1.FieldChange.$Shape;
        }

        namespace FieldChange {

            /** Properties of a FieldChange. */
            interface $Properties {

                /** FieldChange name */
                name?: (string|null)|undefined;

                /** FieldChange from */
                from?: (string|null)|undefined;

                /** FieldChange to */
                to?: (string|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a FieldChange. */
            type $Shape = cache.v1.FieldChange.$Properties;
        }

        /**
         * Properties of a DiffPolicyResponse.
         * @deprecated Use cache.v1.DiffPolicyResponse.$Properties instead.
         */
        interface IDiffPolicyResponse extends cache.v1.DiffPolicyResponse.$Properties {
        }

        /** Represents a DiffPolicyResponse. */
        class DiffPolicyResponse {

            /**
             * Constructs a new DiffPolicyResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.DiffPolicyResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** DiffPolicyResponse changes. */
            changes: cache.v1.PolicyChange[];

            /** The settings and users that stay although the policy omits them. */
            warnings: string[];

            /**
             * Creates a new DiffPolicyResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns DiffPolicyResponse instance
             */
            static create(properties: cache.v1.DiffPolicyResponse.$Shape): cache.v1.DiffPolicyResponse & cache.v1.DiffPolicyResponse.$Shape;
            static create(properties?: cache.v1.DiffPolicyResponse.$Properties): cache.v1.DiffPolicyResponse;

            /**
             * Encodes the specified DiffPolicyResponse message. Does not implicitly {@link cache.v1.DiffPolicyResponse.verify|verify} messages.
             * @param message DiffPolicyResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.DiffPolicyResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DiffPolicyResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.DiffPolicyResponse & cache.v1.DiffPolicyResponse.$Shape} DiffPolicyResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.DiffPolicyResponse & cache.v1.DiffPolicyResponse.$Shape;
        }

        namespace DiffPolicyResponse {

            /** Properties of a DiffPolicyResponse. */
            interface $Properties {

                /** DiffPolicyResponse changes */
                changes?: (cache.v1.PolicyChange.$Properties[]|null)|undefined;

                /** The settings and users that stay although the policy omits them. */
                warnings?: (string[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a DiffPolicyResponse. */
            type $Shape = cache.v1.DiffPolicyResponse.$Properties;
        }

        /**
         * Properties of an ExportShardRequest.
         * @deprecated Use cache.v1.ExportShardRequest.$Properties instead.
         */
        interface IExportShardRequest extends cache.v1.ExportShardRequest.$Properties {
        }

        /** Represents an ExportShardRequest. */
        class ExportShardRequest {

            /**
             * Constructs a new ExportShardRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ExportShardRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ExportShardRequest namespaces. */
            namespaces: string[];

            /** Any slot of the shard. */
            slot: number;

            /** Empty at first, then as in the response. After an error, begin a new session. */
            session: string;

            /** How many responses of the session the caller has received. */
            part: number;

            /** The newest cluster version whose formats the caller reads. */
            clusterVersion: number;

            /**
             * Creates a new ExportShardRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ExportShardRequest instance
             */
            static create(properties: cache.v1.ExportShardRequest.$Shape): cache.v1.ExportShardRequest & cache.v1.ExportShardRequest.$Shape;
            static create(properties?: cache.v1.ExportShardRequest.$Properties): cache.v1.ExportShardRequest;

            /**
             * Encodes the specified ExportShardRequest message. Does not implicitly {@link cache.v1.ExportShardRequest.verify|verify} messages.
             * @param message ExportShardRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ExportShardRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an ExportShardRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ExportShardRequest & cache.v1.ExportShardRequest.$Shape} ExportShardRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ExportShardRequest & cache.v1.ExportShardRequest.$Shape;
        }

        namespace ExportShardRequest {

            /** Properties of an ExportShardRequest. */
            interface $Properties {

                /** ExportShardRequest namespaces */
                namespaces?: (string[]|null)|undefined;

                /** Any slot of the shard. */
                slot?: (number|null)|undefined;

                /** Empty at first, then as in the response. After an error, begin a new session. */
                session?: (string|null)|undefined;

                /** How many responses of the session the caller has received. */
                part?: (number|null)|undefined;

                /** The newest cluster version whose formats the caller reads. */
                clusterVersion?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an ExportShardRequest. */
            type $Shape = cache.v1.ExportShardRequest.$Properties;
        }

        /**
         * Properties of an ExportShardResponse.
         * @deprecated Use cache.v1.ExportShardResponse.$Properties instead.
         */
        interface IExportShardResponse extends cache.v1.ExportShardResponse.$Properties {
        }

        /** Represents an ExportShardResponse. */
        class ExportShardResponse {

            /**
             * Constructs a new ExportShardResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ExportShardResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ExportShardResponse session. */
            session: string;

            /** ExportShardResponse frames. */
            frames: cache.v1.ExportFrame[];

            /** ExportShardResponse lastSlot. */
            lastSlot: number;

            /** The scanned fraction of the shard. */
            progress: number;

            /** Whether this is the last part. */
            done: boolean;

            /** The shard's last sequence, its clock and the Unix time in milliseconds after these frames. */
            last: number;

            /** ExportShardResponse time. */
            time: number;

            /** ExportShardResponse wall. */
            wall: number;

            /** Whether the caller's roles do not cover every possible namespace. */
            limitedByRoles: boolean;

            /**
             * Creates a new ExportShardResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ExportShardResponse instance
             */
            static create(properties: cache.v1.ExportShardResponse.$Shape): cache.v1.ExportShardResponse & cache.v1.ExportShardResponse.$Shape;
            static create(properties?: cache.v1.ExportShardResponse.$Properties): cache.v1.ExportShardResponse;

            /**
             * Encodes the specified ExportShardResponse message. Does not implicitly {@link cache.v1.ExportShardResponse.verify|verify} messages.
             * @param message ExportShardResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ExportShardResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an ExportShardResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ExportShardResponse & cache.v1.ExportShardResponse.$Shape} ExportShardResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ExportShardResponse & cache.v1.ExportShardResponse.$Shape;
        }

        namespace ExportShardResponse {

            /** Properties of an ExportShardResponse. */
            interface $Properties {

                /** ExportShardResponse session */
                session?: (string|null)|undefined;

                /** ExportShardResponse frames */
                frames?: (cache.v1.ExportFrame.$Properties[]|null)|undefined;

                /** ExportShardResponse lastSlot */
                lastSlot?: (number|null)|undefined;

                /** The scanned fraction of the shard. */
                progress?: (number|null)|undefined;

                /** Whether this is the last part. */
                done?: (boolean|null)|undefined;

                /** The shard's last sequence, its clock and the Unix time in milliseconds after these frames. */
                last?: (number|null)|undefined;

                /** ExportShardResponse time */
                time?: (number|null)|undefined;

                /** ExportShardResponse wall */
                wall?: (number|null)|undefined;

                /** Whether the caller's roles do not cover every possible namespace. */
                limitedByRoles?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an ExportShardResponse. */
            type $Shape = cache.v1.ExportShardResponse.$Properties;
        }

        /**
         * Properties of an ExportFrame.
         * @deprecated Use cache.v1.ExportFrame.$Properties instead.
         */
        interface IExportFrame extends cache.v1.ExportFrame.$Properties {
        }

        /** Tables, records or items, in the internal format of the journal. */
        class ExportFrame {

            /**
             * Constructs a new ExportFrame.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ExportFrame.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ExportFrame kind. */
            kind: number;

            /** ExportFrame body. */
            body: Uint8Array;

            /**
             * Creates a new ExportFrame instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ExportFrame instance
             */
            static create(properties: cache.v1.ExportFrame.$Shape): cache.v1.ExportFrame & cache.v1.ExportFrame.$Shape;
            static create(properties?: cache.v1.ExportFrame.$Properties): cache.v1.ExportFrame;

            /**
             * Encodes the specified ExportFrame message. Does not implicitly {@link cache.v1.ExportFrame.verify|verify} messages.
             * @param message ExportFrame message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ExportFrame.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an ExportFrame message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ExportFrame & cache.v1.ExportFrame.$Shape} ExportFrame
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ExportFrame & cache.v1.ExportFrame.$Shape;
        }

        namespace ExportFrame {

            /** Properties of an ExportFrame. */
            interface $Properties {

                /** ExportFrame kind */
                kind?: (number|null)|undefined;

                /** ExportFrame body */
                body?: (Uint8Array|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an ExportFrame. */
            type $Shape = cache.v1.ExportFrame.$Properties;
        }

        /**
         * Properties of a DescribeItemRequest.
         * @deprecated Use cache.v1.DescribeItemRequest.$Properties instead.
         */
        interface IDescribeItemRequest extends cache.v1.DescribeItemRequest.$Properties {
        }

        /** Represents a DescribeItemRequest. */
        class DescribeItemRequest {

            /**
             * Constructs a new DescribeItemRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.DescribeItemRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** DescribeItemRequest namespace. */
            namespace: string;

            /** DescribeItemRequest key. */
            key: Uint8Array;

            /**
             * Creates a new DescribeItemRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns DescribeItemRequest instance
             */
            static create(properties: cache.v1.DescribeItemRequest.$Shape): cache.v1.DescribeItemRequest & cache.v1.DescribeItemRequest.$Shape;
            static create(properties?: cache.v1.DescribeItemRequest.$Properties): cache.v1.DescribeItemRequest;

            /**
             * Encodes the specified DescribeItemRequest message. Does not implicitly {@link cache.v1.DescribeItemRequest.verify|verify} messages.
             * @param message DescribeItemRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.DescribeItemRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DescribeItemRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.DescribeItemRequest & cache.v1.DescribeItemRequest.$Shape} DescribeItemRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.DescribeItemRequest & cache.v1.DescribeItemRequest.$Shape;
        }

        namespace DescribeItemRequest {

            /** Properties of a DescribeItemRequest. */
            interface $Properties {

                /** DescribeItemRequest namespace */
                namespace?: (string|null)|undefined;

                /** DescribeItemRequest key */
                key?: (Uint8Array|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a DescribeItemRequest. */
            type $Shape = cache.v1.DescribeItemRequest.$Properties;
        }

        /**
         * Properties of an ItemDescription.
         * @deprecated Use cache.v1.ItemDescription.$Properties instead.
         */
        interface IItemDescription extends cache.v1.ItemDescription.$Properties {
        }

        /** Represents an ItemDescription. */
        class ItemDescription {

            /**
             * Constructs a new ItemDescription.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ItemDescription.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** string, hash, set, list, zset or stream. */
            type: string;

            /** ItemDescription tags. */
            tags: string[];

            /** The bytes of a string, or the elements of a collection. */
            length: number;

            /** At most 1,000. */
            elements: cache.v1.ItemDescription.Element[];

            /**
             * Creates a new ItemDescription instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ItemDescription instance
             */
            static create(properties: cache.v1.ItemDescription.$Shape): cache.v1.ItemDescription & cache.v1.ItemDescription.$Shape;
            static create(properties?: cache.v1.ItemDescription.$Properties): cache.v1.ItemDescription;

            /**
             * Encodes the specified ItemDescription message. Does not implicitly {@link cache.v1.ItemDescription.verify|verify} messages.
             * @param message ItemDescription message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ItemDescription.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an ItemDescription message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ItemDescription & cache.v1.ItemDescription.$Shape} ItemDescription
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ItemDescription & cache.v1.ItemDescription.$Shape;
        }

        namespace ItemDescription {

            /** Properties of an ItemDescription. */
            interface $Properties {

                /** string, hash, set, list, zset or stream. */
                type?: (string|null)|undefined;

                /** ItemDescription tags */
                tags?: (string[]|null)|undefined;

                /** The bytes of a string, or the elements of a collection. */
                length?: (number|null)|undefined;

                /** At most 1,000. */
                elements?: (cache.v1.ItemDescription.Element.$Properties[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an ItemDescription. */
            type $Shape = cache.v1.ItemDescription.$Properties;

            /**
             * Properties of an Element.
             * @deprecated Use cache.v1.ItemDescription.Element.$Properties instead.
             */
            interface IElement extends cache.v1.ItemDescription.Element.$Properties {
            }

            /** A hash field and value, a member, a member and score, or a stream id with fields and values. */
            class Element {

                /**
                 * Constructs a new Element.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: cache.v1.ItemDescription.Element.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Element parts. */
                parts: Uint8Array[];

                /**
                 * Creates a new Element instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Element instance
                 */
                static create(properties: cache.v1.ItemDescription.Element.$Shape): cache.v1.ItemDescription.Element & cache.v1.ItemDescription.Element.$Shape;
                static create(properties?: cache.v1.ItemDescription.Element.$Properties): cache.v1.ItemDescription.Element;

                /**
                 * Encodes the specified Element message. Does not implicitly {@link cache.v1.ItemDescription.Element.verify|verify} messages.
                 * @param message Element message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: cache.v1.ItemDescription.Element.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes an Element message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {cache.v1.ItemDescription.Element & cache.v1.ItemDescription.Element.$Shape} Element
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ItemDescription.Element & cache.v1.ItemDescription.Element.$Shape;
            }

            namespace Element {

                /** Properties of an Element. */
                interface $Properties {

                    /** Element parts */
                    parts?: (Uint8Array[]|null)|undefined;

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of an Element. */
                type $Shape = cache.v1.ItemDescription.Element.$Properties;
            }
        }

        /**
         * The consistency of a read. Unset: the namespace's `read_mode`, except on a Session stream or with
         * a lease mode, where it is LINEARIZABLE.
         */
        enum ReadMode {

            /** READ_MODE_UNSPECIFIED value */
            READ_MODE_UNSPECIFIED = 0,

            /** A hit is the latest value. Served by the primary. */
            LINEARIZABLE = 1,

            /** Read-your-writes and monotonic reads, based on `session_token`. */
            SESSION = 2,

            /** Bounded staleness: the value is at most `max_staleness_ms` old. */
            BOUNDED = 3,

            /** No staleness bound; served by any replica. */
            ANY = 4
        }

        /** When a write is acknowledged. Unset: the namespace's `write_concern`. */
        enum WriteConcern {

            /** WRITE_CONCERN_UNSPECIFIED value */
            WRITE_CONCERN_UNSPECIFIED = 0,

            /** Once the primary has applied it. Deletes and invalidations always use INSYNC. */
            ASYNC = 1,

            /** INSYNC for sets that overwrite a live value, otherwise ASYNC. */
            COHERENT = 2,

            /** Once every in-sync replica has it. */
            INSYNC = 3
        }

        /**
         * Properties of a Fence.
         * @deprecated Use cache.v1.Fence.$Properties instead.
         */
        interface IFence extends cache.v1.Fence.$Properties {
        }

        /** The position in a shard's history that a response reflects. */
        class Fence {

            /**
             * Constructs a new Fence.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.Fence.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Fence shard. */
            shard: number;

            /** The shard's epoch at the time of the response. */
            epoch: number;

            /** The highest sequence number of the shard that the response reveals. */
            sequence: number;

            /**
             * Creates a new Fence instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Fence instance
             */
            static create(properties: cache.v1.Fence.$Shape): cache.v1.Fence & cache.v1.Fence.$Shape;
            static create(properties?: cache.v1.Fence.$Properties): cache.v1.Fence;

            /**
             * Encodes the specified Fence message. Does not implicitly {@link cache.v1.Fence.verify|verify} messages.
             * @param message Fence message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.Fence.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Fence message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.Fence & cache.v1.Fence.$Shape} Fence
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.Fence & cache.v1.Fence.$Shape;
        }

        namespace Fence {

            /** Properties of a Fence. */
            interface $Properties {

                /** Fence shard */
                shard?: (number|null)|undefined;

                /** The shard's epoch at the time of the response. */
                epoch?: (number|null)|undefined;

                /** The highest sequence number of the shard that the response reveals. */
                sequence?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Fence. */
            type $Shape = cache.v1.Fence.$Properties;
        }

        /**
         * Properties of a GetRequest.
         * @deprecated Use cache.v1.GetRequest.$Properties instead.
         */
        interface IGetRequest extends cache.v1.GetRequest.$Properties {
        }

        /** Represents a GetRequest. */
        class GetRequest {

            /**
             * Constructs a new GetRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.GetRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** 1 to 128 characters. The namespace `default` always exists. */
            namespace: string;

            /** 1 byte to 64 KiB. */
            key: Uint8Array;

            /** GetRequest readMode. */
            readMode: cache.v1.ReadMode;

            /** For BOUNDED: the maximum staleness. Unset: the namespace's `max_staleness_ms`. */
            maxStalenessMs?: (number|null)|undefined;

            /**
             * For SESSION: the tokens of the session's responses, concatenated in any order. A read's
             * response token covers the token that was sent, so it can replace it. If the session has seen a
             * write that a failover lost, the read fails with WRITE_LOST.
             */
            sessionToken: Uint8Array;

            /**
             * Set this if the caller can load the value from the origin. Only one such caller at a time gets
             * the lease. With read_mode BOUNDED, a replica may serve a hit, which is never refreshed early;
             * do not read the inputs of a derived fill that way. SESSION and ANY are not allowed.
             */
            lease: cache.v1.GetRequest.LeaseMode;

            /**
             * With a lease mode: milliseconds to wait for another caller's load, at most 60,000. After that,
             * the caller gets LOADING and may retry.
             */
            waitMs: number;

            /** Whether to accept an expired value within its grace period (stale-while-revalidate). */
            acceptStale: boolean;

            /**
             * The shard epoch in the client's map; 0 = none. An older epoch fails with STALE_EPOCH; a newer
             * one waits until the node's map has caught up.
             */
            epoch: number;

            /**
             * With a lease mode: the lease duration, 1 to 60,000 ms; 0 = 10,000. After that, the next caller
             * gets the lease.
             */
            leaseMs: number;

            /**
             * For SESSION, BOUNDED and ANY: the sequence number of the caller's latest write to this shard. A
             * replica that has not reached it forwards the read to the primary.
             */
            atLeast: number;

            /**
             * For SESSION, BOUNDED and ANY. Replicas grant no leases: after MISS or STALE, ask the primary.
             * Some responses include `load_rate`.
             */
            loader: cache.v1.GetRequest.Loader;

            /** With a lease mode and no read_mode: use BOUNDED if that is the namespace's `read_mode`. */
            boundedIfDefault: boolean;

            /** Set this if the caller has a near cache. A hit then includes `tags` and `near_ttl_ms`. */
            near: boolean;

            /**
             * With a lease mode: how many loads enclose this one. It goes ahead of loads with a lower depth,
             * and may use their permits while they are paused.
             */
            depth: number;

            /** The load waits for nested loads, and gives up its share of `origin_concurrency` meanwhile. */
            pause?: (Uint8Array|null)|undefined;

            /**
             * The load is about to query again, for `lease_ms`. The response is MISS once it may, or
             * LOADING after `wait_ms`.
             */
            resume?: (Uint8Array|null)|undefined;

            /** The refresh is still running, so no other begins for `lease_ms`. Needs `renewable_ms`. */
            renew?: (Uint8Array|null)|undefined;

            /**
             * With a lease mode, and the token of this key's lease. `pause` and `resume` need one that is
             * `pausable`. The response has no value.
             */
            permit?: ("pause"|"resume"|"renew")|undefined;

            /**
             * Creates a new GetRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns GetRequest instance
             */
            static create(properties: cache.v1.GetRequest.$Shape): cache.v1.GetRequest & cache.v1.GetRequest.$Shape;
            static create(properties?: cache.v1.GetRequest.$Properties): cache.v1.GetRequest;

            /**
             * Encodes the specified GetRequest message. Does not implicitly {@link cache.v1.GetRequest.verify|verify} messages.
             * @param message GetRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.GetRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a GetRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.GetRequest & cache.v1.GetRequest.$Shape} GetRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.GetRequest & cache.v1.GetRequest.$Shape;
        }

        namespace GetRequest {

            /** Properties of a GetRequest. */
            interface $Properties {

                /** 1 to 128 characters. The namespace `default` always exists. */
                namespace?: (string|null)|undefined;

                /** 1 byte to 64 KiB. */
                key?: (Uint8Array|null)|undefined;

                /** GetRequest readMode */
                readMode?: (cache.v1.ReadMode|null)|undefined;

                /** For BOUNDED: the maximum staleness. Unset: the namespace's `max_staleness_ms`. */
                maxStalenessMs?: (number|null)|undefined;

                /**
                 * For SESSION: the tokens of the session's responses, concatenated in any order. A read's
                 * response token covers the token that was sent, so it can replace it. If the session has seen a
                 * write that a failover lost, the read fails with WRITE_LOST.
                 */
                sessionToken?: (Uint8Array|null)|undefined;

                /**
                 * Set this if the caller can load the value from the origin. Only one such caller at a time gets
                 * the lease. With read_mode BOUNDED, a replica may serve a hit, which is never refreshed early;
                 * do not read the inputs of a derived fill that way. SESSION and ANY are not allowed.
                 */
                lease?: (cache.v1.GetRequest.LeaseMode|null)|undefined;

                /**
                 * With a lease mode: milliseconds to wait for another caller's load, at most 60,000. After that,
                 * the caller gets LOADING and may retry.
                 */
                waitMs?: (number|null)|undefined;

                /** Whether to accept an expired value within its grace period (stale-while-revalidate). */
                acceptStale?: (boolean|null)|undefined;

                /**
                 * The shard epoch in the client's map; 0 = none. An older epoch fails with STALE_EPOCH; a newer
                 * one waits until the node's map has caught up.
                 */
                epoch?: (number|null)|undefined;

                /**
                 * With a lease mode: the lease duration, 1 to 60,000 ms; 0 = 10,000. After that, the next caller
                 * gets the lease.
                 */
                leaseMs?: (number|null)|undefined;

                /**
                 * For SESSION, BOUNDED and ANY: the sequence number of the caller's latest write to this shard. A
                 * replica that has not reached it forwards the read to the primary.
                 */
                atLeast?: (number|null)|undefined;

                /**
                 * For SESSION, BOUNDED and ANY. Replicas grant no leases: after MISS or STALE, ask the primary.
                 * Some responses include `load_rate`.
                 */
                loader?: (cache.v1.GetRequest.Loader|null)|undefined;

                /** With a lease mode and no read_mode: use BOUNDED if that is the namespace's `read_mode`. */
                boundedIfDefault?: (boolean|null)|undefined;

                /** Set this if the caller has a near cache. A hit then includes `tags` and `near_ttl_ms`. */
                near?: (boolean|null)|undefined;

                /**
                 * With a lease mode: how many loads enclose this one. It goes ahead of loads with a lower depth,
                 * and may use their permits while they are paused.
                 */
                depth?: (number|null)|undefined;

                /** The load waits for nested loads, and gives up its share of `origin_concurrency` meanwhile. */
                pause?: (Uint8Array|null)|undefined;

                /**
                 * The load is about to query again, for `lease_ms`. The response is MISS once it may, or
                 * LOADING after `wait_ms`.
                 */
                resume?: (Uint8Array|null)|undefined;

                /** The refresh is still running, so no other begins for `lease_ms`. Needs `renewable_ms`. */
                renew?: (Uint8Array|null)|undefined;

                /**
                 * With a lease mode, and the token of this key's lease. `pause` and `resume` need one that is
                 * `pausable`. The response has no value.
                 */
                permit?: ("pause"|"resume"|"renew")|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Narrowed shape of a GetRequest. */
            type $Shape = {
              namespace?: string|null|undefined;
              key?: Uint8Array|null|undefined;
              readMode?: cache.v1.ReadMode|null|undefined;
              maxStalenessMs?: number|null|undefined;
              sessionToken?: Uint8Array|null|undefined;
              lease?: cache.v1.GetRequest.LeaseMode|null|undefined;
              waitMs?: number|null|undefined;
              acceptStale?: boolean|null|undefined;
              epoch?: number|null|undefined;
              leaseMs?: number|null|undefined;
              atLeast?: number|null|undefined;
              loader?: cache.v1.GetRequest.Loader|null|undefined;
              boundedIfDefault?: boolean|null|undefined;
              near?: boolean|null|undefined;
              depth?: number|null|undefined;
              pause?: Uint8Array|null|undefined;
              resume?: Uint8Array|null|undefined;
              renew?: Uint8Array|null|undefined;
              $unknowns?: Uint8Array[];
            } & (
              ({ permit?: undefined; pause?: null; resume?: null; renew?: null }|{ permit?: "pause"; pause: Uint8Array; resume?: null; renew?: null }|{ permit?: "resume"; pause?: null; resume: Uint8Array; renew?: null }|{ permit?: "renew"; pause?: null; resume?: null; renew: Uint8Array })
            );

            /** When the caller wants a load lease, which prevents cache stampedes. */
            enum LeaseMode {

                /** Never. */
                NONE = 0,

                /** On a miss. One caller gets the lease, and the others wait or get LOADING. */
                IF_MISS = 1,

                /** On a miss or a stale value. */
                IF_MISS_OR_STALE = 2
            }

            /** What a caller that can load the value accepts from a replica, besides hits. */
            enum Loader {

                /** NO_LOADER value */
                NO_LOADER = 0,

                /** A cached "not found" result (NEGATIVE). */
                NEEDS_FRESH = 1,

                /** NEGATIVE, and STALE with a `ttl_ms` of 0 for an expired value within its grace period. */
                TAKES_STALE = 2
            }
        }

        /**
         * Properties of a Lease.
         * @deprecated Use cache.v1.Lease.$Properties instead.
         */
        interface ILease extends cache.v1.Lease.$Properties {
        }

        /**
         * One caller's exclusive right to load a value. It ends with any write of the key, an invalidation
         * of the namespace, or a failover; Fill then returns SUPERSEDED.
         */
        class Lease {

            /**
             * Constructs a new Lease.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.Lease.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Pass this to Fill. */
            token: Uint8Array;

            /** The shard's sequence number when the lease was granted. */
            stamp: number;

            /** The lease duration in milliseconds. */
            expiresMs: number;

            /** Only from the unary Get: the namespace's `ttl_negative`, for values that stand for a missing row. */
            ttlNegativeMs?: (number|null)|undefined;

            /** The load counts towards `origin_concurrency`, so it should `pause` while it awaits other loads. */
            pausable: boolean;

            /**
             * For a refresh: the milliseconds that the load may take if it keeps sending `renew`; 0 = it
             * cannot be renewed. A caller without a value still gets the next lease after `expires_ms`.
             */
            renewableMs: number;

            /**
             * Creates a new Lease instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Lease instance
             */
            static create(properties: cache.v1.Lease.$Shape): cache.v1.Lease & cache.v1.Lease.$Shape;
            static create(properties?: cache.v1.Lease.$Properties): cache.v1.Lease;

            /**
             * Encodes the specified Lease message. Does not implicitly {@link cache.v1.Lease.verify|verify} messages.
             * @param message Lease message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.Lease.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Lease message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.Lease & cache.v1.Lease.$Shape} Lease
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.Lease & cache.v1.Lease.$Shape;
        }

        namespace Lease {

            /** Properties of a Lease. */
            interface $Properties {

                /** Pass this to Fill. */
                token?: (Uint8Array|null)|undefined;

                /** The shard's sequence number when the lease was granted. */
                stamp?: (number|null)|undefined;

                /** The lease duration in milliseconds. */
                expiresMs?: (number|null)|undefined;

                /** Only from the unary Get: the namespace's `ttl_negative`, for values that stand for a missing row. */
                ttlNegativeMs?: (number|null)|undefined;

                /** The load counts towards `origin_concurrency`, so it should `pause` while it awaits other loads. */
                pausable?: (boolean|null)|undefined;

                /**
                 * For a refresh: the milliseconds that the load may take if it keeps sending `renew`; 0 = it
                 * cannot be renewed. A caller without a value still gets the next lease after `expires_ms`.
                 */
                renewableMs?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Lease. */
            type $Shape = cache.v1.Lease.$Properties;
        }

        /**
         * Properties of a ServedBy.
         * @deprecated Use cache.v1.ServedBy.$Properties instead.
         */
        interface IServedBy extends cache.v1.ServedBy.$Properties {
        }

        /** The replica that served a read. */
        class ServedBy {

            /**
             * Constructs a new ServedBy.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ServedBy.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ServedBy node. */
            node: string;

            /** ServedBy role. */
            role: cache.v1.ServedBy.Role;

            /** ServedBy region. */
            region: string;

            /** The maximum replication lag of this replica; 0 for the primary. */
            lagMs: number;

            /**
             * Creates a new ServedBy instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ServedBy instance
             */
            static create(properties: cache.v1.ServedBy.$Shape): cache.v1.ServedBy & cache.v1.ServedBy.$Shape;
            static create(properties?: cache.v1.ServedBy.$Properties): cache.v1.ServedBy;

            /**
             * Encodes the specified ServedBy message. Does not implicitly {@link cache.v1.ServedBy.verify|verify} messages.
             * @param message ServedBy message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ServedBy.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ServedBy message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ServedBy & cache.v1.ServedBy.$Shape} ServedBy
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ServedBy & cache.v1.ServedBy.$Shape;
        }

        namespace ServedBy {

            /** Properties of a ServedBy. */
            interface $Properties {

                /** ServedBy node */
                node?: (string|null)|undefined;

                /** ServedBy role */
                role?: (cache.v1.ServedBy.Role|null)|undefined;

                /** ServedBy region */
                region?: (string|null)|undefined;

                /** The maximum replication lag of this replica; 0 for the primary. */
                lagMs?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ServedBy. */
            type $Shape = cache.v1.ServedBy.$Properties;

            /** Role enum. */
            enum Role {

                /** ROLE_UNSPECIFIED value */
                ROLE_UNSPECIFIED = 0,

                /** PRIMARY value */
                PRIMARY = 1,

                /** BACKUP value */
                BACKUP = 2
            }
        }

        /**
         * Properties of a GetResponse.
         * @deprecated Use cache.v1.GetResponse.$Properties instead.
         */
        interface IGetResponse extends cache.v1.GetResponse.$Properties {
        }

        /** Represents a GetResponse. */
        class GetResponse {

            /**
             * Constructs a new GetResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.GetResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** GetResponse status. */
            status: cache.v1.GetResponse.Status;

            /** GetResponse value. */
            value: Uint8Array;

            /** The item's version: the sequence number of its last write. Increases with every write. */
            version: number;

            /**
             * Milliseconds until the item expires; absent if it never does. With STALE from a primary: 0 if
             * the item has only expired, and absent if one of its tags may have been invalidated.
             */
            ttlMs?: (number|null)|undefined;

            /** Milliseconds since the item was written. For older items up to 3% too high, never too low. */
            ageMs: number;

            /**
             * With `hot_ms`: whether the client should cache the key locally for that time. False if the key
             * is written about as often as it is read.
             */
            hot: boolean;

            /** With `near`: how long a near cache may keep the value; 0 = not at all. */
            nearTtlMs: number;

            /**
             * If present, this caller should load the value and call Fill. Granted on a miss, with a stale
             * value, or with a hit that is about to expire (early refresh).
             */
            lease?: (cache.v1.Lease|null)|undefined;

            /**
             * Set on every miss. Pass it to Set with the loaded value, so that an invalidation between the
             * miss and the write wins.
             */
            loadStamp: number;

            /** For SESSION. Batch and Session responses omit it; `fence` has the same information. */
            sessionToken: Uint8Array;

            /** GetResponse servedBy. */
            servedBy?: (cache.v1.ServedBy|null)|undefined;

            /** GetResponse mapVersion. */
            mapVersion: number;

            /** GetResponse fence. */
            fence?: (cache.v1.Fence|null)|undefined;

            /**
             * With `near`, from a non-primary replica: its last sequence number. Cache the value locally only
             * if this is at least the near cache's position in the shard when the read began.
             */
            position: number;

            /** With `near`: the item's tags. */
            tags: string[];

            /**
             * Only on a Session stream with `takes_hints`: the key is hot, and the client should offload the
             * node for this many milliseconds. It caches the value locally if `hot` is set, spreads reads
             * that any replica may serve over two nodes, and reports its near cache hits.
             */
            hotMs: number;

            /** With LOADING: no caller is loading the value, because the origin's load limit is reached. */
            originBusy: boolean;

            /**
             * For loading callers, if the origin has a load limit: this node's share of the loads per second
             * that the client may run in this namespace while the cluster is unreachable. Sum the latest
             * values from all nodes.
             */
            loadRate: number;

            /**
             * Creates a new GetResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns GetResponse instance
             */
            static create(properties: cache.v1.GetResponse.$Shape): cache.v1.GetResponse & cache.v1.GetResponse.$Shape;
            static create(properties?: cache.v1.GetResponse.$Properties): cache.v1.GetResponse;

            /**
             * Encodes the specified GetResponse message. Does not implicitly {@link cache.v1.GetResponse.verify|verify} messages.
             * @param message GetResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.GetResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a GetResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.GetResponse & cache.v1.GetResponse.$Shape} GetResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.GetResponse & cache.v1.GetResponse.$Shape;
        }

        namespace GetResponse {

            /** Properties of a GetResponse. */
            interface $Properties {

                /** GetResponse status */
                status?: (cache.v1.GetResponse.Status|null)|undefined;

                /** GetResponse value */
                value?: (Uint8Array|null)|undefined;

                /** The item's version: the sequence number of its last write. Increases with every write. */
                version?: (number|null)|undefined;

                /**
                 * Milliseconds until the item expires; absent if it never does. With STALE from a primary: 0 if
                 * the item has only expired, and absent if one of its tags may have been invalidated.
                 */
                ttlMs?: (number|null)|undefined;

                /** Milliseconds since the item was written. For older items up to 3% too high, never too low. */
                ageMs?: (number|null)|undefined;

                /**
                 * With `hot_ms`: whether the client should cache the key locally for that time. False if the key
                 * is written about as often as it is read.
                 */
                hot?: (boolean|null)|undefined;

                /** With `near`: how long a near cache may keep the value; 0 = not at all. */
                nearTtlMs?: (number|null)|undefined;

                /**
                 * If present, this caller should load the value and call Fill. Granted on a miss, with a stale
                 * value, or with a hit that is about to expire (early refresh).
                 */
                lease?: (cache.v1.Lease.$Properties|null)|undefined;

                /**
                 * Set on every miss. Pass it to Set with the loaded value, so that an invalidation between the
                 * miss and the write wins.
                 */
                loadStamp?: (number|null)|undefined;

                /** For SESSION. Batch and Session responses omit it; `fence` has the same information. */
                sessionToken?: (Uint8Array|null)|undefined;

                /** GetResponse servedBy */
                servedBy?: (cache.v1.ServedBy.$Properties|null)|undefined;

                /** GetResponse mapVersion */
                mapVersion?: (number|null)|undefined;

                /** GetResponse fence */
                fence?: (cache.v1.Fence.$Properties|null)|undefined;

                /**
                 * With `near`, from a non-primary replica: its last sequence number. Cache the value locally only
                 * if this is at least the near cache's position in the shard when the read began.
                 */
                position?: (number|null)|undefined;

                /** With `near`: the item's tags. */
                tags?: (string[]|null)|undefined;

                /**
                 * Only on a Session stream with `takes_hints`: the key is hot, and the client should offload the
                 * node for this many milliseconds. It caches the value locally if `hot` is set, spreads reads
                 * that any replica may serve over two nodes, and reports its near cache hits.
                 */
                hotMs?: (number|null)|undefined;

                /** With LOADING: no caller is loading the value, because the origin's load limit is reached. */
                originBusy?: (boolean|null)|undefined;

                /**
                 * For loading callers, if the origin has a load limit: this node's share of the loads per second
                 * that the client may run in this namespace while the cluster is unreachable. Sum the latest
                 * values from all nodes.
                 */
                loadRate?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a GetResponse. */
            type $Shape = cache.v1.GetResponse.$Properties;

            /** Status enum. */
            enum Status {

                /** STATUS_UNSPECIFIED value */
                STATUS_UNSPECIFIED = 0,

                /** HIT value */
                HIT = 1,

                /**
                 * An expired value within its grace period (only with `accept_stale` or IF_MISS_OR_STALE), or a
                 * value of unknown age from a partitioned region (only with `stale_if_cut_off`).
                 */
                STALE = 2,

                /** MISS value */
                MISS = 3,

                /** A cached "not found" result from the origin. Callers without a lease mode get MISS. */
                NEGATIVE = 4,

                /** Another caller is loading the value and did not finish within `wait_ms`. */
                LOADING = 5
            }
        }

        /**
         * Properties of a Condition.
         * @deprecated Use cache.v1.Condition.$Properties instead.
         */
        interface ICondition extends cache.v1.Condition.$Properties {
        }

        /** A condition on the existing item; at most one. */
        class Condition {

            /**
             * Constructs a new Condition.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.Condition.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Condition ifAbsent. */
            ifAbsent?: (boolean|null)|undefined;

            /** Condition ifPresent. */
            ifPresent?: (boolean|null)|undefined;

            /** Writes only if the existing item has this version (compare-and-set). */
            ifVersion?: (number|null)|undefined;

            /** Writes only if the existing item's source version is not higher, and stores this one. */
            sourceVersion?: (number|null)|undefined;

            /** Condition condition. */
            condition?: ("ifAbsent"|"ifPresent"|"ifVersion"|"sourceVersion")|undefined;

            /**
             * Creates a new Condition instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Condition instance
             */
            static create(properties: cache.v1.Condition.$Shape): cache.v1.Condition & cache.v1.Condition.$Shape;
            static create(properties?: cache.v1.Condition.$Properties): cache.v1.Condition;

            /**
             * Encodes the specified Condition message. Does not implicitly {@link cache.v1.Condition.verify|verify} messages.
             * @param message Condition message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.Condition.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Condition message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.Condition & cache.v1.Condition.$Shape} Condition
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.Condition & cache.v1.Condition.$Shape;
        }

        namespace Condition {

            /** Properties of a Condition. */
            interface $Properties {

                /** Condition ifAbsent */
                ifAbsent?: (boolean|null)|undefined;

                /** Condition ifPresent */
                ifPresent?: (boolean|null)|undefined;

                /** Writes only if the existing item has this version (compare-and-set). */
                ifVersion?: (number|null)|undefined;

                /** Writes only if the existing item's source version is not higher, and stores this one. */
                sourceVersion?: (number|null)|undefined;

                /** Condition condition */
                condition?: ("ifAbsent"|"ifPresent"|"ifVersion"|"sourceVersion")|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Narrowed shape of a Condition. */
            type $Shape = {
              ifAbsent?: boolean|null|undefined;
              ifPresent?: boolean|null|undefined;
              ifVersion?: number|null|undefined;
              sourceVersion?: number|null|undefined;
              $unknowns?: Uint8Array[];
            } & (
              ({ condition?: undefined; ifAbsent?: null; ifPresent?: null; ifVersion?: null; sourceVersion?: null }|{ condition?: "ifAbsent"; ifAbsent: boolean; ifPresent?: null; ifVersion?: null; sourceVersion?: null }|{ condition?: "ifPresent"; ifAbsent?: null; ifPresent: boolean; ifVersion?: null; sourceVersion?: null }|{ condition?: "ifVersion"; ifAbsent?: null; ifPresent?: null; ifVersion: number; sourceVersion?: null }|{ condition?: "sourceVersion"; ifAbsent?: null; ifPresent?: null; ifVersion?: null; sourceVersion: number })
            );
        }

        /**
         * Properties of a SetRequest.
         * @deprecated Use cache.v1.SetRequest.$Properties instead.
         */
        interface ISetRequest extends cache.v1.SetRequest.$Properties {
        }

        /** Represents a SetRequest. */
        class SetRequest {

            /**
             * Constructs a new SetRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.SetRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SetRequest namespace. */
            namespace: string;

            /** SetRequest key. */
            key: Uint8Array;

            /**
             * 0 bytes to 8 MiB. To read values above 4 MiB, raise the client's message size limit, such as
             * grpc.max_receive_message_length; most gRPC libraries reject larger messages by default.
             */
            value: Uint8Array;

            /**
             * Milliseconds, 1 to 315,360,000,000 (10 years). With `if_version`, -1 keeps the item's
             * expiry, and its tags and grace period unless they are given.
             */
            ttlMs?: (number|null)|undefined;

            /** The item does not expire, unless the namespace has `ttl_max`. */
            noTtl?: (boolean|null)|undefined;

            /**
             * Shortens the TTL by a random amount up to this percentage, identically on every replica. Unset:
             * the namespace's `ttl_jitter_pct`.
             */
            ttlJitterPct?: (number|null)|undefined;

            /** Tags for invalidation: at most 127, each 1 to 256 bytes. */
            tags: string[];

            /** How long the value may be served stale after expiry. Unset: the namespace's `ttl_grace`. */
            graceMs?: (number|null)|undefined;

            /** SetRequest condition. */
            condition?: (cache.v1.Condition|null)|undefined;

            /** SetRequest writeConcern. */
            writeConcern: cache.v1.WriteConcern;

            /**
             * The load_stamp of the miss that led to this write; 0 = none.
             * Without `condition` or `ignore_deletes`, the write does not replace a newer value.
             */
            loadStamp: number;

            /** A random client id of 1 to 64 characters. With request_seq, it makes retries idempotent. */
            clientId: string;

            /**
             * Numbers the client's mutations from 1. A retry returns the first result. A different write
             * with the same number fails with INVALID_ARGUMENT, except on a Session.
             */
            requestSeq: number;

            /** The client has received the results of all its mutations up to this request_seq. */
            ackedUpTo: number;

            /** As in GetRequest. */
            epoch: number;

            /**
             * With load_stamp: only tag and namespace invalidations prevent the write, not later deletes.
             * The load_stamp 1 then means the namespace's creation.
             */
            ignoreDeletes: boolean;

            /** Unset: the namespace's `ttl_default`. */
            ttl?: ("ttlMs"|"noTtl")|undefined;

            /**
             * Creates a new SetRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns SetRequest instance
             */
            static create(properties: cache.v1.SetRequest.$Shape): cache.v1.SetRequest & cache.v1.SetRequest.$Shape;
            static create(properties?: cache.v1.SetRequest.$Properties): cache.v1.SetRequest;

            /**
             * Encodes the specified SetRequest message. Does not implicitly {@link cache.v1.SetRequest.verify|verify} messages.
             * @param message SetRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.SetRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SetRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.SetRequest & cache.v1.SetRequest.$Shape} SetRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.SetRequest & cache.v1.SetRequest.$Shape;
        }

        namespace SetRequest {

            /** Properties of a SetRequest. */
            interface $Properties {

                /** SetRequest namespace */
                namespace?: (string|null)|undefined;

                /** SetRequest key */
                key?: (Uint8Array|null)|undefined;

                /**
                 * 0 bytes to 8 MiB. To read values above 4 MiB, raise the client's message size limit, such as
                 * grpc.max_receive_message_length; most gRPC libraries reject larger messages by default.
                 */
                value?: (Uint8Array|null)|undefined;

                /**
                 * Milliseconds, 1 to 315,360,000,000 (10 years). With `if_version`, -1 keeps the item's
                 * expiry, and its tags and grace period unless they are given.
                 */
                ttlMs?: (number|null)|undefined;

                /** The item does not expire, unless the namespace has `ttl_max`. */
                noTtl?: (boolean|null)|undefined;

                /**
                 * Shortens the TTL by a random amount up to this percentage, identically on every replica. Unset:
                 * the namespace's `ttl_jitter_pct`.
                 */
                ttlJitterPct?: (number|null)|undefined;

                /** Tags for invalidation: at most 127, each 1 to 256 bytes. */
                tags?: (string[]|null)|undefined;

                /** How long the value may be served stale after expiry. Unset: the namespace's `ttl_grace`. */
                graceMs?: (number|null)|undefined;

                /** SetRequest condition */
                condition?: (cache.v1.Condition.$Properties|null)|undefined;

                /** SetRequest writeConcern */
                writeConcern?: (cache.v1.WriteConcern|null)|undefined;

                /**
                 * The load_stamp of the miss that led to this write; 0 = none.
                 * Without `condition` or `ignore_deletes`, the write does not replace a newer value.
                 */
                loadStamp?: (number|null)|undefined;

                /** A random client id of 1 to 64 characters. With request_seq, it makes retries idempotent. */
                clientId?: (string|null)|undefined;

                /**
                 * Numbers the client's mutations from 1. A retry returns the first result. A different write
                 * with the same number fails with INVALID_ARGUMENT, except on a Session.
                 */
                requestSeq?: (number|null)|undefined;

                /** The client has received the results of all its mutations up to this request_seq. */
                ackedUpTo?: (number|null)|undefined;

                /** As in GetRequest. */
                epoch?: (number|null)|undefined;

                /**
                 * With load_stamp: only tag and namespace invalidations prevent the write, not later deletes.
                 * The load_stamp 1 then means the namespace's creation.
                 */
                ignoreDeletes?: (boolean|null)|undefined;

                /** Unset: the namespace's `ttl_default`. */
                ttl?: ("ttlMs"|"noTtl")|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Narrowed shape of a SetRequest. */
            type $Shape = {
              namespace?: string|null|undefined;
              key?: Uint8Array|null|undefined;
              value?: Uint8Array|null|undefined;
              ttlMs?: number|null|undefined;
              noTtl?: boolean|null|undefined;
              ttlJitterPct?: number|null|undefined;
              tags?: string[]|null|undefined;
              graceMs?: number|null|undefined;
              condition?: cache.v1.Condition.$Shape|null|undefined;
              writeConcern?: cache.v1.WriteConcern|null|undefined;
              loadStamp?: number|null|undefined;
              clientId?: string|null|undefined;
              requestSeq?: number|null|undefined;
              ackedUpTo?: number|null|undefined;
              epoch?: number|null|undefined;
              ignoreDeletes?: boolean|null|undefined;
              $unknowns?: Uint8Array[];
            } & (
              ({ ttl?: undefined; ttlMs?: null; noTtl?: null }|{ ttl?: "ttlMs"; ttlMs: number; noTtl?: null }|{ ttl?: "noTtl"; ttlMs?: null; noTtl: boolean })
            );
        }

        /**
         * Properties of a SetResponse.
         * @deprecated Use cache.v1.SetResponse.$Properties instead.
         */
        interface ISetResponse extends cache.v1.SetResponse.$Properties {
        }

        /** Represents a SetResponse. */
        class SetResponse {

            /**
             * Constructs a new SetResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.SetResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SetResponse status. */
            status: cache.v1.SetResponse.Status;

            /** The version of the stored item, or of the item that failed the condition (0 = absent). */
            version: number;

            /** The number of replicas, including the primary, that had the write at acknowledgment. */
            achieved: number;

            /** SetResponse sessionToken. */
            sessionToken: Uint8Array;

            /** SetResponse mapVersion. */
            mapVersion: number;

            /** SetResponse fence. */
            fence?: (cache.v1.Fence|null)|undefined;

            /**
             * Creates a new SetResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns SetResponse instance
             */
            static create(properties: cache.v1.SetResponse.$Shape): cache.v1.SetResponse & cache.v1.SetResponse.$Shape;
            static create(properties?: cache.v1.SetResponse.$Properties): cache.v1.SetResponse;

            /**
             * Encodes the specified SetResponse message. Does not implicitly {@link cache.v1.SetResponse.verify|verify} messages.
             * @param message SetResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.SetResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SetResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.SetResponse & cache.v1.SetResponse.$Shape} SetResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.SetResponse & cache.v1.SetResponse.$Shape;
        }

        namespace SetResponse {

            /** Properties of a SetResponse. */
            interface $Properties {

                /** SetResponse status */
                status?: (cache.v1.SetResponse.Status|null)|undefined;

                /** The version of the stored item, or of the item that failed the condition (0 = absent). */
                version?: (number|null)|undefined;

                /** The number of replicas, including the primary, that had the write at acknowledgment. */
                achieved?: (number|null)|undefined;

                /** SetResponse sessionToken */
                sessionToken?: (Uint8Array|null)|undefined;

                /** SetResponse mapVersion */
                mapVersion?: (number|null)|undefined;

                /** SetResponse fence */
                fence?: (cache.v1.Fence.$Properties|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a SetResponse. */
            type $Shape = cache.v1.SetResponse.$Properties;

            /** Status enum. */
            enum Status {

                /** STATUS_UNSPECIFIED value */
                STATUS_UNSPECIFIED = 0,

                /** STORED value */
                STORED = 1,

                /** CONDITION_NOT_MET value */
                CONDITION_NOT_MET = 2
            }
        }

        /**
         * Properties of a ScanRequest.
         * @deprecated Use cache.v1.ScanRequest.$Properties instead.
         */
        interface IScanRequest extends cache.v1.ScanRequest.$Properties {
        }

        /** Represents a ScanRequest. */
        class ScanRequest {

            /**
             * Constructs a new ScanRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ScanRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ScanRequest namespace. */
            namespace: string;

            /** The cursor of the previous response; 0 starts a scan. */
            cursor: number;

            /** The approximate number of keys to return, at most 10,000; 0 = 100. */
            count: number;

            /** Returns only keys with this prefix. */
            prefix: Uint8Array;

            /**
             * Returns only keys that match this glob: `*` any bytes, `?` one byte, `[a-c]` one byte of a set;
             * a backslash escapes the next byte. Empty = all.
             */
            pattern: Uint8Array;

            /**
             * Creates a new ScanRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ScanRequest instance
             */
            static create(properties: cache.v1.ScanRequest.$Shape): cache.v1.ScanRequest & cache.v1.ScanRequest.$Shape;
            static create(properties?: cache.v1.ScanRequest.$Properties): cache.v1.ScanRequest;

            /**
             * Encodes the specified ScanRequest message. Does not implicitly {@link cache.v1.ScanRequest.verify|verify} messages.
             * @param message ScanRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ScanRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ScanRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ScanRequest & cache.v1.ScanRequest.$Shape} ScanRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ScanRequest & cache.v1.ScanRequest.$Shape;
        }

        namespace ScanRequest {

            /** Properties of a ScanRequest. */
            interface $Properties {

                /** ScanRequest namespace */
                namespace?: (string|null)|undefined;

                /** The cursor of the previous response; 0 starts a scan. */
                cursor?: (number|null)|undefined;

                /** The approximate number of keys to return, at most 10,000; 0 = 100. */
                count?: (number|null)|undefined;

                /** Returns only keys with this prefix. */
                prefix?: (Uint8Array|null)|undefined;

                /**
                 * Returns only keys that match this glob: `*` any bytes, `?` one byte, `[a-c]` one byte of a set;
                 * a backslash escapes the next byte. Empty = all.
                 */
                pattern?: (Uint8Array|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ScanRequest. */
            type $Shape = cache.v1.ScanRequest.$Properties;
        }

        /**
         * Properties of a ScanResponse.
         * @deprecated Use cache.v1.ScanResponse.$Properties instead.
         */
        interface IScanResponse extends cache.v1.ScanResponse.$Properties {
        }

        /** Represents a ScanResponse. */
        class ScanResponse {

            /**
             * Constructs a new ScanResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ScanResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ScanResponse keys. */
            keys: Uint8Array[];

            /** The cursor for the next request; 0 = the scan is complete. */
            cursor: number;

            /**
             * Creates a new ScanResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ScanResponse instance
             */
            static create(properties: cache.v1.ScanResponse.$Shape): cache.v1.ScanResponse & cache.v1.ScanResponse.$Shape;
            static create(properties?: cache.v1.ScanResponse.$Properties): cache.v1.ScanResponse;

            /**
             * Encodes the specified ScanResponse message. Does not implicitly {@link cache.v1.ScanResponse.verify|verify} messages.
             * @param message ScanResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ScanResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ScanResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ScanResponse & cache.v1.ScanResponse.$Shape} ScanResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ScanResponse & cache.v1.ScanResponse.$Shape;
        }

        namespace ScanResponse {

            /** Properties of a ScanResponse. */
            interface $Properties {

                /** ScanResponse keys */
                keys?: (Uint8Array[]|null)|undefined;

                /** The cursor for the next request; 0 = the scan is complete. */
                cursor?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ScanResponse. */
            type $Shape = cache.v1.ScanResponse.$Properties;
        }

        /**
         * Properties of a DeleteRequest.
         * @deprecated Use cache.v1.DeleteRequest.$Properties instead.
         */
        interface IDeleteRequest extends cache.v1.DeleteRequest.$Properties {
        }

        /** Represents a DeleteRequest. */
        class DeleteRequest {

            /**
             * Constructs a new DeleteRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.DeleteRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** DeleteRequest namespace. */
            namespace: string;

            /** DeleteRequest key. */
            key: Uint8Array;

            /** DeleteRequest epoch. */
            epoch: number;

            /**
             * Optional, as in SetRequest. A retry does not delete again if the namespace has a write policy
             * or may hold unevictable items.
             */
            clientId: string;

            /** DeleteRequest requestSeq. */
            requestSeq: number;

            /** DeleteRequest ackedUpTo. */
            ackedUpTo: number;

            /**
             * Creates a new DeleteRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns DeleteRequest instance
             */
            static create(properties: cache.v1.DeleteRequest.$Shape): cache.v1.DeleteRequest & cache.v1.DeleteRequest.$Shape;
            static create(properties?: cache.v1.DeleteRequest.$Properties): cache.v1.DeleteRequest;

            /**
             * Encodes the specified DeleteRequest message. Does not implicitly {@link cache.v1.DeleteRequest.verify|verify} messages.
             * @param message DeleteRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.DeleteRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DeleteRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.DeleteRequest & cache.v1.DeleteRequest.$Shape} DeleteRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.DeleteRequest & cache.v1.DeleteRequest.$Shape;
        }

        namespace DeleteRequest {

            /** Properties of a DeleteRequest. */
            interface $Properties {

                /** DeleteRequest namespace */
                namespace?: (string|null)|undefined;

                /** DeleteRequest key */
                key?: (Uint8Array|null)|undefined;

                /** DeleteRequest epoch */
                epoch?: (number|null)|undefined;

                /**
                 * Optional, as in SetRequest. A retry does not delete again if the namespace has a write policy
                 * or may hold unevictable items.
                 */
                clientId?: (string|null)|undefined;

                /** DeleteRequest requestSeq */
                requestSeq?: (number|null)|undefined;

                /** DeleteRequest ackedUpTo */
                ackedUpTo?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a DeleteRequest. */
            type $Shape = cache.v1.DeleteRequest.$Properties;
        }

        /**
         * Properties of a DeleteResponse.
         * @deprecated Use cache.v1.DeleteResponse.$Properties instead.
         */
        interface IDeleteResponse extends cache.v1.DeleteResponse.$Properties {
        }

        /** Represents a DeleteResponse. */
        class DeleteResponse {

            /**
             * Constructs a new DeleteResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.DeleteResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Whether a live item existed. */
            existed: boolean;

            /** DeleteResponse achieved. */
            achieved: number;

            /** DeleteResponse sessionToken. */
            sessionToken: Uint8Array;

            /** DeleteResponse mapVersion. */
            mapVersion: number;

            /** DeleteResponse fence. */
            fence?: (cache.v1.Fence|null)|undefined;

            /**
             * Creates a new DeleteResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns DeleteResponse instance
             */
            static create(properties: cache.v1.DeleteResponse.$Shape): cache.v1.DeleteResponse & cache.v1.DeleteResponse.$Shape;
            static create(properties?: cache.v1.DeleteResponse.$Properties): cache.v1.DeleteResponse;

            /**
             * Encodes the specified DeleteResponse message. Does not implicitly {@link cache.v1.DeleteResponse.verify|verify} messages.
             * @param message DeleteResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.DeleteResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DeleteResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.DeleteResponse & cache.v1.DeleteResponse.$Shape} DeleteResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.DeleteResponse & cache.v1.DeleteResponse.$Shape;
        }

        namespace DeleteResponse {

            /** Properties of a DeleteResponse. */
            interface $Properties {

                /** Whether a live item existed. */
                existed?: (boolean|null)|undefined;

                /** DeleteResponse achieved */
                achieved?: (number|null)|undefined;

                /** DeleteResponse sessionToken */
                sessionToken?: (Uint8Array|null)|undefined;

                /** DeleteResponse mapVersion */
                mapVersion?: (number|null)|undefined;

                /** DeleteResponse fence */
                fence?: (cache.v1.Fence.$Properties|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a DeleteResponse. */
            type $Shape = cache.v1.DeleteResponse.$Properties;
        }

        /**
         * Properties of a TouchRequest.
         * @deprecated Use cache.v1.TouchRequest.$Properties instead.
         */
        interface ITouchRequest extends cache.v1.TouchRequest.$Properties {
        }

        /** Represents a TouchRequest. */
        class TouchRequest {

            /**
             * Constructs a new TouchRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.TouchRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** TouchRequest namespace. */
            namespace: string;

            /** TouchRequest key. */
            key: Uint8Array;

            /** TouchRequest ttlMs. */
            ttlMs?: (number|null)|undefined;

            /** TouchRequest noTtl. */
            noTtl?: (boolean|null)|undefined;

            /** TouchRequest writeConcern. */
            writeConcern: cache.v1.WriteConcern;

            /** TouchRequest clientId. */
            clientId: string;

            /** TouchRequest requestSeq. */
            requestSeq: number;

            /** TouchRequest ackedUpTo. */
            ackedUpTo: number;

            /** TouchRequest epoch. */
            epoch: number;

            /**
             * Unset: the namespace's `ttl_default`. If that would remove the item's expiry, the request fails
             * with INVALID_ARGUMENT.
             */
            ttl?: ("ttlMs"|"noTtl")|undefined;

            /**
             * Creates a new TouchRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns TouchRequest instance
             */
            static create(properties: cache.v1.TouchRequest.$Shape): cache.v1.TouchRequest & cache.v1.TouchRequest.$Shape;
            static create(properties?: cache.v1.TouchRequest.$Properties): cache.v1.TouchRequest;

            /**
             * Encodes the specified TouchRequest message. Does not implicitly {@link cache.v1.TouchRequest.verify|verify} messages.
             * @param message TouchRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.TouchRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a TouchRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.TouchRequest & cache.v1.TouchRequest.$Shape} TouchRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.TouchRequest & cache.v1.TouchRequest.$Shape;
        }

        namespace TouchRequest {

            /** Properties of a TouchRequest. */
            interface $Properties {

                /** TouchRequest namespace */
                namespace?: (string|null)|undefined;

                /** TouchRequest key */
                key?: (Uint8Array|null)|undefined;

                /** TouchRequest ttlMs */
                ttlMs?: (number|null)|undefined;

                /** TouchRequest noTtl */
                noTtl?: (boolean|null)|undefined;

                /** TouchRequest writeConcern */
                writeConcern?: (cache.v1.WriteConcern|null)|undefined;

                /** TouchRequest clientId */
                clientId?: (string|null)|undefined;

                /** TouchRequest requestSeq */
                requestSeq?: (number|null)|undefined;

                /** TouchRequest ackedUpTo */
                ackedUpTo?: (number|null)|undefined;

                /** TouchRequest epoch */
                epoch?: (number|null)|undefined;

                /**
                 * Unset: the namespace's `ttl_default`. If that would remove the item's expiry, the request fails
                 * with INVALID_ARGUMENT.
                 */
                ttl?: ("ttlMs"|"noTtl")|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Narrowed shape of a TouchRequest. */
            type $Shape = {
              namespace?: string|null|undefined;
              key?: Uint8Array|null|undefined;
              ttlMs?: number|null|undefined;
              noTtl?: boolean|null|undefined;
              writeConcern?: cache.v1.WriteConcern|null|undefined;
              clientId?: string|null|undefined;
              requestSeq?: number|null|undefined;
              ackedUpTo?: number|null|undefined;
              epoch?: number|null|undefined;
              $unknowns?: Uint8Array[];
            } & (
              ({ ttl?: undefined; ttlMs?: null; noTtl?: null }|{ ttl?: "ttlMs"; ttlMs: number; noTtl?: null }|{ ttl?: "noTtl"; ttlMs?: null; noTtl: boolean })
            );
        }

        /**
         * Properties of a TouchResponse.
         * @deprecated Use cache.v1.TouchResponse.$Properties instead.
         */
        interface ITouchResponse extends cache.v1.TouchResponse.$Properties {
        }

        /** Represents a TouchResponse. */
        class TouchResponse {

            /**
             * Constructs a new TouchResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.TouchResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** TouchResponse status. */
            status: cache.v1.TouchResponse.Status;

            /** TouchResponse ttlMs. */
            ttlMs?: (number|null)|undefined;

            /** TouchResponse achieved. */
            achieved: number;

            /** TouchResponse sessionToken. */
            sessionToken: Uint8Array;

            /** TouchResponse mapVersion. */
            mapVersion: number;

            /** TouchResponse fence. */
            fence?: (cache.v1.Fence|null)|undefined;

            /**
             * Creates a new TouchResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns TouchResponse instance
             */
            static create(properties: cache.v1.TouchResponse.$Shape): cache.v1.TouchResponse & cache.v1.TouchResponse.$Shape;
            static create(properties?: cache.v1.TouchResponse.$Properties): cache.v1.TouchResponse;

            /**
             * Encodes the specified TouchResponse message. Does not implicitly {@link cache.v1.TouchResponse.verify|verify} messages.
             * @param message TouchResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.TouchResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a TouchResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.TouchResponse & cache.v1.TouchResponse.$Shape} TouchResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.TouchResponse & cache.v1.TouchResponse.$Shape;
        }

        namespace TouchResponse {

            /** Properties of a TouchResponse. */
            interface $Properties {

                /** TouchResponse status */
                status?: (cache.v1.TouchResponse.Status|null)|undefined;

                /** TouchResponse ttlMs */
                ttlMs?: (number|null)|undefined;

                /** TouchResponse achieved */
                achieved?: (number|null)|undefined;

                /** TouchResponse sessionToken */
                sessionToken?: (Uint8Array|null)|undefined;

                /** TouchResponse mapVersion */
                mapVersion?: (number|null)|undefined;

                /** TouchResponse fence */
                fence?: (cache.v1.Fence.$Properties|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a TouchResponse. */
            type $Shape = cache.v1.TouchResponse.$Properties;

            /** Status enum. */
            enum Status {

                /** STATUS_UNSPECIFIED value */
                STATUS_UNSPECIFIED = 0,

                /** TOUCHED value */
                TOUCHED = 1,

                /** MISS value */
                MISS = 2
            }
        }

        /**
         * Properties of an IncrementRequest.
         * @deprecated Use cache.v1.IncrementRequest.$Properties instead.
         */
        interface IIncrementRequest extends cache.v1.IncrementRequest.$Properties {
        }

        /** Represents an IncrementRequest. */
        class IncrementRequest {

            /**
             * Constructs a new IncrementRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.IncrementRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** IncrementRequest namespace. */
            namespace: string;

            /** IncrementRequest key. */
            key: Uint8Array;

            /** May be negative; unset = 1. */
            delta?: (number|null)|undefined;

            /** The starting value of a missing item. */
            initial: number;

            /** IncrementRequest ttlMs. */
            ttlMs?: (number|null)|undefined;

            /** IncrementRequest noTtl. */
            noTtl?: (boolean|null)|undefined;

            /** IncrementRequest writeConcern. */
            writeConcern: cache.v1.WriteConcern;

            /** IncrementRequest clientId. */
            clientId: string;

            /** IncrementRequest requestSeq. */
            requestSeq: number;

            /** IncrementRequest ackedUpTo. */
            ackedUpTo: number;

            /** IncrementRequest epoch. */
            epoch: number;

            /** Applies only when the item is created. Unset: the namespace's `ttl_default`. */
            ttl?: ("ttlMs"|"noTtl")|undefined;

            /**
             * Creates a new IncrementRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns IncrementRequest instance
             */
            static create(properties: cache.v1.IncrementRequest.$Shape): cache.v1.IncrementRequest & cache.v1.IncrementRequest.$Shape;
            static create(properties?: cache.v1.IncrementRequest.$Properties): cache.v1.IncrementRequest;

            /**
             * Encodes the specified IncrementRequest message. Does not implicitly {@link cache.v1.IncrementRequest.verify|verify} messages.
             * @param message IncrementRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.IncrementRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an IncrementRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.IncrementRequest & cache.v1.IncrementRequest.$Shape} IncrementRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.IncrementRequest & cache.v1.IncrementRequest.$Shape;
        }

        namespace IncrementRequest {

            /** Properties of an IncrementRequest. */
            interface $Properties {

                /** IncrementRequest namespace */
                namespace?: (string|null)|undefined;

                /** IncrementRequest key */
                key?: (Uint8Array|null)|undefined;

                /** May be negative; unset = 1. */
                delta?: (number|null)|undefined;

                /** The starting value of a missing item. */
                initial?: (number|null)|undefined;

                /** IncrementRequest ttlMs */
                ttlMs?: (number|null)|undefined;

                /** IncrementRequest noTtl */
                noTtl?: (boolean|null)|undefined;

                /** IncrementRequest writeConcern */
                writeConcern?: (cache.v1.WriteConcern|null)|undefined;

                /** IncrementRequest clientId */
                clientId?: (string|null)|undefined;

                /** IncrementRequest requestSeq */
                requestSeq?: (number|null)|undefined;

                /** IncrementRequest ackedUpTo */
                ackedUpTo?: (number|null)|undefined;

                /** IncrementRequest epoch */
                epoch?: (number|null)|undefined;

                /** Applies only when the item is created. Unset: the namespace's `ttl_default`. */
                ttl?: ("ttlMs"|"noTtl")|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Narrowed shape of an IncrementRequest. */
            type $Shape = {
              namespace?: string|null|undefined;
              key?: Uint8Array|null|undefined;
              delta?: number|null|undefined;
              initial?: number|null|undefined;
              ttlMs?: number|null|undefined;
              noTtl?: boolean|null|undefined;
              writeConcern?: cache.v1.WriteConcern|null|undefined;
              clientId?: string|null|undefined;
              requestSeq?: number|null|undefined;
              ackedUpTo?: number|null|undefined;
              epoch?: number|null|undefined;
              $unknowns?: Uint8Array[];
            } & (
              ({ ttl?: undefined; ttlMs?: null; noTtl?: null }|{ ttl?: "ttlMs"; ttlMs: number; noTtl?: null }|{ ttl?: "noTtl"; ttlMs?: null; noTtl: boolean })
            );
        }

        /**
         * Properties of an IncrementResponse.
         * @deprecated Use cache.v1.IncrementResponse.$Properties instead.
         */
        interface IIncrementResponse extends cache.v1.IncrementResponse.$Properties {
        }

        /** Represents an IncrementResponse. */
        class IncrementResponse {

            /**
             * Constructs a new IncrementResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.IncrementResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** IncrementResponse value. */
            value: number;

            /** IncrementResponse version. */
            version: number;

            /** IncrementResponse ttlMs. */
            ttlMs?: (number|null)|undefined;

            /** IncrementResponse achieved. */
            achieved: number;

            /** IncrementResponse sessionToken. */
            sessionToken: Uint8Array;

            /** IncrementResponse mapVersion. */
            mapVersion: number;

            /** IncrementResponse fence. */
            fence?: (cache.v1.Fence|null)|undefined;

            /**
             * Creates a new IncrementResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns IncrementResponse instance
             */
            static create(properties: cache.v1.IncrementResponse.$Shape): cache.v1.IncrementResponse & cache.v1.IncrementResponse.$Shape;
            static create(properties?: cache.v1.IncrementResponse.$Properties): cache.v1.IncrementResponse;

            /**
             * Encodes the specified IncrementResponse message. Does not implicitly {@link cache.v1.IncrementResponse.verify|verify} messages.
             * @param message IncrementResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.IncrementResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an IncrementResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.IncrementResponse & cache.v1.IncrementResponse.$Shape} IncrementResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.IncrementResponse & cache.v1.IncrementResponse.$Shape;
        }

        namespace IncrementResponse {

            /** Properties of an IncrementResponse. */
            interface $Properties {

                /** IncrementResponse value */
                value?: (number|null)|undefined;

                /** IncrementResponse version */
                version?: (number|null)|undefined;

                /** IncrementResponse ttlMs */
                ttlMs?: (number|null)|undefined;

                /** IncrementResponse achieved */
                achieved?: (number|null)|undefined;

                /** IncrementResponse sessionToken */
                sessionToken?: (Uint8Array|null)|undefined;

                /** IncrementResponse mapVersion */
                mapVersion?: (number|null)|undefined;

                /** IncrementResponse fence */
                fence?: (cache.v1.Fence.$Properties|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an IncrementResponse. */
            type $Shape = cache.v1.IncrementResponse.$Properties;
        }

        /**
         * Properties of a FillRequest.
         * @deprecated Use cache.v1.FillRequest.$Properties instead.
         */
        interface IFillRequest extends cache.v1.FillRequest.$Properties {
        }

        /** Represents a FillRequest. */
        class FillRequest {

            /**
             * Constructs a new FillRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.FillRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** FillRequest namespace. */
            namespace: string;

            /** FillRequest key. */
            key: Uint8Array;

            /** The token of the load lease. */
            token: Uint8Array;

            /** FillRequest value. */
            value?: (Uint8Array|null)|undefined;

            /** The origin has no value. This is cached, by default for the namespace's `ttl_negative`. */
            notFound?: (boolean|null)|undefined;

            /** The load failed. The lease ends, and the next caller gets one. */
            failed?: (boolean|null)|undefined;

            /** FillRequest ttlMs. */
            ttlMs?: (number|null)|undefined;

            /** FillRequest noTtl. */
            noTtl?: (boolean|null)|undefined;

            /**
             * As in SetRequest. Unset: the namespace's `ttl_jitter_pct` but at least 10, so that values
             * loaded together do not expire together.
             */
            ttlJitterPct?: (number|null)|undefined;

            /** FillRequest tags. */
            tags: string[];

            /** FillRequest graceMs. */
            graceMs?: (number|null)|undefined;

            /** FillRequest writeConcern. */
            writeConcern: cache.v1.WriteConcern;

            /** FillRequest clientId. */
            clientId: string;

            /** FillRequest requestSeq. */
            requestSeq: number;

            /** FillRequest ackedUpTo. */
            ackedUpTo: number;

            /** FillRequest epoch. */
            epoch: number;

            /** With `failed`: the origin was never queried, so this does not count as an origin failure. */
            unused: boolean;

            /**
             * The value was built from other cached values, which the caller read fresh from their primaries
             * after it got the lease. The fill is SUPERSEDED if an invalidation of one of its tags was in
             * progress on any shard during the load.
             */
            derived: boolean;

            /** The result of the load; required. */
            loaded?: ("value"|"notFound"|"failed")|undefined;

            /** FillRequest ttl. */
            ttl?: ("ttlMs"|"noTtl")|undefined;

            /**
             * Creates a new FillRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns FillRequest instance
             */
            static create(properties: cache.v1.FillRequest.$Shape): cache.v1.FillRequest & cache.v1.FillRequest.$Shape;
            static create(properties?: cache.v1.FillRequest.$Properties): cache.v1.FillRequest;

            /**
             * Encodes the specified FillRequest message. Does not implicitly {@link cache.v1.FillRequest.verify|verify} messages.
             * @param message FillRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.FillRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a FillRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.FillRequest & cache.v1.FillRequest.$Shape} FillRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.FillRequest & cache.v1.FillRequest.$Shape;
        }

        namespace FillRequest {

            /** Properties of a FillRequest. */
            interface $Properties {

                /** FillRequest namespace */
                namespace?: (string|null)|undefined;

                /** FillRequest key */
                key?: (Uint8Array|null)|undefined;

                /** The token of the load lease. */
                token?: (Uint8Array|null)|undefined;

                /** FillRequest value */
                value?: (Uint8Array|null)|undefined;

                /** The origin has no value. This is cached, by default for the namespace's `ttl_negative`. */
                notFound?: (boolean|null)|undefined;

                /** The load failed. The lease ends, and the next caller gets one. */
                failed?: (boolean|null)|undefined;

                /** FillRequest ttlMs */
                ttlMs?: (number|null)|undefined;

                /** FillRequest noTtl */
                noTtl?: (boolean|null)|undefined;

                /**
                 * As in SetRequest. Unset: the namespace's `ttl_jitter_pct` but at least 10, so that values
                 * loaded together do not expire together.
                 */
                ttlJitterPct?: (number|null)|undefined;

                /** FillRequest tags */
                tags?: (string[]|null)|undefined;

                /** FillRequest graceMs */
                graceMs?: (number|null)|undefined;

                /** FillRequest writeConcern */
                writeConcern?: (cache.v1.WriteConcern|null)|undefined;

                /** FillRequest clientId */
                clientId?: (string|null)|undefined;

                /** FillRequest requestSeq */
                requestSeq?: (number|null)|undefined;

                /** FillRequest ackedUpTo */
                ackedUpTo?: (number|null)|undefined;

                /** FillRequest epoch */
                epoch?: (number|null)|undefined;

                /** With `failed`: the origin was never queried, so this does not count as an origin failure. */
                unused?: (boolean|null)|undefined;

                /**
                 * The value was built from other cached values, which the caller read fresh from their primaries
                 * after it got the lease. The fill is SUPERSEDED if an invalidation of one of its tags was in
                 * progress on any shard during the load.
                 */
                derived?: (boolean|null)|undefined;

                /** The result of the load; required. */
                loaded?: ("value"|"notFound"|"failed")|undefined;

                /** FillRequest ttl */
                ttl?: ("ttlMs"|"noTtl")|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Narrowed shape of a FillRequest. */
            type $Shape = {
              namespace?: string|null|undefined;
              key?: Uint8Array|null|undefined;
              token?: Uint8Array|null|undefined;
              value?: Uint8Array|null|undefined;
              notFound?: boolean|null|undefined;
              failed?: boolean|null|undefined;
              ttlMs?: number|null|undefined;
              noTtl?: boolean|null|undefined;
              ttlJitterPct?: number|null|undefined;
              tags?: string[]|null|undefined;
              graceMs?: number|null|undefined;
              writeConcern?: cache.v1.WriteConcern|null|undefined;
              clientId?: string|null|undefined;
              requestSeq?: number|null|undefined;
              ackedUpTo?: number|null|undefined;
              epoch?: number|null|undefined;
              unused?: boolean|null|undefined;
              derived?: boolean|null|undefined;
              $unknowns?: Uint8Array[];
            } & (
              ({ loaded?: undefined; value?: null; notFound?: null; failed?: null }|{ loaded?: "value"; value: Uint8Array; notFound?: null; failed?: null }|{ loaded?: "notFound"; value?: null; notFound: boolean; failed?: null }|{ loaded?: "failed"; value?: null; notFound?: null; failed: boolean })
            ) & (
              ({ ttl?: undefined; ttlMs?: null; noTtl?: null }|{ ttl?: "ttlMs"; ttlMs: number; noTtl?: null }|{ ttl?: "noTtl"; ttlMs?: null; noTtl: boolean })
            );
        }

        /**
         * Properties of a FillResponse.
         * @deprecated Use cache.v1.FillResponse.$Properties instead.
         */
        interface IFillResponse extends cache.v1.FillResponse.$Properties {
        }

        /** Represents a FillResponse. */
        class FillResponse {

            /**
             * Constructs a new FillResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.FillResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** FillResponse status. */
            status: cache.v1.FillResponse.Status;

            /** FillResponse version. */
            version: number;

            /** FillResponse achieved. */
            achieved: number;

            /** FillResponse sessionToken. */
            sessionToken: Uint8Array;

            /** FillResponse mapVersion. */
            mapVersion: number;

            /** FillResponse fence. */
            fence?: (cache.v1.Fence|null)|undefined;

            /**
             * Creates a new FillResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns FillResponse instance
             */
            static create(properties: cache.v1.FillResponse.$Shape): cache.v1.FillResponse & cache.v1.FillResponse.$Shape;
            static create(properties?: cache.v1.FillResponse.$Properties): cache.v1.FillResponse;

            /**
             * Encodes the specified FillResponse message. Does not implicitly {@link cache.v1.FillResponse.verify|verify} messages.
             * @param message FillResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.FillResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a FillResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.FillResponse & cache.v1.FillResponse.$Shape} FillResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.FillResponse & cache.v1.FillResponse.$Shape;
        }

        namespace FillResponse {

            /** Properties of a FillResponse. */
            interface $Properties {

                /** FillResponse status */
                status?: (cache.v1.FillResponse.Status|null)|undefined;

                /** FillResponse version */
                version?: (number|null)|undefined;

                /** FillResponse achieved */
                achieved?: (number|null)|undefined;

                /** FillResponse sessionToken */
                sessionToken?: (Uint8Array|null)|undefined;

                /** FillResponse mapVersion */
                mapVersion?: (number|null)|undefined;

                /** FillResponse fence */
                fence?: (cache.v1.Fence.$Properties|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a FillResponse. */
            type $Shape = cache.v1.FillResponse.$Properties;

            /** Status enum. */
            enum Status {

                /** STATUS_UNSPECIFIED value */
                STATUS_UNSPECIFIED = 0,

                /** STORED value */
                STORED = 1,

                /** The value was not stored because of an intervening write, delete or invalidation. */
                SUPERSEDED = 2,

                /** The lease was ended after a failed load. */
                ENDED = 3
            }
        }

        /**
         * Properties of a LimitRequest.
         * @deprecated Use cache.v1.LimitRequest.$Properties instead.
         */
        interface ILimitRequest extends cache.v1.LimitRequest.$Properties {
        }

        /** Represents a LimitRequest. */
        class LimitRequest {

            /**
             * Constructs a new LimitRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.LimitRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** LimitRequest namespace. */
            namespace: string;

            /** LimitRequest key. */
            key: Uint8Array;

            /** Allows at most `max` events in any window of `period_ms`. */
            max: number;

            /** LimitRequest periodMs. */
            periodMs: number;

            /** How many events this request counts as; unset = 1, 0 only reads the state. */
            cost?: (number|null)|undefined;

            /** LimitRequest epoch. */
            epoch: number;

            /** Optional, as in SetRequest. A retry of an allowed request is not counted again. */
            clientId: string;

            /** LimitRequest requestSeq. */
            requestSeq: number;

            /** LimitRequest ackedUpTo. */
            ackedUpTo: number;

            /**
             * Creates a new LimitRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns LimitRequest instance
             */
            static create(properties: cache.v1.LimitRequest.$Shape): cache.v1.LimitRequest & cache.v1.LimitRequest.$Shape;
            static create(properties?: cache.v1.LimitRequest.$Properties): cache.v1.LimitRequest;

            /**
             * Encodes the specified LimitRequest message. Does not implicitly {@link cache.v1.LimitRequest.verify|verify} messages.
             * @param message LimitRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.LimitRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a LimitRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.LimitRequest & cache.v1.LimitRequest.$Shape} LimitRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.LimitRequest & cache.v1.LimitRequest.$Shape;
        }

        namespace LimitRequest {

            /** Properties of a LimitRequest. */
            interface $Properties {

                /** LimitRequest namespace */
                namespace?: (string|null)|undefined;

                /** LimitRequest key */
                key?: (Uint8Array|null)|undefined;

                /** Allows at most `max` events in any window of `period_ms`. */
                max?: (number|null)|undefined;

                /** LimitRequest periodMs */
                periodMs?: (number|null)|undefined;

                /** How many events this request counts as; unset = 1, 0 only reads the state. */
                cost?: (number|null)|undefined;

                /** LimitRequest epoch */
                epoch?: (number|null)|undefined;

                /** Optional, as in SetRequest. A retry of an allowed request is not counted again. */
                clientId?: (string|null)|undefined;

                /** LimitRequest requestSeq */
                requestSeq?: (number|null)|undefined;

                /** LimitRequest ackedUpTo */
                ackedUpTo?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a LimitRequest. */
            type $Shape = cache.v1.LimitRequest.$Properties;
        }

        /**
         * Properties of a LimitResponse.
         * @deprecated Use cache.v1.LimitResponse.$Properties instead.
         */
        interface ILimitResponse extends cache.v1.LimitResponse.$Properties {
        }

        /** Represents a LimitResponse. */
        class LimitResponse {

            /**
             * Constructs a new LimitResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.LimitResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** LimitResponse allowed. */
            allowed: boolean;

            /** LimitResponse remaining. */
            remaining: number;

            /** Milliseconds until this event would be allowed; 0 if it was. */
            retryAfterMs: number;

            /** Milliseconds until the full quota of `max` is available again. */
            resetMs: number;

            /** LimitResponse mapVersion. */
            mapVersion: number;

            /** LimitResponse fence. */
            fence?: (cache.v1.Fence|null)|undefined;

            /**
             * Creates a new LimitResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns LimitResponse instance
             */
            static create(properties: cache.v1.LimitResponse.$Shape): cache.v1.LimitResponse & cache.v1.LimitResponse.$Shape;
            static create(properties?: cache.v1.LimitResponse.$Properties): cache.v1.LimitResponse;

            /**
             * Encodes the specified LimitResponse message. Does not implicitly {@link cache.v1.LimitResponse.verify|verify} messages.
             * @param message LimitResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.LimitResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a LimitResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.LimitResponse & cache.v1.LimitResponse.$Shape} LimitResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.LimitResponse & cache.v1.LimitResponse.$Shape;
        }

        namespace LimitResponse {

            /** Properties of a LimitResponse. */
            interface $Properties {

                /** LimitResponse allowed */
                allowed?: (boolean|null)|undefined;

                /** LimitResponse remaining */
                remaining?: (number|null)|undefined;

                /** Milliseconds until this event would be allowed; 0 if it was. */
                retryAfterMs?: (number|null)|undefined;

                /** Milliseconds until the full quota of `max` is available again. */
                resetMs?: (number|null)|undefined;

                /** LimitResponse mapVersion */
                mapVersion?: (number|null)|undefined;

                /** LimitResponse fence */
                fence?: (cache.v1.Fence.$Properties|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a LimitResponse. */
            type $Shape = cache.v1.LimitResponse.$Properties;
        }

        /**
         * Properties of a LockRequest.
         * @deprecated Use cache.v1.LockRequest.$Properties instead.
         */
        interface ILockRequest extends cache.v1.LockRequest.$Properties {
        }

        /** Represents a LockRequest. */
        class LockRequest {

            /**
             * Constructs a new LockRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.LockRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** LockRequest namespace. */
            namespace: string;

            /** LockRequest key. */
            key: Uint8Array;

            /** A random id of one caller, 1 to 64 characters. It makes repeated requests idempotent. */
            owner: string;

            /** LockRequest want. */
            want: cache.v1.LockRequest.Want;

            /**
             * Milliseconds for which the lock is held unless it is renewed. With LEAVE, any value but 0
             * retires `owner` for 5 seconds, so that a delayed TAKE cannot acquire the lock again.
             */
            ttlMs: number;

            /** With TAKE: how long a waiter keeps its place in the queue without polling; 0 = do not queue. */
            placeMs: number;

            /** LockRequest epoch. */
            epoch: number;

            /**
             * With TAKE by a queued caller: blocks for up to this many milliseconds, until it is the caller's
             * turn or its place needs renewal. Follow it with a TAKE without `wait_ms`, which does either.
             */
            waitMs: number;

            /**
             * Creates a new LockRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns LockRequest instance
             */
            static create(properties: cache.v1.LockRequest.$Shape): cache.v1.LockRequest & cache.v1.LockRequest.$Shape;
            static create(properties?: cache.v1.LockRequest.$Properties): cache.v1.LockRequest;

            /**
             * Encodes the specified LockRequest message. Does not implicitly {@link cache.v1.LockRequest.verify|verify} messages.
             * @param message LockRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.LockRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a LockRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.LockRequest & cache.v1.LockRequest.$Shape} LockRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.LockRequest & cache.v1.LockRequest.$Shape;
        }

        namespace LockRequest {

            /** Properties of a LockRequest. */
            interface $Properties {

                /** LockRequest namespace */
                namespace?: (string|null)|undefined;

                /** LockRequest key */
                key?: (Uint8Array|null)|undefined;

                /** A random id of one caller, 1 to 64 characters. It makes repeated requests idempotent. */
                owner?: (string|null)|undefined;

                /** LockRequest want */
                want?: (cache.v1.LockRequest.Want|null)|undefined;

                /**
                 * Milliseconds for which the lock is held unless it is renewed. With LEAVE, any value but 0
                 * retires `owner` for 5 seconds, so that a delayed TAKE cannot acquire the lock again.
                 */
                ttlMs?: (number|null)|undefined;

                /** With TAKE: how long a waiter keeps its place in the queue without polling; 0 = do not queue. */
                placeMs?: (number|null)|undefined;

                /** LockRequest epoch */
                epoch?: (number|null)|undefined;

                /**
                 * With TAKE by a queued caller: blocks for up to this many milliseconds, until it is the caller's
                 * turn or its place needs renewal. Follow it with a TAKE without `wait_ms`, which does either.
                 */
                waitMs?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a LockRequest. */
            type $Shape = cache.v1.LockRequest.$Properties;

            /** Want enum. */
            enum Want {

                /** Acquires the lock if no caller is ahead. Repeat while `fence_token` is 0. */
                TAKE = 0,

                /** Extends the lock by `ttl_ms`, if the caller still holds it. */
                RENEW = 1,

                /** Releases the lock, or leaves the queue. */
                LEAVE = 2
            }
        }

        /**
         * Properties of a LockResponse.
         * @deprecated Use cache.v1.LockResponse.$Properties instead.
         */
        interface ILockResponse extends cache.v1.LockResponse.$Properties {
        }

        /** Represents a LockResponse. */
        class LockResponse {

            /**
             * Constructs a new LockResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.LockResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** The fencing token, greater than that of every earlier holder; 0 = the lock is not held. */
            fenceToken: number;

            /** The number of callers ahead in the queue, including the holder. */
            ahead: number;

            /** Milliseconds until the current holder's lock expires. */
            heldMs: number;

            /** LockResponse mapVersion. */
            mapVersion: number;

            /** LockResponse fence. */
            fence?: (cache.v1.Fence|null)|undefined;

            /**
             * Creates a new LockResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns LockResponse instance
             */
            static create(properties: cache.v1.LockResponse.$Shape): cache.v1.LockResponse & cache.v1.LockResponse.$Shape;
            static create(properties?: cache.v1.LockResponse.$Properties): cache.v1.LockResponse;

            /**
             * Encodes the specified LockResponse message. Does not implicitly {@link cache.v1.LockResponse.verify|verify} messages.
             * @param message LockResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.LockResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a LockResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.LockResponse & cache.v1.LockResponse.$Shape} LockResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.LockResponse & cache.v1.LockResponse.$Shape;
        }

        namespace LockResponse {

            /** Properties of a LockResponse. */
            interface $Properties {

                /** The fencing token, greater than that of every earlier holder; 0 = the lock is not held. */
                fenceToken?: (number|null)|undefined;

                /** The number of callers ahead in the queue, including the holder. */
                ahead?: (number|null)|undefined;

                /** Milliseconds until the current holder's lock expires. */
                heldMs?: (number|null)|undefined;

                /** LockResponse mapVersion */
                mapVersion?: (number|null)|undefined;

                /** LockResponse fence */
                fence?: (cache.v1.Fence.$Properties|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a LockResponse. */
            type $Shape = cache.v1.LockResponse.$Properties;
        }

        /**
         * Properties of a BatchItem.
         * @deprecated Use cache.v1.BatchItem.$Properties instead.
         */
        interface IBatchItem extends cache.v1.BatchItem.$Properties {
        }

        /** Represents a BatchItem. */
        class BatchItem {

            /**
             * Constructs a new BatchItem.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.BatchItem.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** BatchItem get. */
            get?: (cache.v1.GetRequest|null)|undefined;

            /** BatchItem set. */
            set?: (cache.v1.SetRequest|null)|undefined;

            /** BatchItem delete. */
            delete?: (cache.v1.DeleteRequest|null)|undefined;

            /** BatchItem touch. */
            touch?: (cache.v1.TouchRequest|null)|undefined;

            /** BatchItem increment. */
            increment?: (cache.v1.IncrementRequest|null)|undefined;

            /** BatchItem fill. */
            fill?: (cache.v1.FillRequest|null)|undefined;

            /** BatchItem limit. */
            limit?: (cache.v1.LimitRequest|null)|undefined;

            /** BatchItem lock. */
            lock?: (cache.v1.LockRequest|null)|undefined;

            /** BatchItem operation. */
            operation?: ("get"|"set"|"delete"|"touch"|"increment"|"fill"|"limit"|"lock")|undefined;

            /**
             * Creates a new BatchItem instance using the specified properties.
             * @param [properties] Properties to set
             * @returns BatchItem instance
             */
            static create(properties: cache.v1.BatchItem.$Shape): cache.v1.BatchItem & cache.v1.BatchItem.$Shape;
            static create(properties?: cache.v1.BatchItem.$Properties): cache.v1.BatchItem;

            /**
             * Encodes the specified BatchItem message. Does not implicitly {@link cache.v1.BatchItem.verify|verify} messages.
             * @param message BatchItem message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.BatchItem.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a BatchItem message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.BatchItem & cache.v1.BatchItem.$Shape} BatchItem
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.BatchItem & cache.v1.BatchItem.$Shape;
        }

        namespace BatchItem {

            /** Properties of a BatchItem. */
            interface $Properties {

                /** BatchItem get */
                get?: (cache.v1.GetRequest.$Properties|null)|undefined;

                /** BatchItem set */
                set?: (cache.v1.SetRequest.$Properties|null)|undefined;

                /** BatchItem delete */
                "delete"?: (cache.v1.DeleteRequest.$Properties|null);

                /** BatchItem touch */
                touch?: (cache.v1.TouchRequest.$Properties|null)|undefined;

                /** BatchItem increment */
                increment?: (cache.v1.IncrementRequest.$Properties|null)|undefined;

                /** BatchItem fill */
                fill?: (cache.v1.FillRequest.$Properties|null)|undefined;

                /** BatchItem limit */
                limit?: (cache.v1.LimitRequest.$Properties|null)|undefined;

                /** BatchItem lock */
                lock?: (cache.v1.LockRequest.$Properties|null)|undefined;

                /** BatchItem operation */
                operation?: ("get"|"set"|"delete"|"touch"|"increment"|"fill"|"limit"|"lock")|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Narrowed shape of a BatchItem. */
            type $Shape = {
              get?: cache.v1.GetRequest.$Shape|null|undefined;
              set?: cache.v1.SetRequest.$Shape|null|undefined;
              "delete"?: cache.v1.DeleteRequest.$Shape|null;
              touch?: cache.v1.TouchRequest.$Shape|null|undefined;
              increment?: cache.v1.IncrementRequest.$Shape|null|undefined;
              fill?: cache.v1.FillRequest.$Shape|null|undefined;
              limit?: cache.v1.LimitRequest.$Shape|null|undefined;
              lock?: cache.v1.LockRequest.$Shape|null|undefined;
              $unknowns?: Uint8Array[];
            } & (
              ({ operation?: undefined; get?: null; set?: null; "delete"?: null; touch?: null; increment?: null; fill?: null; limit?: null; lock?: null }|{ operation?: "get"; get: cache.v1.GetRequest.$Shape; set?: null; "delete"?: null; touch?: null; increment?: null; fill?: null; limit?: null; lock?: null }|{ operation?: "set"; get?: null; set: cache.v1.SetRequest.$Shape; "delete"?: null; touch?: null; increment?: null; fill?: null; limit?: null; lock?: null }|{ operation?: "delete"; get?: null; set?: null; "delete": cache.v1.DeleteRequest.$Shape; touch?: null; increment?: null; fill?: null; limit?: null; lock?: null }|{ operation?: "touch"; get?: null; set?: null; "delete"?: null; touch: cache.v1.TouchRequest.$Shape; increment?: null; fill?: null; limit?: null; lock?: null }|{ operation?: "increment"; get?: null; set?: null; "delete"?: null; touch?: null; increment: cache.v1.IncrementRequest.$Shape; fill?: null; limit?: null; lock?: null }|{ operation?: "fill"; get?: null; set?: null; "delete"?: null; touch?: null; increment?: null; fill: cache.v1.FillRequest.$Shape; limit?: null; lock?: null }|{ operation?: "limit"; get?: null; set?: null; "delete"?: null; touch?: null; increment?: null; fill?: null; limit: cache.v1.LimitRequest.$Shape; lock?: null }|{ operation?: "lock"; get?: null; set?: null; "delete"?: null; touch?: null; increment?: null; fill?: null; limit?: null; lock: cache.v1.LockRequest.$Shape })
            );
        }

        /**
         * Properties of a BatchRequest.
         * @deprecated Use cache.v1.BatchRequest.$Properties instead.
         */
        interface IBatchRequest extends cache.v1.BatchRequest.$Properties {
        }

        /** Represents a BatchRequest. */
        class BatchRequest {

            /**
             * Constructs a new BatchRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.BatchRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** 1 to 4096 operations. */
            items: cache.v1.BatchItem[];

            /**
             * Creates a new BatchRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns BatchRequest instance
             */
            static create(properties: cache.v1.BatchRequest.$Shape): cache.v1.BatchRequest & cache.v1.BatchRequest.$Shape;
            static create(properties?: cache.v1.BatchRequest.$Properties): cache.v1.BatchRequest;

            /**
             * Encodes the specified BatchRequest message. Does not implicitly {@link cache.v1.BatchRequest.verify|verify} messages.
             * @param message BatchRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.BatchRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a BatchRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.BatchRequest & cache.v1.BatchRequest.$Shape} BatchRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.BatchRequest & cache.v1.BatchRequest.$Shape;
        }

        namespace BatchRequest {

            /** Properties of a BatchRequest. */
            interface $Properties {

                /** 1 to 4096 operations. */
                items?: (cache.v1.BatchItem.$Properties[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a BatchRequest. */
            type $Shape = {
              items?: cache.v1.BatchItem.$Shape[]|null|undefined;
              $unknowns?: Uint8Array[];
            };
        }

        /**
         * Properties of a BatchResult.
         * @deprecated Use cache.v1.BatchResult.$Properties instead.
         */
        interface IBatchResult extends cache.v1.BatchResult.$Properties {
        }

        /** Represents a BatchResult. */
        class BatchResult {

            /**
             * Constructs a new BatchResult.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.BatchResult.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** BatchResult get. */
            get?: (cache.v1.GetResponse|null)|undefined;

            /** BatchResult set. */
            set?: (cache.v1.SetResponse|null)|undefined;

            /** BatchResult delete. */
            delete?: (cache.v1.DeleteResponse|null)|undefined;

            /** BatchResult touch. */
            touch?: (cache.v1.TouchResponse|null)|undefined;

            /** BatchResult increment. */
            increment?: (cache.v1.IncrementResponse|null)|undefined;

            /** The operation failed or its outcome is unknown. The other operations are not affected. */
            error?: (cache.v1.Error|null)|undefined;

            /** BatchResult fill. */
            fill?: (cache.v1.FillResponse|null)|undefined;

            /** BatchResult limit. */
            limit?: (cache.v1.LimitResponse|null)|undefined;

            /** BatchResult lock. */
            lock?: (cache.v1.LockResponse|null)|undefined;

            /** BatchResult result. */
            result?: ("get"|"set"|"delete"|"touch"|"increment"|"error"|"fill"|"limit"|"lock")|undefined;

            /**
             * Creates a new BatchResult instance using the specified properties.
             * @param [properties] Properties to set
             * @returns BatchResult instance
             */
            static create(properties: cache.v1.BatchResult.$Shape): cache.v1.BatchResult & cache.v1.BatchResult.$Shape;
            static create(properties?: cache.v1.BatchResult.$Properties): cache.v1.BatchResult;

            /**
             * Encodes the specified BatchResult message. Does not implicitly {@link cache.v1.BatchResult.verify|verify} messages.
             * @param message BatchResult message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.BatchResult.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a BatchResult message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.BatchResult & cache.v1.BatchResult.$Shape} BatchResult
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.BatchResult & cache.v1.BatchResult.$Shape;
        }

        namespace BatchResult {

            /** Properties of a BatchResult. */
            interface $Properties {

                /** BatchResult get */
                get?: (cache.v1.GetResponse.$Properties|null)|undefined;

                /** BatchResult set */
                set?: (cache.v1.SetResponse.$Properties|null)|undefined;

                /** BatchResult delete */
                "delete"?: (cache.v1.DeleteResponse.$Properties|null);

                /** BatchResult touch */
                touch?: (cache.v1.TouchResponse.$Properties|null)|undefined;

                /** BatchResult increment */
                increment?: (cache.v1.IncrementResponse.$Properties|null)|undefined;

                /** The operation failed or its outcome is unknown. The other operations are not affected. */
                error?: (cache.v1.Error.$Properties|null)|undefined;

                /** BatchResult fill */
                fill?: (cache.v1.FillResponse.$Properties|null)|undefined;

                /** BatchResult limit */
                limit?: (cache.v1.LimitResponse.$Properties|null)|undefined;

                /** BatchResult lock */
                lock?: (cache.v1.LockResponse.$Properties|null)|undefined;

                /** BatchResult result */
                result?: ("get"|"set"|"delete"|"touch"|"increment"|"error"|"fill"|"limit"|"lock")|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Narrowed shape of a BatchResult. */
            type $Shape = {
              get?: cache.v1.GetResponse.$Shape|null|undefined;
              set?: cache.v1.SetResponse.$Shape|null|undefined;
              "delete"?: cache.v1.DeleteResponse.$Shape|null;
              touch?: cache.v1.TouchResponse.$Shape|null|undefined;
              increment?: cache.v1.IncrementResponse.$Shape|null|undefined;
              error?: cache.v1.Error.$Shape|null|undefined;
              fill?: cache.v1.FillResponse.$Shape|null|undefined;
              limit?: cache.v1.LimitResponse.$Shape|null|undefined;
              lock?: cache.v1.LockResponse.$Shape|null|undefined;
              $unknowns?: Uint8Array[];
            } & (
              ({ result?: undefined; get?: null; set?: null; "delete"?: null; touch?: null; increment?: null; error?: null; fill?: null; limit?: null; lock?: null }|{ result?: "get"; get: cache.v1.GetResponse.$Shape; set?: null; "delete"?: null; touch?: null; increment?: null; error?: null; fill?: null; limit?: null; lock?: null }|{ result?: "set"; get?: null; set: cache.v1.SetResponse.$Shape; "delete"?: null; touch?: null; increment?: null; error?: null; fill?: null; limit?: null; lock?: null }|{ result?: "delete"; get?: null; set?: null; "delete": cache.v1.DeleteResponse.$Shape; touch?: null; increment?: null; error?: null; fill?: null; limit?: null; lock?: null }|{ result?: "touch"; get?: null; set?: null; "delete"?: null; touch: cache.v1.TouchResponse.$Shape; increment?: null; error?: null; fill?: null; limit?: null; lock?: null }|{ result?: "increment"; get?: null; set?: null; "delete"?: null; touch?: null; increment: cache.v1.IncrementResponse.$Shape; error?: null; fill?: null; limit?: null; lock?: null }|{ result?: "error"; get?: null; set?: null; "delete"?: null; touch?: null; increment?: null; error: cache.v1.Error.$Shape; fill?: null; limit?: null; lock?: null }|{ result?: "fill"; get?: null; set?: null; "delete"?: null; touch?: null; increment?: null; error?: null; fill: cache.v1.FillResponse.$Shape; limit?: null; lock?: null }|{ result?: "limit"; get?: null; set?: null; "delete"?: null; touch?: null; increment?: null; error?: null; fill?: null; limit: cache.v1.LimitResponse.$Shape; lock?: null }|{ result?: "lock"; get?: null; set?: null; "delete"?: null; touch?: null; increment?: null; error?: null; fill?: null; limit?: null; lock: cache.v1.LockResponse.$Shape })
            );
        }

        /**
         * Properties of a BatchResponse.
         * @deprecated Use cache.v1.BatchResponse.$Properties instead.
         */
        interface IBatchResponse extends cache.v1.BatchResponse.$Properties {
        }

        /** Represents a BatchResponse. */
        class BatchResponse {

            /**
             * Constructs a new BatchResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.BatchResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** One result per item, in request order. */
            results: cache.v1.BatchResult[];

            /** BatchResponse mapVersion. */
            mapVersion: number;

            /**
             * Creates a new BatchResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns BatchResponse instance
             */
            static create(properties: cache.v1.BatchResponse.$Shape): cache.v1.BatchResponse & cache.v1.BatchResponse.$Shape;
            static create(properties?: cache.v1.BatchResponse.$Properties): cache.v1.BatchResponse;

            /**
             * Encodes the specified BatchResponse message. Does not implicitly {@link cache.v1.BatchResponse.verify|verify} messages.
             * @param message BatchResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.BatchResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a BatchResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.BatchResponse & cache.v1.BatchResponse.$Shape} BatchResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.BatchResponse & cache.v1.BatchResponse.$Shape;
        }

        namespace BatchResponse {

            /** Properties of a BatchResponse. */
            interface $Properties {

                /** One result per item, in request order. */
                results?: (cache.v1.BatchResult.$Properties[]|null)|undefined;

                /** BatchResponse mapVersion */
                mapVersion?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a BatchResponse. */
            type $Shape = {
              results?: cache.v1.BatchResult.$Shape[]|null|undefined;
              mapVersion?: number|null|undefined;
              $unknowns?: Uint8Array[];
            };
        }

        /**
         * Properties of a SessionOperation.
         * @deprecated Use cache.v1.SessionOperation.$Properties instead.
         */
        interface ISessionOperation extends cache.v1.SessionOperation.$Properties {
        }

        /**
         * One operation on a Session stream. The client chooses `tag`, and must not reuse it before the
         * response. A message without an operation fails immediately with INVALID_ARGUMENT, which clients
         * can use as a liveness probe.
         */
        class SessionOperation {

            /**
             * Constructs a new SessionOperation.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.SessionOperation.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SessionOperation tag. */
            tag: number;

            /** The timeout in milliseconds; 0 = the node's default. */
            deadlineMs: number;

            /** SessionOperation get. */
            get?: (cache.v1.GetRequest|null)|undefined;

            /** SessionOperation set. */
            set?: (cache.v1.SetRequest|null)|undefined;

            /** SessionOperation delete. */
            delete?: (cache.v1.DeleteRequest|null)|undefined;

            /** SessionOperation touch. */
            touch?: (cache.v1.TouchRequest|null)|undefined;

            /** SessionOperation increment. */
            increment?: (cache.v1.IncrementRequest|null)|undefined;

            /** SessionOperation fill. */
            fill?: (cache.v1.FillRequest|null)|undefined;

            /**
             * Cancels the operation with this tag, which then responds immediately if it has not yet. A
             * cancelled write may have been applied. The cancellation itself has no response.
             */
            cancel?: (number|null)|undefined;

            /** SessionOperation limit. */
            limit?: (cache.v1.LimitRequest|null)|undefined;

            /** SessionOperation lock. */
            lock?: (cache.v1.LockRequest|null)|undefined;

            /** SessionOperation invalidate. */
            invalidate?: (cache.v1.InvalidateRequest|null)|undefined;

            /**
             * The caller's sampled trace, for the node's log: a 16-byte trace id and an 8-byte span id. Unary
             * calls use the W3C Trace Context header `traceparent` instead.
             */
            trace: Uint8Array;

            /** SessionOperation operation. */
            operation?: ("get"|"set"|"delete"|"touch"|"increment"|"fill"|"cancel"|"limit"|"lock"|"invalidate")|undefined;

            /**
             * Creates a new SessionOperation instance using the specified properties.
             * @param [properties] Properties to set
             * @returns SessionOperation instance
             */
            static create(properties: cache.v1.SessionOperation.$Shape): cache.v1.SessionOperation & cache.v1.SessionOperation.$Shape;
            static create(properties?: cache.v1.SessionOperation.$Properties): cache.v1.SessionOperation;

            /**
             * Encodes the specified SessionOperation message. Does not implicitly {@link cache.v1.SessionOperation.verify|verify} messages.
             * @param message SessionOperation message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.SessionOperation.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SessionOperation message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.SessionOperation & cache.v1.SessionOperation.$Shape} SessionOperation
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.SessionOperation & cache.v1.SessionOperation.$Shape;
        }

        namespace SessionOperation {

            /** Properties of a SessionOperation. */
            interface $Properties {

                /** SessionOperation tag */
                tag?: (number|null)|undefined;

                /** The timeout in milliseconds; 0 = the node's default. */
                deadlineMs?: (number|null)|undefined;

                /** SessionOperation get */
                get?: (cache.v1.GetRequest.$Properties|null)|undefined;

                /** SessionOperation set */
                set?: (cache.v1.SetRequest.$Properties|null)|undefined;

                /** SessionOperation delete */
                "delete"?: (cache.v1.DeleteRequest.$Properties|null);

                /** SessionOperation touch */
                touch?: (cache.v1.TouchRequest.$Properties|null)|undefined;

                /** SessionOperation increment */
                increment?: (cache.v1.IncrementRequest.$Properties|null)|undefined;

                /** SessionOperation fill */
                fill?: (cache.v1.FillRequest.$Properties|null)|undefined;

                /**
                 * Cancels the operation with this tag, which then responds immediately if it has not yet. A
                 * cancelled write may have been applied. The cancellation itself has no response.
                 */
                cancel?: (number|null)|undefined;

                /** SessionOperation limit */
                limit?: (cache.v1.LimitRequest.$Properties|null)|undefined;

                /** SessionOperation lock */
                lock?: (cache.v1.LockRequest.$Properties|null)|undefined;

                /** SessionOperation invalidate */
                invalidate?: (cache.v1.InvalidateRequest.$Properties|null)|undefined;

                /**
                 * The caller's sampled trace, for the node's log: a 16-byte trace id and an 8-byte span id. Unary
                 * calls use the W3C Trace Context header `traceparent` instead.
                 */
                trace?: (Uint8Array|null)|undefined;

                /** SessionOperation operation */
                operation?: ("get"|"set"|"delete"|"touch"|"increment"|"fill"|"cancel"|"limit"|"lock"|"invalidate")|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Narrowed shape of a SessionOperation. */
            type $Shape = {
              tag?: number|null|undefined;
              deadlineMs?: number|null|undefined;
              get?: cache.v1.GetRequest.$Shape|null|undefined;
              set?: cache.v1.SetRequest.$Shape|null|undefined;
              "delete"?: cache.v1.DeleteRequest.$Shape|null;
              touch?: cache.v1.TouchRequest.$Shape|null|undefined;
              increment?: cache.v1.IncrementRequest.$Shape|null|undefined;
              fill?: cache.v1.FillRequest.$Shape|null|undefined;
              cancel?: number|null|undefined;
              limit?: cache.v1.LimitRequest.$Shape|null|undefined;
              lock?: cache.v1.LockRequest.$Shape|null|undefined;
              invalidate?: cache.v1.InvalidateRequest.$Shape|null|undefined;
              trace?: Uint8Array|null|undefined;
              $unknowns?: Uint8Array[];
            } & (
              ({ operation?: undefined; get?: null; set?: null; "delete"?: null; touch?: null; increment?: null; fill?: null; cancel?: null; limit?: null; lock?: null; invalidate?: null }|{ operation?: "get"; get: cache.v1.GetRequest.$Shape; set?: null; "delete"?: null; touch?: null; increment?: null; fill?: null; cancel?: null; limit?: null; lock?: null; invalidate?: null }|{ operation?: "set"; get?: null; set: cache.v1.SetRequest.$Shape; "delete"?: null; touch?: null; increment?: null; fill?: null; cancel?: null; limit?: null; lock?: null; invalidate?: null }|{ operation?: "delete"; get?: null; set?: null; "delete": cache.v1.DeleteRequest.$Shape; touch?: null; increment?: null; fill?: null; cancel?: null; limit?: null; lock?: null; invalidate?: null }|{ operation?: "touch"; get?: null; set?: null; "delete"?: null; touch: cache.v1.TouchRequest.$Shape; increment?: null; fill?: null; cancel?: null; limit?: null; lock?: null; invalidate?: null }|{ operation?: "increment"; get?: null; set?: null; "delete"?: null; touch?: null; increment: cache.v1.IncrementRequest.$Shape; fill?: null; cancel?: null; limit?: null; lock?: null; invalidate?: null }|{ operation?: "fill"; get?: null; set?: null; "delete"?: null; touch?: null; increment?: null; fill: cache.v1.FillRequest.$Shape; cancel?: null; limit?: null; lock?: null; invalidate?: null }|{ operation?: "cancel"; get?: null; set?: null; "delete"?: null; touch?: null; increment?: null; fill?: null; cancel: number; limit?: null; lock?: null; invalidate?: null }|{ operation?: "limit"; get?: null; set?: null; "delete"?: null; touch?: null; increment?: null; fill?: null; cancel?: null; limit: cache.v1.LimitRequest.$Shape; lock?: null; invalidate?: null }|{ operation?: "lock"; get?: null; set?: null; "delete"?: null; touch?: null; increment?: null; fill?: null; cancel?: null; limit?: null; lock: cache.v1.LockRequest.$Shape; invalidate?: null }|{ operation?: "invalidate"; get?: null; set?: null; "delete"?: null; touch?: null; increment?: null; fill?: null; cancel?: null; limit?: null; lock?: null; invalidate: cache.v1.InvalidateRequest.$Shape })
            );
        }

        /**
         * Properties of a SessionRequest.
         * @deprecated Use cache.v1.SessionRequest.$Properties instead.
         */
        interface ISessionRequest extends cache.v1.SessionRequest.$Properties {
        }

        /**
         * Any number of operations, in any order. Each gets its own result as soon as possible, so a slow
         * operation does not delay the others.
         */
        class SessionRequest {

            /**
             * Constructs a new SessionRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.SessionRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SessionRequest operations. */
            operations: cache.v1.SessionOperation[];

            /** In the first request: whether the client accepts hot key hints; see GetResponse.hot_ms. */
            takesHints: boolean;

            /** Near cache hits on hot keys since the last report. Send about once per second. */
            nearReads: cache.v1.NearReads[];

            /**
             * For the node's health report: how long the oldest operation in the client's own queue has
             * waited for this node, and whether the client has rejected any since its last report.
             */
            queuedMs: number;

            /** SessionRequest hasShed. */
            hasShed: boolean;

            /**
             * Creates a new SessionRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns SessionRequest instance
             */
            static create(properties: cache.v1.SessionRequest.$Shape): cache.v1.SessionRequest & cache.v1.SessionRequest.$Shape;
            static create(properties?: cache.v1.SessionRequest.$Properties): cache.v1.SessionRequest;

            /**
             * Encodes the specified SessionRequest message. Does not implicitly {@link cache.v1.SessionRequest.verify|verify} messages.
             * @param message SessionRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.SessionRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SessionRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.SessionRequest & cache.v1.SessionRequest.$Shape} SessionRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.SessionRequest & cache.v1.SessionRequest.$Shape;
        }

        namespace SessionRequest {

            /** Properties of a SessionRequest. */
            interface $Properties {

                /** SessionRequest operations */
                operations?: (cache.v1.SessionOperation.$Properties[]|null)|undefined;

                /** In the first request: whether the client accepts hot key hints; see GetResponse.hot_ms. */
                takesHints?: (boolean|null)|undefined;

                /** Near cache hits on hot keys since the last report. Send about once per second. */
                nearReads?: (cache.v1.NearReads.$Properties[]|null)|undefined;

                /**
                 * For the node's health report: how long the oldest operation in the client's own queue has
                 * waited for this node, and whether the client has rejected any since its last report.
                 */
                queuedMs?: (number|null)|undefined;

                /** SessionRequest hasShed */
                hasShed?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a SessionRequest. */
            type $Shape = {
              operations?: cache.v1.SessionOperation.$Shape[]|null|undefined;
              takesHints?: boolean|null|undefined;
              nearReads?: cache.v1.NearReads.$Shape[]|null|undefined;
              queuedMs?: number|null|undefined;
              hasShed?: boolean|null|undefined;
              $unknowns?: Uint8Array[];
            };
        }

        /**
         * Properties of a NearReads.
         * @deprecated Use cache.v1.NearReads.$Properties instead.
         */
        interface INearReads extends cache.v1.NearReads.$Properties {
        }

        /** Reads of one key that a near cache served. Without these reports, the key would appear cold. */
        class NearReads {

            /**
             * Constructs a new NearReads.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.NearReads.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** NearReads namespace. */
            namespace: string;

            /** NearReads key. */
            key: Uint8Array;

            /** NearReads reads. */
            reads: number;

            /**
             * Creates a new NearReads instance using the specified properties.
             * @param [properties] Properties to set
             * @returns NearReads instance
             */
            static create(properties: cache.v1.NearReads.$Shape): cache.v1.NearReads & cache.v1.NearReads.$Shape;
            static create(properties?: cache.v1.NearReads.$Properties): cache.v1.NearReads;

            /**
             * Encodes the specified NearReads message. Does not implicitly {@link cache.v1.NearReads.verify|verify} messages.
             * @param message NearReads message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.NearReads.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a NearReads message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.NearReads & cache.v1.NearReads.$Shape} NearReads
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.NearReads & cache.v1.NearReads.$Shape;
        }

        namespace NearReads {

            /** Properties of a NearReads. */
            interface $Properties {

                /** NearReads namespace */
                namespace?: (string|null)|undefined;

                /** NearReads key */
                key?: (Uint8Array|null)|undefined;

                /** NearReads reads */
                reads?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a NearReads. */
            type $Shape = cache.v1.NearReads.$Properties;
        }

        /**
         * Properties of a SessionResult.
         * @deprecated Use cache.v1.SessionResult.$Properties instead.
         */
        interface ISessionResult extends cache.v1.SessionResult.$Properties {
        }

        /**
         * The result of one operation. It may omit `map_version`, which SessionResponse has, and also
         * `served_by` and `fence` if this node served it as primary at the request's epoch.
         */
        class SessionResult {

            /**
             * Constructs a new SessionResult.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.SessionResult.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SessionResult tag. */
            tag: number;

            /** SessionResult get. */
            get?: (cache.v1.GetResponse|null)|undefined;

            /** SessionResult set. */
            set?: (cache.v1.SetResponse|null)|undefined;

            /** SessionResult delete. */
            delete?: (cache.v1.DeleteResponse|null)|undefined;

            /** SessionResult touch. */
            touch?: (cache.v1.TouchResponse|null)|undefined;

            /** SessionResult increment. */
            increment?: (cache.v1.IncrementResponse|null)|undefined;

            /** SessionResult fill. */
            fill?: (cache.v1.FillResponse|null)|undefined;

            /** SessionResult error. */
            error?: (cache.v1.Error|null)|undefined;

            /** SessionResult limit. */
            limit?: (cache.v1.LimitResponse|null)|undefined;

            /** SessionResult lock. */
            lock?: (cache.v1.LockResponse|null)|undefined;

            /** SessionResult invalidate. */
            invalidate?: (cache.v1.InvalidateResponse|null)|undefined;

            /** SessionResult result. */
            result?: ("get"|"set"|"delete"|"touch"|"increment"|"fill"|"error"|"limit"|"lock"|"invalidate")|undefined;

            /**
             * Creates a new SessionResult instance using the specified properties.
             * @param [properties] Properties to set
             * @returns SessionResult instance
             */
            static create(properties: cache.v1.SessionResult.$Shape): cache.v1.SessionResult & cache.v1.SessionResult.$Shape;
            static create(properties?: cache.v1.SessionResult.$Properties): cache.v1.SessionResult;

            /**
             * Encodes the specified SessionResult message. Does not implicitly {@link cache.v1.SessionResult.verify|verify} messages.
             * @param message SessionResult message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.SessionResult.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SessionResult message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.SessionResult & cache.v1.SessionResult.$Shape} SessionResult
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.SessionResult & cache.v1.SessionResult.$Shape;
        }

        namespace SessionResult {

            /** Properties of a SessionResult. */
            interface $Properties {

                /** SessionResult tag */
                tag?: (number|null)|undefined;

                /** SessionResult get */
                get?: (cache.v1.GetResponse.$Properties|null)|undefined;

                /** SessionResult set */
                set?: (cache.v1.SetResponse.$Properties|null)|undefined;

                /** SessionResult delete */
                "delete"?: (cache.v1.DeleteResponse.$Properties|null);

                /** SessionResult touch */
                touch?: (cache.v1.TouchResponse.$Properties|null)|undefined;

                /** SessionResult increment */
                increment?: (cache.v1.IncrementResponse.$Properties|null)|undefined;

                /** SessionResult fill */
                fill?: (cache.v1.FillResponse.$Properties|null)|undefined;

                /** SessionResult error */
                error?: (cache.v1.Error.$Properties|null)|undefined;

                /** SessionResult limit */
                limit?: (cache.v1.LimitResponse.$Properties|null)|undefined;

                /** SessionResult lock */
                lock?: (cache.v1.LockResponse.$Properties|null)|undefined;

                /** SessionResult invalidate */
                invalidate?: (cache.v1.InvalidateResponse.$Properties|null)|undefined;

                /** SessionResult result */
                result?: ("get"|"set"|"delete"|"touch"|"increment"|"fill"|"error"|"limit"|"lock"|"invalidate")|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Narrowed shape of a SessionResult. */
            type $Shape = {
              tag?: number|null|undefined;
              get?: cache.v1.GetResponse.$Shape|null|undefined;
              set?: cache.v1.SetResponse.$Shape|null|undefined;
              "delete"?: cache.v1.DeleteResponse.$Shape|null;
              touch?: cache.v1.TouchResponse.$Shape|null|undefined;
              increment?: cache.v1.IncrementResponse.$Shape|null|undefined;
              fill?: cache.v1.FillResponse.$Shape|null|undefined;
              error?: cache.v1.Error.$Shape|null|undefined;
              limit?: cache.v1.LimitResponse.$Shape|null|undefined;
              lock?: cache.v1.LockResponse.$Shape|null|undefined;
              invalidate?: cache.v1.InvalidateResponse.$Shape|null|undefined;
              $unknowns?: Uint8Array[];
            } & (
              ({ result?: undefined; get?: null; set?: null; "delete"?: null; touch?: null; increment?: null; fill?: null; error?: null; limit?: null; lock?: null; invalidate?: null }|{ result?: "get"; get: cache.v1.GetResponse.$Shape; set?: null; "delete"?: null; touch?: null; increment?: null; fill?: null; error?: null; limit?: null; lock?: null; invalidate?: null }|{ result?: "set"; get?: null; set: cache.v1.SetResponse.$Shape; "delete"?: null; touch?: null; increment?: null; fill?: null; error?: null; limit?: null; lock?: null; invalidate?: null }|{ result?: "delete"; get?: null; set?: null; "delete": cache.v1.DeleteResponse.$Shape; touch?: null; increment?: null; fill?: null; error?: null; limit?: null; lock?: null; invalidate?: null }|{ result?: "touch"; get?: null; set?: null; "delete"?: null; touch: cache.v1.TouchResponse.$Shape; increment?: null; fill?: null; error?: null; limit?: null; lock?: null; invalidate?: null }|{ result?: "increment"; get?: null; set?: null; "delete"?: null; touch?: null; increment: cache.v1.IncrementResponse.$Shape; fill?: null; error?: null; limit?: null; lock?: null; invalidate?: null }|{ result?: "fill"; get?: null; set?: null; "delete"?: null; touch?: null; increment?: null; fill: cache.v1.FillResponse.$Shape; error?: null; limit?: null; lock?: null; invalidate?: null }|{ result?: "error"; get?: null; set?: null; "delete"?: null; touch?: null; increment?: null; fill?: null; error: cache.v1.Error.$Shape; limit?: null; lock?: null; invalidate?: null }|{ result?: "limit"; get?: null; set?: null; "delete"?: null; touch?: null; increment?: null; fill?: null; error?: null; limit: cache.v1.LimitResponse.$Shape; lock?: null; invalidate?: null }|{ result?: "lock"; get?: null; set?: null; "delete"?: null; touch?: null; increment?: null; fill?: null; error?: null; limit?: null; lock: cache.v1.LockResponse.$Shape; invalidate?: null }|{ result?: "invalidate"; get?: null; set?: null; "delete"?: null; touch?: null; increment?: null; fill?: null; error?: null; limit?: null; lock?: null; invalidate: cache.v1.InvalidateResponse.$Shape })
            );
        }

        /**
         * Properties of a SessionResponse.
         * @deprecated Use cache.v1.SessionResponse.$Properties instead.
         */
        interface ISessionResponse extends cache.v1.SessionResponse.$Properties {
        }

        /** Represents a SessionResponse. */
        class SessionResponse {

            /**
             * Constructs a new SessionResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.SessionResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SessionResponse results. */
            results: cache.v1.SessionResult[];

            /** SessionResponse mapVersion. */
            mapVersion: number;

            /**
             * In the first response: the maximum number of operations in flight on this stream. Further ones
             * fail with OVERLOADED.
             */
            window: number;

            /** In the first response: the id of the responding node. */
            node: string;

            /**
             * Creates a new SessionResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns SessionResponse instance
             */
            static create(properties: cache.v1.SessionResponse.$Shape): cache.v1.SessionResponse & cache.v1.SessionResponse.$Shape;
            static create(properties?: cache.v1.SessionResponse.$Properties): cache.v1.SessionResponse;

            /**
             * Encodes the specified SessionResponse message. Does not implicitly {@link cache.v1.SessionResponse.verify|verify} messages.
             * @param message SessionResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.SessionResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SessionResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.SessionResponse & cache.v1.SessionResponse.$Shape} SessionResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.SessionResponse & cache.v1.SessionResponse.$Shape;
        }

        namespace SessionResponse {

            /** Properties of a SessionResponse. */
            interface $Properties {

                /** SessionResponse results */
                results?: (cache.v1.SessionResult.$Properties[]|null)|undefined;

                /** SessionResponse mapVersion */
                mapVersion?: (number|null)|undefined;

                /**
                 * In the first response: the maximum number of operations in flight on this stream. Further ones
                 * fail with OVERLOADED.
                 */
                window?: (number|null)|undefined;

                /** In the first response: the id of the responding node. */
                node?: (string|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a SessionResponse. */
            type $Shape = {
              results?: cache.v1.SessionResult.$Shape[]|null|undefined;
              mapVersion?: number|null|undefined;
              window?: number|null|undefined;
              node?: string|null|undefined;
              $unknowns?: Uint8Array[];
            };
        }

        /**
         * Properties of an InvalidateRequest.
         * @deprecated Use cache.v1.InvalidateRequest.$Properties instead.
         */
        interface IInvalidateRequest extends cache.v1.InvalidateRequest.$Properties {
        }

        /** Represents an InvalidateRequest. */
        class InvalidateRequest {

            /**
             * Constructs a new InvalidateRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.InvalidateRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** InvalidateRequest namespace. */
            namespace: string;

            /** The keys or tags to invalidate, at most 1024. */
            keys: Uint8Array[];

            /** InvalidateRequest tags. */
            tags: string[];

            /** InvalidateRequest mode. */
            mode: cache.v1.InvalidateRequest.Mode;

            /** InvalidateRequest wait. */
            wait: cache.v1.InvalidateRequest.Wait;

            /** For REGION: the caller's region. If it has no nodes, the receiving node's region is used. */
            region: string;

            /** Always set this. */
            scope: cache.v1.InvalidateRequest.Scope;

            /** Neither sends the invalidation to linked clusters nor waits for them. */
            local: boolean;

            /**
             * With scope TAGS: further namespaces to invalidate together with `namespace`, so that values
             * derived across them are covered.
             */
            namespaces: string[];

            /** For tags with DROP_COPY or SOFTEN_COPY: only the shards that own these slots; empty = all. */
            slots: cache.v1.SlotRange[];

            /** Set by link workers. The receipt then lists no shards. */
            fromLink: boolean;

            /**
             * With `local` and the whole namespace: it replaces invalidations that a link has missed. It
             * spares the items that a volatile eviction policy cannot evict.
             */
            gap: boolean;

            /** With `local`: a link repeats an invalidation. */
            repeat: boolean;

            /**
             * With `repeat` and keys: the original was a write. A namespace with link=writes then loses only
             * loaded values.
             */
            ofWrite: boolean;

            /**
             * With `local`: an origin worker has read the change from the database's log. Links forward it
             * to the clusters that have no such worker for the namespace.
             */
            cdc: boolean;

            /**
             * Creates a new InvalidateRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns InvalidateRequest instance
             */
            static create(properties: cache.v1.InvalidateRequest.$Shape): cache.v1.InvalidateRequest & cache.v1.InvalidateRequest.$Shape;
            static create(properties?: cache.v1.InvalidateRequest.$Properties): cache.v1.InvalidateRequest;

            /**
             * Encodes the specified InvalidateRequest message. Does not implicitly {@link cache.v1.InvalidateRequest.verify|verify} messages.
             * @param message InvalidateRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.InvalidateRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an InvalidateRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.InvalidateRequest & cache.v1.InvalidateRequest.$Shape} InvalidateRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.InvalidateRequest & cache.v1.InvalidateRequest.$Shape;
        }

        namespace InvalidateRequest {

            /** Properties of an InvalidateRequest. */
            interface $Properties {

                /** InvalidateRequest namespace */
                namespace?: (string|null)|undefined;

                /** The keys or tags to invalidate, at most 1024. */
                keys?: (Uint8Array[]|null)|undefined;

                /** InvalidateRequest tags */
                tags?: (string[]|null)|undefined;

                /** InvalidateRequest mode */
                mode?: (cache.v1.InvalidateRequest.Mode|null)|undefined;

                /** InvalidateRequest wait */
                wait?: (cache.v1.InvalidateRequest.Wait|null)|undefined;

                /** For REGION: the caller's region. If it has no nodes, the receiving node's region is used. */
                region?: (string|null)|undefined;

                /** Always set this. */
                scope?: (cache.v1.InvalidateRequest.Scope|null)|undefined;

                /** Neither sends the invalidation to linked clusters nor waits for them. */
                local?: (boolean|null)|undefined;

                /**
                 * With scope TAGS: further namespaces to invalidate together with `namespace`, so that values
                 * derived across them are covered.
                 */
                namespaces?: (string[]|null)|undefined;

                /** For tags with DROP_COPY or SOFTEN_COPY: only the shards that own these slots; empty = all. */
                slots?: (cache.v1.SlotRange.$Properties[]|null)|undefined;

                /** Set by link workers. The receipt then lists no shards. */
                fromLink?: (boolean|null)|undefined;

                /**
                 * With `local` and the whole namespace: it replaces invalidations that a link has missed. It
                 * spares the items that a volatile eviction policy cannot evict.
                 */
                gap?: (boolean|null)|undefined;

                /** With `local`: a link repeats an invalidation. */
                repeat?: (boolean|null)|undefined;

                /**
                 * With `repeat` and keys: the original was a write. A namespace with link=writes then loses only
                 * loaded values.
                 */
                ofWrite?: (boolean|null)|undefined;

                /**
                 * With `local`: an origin worker has read the change from the database's log. Links forward it
                 * to the clusters that have no such worker for the namespace.
                 */
                cdc?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an InvalidateRequest. */
            type $Shape = cache.v1.InvalidateRequest.$Properties;

            /** Mode enum. */
            enum Mode {

                /** Removes the items. */
                HARD = 0,

                /** Marks the items stale. They may still be served as stale during their grace period. */
                SOFT = 1,

                /**
                 * Removes only items that can be loaded again, for cleanup and for invalidations that are
                 * delivered late. Fails with INVALID_ARGUMENT during an import, for a single key whose item is
                 * unevictable or unflushed, and for tags in a namespace that may have such items.
                 */
                DROP_COPY = 2,

                /** Like DROP_COPY, but marks the items stale. */
                SOFTEN_COPY = 3
            }

            /** Who must apply the invalidation before the response is sent. */
            enum Wait {

                /** The same as IN_SYNC. */
                WAIT_UNSPECIFIED = 0,

                /** The primary of every affected shard. A failover can then undo the invalidation. */
                PRIMARY = 1,

                /** Every in-sync replica. */
                IN_SYNC = 2,

                /** Every replica in the caller's region, and the link `self` for its database replicas. */
                REGION = 3,

                /** Every replica, connected near cache, registered purge worker and linked cluster. */
                ALL = 4
            }

            /** What to invalidate. A list that does not belong to the scope must be empty. */
            enum Scope {

                /** Inferred from the lists. If both are empty, the request is rejected. */
                SCOPE_UNSPECIFIED = 0,

                /** The listed keys. An empty list removes nothing. */
                KEYS = 1,

                /** The items with any of the listed tags. An empty list removes nothing. */
                TAGS = 2,

                /** All items of the namespace. */
                NAMESPACE = 3
            }
        }

        /**
         * Properties of an InvalidatedShard.
         * @deprecated Use cache.v1.InvalidatedShard.$Properties instead.
         */
        interface IInvalidatedShard extends cache.v1.InvalidatedShard.$Properties {
        }

        /** The result of an invalidation in one shard. */
        class InvalidatedShard {

            /**
             * Constructs a new InvalidatedShard.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.InvalidatedShard.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** InvalidatedShard shard. */
            shard: number;

            /** InvalidatedShard slots. */
            slots?: (cache.v1.SlotRange|null)|undefined;

            /** InvalidatedShard epoch. */
            epoch: number;

            /** The sequence number from which on the shard has none of the invalidated items. */
            sequence: number;

            /** InvalidatedShard achieved. */
            achieved: number;

            /** InvalidatedShard outcome. */
            outcome: cache.v1.InvalidatedShard.Outcome;

            /**
             * For REGION and ALL: the nodes and near caches that have not confirmed it. In an error, a long
             * list is shortened, and ends with an entry such as "(12 more)".
             */
            missing: string[];

            /**
             * Creates a new InvalidatedShard instance using the specified properties.
             * @param [properties] Properties to set
             * @returns InvalidatedShard instance
             */
            static create(properties: cache.v1.InvalidatedShard.$Shape): cache.v1.InvalidatedShard & cache.v1.InvalidatedShard.$Shape;
            static create(properties?: cache.v1.InvalidatedShard.$Properties): cache.v1.InvalidatedShard;

            /**
             * Encodes the specified InvalidatedShard message. Does not implicitly {@link cache.v1.InvalidatedShard.verify|verify} messages.
             * @param message InvalidatedShard message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.InvalidatedShard.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an InvalidatedShard message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.InvalidatedShard & cache.v1.InvalidatedShard.$Shape} InvalidatedShard
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.InvalidatedShard & cache.v1.InvalidatedShard.$Shape;
        }

        namespace InvalidatedShard {

            /** Properties of an InvalidatedShard. */
            interface $Properties {

                /** InvalidatedShard shard */
                shard?: (number|null)|undefined;

                /** InvalidatedShard slots */
                slots?: (cache.v1.SlotRange.$Properties|null)|undefined;

                /** InvalidatedShard epoch */
                epoch?: (number|null)|undefined;

                /** The sequence number from which on the shard has none of the invalidated items. */
                sequence?: (number|null)|undefined;

                /** InvalidatedShard achieved */
                achieved?: (number|null)|undefined;

                /** InvalidatedShard outcome */
                outcome?: (cache.v1.InvalidatedShard.Outcome|null)|undefined;

                /**
                 * For REGION and ALL: the nodes and near caches that have not confirmed it. In an error, a long
                 * list is shortened, and ends with an entry such as "(12 more)".
                 */
                missing?: (string[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an InvalidatedShard. */
            type $Shape = cache.v1.InvalidatedShard.$Properties;

            /** Outcome enum. */
            enum Outcome {

                /** OUTCOME_UNSPECIFIED value */
                OUTCOME_UNSPECIFIED = 0,

                /** Applied as far as `wait` requires. */
                DONE = 1,

                /** Not applied on this shard. */
                REFUSED = 2,

                /** Possibly applied on this shard. */
                INDETERMINATE = 3
            }
        }

        /**
         * Properties of an InvalidateResponse.
         * @deprecated Use cache.v1.InvalidateResponse.$Properties instead.
         */
        interface IInvalidateResponse extends cache.v1.InvalidateResponse.$Properties {
        }

        /** The receipt of an invalidation. The status is OK only if every affected shard is DONE. */
        class InvalidateResponse {

            /**
             * Constructs a new InvalidateResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.InvalidateResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** InvalidateResponse shards. */
            shards: cache.v1.InvalidatedShard[];

            /** By node id, the milliseconds until that node had applied the whole invalidation, if known. */
            appliedMs: { [k: string]: number };

            /** InvalidateResponse mapVersion. */
            mapVersion: number;

            /** Identifies the invalidation for Trace. */
            id: string;

            /** If the request had `namespaces`: all that were invalidated. Those that do not exist are omitted. */
            namespaces: string[];

            /** For several keys with DROP_COPY or SOFTEN_COPY: those whose items are unevictable or unflushed. */
            kept: Uint8Array[];

            /** A link's flush was not applied, because the namespace is being imported. Do not retry it. */
            skipped: boolean;

            /**
             * For keys: how many had an item. A retry does not count those that its first attempt removed.
             * Absent if unknown, as before the cutover of an import.
             */
            existed?: (number|null)|undefined;

            /**
             * Creates a new InvalidateResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns InvalidateResponse instance
             */
            static create(properties: cache.v1.InvalidateResponse.$Shape): cache.v1.InvalidateResponse & cache.v1.InvalidateResponse.$Shape;
            static create(properties?: cache.v1.InvalidateResponse.$Properties): cache.v1.InvalidateResponse;

            /**
             * Encodes the specified InvalidateResponse message. Does not implicitly {@link cache.v1.InvalidateResponse.verify|verify} messages.
             * @param message InvalidateResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.InvalidateResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an InvalidateResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.InvalidateResponse & cache.v1.InvalidateResponse.$Shape} InvalidateResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.InvalidateResponse & cache.v1.InvalidateResponse.$Shape;
        }

        namespace InvalidateResponse {

            /** Properties of an InvalidateResponse. */
            interface $Properties {

                /** InvalidateResponse shards */
                shards?: (cache.v1.InvalidatedShard.$Properties[]|null)|undefined;

                /** By node id, the milliseconds until that node had applied the whole invalidation, if known. */
                appliedMs?: ({ [k: string]: number }|null)|undefined;

                /** InvalidateResponse mapVersion */
                mapVersion?: (number|null)|undefined;

                /** Identifies the invalidation for Trace. */
                id?: (string|null)|undefined;

                /** If the request had `namespaces`: all that were invalidated. Those that do not exist are omitted. */
                namespaces?: (string[]|null)|undefined;

                /** For several keys with DROP_COPY or SOFTEN_COPY: those whose items are unevictable or unflushed. */
                kept?: (Uint8Array[]|null)|undefined;

                /** A link's flush was not applied, because the namespace is being imported. Do not retry it. */
                skipped?: (boolean|null)|undefined;

                /**
                 * For keys: how many had an item. A retry does not count those that its first attempt removed.
                 * Absent if unknown, as before the cutover of an import.
                 */
                existed?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an InvalidateResponse. */
            type $Shape = cache.v1.InvalidateResponse.$Properties;
        }

        /**
         * Properties of a ListLinksRequest.
         * @deprecated Use cache.v1.ListLinksRequest.$Properties instead.
         */
        interface IListLinksRequest extends cache.v1.ListLinksRequest.$Properties {
        }

        /** Represents a ListLinksRequest. */
        class ListLinksRequest {

            /**
             * Constructs a new ListLinksRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ListLinksRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Creates a new ListLinksRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ListLinksRequest instance
             */
            static create(properties: cache.v1.ListLinksRequest.$Shape): cache.v1.ListLinksRequest & cache.v1.ListLinksRequest.$Shape;
            static create(properties?: cache.v1.ListLinksRequest.$Properties): cache.v1.ListLinksRequest;

            /**
             * Encodes the specified ListLinksRequest message. Does not implicitly {@link cache.v1.ListLinksRequest.verify|verify} messages.
             * @param message ListLinksRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ListLinksRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListLinksRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ListLinksRequest & cache.v1.ListLinksRequest.$Shape} ListLinksRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListLinksRequest & cache.v1.ListLinksRequest.$Shape;
        }

        namespace ListLinksRequest {

            /** Properties of a ListLinksRequest. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ListLinksRequest. */
            type $Shape = cache.v1.ListLinksRequest.$Properties;
        }

        /**
         * Properties of a ListLinksResponse.
         * @deprecated Use cache.v1.ListLinksResponse.$Properties instead.
         */
        interface IListLinksResponse extends cache.v1.ListLinksResponse.$Properties {
        }

        /** Represents a ListLinksResponse. */
        class ListLinksResponse {

            /**
             * Constructs a new ListLinksResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ListLinksResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ListLinksResponse links. */
            links: cache.v1.ListLinksResponse.Link[];

            /** ListLinksResponse incoming. */
            incoming: cache.v1.ListLinksResponse.Incoming[];

            /**
             * Creates a new ListLinksResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ListLinksResponse instance
             */
            static create(properties: cache.v1.ListLinksResponse.$Shape): cache.v1.ListLinksResponse & cache.v1.ListLinksResponse.$Shape;
            static create(properties?: cache.v1.ListLinksResponse.$Properties): cache.v1.ListLinksResponse;

            /**
             * Encodes the specified ListLinksResponse message. Does not implicitly {@link cache.v1.ListLinksResponse.verify|verify} messages.
             * @param message ListLinksResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ListLinksResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListLinksResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ListLinksResponse & cache.v1.ListLinksResponse.$Shape} ListLinksResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListLinksResponse & cache.v1.ListLinksResponse.$Shape;
        }

        namespace ListLinksResponse {

            /** Properties of a ListLinksResponse. */
            interface $Properties {

                /** ListLinksResponse links */
                links?: (cache.v1.ListLinksResponse.Link.$Properties[]|null)|undefined;

                /** ListLinksResponse incoming */
                incoming?: (cache.v1.ListLinksResponse.Incoming.$Properties[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ListLinksResponse. */
            type $Shape = cache.v1.ListLinksResponse.$Properties;

            /**
             * Properties of a Link.
             * @deprecated Use cache.v1.ListLinksResponse.Link.$Properties instead.
             */
            interface ILink extends cache.v1.ListLinksResponse.Link.$Properties {
            }

            /** Represents a Link. */
            class Link {

                /**
                 * Constructs a new Link.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: cache.v1.ListLinksResponse.Link.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Link name. */
                name: string;

                /** Whether every primary has a recent report from the link's worker. */
                connected: boolean;

                /**
                 * The age of the oldest invalidation that the target has not confirmed. Without a worker, the
                 * time since its last report is added.
                 */
                lagMs: number;

                /** The approximate number of unconfirmed keys, tags and namespaces. */
                pending: number;

                /** Why the link is not making progress; empty = no known reason. */
                error: string;

                /**
                 * Creates a new Link instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Link instance
                 */
                static create(properties: cache.v1.ListLinksResponse.Link.$Shape): cache.v1.ListLinksResponse.Link & cache.v1.ListLinksResponse.Link.$Shape;
                static create(properties?: cache.v1.ListLinksResponse.Link.$Properties): cache.v1.ListLinksResponse.Link;

                /**
                 * Encodes the specified Link message. Does not implicitly {@link cache.v1.ListLinksResponse.Link.verify|verify} messages.
                 * @param message Link message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: cache.v1.ListLinksResponse.Link.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a Link message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {cache.v1.ListLinksResponse.Link & cache.v1.ListLinksResponse.Link.$Shape} Link
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListLinksResponse.Link & cache.v1.ListLinksResponse.Link.$Shape;
            }

            namespace Link {

                /** Properties of a Link. */
                interface $Properties {

                    /** Link name */
                    name?: (string|null)|undefined;

                    /** Whether every primary has a recent report from the link's worker. */
                    connected?: (boolean|null)|undefined;

                    /**
                     * The age of the oldest invalidation that the target has not confirmed. Without a worker, the
                     * time since its last report is added.
                     */
                    lagMs?: (number|null)|undefined;

                    /** The approximate number of unconfirmed keys, tags and namespaces. */
                    pending?: (number|null)|undefined;

                    /** Why the link is not making progress; empty = no known reason. */
                    error?: (string|null)|undefined;

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a Link. */
                type $Shape = cache.v1.ListLinksResponse.Link.$Properties;
            }

            /**
             * Properties of an Incoming.
             * @deprecated Use cache.v1.ListLinksResponse.Incoming.$Properties instead.
             */
            interface IIncoming extends cache.v1.ListLinksResponse.Incoming.$Properties {
            }

            /** A link from another cluster, as the responding node sees it. */
            class Incoming {

                /**
                 * Constructs a new Incoming.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: cache.v1.ListLinksResponse.Incoming.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Incoming name. */
                name: string;

                /** Incoming clusterId. */
                clusterId: string;

                /** The source's address in the worker's configuration. */
                address: string;

                /** Whether a heartbeat has arrived recently. */
                connected: boolean;

                /** The time since it was last caught up in all namespaces, or since this node expects it to be. */
                lagMs: number;

                /**
                 * By linked namespace: every invalidation that the source's in-sync replicas had this many
                 * milliseconds ago is applied here. Absent if unknown.
                 */
                caughtUpMs: { [k: string]: number };

                /**
                 * Creates a new Incoming instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Incoming instance
                 */
                static create(properties: cache.v1.ListLinksResponse.Incoming.$Shape): cache.v1.ListLinksResponse.Incoming & cache.v1.ListLinksResponse.Incoming.$Shape;
                static create(properties?: cache.v1.ListLinksResponse.Incoming.$Properties): cache.v1.ListLinksResponse.Incoming;

                /**
                 * Encodes the specified Incoming message. Does not implicitly {@link cache.v1.ListLinksResponse.Incoming.verify|verify} messages.
                 * @param message Incoming message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: cache.v1.ListLinksResponse.Incoming.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes an Incoming message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {cache.v1.ListLinksResponse.Incoming & cache.v1.ListLinksResponse.Incoming.$Shape} Incoming
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListLinksResponse.Incoming & cache.v1.ListLinksResponse.Incoming.$Shape;
            }

            namespace Incoming {

                /** Properties of an Incoming. */
                interface $Properties {

                    /** Incoming name */
                    name?: (string|null)|undefined;

                    /** Incoming clusterId */
                    clusterId?: (string|null)|undefined;

                    /** The source's address in the worker's configuration. */
                    address?: (string|null)|undefined;

                    /** Whether a heartbeat has arrived recently. */
                    connected?: (boolean|null)|undefined;

                    /** The time since it was last caught up in all namespaces, or since this node expects it to be. */
                    lagMs?: (number|null)|undefined;

                    /**
                     * By linked namespace: every invalidation that the source's in-sync replicas had this many
                     * milliseconds ago is applied here. Absent if unknown.
                     */
                    caughtUpMs?: ({ [k: string]: number }|null)|undefined;

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of an Incoming. */
                type $Shape = cache.v1.ListLinksResponse.Incoming.$Properties;
            }
        }

        /**
         * Properties of a LinkHeartbeatRequest.
         * @deprecated Use cache.v1.LinkHeartbeatRequest.$Properties instead.
         */
        interface ILinkHeartbeatRequest extends cache.v1.LinkHeartbeatRequest.$Properties {
        }

        /** Represents a LinkHeartbeatRequest. */
        class LinkHeartbeatRequest {

            /**
             * Constructs a new LinkHeartbeatRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.LinkHeartbeatRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** The source cluster. `name` is optional, and identifies it even after it was rebuilt. */
            clusterId: string;

            /** LinkHeartbeatRequest name. */
            name: string;

            /** LinkHeartbeatRequest address. */
            address: string;

            /** The source's cluster id before it was rebuilt, if the worker knows it. */
            replaces: string;

            /** From the last response. Empty = the link has not caught up yet. */
            clocks: { [k: string]: number };

            /** When the link was last caught up, in milliseconds after that response arrived. May be negative. */
            caughtUpAfterMs: number;

            /** The namespaces in which it was not caught up then. */
            rejected: string[];

            /** Whether the worker has invalidated the namespaces in `missed`. */
            flushed: boolean;

            /** The namespaces that are linked in the source. Unset = unknown. */
            forwarded?: (cache.v1.NamespaceNames|null)|undefined;

            /**
             * Creates a new LinkHeartbeatRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns LinkHeartbeatRequest instance
             */
            static create(properties: cache.v1.LinkHeartbeatRequest.$Shape): cache.v1.LinkHeartbeatRequest & cache.v1.LinkHeartbeatRequest.$Shape;
            static create(properties?: cache.v1.LinkHeartbeatRequest.$Properties): cache.v1.LinkHeartbeatRequest;

            /**
             * Encodes the specified LinkHeartbeatRequest message. Does not implicitly {@link cache.v1.LinkHeartbeatRequest.verify|verify} messages.
             * @param message LinkHeartbeatRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.LinkHeartbeatRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a LinkHeartbeatRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.LinkHeartbeatRequest & cache.v1.LinkHeartbeatRequest.$Shape} LinkHeartbeatRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.LinkHeartbeatRequest & cache.v1.LinkHeartbeatRequest.$Shape;
        }

        namespace LinkHeartbeatRequest {

            /** Properties of a LinkHeartbeatRequest. */
            interface $Properties {

                /** The source cluster. `name` is optional, and identifies it even after it was rebuilt. */
                clusterId?: (string|null)|undefined;

                /** LinkHeartbeatRequest name */
                name?: (string|null)|undefined;

                /** LinkHeartbeatRequest address */
                address?: (string|null)|undefined;

                /** The source's cluster id before it was rebuilt, if the worker knows it. */
                replaces?: (string|null)|undefined;

                /** From the last response. Empty = the link has not caught up yet. */
                clocks?: ({ [k: string]: number }|null)|undefined;

                /** When the link was last caught up, in milliseconds after that response arrived. May be negative. */
                caughtUpAfterMs?: (number|null)|undefined;

                /** The namespaces in which it was not caught up then. */
                rejected?: (string[]|null)|undefined;

                /** Whether the worker has invalidated the namespaces in `missed`. */
                flushed?: (boolean|null)|undefined;

                /** The namespaces that are linked in the source. Unset = unknown. */
                forwarded?: (cache.v1.NamespaceNames.$Properties|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a LinkHeartbeatRequest. */
            type $Shape = cache.v1.LinkHeartbeatRequest.$Properties;
        }

        /**
         * Properties of a LinkHeartbeatResponse.
         * @deprecated Use cache.v1.LinkHeartbeatResponse.$Properties instead.
         */
        interface ILinkHeartbeatResponse extends cache.v1.LinkHeartbeatResponse.$Properties {
        }

        /** Represents a LinkHeartbeatResponse. */
        class LinkHeartbeatResponse {

            /**
             * Constructs a new LinkHeartbeatResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.LinkHeartbeatResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** The monotonic clock of each node's process. */
            clocks: { [k: string]: number };

            /**
             * The source may replace a cluster that had undelivered invalidations. The link is registered
             * once the worker has invalidated these namespaces.
             */
            missed: string[];

            /** These need no CDC invalidations from the source. */
            followed?: (cache.v1.FollowedNamespaces|null)|undefined;

            /**
             * Creates a new LinkHeartbeatResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns LinkHeartbeatResponse instance
             */
            static create(properties: cache.v1.LinkHeartbeatResponse.$Shape): cache.v1.LinkHeartbeatResponse & cache.v1.LinkHeartbeatResponse.$Shape;
            static create(properties?: cache.v1.LinkHeartbeatResponse.$Properties): cache.v1.LinkHeartbeatResponse;

            /**
             * Encodes the specified LinkHeartbeatResponse message. Does not implicitly {@link cache.v1.LinkHeartbeatResponse.verify|verify} messages.
             * @param message LinkHeartbeatResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.LinkHeartbeatResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a LinkHeartbeatResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.LinkHeartbeatResponse & cache.v1.LinkHeartbeatResponse.$Shape} LinkHeartbeatResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.LinkHeartbeatResponse & cache.v1.LinkHeartbeatResponse.$Shape;
        }

        namespace LinkHeartbeatResponse {

            /** Properties of a LinkHeartbeatResponse. */
            interface $Properties {

                /** The monotonic clock of each node's process. */
                clocks?: ({ [k: string]: number }|null)|undefined;

                /**
                 * The source may replace a cluster that had undelivered invalidations. The link is registered
                 * once the worker has invalidated these namespaces.
                 */
                missed?: (string[]|null)|undefined;

                /** These need no CDC invalidations from the source. */
                followed?: (cache.v1.FollowedNamespaces.$Properties|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a LinkHeartbeatResponse. */
            type $Shape = cache.v1.LinkHeartbeatResponse.$Properties;
        }

        /**
         * Properties of a TraceRequest.
         * @deprecated Use cache.v1.TraceRequest.$Properties instead.
         */
        interface ITraceRequest extends cache.v1.TraceRequest.$Properties {
        }

        /** Represents a TraceRequest. */
        class TraceRequest {

            /**
             * Constructs a new TraceRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.TraceRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** The `id` of a receipt. The issuing node remembers its last 1,000. */
            id: string;

            /**
             * Creates a new TraceRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns TraceRequest instance
             */
            static create(properties: cache.v1.TraceRequest.$Shape): cache.v1.TraceRequest & cache.v1.TraceRequest.$Shape;
            static create(properties?: cache.v1.TraceRequest.$Properties): cache.v1.TraceRequest;

            /**
             * Encodes the specified TraceRequest message. Does not implicitly {@link cache.v1.TraceRequest.verify|verify} messages.
             * @param message TraceRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.TraceRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a TraceRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.TraceRequest & cache.v1.TraceRequest.$Shape} TraceRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.TraceRequest & cache.v1.TraceRequest.$Shape;
        }

        namespace TraceRequest {

            /** Properties of a TraceRequest. */
            interface $Properties {

                /** The `id` of a receipt. The issuing node remembers its last 1,000. */
                id?: (string|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a TraceRequest. */
            type $Shape = cache.v1.TraceRequest.$Properties;
        }

        /**
         * Properties of a Reached.
         * @deprecated Use cache.v1.Reached.$Properties instead.
         */
        interface IReached extends cache.v1.Reached.$Properties {
        }

        /** A replica or near cache, and when it was known to have applied an invalidation. */
        class Reached {

            /**
             * Constructs a new Reached.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.Reached.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** A node id, or the client_id of a near cache. */
            name: string;

            /** Milliseconds after the invalidation began; absent if not yet confirmed. */
            ms?: (number|null)|undefined;

            /**
             * Creates a new Reached instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Reached instance
             */
            static create(properties: cache.v1.Reached.$Shape): cache.v1.Reached & cache.v1.Reached.$Shape;
            static create(properties?: cache.v1.Reached.$Properties): cache.v1.Reached;

            /**
             * Encodes the specified Reached message. Does not implicitly {@link cache.v1.Reached.verify|verify} messages.
             * @param message Reached message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.Reached.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Reached message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.Reached & cache.v1.Reached.$Shape} Reached
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.Reached & cache.v1.Reached.$Shape;
        }

        namespace Reached {

            /** Properties of a Reached. */
            interface $Properties {

                /** A node id, or the client_id of a near cache. */
                name?: (string|null)|undefined;

                /** Milliseconds after the invalidation began; absent if not yet confirmed. */
                ms?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Reached. */
            type $Shape = cache.v1.Reached.$Properties;
        }

        /**
         * Properties of a TracedShard.
         * @deprecated Use cache.v1.TracedShard.$Properties instead.
         */
        interface ITracedShard extends cache.v1.TracedShard.$Properties {
        }

        /** Represents a TracedShard. */
        class TracedShard {

            /**
             * Constructs a new TracedShard.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.TracedShard.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** TracedShard shard. */
            shard: number;

            /** TracedShard epoch. */
            epoch: number;

            /** TracedShard sequence. */
            sequence: number;

            /** The shard's replicas. */
            copies: cache.v1.Reached[];

            /**
             * Creates a new TracedShard instance using the specified properties.
             * @param [properties] Properties to set
             * @returns TracedShard instance
             */
            static create(properties: cache.v1.TracedShard.$Shape): cache.v1.TracedShard & cache.v1.TracedShard.$Shape;
            static create(properties?: cache.v1.TracedShard.$Properties): cache.v1.TracedShard;

            /**
             * Encodes the specified TracedShard message. Does not implicitly {@link cache.v1.TracedShard.verify|verify} messages.
             * @param message TracedShard message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.TracedShard.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a TracedShard message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.TracedShard & cache.v1.TracedShard.$Shape} TracedShard
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.TracedShard & cache.v1.TracedShard.$Shape;
        }

        namespace TracedShard {

            /** Properties of a TracedShard. */
            interface $Properties {

                /** TracedShard shard */
                shard?: (number|null)|undefined;

                /** TracedShard epoch */
                epoch?: (number|null)|undefined;

                /** TracedShard sequence */
                sequence?: (number|null)|undefined;

                /** The shard's replicas. */
                copies?: (cache.v1.Reached.$Properties[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a TracedShard. */
            type $Shape = cache.v1.TracedShard.$Properties;
        }

        /**
         * Properties of a TraceResponse.
         * @deprecated Use cache.v1.TraceResponse.$Properties instead.
         */
        interface ITraceResponse extends cache.v1.TraceResponse.$Properties {
        }

        /** Represents a TraceResponse. */
        class TraceResponse {

            /**
             * Constructs a new TraceResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.TraceResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** TraceResponse namespace. */
            namespace: string;

            /** Milliseconds since the invalidation began. */
            ageMs: number;

            /** TraceResponse shards. */
            shards: cache.v1.TracedShard[];

            /** TraceResponse nearCaches. */
            nearCaches: cache.v1.Reached[];

            /**
             * Creates a new TraceResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns TraceResponse instance
             */
            static create(properties: cache.v1.TraceResponse.$Shape): cache.v1.TraceResponse & cache.v1.TraceResponse.$Shape;
            static create(properties?: cache.v1.TraceResponse.$Properties): cache.v1.TraceResponse;

            /**
             * Encodes the specified TraceResponse message. Does not implicitly {@link cache.v1.TraceResponse.verify|verify} messages.
             * @param message TraceResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.TraceResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a TraceResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.TraceResponse & cache.v1.TraceResponse.$Shape} TraceResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.TraceResponse & cache.v1.TraceResponse.$Shape;
        }

        namespace TraceResponse {

            /** Properties of a TraceResponse. */
            interface $Properties {

                /** TraceResponse namespace */
                namespace?: (string|null)|undefined;

                /** Milliseconds since the invalidation began. */
                ageMs?: (number|null)|undefined;

                /** TraceResponse shards */
                shards?: (cache.v1.TracedShard.$Properties[]|null)|undefined;

                /** TraceResponse nearCaches */
                nearCaches?: (cache.v1.Reached.$Properties[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a TraceResponse. */
            type $Shape = cache.v1.TraceResponse.$Properties;
        }

        /**
         * Properties of a SlotRange.
         * @deprecated Use cache.v1.SlotRange.$Properties instead.
         */
        interface ISlotRange extends cache.v1.SlotRange.$Properties {
        }

        /** A contiguous, inclusive range of the 16,384 hash slots. */
        class SlotRange {

            /**
             * Constructs a new SlotRange.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.SlotRange.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SlotRange lo. */
            lo: number;

            /** SlotRange hi. */
            hi: number;

            /**
             * Creates a new SlotRange instance using the specified properties.
             * @param [properties] Properties to set
             * @returns SlotRange instance
             */
            static create(properties: cache.v1.SlotRange.$Shape): cache.v1.SlotRange & cache.v1.SlotRange.$Shape;
            static create(properties?: cache.v1.SlotRange.$Properties): cache.v1.SlotRange;

            /**
             * Encodes the specified SlotRange message. Does not implicitly {@link cache.v1.SlotRange.verify|verify} messages.
             * @param message SlotRange message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.SlotRange.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SlotRange message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.SlotRange & cache.v1.SlotRange.$Shape} SlotRange
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.SlotRange & cache.v1.SlotRange.$Shape;
        }

        namespace SlotRange {

            /** Properties of a SlotRange. */
            interface $Properties {

                /** SlotRange lo */
                lo?: (number|null)|undefined;

                /** SlotRange hi */
                hi?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a SlotRange. */
            type $Shape = cache.v1.SlotRange.$Properties;
        }

        /**
         * Properties of a Member.
         * @deprecated Use cache.v1.Member.$Properties instead.
         */
        interface IMember extends cache.v1.Member.$Properties {
        }

        /** One process of a node. `incarnation` is the Raft index of its registration. */
        class Member {

            /**
             * Constructs a new Member.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.Member.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Member node. */
            node: string;

            /** Member incarnation. */
            incarnation: number;

            /**
             * Creates a new Member instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Member instance
             */
            static create(properties: cache.v1.Member.$Shape): cache.v1.Member & cache.v1.Member.$Shape;
            static create(properties?: cache.v1.Member.$Properties): cache.v1.Member;

            /**
             * Encodes the specified Member message. Does not implicitly {@link cache.v1.Member.verify|verify} messages.
             * @param message Member message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.Member.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Member message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.Member & cache.v1.Member.$Shape} Member
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.Member & cache.v1.Member.$Shape;
        }

        namespace Member {

            /** Properties of a Member. */
            interface $Properties {

                /** Member node */
                node?: (string|null)|undefined;

                /** Member incarnation */
                incarnation?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Member. */
            type $Shape = cache.v1.Member.$Properties;
        }

        /**
         * Properties of a ShardRecord.
         * @deprecated Use cache.v1.ShardRecord.$Properties instead.
         */
        interface IShardRecord extends cache.v1.ShardRecord.$Properties {
        }

        /** A shard's slots and replicas. `epoch` is its fencing token. */
        class ShardRecord {

            /**
             * Constructs a new ShardRecord.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ShardRecord.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ShardRecord id. */
            id: number;

            /** ShardRecord slots. */
            slots?: (cache.v1.SlotRange|null)|undefined;

            /** ShardRecord epoch. */
            epoch: number;

            /** ShardRecord configVersion. */
            configVersion: number;

            /** Absent while the shard has no primary. */
            primary?: (cache.v1.Member|null)|undefined;

            /** Non-primary replicas that can be promoted once they are in sync. */
            backups: cache.v1.Member[];

            /** New replicas that are catching up for the first time. */
            joining: cache.v1.Member[];

            /** The replicas that have every acknowledged INSYNC write. */
            inSync: cache.v1.Member[];

            /** ShardRecord takeover. */
            takeover: cache.v1.ShardRecord.Takeover;

            /** The primary's address, "host:port"; empty while there is none. */
            primaryAddress: string;

            /**
             * Read replicas in regions without a primary or backup. They receive every write, but are never
             * in the in-sync set.
             */
            followers: cache.v1.Member[];

            /**
             * Sequence numbers up to this one belong to shards that were merged into this one, so each
             * applies to only some of its slots. All replicas have them. 0 = never merged.
             */
            mergedThrough: number;

            /**
             * Creates a new ShardRecord instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ShardRecord instance
             */
            static create(properties: cache.v1.ShardRecord.$Shape): cache.v1.ShardRecord & cache.v1.ShardRecord.$Shape;
            static create(properties?: cache.v1.ShardRecord.$Properties): cache.v1.ShardRecord;

            /**
             * Encodes the specified ShardRecord message. Does not implicitly {@link cache.v1.ShardRecord.verify|verify} messages.
             * @param message ShardRecord message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ShardRecord.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ShardRecord message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ShardRecord & cache.v1.ShardRecord.$Shape} ShardRecord
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ShardRecord & cache.v1.ShardRecord.$Shape;
        }

        namespace ShardRecord {

            /** Properties of a ShardRecord. */
            interface $Properties {

                /** ShardRecord id */
                id?: (number|null)|undefined;

                /** ShardRecord slots */
                slots?: (cache.v1.SlotRange.$Properties|null)|undefined;

                /** ShardRecord epoch */
                epoch?: (number|null)|undefined;

                /** ShardRecord configVersion */
                configVersion?: (number|null)|undefined;

                /** Absent while the shard has no primary. */
                primary?: (cache.v1.Member.$Properties|null)|undefined;

                /** Non-primary replicas that can be promoted once they are in sync. */
                backups?: (cache.v1.Member.$Properties[]|null)|undefined;

                /** New replicas that are catching up for the first time. */
                joining?: (cache.v1.Member.$Properties[]|null)|undefined;

                /** The replicas that have every acknowledged INSYNC write. */
                inSync?: (cache.v1.Member.$Properties[]|null)|undefined;

                /** ShardRecord takeover */
                takeover?: (cache.v1.ShardRecord.Takeover|null)|undefined;

                /** The primary's address, "host:port"; empty while there is none. */
                primaryAddress?: (string|null)|undefined;

                /**
                 * Read replicas in regions without a primary or backup. They receive every write, but are never
                 * in the in-sync set.
                 */
                followers?: (cache.v1.Member.$Properties[]|null)|undefined;

                /**
                 * Sequence numbers up to this one belong to shards that were merged into this one, so each
                 * applies to only some of its slots. All replicas have them. 0 = never merged.
                 */
                mergedThrough?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ShardRecord. */
            type $Shape = cache.v1.ShardRecord.$Properties;

            /** Takeover enum. */
            enum Takeover {

                /** TAKEOVER_UNSPECIFIED value */
                TAKEOVER_UNSPECIFIED = 0,

                /** The previous primary handed the shard over. */
                CLEAN = 1,

                /** The previous primary was fenced, and its lease expired. */
                FENCED = 2
            }
        }

        /**
         * Properties of a NodeAddress.
         * @deprecated Use cache.v1.NodeAddress.$Properties instead.
         */
        interface INodeAddress extends cache.v1.NodeAddress.$Properties {
        }

        /** A node's addresses, location and state. */
        class NodeAddress {

            /**
             * Constructs a new NodeAddress.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.NodeAddress.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** NodeAddress id. */
            id: string;

            /** The gRPC address, "host:port". */
            address: string;

            /** The HTTP address (HTTP API, console, health and metrics), "host:port"; empty = none. */
            httpAddress: string;

            /** NodeAddress region. */
            region: string;

            /** NodeAddress zone. */
            zone: string;

            /** NodeAddress state. */
            state: cache.v1.NodeAddress.State;

            /** NodeAddress incarnation. */
            incarnation: number;

            /**
             * Creates a new NodeAddress instance using the specified properties.
             * @param [properties] Properties to set
             * @returns NodeAddress instance
             */
            static create(properties: cache.v1.NodeAddress.$Shape): cache.v1.NodeAddress & cache.v1.NodeAddress.$Shape;
            static create(properties?: cache.v1.NodeAddress.$Properties): cache.v1.NodeAddress;

            /**
             * Encodes the specified NodeAddress message. Does not implicitly {@link cache.v1.NodeAddress.verify|verify} messages.
             * @param message NodeAddress message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.NodeAddress.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a NodeAddress message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.NodeAddress & cache.v1.NodeAddress.$Shape} NodeAddress
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.NodeAddress & cache.v1.NodeAddress.$Shape;
        }

        namespace NodeAddress {

            /** Properties of a NodeAddress. */
            interface $Properties {

                /** NodeAddress id */
                id?: (string|null)|undefined;

                /** The gRPC address, "host:port". */
                address?: (string|null)|undefined;

                /** The HTTP address (HTTP API, console, health and metrics), "host:port"; empty = none. */
                httpAddress?: (string|null)|undefined;

                /** NodeAddress region */
                region?: (string|null)|undefined;

                /** NodeAddress zone */
                zone?: (string|null)|undefined;

                /** NodeAddress state */
                state?: (cache.v1.NodeAddress.State|null)|undefined;

                /** NodeAddress incarnation */
                incarnation?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a NodeAddress. */
            type $Shape = cache.v1.NodeAddress.$Properties;

            /** State enum. */
            enum State {

                /** STATE_UNSPECIFIED value */
                STATE_UNSPECIFIED = 0,

                /** ACTIVE value */
                ACTIVE = 1,

                /** DRAINING value */
                DRAINING = 2,

                /** FENCED value */
                FENCED = 3,

                /** GONE value */
                GONE = 4
            }
        }

        /**
         * Properties of a NamespaceSummary.
         * @deprecated Use cache.v1.NamespaceSummary.$Properties instead.
         */
        interface INamespaceSummary extends cache.v1.NamespaceSummary.$Properties {
        }

        /** The settings of a namespace that clients need. */
        class NamespaceSummary {

            /**
             * Constructs a new NamespaceSummary.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.NamespaceSummary.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** NamespaceSummary name. */
            name: string;

            /** The Raft index of the namespace's last change. */
            configVersion: number;

            /** NamespaceSummary generation. */
            generation: number;

            /** The default read mode (unset = LINEARIZABLE) and the default bound of BOUNDED reads. */
            readMode: cache.v1.ReadMode;

            /** NamespaceSummary maxStalenessMs. */
            maxStalenessMs: number;

            /**
             * Whether every item can be reloaded: the namespace has neither `eviction=none` nor
             * `write_policy=write_behind`. Clients then drop an item whose new value cannot be stored.
             */
            droppable: boolean;

            /** How long "not found" results are cached; 0 = not at all. */
            ttlNegativeMs?: (number|null)|undefined;

            /** What invalidates linked clusters: deletes, net-deletes or writes; empty = nothing. */
            link: string;

            /** The upper limit of all TTLs; 0 = none. */
            ttlMaxMs: number;

            /** Unset = the namespace neither reads from nor writes to an origin. */
            origin?: (cache.v1.OriginSummary|null)|undefined;

            /** With `one_slot`: the slot that stores all keys of the namespace. */
            homeSlot?: (number|null)|undefined;

            /** The eviction policy if it spares some items: none, or a volatile one. */
            eviction?: (string|null)|undefined;

            /** The TTL of items that are written without one; 0 = none. */
            ttlDefaultMs: number;

            /**
             * Creates a new NamespaceSummary instance using the specified properties.
             * @param [properties] Properties to set
             * @returns NamespaceSummary instance
             */
            static create(properties: cache.v1.NamespaceSummary.$Shape): cache.v1.NamespaceSummary & cache.v1.NamespaceSummary.$Shape;
            static create(properties?: cache.v1.NamespaceSummary.$Properties): cache.v1.NamespaceSummary;

            /**
             * Encodes the specified NamespaceSummary message. Does not implicitly {@link cache.v1.NamespaceSummary.verify|verify} messages.
             * @param message NamespaceSummary message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.NamespaceSummary.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a NamespaceSummary message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.NamespaceSummary & cache.v1.NamespaceSummary.$Shape} NamespaceSummary
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.NamespaceSummary & cache.v1.NamespaceSummary.$Shape;
        }

        namespace NamespaceSummary {

            /** Properties of a NamespaceSummary. */
            interface $Properties {

                /** NamespaceSummary name */
                name?: (string|null)|undefined;

                /** The Raft index of the namespace's last change. */
                configVersion?: (number|null)|undefined;

                /** NamespaceSummary generation */
                generation?: (number|null)|undefined;

                /** The default read mode (unset = LINEARIZABLE) and the default bound of BOUNDED reads. */
                readMode?: (cache.v1.ReadMode|null)|undefined;

                /** NamespaceSummary maxStalenessMs */
                maxStalenessMs?: (number|null)|undefined;

                /**
                 * Whether every item can be reloaded: the namespace has neither `eviction=none` nor
                 * `write_policy=write_behind`. Clients then drop an item whose new value cannot be stored.
                 */
                droppable?: (boolean|null)|undefined;

                /** How long "not found" results are cached; 0 = not at all. */
                ttlNegativeMs?: (number|null)|undefined;

                /** What invalidates linked clusters: deletes, net-deletes or writes; empty = nothing. */
                link?: (string|null)|undefined;

                /** The upper limit of all TTLs; 0 = none. */
                ttlMaxMs?: (number|null)|undefined;

                /** Unset = the namespace neither reads from nor writes to an origin. */
                origin?: (cache.v1.OriginSummary.$Properties|null)|undefined;

                /** With `one_slot`: the slot that stores all keys of the namespace. */
                homeSlot?: (number|null)|undefined;

                /** The eviction policy if it spares some items: none, or a volatile one. */
                eviction?: (string|null)|undefined;

                /** The TTL of items that are written without one; 0 = none. */
                ttlDefaultMs?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a NamespaceSummary. */
            type $Shape = cache.v1.NamespaceSummary.$Properties;
        }

        /**
         * Properties of an OriginSummary.
         * @deprecated Use cache.v1.OriginSummary.$Properties instead.
         */
        interface IOriginSummary extends cache.v1.OriginSummary.$Properties {
        }

        /** Represents an OriginSummary. */
        class OriginSummary {

            /**
             * Constructs a new OriginSummary.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.OriginSummary.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** OriginSummary readThrough. */
            readThrough: boolean;

            /** cache, write_through or write_behind. */
            writePolicy: string;

            /** The range of the default TTL of a loaded item, which has jitter; 0 = no expiry. */
            loadTtlMinMs: number;

            /** OriginSummary loadTtlMaxMs. */
            loadTtlMaxMs: number;

            /**
             * Creates a new OriginSummary instance using the specified properties.
             * @param [properties] Properties to set
             * @returns OriginSummary instance
             */
            static create(properties: cache.v1.OriginSummary.$Shape): cache.v1.OriginSummary & cache.v1.OriginSummary.$Shape;
            static create(properties?: cache.v1.OriginSummary.$Properties): cache.v1.OriginSummary;

            /**
             * Encodes the specified OriginSummary message. Does not implicitly {@link cache.v1.OriginSummary.verify|verify} messages.
             * @param message OriginSummary message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.OriginSummary.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an OriginSummary message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.OriginSummary & cache.v1.OriginSummary.$Shape} OriginSummary
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.OriginSummary & cache.v1.OriginSummary.$Shape;
        }

        namespace OriginSummary {

            /** Properties of an OriginSummary. */
            interface $Properties {

                /** OriginSummary readThrough */
                readThrough?: (boolean|null)|undefined;

                /** cache, write_through or write_behind. */
                writePolicy?: (string|null)|undefined;

                /** The range of the default TTL of a loaded item, which has jitter; 0 = no expiry. */
                loadTtlMinMs?: (number|null)|undefined;

                /** OriginSummary loadTtlMaxMs */
                loadTtlMaxMs?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an OriginSummary. */
            type $Shape = cache.v1.OriginSummary.$Properties;
        }

        /**
         * Properties of a GetTopologyRequest.
         * @deprecated Use cache.v1.GetTopologyRequest.$Properties instead.
         */
        interface IGetTopologyRequest extends cache.v1.GetTopologyRequest.$Properties {
        }

        /** Represents a GetTopologyRequest. */
        class GetTopologyRequest {

            /**
             * Constructs a new GetTopologyRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.GetTopologyRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Creates a new GetTopologyRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns GetTopologyRequest instance
             */
            static create(properties: cache.v1.GetTopologyRequest.$Shape): cache.v1.GetTopologyRequest & cache.v1.GetTopologyRequest.$Shape;
            static create(properties?: cache.v1.GetTopologyRequest.$Properties): cache.v1.GetTopologyRequest;

            /**
             * Encodes the specified GetTopologyRequest message. Does not implicitly {@link cache.v1.GetTopologyRequest.verify|verify} messages.
             * @param message GetTopologyRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.GetTopologyRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a GetTopologyRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.GetTopologyRequest & cache.v1.GetTopologyRequest.$Shape} GetTopologyRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.GetTopologyRequest & cache.v1.GetTopologyRequest.$Shape;
        }

        namespace GetTopologyRequest {

            /** Properties of a GetTopologyRequest. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a GetTopologyRequest. */
            type $Shape = cache.v1.GetTopologyRequest.$Properties;
        }

        /**
         * Properties of a GetTopologyResponse.
         * @deprecated Use cache.v1.GetTopologyResponse.$Properties instead.
         */
        interface IGetTopologyResponse extends cache.v1.GetTopologyResponse.$Properties {
        }

        /** Represents a GetTopologyResponse. */
        class GetTopologyResponse {

            /**
             * Constructs a new GetTopologyResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.GetTopologyResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** GetTopologyResponse clusterId. */
            clusterId: string;

            /** GetTopologyResponse mapVersion. */
            mapVersion: number;

            /** All shards, sorted by id. */
            shards: cache.v1.ShardRecord[];

            /** GetTopologyResponse nodes. */
            nodes: cache.v1.NodeAddress[];

            /** GetTopologyResponse namespaces. */
            namespaces: cache.v1.NamespaceSummary[];

            /** GetTopologyResponse answeredBy. */
            answeredBy: string;

            /**
             * Whether this node relays Subscribe, Work, Report, Import, RaftStatus and ReloadNode
             * to the node whose id is in the header `holdfast-node`.
             */
            relays: boolean;

            /**
             * Creates a new GetTopologyResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns GetTopologyResponse instance
             */
            static create(properties: cache.v1.GetTopologyResponse.$Shape): cache.v1.GetTopologyResponse & cache.v1.GetTopologyResponse.$Shape;
            static create(properties?: cache.v1.GetTopologyResponse.$Properties): cache.v1.GetTopologyResponse;

            /**
             * Encodes the specified GetTopologyResponse message. Does not implicitly {@link cache.v1.GetTopologyResponse.verify|verify} messages.
             * @param message GetTopologyResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.GetTopologyResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a GetTopologyResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.GetTopologyResponse & cache.v1.GetTopologyResponse.$Shape} GetTopologyResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.GetTopologyResponse & cache.v1.GetTopologyResponse.$Shape;
        }

        namespace GetTopologyResponse {

            /** Properties of a GetTopologyResponse. */
            interface $Properties {

                /** GetTopologyResponse clusterId */
                clusterId?: (string|null)|undefined;

                /** GetTopologyResponse mapVersion */
                mapVersion?: (number|null)|undefined;

                /** All shards, sorted by id. */
                shards?: (cache.v1.ShardRecord.$Properties[]|null)|undefined;

                /** GetTopologyResponse nodes */
                nodes?: (cache.v1.NodeAddress.$Properties[]|null)|undefined;

                /** GetTopologyResponse namespaces */
                namespaces?: (cache.v1.NamespaceSummary.$Properties[]|null)|undefined;

                /** GetTopologyResponse answeredBy */
                answeredBy?: (string|null)|undefined;

                /**
                 * Whether this node relays Subscribe, Work, Report, Import, RaftStatus and ReloadNode
                 * to the node whose id is in the header `holdfast-node`.
                 */
                relays?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a GetTopologyResponse. */
            type $Shape = cache.v1.GetTopologyResponse.$Properties;
        }

        /**
         * Properties of a WatchTopologyRequest.
         * @deprecated Use cache.v1.WatchTopologyRequest.$Properties instead.
         */
        interface IWatchTopologyRequest extends cache.v1.WatchTopologyRequest.$Properties {
        }

        /** Represents a WatchTopologyRequest. */
        class WatchTopologyRequest {

            /**
             * Constructs a new WatchTopologyRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.WatchTopologyRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** The client's map version; the stream starts with everything newer. 0 = none. */
            mapVersion: number;

            /** WatchTopologyRequest clusterId. */
            clusterId: string;

            /**
             * Creates a new WatchTopologyRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns WatchTopologyRequest instance
             */
            static create(properties: cache.v1.WatchTopologyRequest.$Shape): cache.v1.WatchTopologyRequest & cache.v1.WatchTopologyRequest.$Shape;
            static create(properties?: cache.v1.WatchTopologyRequest.$Properties): cache.v1.WatchTopologyRequest;

            /**
             * Encodes the specified WatchTopologyRequest message. Does not implicitly {@link cache.v1.WatchTopologyRequest.verify|verify} messages.
             * @param message WatchTopologyRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.WatchTopologyRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a WatchTopologyRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.WatchTopologyRequest & cache.v1.WatchTopologyRequest.$Shape} WatchTopologyRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.WatchTopologyRequest & cache.v1.WatchTopologyRequest.$Shape;
        }

        namespace WatchTopologyRequest {

            /** Properties of a WatchTopologyRequest. */
            interface $Properties {

                /** The client's map version; the stream starts with everything newer. 0 = none. */
                mapVersion?: (number|null)|undefined;

                /** WatchTopologyRequest clusterId */
                clusterId?: (string|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a WatchTopologyRequest. */
            type $Shape = cache.v1.WatchTopologyRequest.$Properties;
        }

        /**
         * Properties of a WatchTopologyResponse.
         * @deprecated Use cache.v1.WatchTopologyResponse.$Properties instead.
         */
        interface IWatchTopologyResponse extends cache.v1.WatchTopologyResponse.$Properties {
        }

        /** Represents a WatchTopologyResponse. */
        class WatchTopologyResponse {

            /**
             * Constructs a new WatchTopologyResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.WatchTopologyResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** WatchTopologyResponse clusterId. */
            clusterId: string;

            /** WatchTopologyResponse mapVersion. */
            mapVersion: number;

            /** Whether this is the whole topology, which replaces the client's, rather than a delta. */
            full: boolean;

            /** WatchTopologyResponse shards. */
            shards: cache.v1.ShardRecord[];

            /** WatchTopologyResponse nodes. */
            nodes: cache.v1.NodeAddress[];

            /** WatchTopologyResponse removedNodes. */
            removedNodes: string[];

            /** WatchTopologyResponse namespaces. */
            namespaces: cache.v1.NamespaceSummary[];

            /** WatchTopologyResponse removedNamespaces. */
            removedNamespaces: string[];

            /**
             * Creates a new WatchTopologyResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns WatchTopologyResponse instance
             */
            static create(properties: cache.v1.WatchTopologyResponse.$Shape): cache.v1.WatchTopologyResponse & cache.v1.WatchTopologyResponse.$Shape;
            static create(properties?: cache.v1.WatchTopologyResponse.$Properties): cache.v1.WatchTopologyResponse;

            /**
             * Encodes the specified WatchTopologyResponse message. Does not implicitly {@link cache.v1.WatchTopologyResponse.verify|verify} messages.
             * @param message WatchTopologyResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.WatchTopologyResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a WatchTopologyResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.WatchTopologyResponse & cache.v1.WatchTopologyResponse.$Shape} WatchTopologyResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.WatchTopologyResponse & cache.v1.WatchTopologyResponse.$Shape;
        }

        namespace WatchTopologyResponse {

            /** Properties of a WatchTopologyResponse. */
            interface $Properties {

                /** WatchTopologyResponse clusterId */
                clusterId?: (string|null)|undefined;

                /** WatchTopologyResponse mapVersion */
                mapVersion?: (number|null)|undefined;

                /** Whether this is the whole topology, which replaces the client's, rather than a delta. */
                full?: (boolean|null)|undefined;

                /** WatchTopologyResponse shards */
                shards?: (cache.v1.ShardRecord.$Properties[]|null)|undefined;

                /** WatchTopologyResponse nodes */
                nodes?: (cache.v1.NodeAddress.$Properties[]|null)|undefined;

                /** WatchTopologyResponse removedNodes */
                removedNodes?: (string[]|null)|undefined;

                /** WatchTopologyResponse namespaces */
                namespaces?: (cache.v1.NamespaceSummary.$Properties[]|null)|undefined;

                /** WatchTopologyResponse removedNamespaces */
                removedNamespaces?: (string[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a WatchTopologyResponse. */
            type $Shape = cache.v1.WatchTopologyResponse.$Properties;
        }

        /**
         * Properties of a ShardPosition.
         * @deprecated Use cache.v1.ShardPosition.$Properties instead.
         */
        interface IShardPosition extends cache.v1.ShardPosition.$Properties {
        }

        /** A subscriber's position in one shard. */
        class ShardPosition {

            /**
             * Constructs a new ShardPosition.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ShardPosition.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ShardPosition shard. */
            shard: number;

            /** From the last response for the shard. If both are 0, only new invalidations are sent. */
            epoch: number;

            /** ShardPosition sequence. */
            sequence: number;

            /**
             * Creates a new ShardPosition instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ShardPosition instance
             */
            static create(properties: cache.v1.ShardPosition.$Shape): cache.v1.ShardPosition & cache.v1.ShardPosition.$Shape;
            static create(properties?: cache.v1.ShardPosition.$Properties): cache.v1.ShardPosition;

            /**
             * Encodes the specified ShardPosition message. Does not implicitly {@link cache.v1.ShardPosition.verify|verify} messages.
             * @param message ShardPosition message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ShardPosition.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ShardPosition message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ShardPosition & cache.v1.ShardPosition.$Shape} ShardPosition
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ShardPosition & cache.v1.ShardPosition.$Shape;
        }

        namespace ShardPosition {

            /** Properties of a ShardPosition. */
            interface $Properties {

                /** ShardPosition shard */
                shard?: (number|null)|undefined;

                /** From the last response for the shard. If both are 0, only new invalidations are sent. */
                epoch?: (number|null)|undefined;

                /** ShardPosition sequence */
                sequence?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ShardPosition. */
            type $Shape = cache.v1.ShardPosition.$Properties;
        }

        /**
         * Properties of a SubscribeRequest.
         * @deprecated Use cache.v1.SubscribeRequest.$Properties instead.
         */
        interface ISubscribeRequest extends cache.v1.SubscribeRequest.$Properties {
        }

        /** A subscriber may send any number of these on one stream. */
        class SubscribeRequest {

            /**
             * Constructs a new SubscribeRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.SubscribeRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** First request only: the namespaces to subscribe to. Empty = all. */
            namespaces: string[];

            /**
             * Shards to subscribe to, from these positions. If the node is not a shard's primary yet, events
             * start as soon as it is.
             */
            positions: cache.v1.ShardPosition[];

            /** First request only: the subscriber's name as shown to operators, up to 64 characters. */
            clientId: string;

            /**
             * A freshness probe. The node echoes it in `answers` after sending every event that it had when
             * the probe arrived. Cached values of this node's shards are then current as of the probe, and
             * may be used until one second after it was sent.
             */
            probe: number;

            /** Acknowledges the last `mark`: the subscriber has dropped everything invalidated before it. */
            reached: number;

            /**
             * With `positions`: a number that increases with each such request. Ignore messages about these
             * shards until the node has echoed it.
             */
            following: number;

            /**
             * First request only: namespaces that the subscriber does not cache. Their invalidations do not
             * wait for it.
             */
            unawaited: string[];

            /**
             * First request only: the subscriber's cache does not expire without probes, as with a CDN. While
             * its stream is open, invalidations that wait for it complete only on `reached`.
             */
            neverLapses: boolean;

            /**
             * First request only: the subscriber acts only on tag and namespace events. Invalidations of
             * keys do not wait for it.
             */
            ignoresKeys: boolean;

            /**
             * First request only, with `never_lapses` and `ignores_keys`: the names of the purge jobs that the
             * subscriber does. Empty = all of its user's.
             */
            purges: string[];

            /**
             * First request only: the subscriber forwards invalidations to the linked cluster of this name,
             * and needs the role invalidator or writer on `*`. It gets only the events that the `link`
             * settings select. A gap comes with an event for each namespace that it concerns.
             */
            link: string;

            /** SubscribeRequest report. */
            report?: (cache.v1.LinkReport|null)|undefined;

            /**
             * With `link`: the cluster that the worker's positions refer to. Its reported positions are
             * stored, and a position of 0 resumes from there.
             */
            linkClusterId: string;

            /** With `link`: without any position, start at the beginning of the log instead of with a gap. */
            linkFromStart: boolean;

            /** Ignored. */
            linkReadsLocal: boolean;

            /**
             * First request only: of `namespaces`, send only those that `add_namespaces` has named, and no
             * heartbeats.
             */
            onDemand: boolean;

            /**
             * With `on_demand`: more namespaces to send events for. Cache a shard's values of them only from
             * reads sent after a probe in this or a later request was answered. Those that the caller may not
             * read get a `whole_namespace` event with every update.
             */
            addNamespaces: string[];

            /**
             * With `positions`: report a gap instead of replaying more than this many records of a shard.
             * 0 = no limit.
             */
            maxBacklog: number;

            /**
             * Creates a new SubscribeRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns SubscribeRequest instance
             */
            static create(properties: cache.v1.SubscribeRequest.$Shape): cache.v1.SubscribeRequest & cache.v1.SubscribeRequest.$Shape;
            static create(properties?: cache.v1.SubscribeRequest.$Properties): cache.v1.SubscribeRequest;

            /**
             * Encodes the specified SubscribeRequest message. Does not implicitly {@link cache.v1.SubscribeRequest.verify|verify} messages.
             * @param message SubscribeRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.SubscribeRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SubscribeRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.SubscribeRequest & cache.v1.SubscribeRequest.$Shape} SubscribeRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.SubscribeRequest & cache.v1.SubscribeRequest.$Shape;
        }

        namespace SubscribeRequest {

            /** Properties of a SubscribeRequest. */
            interface $Properties {

                /** First request only: the namespaces to subscribe to. Empty = all. */
                namespaces?: (string[]|null)|undefined;

                /**
                 * Shards to subscribe to, from these positions. If the node is not a shard's primary yet, events
                 * start as soon as it is.
                 */
                positions?: (cache.v1.ShardPosition.$Properties[]|null)|undefined;

                /** First request only: the subscriber's name as shown to operators, up to 64 characters. */
                clientId?: (string|null)|undefined;

                /**
                 * A freshness probe. The node echoes it in `answers` after sending every event that it had when
                 * the probe arrived. Cached values of this node's shards are then current as of the probe, and
                 * may be used until one second after it was sent.
                 */
                probe?: (number|null)|undefined;

                /** Acknowledges the last `mark`: the subscriber has dropped everything invalidated before it. */
                reached?: (number|null)|undefined;

                /**
                 * With `positions`: a number that increases with each such request. Ignore messages about these
                 * shards until the node has echoed it.
                 */
                following?: (number|null)|undefined;

                /**
                 * First request only: namespaces that the subscriber does not cache. Their invalidations do not
                 * wait for it.
                 */
                unawaited?: (string[]|null)|undefined;

                /**
                 * First request only: the subscriber's cache does not expire without probes, as with a CDN. While
                 * its stream is open, invalidations that wait for it complete only on `reached`.
                 */
                neverLapses?: (boolean|null)|undefined;

                /**
                 * First request only: the subscriber acts only on tag and namespace events. Invalidations of
                 * keys do not wait for it.
                 */
                ignoresKeys?: (boolean|null)|undefined;

                /**
                 * First request only, with `never_lapses` and `ignores_keys`: the names of the purge jobs that the
                 * subscriber does. Empty = all of its user's.
                 */
                purges?: (string[]|null)|undefined;

                /**
                 * First request only: the subscriber forwards invalidations to the linked cluster of this name,
                 * and needs the role invalidator or writer on `*`. It gets only the events that the `link`
                 * settings select. A gap comes with an event for each namespace that it concerns.
                 */
                link?: (string|null)|undefined;

                /** SubscribeRequest report */
                report?: (cache.v1.LinkReport.$Properties|null)|undefined;

                /**
                 * With `link`: the cluster that the worker's positions refer to. Its reported positions are
                 * stored, and a position of 0 resumes from there.
                 */
                linkClusterId?: (string|null)|undefined;

                /** With `link`: without any position, start at the beginning of the log instead of with a gap. */
                linkFromStart?: (boolean|null)|undefined;

                /** Ignored. */
                linkReadsLocal?: (boolean|null)|undefined;

                /**
                 * First request only: of `namespaces`, send only those that `add_namespaces` has named, and no
                 * heartbeats.
                 */
                onDemand?: (boolean|null)|undefined;

                /**
                 * With `on_demand`: more namespaces to send events for. Cache a shard's values of them only from
                 * reads sent after a probe in this or a later request was answered. Those that the caller may not
                 * read get a `whole_namespace` event with every update.
                 */
                addNamespaces?: (string[]|null)|undefined;

                /**
                 * With `positions`: report a gap instead of replaying more than this many records of a shard.
                 * 0 = no limit.
                 */
                maxBacklog?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a SubscribeRequest. */
            type $Shape = cache.v1.SubscribeRequest.$Properties;
        }

        /**
         * Properties of a LinkReport.
         * @deprecated Use cache.v1.LinkReport.$Properties instead.
         */
        interface ILinkReport extends cache.v1.LinkReport.$Properties {
        }

        /** A link worker's progress. It repeats the report with every probe. */
        class LinkReport {

            /**
             * Constructs a new LinkReport.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.LinkReport.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** The target has confirmed all events up to these positions, except in `rejected`. */
            delivered: cache.v1.ShardPosition[];

            /** As in ListLinksResponse. */
            lagMs: number;

            /** LinkReport pending. */
            pending: number;

            /** LinkReport error. */
            error: string;

            /** Namespaces with invalidations that the target has rejected, and not confirmed since. */
            rejected: string[];

            /**
             * How many of this worker's gaps may have spared items. After each, `delivered` completes no
             * receipt for an earlier invalidation.
             */
            sparingGaps: number;

            /**
             * By namespace, how many of this worker's flushes the target has skipped. After each, `delivered`
             * completes no receipt for an earlier flush of that namespace.
             */
            skippedFlushes: { [k: string]: number };

            /** Ignored. */
            unfollowed: string[];

            /** From the target's last LinkHeartbeatResponse. Unset = there was none yet. */
            followed?: (cache.v1.FollowedNamespaces|null)|undefined;

            /**
             * Creates a new LinkReport instance using the specified properties.
             * @param [properties] Properties to set
             * @returns LinkReport instance
             */
            static create(properties: cache.v1.LinkReport.$Shape): cache.v1.LinkReport & cache.v1.LinkReport.$Shape;
            static create(properties?: cache.v1.LinkReport.$Properties): cache.v1.LinkReport;

            /**
             * Encodes the specified LinkReport message. Does not implicitly {@link cache.v1.LinkReport.verify|verify} messages.
             * @param message LinkReport message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.LinkReport.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a LinkReport message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.LinkReport & cache.v1.LinkReport.$Shape} LinkReport
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.LinkReport & cache.v1.LinkReport.$Shape;
        }

        namespace LinkReport {

            /** Properties of a LinkReport. */
            interface $Properties {

                /** The target has confirmed all events up to these positions, except in `rejected`. */
                delivered?: (cache.v1.ShardPosition.$Properties[]|null)|undefined;

                /** As in ListLinksResponse. */
                lagMs?: (number|null)|undefined;

                /** LinkReport pending */
                pending?: (number|null)|undefined;

                /** LinkReport error */
                error?: (string|null)|undefined;

                /** Namespaces with invalidations that the target has rejected, and not confirmed since. */
                rejected?: (string[]|null)|undefined;

                /**
                 * How many of this worker's gaps may have spared items. After each, `delivered` completes no
                 * receipt for an earlier invalidation.
                 */
                sparingGaps?: (number|null)|undefined;

                /**
                 * By namespace, how many of this worker's flushes the target has skipped. After each, `delivered`
                 * completes no receipt for an earlier flush of that namespace.
                 */
                skippedFlushes?: ({ [k: string]: number }|null)|undefined;

                /** Ignored. */
                unfollowed?: (string[]|null)|undefined;

                /** From the target's last LinkHeartbeatResponse. Unset = there was none yet. */
                followed?: (cache.v1.FollowedNamespaces.$Properties|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a LinkReport. */
            type $Shape = cache.v1.LinkReport.$Properties;
        }

        /**
         * Properties of a FollowedNamespaces.
         * @deprecated Use cache.v1.FollowedNamespaces.$Properties instead.
         */
        interface IFollowedNamespaces extends cache.v1.FollowedNamespaces.$Properties {
        }

        /** The namespaces with a registered CDC job in a cluster, as of an index of its Raft log. */
        class FollowedNamespaces {

            /**
             * Constructs a new FollowedNamespaces.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.FollowedNamespaces.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** FollowedNamespaces clusterId. */
            clusterId: string;

            /** FollowedNamespaces index. */
            index: number;

            /** FollowedNamespaces names. */
            names: string[];

            /**
             * Creates a new FollowedNamespaces instance using the specified properties.
             * @param [properties] Properties to set
             * @returns FollowedNamespaces instance
             */
            static create(properties: cache.v1.FollowedNamespaces.$Shape): cache.v1.FollowedNamespaces & cache.v1.FollowedNamespaces.$Shape;
            static create(properties?: cache.v1.FollowedNamespaces.$Properties): cache.v1.FollowedNamespaces;

            /**
             * Encodes the specified FollowedNamespaces message. Does not implicitly {@link cache.v1.FollowedNamespaces.verify|verify} messages.
             * @param message FollowedNamespaces message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.FollowedNamespaces.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a FollowedNamespaces message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.FollowedNamespaces & cache.v1.FollowedNamespaces.$Shape} FollowedNamespaces
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.FollowedNamespaces & cache.v1.FollowedNamespaces.$Shape;
        }

        namespace FollowedNamespaces {

            /** Properties of a FollowedNamespaces. */
            interface $Properties {

                /** FollowedNamespaces clusterId */
                clusterId?: (string|null)|undefined;

                /** FollowedNamespaces index */
                index?: (number|null)|undefined;

                /** FollowedNamespaces names */
                names?: (string[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a FollowedNamespaces. */
            type $Shape = cache.v1.FollowedNamespaces.$Properties;
        }

        /**
         * Properties of a NamespaceNames.
         * @deprecated Use cache.v1.NamespaceNames.$Properties instead.
         */
        interface INamespaceNames extends cache.v1.NamespaceNames.$Properties {
        }

        /** A list of namespaces that can be told from an absent one. */
        class NamespaceNames {

            /**
             * Constructs a new NamespaceNames.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.NamespaceNames.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** NamespaceNames names. */
            names: string[];

            /**
             * Creates a new NamespaceNames instance using the specified properties.
             * @param [properties] Properties to set
             * @returns NamespaceNames instance
             */
            static create(properties: cache.v1.NamespaceNames.$Shape): cache.v1.NamespaceNames & cache.v1.NamespaceNames.$Shape;
            static create(properties?: cache.v1.NamespaceNames.$Properties): cache.v1.NamespaceNames;

            /**
             * Encodes the specified NamespaceNames message. Does not implicitly {@link cache.v1.NamespaceNames.verify|verify} messages.
             * @param message NamespaceNames message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.NamespaceNames.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a NamespaceNames message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.NamespaceNames & cache.v1.NamespaceNames.$Shape} NamespaceNames
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.NamespaceNames & cache.v1.NamespaceNames.$Shape;
        }

        namespace NamespaceNames {

            /** Properties of a NamespaceNames. */
            interface $Properties {

                /** NamespaceNames names */
                names?: (string[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a NamespaceNames. */
            type $Shape = cache.v1.NamespaceNames.$Properties;
        }

        /**
         * Properties of a ShardNews.
         * @deprecated Use cache.v1.ShardNews.$Properties instead.
         */
        interface IShardNews extends cache.v1.ShardNews.$Properties {
        }

        /** New invalidation events of one shard. */
        class ShardNews {

            /**
             * Constructs a new ShardNews.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ShardNews.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ShardNews shard. */
            shard: number;

            /** ShardNews epoch. */
            epoch: number;

            /** All events up to this sequence number have been sent. */
            sequence: number;

            /** ShardNews events. */
            events: cache.v1.ShardNews.Event[];

            /**
             * Events between the subscriber's position and `sequence` are no longer available, so all its
             * cached values of the shard are stale.
             */
            gap: boolean;

            /** The shard's slots. Set in the first message of a subscription and of each epoch. */
            slots?: (cache.v1.SlotRange|null)|undefined;

            /** The node is no longer the shard's primary, and sends no more events until it is resubscribed. */
            ended: boolean;

            /**
             * Creates a new ShardNews instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ShardNews instance
             */
            static create(properties: cache.v1.ShardNews.$Shape): cache.v1.ShardNews & cache.v1.ShardNews.$Shape;
            static create(properties?: cache.v1.ShardNews.$Properties): cache.v1.ShardNews;

            /**
             * Encodes the specified ShardNews message. Does not implicitly {@link cache.v1.ShardNews.verify|verify} messages.
             * @param message ShardNews message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ShardNews.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ShardNews message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ShardNews & cache.v1.ShardNews.$Shape} ShardNews
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ShardNews & cache.v1.ShardNews.$Shape;
        }

        namespace ShardNews {

            /** Properties of a ShardNews. */
            interface $Properties {

                /** ShardNews shard */
                shard?: (number|null)|undefined;

                /** ShardNews epoch */
                epoch?: (number|null)|undefined;

                /** All events up to this sequence number have been sent. */
                sequence?: (number|null)|undefined;

                /** ShardNews events */
                events?: (cache.v1.ShardNews.Event.$Properties[]|null)|undefined;

                /**
                 * Events between the subscriber's position and `sequence` are no longer available, so all its
                 * cached values of the shard are stale.
                 */
                gap?: (boolean|null)|undefined;

                /** The shard's slots. Set in the first message of a subscription and of each epoch. */
                slots?: (cache.v1.SlotRange.$Properties|null)|undefined;

                /** The node is no longer the shard's primary, and sends no more events until it is resubscribed. */
                ended?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ShardNews. */
            type $Shape = {
              shard?: number|null|undefined;
              epoch?: number|null|undefined;
              sequence?: number|null|undefined;
              events?: cache.v1.ShardNews.Event.$Shape[]|null|undefined;
              gap?: boolean|null|undefined;
              slots?: cache.v1.SlotRange.$Shape|null|undefined;
              ended?: boolean|null|undefined;
              $unknowns?: Uint8Array[];
            };

            /**
             * Properties of an Event.
             * @deprecated Use cache.v1.ShardNews.Event.$Properties instead.
             */
            interface IEvent extends cache.v1.ShardNews.Event.$Properties {
            }

            /** One invalidation. */
            class Event {

                /**
                 * Constructs a new Event.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: cache.v1.ShardNews.Event.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Empty with `lost_after`. */
                namespace: string;

                /** Invalidates this key if its cached version is below `sequence`. */
                key?: (Uint8Array|null)|undefined;

                /**
                 * Invalidates all items with this tag. A shard without such items may omit the event, unless
                 * it owns the slot of the namespace's name.
                 */
                tag?: (string|null)|undefined;

                /** Event wholeNamespace. */
                wholeNamespace?: (boolean|null)|undefined;

                /**
                 * Invalidates items of any namespace whose version is above this and below `sequence`,
                 * because a failover lost those writes.
                 */
                lostAfter?: (number|null)|undefined;

                /** Event sequence. */
                sequence: number;

                /** Only for links: the invalidation marks items stale instead of removing them. */
                soft: boolean;

                /** Only for links: it replaces unknown invalidations; see InvalidateRequest. */
                gap: boolean;

                /** Only for links: "write" if the key was written, "cdc" if an origin worker invalidated it. */
                cause: string;

                /** Event target. */
                target?: ("key"|"tag"|"wholeNamespace"|"lostAfter")|undefined;

                /**
                 * Creates a new Event instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Event instance
                 */
                static create(properties: cache.v1.ShardNews.Event.$Shape): cache.v1.ShardNews.Event & cache.v1.ShardNews.Event.$Shape;
                static create(properties?: cache.v1.ShardNews.Event.$Properties): cache.v1.ShardNews.Event;

                /**
                 * Encodes the specified Event message. Does not implicitly {@link cache.v1.ShardNews.Event.verify|verify} messages.
                 * @param message Event message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: cache.v1.ShardNews.Event.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes an Event message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {cache.v1.ShardNews.Event & cache.v1.ShardNews.Event.$Shape} Event
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ShardNews.Event & cache.v1.ShardNews.Event.$Shape;
            }

            namespace Event {

                /** Properties of an Event. */
                interface $Properties {

                    /** Empty with `lost_after`. */
                    namespace?: (string|null)|undefined;

                    /** Invalidates this key if its cached version is below `sequence`. */
                    key?: (Uint8Array|null)|undefined;

                    /**
                     * Invalidates all items with this tag. A shard without such items may omit the event, unless
                     * it owns the slot of the namespace's name.
                     */
                    tag?: (string|null)|undefined;

                    /** Event wholeNamespace */
                    wholeNamespace?: (boolean|null)|undefined;

                    /**
                     * Invalidates items of any namespace whose version is above this and below `sequence`,
                     * because a failover lost those writes.
                     */
                    lostAfter?: (number|null)|undefined;

                    /** Event sequence */
                    sequence?: (number|null)|undefined;

                    /** Only for links: the invalidation marks items stale instead of removing them. */
                    soft?: (boolean|null)|undefined;

                    /** Only for links: it replaces unknown invalidations; see InvalidateRequest. */
                    gap?: (boolean|null)|undefined;

                    /** Only for links: "write" if the key was written, "cdc" if an origin worker invalidated it. */
                    cause?: (string|null)|undefined;

                    /** Event target */
                    target?: ("key"|"tag"|"wholeNamespace"|"lostAfter")|undefined;

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Narrowed shape of an Event. */
                type $Shape = {
                  namespace?: string|null|undefined;
                  key?: Uint8Array|null|undefined;
                  tag?: string|null|undefined;
                  wholeNamespace?: boolean|null|undefined;
                  lostAfter?: number|null|undefined;
                  sequence?: number|null|undefined;
                  soft?: boolean|null|undefined;
                  gap?: boolean|null|undefined;
                  cause?: string|null|undefined;
                  $unknowns?: Uint8Array[];
                } & (
                  ({ target?: undefined; key?: null; tag?: null; wholeNamespace?: null; lostAfter?: null }|{ target?: "key"; key: Uint8Array; tag?: null; wholeNamespace?: null; lostAfter?: null }|{ target?: "tag"; key?: null; tag: string; wholeNamespace?: null; lostAfter?: null }|{ target?: "wholeNamespace"; key?: null; tag?: null; wholeNamespace: boolean; lostAfter?: null }|{ target?: "lostAfter"; key?: null; tag?: null; wholeNamespace?: null; lostAfter: number })
                );
            }
        }

        /**
         * Properties of a SubscribeResponse.
         * @deprecated Use cache.v1.SubscribeResponse.$Properties instead.
         */
        interface ISubscribeResponse extends cache.v1.SubscribeResponse.$Properties {
        }

        /** An empty response is a heartbeat. */
        class SubscribeResponse {

            /**
             * Constructs a new SubscribeResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.SubscribeResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SubscribeResponse shards. */
            shards: cache.v1.ShardNews[];

            /** Echoes the last `probe`. */
            answers: number;

            /** The subscriber must acknowledge this in `reached`. */
            mark: number;

            /** Echoes the last `following`, once. This message and all later ones reflect that request. */
            following: number;

            /**
             * Creates a new SubscribeResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns SubscribeResponse instance
             */
            static create(properties: cache.v1.SubscribeResponse.$Shape): cache.v1.SubscribeResponse & cache.v1.SubscribeResponse.$Shape;
            static create(properties?: cache.v1.SubscribeResponse.$Properties): cache.v1.SubscribeResponse;

            /**
             * Encodes the specified SubscribeResponse message. Does not implicitly {@link cache.v1.SubscribeResponse.verify|verify} messages.
             * @param message SubscribeResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.SubscribeResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SubscribeResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.SubscribeResponse & cache.v1.SubscribeResponse.$Shape} SubscribeResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.SubscribeResponse & cache.v1.SubscribeResponse.$Shape;
        }

        namespace SubscribeResponse {

            /** Properties of a SubscribeResponse. */
            interface $Properties {

                /** SubscribeResponse shards */
                shards?: (cache.v1.ShardNews.$Properties[]|null)|undefined;

                /** Echoes the last `probe`. */
                answers?: (number|null)|undefined;

                /** The subscriber must acknowledge this in `reached`. */
                mark?: (number|null)|undefined;

                /** Echoes the last `following`, once. This message and all later ones reflect that request. */
                following?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a SubscribeResponse. */
            type $Shape = {
              shards?: cache.v1.ShardNews.$Shape[]|null|undefined;
              answers?: number|null|undefined;
              mark?: number|null|undefined;
              following?: number|null|undefined;
              $unknowns?: Uint8Array[];
            };
        }

        /**
         * Properties of an Error.
         * @deprecated Use cache.v1.Error.$Properties instead.
         */
        interface IError extends cache.v1.Error.$Properties {
        }

        /** The details of a failed call, sent in the trailer `holdfast-error-bin`. */
        class Error {

            /**
             * Constructs a new Error.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.Error.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** A stable error code such as NO_PRIMARY; see docs/reference/errors.md. */
            code: string;

            /** Error outcome. */
            outcome: cache.v1.Error.Outcome;

            /** Whether a retry may succeed. Retry mutations with the same client_id and request_seq. */
            retryable: boolean;

            /** A human-readable description. It may change between releases. */
            message: string;

            /** With WRONG_OWNER, STALE_EPOCH and NO_PRIMARY: the shard as this node knows it. */
            shard?: (cache.v1.ShardRecord|null)|undefined;

            /** For a partial Invalidate: the shards that it did not reach, at most 64. */
            unreached: cache.v1.InvalidatedShard[];

            /**
             * With NO_PRIMARY: the node is partitioned from the cluster's majority, so retrying soon, here or
             * elsewhere in its region, will not help.
             */
            cutOff: boolean;

            /** With OVERLOADED from a per-client rate limit: milliseconds to wait before retrying. */
            retryAfterMs: number;

            /** With OVERLOADED: the request waited too long in the node. Retry only few of these. */
            shed: boolean;

            /**
             * This node has found no serving primary of the shard for longer than a failover takes. Other
             * nodes may still reach one.
             */
            unavailable: boolean;

            /**
             * Creates a new Error instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Error instance
             */
            static create(properties: cache.v1.Error.$Shape): cache.v1.Error & cache.v1.Error.$Shape;
            static create(properties?: cache.v1.Error.$Properties): cache.v1.Error;

            /**
             * Encodes the specified Error message. Does not implicitly {@link cache.v1.Error.verify|verify} messages.
             * @param message Error message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.Error.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an Error message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.Error & cache.v1.Error.$Shape} Error
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.Error & cache.v1.Error.$Shape;
        }

        namespace Error {

            /** Properties of an Error. */
            interface $Properties {

                /** A stable error code such as NO_PRIMARY; see docs/reference/errors.md. */
                code?: (string|null)|undefined;

                /** Error outcome */
                outcome?: (cache.v1.Error.Outcome|null)|undefined;

                /** Whether a retry may succeed. Retry mutations with the same client_id and request_seq. */
                retryable?: (boolean|null)|undefined;

                /** A human-readable description. It may change between releases. */
                message?: (string|null)|undefined;

                /** With WRONG_OWNER, STALE_EPOCH and NO_PRIMARY: the shard as this node knows it. */
                shard?: (cache.v1.ShardRecord.$Properties|null)|undefined;

                /** For a partial Invalidate: the shards that it did not reach, at most 64. */
                unreached?: (cache.v1.InvalidatedShard.$Properties[]|null)|undefined;

                /**
                 * With NO_PRIMARY: the node is partitioned from the cluster's majority, so retrying soon, here or
                 * elsewhere in its region, will not help.
                 */
                cutOff?: (boolean|null)|undefined;

                /** With OVERLOADED from a per-client rate limit: milliseconds to wait before retrying. */
                retryAfterMs?: (number|null)|undefined;

                /** With OVERLOADED: the request waited too long in the node. Retry only few of these. */
                shed?: (boolean|null)|undefined;

                /**
                 * This node has found no serving primary of the shard for longer than a failover takes. Other
                 * nodes may still reach one.
                 */
                unavailable?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an Error. */
            type $Shape = cache.v1.Error.$Properties;

            /** Whether the failed request changed any data. */
            enum Outcome {

                /** OUTCOME_UNSPECIFIED value */
                OUTCOME_UNSPECIFIED = 0,

                /** It had no effect. */
                REFUSED = 1,

                /** It may have taken effect. */
                INDETERMINATE = 2
            }
        }

        /**
         * Properties of an OriginWorker.
         * @deprecated Use cache.v1.OriginWorker.$Properties instead.
         */
        interface IOriginWorker extends cache.v1.OriginWorker.$Properties {
        }

        /** A worker's status and capabilities, as it reports them. */
        class OriginWorker {

            /**
             * Constructs a new OriginWorker.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.OriginWorker.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** OriginWorker name. */
            name: string;

            /** starting, following, waiting, failing or serving. */
            state: string;

            /** The last error, while the worker is failing. */
            trouble: string;

            /** CDC lag: bytes of the database's WAL that are not yet processed. */
            lagBytes: number;

            /** Counters since worker start: row changes, invalidated keys and tags, loads, writes, failures. */
            changes: number;

            /** OriginWorker invalidated. */
            invalidated: number;

            /** OriginWorker loads. */
            loads: number;

            /** OriginWorker writes. */
            writes: number;

            /** OriginWorker failures. */
            failures: number;

            /** Items compared with their rows, and those that still differed after a recheck. */
            inspected: number;

            /** OriginWorker wrong. */
            wrong: number;

            /** Namespaces for which it serves read-through loads, and write-through writes. */
            loadsFor: string[];

            /** OriginWorker writesFor. */
            writesFor: string[];

            /** Namespaces for which it can flush write-behind batches. */
            flushesFor: string[];

            /**
             * Namespaces whose requests it relays to a source Redis during a migration, each with the
             * worker's term. The worker with the highest term gets the requests.
             */
            relaysFor: { [k: string]: number };

            /** How the items of each namespace in `flushes_for` map to rows. ListWorkers omits this field. */
            mappings: { [k: string]: cache.v1.TableMapping };

            /** Always true. Without it, a node of 1.0.0-rc.3 sends no `reclaim` task. */
            canReclaim: boolean;

            /** Namespaces whose items it invalidates when their rows change. */
            followsFor: string[];

            /** CDC lag: how long the oldest unprocessed WAL has existed, in milliseconds. */
            lagMs: number;

            /** The most recent error, even if the worker has recovered, and its age in milliseconds. */
            lastError: string;

            /** OriginWorker lastErrorAgeMs. */
            lastErrorAgeMs: number;

            /** What health checks judge. A worker that offers tasks must report them. ListWorkers omits them. */
            jobs: cache.v1.JobReport[];

            /** Whether it accepts `OriginTask.others`. */
            takesBatches: boolean;

            /**
             * Creates a new OriginWorker instance using the specified properties.
             * @param [properties] Properties to set
             * @returns OriginWorker instance
             */
            static create(properties: cache.v1.OriginWorker.$Shape): cache.v1.OriginWorker & cache.v1.OriginWorker.$Shape;
            static create(properties?: cache.v1.OriginWorker.$Properties): cache.v1.OriginWorker;

            /**
             * Encodes the specified OriginWorker message. Does not implicitly {@link cache.v1.OriginWorker.verify|verify} messages.
             * @param message OriginWorker message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.OriginWorker.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an OriginWorker message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.OriginWorker & cache.v1.OriginWorker.$Shape} OriginWorker
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.OriginWorker & cache.v1.OriginWorker.$Shape;
        }

        namespace OriginWorker {

            /** Properties of an OriginWorker. */
            interface $Properties {

                /** OriginWorker name */
                name?: (string|null)|undefined;

                /** starting, following, waiting, failing or serving. */
                state?: (string|null)|undefined;

                /** The last error, while the worker is failing. */
                trouble?: (string|null)|undefined;

                /** CDC lag: bytes of the database's WAL that are not yet processed. */
                lagBytes?: (number|null)|undefined;

                /** Counters since worker start: row changes, invalidated keys and tags, loads, writes, failures. */
                changes?: (number|null)|undefined;

                /** OriginWorker invalidated */
                invalidated?: (number|null)|undefined;

                /** OriginWorker loads */
                loads?: (number|null)|undefined;

                /** OriginWorker writes */
                writes?: (number|null)|undefined;

                /** OriginWorker failures */
                failures?: (number|null)|undefined;

                /** Items compared with their rows, and those that still differed after a recheck. */
                inspected?: (number|null)|undefined;

                /** OriginWorker wrong */
                wrong?: (number|null)|undefined;

                /** Namespaces for which it serves read-through loads, and write-through writes. */
                loadsFor?: (string[]|null)|undefined;

                /** OriginWorker writesFor */
                writesFor?: (string[]|null)|undefined;

                /** Namespaces for which it can flush write-behind batches. */
                flushesFor?: (string[]|null)|undefined;

                /**
                 * Namespaces whose requests it relays to a source Redis during a migration, each with the
                 * worker's term. The worker with the highest term gets the requests.
                 */
                relaysFor?: ({ [k: string]: number }|null)|undefined;

                /** How the items of each namespace in `flushes_for` map to rows. ListWorkers omits this field. */
                mappings?: ({ [k: string]: cache.v1.TableMapping.$Properties }|null)|undefined;

                /** Always true. Without it, a node of 1.0.0-rc.3 sends no `reclaim` task. */
                canReclaim?: (boolean|null)|undefined;

                /** Namespaces whose items it invalidates when their rows change. */
                followsFor?: (string[]|null)|undefined;

                /** CDC lag: how long the oldest unprocessed WAL has existed, in milliseconds. */
                lagMs?: (number|null)|undefined;

                /** The most recent error, even if the worker has recovered, and its age in milliseconds. */
                lastError?: (string|null)|undefined;

                /** OriginWorker lastErrorAgeMs */
                lastErrorAgeMs?: (number|null)|undefined;

                /** What health checks judge. A worker that offers tasks must report them. ListWorkers omits them. */
                jobs?: (cache.v1.JobReport.$Properties[]|null)|undefined;

                /** Whether it accepts `OriginTask.others`. */
                takesBatches?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an OriginWorker. */
            type $Shape = cache.v1.OriginWorker.$Properties;
        }

        /**
         * Properties of a JobReport.
         * @deprecated Use cache.v1.JobReport.$Properties instead.
         */
        interface IJobReport extends cache.v1.JobReport.$Properties {
        }

        /** Represents a JobReport. */
        class JobReport {

            /**
             * Constructs a new JobReport.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.JobReport.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** origin (loads and writes), cdc, import or purge. */
            kind: string;

            /** The namespace, or for purge a CDN or proxy, such as "fastly SERVICE". */
            name: string;

            /** False while the worker is starting, or passive while another does its job. */
            active: boolean;

            /** Why the worker cannot do the job, or is late with it; empty = no problem. */
            problem: string;

            /** For purge: the namespaces whose invalidations it purges. Empty = all but `queries`. */
            namespaces: string[];

            /**
             * Creates a new JobReport instance using the specified properties.
             * @param [properties] Properties to set
             * @returns JobReport instance
             */
            static create(properties: cache.v1.JobReport.$Shape): cache.v1.JobReport & cache.v1.JobReport.$Shape;
            static create(properties?: cache.v1.JobReport.$Properties): cache.v1.JobReport;

            /**
             * Encodes the specified JobReport message. Does not implicitly {@link cache.v1.JobReport.verify|verify} messages.
             * @param message JobReport message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.JobReport.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a JobReport message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.JobReport & cache.v1.JobReport.$Shape} JobReport
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.JobReport & cache.v1.JobReport.$Shape;
        }

        namespace JobReport {

            /** Properties of a JobReport. */
            interface $Properties {

                /** origin (loads and writes), cdc, import or purge. */
                kind?: (string|null)|undefined;

                /** The namespace, or for purge a CDN or proxy, such as "fastly SERVICE". */
                name?: (string|null)|undefined;

                /** False while the worker is starting, or passive while another does its job. */
                active?: (boolean|null)|undefined;

                /** Why the worker cannot do the job, or is late with it; empty = no problem. */
                problem?: (string|null)|undefined;

                /** For purge: the namespaces whose invalidations it purges. Empty = all but `queries`. */
                namespaces?: (string[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a JobReport. */
            type $Shape = cache.v1.JobReport.$Properties;
        }

        /**
         * Properties of a TableMapping.
         * @deprecated Use cache.v1.TableMapping.$Properties instead.
         */
        interface ITableMapping extends cache.v1.TableMapping.$Properties {
        }

        /** Represents a TableMapping. */
        class TableMapping {

            /**
             * Constructs a new TableMapping.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.TableMapping.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Whether an item is a JSON object of columns, so that nodes merge consecutive write-behind sets.
             * Otherwise each set replaces the previous one.
             */
            isRow: boolean;

            /** The row's columns without those of the key; empty = not known yet. */
            columns: string[];

            /** If the namespace has several tables: the first entry that matches a key applies instead. */
            byKey: cache.v1.KeyMapping[];

            /**
             * Creates a new TableMapping instance using the specified properties.
             * @param [properties] Properties to set
             * @returns TableMapping instance
             */
            static create(properties: cache.v1.TableMapping.$Shape): cache.v1.TableMapping & cache.v1.TableMapping.$Shape;
            static create(properties?: cache.v1.TableMapping.$Properties): cache.v1.TableMapping;

            /**
             * Encodes the specified TableMapping message. Does not implicitly {@link cache.v1.TableMapping.verify|verify} messages.
             * @param message TableMapping message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.TableMapping.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a TableMapping message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.TableMapping & cache.v1.TableMapping.$Shape} TableMapping
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.TableMapping & cache.v1.TableMapping.$Shape;
        }

        namespace TableMapping {

            /** Properties of a TableMapping. */
            interface $Properties {

                /**
                 * Whether an item is a JSON object of columns, so that nodes merge consecutive write-behind sets.
                 * Otherwise each set replaces the previous one.
                 */
                isRow?: (boolean|null)|undefined;

                /** The row's columns without those of the key; empty = not known yet. */
                columns?: (string[]|null)|undefined;

                /** If the namespace has several tables: the first entry that matches a key applies instead. */
                byKey?: (cache.v1.KeyMapping.$Properties[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a TableMapping. */
            type $Shape = cache.v1.TableMapping.$Properties;
        }

        /**
         * Properties of a KeyMapping.
         * @deprecated Use cache.v1.KeyMapping.$Properties instead.
         */
        interface IKeyMapping extends cache.v1.KeyMapping.$Properties {
        }

        /** The mapping of one table, as in TableMapping. */
        class KeyMapping {

            /**
             * Constructs a new KeyMapping.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.KeyMapping.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** The template of its keys, such as "user:{id}". */
            key: string;

            /** KeyMapping isRow. */
            isRow: boolean;

            /** KeyMapping columns. */
            columns: string[];

            /**
             * Creates a new KeyMapping instance using the specified properties.
             * @param [properties] Properties to set
             * @returns KeyMapping instance
             */
            static create(properties: cache.v1.KeyMapping.$Shape): cache.v1.KeyMapping & cache.v1.KeyMapping.$Shape;
            static create(properties?: cache.v1.KeyMapping.$Properties): cache.v1.KeyMapping;

            /**
             * Encodes the specified KeyMapping message. Does not implicitly {@link cache.v1.KeyMapping.verify|verify} messages.
             * @param message KeyMapping message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.KeyMapping.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a KeyMapping message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.KeyMapping & cache.v1.KeyMapping.$Shape} KeyMapping
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.KeyMapping & cache.v1.KeyMapping.$Shape;
        }

        namespace KeyMapping {

            /** Properties of a KeyMapping. */
            interface $Properties {

                /** The template of its keys, such as "user:{id}". */
                key?: (string|null)|undefined;

                /** KeyMapping isRow */
                isRow?: (boolean|null)|undefined;

                /** KeyMapping columns */
                columns?: (string[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a KeyMapping. */
            type $Shape = cache.v1.KeyMapping.$Properties;
        }

        /**
         * Properties of an ImportChunk.
         * @deprecated Use cache.v1.ImportChunk.$Properties instead.
         */
        interface IImportChunk extends cache.v1.ImportChunk.$Properties {
        }

        /** Represents an ImportChunk. */
        class ImportChunk {

            /**
             * Constructs a new ImportChunk.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ImportChunk.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Redis protocol bytes, split at arbitrary boundaries. */
            data: Uint8Array;

            /** In the first message only, like the fields below. */
            namespace: string;

            /**
             * The term of an importer that replicates from a source Redis. Its stream accesses the cluster's
             * own items, and closes streams with lower terms. 0 = an ordinary client.
             */
            term: number;

            /**
             * The node confirms once it has this version of the namespace's settings and all earlier writes
             * have finished.
             */
            configVersion: number;

            /**
             * Creates a new ImportChunk instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ImportChunk instance
             */
            static create(properties: cache.v1.ImportChunk.$Shape): cache.v1.ImportChunk & cache.v1.ImportChunk.$Shape;
            static create(properties?: cache.v1.ImportChunk.$Properties): cache.v1.ImportChunk;

            /**
             * Encodes the specified ImportChunk message. Does not implicitly {@link cache.v1.ImportChunk.verify|verify} messages.
             * @param message ImportChunk message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ImportChunk.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an ImportChunk message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ImportChunk & cache.v1.ImportChunk.$Shape} ImportChunk
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ImportChunk & cache.v1.ImportChunk.$Shape;
        }

        namespace ImportChunk {

            /** Properties of an ImportChunk. */
            interface $Properties {

                /** Redis protocol bytes, split at arbitrary boundaries. */
                data?: (Uint8Array|null)|undefined;

                /** In the first message only, like the fields below. */
                namespace?: (string|null)|undefined;

                /**
                 * The term of an importer that replicates from a source Redis. Its stream accesses the cluster's
                 * own items, and closes streams with lower terms. 0 = an ordinary client.
                 */
                term?: (number|null)|undefined;

                /**
                 * The node confirms once it has this version of the namespace's settings and all earlier writes
                 * have finished.
                 */
                configVersion?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an ImportChunk. */
            type $Shape = cache.v1.ImportChunk.$Properties;
        }

        /**
         * Properties of a WorkerMessage.
         * @deprecated Use cache.v1.WorkerMessage.$Properties instead.
         */
        interface IWorkerMessage extends cache.v1.WorkerMessage.$Properties {
        }

        /** Represents a WorkerMessage. */
        class WorkerMessage {

            /**
             * Constructs a new WorkerMessage.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.WorkerMessage.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Sent first, and after every change. */
            worker?: (cache.v1.OriginWorker|null)|undefined;

            /** WorkerMessage result. */
            result?: (cache.v1.TaskResult|null)|undefined;

            /** Results that were ready together with `result`. Only for a node that has sent `others` itself. */
            others: cache.v1.TaskResult[];

            /** WorkerMessage message. */
            message?: ("worker"|"result")|undefined;

            /**
             * Creates a new WorkerMessage instance using the specified properties.
             * @param [properties] Properties to set
             * @returns WorkerMessage instance
             */
            static create(properties: cache.v1.WorkerMessage.$Shape): cache.v1.WorkerMessage & cache.v1.WorkerMessage.$Shape;
            static create(properties?: cache.v1.WorkerMessage.$Properties): cache.v1.WorkerMessage;

            /**
             * Encodes the specified WorkerMessage message. Does not implicitly {@link cache.v1.WorkerMessage.verify|verify} messages.
             * @param message WorkerMessage message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.WorkerMessage.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a WorkerMessage message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.WorkerMessage & cache.v1.WorkerMessage.$Shape} WorkerMessage
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.WorkerMessage & cache.v1.WorkerMessage.$Shape;
        }

        namespace WorkerMessage {

            /** Properties of a WorkerMessage. */
            interface $Properties {

                /** Sent first, and after every change. */
                worker?: (cache.v1.OriginWorker.$Properties|null)|undefined;

                /** WorkerMessage result */
                result?: (cache.v1.TaskResult.$Properties|null)|undefined;

                /** Results that were ready together with `result`. Only for a node that has sent `others` itself. */
                others?: (cache.v1.TaskResult.$Properties[]|null)|undefined;

                /** WorkerMessage message */
                message?: ("worker"|"result")|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Narrowed shape of a WorkerMessage. */
            type $Shape = {
              worker?: cache.v1.OriginWorker.$Shape|null|undefined;
              result?: cache.v1.TaskResult.$Shape|null|undefined;
              others?: cache.v1.TaskResult.$Shape[]|null|undefined;
              $unknowns?: Uint8Array[];
            } & (
              ({ message?: undefined; worker?: null; result?: null }|{ message?: "worker"; worker: cache.v1.OriginWorker.$Shape; result?: null }|{ message?: "result"; worker?: null; result: cache.v1.TaskResult.$Shape })
            );
        }

        /**
         * Properties of an OriginTask.
         * @deprecated Use cache.v1.OriginTask.$Properties instead.
         */
        interface IOriginTask extends cache.v1.OriginTask.$Properties {
        }

        /** Represents an OriginTask. */
        class OriginTask {

            /**
             * Constructs a new OriginTask.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.OriginTask.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** OriginTask id. */
            id: number;

            /** OriginTask namespace. */
            namespace: string;

            /** Milliseconds that the node waits for the result. */
            deadlineMs: number;

            /** The key of the item to load. */
            load?: (Uint8Array|null)|undefined;

            /** OriginTask write. */
            write?: (cache.v1.WriteTask|null)|undefined;

            /** How many items to compare. */
            inspect?: (number|null)|undefined;

            /** OriginTask flush. */
            flush?: (cache.v1.FlushTask|null)|undefined;

            /**
             * A request for the source Redis, encoded as in src/model/relay.ts. The response is returned as
             * an item's value.
             */
            relay?: (Uint8Array|null)|undefined;

            /** Takes the namespace's slots back from other clusters, and invalidates the namespace. */
            reclaim?: (boolean|null)|undefined;

            /**
             * Further loads that became due together with this one, so that one query can serve them all.
             * Each has its own result.
             */
            others: cache.v1.OriginTask[];

            /** OriginTask task. */
            task?: ("load"|"write"|"inspect"|"flush"|"relay"|"reclaim")|undefined;

            /**
             * Creates a new OriginTask instance using the specified properties.
             * @param [properties] Properties to set
             * @returns OriginTask instance
             */
            static create(properties: cache.v1.OriginTask.$Shape): cache.v1.OriginTask & cache.v1.OriginTask.$Shape;
            static create(properties?: cache.v1.OriginTask.$Properties): cache.v1.OriginTask;

            /**
             * Encodes the specified OriginTask message. Does not implicitly {@link cache.v1.OriginTask.verify|verify} messages.
             * @param message OriginTask message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.OriginTask.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an OriginTask message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.OriginTask & cache.v1.OriginTask.$Shape} OriginTask
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.OriginTask & cache.v1.OriginTask.$Shape;
        }

        namespace OriginTask {

            /** Properties of an OriginTask. */
            interface $Properties {

                /** OriginTask id */
                id?: (number|null)|undefined;

                /** OriginTask namespace */
                namespace?: (string|null)|undefined;

                /** Milliseconds that the node waits for the result. */
                deadlineMs?: (number|null)|undefined;

                /** The key of the item to load. */
                load?: (Uint8Array|null)|undefined;

                /** OriginTask write */
                write?: (cache.v1.WriteTask.$Properties|null)|undefined;

                /** How many items to compare. */
                inspect?: (number|null)|undefined;

                /** OriginTask flush */
                flush?: (cache.v1.FlushTask.$Properties|null)|undefined;

                /**
                 * A request for the source Redis, encoded as in src/model/relay.ts. The response is returned as
                 * an item's value.
                 */
                relay?: (Uint8Array|null)|undefined;

                /** Takes the namespace's slots back from other clusters, and invalidates the namespace. */
                reclaim?: (boolean|null)|undefined;

                /**
                 * Further loads that became due together with this one, so that one query can serve them all.
                 * Each has its own result.
                 */
                others?: (cache.v1.OriginTask.$Properties[]|null)|undefined;

                /** OriginTask task */
                task?: ("load"|"write"|"inspect"|"flush"|"relay"|"reclaim")|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Narrowed shape of an OriginTask. */
            type $Shape = {
              id?: number|null|undefined;
              namespace?: string|null|undefined;
              deadlineMs?: number|null|undefined;
              load?: Uint8Array|null|undefined;
              write?: cache.v1.WriteTask.$Shape|null|undefined;
              inspect?: number|null|undefined;
              flush?: cache.v1.FlushTask.$Shape|null|undefined;
              relay?: Uint8Array|null|undefined;
              reclaim?: boolean|null|undefined;
              others?: cache.v1.OriginTask.$Shape[]|null|undefined;
              $unknowns?: Uint8Array[];
            } & (
              ({ task?: undefined; load?: null; write?: null; inspect?: null; flush?: null; relay?: null; reclaim?: null }|{ task?: "load"; load: Uint8Array; write?: null; inspect?: null; flush?: null; relay?: null; reclaim?: null }|{ task?: "write"; load?: null; write: cache.v1.WriteTask.$Shape; inspect?: null; flush?: null; relay?: null; reclaim?: null }|{ task?: "inspect"; load?: null; write?: null; inspect: number; flush?: null; relay?: null; reclaim?: null }|{ task?: "flush"; load?: null; write?: null; inspect?: null; flush: cache.v1.FlushTask.$Shape; relay?: null; reclaim?: null }|{ task?: "relay"; load?: null; write?: null; inspect?: null; flush?: null; relay: Uint8Array; reclaim?: null }|{ task?: "reclaim"; load?: null; write?: null; inspect?: null; flush?: null; relay?: null; reclaim: boolean })
            );
        }

        /**
         * Properties of a FlushTask.
         * @deprecated Use cache.v1.FlushTask.$Properties instead.
         */
        interface IFlushTask extends cache.v1.FlushTask.$Properties {
        }

        /** Write-behind changes for one transaction: it commits all rows that the origin accepts, or none. */
        class FlushTask {

            /**
             * Constructs a new FlushTask.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.FlushTask.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** FlushTask parts. */
            parts: cache.v1.FlushPart[];

            /** Always true. Without it, a worker of 1.0.0-rc.3 does not report delayed rows. */
            mayDelay: boolean;

            /** Always true. Without it, a worker of 1.0.0-rc.3 does not rely on `TableMapping.by_key`. */
            mapsByKey: boolean;

            /**
             * Creates a new FlushTask instance using the specified properties.
             * @param [properties] Properties to set
             * @returns FlushTask instance
             */
            static create(properties: cache.v1.FlushTask.$Shape): cache.v1.FlushTask & cache.v1.FlushTask.$Shape;
            static create(properties?: cache.v1.FlushTask.$Properties): cache.v1.FlushTask;

            /**
             * Encodes the specified FlushTask message. Does not implicitly {@link cache.v1.FlushTask.verify|verify} messages.
             * @param message FlushTask message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.FlushTask.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a FlushTask message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.FlushTask & cache.v1.FlushTask.$Shape} FlushTask
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.FlushTask & cache.v1.FlushTask.$Shape;
        }

        namespace FlushTask {

            /** Properties of a FlushTask. */
            interface $Properties {

                /** FlushTask parts */
                parts?: (cache.v1.FlushPart.$Properties[]|null)|undefined;

                /** Always true. Without it, a worker of 1.0.0-rc.3 does not report delayed rows. */
                mayDelay?: (boolean|null)|undefined;

                /** Always true. Without it, a worker of 1.0.0-rc.3 does not rely on `TableMapping.by_key`. */
                mapsByKey?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a FlushTask. */
            type $Shape = {
              parts?: cache.v1.FlushPart.$Shape[]|null|undefined;
              mayDelay?: boolean|null|undefined;
              mapsByKey?: boolean|null|undefined;
              $unknowns?: Uint8Array[];
            };
        }

        /**
         * Properties of a FlushPart.
         * @deprecated Use cache.v1.FlushPart.$Properties instead.
         */
        interface IFlushPart extends cache.v1.FlushPart.$Properties {
        }

        /** The changes of one shard. */
        class FlushPart {

            /**
             * Constructs a new FlushPart.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.FlushPart.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * A fencing token. The origin records it for the slots of all rows, and rejects the transaction
             * if any of them already has the same or a higher one.
             */
            batch: number;

            /** FlushPart rows. */
            rows: cache.v1.WriteTask[];

            /** Further slots to record the token for, even if they have no row in this batch. */
            fence?: (cache.v1.SlotSpan|null)|undefined;

            /**
             * The last `FlushResult.registration` that the node had before the batch began, or empty. The
             * origin rejects the transaction unless it is current.
             */
            registration?: (string|null)|undefined;

            /** Always true. Without it, a worker of 1.0.0-rc.3 takes the slots of other clusters. */
            yields: boolean;

            /**
             * Creates a new FlushPart instance using the specified properties.
             * @param [properties] Properties to set
             * @returns FlushPart instance
             */
            static create(properties: cache.v1.FlushPart.$Shape): cache.v1.FlushPart & cache.v1.FlushPart.$Shape;
            static create(properties?: cache.v1.FlushPart.$Properties): cache.v1.FlushPart;

            /**
             * Encodes the specified FlushPart message. Does not implicitly {@link cache.v1.FlushPart.verify|verify} messages.
             * @param message FlushPart message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.FlushPart.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a FlushPart message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.FlushPart & cache.v1.FlushPart.$Shape} FlushPart
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.FlushPart & cache.v1.FlushPart.$Shape;
        }

        namespace FlushPart {

            /** Properties of a FlushPart. */
            interface $Properties {

                /**
                 * A fencing token. The origin records it for the slots of all rows, and rejects the transaction
                 * if any of them already has the same or a higher one.
                 */
                batch?: (number|null)|undefined;

                /** FlushPart rows */
                rows?: (cache.v1.WriteTask.$Properties[]|null)|undefined;

                /** Further slots to record the token for, even if they have no row in this batch. */
                fence?: (cache.v1.SlotSpan.$Properties|null)|undefined;

                /**
                 * The last `FlushResult.registration` that the node had before the batch began, or empty. The
                 * origin rejects the transaction unless it is current.
                 */
                registration?: (string|null)|undefined;

                /** Always true. Without it, a worker of 1.0.0-rc.3 takes the slots of other clusters. */
                yields?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a FlushPart. */
            type $Shape = {
              batch?: number|null|undefined;
              rows?: cache.v1.WriteTask.$Shape[]|null|undefined;
              fence?: cache.v1.SlotSpan.$Shape|null|undefined;
              registration?: string|null|undefined;
              yields?: boolean|null|undefined;
              $unknowns?: Uint8Array[];
            };
        }

        /**
         * Properties of a SlotSpan.
         * @deprecated Use cache.v1.SlotSpan.$Properties instead.
         */
        interface ISlotSpan extends cache.v1.SlotSpan.$Properties {
        }

        /** An inclusive range of slots. */
        class SlotSpan {

            /**
             * Constructs a new SlotSpan.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.SlotSpan.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SlotSpan lo. */
            lo: number;

            /** SlotSpan hi. */
            hi: number;

            /**
             * Creates a new SlotSpan instance using the specified properties.
             * @param [properties] Properties to set
             * @returns SlotSpan instance
             */
            static create(properties: cache.v1.SlotSpan.$Shape): cache.v1.SlotSpan & cache.v1.SlotSpan.$Shape;
            static create(properties?: cache.v1.SlotSpan.$Properties): cache.v1.SlotSpan;

            /**
             * Encodes the specified SlotSpan message. Does not implicitly {@link cache.v1.SlotSpan.verify|verify} messages.
             * @param message SlotSpan message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.SlotSpan.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SlotSpan message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.SlotSpan & cache.v1.SlotSpan.$Shape} SlotSpan
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.SlotSpan & cache.v1.SlotSpan.$Shape;
        }

        namespace SlotSpan {

            /** Properties of a SlotSpan. */
            interface $Properties {

                /** SlotSpan lo */
                lo?: (number|null)|undefined;

                /** SlotSpan hi */
                hi?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a SlotSpan. */
            type $Shape = cache.v1.SlotSpan.$Properties;
        }

        /**
         * Properties of a WriteTask.
         * @deprecated Use cache.v1.WriteTask.$Properties instead.
         */
        interface IWriteTask extends cache.v1.WriteTask.$Properties {
        }

        /** Represents a WriteTask. */
        class WriteTask {

            /**
             * Constructs a new WriteTask.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.WriteTask.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** WriteTask key. */
            key: Uint8Array;

            /** WriteTask value. */
            value?: (Uint8Array|null)|undefined;

            /** Deletes the row. */
            delete?: (boolean|null)|undefined;

            /**
             * In a flush: the columns of `value` that come from earlier sets. Those that the table lacks are
             * ignored, since no later set could correct them.
             */
            carried: string[];

            /** Outside a flush: writes only if the item exists, and only if it has this value. */
            ifPresent: boolean;

            /** WriteTask ifValue. */
            ifValue?: (Uint8Array|null)|undefined;

            /**
             * In a flush: 0 = new, 1 = an earlier flush did not reach the row, 2 = it failed in one. Lower
             * stages are written first.
             */
            stage: number;

            /** WriteTask change. */
            change?: ("value"|"delete")|undefined;

            /**
             * Creates a new WriteTask instance using the specified properties.
             * @param [properties] Properties to set
             * @returns WriteTask instance
             */
            static create(properties: cache.v1.WriteTask.$Shape): cache.v1.WriteTask & cache.v1.WriteTask.$Shape;
            static create(properties?: cache.v1.WriteTask.$Properties): cache.v1.WriteTask;

            /**
             * Encodes the specified WriteTask message. Does not implicitly {@link cache.v1.WriteTask.verify|verify} messages.
             * @param message WriteTask message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.WriteTask.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a WriteTask message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.WriteTask & cache.v1.WriteTask.$Shape} WriteTask
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.WriteTask & cache.v1.WriteTask.$Shape;
        }

        namespace WriteTask {

            /** Properties of a WriteTask. */
            interface $Properties {

                /** WriteTask key */
                key?: (Uint8Array|null)|undefined;

                /** WriteTask value */
                value?: (Uint8Array|null)|undefined;

                /** Deletes the row. */
                "delete"?: (boolean|null);

                /**
                 * In a flush: the columns of `value` that come from earlier sets. Those that the table lacks are
                 * ignored, since no later set could correct them.
                 */
                carried?: (string[]|null)|undefined;

                /** Outside a flush: writes only if the item exists, and only if it has this value. */
                ifPresent?: (boolean|null)|undefined;

                /** WriteTask ifValue */
                ifValue?: (Uint8Array|null)|undefined;

                /**
                 * In a flush: 0 = new, 1 = an earlier flush did not reach the row, 2 = it failed in one. Lower
                 * stages are written first.
                 */
                stage?: (number|null)|undefined;

                /** WriteTask change */
                change?: ("value"|"delete")|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Narrowed shape of a WriteTask. */
            type $Shape = {
              key?: Uint8Array|null|undefined;
              value?: Uint8Array|null|undefined;
              "delete"?: boolean|null;
              carried?: string[]|null|undefined;
              ifPresent?: boolean|null|undefined;
              ifValue?: Uint8Array|null|undefined;
              stage?: number|null|undefined;
              $unknowns?: Uint8Array[];
            } & (
              ({ change?: undefined; value?: null; "delete"?: null }|{ change?: "value"; value: Uint8Array; "delete"?: null }|{ change?: "delete"; value?: null; "delete": boolean })
            );
        }

        /**
         * Properties of a TaskResult.
         * @deprecated Use cache.v1.TaskResult.$Properties instead.
         */
        interface ITaskResult extends cache.v1.TaskResult.$Properties {
        }

        /** Represents a TaskResult. */
        class TaskResult {

            /**
             * Constructs a new TaskResult.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.TaskResult.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** TaskResult id. */
            id: number;

            /** The item's current value in the origin. */
            item?: (cache.v1.OriginItem|null)|undefined;

            /** The origin has no such item. */
            notFound?: (boolean|null)|undefined;

            /** TaskResult failure. */
            failure?: (cache.v1.TaskFailure|null)|undefined;

            /** TaskResult inspection. */
            inspection?: (cache.v1.Inspection|null)|undefined;

            /** TaskResult flushed. */
            flushed?: (cache.v1.FlushResult|null)|undefined;

            /** A conditional write changed nothing. */
            conditionNotMet?: (boolean|null)|undefined;

            /** The number of slots that were taken back. */
            reclaimed?: (number|null)|undefined;

            /** With `not_found` for a delete: whether the origin had the item. */
            existed: boolean;

            /** TaskResult result. */
            result?: ("item"|"notFound"|"failure"|"inspection"|"flushed"|"conditionNotMet"|"reclaimed")|undefined;

            /**
             * Creates a new TaskResult instance using the specified properties.
             * @param [properties] Properties to set
             * @returns TaskResult instance
             */
            static create(properties: cache.v1.TaskResult.$Shape): cache.v1.TaskResult & cache.v1.TaskResult.$Shape;
            static create(properties?: cache.v1.TaskResult.$Properties): cache.v1.TaskResult;

            /**
             * Encodes the specified TaskResult message. Does not implicitly {@link cache.v1.TaskResult.verify|verify} messages.
             * @param message TaskResult message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.TaskResult.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a TaskResult message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.TaskResult & cache.v1.TaskResult.$Shape} TaskResult
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.TaskResult & cache.v1.TaskResult.$Shape;
        }

        namespace TaskResult {

            /** Properties of a TaskResult. */
            interface $Properties {

                /** TaskResult id */
                id?: (number|null)|undefined;

                /** The item's current value in the origin. */
                item?: (cache.v1.OriginItem.$Properties|null)|undefined;

                /** The origin has no such item. */
                notFound?: (boolean|null)|undefined;

                /** TaskResult failure */
                failure?: (cache.v1.TaskFailure.$Properties|null)|undefined;

                /** TaskResult inspection */
                inspection?: (cache.v1.Inspection.$Properties|null)|undefined;

                /** TaskResult flushed */
                flushed?: (cache.v1.FlushResult.$Properties|null)|undefined;

                /** A conditional write changed nothing. */
                conditionNotMet?: (boolean|null)|undefined;

                /** The number of slots that were taken back. */
                reclaimed?: (number|null)|undefined;

                /** With `not_found` for a delete: whether the origin had the item. */
                existed?: (boolean|null)|undefined;

                /** TaskResult result */
                result?: ("item"|"notFound"|"failure"|"inspection"|"flushed"|"conditionNotMet"|"reclaimed")|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Narrowed shape of a TaskResult. */
            type $Shape = {
              id?: number|null|undefined;
              item?: cache.v1.OriginItem.$Shape|null|undefined;
              notFound?: boolean|null|undefined;
              failure?: cache.v1.TaskFailure.$Shape|null|undefined;
              inspection?: cache.v1.Inspection.$Shape|null|undefined;
              flushed?: cache.v1.FlushResult.$Shape|null|undefined;
              conditionNotMet?: boolean|null|undefined;
              reclaimed?: number|null|undefined;
              existed?: boolean|null|undefined;
              $unknowns?: Uint8Array[];
            } & (
              ({ result?: undefined; item?: null; notFound?: null; failure?: null; inspection?: null; flushed?: null; conditionNotMet?: null; reclaimed?: null }|{ result?: "item"; item: cache.v1.OriginItem.$Shape; notFound?: null; failure?: null; inspection?: null; flushed?: null; conditionNotMet?: null; reclaimed?: null }|{ result?: "notFound"; item?: null; notFound: boolean; failure?: null; inspection?: null; flushed?: null; conditionNotMet?: null; reclaimed?: null }|{ result?: "failure"; item?: null; notFound?: null; failure: cache.v1.TaskFailure.$Shape; inspection?: null; flushed?: null; conditionNotMet?: null; reclaimed?: null }|{ result?: "inspection"; item?: null; notFound?: null; failure?: null; inspection: cache.v1.Inspection.$Shape; flushed?: null; conditionNotMet?: null; reclaimed?: null }|{ result?: "flushed"; item?: null; notFound?: null; failure?: null; inspection?: null; flushed: cache.v1.FlushResult.$Shape; conditionNotMet?: null; reclaimed?: null }|{ result?: "conditionNotMet"; item?: null; notFound?: null; failure?: null; inspection?: null; flushed?: null; conditionNotMet: boolean; reclaimed?: null }|{ result?: "reclaimed"; item?: null; notFound?: null; failure?: null; inspection?: null; flushed?: null; conditionNotMet?: null; reclaimed: number })
            );
        }

        /**
         * Properties of a FlushResult.
         * @deprecated Use cache.v1.FlushResult.$Properties instead.
         */
        interface IFlushResult extends cache.v1.FlushResult.$Properties {
        }

        /** Represents a FlushResult. */
        class FlushResult {

            /**
             * Constructs a new FlushResult.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.FlushResult.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Zero-based indexes of the parts whose batch was outdated. If there are any, nothing was
             * written.
             */
            outdated: number[];

            /** Rows that the origin rejected. All others, except `delayed`, were written. */
            refused: cache.v1.RefusedRow[];

            /**
             * Rows that were not written because other transactions lock them, or for lack of time. The node
             * retries them.
             */
            delayed: cache.v1.RefusedRow[];

            /**
             * Rows that the origin stored with other values than it was given, for example in a generated
             * column. The node invalidates their items.
             */
            altered: cache.v1.RowPosition[];

            /**
             * Set if a part had another registration than this current one. All parts are then outdated. It
             * changes whenever the origin may have forgotten or reassigned the cluster's fencing tokens.
             */
            registration: string;

            /** Whether the outdated parts are those whose slots another cluster has. */
            isTaken: boolean;

            /**
             * From a worker of 1.0.0-rc.3: zero-based indexes of the parts whose fence has left some slots to
             * another cluster.
             */
            yielded: number[];

            /**
             * Creates a new FlushResult instance using the specified properties.
             * @param [properties] Properties to set
             * @returns FlushResult instance
             */
            static create(properties: cache.v1.FlushResult.$Shape): cache.v1.FlushResult & cache.v1.FlushResult.$Shape;
            static create(properties?: cache.v1.FlushResult.$Properties): cache.v1.FlushResult;

            /**
             * Encodes the specified FlushResult message. Does not implicitly {@link cache.v1.FlushResult.verify|verify} messages.
             * @param message FlushResult message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.FlushResult.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a FlushResult message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.FlushResult & cache.v1.FlushResult.$Shape} FlushResult
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.FlushResult & cache.v1.FlushResult.$Shape;
        }

        namespace FlushResult {

            /** Properties of a FlushResult. */
            interface $Properties {

                /**
                 * Zero-based indexes of the parts whose batch was outdated. If there are any, nothing was
                 * written.
                 */
                outdated?: (number[]|null)|undefined;

                /** Rows that the origin rejected. All others, except `delayed`, were written. */
                refused?: (cache.v1.RefusedRow.$Properties[]|null)|undefined;

                /**
                 * Rows that were not written because other transactions lock them, or for lack of time. The node
                 * retries them.
                 */
                delayed?: (cache.v1.RefusedRow.$Properties[]|null)|undefined;

                /**
                 * Rows that the origin stored with other values than it was given, for example in a generated
                 * column. The node invalidates their items.
                 */
                altered?: (cache.v1.RowPosition.$Properties[]|null)|undefined;

                /**
                 * Set if a part had another registration than this current one. All parts are then outdated. It
                 * changes whenever the origin may have forgotten or reassigned the cluster's fencing tokens.
                 */
                registration?: (string|null)|undefined;

                /** Whether the outdated parts are those whose slots another cluster has. */
                isTaken?: (boolean|null)|undefined;

                /**
                 * From a worker of 1.0.0-rc.3: zero-based indexes of the parts whose fence has left some slots to
                 * another cluster.
                 */
                yielded?: (number[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a FlushResult. */
            type $Shape = cache.v1.FlushResult.$Properties;
        }

        /**
         * Properties of a RowPosition.
         * @deprecated Use cache.v1.RowPosition.$Properties instead.
         */
        interface IRowPosition extends cache.v1.RowPosition.$Properties {
        }

        /** Represents a RowPosition. */
        class RowPosition {

            /**
             * Constructs a new RowPosition.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.RowPosition.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Zero-based indexes of the part and of the row in it. */
            part: number;

            /** RowPosition row. */
            row: number;

            /**
             * Creates a new RowPosition instance using the specified properties.
             * @param [properties] Properties to set
             * @returns RowPosition instance
             */
            static create(properties: cache.v1.RowPosition.$Shape): cache.v1.RowPosition & cache.v1.RowPosition.$Shape;
            static create(properties?: cache.v1.RowPosition.$Properties): cache.v1.RowPosition;

            /**
             * Encodes the specified RowPosition message. Does not implicitly {@link cache.v1.RowPosition.verify|verify} messages.
             * @param message RowPosition message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.RowPosition.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RowPosition message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.RowPosition & cache.v1.RowPosition.$Shape} RowPosition
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.RowPosition & cache.v1.RowPosition.$Shape;
        }

        namespace RowPosition {

            /** Properties of a RowPosition. */
            interface $Properties {

                /** Zero-based indexes of the part and of the row in it. */
                part?: (number|null)|undefined;

                /** RowPosition row */
                row?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a RowPosition. */
            type $Shape = cache.v1.RowPosition.$Properties;
        }

        /**
         * Properties of a RefusedRow.
         * @deprecated Use cache.v1.RefusedRow.$Properties instead.
         */
        interface IRefusedRow extends cache.v1.RefusedRow.$Properties {
        }

        /** Represents a RefusedRow. */
        class RefusedRow {

            /**
             * Constructs a new RefusedRow.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.RefusedRow.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Zero-based indexes of the part and of the row in it. */
            part: number;

            /** RefusedRow row. */
            row: number;

            /** RefusedRow message. */
            message: string;

            /** For a delayed row: its next `WriteTask.stage`, or 0 to retry it after a pause. */
            stage: number;

            /**
             * Creates a new RefusedRow instance using the specified properties.
             * @param [properties] Properties to set
             * @returns RefusedRow instance
             */
            static create(properties: cache.v1.RefusedRow.$Shape): cache.v1.RefusedRow & cache.v1.RefusedRow.$Shape;
            static create(properties?: cache.v1.RefusedRow.$Properties): cache.v1.RefusedRow;

            /**
             * Encodes the specified RefusedRow message. Does not implicitly {@link cache.v1.RefusedRow.verify|verify} messages.
             * @param message RefusedRow message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.RefusedRow.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a RefusedRow message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.RefusedRow & cache.v1.RefusedRow.$Shape} RefusedRow
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.RefusedRow & cache.v1.RefusedRow.$Shape;
        }

        namespace RefusedRow {

            /** Properties of a RefusedRow. */
            interface $Properties {

                /** Zero-based indexes of the part and of the row in it. */
                part?: (number|null)|undefined;

                /** RefusedRow row */
                row?: (number|null)|undefined;

                /** RefusedRow message */
                message?: (string|null)|undefined;

                /** For a delayed row: its next `WriteTask.stage`, or 0 to retry it after a pause. */
                stage?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a RefusedRow. */
            type $Shape = cache.v1.RefusedRow.$Properties;
        }

        /**
         * Properties of an OriginItem.
         * @deprecated Use cache.v1.OriginItem.$Properties instead.
         */
        interface IOriginItem extends cache.v1.OriginItem.$Properties {
        }

        /** Represents an OriginItem. */
        class OriginItem {

            /**
             * Constructs a new OriginItem.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.OriginItem.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** OriginItem value. */
            value: Uint8Array;

            /** OriginItem tags. */
            tags: string[];

            /** The TTL in milliseconds; 0 = do not cache; unset = the namespace's default. */
            ttlMs?: (number|null)|undefined;

            /**
             * Creates a new OriginItem instance using the specified properties.
             * @param [properties] Properties to set
             * @returns OriginItem instance
             */
            static create(properties: cache.v1.OriginItem.$Shape): cache.v1.OriginItem & cache.v1.OriginItem.$Shape;
            static create(properties?: cache.v1.OriginItem.$Properties): cache.v1.OriginItem;

            /**
             * Encodes the specified OriginItem message. Does not implicitly {@link cache.v1.OriginItem.verify|verify} messages.
             * @param message OriginItem message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.OriginItem.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an OriginItem message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.OriginItem & cache.v1.OriginItem.$Shape} OriginItem
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.OriginItem & cache.v1.OriginItem.$Shape;
        }

        namespace OriginItem {

            /** Properties of an OriginItem. */
            interface $Properties {

                /** OriginItem value */
                value?: (Uint8Array|null)|undefined;

                /** OriginItem tags */
                tags?: (string[]|null)|undefined;

                /** The TTL in milliseconds; 0 = do not cache; unset = the namespace's default. */
                ttlMs?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an OriginItem. */
            type $Shape = cache.v1.OriginItem.$Properties;
        }

        /**
         * Properties of a TaskFailure.
         * @deprecated Use cache.v1.TaskFailure.$Properties instead.
         */
        interface ITaskFailure extends cache.v1.TaskFailure.$Properties {
        }

        /** Represents a TaskFailure. */
        class TaskFailure {

            /**
             * Constructs a new TaskFailure.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.TaskFailure.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** TaskFailure message. */
            message: string;

            /** Whether the write may have been applied. */
            isUnknown: boolean;

            /**
             * Creates a new TaskFailure instance using the specified properties.
             * @param [properties] Properties to set
             * @returns TaskFailure instance
             */
            static create(properties: cache.v1.TaskFailure.$Shape): cache.v1.TaskFailure & cache.v1.TaskFailure.$Shape;
            static create(properties?: cache.v1.TaskFailure.$Properties): cache.v1.TaskFailure;

            /**
             * Encodes the specified TaskFailure message. Does not implicitly {@link cache.v1.TaskFailure.verify|verify} messages.
             * @param message TaskFailure message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.TaskFailure.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a TaskFailure message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.TaskFailure & cache.v1.TaskFailure.$Shape} TaskFailure
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.TaskFailure & cache.v1.TaskFailure.$Shape;
        }

        namespace TaskFailure {

            /** Properties of a TaskFailure. */
            interface $Properties {

                /** TaskFailure message */
                message?: (string|null)|undefined;

                /** Whether the write may have been applied. */
                isUnknown?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a TaskFailure. */
            type $Shape = cache.v1.TaskFailure.$Properties;
        }

        /**
         * Properties of a ListFailedRequest.
         * @deprecated Use cache.v1.ListFailedRequest.$Properties instead.
         */
        interface IListFailedRequest extends cache.v1.ListFailedRequest.$Properties {
        }

        /** Represents a ListFailedRequest. */
        class ListFailedRequest {

            /**
             * Constructs a new ListFailedRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ListFailedRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ListFailedRequest namespace. */
            namespace: string;

            /**
             * Creates a new ListFailedRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ListFailedRequest instance
             */
            static create(properties: cache.v1.ListFailedRequest.$Shape): cache.v1.ListFailedRequest & cache.v1.ListFailedRequest.$Shape;
            static create(properties?: cache.v1.ListFailedRequest.$Properties): cache.v1.ListFailedRequest;

            /**
             * Encodes the specified ListFailedRequest message. Does not implicitly {@link cache.v1.ListFailedRequest.verify|verify} messages.
             * @param message ListFailedRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ListFailedRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListFailedRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ListFailedRequest & cache.v1.ListFailedRequest.$Shape} ListFailedRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListFailedRequest & cache.v1.ListFailedRequest.$Shape;
        }

        namespace ListFailedRequest {

            /** Properties of a ListFailedRequest. */
            interface $Properties {

                /** ListFailedRequest namespace */
                namespace?: (string|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ListFailedRequest. */
            type $Shape = cache.v1.ListFailedRequest.$Properties;
        }

        /**
         * Properties of a SettleFailedRequest.
         * @deprecated Use cache.v1.SettleFailedRequest.$Properties instead.
         */
        interface ISettleFailedRequest extends cache.v1.SettleFailedRequest.$Properties {
        }

        /** Represents a SettleFailedRequest. */
        class SettleFailedRequest {

            /**
             * Constructs a new SettleFailedRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.SettleFailedRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SettleFailedRequest namespace. */
            namespace: string;

            /** Empty = all. */
            keys: Uint8Array[];

            /**
             * Drops the changes instead of retrying them. The cached items are removed, and the origin's rows
             * stay unchanged.
             */
            drop: boolean;

            /**
             * Creates a new SettleFailedRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns SettleFailedRequest instance
             */
            static create(properties: cache.v1.SettleFailedRequest.$Shape): cache.v1.SettleFailedRequest & cache.v1.SettleFailedRequest.$Shape;
            static create(properties?: cache.v1.SettleFailedRequest.$Properties): cache.v1.SettleFailedRequest;

            /**
             * Encodes the specified SettleFailedRequest message. Does not implicitly {@link cache.v1.SettleFailedRequest.verify|verify} messages.
             * @param message SettleFailedRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.SettleFailedRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SettleFailedRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.SettleFailedRequest & cache.v1.SettleFailedRequest.$Shape} SettleFailedRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.SettleFailedRequest & cache.v1.SettleFailedRequest.$Shape;
        }

        namespace SettleFailedRequest {

            /** Properties of a SettleFailedRequest. */
            interface $Properties {

                /** SettleFailedRequest namespace */
                namespace?: (string|null)|undefined;

                /** Empty = all. */
                keys?: (Uint8Array[]|null)|undefined;

                /**
                 * Drops the changes instead of retrying them. The cached items are removed, and the origin's rows
                 * stay unchanged.
                 */
                drop?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a SettleFailedRequest. */
            type $Shape = cache.v1.SettleFailedRequest.$Properties;
        }

        /**
         * Properties of a FailedItems.
         * @deprecated Use cache.v1.FailedItems.$Properties instead.
         */
        interface IFailedItems extends cache.v1.FailedItems.$Properties {
        }

        /** Represents a FailedItems. */
        class FailedItems {

            /**
             * Constructs a new FailedItems.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.FailedItems.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** At most 1000 per shard. */
            items: cache.v1.FailedItem[];

            /**
             * Creates a new FailedItems instance using the specified properties.
             * @param [properties] Properties to set
             * @returns FailedItems instance
             */
            static create(properties: cache.v1.FailedItems.$Shape): cache.v1.FailedItems & cache.v1.FailedItems.$Shape;
            static create(properties?: cache.v1.FailedItems.$Properties): cache.v1.FailedItems;

            /**
             * Encodes the specified FailedItems message. Does not implicitly {@link cache.v1.FailedItems.verify|verify} messages.
             * @param message FailedItems message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.FailedItems.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a FailedItems message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.FailedItems & cache.v1.FailedItems.$Shape} FailedItems
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.FailedItems & cache.v1.FailedItems.$Shape;
        }

        namespace FailedItems {

            /** Properties of a FailedItems. */
            interface $Properties {

                /** At most 1000 per shard. */
                items?: (cache.v1.FailedItem.$Properties[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a FailedItems. */
            type $Shape = cache.v1.FailedItems.$Properties;
        }

        /**
         * Properties of a FailedItem.
         * @deprecated Use cache.v1.FailedItem.$Properties instead.
         */
        interface IFailedItem extends cache.v1.FailedItem.$Properties {
        }

        /** Represents a FailedItem. */
        class FailedItem {

            /**
             * Constructs a new FailedItem.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.FailedItem.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** FailedItem key. */
            key: Uint8Array;

            /** The origin's error message. */
            message: string;

            /** Milliseconds since the oldest change that the origin has not received. */
            ageMs: number;

            /**
             * Creates a new FailedItem instance using the specified properties.
             * @param [properties] Properties to set
             * @returns FailedItem instance
             */
            static create(properties: cache.v1.FailedItem.$Shape): cache.v1.FailedItem & cache.v1.FailedItem.$Shape;
            static create(properties?: cache.v1.FailedItem.$Properties): cache.v1.FailedItem;

            /**
             * Encodes the specified FailedItem message. Does not implicitly {@link cache.v1.FailedItem.verify|verify} messages.
             * @param message FailedItem message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.FailedItem.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a FailedItem message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.FailedItem & cache.v1.FailedItem.$Shape} FailedItem
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.FailedItem & cache.v1.FailedItem.$Shape;
        }

        namespace FailedItem {

            /** Properties of a FailedItem. */
            interface $Properties {

                /** FailedItem key */
                key?: (Uint8Array|null)|undefined;

                /** The origin's error message. */
                message?: (string|null)|undefined;

                /** Milliseconds since the oldest change that the origin has not received. */
                ageMs?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a FailedItem. */
            type $Shape = cache.v1.FailedItem.$Properties;
        }

        /**
         * Properties of a ReclaimRequest.
         * @deprecated Use cache.v1.ReclaimRequest.$Properties instead.
         */
        interface IReclaimRequest extends cache.v1.ReclaimRequest.$Properties {
        }

        /** Represents a ReclaimRequest. */
        class ReclaimRequest {

            /**
             * Constructs a new ReclaimRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ReclaimRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Creates a new ReclaimRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ReclaimRequest instance
             */
            static create(properties: cache.v1.ReclaimRequest.$Shape): cache.v1.ReclaimRequest & cache.v1.ReclaimRequest.$Shape;
            static create(properties?: cache.v1.ReclaimRequest.$Properties): cache.v1.ReclaimRequest;

            /**
             * Encodes the specified ReclaimRequest message. Does not implicitly {@link cache.v1.ReclaimRequest.verify|verify} messages.
             * @param message ReclaimRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ReclaimRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReclaimRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ReclaimRequest & cache.v1.ReclaimRequest.$Shape} ReclaimRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ReclaimRequest & cache.v1.ReclaimRequest.$Shape;
        }

        namespace ReclaimRequest {

            /** Properties of a ReclaimRequest. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ReclaimRequest. */
            type $Shape = cache.v1.ReclaimRequest.$Properties;
        }

        /**
         * Properties of a ReclaimResponse.
         * @deprecated Use cache.v1.ReclaimResponse.$Properties instead.
         */
        interface IReclaimResponse extends cache.v1.ReclaimResponse.$Properties {
        }

        /** Represents a ReclaimResponse. */
        class ReclaimResponse {

            /**
             * Constructs a new ReclaimResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ReclaimResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ReclaimResponse namespaces. */
            namespaces: cache.v1.ReclaimedNamespace[];

            /**
             * Creates a new ReclaimResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ReclaimResponse instance
             */
            static create(properties: cache.v1.ReclaimResponse.$Shape): cache.v1.ReclaimResponse & cache.v1.ReclaimResponse.$Shape;
            static create(properties?: cache.v1.ReclaimResponse.$Properties): cache.v1.ReclaimResponse;

            /**
             * Encodes the specified ReclaimResponse message. Does not implicitly {@link cache.v1.ReclaimResponse.verify|verify} messages.
             * @param message ReclaimResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ReclaimResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReclaimResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ReclaimResponse & cache.v1.ReclaimResponse.$Shape} ReclaimResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ReclaimResponse & cache.v1.ReclaimResponse.$Shape;
        }

        namespace ReclaimResponse {

            /** Properties of a ReclaimResponse. */
            interface $Properties {

                /** ReclaimResponse namespaces */
                namespaces?: (cache.v1.ReclaimedNamespace.$Properties[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ReclaimResponse. */
            type $Shape = cache.v1.ReclaimResponse.$Properties;
        }

        /**
         * Properties of a ReclaimedNamespace.
         * @deprecated Use cache.v1.ReclaimedNamespace.$Properties instead.
         */
        interface IReclaimedNamespace extends cache.v1.ReclaimedNamespace.$Properties {
        }

        /** Represents a ReclaimedNamespace. */
        class ReclaimedNamespace {

            /**
             * Constructs a new ReclaimedNamespace.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ReclaimedNamespace.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ReclaimedNamespace namespace. */
            namespace: string;

            /** The number of its slots that another cluster had. */
            slots: number;

            /**
             * Creates a new ReclaimedNamespace instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ReclaimedNamespace instance
             */
            static create(properties: cache.v1.ReclaimedNamespace.$Shape): cache.v1.ReclaimedNamespace & cache.v1.ReclaimedNamespace.$Shape;
            static create(properties?: cache.v1.ReclaimedNamespace.$Properties): cache.v1.ReclaimedNamespace;

            /**
             * Encodes the specified ReclaimedNamespace message. Does not implicitly {@link cache.v1.ReclaimedNamespace.verify|verify} messages.
             * @param message ReclaimedNamespace message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ReclaimedNamespace.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReclaimedNamespace message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ReclaimedNamespace & cache.v1.ReclaimedNamespace.$Shape} ReclaimedNamespace
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ReclaimedNamespace & cache.v1.ReclaimedNamespace.$Shape;
        }

        namespace ReclaimedNamespace {

            /** Properties of a ReclaimedNamespace. */
            interface $Properties {

                /** ReclaimedNamespace namespace */
                namespace?: (string|null)|undefined;

                /** The number of its slots that another cluster had. */
                slots?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ReclaimedNamespace. */
            type $Shape = cache.v1.ReclaimedNamespace.$Properties;
        }

        /**
         * Properties of a SampleKeysRequest.
         * @deprecated Use cache.v1.SampleKeysRequest.$Properties instead.
         */
        interface ISampleKeysRequest extends cache.v1.SampleKeysRequest.$Properties {
        }

        /** Represents a SampleKeysRequest. */
        class SampleKeysRequest {

            /**
             * Constructs a new SampleKeysRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.SampleKeysRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SampleKeysRequest namespace. */
            namespace: string;

            /** 1 to 10,000. Fewer may be returned. */
            count: number;

            /**
             * Creates a new SampleKeysRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns SampleKeysRequest instance
             */
            static create(properties: cache.v1.SampleKeysRequest.$Shape): cache.v1.SampleKeysRequest & cache.v1.SampleKeysRequest.$Shape;
            static create(properties?: cache.v1.SampleKeysRequest.$Properties): cache.v1.SampleKeysRequest;

            /**
             * Encodes the specified SampleKeysRequest message. Does not implicitly {@link cache.v1.SampleKeysRequest.verify|verify} messages.
             * @param message SampleKeysRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.SampleKeysRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SampleKeysRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.SampleKeysRequest & cache.v1.SampleKeysRequest.$Shape} SampleKeysRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.SampleKeysRequest & cache.v1.SampleKeysRequest.$Shape;
        }

        namespace SampleKeysRequest {

            /** Properties of a SampleKeysRequest. */
            interface $Properties {

                /** SampleKeysRequest namespace */
                namespace?: (string|null)|undefined;

                /** 1 to 10,000. Fewer may be returned. */
                count?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a SampleKeysRequest. */
            type $Shape = cache.v1.SampleKeysRequest.$Properties;
        }

        /**
         * Properties of a SampleKeysResponse.
         * @deprecated Use cache.v1.SampleKeysResponse.$Properties instead.
         */
        interface ISampleKeysResponse extends cache.v1.SampleKeysResponse.$Properties {
        }

        /** Represents a SampleKeysResponse. */
        class SampleKeysResponse {

            /**
             * Constructs a new SampleKeysResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.SampleKeysResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** SampleKeysResponse keys. */
            keys: Uint8Array[];

            /**
             * Creates a new SampleKeysResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns SampleKeysResponse instance
             */
            static create(properties: cache.v1.SampleKeysResponse.$Shape): cache.v1.SampleKeysResponse & cache.v1.SampleKeysResponse.$Shape;
            static create(properties?: cache.v1.SampleKeysResponse.$Properties): cache.v1.SampleKeysResponse;

            /**
             * Encodes the specified SampleKeysResponse message. Does not implicitly {@link cache.v1.SampleKeysResponse.verify|verify} messages.
             * @param message SampleKeysResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.SampleKeysResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a SampleKeysResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.SampleKeysResponse & cache.v1.SampleKeysResponse.$Shape} SampleKeysResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.SampleKeysResponse & cache.v1.SampleKeysResponse.$Shape;
        }

        namespace SampleKeysResponse {

            /** Properties of a SampleKeysResponse. */
            interface $Properties {

                /** SampleKeysResponse keys */
                keys?: (Uint8Array[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a SampleKeysResponse. */
            type $Shape = cache.v1.SampleKeysResponse.$Properties;
        }

        /**
         * Properties of a ListWorkersRequest.
         * @deprecated Use cache.v1.ListWorkersRequest.$Properties instead.
         */
        interface IListWorkersRequest extends cache.v1.ListWorkersRequest.$Properties {
        }

        /** Represents a ListWorkersRequest. */
        class ListWorkersRequest {

            /**
             * Constructs a new ListWorkersRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ListWorkersRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Creates a new ListWorkersRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ListWorkersRequest instance
             */
            static create(properties: cache.v1.ListWorkersRequest.$Shape): cache.v1.ListWorkersRequest & cache.v1.ListWorkersRequest.$Shape;
            static create(properties?: cache.v1.ListWorkersRequest.$Properties): cache.v1.ListWorkersRequest;

            /**
             * Encodes the specified ListWorkersRequest message. Does not implicitly {@link cache.v1.ListWorkersRequest.verify|verify} messages.
             * @param message ListWorkersRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ListWorkersRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListWorkersRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ListWorkersRequest & cache.v1.ListWorkersRequest.$Shape} ListWorkersRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListWorkersRequest & cache.v1.ListWorkersRequest.$Shape;
        }

        namespace ListWorkersRequest {

            /** Properties of a ListWorkersRequest. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ListWorkersRequest. */
            type $Shape = cache.v1.ListWorkersRequest.$Properties;
        }

        /**
         * Properties of a ListWorkersResponse.
         * @deprecated Use cache.v1.ListWorkersResponse.$Properties instead.
         */
        interface IListWorkersResponse extends cache.v1.ListWorkersResponse.$Properties {
        }

        /** Represents a ListWorkersResponse. */
        class ListWorkersResponse {

            /**
             * Constructs a new ListWorkersResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.ListWorkersResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ListWorkersResponse workers. */
            workers: cache.v1.OriginWorker[];

            /**
             * Creates a new ListWorkersResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ListWorkersResponse instance
             */
            static create(properties: cache.v1.ListWorkersResponse.$Shape): cache.v1.ListWorkersResponse & cache.v1.ListWorkersResponse.$Shape;
            static create(properties?: cache.v1.ListWorkersResponse.$Properties): cache.v1.ListWorkersResponse;

            /**
             * Encodes the specified ListWorkersResponse message. Does not implicitly {@link cache.v1.ListWorkersResponse.verify|verify} messages.
             * @param message ListWorkersResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.ListWorkersResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ListWorkersResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.ListWorkersResponse & cache.v1.ListWorkersResponse.$Shape} ListWorkersResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.ListWorkersResponse & cache.v1.ListWorkersResponse.$Shape;
        }

        namespace ListWorkersResponse {

            /** Properties of a ListWorkersResponse. */
            interface $Properties {

                /** ListWorkersResponse workers */
                workers?: (cache.v1.OriginWorker.$Properties[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ListWorkersResponse. */
            type $Shape = cache.v1.ListWorkersResponse.$Properties;
        }

        /**
         * Properties of an InspectRequest.
         * @deprecated Use cache.v1.InspectRequest.$Properties instead.
         */
        interface IInspectRequest extends cache.v1.InspectRequest.$Properties {
        }

        /** Represents an InspectRequest. */
        class InspectRequest {

            /**
             * Constructs a new InspectRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.InspectRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** InspectRequest namespace. */
            namespace: string;

            /** The number of items to compare, 1 to 10,000. */
            sample: number;

            /**
             * Creates a new InspectRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns InspectRequest instance
             */
            static create(properties: cache.v1.InspectRequest.$Shape): cache.v1.InspectRequest & cache.v1.InspectRequest.$Shape;
            static create(properties?: cache.v1.InspectRequest.$Properties): cache.v1.InspectRequest;

            /**
             * Encodes the specified InspectRequest message. Does not implicitly {@link cache.v1.InspectRequest.verify|verify} messages.
             * @param message InspectRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.InspectRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an InspectRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.InspectRequest & cache.v1.InspectRequest.$Shape} InspectRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.InspectRequest & cache.v1.InspectRequest.$Shape;
        }

        namespace InspectRequest {

            /** Properties of an InspectRequest. */
            interface $Properties {

                /** InspectRequest namespace */
                namespace?: (string|null)|undefined;

                /** The number of items to compare, 1 to 10,000. */
                sample?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an InspectRequest. */
            type $Shape = cache.v1.InspectRequest.$Properties;
        }

        /**
         * Properties of an Inspection.
         * @deprecated Use cache.v1.Inspection.$Properties instead.
         */
        interface IInspection extends cache.v1.Inspection.$Properties {
        }

        /** The result of an inspection. */
        class Inspection {

            /**
             * Constructs a new Inspection.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.Inspection.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Items that were sampled, and those that could be compared with a row. */
            sampled: number;

            /** Inspection compared. */
            compared: number;

            /** Items that still differed after allowing time for an invalidation. */
            wrong: number;

            /** The keys of up to 20 of those items. */
            wrongKeys: Uint8Array[];

            /**
             * Creates a new Inspection instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Inspection instance
             */
            static create(properties: cache.v1.Inspection.$Shape): cache.v1.Inspection & cache.v1.Inspection.$Shape;
            static create(properties?: cache.v1.Inspection.$Properties): cache.v1.Inspection;

            /**
             * Encodes the specified Inspection message. Does not implicitly {@link cache.v1.Inspection.verify|verify} messages.
             * @param message Inspection message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.Inspection.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an Inspection message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.Inspection & cache.v1.Inspection.$Shape} Inspection
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.Inspection & cache.v1.Inspection.$Shape;
        }

        namespace Inspection {

            /** Properties of an Inspection. */
            interface $Properties {

                /** Items that were sampled, and those that could be compared with a row. */
                sampled?: (number|null)|undefined;

                /** Inspection compared */
                compared?: (number|null)|undefined;

                /** Items that still differed after allowing time for an invalidation. */
                wrong?: (number|null)|undefined;

                /** The keys of up to 20 of those items. */
                wrongKeys?: (Uint8Array[]|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an Inspection. */
            type $Shape = cache.v1.Inspection.$Properties;
        }

        /**
         * Properties of a PeerHello.
         * @deprecated Use cache.v1.PeerHello.$Properties instead.
         */
        interface IPeerHello extends cache.v1.PeerHello.$Properties {
        }

        /** Represents a PeerHello. */
        class PeerHello {

            /**
             * Constructs a new PeerHello.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.PeerHello.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** The sender's cluster version. */
            protocol: number;

            /** PeerHello from. */
            from: string;

            /** The intended recipient. Any other node rejects the connection. */
            to: string;

            /** Ignored: one connection carries both lanes. */
            lane: cache.v1.PeerHello.Lane;

            /** The inclusive range of cluster versions that the sender supports; absent = version 1 only. */
            oldestVersion: number;

            /** PeerHello newestVersion. */
            newestVersion: number;

            /** The sender is configured to block automatic upgrades of the cluster version. */
            holdsVersion: boolean;

            /**
             * The sender's cluster id; empty if it has none yet. Nodes of different clusters reject each
             * other, even if one has taken over the other's address.
             */
            clusterId: string;

            /** The sender's advertised address, "host:port"; empty = unchanged. */
            address: string;

            /** A random id of the sender's process, to detect two processes with the same node id. */
            process: string;

            /** Always true. Without it, 1.0.0-rc.3 does not use the PeerFrame fields from `listens` on. */
            twoWay: boolean;

            /** The id of the sender's data directory. It reveals a replaced disk while there is no leader. */
            storeId: string;

            /** The sender's wall clock, in milliseconds since 1970; absent = unknown. */
            wallMs: number;

            /**
             * Creates a new PeerHello instance using the specified properties.
             * @param [properties] Properties to set
             * @returns PeerHello instance
             */
            static create(properties: cache.v1.PeerHello.$Shape): cache.v1.PeerHello & cache.v1.PeerHello.$Shape;
            static create(properties?: cache.v1.PeerHello.$Properties): cache.v1.PeerHello;

            /**
             * Encodes the specified PeerHello message. Does not implicitly {@link cache.v1.PeerHello.verify|verify} messages.
             * @param message PeerHello message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.PeerHello.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PeerHello message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.PeerHello & cache.v1.PeerHello.$Shape} PeerHello
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.PeerHello & cache.v1.PeerHello.$Shape;
        }

        namespace PeerHello {

            /** Properties of a PeerHello. */
            interface $Properties {

                /** The sender's cluster version. */
                protocol?: (number|null)|undefined;

                /** PeerHello from */
                from?: (string|null)|undefined;

                /** The intended recipient. Any other node rejects the connection. */
                to?: (string|null)|undefined;

                /** Ignored: one connection carries both lanes. */
                lane?: (cache.v1.PeerHello.Lane|null)|undefined;

                /** The inclusive range of cluster versions that the sender supports; absent = version 1 only. */
                oldestVersion?: (number|null)|undefined;

                /** PeerHello newestVersion */
                newestVersion?: (number|null)|undefined;

                /** The sender is configured to block automatic upgrades of the cluster version. */
                holdsVersion?: (boolean|null)|undefined;

                /**
                 * The sender's cluster id; empty if it has none yet. Nodes of different clusters reject each
                 * other, even if one has taken over the other's address.
                 */
                clusterId?: (string|null)|undefined;

                /** The sender's advertised address, "host:port"; empty = unchanged. */
                address?: (string|null)|undefined;

                /** A random id of the sender's process, to detect two processes with the same node id. */
                process?: (string|null)|undefined;

                /** Always true. Without it, 1.0.0-rc.3 does not use the PeerFrame fields from `listens` on. */
                twoWay?: (boolean|null)|undefined;

                /** The id of the sender's data directory. It reveals a replaced disk while there is no leader. */
                storeId?: (string|null)|undefined;

                /** The sender's wall clock, in milliseconds since 1970; absent = unknown. */
                wallMs?: (number|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a PeerHello. */
            type $Shape = cache.v1.PeerHello.$Properties;

            /** Lane enum. */
            enum Lane {

                /** LANE_UNSPECIFIED value */
                LANE_UNSPECIFIED = 0,

                /** CONTROL value */
                CONTROL = 1,

                /** BULK value */
                BULK = 2
            }
        }

        /**
         * Properties of a PeerMessage.
         * @deprecated Use cache.v1.PeerMessage.$Properties instead.
         */
        interface IPeerMessage extends cache.v1.PeerMessage.$Properties {
        }

        /** Represents a PeerMessage. */
        class PeerMessage {

            /**
             * Constructs a new PeerMessage.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.PeerMessage.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** PeerMessage kind. */
            kind: cache.v1.PeerMessage.Kind;

            /** PeerMessage payload. */
            payload: Uint8Array;

            /**
             * Creates a new PeerMessage instance using the specified properties.
             * @param [properties] Properties to set
             * @returns PeerMessage instance
             */
            static create(properties: cache.v1.PeerMessage.$Shape): cache.v1.PeerMessage & cache.v1.PeerMessage.$Shape;
            static create(properties?: cache.v1.PeerMessage.$Properties): cache.v1.PeerMessage;

            /**
             * Encodes the specified PeerMessage message. Does not implicitly {@link cache.v1.PeerMessage.verify|verify} messages.
             * @param message PeerMessage message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.PeerMessage.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PeerMessage message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.PeerMessage & cache.v1.PeerMessage.$Shape} PeerMessage
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.PeerMessage & cache.v1.PeerMessage.$Shape;
        }

        namespace PeerMessage {

            /** Properties of a PeerMessage. */
            interface $Properties {

                /** PeerMessage kind */
                kind?: (cache.v1.PeerMessage.Kind|null)|undefined;

                /** PeerMessage payload */
                payload?: (Uint8Array|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a PeerMessage. */
            type $Shape = cache.v1.PeerMessage.$Properties;

            /** Kind enum. */
            enum Kind {

                /** KIND_UNSPECIFIED value */
                KIND_UNSPECIFIED = 0,

                /** RAFT value */
                RAFT = 1,

                /** LEASE value */
                LEASE = 2,

                /** REPLICATION value */
                REPLICATION = 3,

                /** CALL value */
                CALL = 4,

                /** ANSWER value */
                ANSWER = 5,

                /** MEMORY value */
                MEMORY = 6
            }
        }

        /**
         * Properties of a PeerFrame.
         * @deprecated Use cache.v1.PeerFrame.$Properties instead.
         */
        interface IPeerFrame extends cache.v1.PeerFrame.$Properties {
        }

        /** Represents a PeerFrame. */
        class PeerFrame {

            /**
             * Constructs a new PeerFrame.
             * @param [properties] Properties to set
             */
            constructor(properties?: cache.v1.PeerFrame.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** PeerFrame hello. */
            hello?: (cache.v1.PeerHello|null)|undefined;

            /** In order: all messages for this peer from one turn of the sender's event loop. */
            messages: cache.v1.PeerMessage[];

            /**
             * Replaces `messages`: an encoded PeerFrame, compressed with raw deflate. Used only between
             * regions.
             */
            compressed: Uint8Array;

            /** From the caller: it has accepted the other process, and receives its messages on this stream. */
            listens: boolean;

            /**
             * From the caller: it switches to the connection that the other side opened. That side closes
             * this one, so both know that everything has arrived.
             */
            retires: boolean;

            /**
             * Flow control: the frame bytes received since the hello or the last receipt. Sent as soon as
             * they reach `receipt_bytes`.
             */
            receipt: number;

            /**
             * Replaces `messages`: the next fragment of an encoded PeerFrame of size `whole_bytes`. Other
             * frames may be interleaved, but not fragments of another frame.
             */
            part: Uint8Array;

            /** PeerFrame wholeBytes. */
            wholeBytes: number;

            /** The number of bytes after which a receipt is due, from this frame on. Initially 8 KiB. */
            receiptBytes: number;

            /** Another 8 KiB have arrived, but no receipt has been due for 100 ms. */
            receiving: boolean;

            /**
             * Creates a new PeerFrame instance using the specified properties.
             * @param [properties] Properties to set
             * @returns PeerFrame instance
             */
            static create(properties: cache.v1.PeerFrame.$Shape): cache.v1.PeerFrame & cache.v1.PeerFrame.$Shape;
            static create(properties?: cache.v1.PeerFrame.$Properties): cache.v1.PeerFrame;

            /**
             * Encodes the specified PeerFrame message. Does not implicitly {@link cache.v1.PeerFrame.verify|verify} messages.
             * @param message PeerFrame message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: cache.v1.PeerFrame.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PeerFrame message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {cache.v1.PeerFrame & cache.v1.PeerFrame.$Shape} PeerFrame
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): cache.v1.PeerFrame & cache.v1.PeerFrame.$Shape;
        }

        namespace PeerFrame {

            /** Properties of a PeerFrame. */
            interface $Properties {

                /** PeerFrame hello */
                hello?: (cache.v1.PeerHello.$Properties|null)|undefined;

                /** In order: all messages for this peer from one turn of the sender's event loop. */
                messages?: (cache.v1.PeerMessage.$Properties[]|null)|undefined;

                /**
                 * Replaces `messages`: an encoded PeerFrame, compressed with raw deflate. Used only between
                 * regions.
                 */
                compressed?: (Uint8Array|null)|undefined;

                /** From the caller: it has accepted the other process, and receives its messages on this stream. */
                listens?: (boolean|null)|undefined;

                /**
                 * From the caller: it switches to the connection that the other side opened. That side closes
                 * this one, so both know that everything has arrived.
                 */
                retires?: (boolean|null)|undefined;

                /**
                 * Flow control: the frame bytes received since the hello or the last receipt. Sent as soon as
                 * they reach `receipt_bytes`.
                 */
                receipt?: (number|null)|undefined;

                /**
                 * Replaces `messages`: the next fragment of an encoded PeerFrame of size `whole_bytes`. Other
                 * frames may be interleaved, but not fragments of another frame.
                 */
                part?: (Uint8Array|null)|undefined;

                /** PeerFrame wholeBytes */
                wholeBytes?: (number|null)|undefined;

                /** The number of bytes after which a receipt is due, from this frame on. Initially 8 KiB. */
                receiptBytes?: (number|null)|undefined;

                /** Another 8 KiB have arrived, but no receipt has been due for 100 ms. */
                receiving?: (boolean|null)|undefined;

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a PeerFrame. */
            type $Shape = cache.v1.PeerFrame.$Properties;
        }
    }
}

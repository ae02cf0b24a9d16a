// The interface for messages between nodes. They arrive at most once, and in no particular order
// across priority classes (lanes).

import type { ClusterVersion, SupportedVersions } from "../model/cluster-version.js";
import type { ClusterId, NodeId } from "../model/ids.js";

/** The core that a message belongs to. The payload is in that core's own encoding. */
export type PeerMessageKind = "raft" | "lease" | "replication" | "call" | "answer" | "memory";

/** Small and urgent messages use `control`, so that they do not wait behind bulk. */
export type PeerLane = "control" | "bulk";

export type PeerMessage = {
  readonly kind: PeerMessageKind;
  /** Valid only during the call that it is passed to, in both directions. */
  readonly payload: Uint8Array;
};

/** The information that a node sends to its peers when a connection begins. */
export type PeerInfo = {
  readonly versions: SupportedVersions;
  /** Whether its operator asked not to raise the cluster version automatically. */
  readonly holdsVersion: boolean;
  /** The random id of the process. */
  readonly process?: string;
  /** The id of its data directory. */
  readonly storeId?: string;
  /** Its cluster when it connected; empty or absent if it had none. */
  readonly cluster?: string;
  /** The address at which this node reached the peer; absent if only the peer has connected. */
  readonly address?: string;
};

/** A node of another cluster, whose connection was therefore rejected. */
export type ForeignPeer = {
  /** The node that was dialed, or the one that dialed this node by its name. */
  readonly node: NodeId;
  readonly cluster: string;
  /** Where this node dialed it, checking its certificate if TLS is on. Absent for a caller. */
  readonly address?: string;
};

/** A connecting process, as described by its handshake. */
export type PeerProcess = {
  readonly node: NodeId;
  /** The random id of the process. */
  readonly process: string;
  /** Its address for other nodes, "host:port"; empty means unchanged. */
  readonly address: string;
};

/**
 * The verdict on a connecting process. `welcome` disconnects other processes with its node id,
 * `beside` leaves them connected, and `later` asks it to retry. A refusal is final: another process
 * owns that id.
 */
export type Admission = "welcome" | "beside" | "later" | { readonly refusal: string };

export type CallQueue = {
  /** The bytes that can be added before the queue takes more than a round trip to drain. */
  readonly roomBytes: number;
  /** The age of the oldest message. */
  readonly waitedMs: number;
};

/**
 * Sends and receives messages. Messages on one lane to one peer arrive in order, except that calls
 * and responses keep their order only among themselves.
 */
export type PeerTransport = {
  /**
   * Sends a message, which may be lost. Never throws or blocks; the queue is bounded by `limits`.
   * Returns false if it will certainly not be sent: there is no connection, or the queue is full.
   */
  send(to: NodeId, lane: PeerLane, message: PeerMessage): boolean;
  /** Sets the handler of all received messages. Call this once, before anything is sent. */
  onMessage(handler: (from: NodeId, message: PeerMessage, process: string) => void): void;
  /**
   * Sets the listener for losses: calls or responses that were accepted for a peer may not arrive,
   * or a connection to it has ended. The sender of a lost message is always notified, never within
   * `send`.
   */
  onLoss(listener: (peer: NodeId) => void): void;
  /**
   * Sets a node's current addresses ("host:port"), the likeliest first. They replace the earlier
   * ones. The others are tried in turn while the node does not respond.
   */
  setAddress(node: NodeId, ...addresses: readonly string[]): void;
  /**
   * Sets the nodes that have left the cluster. Their connections stay open, but they are dialed
   * only after they have connected themselves, to learn of their removal or to rejoin.
   */
  setRemoved?(nodes: ReadonlySet<NodeId>): void;
  /** Sets whether a node is in another region, so that messages to it should be compressed. */
  setRemote?(node: NodeId, isRemote: boolean): void;
  /** Sets the duration of leases. With long ones, an unresponsive peer is disconnected later. */
  setLease?(ms: number): void;
  /** Bytes sent to a node so far, as they crossed the network. */
  sentBytesTo?(node: NodeId): number;
  /** The unsent calls and responses for a node; undefined without a connection. */
  callQueue?(node: NodeId): CallQueue | undefined;
  /**
   * Whether the link to or from a node has delivered data in the last `withinMs`, counted in steps
   * of 8 KiB. The node is then alive, and a late response may be queued behind that data.
   */
  hasRecentTraffic?(node: NodeId, withinMs: number): boolean;
  /**
   * Sets the callback that decides whether to admit each connecting process. `others` are the
   * connected processes with the same node id. Call this once; without a callback, all are
   * admitted.
   */
  onPeerConnect(listener: (peer: PeerProcess, others: readonly PeerProcess[]) => Admission): void;
  /** Sets the listener for peers' decisions on admitting this process. Call this once. */
  onAdmission?(listener: (by: NodeId, admission: Admission) => void): void;
  /**
   * The information that the connected process reported; undefined without a connection. For this
   * node: its own.
   */
  peerInfo(node: NodeId): PeerInfo | undefined;
  /** A peer's wall clock now, by its last handshake; undefined if it has reported none. */
  peerWall?(node: NodeId): number | undefined;
  /**
   * Sets the version of this node's cluster, unless a higher one was set before. Processes that do
   * not support it are disconnected. While it is below the supported ones, so are processes that
   * run at such a version.
   */
  setVersion(version: ClusterVersion): void;
  /**
   * Sets this node's cluster, once it is known. From then on, nodes of other clusters are refused.
   * They may have the same names, or use former addresses of this cluster's nodes.
   */
  setCluster(id: ClusterId): void;
  /** Sets the listener for each handshake with another cluster. Call this once. */
  onForeignPeer(listener: (peer: ForeignPeer) => void): void;
  /**
   * Sets the listener for each caller that is refused because neither its cluster version nor this
   * node's is supported. Call this once.
   */
  onOutdatedPeer?(listener: (peer: NodeId) => void): void;
};

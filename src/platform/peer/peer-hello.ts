// The peer handshake. Each node sends its supported and current cluster versions, and rejects an
// incompatible peer.

import type { cache } from "../../gen/messages.js";
import {
  type ClusterVersion,
  outdatedClusterAdvice,
  type SupportedVersions,
  supportsVersion,
} from "../../model/cluster-version.js";
import type { NodeId } from "../../model/ids.js";
import { foreignPeerText } from "../../model/released-texts.js";
import type { PeerInfo } from "../../ports/peer-transport.js";

/** What a node advertises about itself and its cluster. */
export type HelloInfo = PeerInfo & {
  readonly version: ClusterVersion;
  /** Empty until the node joins a cluster. */
  readonly cluster: string;
};

/** Creates this node's hellos and validates those of others. */
export class Handshake {
  readonly #self: NodeId;
  readonly #address: string;
  readonly #info: PeerInfo;
  /** The highest cluster version that this node knows of; 0 if none. */
  #known: ClusterVersion = 0;
  /** This node's cluster; empty while it belongs to none. */
  cluster = "";

  constructor(self: NodeId, info: PeerInfo, address = "") {
    this.#self = self;
    this.#address = address;
    this.#info = info;
  }

  set version(version: ClusterVersion) {
    this.#known = Math.max(this.#known, version);
  }

  /** The version to advertise. */
  #version(): ClusterVersion {
    return Math.max(this.#known, this.#info.versions.oldest);
  }

  /** The first message to a peer. */
  helloFor(peer: NodeId): cache.v1.PeerHello.$Properties {
    const { versions, holdsVersion } = this.#info;
    return {
      protocol: this.#version(),
      from: this.#self,
      to: peer,
      oldestVersion: versions.oldest,
      newestVersion: versions.newest,
      holdsVersion,
      clusterId: this.cluster,
      address: this.#address,
      process: this.#info.process ?? "",
      twoWay: true,
      storeId: this.#info.storeId ?? "",
      wallMs: Date.now(),
    };
  }

  /** Whether both nodes have a cluster, and not the same. */
  isForeign(cluster: string): boolean {
    return cluster !== "" && this.cluster !== "" && cluster !== this.cluster;
  }

  /**
   * Whether the peer may be serving a cluster at a version that this release only migrates from.
   * A low version alone proves nothing: the previous release reports one while it starts.
   */
  isOutdated({ version, cluster }: HelloInfo): boolean {
    const hasCluster = cluster !== "" || this.cluster !== "";
    return hasCluster && Math.max(this.#known, version) < this.#info.versions.oldest;
  }

  /**
   * Why the connection must be rejected: the nodes belong to different clusters ⚑, or one does not
   * support the other's cluster version. A new node has none yet, so the higher version applies.
   */
  rejectionReason(peer: NodeId, remote: HelloInfo): string | undefined {
    const { cluster } = remote;
    if (this.isForeign(cluster)) {
      return foreignPeerText({ node: peer, cluster }, { node: this.#self, cluster: this.cluster });
    }
    if (this.isOutdated(remote)) {
      const problem = `${peer} runs below cluster version ${this.#info.versions.oldest}`;
      return `${problem}: ${outdatedClusterAdvice}`;
    }
    const version = Math.max(this.#version(), remote.version);
    const tooOld = [
      { node: this.#self, versions: this.#info.versions },
      { node: peer, versions: remote.versions },
    ].find(({ versions }) => !supportsVersion(versions, version));
    if (tooOld === undefined) return undefined;
    const { node, versions } = tooOld;
    return (
      `the cluster has version ${version}, but the release on ${node} supports ` +
      `${rangeText(versions)}: install a compatible release`
    );
  }
}

export function peerInfoOf(hello: cache.v1.PeerHello): HelloInfo {
  const { protocol, oldestVersion, newestVersion, holdsVersion, process, storeId } = hello;
  const versions = { oldest: oldestVersion || 1, newest: newestVersion || 1 };
  return { version: protocol, versions, holdsVersion, cluster: hello.clusterId, process, storeId };
}

function rangeText({ oldest, newest }: SupportedVersions): string {
  return oldest === newest ? `only ${newest}` : `${oldest} to ${newest}`;
}

// Checks that other nodes still respond while their clients wait here in a blocking command, such
// as BLPOP. An element that is sent to a stalled or partitioned node is lost if that node never
// returns (PROTOCOL §16).

import type { Instant } from "../base/time.js";
import type { NodeId } from "../model/ids.js";
import type { DataNode } from "./data-node.js";

type Peer = { waiters: number; lastContactAt: Instant; probedAt: Instant };

/** One blocked request. */
export type PeerWait = { readonly isSilent: () => boolean; readonly end: () => void };

const probesPerLease = 4;

export class WaitingPeers {
  readonly #node: DataNode;
  readonly #peers = new Map<NodeId, Peer>();

  /** @param probe sends a no-op request, and calls `onReply` on a response */
  constructor(node: DataNode, probe: (to: NodeId, onReply: () => void) => void) {
    this.#node = node;
    node.onTick((now) => {
      const intervalMs = node.state.settings.leaseMs / probesPerLease;
      for (const [id, peer] of this.#peers) {
        if (now - Math.max(peer.lastContactAt, peer.probedAt) < intervalMs) continue;
        peer.probedAt = now;
        probe(id, () => {
          peer.lastContactAt = node.clock.now();
        });
      }
    });
  }

  begin(from: NodeId): PeerWait {
    const node = this.#node;
    const now = node.clock.now();
    const peer = this.#peers.get(from) ?? { waiters: 0, lastContactAt: now, probedAt: now };
    this.#peers.set(from, peer);
    peer.lastContactAt = now;
    peer.waiters++;
    return {
      isSilent: () => node.clock.now() - peer.lastContactAt > node.state.settings.leaseMs,
      end: () => {
        if (--peer.waiters === 0) this.#peers.delete(from);
      },
    };
  }
}

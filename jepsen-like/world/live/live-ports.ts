// The layout of a live cluster's block of ports. It differs from that of `holdfast dev`, because
// every link between two nodes needs a port for its proxy.

import { blockPorts, PortBlock } from "../../../test/support/port-block.js";

const blocks = 5;

/** The first port of live runs by default, and the number of their ports. */
export const defaultBasePort = 12_000;
export const portsOfRuns = blocks * blockPorts;

/** Distances from the gRPC ports. The launcher puts the HTTP ports at 100. */
const redisOffsets = { proxy: 110, cluster: 120 } as const;
const linksOffset = 10;
/** Nodes that fit a block with a link between any two of them and one to clients. */
const nodesMax = 7;

export class LivePorts implements AsyncDisposable {
  /** gRPC port of the first node. */
  readonly base: number;
  readonly #block: PortBlock;

  private constructor(block: PortBlock) {
    this.base = block.base;
    this.#block = block;
  }

  /**
   * Reserves the ports for a number of nodes.
   * @param firstPort the first of those that runs share
   * @throws {Error} when no block is free
   */
  static async reserve(nodes: number, firstPort = defaultBasePort): Promise<LivePorts> {
    if (nodes > nodesMax) throw new Error(`a live cluster has at most ${nodesMax} nodes`);
    return new LivePorts(await PortBlock.reserve({ firstPort, blocks }));
  }

  /** gRPC port of a node, by its position. */
  node(at: number): number {
    return this.base + at;
  }

  redis(at: number, kind: keyof typeof redisOffsets): number {
    return this.base + redisOffsets[kind] + at;
  }

  /** The port on which `from` reaches `to`. */
  link(from: number, to: number): number {
    return this.base + linksOffset + from * nodesMax + to;
  }

  /** The port on which clients reach a node: no node links to itself, so the diagonal is free. */
  clientLink(to: number): number {
    return this.link(to, to);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#block[Symbol.asyncDispose]();
  }
}

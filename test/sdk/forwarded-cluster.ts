// Real nodes in this process, each of which advertises the address of a forwarder. The nodes reach
// each other directly, so a test can change reachability for clients alone.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "vitest";
import { readNodeConfig, readNodeFields } from "../../src/server/config/node-config.js";
import { type RunningNode, startNode } from "../../src/server/node/start-node.js";
import { eventually } from "../eventually.js";
import { PortBlock } from "../support/port-block.js";
import { Forwarder } from "./forwarder.js";

export type ForwardedNode = {
  readonly id: string;
  /** Its listen address. */
  readonly address: string;
  readonly advertised: Forwarder;
  /** The number of configuration reloads. */
  reloads: number;
};

export type ForwardedCluster = AsyncDisposable & { readonly nodes: readonly ForwardedNode[] };

export async function startForwardedCluster(
  count: number,
  flagsOf: (id: string) => Promise<Record<string, string>> = () => Promise.resolve({}),
): Promise<ForwardedCluster> {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-forwarded-"));
  // A port that the system has chosen could go to a forwarder before its node listens on it.
  const ports = await PortBlock.reserve();
  const nodes: ForwardedNode[] = [];
  for (let at = 1; at <= count; at++) {
    const address = `127.0.0.1:${ports.base + at - 1}`;
    nodes.push({ id: `n${at}`, address, advertised: await Forwarder.start(address), reloads: 0 });
  }
  const start = async (node: ForwardedNode, at: number): Promise<RunningNode> => {
    const { id, address, advertised } = node;
    const others = nodes.filter((one) => one.id !== id);
    const flags = {
      id,
      data: join(folder, id),
      log: join(folder, `${id}.log`),
      listen: address,
      http: `127.0.0.1:${ports.base + 100 + at}`,
      advertise: advertised.address,
      voters: nodes.map((one) => `${one.id}@${one.advertised.address}`).join(),
      peers: others.map((one) => `${one.id}=${one.address}`).join(),
      shards: "6",
      // The nodes share this process with their clients, on a machine that may be busy.
      "lease-ms": "10000",
      ...(await flagsOf(id)),
    };
    const flagValues = new Map(Object.entries(flags));
    const onFatal = (reason: string): never => {
      throw new Error(reason);
    };
    return startNode(readNodeConfig(flagValues, "/"), onFatal, () => {
      node.reloads++;
      return readNodeFields(flagValues, "/");
    });
  };
  const running = await Promise.all(nodes.map(start));
  await eventually(() => {
    const served = running.map(({ node }) => node.servingShards().length);
    expect(Math.min(...served)).toBeGreaterThan(0);
    expect(served.reduce((sum, one) => sum + one)).toBe(6);
  });
  return {
    nodes,
    [Symbol.asyncDispose]: async () => {
      await Promise.all(running.map((one) => one.stop()));
      for (const { advertised } of nodes) advertised[Symbol.dispose]();
      await ports[Symbol.asyncDispose]();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

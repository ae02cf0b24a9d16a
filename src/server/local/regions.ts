// Assigns the nodes of a local cluster to regions, and sets the home region.

import { setTimeout as delay } from "node:timers/promises";
import type { ChannelCredentials } from "@grpc/grpc-js";
import { adminServiceDefinition } from "../../gen/services.js";
import { UsageError } from "../config/flags.js";
import { createNodeClient, NoResponse, queryNode } from "../node/query-node.js";

/** Parses "eu:2,us:2,ap:1" into one region per node. @throws {UsageError} */
export function regionsOf(text: string): readonly string[] {
  const seen = new Set<string>();
  return text.split(",").flatMap((part) => {
    const [, name = "", count = ""] = /^([a-z0-9-]{1,32}):([1-9]\d?)$/.exec(part.trim()) ?? [];
    if (name === "" || seen.has(name)) {
      throw new UsageError(`--regions is "${text}"; expected a list such as eu:2,us:2,ap:1`);
    }
    seen.add(name);
    return Array.from({ length: Number(count) }, () => name);
  });
}

/** The timeout for setting the home region, and the retry interval. */
const timeoutMs = 20_000;
const pauseMs = 250;

/**
 * Makes the first region the home region, unless the cluster has one. A home region with a single
 * node keeps the other replica in the next region. Returns the reason for a failure, or undefined
 * on success.
 */
export async function setHomeRegion(options: {
  readonly address: string;
  readonly regions: readonly string[];
  readonly credentials: ChannelCredentials | undefined;
  readonly signal: AbortSignal;
}): Promise<string | undefined> {
  const { address, regions, signal } = options;
  const [home = ""] = regions;
  if (new Set(regions).size < 2) return undefined;
  const isSmall = regions.filter((region) => region === home).length < 2;
  const settings = { home, survive: isSmall ? "region" : "zone" };
  const client = createNodeClient(address, options.credentials);
  try {
    let reason = "";
    for (let waitedMs = 0; waitedMs < timeoutMs && !signal.aborted; waitedMs += pauseMs) {
      const { getCluster, setCluster } = adminServiceDefinition;
      const current = await queryNode(client, getCluster, {}, 1000);
      if (!(current instanceof NoResponse) && current.regions?.home) return undefined;
      const request = { settings, requestId: `home-${process.pid}-${waitedMs}` };
      const changed = await queryNode(client, setCluster, request, 5000);
      if (!(changed instanceof NoResponse)) return undefined;
      reason = changed.reason;
      // A new cluster accepts the change a few seconds after it starts.
      await delay(pauseMs);
    }
    return signal.aborted ? undefined : reason;
  } finally {
    client.close();
  }
}

// Parses the initial Raft voters of a configuration: node IDs and addresses, optionally with the
// store ID of each data directory. All nodes are given the same list.

import { isNodeId, type NodeId, type StoreId, storeId } from "../../model/ids.js";
import { address, checkReachable } from "./address.js";
import { UsageError } from "./flags.js";

/** An initial voter, identified by its data directory. */
export type ConfiguredVoter = {
  readonly id: NodeId;
  readonly storeId: StoreId;
  readonly address: string;
};

/** A node that bootstraps the cluster together with others. */
export type InitialVoter = Pick<ConfiguredVoter, "id" | "address">;

/** Either voters with data directories, or initial voters by name; never both. */
export type InitialVoters = {
  readonly voters: readonly ConfiguredVoter[];
  readonly founders: readonly InitialVoter[];
};

/**
 * Reads "id@host:port,…" or "id=storeId@host:port,…". @throws {UsageError} describing the problem
 */
export function initialVotersOf(text: string | undefined, origin: string): InitialVoters {
  const voters: ConfiguredVoter[] = [];
  const founders: InitialVoter[] = [];
  for (const part of (text ?? "").split(",").flatMap((one) => one.trim() || [])) {
    const [, id = "", store, hostPort = ""] = /^([^=@]*)(?:=([^@]*))?@(.*)$/.exec(part) ?? [];
    if (!isNodeId(id) || (store !== undefined && !/^[0-9a-f]{32}$/.test(store))) {
      const form = "id@host:port, or id=storeId@host:port";
      throw new UsageError(`${origin}: "${part}" is not of the form ${form}`);
    }
    const isKnown = [...voters, ...founders].some((one) => one.id === id);
    if (isKnown) throw new UsageError(`${origin}: ${id} is listed twice`);
    const name = `${origin}: ${id}`;
    if (store === undefined) founders.push({ id, address: checkReachable(hostPort, name) });
    else voters.push({ id, storeId: storeId(store), address: address(hostPort, name) });
  }
  if (voters.length > 0 && founders.length > 0) {
    throw new UsageError(`${origin}: give a store ID for every voter, or for none`);
  }
  return { voters, founders };
}

/** Converts a voter in a JSON file to the form of the flag. */
export function voterText(value: unknown): string {
  if (typeof value !== "object" || value === null) return String(value);
  const { id, storeId: store, address: hostPort } = value as Record<string, unknown>;
  const hasNoStoreId = store === undefined && hostPort !== undefined;
  return `${String(id)}${hasNoStoreId ? "" : `=${String(store)}`}@${String(hostPort)}`;
}

// The groups of nodes that fail together within a region: zones and machines.

/** Where a node runs. */
export type Location = {
  readonly region: string;
  readonly zone: string;
  /** "host:port" */
  readonly address?: string;
};

/** Includes the region: zones of different regions may have the same name. */
export function zoneOf({ region, zone }: Location): string {
  return JSON.stringify([region, zone]);
}

/** Nodes that advertise the same host share a machine. */
export function machineOf({ address = "" }: Location): string {
  return hostOf(address);
}

export function hostOf(address: string): string {
  return address.slice(0, address.lastIndexOf(":"));
}

/**
 * A zone or machine that the Raft quorum depends on, although the cluster has nodes outside it.
 */
export function criticalDomain(
  nodes: readonly (Location & { readonly id: string })[],
  voters: readonly string[],
): { readonly name: string; readonly votes: number } | undefined {
  const voting = nodes.filter(({ id }) => voters.includes(id));
  for (const domainOf of [zoneOf, machineOf]) {
    for (const voter of voting) {
      const isInDomain = (node: Location): boolean => domainOf(node) === domainOf(voter);
      const votes = voting.filter(isInDomain).length;
      if (votes < 2 || 2 * votes < voters.length || nodes.every(isInDomain)) continue;
      const name = domainOf === zoneOf ? `zone ${voter.zone}` : `machine ${machineOf(voter)}`;
      return { name, votes };
    }
  }
  return undefined;
}

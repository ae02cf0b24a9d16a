// Resolves the host names of peers. A lookup may outlast the connection attempt that began it, and
// cannot be cancelled. Since libuv runs only two at a time, attempts share one lookup per name, and
// use its previous result while it is slow.

import dns, { type LookupAddress, type LookupOptions } from "node:dns";
import type { LookupFunction } from "node:net";

/** The wait for a lookup, with and without a previous result. Both end before the attempt does. */
const waitMs = { known: 100, unknown: 900 };
const hostsMax = 4096;

type Host = {
  addresses: LookupAddress[];
  isResolving: boolean;
  readonly waiters: Set<(error: Error | null) => void>;
};

const hosts = new Map<string, Host>();

/** The `lookup` option of a connection to a peer. */
export const lookupPeer: LookupFunction = (name, options, done) => {
  const host: Host = hosts.get(name) ?? { addresses: [], isResolving: false, waiters: new Set() };
  if (hosts.size >= hostsMax) hosts.clear();
  hosts.set(name, host);
  const finish = (error: Error | null): void => {
    clearTimeout(timer);
    host.waiters.delete(finish);
    const [first] = host.addresses;
    if (first === undefined) done(error ?? new Error(`the DNS lookup of ${name} is slow`), []);
    else if (options.all) done(null, host.addresses);
    else done(null, first.address, first.family);
  };
  const timer = setTimeout(finish, host.addresses.length > 0 ? waitMs.known : waitMs.unknown, null);
  host.waiters.add(finish);
  if (!host.isResolving) resolve(name, options, host);
};

function resolve(name: string, options: LookupOptions, host: Host): void {
  host.isResolving = true;
  dns.lookup(name, { ...options, all: true }, (error, addresses) => {
    host.isResolving = false;
    // Other errors concern the name server, not the peer.
    if (error?.code === "ENOTFOUND") host.addresses = [];
    else if (!error) host.addresses = addresses;
    for (const finish of host.waiters) finish(error);
  });
}

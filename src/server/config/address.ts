// Validates the "host:port" listen addresses of a configuration, and derives advertised ones.

import { type NetworkInterfaceInfo, networkInterfaces } from "node:os";
import { redactUrl } from "../../base/redaction.js";
import { hostOf } from "../../model/failure-domains.js";
import { UsageError } from "./flags.js";

/** Wildcard hosts. A node can listen on them, but they cannot be dialed. */
const wildcards: ReadonlySet<string> = new Set(["0.0.0.0", "[::]", "[::0]", "[0:0:0:0:0:0:0:0]"]);

/** @throws {UsageError} when the text is not "host:port" */
export function address(text: string, origin: string): string {
  const parts = /^(\[[0-9a-fA-F:]+\]|[A-Za-z0-9._-]+):(\d{1,5})$/.exec(text);
  const port = Number(parts?.[2]);
  if (parts !== null && port <= 65_535) return text;
  throw new UsageError(`${origin} is "${redactUrl(text)}"; it must be host:port`);
}

/** @throws {UsageError} when other nodes could not connect to the address */
export function checkReachable(text: string, origin: string): string {
  const checked = address(text, origin);
  if (wildcards.has(hostOf(checked))) {
    const name = "the address or host name that other machines connect to";
    throw new UsageError(`${origin} is "${text}", a wildcard address; give ${name}`);
  }
  if (checked.endsWith(":0")) throw new UsageError(`${origin} is "${text}"; it needs a port`);
  return checked;
}

/** The addresses in a configuration: this node's, if given, and the other nodes'. */
export type ConfiguredAddresses = {
  readonly own: string | undefined;
  readonly others: readonly string[];
};

/**
 * The advertised address. For a wildcard listener, this is the node's entry in `--voters`, or else
 * the machine's first reachable address of the same kind as the other nodes'.
 */
export function advertisedAddress(listen: string, { own, others }: ConfiguredAddresses): string {
  if (!wildcards.has(hostOf(listen))) return listen;
  if (own !== undefined) return own;
  const prefersIpv6 = others.length > 0 && others.every((one) => one.startsWith("["));
  const rank = ({ family, address: one }: NetworkInterfaceInfo): number =>
    (isLinkLocal(one) ? 2 : 0) + ((family === "IPv6") === prefersIpv6 ? 0 : 1);
  const external = Object.values(networkInterfaces())
    .flatMap((addresses) => addresses ?? [])
    // An IPv6 link-local address is unusable without its interface.
    .filter(({ internal, family, address: one }) => {
      return !internal && !(family === "IPv6" && isLinkLocal(one));
    })
    .sort((a, b) => rank(a) - rank(b))[0];
  const host = external?.family === "IPv6" ? `[${external.address}]` : external?.address;
  return `${host ?? "127.0.0.1"}${listen.slice(listen.lastIndexOf(":"))}`;
}

/** Link-local addresses are not routable, and may be the same on every machine. */
function isLinkLocal(one: string): boolean {
  return one.startsWith("169.254.") || /^fe[89ab]/i.test(one);
}

/** Another listener's advertised address: a wildcard is replaced by the node's advertised host. */
export function advertisedListener(listen: string, advertise: string): string {
  if (!wildcards.has(hostOf(listen))) return listen;
  return `${hostOf(advertise)}${listen.slice(listen.lastIndexOf(":"))}`;
}

/** Whether only this machine can reach a listener. An empty address means that there is none. */
export function isLocalOnly(one: string): boolean {
  const host = hostOf(one);
  return one === "" || host === "localhost" || host === "[::1]" || /^127(?:\.\d+){3}$/.test(host);
}

/** Without TLS nothing is authenticated, so by default only this machine may connect. */
export function requireLoopback(one: string): void {
  if (isLocalOnly(one)) return;
  throw new UsageError(
    `${one} is reachable from other machines and has no authentication; ` +
      "enable TLS (--tls-cert, --tls-key, --tls-ca; see `holdfast cert --help`), " +
      "listen on 127.0.0.1, or pass --insecure",
  );
}

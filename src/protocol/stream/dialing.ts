// Targets, channel options and error hints for all outgoing gRPC connections. Without these
// options, grpc-js would treat a host named `dns` or `unix` as a URI scheme, and send calls through
// the environment's HTTP proxy.

import { isIP } from "node:net";
import { experimental } from "@grpc/grpc-js";

/**
 * The scheme of the grpc-js resolver for "host:port". Each DNS resolver holds memory until it is
 * garbage collected, and on some builds of Node.js a file descriptor, so IP addresses do without.
 */
export function schemeOf(address: string): string {
  const version = isIP(experimental.splitHostPort(address)?.host ?? "");
  return version === 0 ? "dns" : `ipv${version}`;
}

/**
 * The grpc-js target for "host:port", whatever the host's name.
 * @param scheme the scheme of the address resolver
 */
export function targetOf(address: string, scheme = schemeOf(address)): string {
  return `${scheme}:${address}`;
}

/** Channel options of a direct connection, without a proxy. */
export const directChannelOptions = {
  "grpc.enable_http_proxy": 0,
  // Holdfast publishes no service config, so looking one up only costs time.
  "grpc.service_config_disable_resolution": 1,
} as const;

/** The cause of a failed connection when another kind of server listens at the address. */
const notGrpcText = "the server at that address does not speak gRPC";

/** A troubleshooting hint for the last connection failure. */
export function dialHint(failure: string): string {
  if (failure.includes(notGrpcText)) return `${notGrpcText}, or requires TLS`;
  if (/wrong version number|before secure TLS/.test(failure)) {
    return "the server at that address does not speak TLS";
  }
  // This machine's clock caused the rejection, not the CA.
  const validityError = /certificate (?:has expired|is not yet valid)/.exec(failure)?.[0];
  if (validityError !== undefined)
    return `a ${validityError}: renew it, or correct this machine's clock`;
  const certificate = /[^:]*certificate[^:]*$/.exec(failure)?.[0].trim();
  if (certificate !== undefined)
    return `certificate verification failed; check the CA (HOLDFAST_CA): ${certificate}`;
  return "is the cluster running?";
}

/** grpc-js's messages when the server closes the connection or responds with HTTP/1. */
const notHttp2: ReadonlySet<string> = new Set(["Failed to connect", "Protocol error"]);

/** Extracts the cause from grpc-js's connection error message. */
export function dialFailure(text: string): string {
  const match = /Last error: (?:Error: )?(.*?)\.? Resolution note:/.exec(text);
  // grpc-js adds the time, which would make every attempt a new message.
  const cause = (match?.[1] ?? text).replace(/ \(\d{4}-\d\d-\d\dT[\d:.]+Z\)$/, "");
  return notHttp2.has(cause) ? notGrpcText : cause;
}

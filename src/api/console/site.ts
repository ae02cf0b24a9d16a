// Protects the console against CSRF and DNS rebinding: checks the Host and Origin headers, and
// builds the Content Security Policy. Only pages served by nodes of this cluster are accepted,
// since any other site could act with its visitor's access.

import type { IncomingHttpHeaders } from "node:http";
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";

/** The address fields of a node's record. */
export type NodeAddresses = { readonly address: string; readonly httpAddress: string };

const anyAddress = /^(?:0\.0\.0\.0|\[[0:]+\])$/;
const ipAddress = /^(?:\d{1,3}(?:\.\d{1,3}){3}|\[[0-9a-f:.]+\])$/i;
/**
 * Container, service and local host names, which cannot be registered publicly. A host on the same
 * network can still spoof them, so they are trusted only where it could connect directly.
 */
const privateName = /^[^.]+$|\.(?:svc|local|internal|localdomain|lan|home\.arpa|test)$/;
const loopback = /^(?:localhost|127(?:\.\d{1,3}){3}|\[::1\])$/;

/** The maximum nodes that a page may reconnect to. Each lengthens the CSP header. */
const originsMax = 64;

/** The browser URL of a node's console; empty if it has none. */
export function consoleUrl({ address, httpAddress }: NodeAddresses, isSecure: boolean): string {
  if (httpAddress === "") return "";
  const [host, port] = splitHostPort(httpAddress);
  const target = anyAddress.test(host) ? splitHostPort(address)[0] : host;
  return `${isSecure ? "https" : "http"}://${target}:${port}`;
}

export type SiteRequest = {
  readonly headers: IncomingHttpHeaders;
  /** Whether the browser has checked the node's certificate, and with it the host. */
  readonly isSecure: boolean;
  /** Whether only this machine can connect to the address that was called. */
  readonly isLocal: boolean;
  readonly nodes: readonly NodeAddresses[];
};

/** The request properties that come from its connection. */
export function connectionOf(socket: Socket): Pick<SiteRequest, "isSecure" | "isLocal"> {
  const isLocal = /^(?:::ffff:)?127\.|^::1$/.test(socket.localAddress ?? "");
  return { isSecure: socket instanceof TLSSocket, isLocal };
}

/**
 * Returns the reason to reject a request, or undefined if it is allowed.
 * @param requiresOrigin whether the Origin header is required; browsers send it for mutations
 */
export function crossSiteProblem(
  request: SiteRequest,
  requiresOrigin: boolean,
): string | undefined {
  const { host = "", origin, "sec-fetch-site": site } = request.headers;
  if (!request.isSecure && !isOwnHost(host, request)) {
    return `Host header "${host.slice(0, 100)}" is not allowed; use a node's address or localhost`;
  }
  if (origin === undefined) {
    const isSameOrigin = site === undefined || site === "same-origin" || site === "none";
    return requiresOrigin || !isSameOrigin ? "cross-site requests are not allowed" : undefined;
  }
  return isOwnOrigin(origin, request) ? undefined : "cross-site requests are not allowed";
}

/**
 * A third party's host name may also resolve to this node. Without TLS, only IP addresses,
 * unregistrable names and the nodes' configured names are therefore accepted.
 */
function isOwnHost(host: string, { nodes, isLocal }: SiteRequest): boolean {
  const [name] = splitHostPort(host.toLowerCase());
  if (ipAddress.test(name) || name === "localhost" || name.endsWith(".localhost")) return true;
  if (!isLocal && privateName.test(name)) return true;
  return nodes.some((node) =>
    [node.address, node.httpAddress].some((one) => splitHostPort(one)[0].toLowerCase() === name),
  );
}

function isOwnOrigin(origin: string, { headers, isSecure, nodes }: SiteRequest): boolean {
  const scheme = isSecure ? "https" : "http";
  if (origin === `${scheme}://${headers.host}`) return true;
  // A reverse proxy changes the host or scheme. Pages cannot set this header, and browsers send it
  // only to HTTPS and localhost, which DNS rebinding cannot impersonate.
  if (headers["sec-fetch-site"] === "same-origin") return true;
  const expected = normalize(origin);
  return nodes.some((node) => normalize(consoleUrl(node, isSecure)) === expected);
}

/** Treats all names of this machine as equal, since users may type any of them. */
function normalize(origin: string): string {
  const [scheme = "", rest = ""] = origin.toLowerCase().split("://");
  const [host, port] = splitHostPort(rest);
  return `${scheme}://${loopback.test(host) ? "localhost" : host}:${port}`;
}

/** Host and port. Without a port, the port is empty. */
function splitHostPort(address: string): [host: string, port: string] {
  const parts = /^(\[[^\]]*\]|[^:]*)(?::(\d*))?$/.exec(address);
  return [parts?.[1] ?? "", parts?.[2] ?? ""];
}

/** The page's security headers: it may load only its own files and connect only to this cluster. */
export function pageHeaders(
  nodes: readonly NodeAddresses[],
  isSecure: boolean,
): Record<string, string> {
  const urls = nodes.map((node) => consoleUrl(node, isSecure)).filter((url) => url !== "");
  const target = ["'self'", ...new Set(urls.slice(0, originsMax))].join(" ");
  const policy = [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self' data:",
    `connect-src ${target}`,
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ];
  return {
    "content-security-policy": policy.join("; "),
    "x-content-type-options": "nosniff",
    "referrer-policy": "no-referrer",
    "cross-origin-opener-policy": "same-origin",
  };
}

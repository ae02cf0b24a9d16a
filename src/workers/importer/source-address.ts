// Parses the URL of a source Redis server and connects to it, with TLS and authentication. The
// password never appears in a message.

import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect, isIP, type Socket } from "node:net";
import { connect as connectSecurely } from "node:tls";
import { decodeTextFile } from "../../base/text-files.js";
import { invalid } from "../../model/cache-error.js";
import { ServerError } from "../../protocol/resp/reply-parser.js";
import { PemError, type PemText, parseCertificates, parseKeyPair } from "../../protocol/tls/pem.js";
import { encodingHint } from "../../sdk/http-target.js";
import { Connection, messageOf, Unreachable } from "./connection.js";
import type { Dial } from "./redis-server.js";

/** Connection options for a source server. */
export type OldServerOptions = {
  /** "redis://user:password@host:6379/2", or "rediss://…" with TLS. */
  readonly url: string;
  /** Used if the URL has no password. */
  readonly password?: string | undefined;
  /** Paths of PEM files: the server's CA, and the importer's client certificate and key. */
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
};

export type SourceAddress = {
  /** "host:port". */
  readonly address: string;
  /** Undefined if the URL specifies no database. */
  readonly database: number | undefined;
  readonly credentials: readonly string[];
  readonly tls: Readonly<Partial<Record<"ca" | "cert" | "key", string>>> | undefined;
};

/** The name that distinguishes importers from applications in `CLIENT LIST`. */
export const clientName = "holdfast-import";
const connectMsMax = 5000;

/** @throws {CacheError} INVALID_ARGUMENT when the URL is malformed, or a file cannot be read */
export function sourceAddressOf({ url, password, ...files }: OldServerOptions): SourceAddress {
  const parsed = URL.canParse(url) ? new URL(url) : undefined;
  const database = /^\/?(\d{1,5})?$/.exec(parsed?.pathname ?? "?");
  const isRedis = /^(?:redis|valkey)s?:$/.test(parsed?.protocol ?? "");
  if (!parsed?.hostname || !isRedis || database === null || parsed.search || parsed.hash) {
    const form = "redis://user:password@host:6379/0, or rediss://… for TLS";
    throw invalid(`invalid source server URL: expected ${form}; ${encodingHint}`);
  }
  const isSecure = parsed.protocol.endsWith("ss:") || parsed.protocol === "valkeys:";
  const named = (["ca", "cert", "key"] as const).find((name) => files[name] !== undefined);
  if (named && !isSecure) throw invalid(`${named} requires a rediss:// URL`);
  const [user, secret] = [
    percentDecode(parsed.username),
    percentDecode(parsed.password) || password,
  ];
  return {
    address: `${parsed.hostname}:${parsed.port || 6379}`,
    database: database[1] === undefined ? undefined : Number(database[1]),
    // As in redis-cli, a user name without a password is treated as the password.
    credentials: [user, secret ?? ""].filter((arg) => arg !== ""),
    tls: isSecure ? loadTlsFiles(files) : undefined,
  };
}

/** Reads the PEM files and normalizes their encoding for OpenSSL. */
function loadTlsFiles({
  ca,
  cert,
  key,
}: Pick<OldServerOptions, "ca" | "cert" | "key">): SourceAddress["tls"] {
  if ((cert === undefined) !== (key === undefined))
    throw invalid("cert and key must be given together");
  try {
    const authorities = ca === undefined ? undefined : parseCertificates(readPem("ca", ca));
    const pair = cert && key && parseKeyPair(readPem("cert", cert), readPem("key", key));
    return {
      ...(authorities && { ca: authorities.join("") }),
      ...(pair && { cert: pair.chain.join("") }),
      ...(pair && { key: `${pair.key.export({ type: "pkcs8", format: "pem" })}` }),
    };
  } catch (error) {
    throw error instanceof PemError ? invalid(error.message) : error;
  }
}

function readPem(name: string, path: string): PemText {
  try {
    return { text: decodeTextFile(readFileSync(path)), source: path };
  } catch (error) {
    throw invalid(`cannot read the ${name} file: ${messageOf(error)}`);
  }
}

/** Opens connections to one database of the source server, or of another node of its cluster. */
export function sourceDial(source: SourceAddress, database: number): Dial {
  return async (address, version) => {
    const connection = new Connection(await openSocket(address, source), address);
    try {
      if (source.credentials.length > 0) await connection.call("AUTH", ...source.credentials);
      if (version === 3) await connection.call("HELLO", 3);
      if (database > 0) await connection.call("SELECT", database);
      // Managed servers may refuse these, and the import works without them.
      const setupCommands = [
        ["CLIENT", "SETNAME", clientName],
        ["CLIENT", "NO-EVICT", "ON"],
      ];
      await Promise.all([
        connection.call("PING"),
        ...setupCommands.map((one) => connection.send(one)),
      ]);
      return connection;
    } catch (error) {
      connection.close();
      if (error instanceof ServerError) throw new ServerError(`${error.message} (${address})`);
      const hint = source.tls === undefined ? "; if the server uses TLS, use rediss://" : "";
      throw new Unreachable(`${messageOf(error)}${hint}`, false);
    }
  };
}

async function openSocket(
  address: string,
  { tls, address: first }: SourceAddress,
): Promise<Socket> {
  const hostOf = (one: string) => one.slice(0, one.lastIndexOf(":")).replace(/^\[|\]$/g, "");
  const host = hostOf(address);
  const endpoint = { host, port: Number(address.slice(address.lastIndexOf(":") + 1)) };
  // Cluster nodes often advertise addresses that their certificates do not cover.
  const servername = [host, hostOf(first)].find((name) => isIP(name) === 0);
  const socket =
    tls === undefined
      ? connect(endpoint)
      : connectSecurely({ ...endpoint, ...tls, ...(servername && { servername }) });
  try {
    const signal = AbortSignal.timeout(connectMsMax);
    await once(socket, tls === undefined ? "connect" : "secureConnect", { signal });
    return socket.setNoDelay(true).setKeepAlive(true, 10_000);
  } catch (error) {
    socket.on("error", () => undefined).destroy();
    const isTimeout = error instanceof Error && error.name === "AbortError";
    const reason = isTimeout ? `connection timed out after ${connectMsMax} ms` : messageOf(error);
    throw new Unreachable(`${address}: ${reason}`, false);
  }
}

/** A percent sign that is not followed by a code is kept literally. */
function percentDecode(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

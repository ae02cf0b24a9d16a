// The directory of a private CA: `ca.pem`, `ca.key`, and two files per certificate. Keys are
// readable only by their owner.

import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { isIPv6 } from "node:net";
import { join } from "node:path";
import { decodeTextFile } from "../../base/text-files.js";
import { parseCertificateIdentity } from "../../model/certificate-identity.js";
import { makeDirectory } from "../../platform/make-directory.js";
import { PemError, parseCertificates, parseKeyPair } from "../../protocol/tls/pem.js";
import { UsageError } from "../config/flags.js";
import { issue, type KeyPair, makeAuthority, type Subject } from "./authority.js";

/** Days for which an authority and a certificate are valid. */
export const defaultDays = { authority: 3650, certificate: 365 } as const;

const ownerOnly = 0o600;
const worldReadable = 0o644;

/**
 * Creates a certificate authority in the folder.
 * @throws {UsageError} when the folder has one already
 */
export async function initAuthority(folder: string, days: number): Promise<string> {
  const [certPath, keyPath] = authorityPaths(folder);
  if (existsSync(keyPath) || existsSync(certPath)) {
    throw new UsageError(`${folder} already has a CA; use --renew to add a new one`);
  }
  const { cert, key } = await makeAuthority(days);
  makeDirectory(folder);
  writeSecret(keyPath, key);
  writeAtomically(certPath, cert, worldReadable);
  return certPath;
}

/**
 * Replaces the folder's authority. `ca.pem` then has the new one first and the old ones after it,
 * so that certificates of either are accepted.
 */
export async function renewAuthority(folder: string, days: number): Promise<string> {
  const [certPath, keyPath] = authorityPaths(folder);
  const before = readPem(certPath);
  const { cert, key } = await makeAuthority(days);
  writeAtomically(certPath, cert + before, worldReadable);
  writeSecret(keyPath, key);
  return certPath;
}

/** Leaves only the current authority in `ca.pem`. */
export function retireAuthorities(folder: string): string {
  const [certPath] = authorityPaths(folder);
  writeAtomically(certPath, firstCertificate(readPem(certPath)), worldReadable);
  return certPath;
}

/** Signs a certificate into `NAME.pem` and `NAME.key`, and replaces earlier ones. */
export async function writeCertificate(
  folder: string,
  subject: Subject,
  { days, to = folder, file }: { days: number; to?: string; file: string },
): Promise<string> {
  const [certPath, keyPath] = authorityPaths(folder);
  const { cert, key } = await issue(readAuthority(certPath, keyPath), subject, days);
  makeDirectory(to);
  const path = join(to, `${file}.pem`);
  writeSecret(join(to, `${file}.key`), key);
  writeAtomically(path, cert, worldReadable);
  return path;
}

/**
 * What an existing node certificate covers; undefined if there is no such file.
 * @throws {UsageError} when it is unreadable
 */
export function readCoverage(path: string): { hosts: string[]; processes: number } | undefined {
  if (!existsSync(path)) return undefined;
  try {
    const [leaf] = parseCertificates({ text: readPem(path), source: path });
    const names = leaf?.subjectAltName ?? "";
    const identity = parseCertificateIdentity(names, 0);
    const hosts = names.split(", ").flatMap((one) => {
      const host = /^(?:DNS|IP Address):(.+)$/.exec(one)?.[1];
      if (host === undefined) return [];
      // OpenSSL prints ::1 as 0:0:0:0:0:0:0:1.
      return isIPv6(host) ? new URL(`http://[${host}]`).hostname.slice(1, -1) : host;
    });
    return { hosts, processes: identity?.kind === "node" ? identity.processes : 1 };
  } catch (error) {
    if (!(error instanceof PemError)) throw error;
    throw new UsageError(`${error.message}; to replace it, give both --hosts and --processes`);
  }
}

/** Writes a file that only its owner can read. */
export function writeSecret(path: string, text: string): void {
  writeAtomically(path, text, ownerOnly);
}

/** Reads the CA's files and normalizes their encoding for signing. */
function readAuthority(certPath: string, keyPath: string): KeyPair {
  const textOf = (source: string) => ({ text: readPem(source), source });
  try {
    const { chain, key } = parseKeyPair(textOf(certPath), textOf(keyPath));
    if (key.asymmetricKeyDetails?.namedCurve !== "prime256v1") {
      const fix = "issue certificates with that CA's own tools";
      throw new UsageError(`${keyPath} is not a P-256 key; ${fix}`);
    }
    return { cert: `${chain[0]}`, key: `${key.export({ type: "pkcs8", format: "pem" })}` };
  } catch (error) {
    throw error instanceof PemError ? new UsageError(error.message) : error;
  }
}

function authorityPaths(folder: string): [cert: string, key: string] {
  return [join(folder, "ca.pem"), join(folder, "ca.key")];
}

/** Replaces a file atomically. */
function writeAtomically(path: string, text: string, mode: number): void {
  const temporary = `${path}.new`;
  // An existing file would keep its permissions.
  rmSync(temporary, { force: true });
  writeFileSync(temporary, text, { mode, flag: "wx" });
  renameSync(temporary, path);
}

function readPem(path: string): string {
  try {
    return decodeTextFile(readFileSync(path));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const hint = code === "ENOENT" ? "; create a CA with `holdfast cert init`" : "";
    throw new UsageError(`${path} cannot be read: ${code}${hint}`);
  }
}

const oneCertificate = /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----\s*/;

function firstCertificate(text: string): string {
  return oneCertificate.exec(text)?.[0] ?? text;
}

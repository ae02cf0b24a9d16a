// Loads a node's certificate, key and CA certificate, and reloads them when the files change.

import { readFile } from "node:fs/promises";
import { createSecureContext, type SecureContext, type SecureContextOptions } from "node:tls";
import { decodeTextFile } from "../base/text-files.js";
import {
  type CertificateIdentity,
  coversNodeId,
  parseCertificateIdentity,
} from "../model/certificate-identity.js";
import type { Logger } from "../ports/logger.js";
import type { Metrics } from "../ports/metrics.js";
import {
  type Chain,
  chainFrom,
  PemError,
  parseCertificates,
  parseKeyPair,
} from "../protocol/tls/pem.js";
import { CertificateWatch } from "./certificate-watch.js";

export type TlsPaths = { readonly cert: string; readonly key: string; readonly ca: string };

/** The files cannot be used. The message names the file and the reason. */
export class TlsFileError extends Error {
  override readonly name = "TlsFileError";
}

/** Milliseconds between checks of the files. */
const pollMs = 1000;
/** The log warns when the certificate expires within this many days. */
const warningDays = 14;
const dayMs = 24 * 3_600_000;

/**
 * A peer's clock may be behind by this much, and would refuse a certificate that has just become
 * valid.
 */
const clockSkewMs = 10_000;

type LoadedMaterial = {
  readonly options: SecureContextOptions;
  readonly context: SecureContext;
  readonly texts: readonly string[];
  /** The fingerprints of the trusted CA certificates. */
  readonly authorities: ReadonlySet<string>;
  readonly name: CertificateIdentity | undefined;
  /** The period in which the certificate and all its issuers are valid. */
  readonly notBefore: number;
  readonly expiresAt: number;
  /** Whether the CA's expiry limits the certificate, so that the CA must be renewed first. */
  readonly isLimitedByCa: boolean;
  /**
   * Why the certificate is unusable for peer connections, even if clients accept it; else
   * undefined.
   */
  readonly peerProblem: string | undefined;
};

export class TlsMaterial implements Disposable {
  /** The open connections whose other side has a certificate. */
  readonly connections = new CertificateWatch(() => this.#loaded.authorities);
  readonly #paths: TlsPaths;
  readonly #listeners = new Set<(options: SecureContextOptions) => void>();
  #loaded: LoadedMaterial;
  #pollTimer: NodeJS.Timeout | undefined;
  /** The last reported reason why changed files are not used. */
  #lastError = "";
  /** The days that were left at the last warning. */
  #daysAtWarning: number | undefined;

  private constructor(paths: TlsPaths, loaded: LoadedMaterial) {
    this.#paths = paths;
    this.#loaded = loaded;
  }

  /** @throws {TlsFileError} when a file is missing, malformed, or does not match the others */
  static async open(paths: TlsPaths): Promise<TlsMaterial> {
    return new TlsMaterial(paths, await load(paths));
  }

  get options(): SecureContextOptions {
    return this.#loaded.options;
  }

  get context(): SecureContext {
    return this.#loaded.context;
  }

  /** The node or user that the certificate identifies. */
  get name(): CertificateIdentity | undefined {
    return this.#loaded.name;
  }

  /** Why peers could not connect to this node; undefined if they can. */
  get peerProblem(): string | undefined {
    return this.#loaded.peerProblem;
  }

  onChange(listener: (options: SecureContextOptions) => void): void {
    this.#listeners.add(listener);
  }

  /** Watches the files of node `id` until this object is disposed of. */
  watch(
    id: string,
    { logger, metrics }: { readonly logger: Logger; readonly metrics: Metrics },
  ): void {
    // Repeated every day: a node may run for years after its start.
    const report = (): void => {
      const { notBefore, expiresAt, isLimitedByCa } = this.#loaded;
      metrics.gauge("holdfast_certificate_expires_seconds", expiresAt / 1000);
      const now = Date.now();
      const days = Math.floor((expiresAt - now) / dayMs);
      if (now >= notBefore && days >= warningDays) this.#daysAtWarning = undefined;
      else if (days !== this.#daysAtWarning) {
        this.#daysAtWarning = days;
        const owner = isLimitedByCa ? "the CA" : "the node's";
        const state =
          now < notBefore ? "is not valid yet" : days < 0 ? "has expired" : "expires soon";
        const times = { from: isoOf(notBefore), until: isoOf(expiresAt) };
        logger.warn(`${owner} certificate ${state}`, { days, ...times });
      }
    };
    const check = async (): Promise<void> => {
      try {
        if (await this.#reload(id)) {
          logger.info("certificates reloaded");
          this.#daysAtWarning = undefined;
        }
        this.#lastError = "";
      } catch (error) {
        // Only some of the files may have been replaced so far.
        const why = String(error);
        if (why !== this.#lastError) logger.warn("certificate reload failed", { why });
        this.#lastError = why;
      }
      report();
      if (this.#pollTimer === undefined) return;
      this.#pollTimer = setTimeout(() => void check(), pollMs).unref();
    };
    report();
    this.#pollTimer = setTimeout(() => void check(), pollMs).unref();
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#pollTimer);
    this.#pollTimer = undefined;
    this.#listeners.clear();
    this.connections[Symbol.dispose]();
  }

  /** Reloads the files. Returns whether they had changed. */
  async #reload(id: string): Promise<boolean> {
    const texts = await readFiles(this.#paths);
    if (texts.every((text, at) => text === this.#loaded.texts[at])) return false;
    const loaded = await load(this.#paths);
    if (
      loaded.name?.kind !== this.#loaded.name?.kind ||
      loaded.name?.name !== this.#loaded.name?.name
    ) {
      throw new TlsFileError(`cannot reload ${this.#paths.cert}: it names another node`);
    }
    if (loaded.name?.kind === "node" && !coversNodeId(loaded.name, id)) {
      const fix = "keeping the previous certificate; issue it again with a higher --processes";
      throw new TlsFileError(`${this.#paths.cert} does not cover node ${id}; ${fix}`);
    }
    if (loaded.peerProblem !== undefined && this.peerProblem === undefined)
      throw new TlsFileError(loaded.peerProblem);
    if (!isUsable(loaded) && isUsable(this.#loaded)) {
      const { notBefore, expiresAt } = loaded;
      const times = `valid only from ${isoOf(notBefore)} until ${isoOf(expiresAt)}`;
      throw new TlsFileError(`${this.#paths.cert} is ${times}; keeping the previous certificate`);
    }
    this.#loaded = loaded;
    for (const listener of this.#listeners) listener(loaded.options);
    return true;
  }
}

async function readFiles({ ca, cert, key }: TlsPaths): Promise<[string, string, string]> {
  const read = async (path: string): Promise<string> => {
    try {
      return decodeTextFile(await readFile(path));
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      throw new TlsFileError(`${path} cannot be read: ${code ?? message}`);
    }
  };
  return [await read(ca), await read(cert), await read(key)];
}

async function load(paths: TlsPaths): Promise<LoadedMaterial> {
  const texts = await readFiles(paths);
  try {
    return { texts, ...parseMaterial(texts, paths) };
  } catch (error) {
    throw error instanceof PemError ? new TlsFileError(error.message) : error;
  }
}

function parseMaterial(
  [caText, certText, keyText]: readonly [string, string, string],
  paths: TlsPaths,
): Omit<LoadedMaterial, "texts"> {
  const authorities = parseCertificates({ text: caText, source: paths.ca });
  const { chain, key } = parseKeyPair(
    { text: certText, source: paths.cert },
    { text: keyText, source: paths.key },
  );
  const [leaf] = chain;
  // Peers accept the certificate only with the full chain to an authority that they trust.
  const path = chainFrom(leaf, [...chain, ...authorities]);
  if (!authorities.some((one) => one.fingerprint256 === path.at(-1)?.fingerprint256)) {
    throw new TlsFileError(`${paths.cert} is not signed by a CA in ${paths.ca}`);
  }
  const options = {
    ca: authorities.map(String),
    cert: chain.map(String).join(""),
    key: key.export({ type: "pkcs8", format: "pem" }),
    minVersion: "TLSv1.2",
  } as const;
  const expiries = path.map(({ validTo }) => Date.parse(validTo));
  const expiresAt = Math.min(...expiries);
  return {
    options,
    context: contextOf(options, paths),
    authorities: new Set(authorities.map(({ fingerprint256 }) => fingerprint256)),
    name: parseCertificateIdentity(leaf.subjectAltName ?? "", Date.parse(leaf.validFrom) / 1000),
    notBefore: Math.max(...path.map(({ validFrom }) => Date.parse(validFrom))),
    expiresAt,
    isLimitedByCa: expiries.lastIndexOf(expiresAt) > 0,
    peerProblem: peerProblemOf(path, paths),
  };
}

/** The extended key usages for server and client authentication. */
const usages = { serverAuth: "1.3.6.1.5.5.7.3.1", clientAuth: "1.3.6.1.5.5.7.3.2" };

function peerProblemOf(path: Chain, { cert, ca }: TlsPaths): string | undefined {
  const [leaf] = path;
  const last = path.at(-1) ?? leaf;
  if (last.issuer !== last.subject) {
    return `${ca} has only an intermediate CA: add the chain up to the root`;
  }
  // Node.js has this list only if the certificate limits its usages.
  const allowed: readonly string[] | undefined = leaf.keyUsage;
  const missing = Object.entries(usages).find(([, id]) => allowed?.includes(id) === false)?.[0];
  const why = "a node is both a TLS server and a TLS client";
  return missing && `${cert} lacks the extended key usage ${missing}: ${why}`;
}

function contextOf(options: SecureContextOptions, paths: TlsPaths): SecureContext {
  try {
    return createSecureContext(options);
  } catch (error) {
    // OpenSSL's error messages do not reveal the key.
    const why = error instanceof Error ? error.message : String(error);
    throw new TlsFileError(`${paths.cert} and ${paths.key} cannot be used together: ${why}`);
  }
}

/** Whether other nodes accept it now, even if their clocks differ a little. */
function isUsable({ notBefore, expiresAt }: LoadedMaterial): boolean {
  const now = Date.now();
  return now >= notBefore + clockSkewMs && now < expiresAt;
}

function isoOf(time: number): string {
  return new Date(time).toISOString();
}

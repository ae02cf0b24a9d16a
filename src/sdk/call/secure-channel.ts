// Client credentials: TLS, mTLS certificates and bearer tokens. Files are reread for every
// connection, so certificates can be rotated without a restart.

import type { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import {
  checkServerIdentity,
  createSecureContext,
  rootCertificates,
  type SecureContext,
} from "node:tls";
import { CallCredentials, type ChannelCredentials, Metadata } from "@grpc/grpc-js";
import { decodeTextFile } from "../../base/text-files.js";
import { invalid } from "../../model/cache-error.js";
import { parseCertificateIdentity } from "../../model/certificate-identity.js";
import type { DialSecurity } from "../../protocol/stream/dialed-stream.js";
import { channelCredentials } from "../../protocol/stream/grpc-stream.js";
import { PemError, type PemText, parseCertificates, parseKeyPair } from "../../protocol/tls/pem.js";
import { BearerToken, type TokenSource } from "./bearer-token.js";

/** TLS options. Each is a PEM string or the path of a PEM file; files are reloaded on connect. */
export type TlsOptions = {
  /** The CA that signed the nodes' certificates. Default: `HOLDFAST_CA`, or the root CAs. */
  readonly ca?: string | undefined;
  /** A client certificate that identifies the user (mTLS). Requires `key`. Default: none. */
  readonly cert?: string | undefined;
  /** The private key of `cert`. */
  readonly key?: string | undefined;
};

export type SecuritySettings = {
  readonly tls: TlsOptions;
  readonly token: TokenSource | undefined;
};

/** The contents of the TLS files, including the client's own certificates. */
type TlsMaterial = {
  readonly texts: string;
  readonly context: SecureContext;
  readonly chain: readonly X509Certificate[];
};

const rereadMs = 1000;

/** The credentials of one client. */
export class SecureChannels {
  readonly #settings: SecuritySettings;
  readonly #token: BearerToken | undefined;
  #material: TlsMaterial;
  #readAt = 0;

  /** @throws {CacheError} INVALID_ARGUMENT when a file is missing or malformed */
  constructor(settings: SecuritySettings) {
    this.#settings = settings;
    this.#token = settings.token === undefined ? undefined : new BearerToken(settings.token);
    this.#material = loadMaterial(settings.tls);
  }

  /** Credentials for one gRPC channel to "host:port". */
  credentialsFor(address: string): ChannelCredentials {
    const secure = channelCredentials(this.securityFor(address));
    return this.#token === undefined ? secure : secure.compose(withToken(this.#token));
  }

  /** The TLS settings for one connection to "host:port". */
  securityFor(address: string): DialSecurity {
    const host = address.slice(0, address.lastIndexOf(":")).replace(/^\[|\]$/g, "");
    return {
      secureContext: this.#context(),
      // A node certificate is valid at any address, since node addresses can change.
      checkServerIdentity: (_name, certificate) => {
        const named = parseCertificateIdentity(certificate.subjectaltname ?? "", 0);
        return named?.kind === "node" ? undefined : checkServerIdentity(host, certificate);
      },
    };
  }

  /** The client certificate for a new connection, cached for up to a second. */
  certificate(): X509Certificate | undefined {
    const hasOne = this.#material.chain.length > 0;
    if (hasOne && performance.now() - this.#readAt >= rereadMs) this.#context();
    return this.#material.chain[0];
  }

  /** The authorization header, if there is a token. It rejects when the token's source fails. */
  authorization(): Promise<string> | undefined {
    return this.#token?.header();
  }

  /**
   * The current context. The previous one stays in use while new files are unreadable or invalid.
   */
  #context(): SecureContext {
    this.#readAt = performance.now();
    try {
      const read = loadMaterial(this.#settings.tls, this.#material);
      if (isValidNow(read) || !isValidNow(this.#material)) this.#material = read;
    } catch {
      // The files were valid at startup, and are probably being replaced.
    }
    return this.#material.context;
  }
}

function withToken(token: BearerToken): CallCredentials {
  return CallCredentials.createFromMetadataGenerator((_options, done) => {
    token.header().then((header) => {
      const metadata = new Metadata();
      metadata.set("authorization", header);
      done(null, metadata);
    }, done);
  });
}

function isValidNow({ chain }: TlsMaterial): boolean {
  const now = Date.now();
  return chain.every((one) => Date.parse(one.validFrom) <= now && now < Date.parse(one.validTo));
}

function loadMaterial({ ca, cert, key }: TlsOptions, before?: TlsMaterial): TlsMaterial {
  const read = { ca: pem("ca", ca), cert: pem("cert", cert), key: pem("key", key) };
  const texts = JSON.stringify(read);
  if (before?.texts === texts) return before;
  try {
    const { chain, key: privateKey } =
      read.cert && read.key ? parseKeyPair(read.cert, read.key) : {};
    const context = createSecureContext({
      ca: read.ca === undefined ? [...rootCertificates] : parseCertificates(read.ca).map(String),
      ...(chain && { cert: chain.map(String).join("") }),
      ...(privateKey && { key: privateKey.export({ type: "pkcs8", format: "pem" }) }),
      minVersion: "TLSv1.2",
    });
    return { texts, context, chain: chain ?? [] };
  } catch (error) {
    if (error instanceof PemError) throw invalid(error.message);
    const reason = error instanceof Error ? error.message : String(error);
    throw invalid(`tls: the certificates or the key cannot be used: ${reason}`);
  }
}

/** Returns a PEM string as is, or reads it from the given path. */
function pem(name: string, given: string | undefined): PemText | undefined {
  if (given === undefined) return undefined;
  if (given.includes("-----BEGIN")) return { text: given, source: `tls.${name}` };
  const source = `tls.${name}: ${given}`;
  try {
    return { text: decodeTextFile(readFileSync(given)), source };
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw invalid(`${source} cannot be read: ${code ?? message}`);
  }
}

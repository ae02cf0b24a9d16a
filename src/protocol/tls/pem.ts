// Parses PEM certificates and private keys for nodes and clients: surrounding text, any order and
// combined files are accepted. OpenSSL's own errors say neither which file is wrong nor how to fix
// it.

import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";

/** Invalid PEM input. The message gives the source and the reason, but never the content. */
export class PemError extends Error {
  override readonly name = "PemError";
}

export type Chain = readonly [X509Certificate, ...X509Certificate[]];

/** A certificate with its key, ready for OpenSSL. */
export type KeyPair = {
  /** The leaf certificate, followed by its issuers. */
  readonly chain: Chain;
  readonly key: KeyObject;
};

/** PEM text and its source for error messages: a file path or an option name. */
export type PemText = { readonly text: string; readonly source: string };

const block = /-----BEGIN ([A-Z0-9 ]+)-----[\s\S]+?-----END \1-----/g;

/** The longest chain that is followed. */
const chainMax = 10;

/** All certificates in a text. @throws {PemError} when there is none, or one is malformed */
export function parseCertificates({ text, source }: PemText): readonly X509Certificate[] {
  const blocks = parseBlocks(text);
  const certificates = blocks.filter(({ label }) => label.endsWith("CERTIFICATE"));
  if (certificates.length === 0) {
    const isKey = blocks.some(({ label }) => label.endsWith("PRIVATE KEY"));
    const instead = isKey ? ", only a private key" : "";
    throw new PemError(`${source} contains no PEM certificate${instead}`);
  }
  return certificates.map(({ pem }) => {
    try {
      return new X509Certificate(pem);
    } catch {
      throw new PemError(`${source} contains a malformed certificate`);
    }
  });
}

/** @throws {PemError} when the certificate and key do not match */
export function parseKeyPair(cert: PemText, key: PemText): KeyPair {
  const certificates = parseCertificates(cert);
  const privateKey = parsePrivateKey(key);
  const leaf = certificates.find((one) => one.checkPrivateKey(privateKey));
  if (leaf === undefined) {
    throw new PemError(
      `the private key in ${key.source} does not match the certificate in ${cert.source}`,
    );
  }
  return { chain: chainFrom(leaf, certificates), key: privateKey };
}

/**
 * Builds the chain from a leaf certificate towards its root, as far as issuers are available.
 * @param candidates in any order
 */
export function chainFrom(leaf: X509Certificate, candidates: readonly X509Certificate[]): Chain {
  const chain: [X509Certificate, ...X509Certificate[]] = [leaf];
  for (let last = leaf; chain.length < chainMax; ) {
    if (isSignedBy(last, last)) break;
    const next = candidates.find((one) => isSignedBy(last, one));
    if (next === undefined) break;
    chain.push(next);
    last = next;
  }
  return chain;
}

function isSignedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}

function parsePrivateKey({ text, source }: PemText): KeyObject {
  const blocks = parseBlocks(text);
  const block = blocks.find(({ label }) => label.endsWith("PRIVATE KEY"));
  if (block === undefined) {
    const hasCertificate = blocks.some(({ label }) => label.endsWith("CERTIFICATE"));
    const instead = hasCertificate ? ", only a certificate" : "";
    throw new PemError(`${source} contains no PEM private key${instead}`);
  }
  if (/ENCRYPTED/.test(block.pem)) {
    const fix = "openssl pkey -in OLD -out NEW";
    throw new PemError(`${source} is encrypted; remove the passphrase with: ${fix}`);
  }
  try {
    return createPrivateKey(block.pem);
  } catch {
    throw new PemError(`${source} contains a malformed private key`);
  }
}

function parseBlocks(text: string): readonly { readonly label: string; readonly pem: string }[] {
  return [...text.matchAll(block)].map(([pem, label = ""]) => ({ label, pem }));
}

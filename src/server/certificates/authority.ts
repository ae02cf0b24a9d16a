// A minimal private CA that signs the node and client certificates of one cluster.

import "reflect-metadata";
import {
  webcrypto as crypto,
  X509Certificate as NodeCertificate,
  type webcrypto,
} from "node:crypto";
import { isIP } from "node:net";
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  type Extension,
  type JsonGeneralName,
  KeyUsageFlags,
  KeyUsagesExtension,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
} from "@peculiar/x509";
import { identityUri, issuedUri, processesUri } from "../../model/certificate-identity.js";

/** A certificate and its private key, in PEM form. */
export type KeyPair = { readonly cert: string; readonly key: string };

/** A certificate's subject. `hosts`: names and addresses for the subject alternative names. */
export type Subject =
  | {
      readonly kind: "node";
      readonly name: string;
      readonly hosts: readonly string[];
      readonly processes?: number;
    }
  | { readonly kind: "user"; readonly name: string };

const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } as const;
const dayMs = 24 * 3_600_000;
/** Certificates are backdated by this much to allow for clock skew. */
const backdateMs = 3_600_000;

/** Creates a certificate authority. */
export async function makeAuthority(days: number): Promise<KeyPair> {
  const keys = await crypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const certificate = await X509CertificateGenerator.createSelfSigned({
    name: `CN=Holdfast authority ${new Date().toISOString().slice(0, 10)}`,
    keys,
    signingAlgorithm: algorithm,
    ...validFor(days),
    extensions: [
      // The authority cannot sign intermediate authorities.
      new BasicConstraintsExtension(true, 0, true),
      new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign, true),
      await SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return { cert: pemOf(certificate), key: await privateKeyPem(keys.privateKey) };
}

/**
 * Issues a certificate with a new key. It expires no later than its authority.
 * @throws {Error} when the authority has expired, or its certificate and key do not match
 */
export async function issue(authority: KeyPair, subject: Subject, days: number): Promise<KeyPair> {
  const issuer = new X509Certificate(authority.cert);
  const { notBefore, notAfter } = validFor(days);
  if (issuer.notAfter.getTime() <= Date.now()) {
    const fix = "renew it with `holdfast cert init --renew`";
    throw new Error(`the CA expired at ${issuer.notAfter.toISOString()}; ${fix}`);
  }
  const signingKey = await crypto.subtle.importKey(
    "pkcs8",
    derOf(authority.key),
    algorithm,
    false,
    ["sign"],
  );
  const keys = await crypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const certificate = await X509CertificateGenerator.create({
    subject: `CN=${subject.name}`,
    issuer: issuer.subject,
    publicKey: keys.publicKey,
    signingKey,
    signingAlgorithm: algorithm,
    notBefore,
    notAfter: new Date(Math.min(notAfter.getTime(), issuer.notAfter.getTime())),
    extensions: [
      new BasicConstraintsExtension(false, undefined, true),
      new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
      new ExtendedKeyUsageExtension(usagesOf(subject)),
      new SubjectAlternativeNameExtension(altNamesOf(subject)),
      await AuthorityKeyIdentifierExtension.create(issuer),
      await SubjectKeyIdentifierExtension.create(keys.publicKey),
    ] satisfies Extension[],
  });
  const cert = pemOf(certificate);
  if (!new NodeCertificate(cert).verify(new NodeCertificate(authority.cert).publicKey)) {
    throw new Error("the CA's certificate and key do not match");
  }
  return { cert, key: await privateKeyPem(keys.privateKey) };
}

function usagesOf({ kind }: Subject): ExtendedKeyUsage[] {
  const { clientAuth, serverAuth } = ExtendedKeyUsage;
  return kind === "node" ? [serverAuth, clientAuth] : [clientAuth];
}

function altNamesOf(subject: Subject): JsonGeneralName[] {
  const hosts = subject.kind === "node" ? subject.hosts : [];
  const processes = subject.kind === "node" ? (subject.processes ?? 1) : 1;
  return [
    { type: "url", value: identityUri(subject.kind, subject.name) },
    { type: "url", value: issuedUri(Math.floor(Date.now() / 1000)) },
    ...(processes > 1 ? [{ type: "url", value: processesUri(processes) } as const] : []),
    ...hosts.map((value): JsonGeneralName => ({ type: isIP(value) === 0 ? "dns" : "ip", value })),
  ];
}

function validFor(days: number): { readonly notBefore: Date; readonly notAfter: Date } {
  const now = Date.now();
  return { notBefore: new Date(now - backdateMs), notAfter: new Date(now + days * dayMs) };
}

function pemOf(certificate: X509Certificate): string {
  return `${certificate.toString("pem")}\n`;
}

async function privateKeyPem(key: webcrypto.CryptoKey): Promise<string> {
  const bytes = Buffer.from(await crypto.subtle.exportKey("pkcs8", key));
  const lines = bytes.toString("base64").match(/.{1,64}/g) ?? [];
  return ["-----BEGIN PRIVATE KEY-----", ...lines, "-----END PRIVATE KEY-----", ""].join("\n");
}

function derOf(pem: string): Buffer {
  return Buffer.from(pem.replace(/-----[^-]+-----|\s/g, ""), "base64");
}

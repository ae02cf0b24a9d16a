// Extracts a caller's credentials: a bearer token from the `authorization` header, or the
// connection's client certificate (mTLS).

import { TLSSocket } from "node:tls";
import {
  type CertificateIdentity,
  parseCertificateIdentity,
} from "../../model/certificate-identity.js";
import type { Credentials } from "./guard.js";

/** The parts of a certificate that identify its subject. Its signature must have been checked. */
export type PresentedCertificate = {
  readonly subjectaltname?: string | undefined;
  readonly valid_from: string;
};

const bearer = /^bearer +(\S+) *$/i;

/**
 * Extracts a request's credentials.
 * @param certificate called only if there is no token, since reading a certificate is slow
 */
export function credentialsFrom(
  address: string,
  authorization: string | undefined,
  certificate: () => CertificateIdentity | undefined,
): Credentials {
  if (authorization === undefined) return { address, certificate: certificate() };
  // A header with another scheme counts as an invalid token, not a missing one.
  return { address, token: bearer.exec(authorization)?.[1] ?? "" };
}

export function nameOnCertificate(
  certificate: PresentedCertificate | undefined,
): CertificateIdentity | undefined {
  if (certificate === undefined) return undefined;
  return parseCertificateIdentity(
    certificate.subjectaltname ?? "",
    Date.parse(certificate.valid_from) / 1000,
  );
}

/** The subject of a connection's certificate, if the cluster's authority signed it. */
export function certificateOf(socket: unknown): CertificateIdentity | undefined {
  if (!(socket instanceof TLSSocket) || !socket.authorized) return undefined;
  return nameOnCertificate(socket.getPeerCertificate());
}

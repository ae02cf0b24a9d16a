// Extracts a caller's credentials: a bearer token from the `authorization` header, or the
// connection's client certificate (mTLS).

import { type PeerCertificate, TLSSocket } from "node:tls";
import {
  type CertificateIdentity,
  parseCertificateIdentity,
} from "../../model/certificate-identity.js";
import type { Credentials } from "./guard.js";

/** The identity of each connection, since reading a certificate costs as much as a whole call. */
const identities = new WeakMap<TLSSocket, CertificateIdentity | undefined>();

/** By OpenSSL's error code, which covers the whole chain. */
const validityProblems: Readonly<Record<string, string>> = {
  CERT_HAS_EXPIRED: "the client certificate has expired, or that of its CA; issue a new one",
  CERT_NOT_YET_VALID: "the client certificate is not valid yet; check the clocks",
};

const bearer = /^bearer +(\S+) *$/i;

/**
 * Extracts a request's credentials.
 * @param certificate called only if there is no token, since reading a certificate is slow
 */
export function credentialsFrom(
  address: string,
  authorization: string | undefined,
  certificate: () => Credentials["certificate"],
): Credentials {
  if (authorization === undefined) return { address, certificate: certificate() };
  // A header with another scheme counts as an invalid token, not a missing one.
  return { address, token: bearer.exec(authorization)?.[1] ?? "" };
}

/**
 * The subject of a connection's certificate, if the cluster's authority signed it. The access guard
 * decides for each request whether it is revoked and what it may do.
 */
export function certificateOf(socket: unknown): Credentials["certificate"] {
  if (!(socket instanceof TLSSocket)) return undefined;
  if (!socket.authorized) {
    const reason = validityProblems[String(socket.authorizationError)];
    return reason === undefined ? undefined : { kind: "invalid", reason };
  }
  if (!identities.has(socket))
    identities.set(socket, nameOnCertificate(socket.getPeerCertificate()));
  return identities.get(socket);
}

/** The certificate's signature must have been checked. */
export function nameOnCertificate(
  certificate: PeerCertificate | undefined,
): CertificateIdentity | undefined {
  if (certificate === undefined) return undefined;
  return parseCertificateIdentity(
    certificate.subjectaltname ?? "",
    Date.parse(certificate.valid_from) / 1000,
  );
}

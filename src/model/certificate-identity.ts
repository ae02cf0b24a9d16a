// The identity in a certificate. It is a URI among the subject alternative names, so that a client
// certificate cannot be mistaken for a node's:
//
//   holdfast://node/n1      holdfast://user/ana
//
// Certificates are backdated by an hour to tolerate clock skew. Another URI,
// `holdfast://issued/SECONDS`, records the actual time of issue. With `holdfast://processes/N`, a
// node's certificate also covers NAME-2 to NAME-N, which could otherwise be other machines.

import { isNodeId, type NodeId } from "./ids.js";
import { userNameProblem } from "./user.js";

export type NodeCertificateIdentity = {
  readonly kind: "node";
  readonly name: NodeId;
  readonly processes: number;
};

export type CertificateIdentity =
  | NodeCertificateIdentity
  /** `issuedAt`: Unix time in seconds. */
  | { readonly kind: "user"; readonly name: string; readonly issuedAt: number };

export function identityUri(kind: CertificateIdentity["kind"], name: string): string {
  return `holdfast://${kind}/${name}`;
}

/** Whether a node's certificate covers this ID: its own, or one that `--processes` derives. */
export function coversNodeId({ name, processes }: NodeCertificateIdentity, id: string): boolean {
  for (let at = 2; at <= processes; at++) if (id === `${name}-${at}`) return true;
  return id === name;
}

export function processesUri(processes: number): string {
  return `holdfast://processes/${processes}`;
}

export function issuedUri(seconds: number): string {
  return `holdfast://issued/${seconds}`;
}

const issuedPattern = /(?:^|, )URI:holdfast:\/\/issued\/(\d{1,12})(?:, |$)/;
const processesPattern = /(?:^|, )URI:holdfast:\/\/processes\/(\d{1,2})(?:, |$)/;

const uriPattern = /^URI:holdfast:\/\/(node|user)\/([^/]*)$/;

/**
 * Parses a certificate's subject from OpenSSL's text form of its alternative names; undefined if it
 * has none for this cluster. The signature must already be verified.
 * @param validFrom Unix time in seconds, used if a third-party CA did not record the issue time
 */
export function parseCertificateIdentity(
  altNames: string,
  validFrom: number,
): CertificateIdentity | undefined {
  // Quotes appear only where a name contains separators, which could spoof another name.
  if (altNames.includes('"')) return undefined;
  const identities = altNames.split(", ").flatMap((one) => {
    const [, kind, name] = uriPattern.exec(one) ?? [];
    return kind === undefined || name === undefined ? [] : [{ kind, name }];
  });
  const [only] = identities;
  if (only === undefined || identities.length > 1) return undefined;
  const { kind, name } = only;
  const processes = Number(processesPattern.exec(altNames)?.[1] ?? 1);
  if (kind === "node") return isNodeId(name) ? { kind, name, processes } : undefined;
  if (userNameProblem(name) !== undefined) return undefined;
  const issuedAt = Number(issuedPattern.exec(altNames)?.[1] ?? validFrom);
  return { kind: "user", name, issuedAt };
}

// The `tls` and `token` options, with their validation and environment variables.

import { unknownFieldName } from "../base/redaction.js";
import { invalid } from "../model/cache-error.js";
import { parseToken } from "../model/user.js";
import type { TokenSource } from "./call/bearer-token.js";
import type { SecuritySettings, TlsOptions } from "./call/secure-channel.js";

/** The encryption and authentication options of `connect`. */
export type SecurityOptions = {
  /**
   * Enables TLS for all connections. `true` trusts the CA in `HOLDFAST_CA`, or else the root CAs of
   * Node.js; an object sets the CA and an mTLS certificate; `false` disables TLS regardless of the
   * environment. Default: enabled if `HOLDFAST_CA` or a token is set.
   */
  readonly tls?: boolean | TlsOptions | undefined;
  /**
   * The user's authentication token, or a function that returns it or a promise of it. The function
   * is called for every new request or stream, so tokens can be rotated without a restart. If it
   * fails, the call rejects with UNAUTHENTICATED. Requires TLS. Default: `HOLDFAST_TOKEN`.
   */
  readonly token?: TokenSource | undefined;
};

const tlsFields: ReadonlySet<string> = new Set(["ca", "cert", "key"]);

/**
 * The client's TLS and token settings; undefined if it has none.
 * @throws {CacheError} INVALID_ARGUMENT when an option is malformed. Messages omit secrets
 */
export function securityOf(
  { tls, token }: SecurityOptions,
  env: Readonly<Record<string, string | undefined>>,
): SecuritySettings | undefined {
  if (tls === false) {
    if (token === undefined) return undefined;
    throw invalid("a token needs TLS, or it would be sent in plaintext; remove tls: false");
  }
  const ca = env["HOLDFAST_CA"] || undefined;
  const given = typeof tls === "object" && tls !== null ? checkedTls(tls) : {};
  if (tls !== undefined && typeof tls !== "boolean" && typeof tls !== "object") {
    throw invalid('tls must be true, false or an object such as { ca: "ca.pem" }');
  }
  // A certificate also identifies a user, and a token would override it.
  const fallback = given.cert === undefined ? env["HOLDFAST_TOKEN"] || undefined : undefined;
  const secret = token === undefined ? fallback : token;
  if (typeof secret === "string" && parseToken(secret) === undefined) {
    const origin = token === undefined ? "HOLDFAST_TOKEN" : "token";
    throw invalid(`${origin} is not a Holdfast token: expected 59 characters starting with hf_`);
  }
  if (secret !== undefined && typeof secret !== "string" && typeof secret !== "function") {
    throw invalid("token must be a string, or a function that returns one");
  }
  if (tls === undefined && ca === undefined && secret === undefined) return undefined;
  return { tls: { ...given, ca: given.ca ?? ca }, token: secret };
}

function checkedTls(tls: TlsOptions): TlsOptions {
  for (const [name, value] of Object.entries(tls)) {
    if (value === undefined) continue;
    if (!tlsFields.has(name)) {
      throw invalid(
        `tls.${unknownFieldName(tls, name)} is unknown; valid fields are ca, cert and key`,
      );
    }
    if (typeof value !== "string") {
      throw invalid(`tls.${name} must be a PEM string or the path of a PEM file`);
    }
  }
  if ((tls.cert === undefined) !== (tls.key === undefined)) {
    throw invalid("tls.cert and tls.key must be set together");
  }
  return tls;
}

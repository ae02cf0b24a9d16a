// The options `tls` and `token`, completed from the environment and checked.

import { CacheError } from "../model/cache-error.js";
import { tokenIn } from "../model/user.js";
import type { SecuritySettings, TlsOptions, TokenSource } from "./call/secure-channel.js";
import { unknownFieldName } from "./checked-options.js";

export type SecurityOptions = {
  /**
   * TLS for all connections. `true` = with the system's authorities; `false` = none, whatever the
   * environment says. Default: `HOLDFAST_CA` names the authority's file; without it, TLS is used
   * only with a token.
   */
  readonly tls?: boolean | TlsOptions | undefined;
  /**
   * The token that names the user, or a function that returns it. A function is asked before every
   * call, so a new token needs no restart. Default: `HOLDFAST_TOKEN`.
   */
  readonly token?: TokenSource | undefined;
};

const tlsFields: ReadonlySet<string> = new Set(["ca", "cert", "key"]);

/**
 * The client's security; undefined = none.
 * @throws {CacheError} INVALID_ARGUMENT when an option is malformed. No message holds a secret
 */
export function securityOf(
  { tls, token }: SecurityOptions,
  env: Readonly<Record<string, string | undefined>>,
): SecuritySettings | undefined {
  if (tls === false) {
    if (token === undefined) return undefined;
    throw invalid("a token needs TLS; without it, anybody on the way could read it");
  }
  const ca = env["HOLDFAST_CA"] || undefined;
  const given = typeof tls === "object" && tls !== null ? checkedTls(tls) : {};
  if (tls !== undefined && typeof tls !== "boolean" && typeof tls !== "object") {
    throw invalid('tls is true, false or an object, as { ca: "ca.pem" }');
  }
  // A certificate names a user, too, and a token would override it.
  const fallback = given.cert === undefined ? env["HOLDFAST_TOKEN"] || undefined : undefined;
  const secret = token === undefined ? fallback : token;
  if (typeof secret === "string" && tokenIn(secret) === undefined) {
    const origin = token === undefined ? "HOLDFAST_TOKEN" : "token";
    throw invalid(`${origin} is no token of Holdfast: these begin with hf_ and have 59 characters`);
  }
  if (secret !== undefined && typeof secret !== "string" && typeof secret !== "function") {
    throw invalid("token is text, or a function that returns it");
  }
  if (tls === undefined && ca === undefined && secret === undefined) return undefined;
  return { tls: { ...given, ca: given.ca ?? ca }, token: secret };
}

function checkedTls(tls: TlsOptions): TlsOptions {
  for (const [name, value] of Object.entries(tls)) {
    if (!tlsFields.has(name)) {
      throw invalid(`tls.${unknownFieldName(tls, name)} is unknown; known are ca, cert and key`);
    }
    if (value !== undefined && typeof value !== "string") {
      throw invalid(`tls.${name} is text in PEM form, or the path of a file with it`);
    }
  }
  if ((tls.cert === undefined) !== (tls.key === undefined)) {
    throw invalid("tls.cert and tls.key belong together");
  }
  return tls;
}

function invalid(message: string): CacheError {
  return new CacheError("INVALID_ARGUMENT", message);
}

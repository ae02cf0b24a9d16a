// Moves the credentials of a URL into a Basic authentication header, because `fetch` rejects such
// URLs and quotes them in its error. Also runs in edge runtimes.

export type HttpTarget = {
  /** Without user and password. */
  readonly url: string;
  /** The header for Basic authentication (RFC 7617); undefined means the URL had no credentials. */
  readonly authorization: string | undefined;
};

/** For messages about a URL that does not parse. */
export const encodingHint = "in a password, write # / ? as %23 %2F %3F";

/** Returns undefined unless the input is a valid HTTP or HTTPS URL. */
export function httpTargetOf(given: string): HttpTarget | undefined {
  const [, scheme, credentials, rest] = /^(https?:\/\/)(?:([^/?#]*)@)?([^/].*)$/s.exec(given) ?? [];
  const url = `${scheme}${rest}`;
  try {
    const { username, password } = new URL(url);
    if (scheme === undefined || username || password) return undefined;
  } catch {
    return undefined;
  }
  if (!credentials) return { url, authorization: undefined };
  const pair = credentials.includes(":") ? credentials : `${credentials}:`;
  // A percent sign that is not followed by a code is kept literally.
  const bytes = String.fromCharCode(...new TextEncoder().encode(pair)).replace(
    /%([0-9a-f]{2})/gi,
    (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)),
  );
  return { url, authorization: `Basic ${btoa(bytes)}` };
}

/** The delay in a `Retry-After` header, given in seconds or as a date; 0 if absent or invalid. */
export function retryAfterMsOf(headers: Pick<Headers, "get">): number {
  const text = headers.get("retry-after") ?? "";
  const ms = /^\d+(?:\.\d+)?$/.test(text) ? Number(text) * 1000 : Date.parse(text) - Date.now();
  return Math.max(0, ms || 0);
}

// Turns the option `token` into an authorization header. A token function may be asynchronous, slow
// or broken; its failure is the error of the calls that wait for it.

import { status } from "@grpc/grpc-js";
import { parseToken } from "../../model/user.js";

/** An authentication token, or a function that returns the current one, for rotation. */
export type TokenSource = string | (() => string | PromiseLike<string>);

/** Streams have no deadline, so a function that never settles would block them forever. */
const tokenWaitMsMax = 10_000;

/** gRPC fails the call with this status, before it has sent anything. */
class TokenError extends Error {
  readonly code = status.UNAUTHENTICATED;
}

export class BearerToken {
  readonly #source: TokenSource;
  /** Concurrent requests share one call, so that a reconnect does not flood a secret store. */
  #pending: Promise<string> | undefined;
  #recent: { readonly header: string; readonly until: number } | undefined;

  constructor(source: TokenSource) {
    this.#source = source;
  }

  /** The value of the header. */
  header(): Promise<string> {
    const recent = this.#recent;
    if (recent && performance.now() < recent.until) return Promise.resolve(recent.header);
    this.#pending ??= this.#obtain().finally(() => {
      this.#pending = undefined;
    });
    return this.#pending;
  }

  async #obtain(): Promise<string> {
    const [source, startedAt] = [this.#source, performance.now()];
    let given: unknown;
    try {
      given = typeof source === "string" ? source : source();
      if (typeof given === "string") return headerOf(given);
      given = await withinLimit(given);
    } catch (error) {
      if (error instanceof TokenError) throw error;
      const reason = error instanceof Error ? error.message : String(error);
      throw new TokenError(`the token function failed: ${reason}`);
    }
    // One call may open several streams in turn. Reusing a token for as long as its lookup took
    // spares it a second wait, and at most doubles the token's age.
    const now = performance.now();
    this.#recent = { header: headerOf(given), until: now + (now - startedAt) };
    return this.#recent.header;
  }
}

/** Validates the token, because the error for an invalid header would contain it. */
function headerOf(given: unknown): string {
  const token = typeof given === "string" ? parseToken(given) : undefined;
  if (token !== undefined) return `Bearer ${token}`;
  throw new TokenError("the token function did not return a Holdfast token");
}

function withinLimit(result: unknown): Promise<unknown> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise((_resolve, reject) => {
    timer = setTimeout(reject, tokenWaitMsMax, `no result after ${tokenWaitMsMax} ms`).unref();
  });
  return Promise.race([result, timeout]).finally(() => clearTimeout(timer));
}

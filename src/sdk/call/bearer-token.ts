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

  constructor(source: TokenSource) {
    this.#source = source;
  }

  /** The value of the header. */
  header(): Promise<string> {
    this.#pending ??= this.#obtain().finally(() => {
      this.#pending = undefined;
    });
    return this.#pending;
  }

  async #obtain(): Promise<string> {
    const source = this.#source;
    const given: unknown = typeof source === "string" ? source : await callInTime(source);
    // Validated here, because the error for an invalid header would contain the token.
    const token = typeof given === "string" ? parseToken(given) : undefined;
    if (token !== undefined) return `Bearer ${token}`;
    throw new TokenError("the token function did not return a Holdfast token");
  }
}

async function callInTime(source: () => unknown): Promise<unknown> {
  let timer: NodeJS.Timeout | undefined;
  try {
    return await new Promise((resolve, reject) => {
      timer = setTimeout(reject, tokenWaitMsMax, `no result after ${tokenWaitMsMax} ms`).unref();
      Promise.resolve(source()).then(resolve, reject);
    });
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new TokenError(`the token function failed: ${reason}`);
  } finally {
    clearTimeout(timer);
  }
}

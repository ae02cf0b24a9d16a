// Sessions give one user read-your-writes and monotonic reads from any replica. A token carries the
// session from one process to another.

import { DecodeError } from "../base/binary.js";
import { CacheError, invalid } from "../model/cache-error.js";
import { type Codec, codecOf } from "./codec.js";
import { type ClientDeps, namespaceClient } from "./failover/failover-namespace.js";
import { PortableToken } from "./map/portable-token.js";
import { SeenSlots } from "./map/seen-slots.js";
import type { NamespaceClient } from "./namespace-client.js";

/** Read-your-writes and monotonic reads for one user. Created by `CacheClient.session`. */
export class Session {
  readonly #deps: ClientDeps;
  readonly #seen: SeenSlots;
  readonly #token: PortableToken;

  /**
   * @param token the token of an earlier session of the user
   * @internal
   * @throws {CacheError} INVALID_ARGUMENT when the token is malformed
   */
  constructor(deps: ClientDeps, token: string | undefined) {
    this.#deps = deps;
    this.#token = tokenOf(token ?? "", deps);
    this.#seen = new SeenSlots(
      this.#token,
      (slot) => deps.router.shardOf(slot) ?? { slots: { lo: slot, hi: slot } },
    );
  }

  /** The session's current state, for resuming it elsewhere. Base64url, so it is cookie-safe. */
  get token(): string {
    return Buffer.from(this.#token.bytes()).toString("base64url");
  }

  /**
   * Returns a client for a namespace with session consistency. If a failover lost a write that the
   * session had seen, one read fails with WRITE_LOST; the session then continues from the current
   * state.
   */
  namespace(name: string): NamespaceClient<Uint8Array>;
  /** Returns a client with session consistency whose values are serialized by `codec`. */
  namespace<Value>(name: string, options: { readonly codec: Codec<Value> }): NamespaceClient<Value>;
  namespace<Value>(
    name: string,
    options?: { readonly codec: Codec<Value> },
  ): NamespaceClient<Value> | NamespaceClient<Uint8Array> {
    return namespaceClient(name, codecOf(options), this.#deps, this.#seen);
  }
}

function tokenOf(text: string, { router }: ClientDeps): PortableToken {
  if (typeof text !== "string") {
    throw invalid(`a session token must be a string, not ${typeof text}`);
  }
  const read = Buffer.from(text, "base64url");
  try {
    // `Buffer.from` silently skips characters that are not base64url.
    if (read.toString("base64url") !== text) throw new DecodeError("invalid base64url");
    return new PortableToken(read, () => router.map);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new CacheError(
      "INVALID_ARGUMENT",
      "malformed session token; pass session.token unchanged",
      { cause: error },
    );
  }
}

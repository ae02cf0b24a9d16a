// A user's session. Its reads are never older than its own writes and earlier reads, whichever copy
// answers. Its token can travel with the user from one process to another.

import { DecodeError } from "../base/binary.js";
import { CacheError } from "../model/cache-error.js";
import { SessionToken } from "../model/session-token.js";
import { bytes, type Codec } from "./codec.js";
import { SeenSlots } from "./map/seen-slots.js";
import type { NamespaceClient } from "./namespace-client.js";
import { WatchedNamespace, type WatchedParts } from "./telemetry/watched-namespace.js";

/** A session of one user, created by `CacheClient.session`. */
export class Session {
  readonly #parts: WatchedParts;
  readonly #seen: SeenSlots;

  /**
   * @param token the token of an earlier session of the user
   * @internal
   * @throws {CacheError} INVALID_ARGUMENT when the token is malformed
   */
  constructor(parts: WatchedParts, token: string | undefined) {
    this.#parts = parts;
    this.#seen = new SeenSlots(
      tokenOf(token ?? ""),
      (slot) => parts.router.shardOf(slot) ?? { slots: { lo: slot, hi: slot } },
    );
  }

  /** The session's knowledge: letters, digits, "-" and "_" only, so it fits into a cookie. */
  get token(): string {
    return Buffer.from(this.#seen.token.bytes()).toString("base64url");
  }

  /**
   * A namespace as this session sees it. If a failover lost a write that the session saw, one read
   * fails with WRITE_LOST. After that, the session continues from the present state.
   */
  namespace(name: string): NamespaceClient<Uint8Array>;
  /** A namespace with a codec that translates its values. */
  namespace<Value>(name: string, options: { readonly codec: Codec<Value> }): NamespaceClient<Value>;
  namespace<Value>(
    name: string,
    options?: { readonly codec: Codec<Value> },
  ): NamespaceClient<Value> | NamespaceClient<Uint8Array> {
    if (options === undefined) return new WatchedNamespace(name, bytes, this.#parts, this.#seen);
    return new WatchedNamespace(name, options.codec, this.#parts, this.#seen);
  }
}

function tokenOf(text: string): SessionToken {
  if (typeof text !== "string") {
    throw new CacheError("INVALID_ARGUMENT", `a session's token is text, not ${typeof text}`);
  }
  const read = Buffer.from(text, "base64url");
  try {
    // `Buffer.from` silently skips characters that are not base64url.
    if (read.toString("base64url") !== text) throw new DecodeError("characters that none has");
    return SessionToken.read(read);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new CacheError("INVALID_ARGUMENT", "this is no session's token", { cause: error });
  }
}

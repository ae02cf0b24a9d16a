// Who a Redis client is and what it may do: authentication, roles and its rate limit.

import type { Action, AllowedNamespaces } from "../../model/access.js";
import { CacheError } from "../../model/cache-error.js";
import { type ErrorReply, errorReply } from "../../protocol/resp/reply.js";
import type { Caller } from "../admission/guard.js";
import type { RateLimiter } from "../admission/rate-limiter.js";
import { noAuthReply } from "./admission.js";
import { ClientState } from "./client-state.js";
import { errorOf } from "./command-dispatch.js";
import type { ConnectionOptions, SharedDeps } from "./connection-options.js";
import { authenticateSocket, type Transport } from "./transport.js";

export abstract class ClientAccess extends ClientState {
  caller: Caller | undefined;
  readonly #initialCaller: Caller | undefined;
  /** The namespaces that the caller could read at the last check; undefined means all. */
  #readable: AllowedNamespaces | undefined;
  protected rateLimiter: RateLimiter | undefined;
  readonly #options: SharedDeps;
  readonly #socket: Transport;

  constructor(socket: Transport, { tunnel }: ConnectionOptions, shared: SharedDeps) {
    super();
    this.#options = shared;
    this.#socket = socket;
    this.caller = tunnel?.caller ?? authenticateSocket(socket, shared.guard);
    this.#initialCaller = this.caller;
    this.rateLimiter = tunnel ? tunnel.rateLimiter : shared.limiters.open(this.caller?.name);
  }

  /** Applies a change of the caller or its roles. */
  abstract recheckAccess(): void;

  signIn(name: string | undefined, token: string): ErrorReply | undefined {
    // Clients send the user name "default" when they have only a password.
    const user = name === "default" ? undefined : name;
    const address = this.#socket.remoteAddress ?? "";
    try {
      this.#setCaller(this.#options.guard.authenticate({ address, user, token }, true));
      return undefined;
    } catch (error) {
      if (!(error instanceof CacheError)) throw error;
      // Clients give up on a wrong password, but retry while a server is starting.
      const prefix = error.code === "NO_LEADER" ? "LOADING" : "WRONGPASS";
      return errorReply(`${prefix} ${error.message}`);
    }
  }

  signOut(): void {
    this.#setCaller(this.#initialCaller);
  }

  #setCaller(caller: Caller | undefined): void {
    if (caller?.name !== this.caller?.name)
      this.rateLimiter = this.#options.limiters.open(caller?.name);
    this.caller = caller;
    this.recheckAccess();
  }

  may(action: Action, namespace?: string): boolean {
    return this.caller !== undefined && this.#options.guard.allows(this.caller, action, namespace);
  }

  denial(action: Action, namespace?: string): ErrorReply | undefined {
    if (this.caller === undefined) return noAuthReply(this.#socket);
    const denied = this.#options.guard.checkAccess(this.caller, action, namespace);
    return denied && errorOf(denied);
  }

  /** A tracking client must drop its values when the namespaces that it may read change. */
  protected recheckTracking(): void {
    if (this.caller === undefined || !this.may("see")) return;
    const readable = this.#options.guard.view(this.caller, "read");
    if (readable !== this.#readable) this.tracker?.invalidate(null);
    this.#readable = readable;
  }
}

// Tracks whether a database URL leads to a primary or a standby. After a failover, its host name
// may lead to the demoted server for a while, which rejects writes and may return old rows.

/** How long a standby is refused where a primary was. Afterwards, the change counts as intended. */
const refusalMs = 30_000;

/** Shared by all connections to one URL, so that loads and the WAL stream use the same server. */
export class ServerRole {
  #role: "primary" | "standby" | undefined;
  #refusedSince: number | undefined;
  readonly #events = new EventTarget();

  get isPrimary(): boolean {
    return this.#role === "primary";
  }

  /** Records what a new connection has reached. @throws {Error} if it must not be used */
  admit(isStandby: boolean, now = performance.now()): void {
    if (isStandby && this.isPrimary) {
      this.#refusedSince ??= now;
      if (now - this.#refusedSince < refusalMs) {
        throw new Error(
          "the database is now a standby; waiting for its address to lead to the new primary",
        );
      }
    }
    const hasLeftStandby = !isStandby && this.#role === "standby";
    this.#role = isStandby ? "standby" : "primary";
    this.#refusedSince = undefined;
    if (hasLeftStandby) this.#events.dispatchEvent(new Event("primary"));
  }

  /** Calls back whenever a primary replaces a standby, until the signal is aborted. */
  onPrimary(listener: () => void, signal: AbortSignal): void {
    this.#events.addEventListener("primary", listener, { signal });
  }
}

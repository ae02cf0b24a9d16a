// Tracks whether a database URL leads to a primary or a replica. After a failover, its host name
// may lead to the demoted server for a while, which rejects writes and may return old rows.

import type { ClientBase } from "pg";
import { KnownPrimaries } from "./known-primaries.js";
import {
  inspectHistory,
  inspectSession,
  type ServerHistory,
  type SessionFacts,
} from "./session-settings.js";

type Reached = Pick<SessionFacts, "isReplica" | "isReadOnly" | "server" | "time"> & ServerHistory;

/** How long a demoted server is refused. Afterwards, the change counts as intended. */
const refusalMs = 30_000;

/** Shared by all connections to one URL, so that loads and the WAL stream use the same server. */
export class ServerRole {
  #role: "primary" | "replica" | undefined;
  #refusedSince: number | undefined;
  /** What the latest WAL stream has reached, and when. */
  #stream: (Reached & { readonly since: number }) | undefined;
  /** What the latest connection to a primary has reached. */
  #primary: Reached | undefined;
  /** Whether connections have reached two running primaries since the latest WAL stream began. */
  #hasSwitched = false;
  /** The primary that the latest flush has found, and when. */
  #found: { readonly server: string; readonly at: number } | undefined;
  readonly #known = new KnownPrimaries();
  readonly #events = new EventTarget();

  get isPrimary(): boolean {
    return this.#role === "primary";
  }

  /** Whether only further connections can distinguish load balancing from a failover. */
  get isAlternating(): boolean {
    return this.#stream === undefined && this.#known.isAlternating;
  }

  /** Inspects a new connection. A running primary keeps its history, so that is read only once. */
  async inspect(client: ClientBase): Promise<SessionFacts & ServerHistory> {
    const facts = await inspectSession(client);
    if (facts.isReplica || this.#stream !== undefined || this.#known.has(facts.server))
      return facts;
    return { ...facts, ...(await inspectHistory(client, facts.server)) };
  }

  /** Whether this is a replica in place of a primary, or read-only beside a writable one. */
  isDemoted(reached: Reached): boolean {
    if (!this.isPrimary) return false;
    if (reached.isReplica) return true;
    return reached.isReadOnly && this.#primary?.isReadOnly === false && this.#isOther(reached);
  }

  /** After a mere restart of the primary, its start time is later than every earlier contact. */
  #isOther({ server }: Reached): boolean {
    const known = this.#primary;
    return known !== undefined && server !== known.server && Number(server) < known.time;
  }

  /** Records what a new connection has reached. @throws {Error} if it must not be used */
  admit(reached: Reached, now = performance.now()): void {
    const { isReplica, server } = reached;
    if (this.isDemoted(reached)) {
      this.#refusedSince ??= now;
      if (now - this.#refusedSince < refusalMs) {
        const state = isReplica ? "a replica" : "read-only";
        throw new Error(
          `the database is now ${state}; waiting for its address to lead to the new primary`,
        );
      }
    }
    const hasLeftReplica = !isReplica && this.#role === "replica";
    this.#role = isReplica ? "replica" : "primary";
    this.#refusedSince = undefined;
    if (hasLeftReplica) this.#events.dispatchEvent(new Event("primary"));
    if (isReplica) return;
    const isOther = this.#isOther(reached);
    this.#primary = reached;
    if (this.#stream !== undefined) this.#hasSwitched ||= isOther;
    else if (this.#known.record(reached, isOther, now)) {
      this.#events.dispatchEvent(new Event("primary"));
    }
    const isStreamed = this.#stream?.server === server && !this.#stream.isReplica;
    if (!isStreamed) this.#events.dispatchEvent(new Event("moved"));
  }

  /**
   * Admits the WAL stream's connection. A former primary may keep running, so the stream would not
   * notice a failover by itself.
   * @param onMoved called when a connection reaches another primary, until the signal is aborted
   */
  admitStream(reached: Reached, onMoved: () => void, signal: AbortSignal): void {
    this.admit(reached);
    this.#hasSwitched ||= this.isAlternating;
    this.#stream = { since: performance.now(), ...reached };
    const leave = (): void => {
      // A restart would have ended the stream, so this is another server, even if it just started.
      this.#hasSwitched ||= !reached.isReplica;
      onMoved();
    };
    this.#events.addEventListener("moved", leave, { signal });
    // Only now are the connections to the former primary superseded.
    if (this.#hasSwitched) this.#events.dispatchEvent(new Event("primary"));
    this.#hasSwitched = false;
  }

  /** Supersedes the open connections to other servers even before the WAL stream moves. */
  leaveOthers(server: string): void {
    this.#found = this.#known.isBalanced ? undefined : { server, at: performance.now() };
  }

  /** Whether a connection leads to a server that the worker has left since it was opened. */
  isSuperseded({ isReplica, server }: Reached, openedAt: number): boolean {
    if (isReplica) return this.isPrimary;
    const [stream, found] = [this.#stream, this.#found];
    if (found !== undefined && found.server !== server && openedAt < found.at) return true;
    if (stream !== undefined) return stream.server !== server && openedAt < stream.since;
    return !this.#known.isBalanced && this.#primary?.server !== server;
  }

  /** Calls back whenever a primary replaces another server, until the signal is aborted. */
  onPrimary(listener: () => void, signal: AbortSignal): void {
    this.#events.addEventListener("primary", listener, { signal });
  }
}

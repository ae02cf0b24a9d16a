// Decides whether a database failover may have made cached items outdated, for a worker that does
// not follow the WAL and must then invalidate what it has loaded. An address that balances over
// equal servers looks like one that flaps during a failover, until the flapping ends.

import type { ServerHistory } from "./session-settings.js";

/** A server is the only one once it has answered alone for this long, and this often. */
const settling = { ms: 30_000, contacts: 6 };
/** A random balancer also has such runs, so each one multiplies the length that the next needs. */
const backoff = { factor: 4, max: 16 };
/** After this many settling periods, the return of another server is a new failover. */
const periodsToForget = 10;
/** After this many changes of server, closing the connections to the others would never end. */
const movesMax = 8;
const serversMax = 64;

/** Servers are identified by their start times. */
export class KnownPrimaries {
  readonly #servers = new Map<string, ServerHistory>();
  /** The latest consecutive connections to one server. */
  #run: { readonly server: string; readonly since: number; contacts: number } | undefined;
  /** How often a known server has returned since the address last settled. */
  #returns = 0;
  #periods = 1;

  /** Whether an invalidation is due once only one server keeps answering. */
  get isAlternating(): boolean {
    return this.#returns > 0;
  }

  get isBalanced(): boolean {
    return this.#returns + 1 >= movesMax;
  }

  has(server: string): boolean {
    return this.#servers.has(server);
  }

  /**
   * Records a new connection. Returns whether loaded rows may be outdated.
   * @param isOther whether its start time rules out a restart of the previous server
   */
  record(reached: ServerHistory & { server: string }, isOther: boolean, now: number): boolean {
    const { server } = reached;
    const run = this.#run;
    if (run?.server === server) {
      run.contacts++;
      const periods = Math.min((now - run.since) / settling.ms, run.contacts / settling.contacts);
      return this.#settle(server, periods);
    }
    this.#run = { server, since: now, contacts: 1 };
    if (this.#servers.has(server)) {
      this.#returns++;
      return false;
    }
    // An unreadable identifier counts as unchanged.
    const before = (run && this.#servers.get(run.server)) ?? {};
    const { system = before.system, timeline = before.timeline } = reached;
    this.#servers.set(server, { system, timeline });
    const [oldest = server] = this.#servers.keys();
    if (this.#servers.size > serversMax) this.#servers.delete(oldest);
    return (
      isOther || system !== (before.system ?? system) || timeline !== (before.timeline ?? timeline)
    );
  }

  #settle(server: string, periods: number): boolean {
    if (this.isAlternating && periods >= this.#periods) {
      this.#returns = 0;
      this.#periods = Math.min(this.#periods * backoff.factor, backoff.max);
      return true;
    }
    if (periods >= this.#periods * periodsToForget) {
      for (const other of this.#servers.keys()) if (other !== server) this.#servers.delete(other);
      this.#periods = 1;
    }
    return false;
  }
}

// Tracks the Raft proposals that the leader's control loop has in flight: at most one per shard or
// node. Their outcome is determined from the Raft log, never from a timeout.

import { Backoff } from "../../../base/backoff.js";
import { after, type Instant } from "../../../base/time.js";
import type { NodeId, ShardId } from "../../../model/ids.js";
import type { Command, CommandResult } from "../commands/command.js";

export type CoordinatorProposal = { readonly token: number; readonly command: Command };

/** The resources that a proposal locks while it is in flight. */
export type ProposalScope = {
  readonly shards: readonly ShardId[];
  readonly nodes: readonly NodeId[];
  /** Anything else that allows only one proposal at a time. */
  readonly topic?: string;
};

/** The backoff after a rejection, doubled for each consecutive one. */
const backoffMs = { first: 25, max: 2000 };

type Entry = { readonly scope: ProposalScope; heldUntil: Instant | undefined };

/** Keeps proposals from their creation until their result is known. */
export class ProposalTracker {
  #lastToken = 0;
  /** In flight, or recently rejected. */
  readonly #entries = new Map<number, Entry>();
  readonly #shards = new Set<ShardId>();
  readonly #nodes = new Set<NodeId>();
  readonly #topics = new Set<string>();
  #outgoing: CoordinatorProposal[] = [];
  readonly #backoff = new Backoff(backoffMs);
  #changes = 0;

  /** Incremented whenever a scope is locked or released. */
  get changes(): number {
    return this.#changes;
  }

  /** Adds a command and queues it for `drain`. */
  propose(command: Command, scope: ProposalScope): void {
    const token = ++this.#lastToken;
    this.#changes++;
    this.#entries.set(token, { scope, heldUntil: undefined });
    for (const shard of scope.shards) this.#shards.add(shard);
    for (const node of scope.nodes) this.#nodes.add(node);
    if (scope.topic !== undefined) this.#topics.add(scope.topic);
    this.#outgoing.push({ token, command });
  }

  isShardBusy(shard: ShardId): boolean {
    return this.#shards.has(shard);
  }

  isNodeBusy(node: NodeId): boolean {
    return this.#nodes.has(node);
  }

  isTopicBusy(topic: string): boolean {
    return this.#topics.has(topic);
  }

  /**
   * Ends a proposal. Returns whether all of it applied. After a refusal its scope stays busy for a
   * while, longer each time, so that a plan that the state machine refuses does not fill the log.
   */
  complete(token: number, result: CommandResult | "lost", now: Instant): boolean {
    const entry = this.#entries.get(token);
    if (entry === undefined || entry.heldUntil !== undefined) return false;
    if (result !== "lost" && result.ok && result.conflicts.length === 0) {
      this.#backoff.reset();
      this.#release(token, entry.scope);
      return true;
    }
    const pause = this.#backoff.next();
    entry.heldUntil = after(now, pause);
    return false;
  }

  /** Clears expired backoffs. */
  tick(now: Instant): void {
    for (const [token, { scope, heldUntil }] of this.#entries) {
      if (heldUntil !== undefined && now >= heldUntil) this.#release(token, scope);
    }
  }

  /** The proposals since the last call. */
  drain(): readonly CoordinatorProposal[] {
    const drained = this.#outgoing;
    this.#outgoing = [];
    return drained;
  }

  /** Discards all proposals on loss of leadership. Tokens are not reused. */
  clear(): void {
    this.#entries.clear();
    this.#shards.clear();
    this.#nodes.clear();
    this.#topics.clear();
    this.#outgoing = [];
    this.#backoff.reset();
  }

  #release(token: number, scope: ProposalScope): void {
    this.#entries.delete(token);
    this.#changes++;
    for (const shard of scope.shards) this.#shards.delete(shard);
    for (const node of scope.nodes) this.#nodes.delete(node);
    if (scope.topic !== undefined) this.#topics.delete(scope.topic);
  }
}

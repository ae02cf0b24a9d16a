// Isolates a transaction that spans slots, by holding its keys while it runs (PROTOCOL §16).
//
// Invariant: EXEC succeeds only if the transaction has held all its keys from before its first
// command until after its last. Meanwhile no other transaction or write has used them.
//
//   take all keys ──→ run, and renew ──→ release, which reports whether a hold was lost
//     ↑       │ a key is not free
//     │       ↓
//   give up the keys that follow it, and wait for it
//
// A transaction that loses a hold still runs its remaining commands: nothing can be rolled back,
// and stopping would leave it half applied.

import { byteText } from "../../base/bytes.js";
import { after } from "../../base/time.js";
import { CacheError } from "../../model/cache-error.js";
import { renewalMs } from "../../model/key-hold.js";
import { limits } from "../../model/limits.js";
import type { ErrorReply } from "../../protocol/resp/reply.js";
import { keysOf } from "../../redis/commands/command.js";
import { type Client, isClientCommand, type QueuedCommand, type WatchedKey } from "./client.js";
import { commandsOf, errorOf } from "./command-dispatch.js";
import type { HeldKey, TakeResult } from "./hold-requests.js";
import { andThen, type MaybeAsync, withCleanup } from "./maybe-async.js";
import { isIndependent } from "./transaction-plan.js";
import { destinationsOf } from "./transaction-watch.js";

export type HeldRun<T> = { readonly result: T; readonly isIsolated: boolean };

/** Each wait gains a key, unless holds are lost. This many more are allowed for that. */
const extraWaitsMax = 16;
const notAcquiredError = errorOf(
  new CacheError("CONFLICT", "the transaction could not hold all its keys, and has had no effect"),
);

/** The keys to hold, in order; undefined if the transaction needs no holds or cannot have them. */
export function keysToHold(
  { services, isOrdered }: Client,
  queued: readonly QueuedCommand[],
  watched: readonly WatchedKey[],
): HeldKey[] | undefined {
  const { holds, meta, slots } = services.dispatcher.options;
  // Only an import's connections are unordered.
  if (!holds.isEnabled || !isOrdered) return undefined;
  const byName = new Map<string, HeldKey>();
  let first: { readonly namespace: string; readonly slot: number } | undefined;
  let spansSlots = false;
  const add = (namespace: string, key: Uint8Array): void => {
    const { isRelayed, isUnused, slotOf } = meta.of(namespace);
    if (isRelayed || isUnused || byName.size > limits.transactionHoldsMax) return;
    first ??= { namespace, slot: slotOf(key) };
    spansSlots ||= namespace !== first.namespace || slotOf(key) !== first.slot;
    byName.set(`${namespace} ${byteText(key)}`, {
      namespace,
      key: slots.storedKey(namespace, key),
    });
  };
  for (const { namespace, command, args } of queued) {
    if (isClientCommand(command) && isIndependent(command)) continue;
    const keys = keysOf(command, args);
    for (const key of keys) add(namespace, key);
    // An argument in another slot only follows a key or member that is named "store".
    const slotOf = slots.slotsOf(namespace);
    for (const key of destinationsOf(command, args))
      if (slotOf(key) === slotOf(keys[0] ?? key)) add(namespace, key);
  }
  for (const { namespace, key } of watched) add(namespace, key);
  if (!spansSlots || byName.size > limits.transactionHoldsMax) return undefined;
  // Within a namespace, this is the order in which RENAME takes its holds.
  // ⚑ transaction-holds-in-key-order
  const names = [...byName.keys()].sort();
  return names.map((name) => byName.get(name) as HeldKey);
}

/** Calls `run` while the keys are held. Returns an error, without calling it, if they cannot be. */
export function whileHolding<T>(
  client: Client,
  keys: readonly HeldKey[],
  run: () => MaybeAsync<T>,
): MaybeAsync<HeldRun<T> | ErrorReply> {
  const holds = new TransactionHolds(client, keys);
  return withCleanup(
    () =>
      andThen(
        holds.acquire(),
        (error): MaybeAsync<HeldRun<T> | ErrorReply> => error ?? holds.run(run),
      ),
    () => holds.end(),
  );
}

class TransactionHolds {
  readonly #client: Client;
  readonly #keys: readonly HeldKey[];
  #owner: string;
  #renewal: NodeJS.Timeout | undefined;
  #isReleased = false;

  constructor(client: Client, keys: readonly HeldKey[]) {
    this.#client = client;
    this.#keys = keys;
    this.#owner = client.services.dispatcher.newHoldOwner();
  }

  acquire(): MaybeAsync<ErrorReply | undefined> {
    return andThen(this.#take(), (result) =>
      result.taken === this.#keys.length ? undefined : this.#acquireInOrder(result),
    );
  }

  run<T>(work: () => MaybeAsync<T>): MaybeAsync<HeldRun<T>> {
    const { holds } = this.#client.services.dispatcher.options;
    const [owner, keys] = [this.#owner, this.#keys];
    this.#client.hold = { owner, action: "transact" };
    const running = work();
    // ⚑ transaction-renews-holds
    if (running instanceof Promise)
      this.#renewal = setInterval(() => holds.notify("renew", owner, keys), renewalMs).unref();
    return andThen(running, (result) => {
      this.#isReleased = true;
      return andThen(holds.release(owner, keys), (isIsolated) => ({ result, isIsolated }));
    });
  }

  end(): void {
    clearInterval(this.#renewal);
    this.#client.hold = undefined;
    if (!this.#isReleased) this.#drop(0);
  }

  /**
   * No hold is renewed during a wait. The key's owner may need one of them, for a key that its
   * script has not declared, or after losing a hold; it then proceeds when that expires.
   */
  async #acquireInOrder(first: TakeResult): Promise<ErrorReply | undefined> {
    const { dispatcher } = this.#client.services;
    const { clock } = dispatcher.options;
    const deadline = after(clock.now(), limits.longDeadlineMs);
    let { taken, isFinal } = first;
    for (let waits = 0; taken < this.#keys.length; waits++) {
      if (waits > this.#keys.length + extraWaitsMax || clock.now() >= deadline)
        return notAcquiredError;
      // ⚑ waiter-drops-later-keys
      this.#drop(isFinal ? taken : 0);
      // A delayed request must not restore a hold that is lost while the transaction runs.
      if (!isFinal) this.#owner = dispatcher.newHoldOwner();
      const error = await this.#waitFor(this.#keys[taken] as HeldKey);
      if (error !== undefined) return error;
      ({ taken, isFinal } = await this.#take());
    }
    return undefined;
  }

  /** Joins the key's queue. Like any step, this also waits for a failover or a handover. */
  async #waitFor({ namespace, key }: HeldKey): Promise<ErrorReply | undefined> {
    const { kind, version, services } = this.#client;
    const { dispatcher } = services;
    const response = await dispatcher.step(
      { kind, version, tracker: undefined, namespace },
      dispatcher.options.slots.clientKey(namespace, key),
      { work: commandsOf([]), isRead: true, hold: { owner: this.#owner, action: "acquire" } },
    );
    return "kind" in response ? response : undefined;
  }

  #take(): MaybeAsync<TakeResult> {
    return this.#client.services.dispatcher.options.holds.take(this.#owner, this.#keys);
  }

  #drop(from: number): void {
    this.#client.services.dispatcher.options.holds.notify(
      "drop",
      this.#owner,
      this.#keys.slice(from),
    );
  }
}

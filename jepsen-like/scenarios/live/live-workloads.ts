// The workloads for tests against real processes: the simulator's mixed workload, with new keys
// every few seconds so that no key's history grows too long to check, and one steady client per
// shard.

import { utf8 } from "../../../src/base/bytes.js";
import type { Random } from "../../../src/base/random.js";
import type { CheckedNamespace } from "../../../src/drill/checkers/history-checks.js";
import type { Action, Operation } from "../../../src/drill/history/history.js";
import { slotOf } from "../../../src/model/slot.js";
import type { ShardView } from "../../../src/sdk/map/shard-view.js";
import type { Intent, Workload } from "../../world/sim/sim-client.js";
import { linearizableNamespaces, type MixedWorkload, workloadNamespaces } from "../workload.js";

/** The number of the current set of keys; rises every few seconds. */
export type Generation = () => number;

/** Kinds of keys that are used only once. */
const usedOnce = /^(?:loose-)?members-/;

/** A workload whose keys contain the generation. */
export class RotatingKeys implements Workload {
  readonly #inner: Workload;
  readonly #generation: Generation;
  /** Keys of which a value was read, each with its generation. */
  readonly #read = new Set<string>();

  constructor(inner: Workload, generation: Generation) {
    this.#inner = inner;
    this.#generation = generation;
  }

  next(random: Random): Intent {
    const intent = this.#inner.next(random);
    if (intent.key === "" || usedOnce.test(intent.key)) return intent;
    const key = `${intent.key}~${this.#generation()}`;
    // A version read under an earlier key means nothing here: shards number versions independently,
    // so another value may have the same version.
    const isBlind = intent.action.f === "cas" && !this.#read.has(`${intent.namespace}/${key}`);
    return isBlind ? { ...intent, key, action: { f: "get" }, fromVersion: 0 } : { ...intent, key };
  }

  ended(operation: Operation, intent: Intent): void {
    const [key = "", generation = ""] = operation.key.split("~");
    if (generation !== "" && generation !== String(this.#generation())) return;
    if (operation.action.f === "get" && operation.answer?.value !== undefined) {
      this.#read.add(`${operation.namespace}/${operation.key}`);
    }
    this.#inner.ended({ ...operation, key }, intent);
  }
}

/** Reads and writes one shard steadily, to show when it was served, and in which epoch. */
export class ShardProbe implements Workload {
  readonly #tag: string;
  readonly #generation: Generation;
  readonly #value: () => string;

  constructor(shard: ShardView, generation: Generation, value: () => string) {
    this.#tag = hashTagIn(shard.slots);
    this.#generation = generation;
    this.#value = value;
  }

  next(random: Random): Intent {
    const action: Action = random.chance(0.4) ? { f: "get" } : { f: "set", value: this.#value() };
    return {
      namespace: "strict",
      key: `probe-{${this.#tag}}~${this.#generation()}`,
      action,
      insync: true,
      linearizable: true,
      tags: [],
      identified: true,
      fromVersion: 0,
      concern: undefined,
    };
  }

  ended(): void {
    // The history already records the result.
  }
}

/** The part of a mixed workload whose histories must be linearizable, key by key. */
export class Linearizable implements Workload {
  readonly #mixed: MixedWorkload;
  readonly #namespaces: readonly CheckedNamespace[];
  readonly #keys: number;

  /** @param namespaces those that the run uses */
  constructor(mixed: MixedWorkload, namespaces: readonly string[], keys: number) {
    this.#mixed = mixed;
    this.#keys = keys;
    this.#namespaces = workloadNamespaces.filter(
      ({ name }) => namespaces.includes(name) && linearizableNamespaces.includes(name),
    );
  }

  /** Whether the run uses any such namespace. */
  get isEmpty(): boolean {
    return this.#namespaces.length === 0;
  }

  next(random: Random): Intent {
    const namespace = random.pick(this.#namespaces);
    const key = `${namespace.name}-${random.between(0, this.#keys - 1)}`;
    return this.#mixed.nextIn(namespace, key, random);
  }

  ended(operation: Operation): void {
    this.#mixed.ended(operation);
  }
}

/** One of several workloads, chosen at random for every operation. */
export class OneOf implements Workload {
  readonly #workloads: readonly Workload[];

  constructor(workloads: readonly Workload[]) {
    this.#workloads = workloads;
  }

  next(random: Random): Intent {
    return random.pick(this.#workloads).next(random);
  }

  ended(): void {
    // The workloads of probes ignore this.
  }
}

/** A hash tag whose keys are all in these slots. */
export function hashTagIn(slots: ShardView["slots"]): string {
  for (let number = 0; ; number++) {
    const slot = slotOf(utf8(String(number)));
    if (slot >= slots.lo && slot <= slots.hi) return String(number);
  }
}

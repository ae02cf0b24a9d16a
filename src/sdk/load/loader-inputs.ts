// Tracks the cached values that a loader of `getOrLoad` reads, so that a value built from outdated
// ones is not stored (PROTOCOL §C4). With tags, it is stored only if a primary has confirmed every
// input since the load began. Without, it is stored unless an input was reported as invalidated.

import { within } from "./deadlines.js";
import type { InputVersion, Provenance } from "./provenance.js";

/** `stale` includes everything that is neither known to be valid, nor to be invalidated. */
export type Inputs = "none" | "valid" | "stale" | "invalidated";

/** Asks the primary about an input. Returns the valid version there, if any. Never rejects. */
export type InputCheck = (input: InputVersion) => Promise<InputVersion | undefined>;

type CheckedInput = {
  readonly name: string;
  readonly version: InputVersion;
  readonly checked: Promise<void>;
};

export class LoaderInputs {
  state: Inputs = "none";
  /** Whether an input was served as stale, for a reason that may be an invalidation. */
  hasStaleValue = false;
  /** Whether an input may come from a lagging database replica; see capped-values.ts. */
  hasCappedValue = false;
  /** The versions that primaries have confirmed, by load id. */
  readonly #confirmed = new Map<string, InputVersion[]>();
  readonly #checks = new Map<string, CheckedInput>();

  /** Whether no further input can make the value fit to be stored with tags. */
  get isSuspect(): boolean {
    return this.state === "stale" || this.state === "invalidated";
  }

  /** Whether the primary has confirmed any version of the key. */
  knows(name: string): boolean {
    return this.#confirmed.has(name);
  }

  isConfirmed(name: string, input: InputVersion | undefined): boolean {
    return this.#confirmed.get(name)?.some((valid) => confirms(valid, input)) === true;
  }

  confirm(name: string, version: InputVersion | undefined): void {
    if (version === undefined || this.isConfirmed(name, version)) return;
    this.#confirmed.set(name, [...(this.#confirmed.get(name) ?? []), version]);
  }

  /** Starts a background check of an input, unless it has one. */
  check(name: string, version: InputVersion, ask: InputCheck): void {
    const id = `${version} ${name}`;
    if (this.#checks.has(id)) return;
    const checked = ask(version).then((valid) => this.confirm(name, valid));
    this.#checks.set(id, { name, version, checked });
  }

  get needsSettling(): boolean {
    return this.#checks.size > 0 && !this.isSuspect;
  }

  /** Waits for the checks. An input that is still unconfirmed afterwards is a stale input. */
  async settle(timeoutMs: number): Promise<void> {
    const checks = [...this.#checks.values()];
    // ⚑ load-awaits-checks
    await within(timeoutMs, Promise.all(checks.map(({ checked }) => checked)));
    // ⚑ unconfirmed-copy-is-stale
    if (!checks.every(({ name, version }) => this.isConfirmed(name, version))) this.state = "stale";
  }

  /** The provenance of a value that was built from these inputs. */
  provenance(isTagged: boolean): Provenance {
    // ⚑ staleness-spreads-outward
    const isSuspect = this.isSuspect;
    const status = isSuspect && (isTagged || this.hasStaleValue) ? "STALE" : "LOADED";
    const validity = isSuspect ? "suspect" : "valid";
    // ⚑ invalidation-spreads-outward
    const isInvalidated = this.state === "invalidated";
    return { status, validity: isInvalidated ? "invalidated" : validity, version: undefined };
  }
}

/** A higher version was written after the primary's response, and thus after the load began. */
function confirms(valid: InputVersion, input: InputVersion | undefined): boolean {
  // ⚑ absence-confirms-itself
  if (typeof valid !== "number" || typeof input !== "number") return input === valid;
  // ⚑ older-copy-is-unconfirmed
  return input >= valid;
}

// Stops the copy of a live migration when its target may have the better data (PROTOCOL §19). A
// stop outlasts importers, and only the operator ends it.
//
// Invariant: after an interruption, no key of the target changes before a check has passed.

import { randomUUID } from "node:crypto";
import { messageOf, Unreachable } from "./connection.js";
import type { CopyStop, ImportStateStore } from "./import-state-store.js";

/** Judges one direction of the copy. */
export type CopyCheck = {
  readonly isForward: boolean;
  /** The conditions that the last run has seen; null if they are unknown. */
  baseline: string | null;
  /** Whether something has happened since the last run began. @param gapMs see `run` */
  isDue(gapMs: number): boolean;
  /**
   * Returns why copying must stop, and adopts the current conditions.
   * @param gapMs for how long no importer has been in contact with the cluster
   */
  run(gapMs: number): Promise<string | undefined>;
  /** Adopts the current conditions without judging them. */
  accept(): Promise<void>;
};

export type CopyGateDeps = {
  readonly namespace: string;
  readonly stateStore: ImportStateStore;
  readonly check: CopyCheck;
  /** Called when copying stops or resumes. */
  readonly onChange: () => void;
};

/** Longer than a takeover. Applications may have fallen back during a longer interruption. */
export const gapMsMax = 10_000;

/** Thrown instead of changing a key. */
export class CopyStopped extends Error {
  override readonly name = "CopyStopped";
}

export class CopyGate {
  stop: CopyStop | undefined;
  readonly #deps: CopyGateDeps;
  #checkedAt = 0;
  #running: Promise<void> | undefined;

  constructor(deps: CopyGateDeps) {
    this.#deps = deps;
  }

  /** Continues from the last importer's record. */
  async load(): Promise<void> {
    const { stateStore, namespace, check } = this.#deps;
    const record = await stateStore.gateRecord(namespace);
    if (record?.isForward !== check.isForward) return;
    this.stop = record.stop ?? undefined;
    this.#checkedAt = record.checkedAt;
    check.baseline = record.baseline;
  }

  /** Trusts both sides as they are now, because the operator has chosen between them. */
  async open(): Promise<void> {
    await this.#deps.check.accept();
    this.#checkedAt = Date.now();
    this.stop = undefined;
  }

  /** Runs the check if it is due. @throws {Unreachable} if it cannot decide */
  async refresh(): Promise<void> {
    await this.#running;
    if (this.stop !== undefined) return;
    if (this.#deps.check.isDue(this.#gapMs())) {
      this.#running ??= this.#run().finally(() => {
        this.#running = undefined;
      });
    }
    await this.#running;
  }

  /** Call between reading a key and writing it. @throws {CopyStopped} @throws {Unreachable} */
  async confirm(): Promise<void> {
    await this.refresh();
    // ⚑ stopped-copy-writes-nothing
    if (this.stop !== undefined) throw new CopyStopped(this.stop.reason);
  }

  /** Call every second. Follows a request to resume, and stores the record. */
  async maintain(): Promise<void> {
    const { stateStore, namespace, check, onChange } = this.#deps;
    if (this.stop !== undefined && (await stateStore.resumedStop(namespace)) === this.stop.id) {
      await this.open();
      onChange();
    }
    await this.refresh();
    const [{ isForward, baseline }, checkedAt] = [check, Date.now()];
    const stop = this.stop ?? null;
    await stateStore.setGateRecord(namespace, { isForward, stop, baseline, checkedAt });
    this.#checkedAt = Math.max(this.#checkedAt, checkedAt);
  }

  /** The record may come from a machine whose clock is ahead. */
  #gapMs(): number {
    return Math.abs(Date.now() - this.#checkedAt);
  }

  async #run(): Promise<void> {
    const [startedAt, gapMs] = [Date.now(), this.#gapMs()];
    const reason = await this.#deps.check.run(gapMs).catch((error: unknown) => {
      // Any other error would count against the key that is being copied.
      throw new Unreachable(`cannot check whether copying is safe: ${messageOf(error)}`, false);
    });
    // A run that did not judge a gap must not keep one from growing.
    if (gapMs > gapMsMax) this.#checkedAt = startedAt;
    if (reason === undefined) return;
    this.stop = { id: randomUUID(), reason };
    this.#deps.onChange();
  }
}

/** Explains a stop, and the operator's choices. */
export function stopProblem(namespace: string, isForward: boolean, { reason }: CopyStop): string {
  const command = (verb: string): string => `\`cachectl import ${verb} -n ${namespace}\``;
  const choices = isForward
    ? `${command("switch --keep-copy")} continues with Holdfast's copy, and ` +
      `${command("resume")} replaces it with the source's data`
    : `${command("back --force")} discards the writes that only Holdfast has, and ` +
      `${command("resume")} replaces the source's data with Holdfast's`;
  return `copying has stopped, because ${reason}: ${choices}`;
}

// Before the cutover, detects a source that has returned without its data. The cluster then has the
// only copy, which the next pass would delete.

import { ServerError } from "../../protocol/resp/reply-parser.js";
import { textOf } from "./connection.js";
import type { CopyCheck } from "./copy-gate.js";
import { isTransient } from "./key-writer.js";
import type { ServerPair } from "./redis-server.js";
import { isMissing } from "./verification.js";

export class EmptiedSourceCheck implements CopyCheck {
  readonly isForward = true;
  /** The run IDs of the source's primaries. */
  baseline: string | null = null;
  readonly #sides: ServerPair;
  /** The source's connections and layout when the last successful run began. */
  #checkedState: string | undefined;

  /** @param sides from the source server to the cluster */
  constructor(sides: ServerPair) {
    this.#sides = sides;
  }

  isDue(): boolean {
    return this.#checkedState !== this.#state();
  }

  /** Notices a restart behind a proxy, which keeps the connections open. */
  observe(info: readonly string[]): void {
    if (runIdsOf(info) !== this.baseline) this.#checkedState = undefined;
  }

  async run(): Promise<string | undefined> {
    const [state, runIds] = [this.#state(), await this.#readRunIds()];
    // An unknown run ID may have changed.
    const isSameProcess = runIds !== null && runIds === this.baseline;
    const reason = isSameProcess ? undefined : await this.#findEmptiedNode();
    [this.#checkedState, this.baseline] = [state, runIds];
    return reason;
  }

  async accept(): Promise<void> {
    [this.#checkedState, this.baseline] = [this.#state(), await this.#readRunIds()];
  }

  #state(): string {
    const { disconnects, primaries } = this.#sides.from;
    return this.#sides.from.isCluster ? `${disconnects} ${primaries.join()}` : `${disconnects}`;
  }

  async #readRunIds(): Promise<string | null> {
    try {
      return runIdsOf((await this.#sides.from.callAll("INFO", "server")).map(textOf));
    } catch (error) {
      if (error instanceof ServerError && !isTransient(error)) return null;
      throw error;
    }
  }

  /** Each primary is judged alone, since one of many holds only a small share of the keys. */
  async #findEmptiedNode(): Promise<string | undefined> {
    const { from: source, to: copy } = this.#sides;
    const nodes = new Map<string, { copied: number; missing: number }>();
    const lookUp = async (key: Uint8Array): Promise<void> => {
      const isGone = await isMissing({ from: copy, to: source }, key);
      const address = source.ownerOf(key);
      const { copied = 0, missing = 0 } = nodes.get(address) ?? {};
      nodes.set(address, { copied: copied + 1, missing: missing + Number(isGone) });
    };
    for await (const keys of copy.keyPages()) await Promise.all(keys.map(lookUp));
    for (const [address, { copied, missing }] of nodes) {
      // ⚑ emptied-source-stops-copy
      if (missing <= copied / 2) continue;
      return `${address} may have restarted, and lacks ${missing} of its ${copied} copied keys`;
    }
    return undefined;
  }
}

function runIdsOf(info: readonly string[]): string | null {
  const ids = info.map((one) => /^run_id:(\w+)/m.exec(one)?.[1]);
  return ids.includes(undefined) ? null : ids.sort().join();
}

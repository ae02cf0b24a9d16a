// After the cutover, detects that copying would damage the source: applications have returned to
// it, as during an outage of the cluster, or the namespace has begun to evict.

import type { NamespaceView } from "../../sdk/admin/admin-view.js";
import { type CopyCheck, gapMsMax } from "./copy-gate.js";
import type { SourceClients } from "./source-clients.js";
import { mayEvictMore } from "./source-eviction.js";

export type SourceUseDeps = {
  /** Lists the clients that were active within this time, or recently. */
  readonly listClients: (withinMs: number) => Promise<SourceClients>;
  readonly namespace: () => NamespaceView;
  /** The source's `maxmemory-policy`; undefined if it is unknown. */
  readonly sourcePolicy: () => string | undefined;
};

export class SourceUseCheck implements CopyCheck {
  readonly isForward = false;
  /** The namespace's eviction policy. */
  baseline: string | null = null;
  readonly #deps: SourceUseDeps;
  /** Counts the events that require a run, and how many are covered. Startup is the first. */
  #events = 1;
  #covered = 0;

  constructor(deps: SourceUseDeps) {
    this.#deps = deps;
  }

  /** Call when a client may have changed a key of the source that the cluster also has. */
  suspect(): void {
    this.#events++;
  }

  isDue(gapMs: number): boolean {
    const isChanged = this.baseline !== this.#deps.namespace().config.eviction;
    return isChanged || gapMs > gapMsMax || this.#covered !== this.#events;
  }

  async run(gapMs: number): Promise<string | undefined> {
    const events = this.#events;
    const { examples, denial } = await this.#deps.listClients(gapMs);
    const [before, namespace] = [this.baseline, this.#deps.namespace()];
    const { eviction } = namespace.config;
    [this.#covered, this.baseline] = [events, eviction];
    // ⚑ used-source-stops-copy
    if (examples.length > 0) return `clients use the source directly (${examples.join(", ")})`;
    if (denial !== undefined && gapMs > gapMsMax)
      return `clients may have returned to the source during an interruption, and ${denial}`;
    const isChanged = before !== null && before !== eviction;
    if (!isChanged || !mayEvictMore(namespace, this.#deps.sourcePolicy())) return undefined;
    return `eviction=${eviction} lets the namespace evict keys that the source may keep`;
  }

  async accept(): Promise<void> {
    [this.#covered, this.baseline] = [this.#events, this.#deps.namespace().config.eviction];
  }
}

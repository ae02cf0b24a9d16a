// Knows which links must carry the invalidations of CDC, because their targets have no origin
// worker for a namespace (PROTOCOL §20). Link workers report that. Until one has, a link carries
// them all: a needless invalidation only costs a load.

import { type Followed, selfLink } from "../../model/links.js";
import { linksOf, type Settings } from "../../model/settings.js";

export class CdcTargets {
  readonly #settings: () => Pick<Settings, "links">;
  /** By link, the namespaces for which its target has a registered CDC job. */
  readonly #followed = new Map<string, Omit<Followed, "names"> & { names: ReadonlySet<string> }>();

  constructor(settings: () => Pick<Settings, "links">) {
    this.#settings = settings;
  }

  /** The origin worker waits for this region's database replicas itself. */
  isNeededBy(link: string, namespace: string): boolean {
    // ⚑ link-spares-cdc-target
    return link !== selfLink && this.#followed.get(link)?.names.has(namespace) !== true;
  }

  isNeeded(namespace: string): boolean {
    return linksOf(this.#settings()).some((link) => this.isNeededBy(link, namespace));
  }

  /** A worker that is cut off from the target keeps reporting what it has last learned. */
  isNews(link: string, { clusterId, index }: Followed): boolean {
    const known = this.#followed.get(link);
    // ⚑ link-ignores-older-report
    return known?.clusterId !== clusterId || index >= known.index;
  }

  /** The namespaces that a link's target has followed so far, but which `names` lacks. */
  droppedBy(link: string, names: readonly string[]): string[] {
    const kept = new Set(names);
    return [...(this.#followed.get(link)?.names ?? [])].filter((name) => !kept.has(name));
  }

  record(link: string, followed: Followed): void {
    this.#followed.set(link, { ...followed, names: new Set(followed.names) });
  }

  forget(link: string): void {
    this.#followed.delete(link);
  }
}

// Knows which links must carry the invalidations of CDC, because their targets have no origin
// worker for a namespace (PROTOCOL §20). Link workers report that. Until one has, a link carries
// them all: a needless invalidation only costs a load.

import { selfLink } from "../../model/links.js";
import { linksOf, type Settings } from "../../model/settings.js";

export class CdcTargets {
  readonly #settings: () => Pick<Settings, "links">;
  /** By link, the namespaces for which its target has a registered CDC job. */
  readonly #followed = new Map<string, ReadonlySet<string>>();

  constructor(settings: () => Pick<Settings, "links">) {
    this.#settings = settings;
  }

  /** The origin worker waits for this region's database replicas itself. */
  isNeededBy(link: string, namespace: string): boolean {
    // ⚑ link-spares-cdc-target
    return link !== selfLink && this.#followed.get(link)?.has(namespace) !== true;
  }

  isNeeded(namespace: string): boolean {
    return linksOf(this.#settings()).some((link) => this.isNeededBy(link, namespace));
  }

  /** The namespaces that a link's target has followed so far, but which `followed` lacks. */
  droppedBy(link: string, followed: ReadonlySet<string>): string[] {
    return [...(this.#followed.get(link) ?? [])].filter((name) => !followed.has(name));
  }

  record(link: string, followed: ReadonlySet<string>): void {
    this.#followed.set(link, followed);
  }

  forget(link: string): void {
    this.#followed.delete(link);
  }
}

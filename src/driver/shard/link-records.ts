// Decides which changes of a shard become invalidations for the linked clusters of other regions
// (PROTOCOL §20). Everything that a primary logs passes through here, so no command or protocol
// needs to know about links.

import { byteText } from "../../base/bytes.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import { isCoordination } from "../../model/coordination/coordinate.js";
import {
  type DataRecord,
  flattenRecord,
  type LinkInvalidation,
  type LinkRecord,
  type SetRecord,
} from "../../model/data-record.js";
import type { NamespaceId } from "../../model/ids.js";
import { gapTag } from "../../model/links.js";
import type { LinkMode } from "../../model/namespace-config.js";
import { namespaceTagOf } from "../../model/one-slot.js";
import type { SlotRange } from "../../model/shard-map.js";
import type { MutationRequest, ShardStore } from "../../model/shard-store.js";
import { slotCount } from "../../model/slot.js";
import type { CdcTargets } from "./cdc-targets.js";

type LinkedNamespace = {
  readonly id: NamespaceId;
  readonly name: string;
  readonly mode: LinkMode;
  /** The length of the hidden hash tag of `one_slot`, which differs between clusters. */
  readonly prefixLength: number;
};
type LinkedNamespaces = ReadonlyMap<NamespaceId, LinkedNamespace>;

type OpenRecord = LinkRecord & LinkInvalidation & { keys: Uint8Array[]; tags: string[] };

/** The request that produced the records. */
export type WriteCause = {
  readonly request: MutationRequest;
  /** Keys that an atomic operation deleted and then wrote again. */
  readonly recreated?: readonly Uint8Array[] | undefined;
  /** Keys that its writes have left absent, such as a list after its last pop. */
  readonly emptied?: readonly Uint8Array[] | undefined;
};

/** The memory for all shards' link logs, and the minimum and maximum per shard. */
const retainedBytesTotal = 32 * 1024 * 1024;
const retainedBytesMin = 256 * 1024;
const retainedBytesMax = 4 * 1024 * 1024;
/** A record ends after this many bytes of keys. */
const keyBytesMax = 32 * 1024;

const linkedCache = new WeakMap<ControlState["namespaces"], LinkedNamespaces>();

/** The namespaces whose `link` is not `none`. */
export function linkedNamespaces(namespaces: ControlState["namespaces"]): LinkedNamespaces {
  const cached = linkedCache.get(namespaces);
  if (cached !== undefined) return cached;
  const linked = new Map<NamespaceId, LinkedNamespace>();
  for (const { id, name, config } of namespaces.values()) {
    if (config.link === "none") continue;
    const prefixLength = config.oneSlot ? namespaceTagOf(id).length : 0;
    linked.set(id, { id, name, mode: config.link, prefixLength });
  }
  linkedCache.set(namespaces, linked);
  return linked;
}

export class LinkRecords {
  readonly #store: Pick<ShardStore, "configOf" | "resolve" | "links">;
  readonly #cdc: Pick<CdcTargets, "isNeeded">;
  #linked: LinkedNamespaces = new Map();
  #retainedBytes = retainedBytesMin;

  constructor(
    store: Pick<ShardStore, "configOf" | "resolve" | "links">,
    cdc: Pick<CdcTargets, "isNeeded">,
  ) {
    this.#store = store;
    this.#cdc = cdc;
  }

  /** Call it as primary whenever the namespaces or the shard's slots may have changed. */
  reconfigure({ namespaces }: ControlState, { lo, hi }: SlotRange): void {
    this.#linked = linkedNamespaces(namespaces);
    const share = Math.floor((retainedBytesTotal / slotCount) * (hi - lo + 1));
    this.#retainedBytes = Math.min(retainedBytesMax, Math.max(retainedBytesMin, share));
  }

  sendsWrites(namespace: NamespaceId): boolean {
    return this.#linked.size > 0 && this.#linked.get(namespace)?.mode === "writes";
  }

  /**
   * The records, preceded by their link records: a replica that has a change then also has the
   * invalidation for it.
   */
  prependTo(records: readonly DataRecord[], cause?: WriteCause): readonly DataRecord[] {
    if (this.#linked.size === 0) return records;
    const targets =
      cause === undefined ? this.#targetsOfRecords(records) : this.#targetsOfWrite(cause, records);
    if (targets.length === 0) return records;
    const all = [...this.#recordsOf(targets), ...records];
    // From this record on, the link log tracks the namespaces of the entries that it drops.
    const isFirst = this.#store.links.positions === undefined;
    return isFirst ? [{ kind: "link-positions", positions: [] }, ...all] : all;
  }

  /**
   * Makes these namespaces stale in linked clusters, as they are here: the application could not
   * invalidate during the outage. It flushes them if acknowledged deletes may have been lost.
   */
  forOutage(namespaces: readonly NamespaceId[], hasLostWrites: boolean): readonly LinkRecord[] {
    const gap = { soft: !hasLostWrites, tags: [gapTag] };
    return this.#recordsOf(namespaces.flatMap((id) => this.#targets(id, gap)));
  }

  /** Flushes a linked namespace in the clusters that depend on this one's CDC. */
  forCdcGap(namespace: NamespaceId): readonly LinkRecord[] {
    return this.#recordsOf(this.#targets(namespace, { tags: [gapTag], cause: "cdc" }));
  }

  #targetsOfWrite(
    { request, recreated = [], emptied }: WriteCause,
    records: readonly DataRecord[],
  ): LinkInvalidation[] {
    const id = this.#store.resolve(request.namespace)?.id;
    if (id === undefined || !this.#linked.has(id)) return [];
    // ⚑ link-forwards-cdc
    if ("local" in request && request.local === "cdc") return this.#targetsOfCdc(request, records);
    // ⚑ link-no-echo
    if ("local" in request && request.local) return [];
    if (
      (request.kind === "fill" && request.isWrite) ||
      (request.kind === "delete" && request.linksOnly)
    )
      return this.#targets(id, { keys: [request.key] });
    const isFill =
      request.kind === "fill" || (request.kind === "set" && request.loadStamp !== undefined);
    // ⚑ link-fills-stay
    if (isFill) return [];
    // Each region counts its own rate limits. An invalidation would reset the others' counters.
    const call = request.kind === "step" ? request.call : undefined;
    if (call instanceof Uint8Array && isCoordination(call)) return [];
    // With `writes`, it counts as written, since the repeat of a delete would remove it.
    const sendsRecreated = this.#linked.get(id)?.mode === "deletes" && recreated.length > 0;
    const deleted = sendsRecreated ? this.#targets(id, { keys: recreated }) : [];
    return [...deleted, ...this.#targetsOfRecords(records, emptied)];
  }

  #targetsOfCdc(
    { namespace }: MutationRequest,
    records: readonly DataRecord[],
  ): LinkInvalidation[] {
    // ⚑ link-logs-cdc-on-demand
    if (!this.#cdc.isNeeded(namespace)) return [];
    return this.#targetsOfRecords(records).map((target) => {
      // `only_copies` was declared for this cluster alone, and a gap spares unevictable items.
      // ⚑ link-cdc-flush-is-gap
      const tags = isNamespaceWide(target) ? [gapTag] : target.tags;
      return { ...target, tags, cause: "cdc" };
    });
  }

  #targetsOfRecords(
    records: readonly DataRecord[],
    emptied?: readonly Uint8Array[],
  ): LinkInvalidation[] {
    const written = emptied && new Set(emptied.map((key) => byteText(key)));
    return records.flatMap(flattenRecord).flatMap((record) => {
      // As a delete, its repeat would remove the elements that were added since.
      const isWrite = record.kind === "delete" && written?.has(byteText(record.key));
      return isWrite ? this.#targetsOfWritten(record) : this.#targetsOfRecord(record);
    });
  }

  #targetsOfWritten({ namespace, key }: Pick<SetRecord, "namespace" | "key">): LinkInvalidation[] {
    return this.#targets(namespace, { keys: [key], cause: "write" });
  }

  #targetsOfRecord(record: DataRecord): LinkInvalidation[] {
    switch (record.kind) {
      case "set":
        // ⚑ link-sends-writes
        if (!this.sendsWrites(record.namespace)) return [];
        return this.#targetsOfWritten(record);
      case "delete":
        return this.#targets(record.namespace, { keys: [record.key] });
      case "soften-key":
        return this.#targets(record.namespace, { keys: [record.key], soft: true });
      case "invalidate-tag":
        return this.#targets(record.namespace, { tags: [record.tag] });
      case "soften":
        return this.#targets(record.namespace, {
          tags: record.tag ? [record.tag] : [],
          soft: true,
        });
      case "invalidate-namespace":
        return this.#targets(record.namespace, {});
      case "config": {
        const existing = this.#store.configOf(record.namespace);
        const isFlush = existing !== undefined && record.generation > existing.generation;
        return isFlush ? this.#targets(record.namespace, {}) : [];
      }
      default:
        return [];
    }
  }

  #targets(
    id: NamespaceId,
    { keys = [], tags = [], soft = false, cause }: Partial<LinkInvalidation>,
  ): LinkInvalidation[] {
    const linked = this.#linked.get(id);
    if (linked === undefined) return [];
    const unprefixed = keys.map((key) => key.subarray(linked.prefixLength));
    return [{ name: linked.name, soft, keys: unprefixed, tags, cause }];
  }

  /** Coalesces adjacent entries of the same kind, so that a large command needs few records. */
  #recordsOf(all: readonly LinkInvalidation[]): LinkRecord[] {
    const records: OpenRecord[] = [];
    let bytes = 0;
    for (const { name, soft, keys, tags, cause } of all) {
      const begin = () => {
        bytes = 0;
        const fields = { name, soft, keys: [], tags: [], retainedBytes: this.#retainedBytes };
        const record: OpenRecord =
          cause === undefined
            ? { kind: "link", ...fields }
            : { kind: "link-cause", cause, ...fields };
        records.push(record);
        return record;
      };
      const last = records.at(-1);
      const isSameKind = last?.name === name && last.soft === soft && last.cause === cause;
      const isJoined = isSameKind && !isNamespaceWide(last) && !isNamespaceWide({ keys, tags });
      let open = isJoined ? last : begin();
      open.tags.push(...tags);
      for (const key of keys) {
        if (bytes >= keyBytesMax) open = begin();
        open.keys.push(key);
        bytes += key.length;
      }
    }
    return records;
  }
}

function isNamespaceWide({ keys, tags }: Pick<LinkInvalidation, "keys" | "tags">): boolean {
  return keys.length + tags.length === 0;
}

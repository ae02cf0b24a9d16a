// A shard's latest invalidations for linked clusters (PROTOCOL §20). They are part of its tables,
// so they survive moves, splits and restarts, and other writes do not displace them.

import { RingBuffer } from "../base/ring-buffer.js";
import { bytes, counter, list, message, struct, type ValueOf } from "../base/shape.js";
import { type LinkedNames, type LinkRecord, linkedNames } from "../model/data-record.js";
import type { Sequence } from "../model/ids.js";
import type { LinkLogView } from "../model/shard-store.js";

const entry = struct({ sequence: counter<Sequence>(), encoded: bytes });
type Entry = ValueOf<typeof entry>;

export const linkTables = struct({ floor: counter<Sequence>(), entries: list(entry) });
type LinkTables = ValueOf<typeof linkTables>;
export const noLinkTables: LinkTables = { floor: 0 as Sequence, entries: [] };

const namesMessage = message(linkedNames);
/** The heap memory of an entry besides its bytes. */
const entryOverheadBytes = 200;

export class LinkLog implements LinkLogView {
  readonly #entries = new RingBuffer<Entry>();
  #floor: Sequence;
  #bytes = 0;

  constructor({ floor, entries }: LinkTables = noLinkTables) {
    this.#floor = floor;
    for (const { sequence, encoded } of entries) this.#push(sequence, encoded);
  }

  get floor(): Sequence {
    return this.#floor;
  }

  get newest(): Sequence {
    return this.#entries.at(this.#entries.length - 1)?.sequence ?? this.#floor;
  }

  /** Applies a record. The record sets the size limit, so that all replicas drop the same. */
  add(sequence: Sequence, record: LinkRecord): void {
    this.#push(sequence, namesMessage.encode(record));
    while (this.#bytes > record.retainedBytes) {
      const oldest = this.#entries.shift();
      if (oldest === undefined) return;
      this.#bytes -= oldest.encoded.length + entryOverheadBytes;
      // ⚑ link-log-has-a-floor
      this.#floor = oldest.sequence;
    }
  }

  *after(position: Sequence): Iterable<{ sequence: Sequence; names: LinkedNames }> {
    for (let index = this.#indexAfter(position); ; index++) {
      const next = this.#entries.at(index);
      if (next === undefined) return;
      yield { sequence: next.sequence, names: namesMessage.decode(next.encoded) };
    }
  }

  tables(): LinkTables {
    return { floor: this.#floor, entries: [...this.#entries] };
  }

  #indexAfter(position: Sequence): number {
    let [low, high] = [0, this.#entries.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#entries.at(middle)?.sequence ?? 0) <= position) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #push(sequence: Sequence, borrowed: Uint8Array): void {
    this.#entries.push({ sequence, encoded: Uint8Array.from(borrowed) });
    this.#bytes += borrowed.length + entryOverheadBytes;
  }
}

// The results of admin requests, for deduplicating retries. They are found by id and dropped in
// order of arrival. Immutable; the cost of a change does not depend on the size.

import { assert } from "../../../base/assert.js";
import { counter, pair, struct, text, type ValueOf } from "../../../base/schema.js";
import { SortedMap } from "../../../base/sorted-map.js";
import { commandResult } from "../commands/command.js";

const requestRow = struct({ index: counter(), result: commandResult });
export type RequestRow = ValueOf<typeof requestRow>;

export const request = pair(text(), requestRow);
export type Request = ValueOf<typeof request>;

/** Iterates in the order in which requests were applied, the same on every node. */
export class RequestTable implements ReadonlyMap<string, RequestRow> {
  /** Requests in arrival order. */
  readonly #inOrder: SortedMap<number, Request>;
  readonly #byId: SortedMap<string, RequestRow>;
  readonly #next: number;

  private constructor(
    inOrder: SortedMap<number, Request>,
    byId: SortedMap<string, RequestRow>,
    next: number,
  ) {
    this.#inOrder = inOrder;
    this.#byId = byId;
    this.#next = next;
  }

  /** Converts a map of requests to a table, or returns it if it already is one. */
  static of(requests: ReadonlyMap<string, RequestRow>): RequestTable {
    if (requests instanceof RequestTable) return requests;
    const inOrder = Array.from(requests, (one, at): [number, Request] => [at, one]);
    return new RequestTable(SortedMap.of(inOrder), SortedMap.of(requests), inOrder.length);
  }

  get size(): number {
    return this.#inOrder.size;
  }

  /** The requests by arrival number. */
  get inOrder(): SortedMap<number, Request> {
    return this.#inOrder;
  }

  get(id: string): RequestRow | undefined {
    return this.#byId.get(id);
  }

  has(id: string): boolean {
    return this.#byId.has(id);
  }

  /** Adds a request that is not in the table yet. */
  with(id: string, row: RequestRow): RequestTable {
    const next = this.#next;
    return new RequestTable(
      this.#inOrder.with(next, [id, row]),
      this.#byId.with(id, row),
      next + 1,
    );
  }

  /** The first request, and the table without it. The table must not be empty. */
  withoutFirst(): { readonly first: Request; readonly rest: RequestTable } {
    const entry = this.#inOrder.entries().next().value;
    assert(entry !== undefined, "a table that gives requests up has some");
    const [number, first] = entry;
    const byId = this.#byId.without(first[0]);
    return { first, rest: new RequestTable(this.#inOrder.without(number), byId, this.#next) };
  }

  *entries(): Generator<[string, RequestRow], undefined> {
    for (const [id, row] of this.#inOrder.values()) yield [id, row];
  }

  *keys(): Generator<string, undefined> {
    for (const [id] of this.#inOrder.values()) yield id;
  }

  *values(): Generator<RequestRow, undefined> {
    for (const [, row] of this.#inOrder.values()) yield row;
  }

  [Symbol.iterator](): Generator<[string, RequestRow], undefined> {
    return this.entries();
  }

  forEach(
    visit: (row: RequestRow, id: string, table: ReadonlyMap<string, RequestRow>) => void,
  ): void {
    for (const [id, row] of this) visit(row, id, this);
  }
}

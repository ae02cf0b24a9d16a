// One client's recent write results, by which its retries are deduplicated, stored as plain numbers
// because every write adds and removes some.

import { NumberQueue } from "../../base/number-queue.js";
import { type MutationOutcome, mutationStatuses as statuses } from "../../model/data-record.js";
import { type Sequence, shardTime, sequence as toSequence } from "../../model/ids.js";

/** The outcome of one mutation. */
export type DedupeRow = {
  readonly outcome: MutationOutcome;
  /** The sequence of its record. */
  readonly version: Sequence;
  /** Whether its record was in-sync. */
  readonly insync: boolean;
  /** The result of a step, unless it was too large to store. */
  readonly result?: Uint8Array | undefined;
};

/**
 * The fields per row: request number, version, in-sync flag plus twice the fingerprint, status,
 * value and expiry.
 */
const rowLength = 6;

/** Heap bytes of a row, including the queue's spare capacity, and the overhead of a result. */
const rowBytes = 128;
const resultOverheadBytes = 192;

/** Rows by request number, in the order in which they were applied. */
export class OutcomeRows {
  readonly #numbers = new NumberQueue();
  /** The results of steps, by request number. */
  readonly #results = new Map<number, Uint8Array>();
  #resultBytes = 0;
  /** An upper bound of the request numbers, and whether some are out of order. */
  #highest = 0;
  #isUnordered = false;

  /** The number of rows. */
  get size(): number {
    return this.#numbers.length / rowLength;
  }

  /** Adds a row. A record may be applied twice, if imported tables already had it. */
  add(requestSeq: number, { outcome, version, insync, result }: DedupeRow): void {
    if (requestSeq <= this.#highest && this.find(requestSeq) !== undefined) return;
    this.#record(requestSeq);
    if (result !== undefined) {
      this.#results.set(requestSeq, result);
      this.#resultBytes += result.length + resultOverheadBytes;
    }
    this.#push(requestSeq, version, (insync ? 1 : 0) + 2 * (outcome.fingerprint ?? 0));
    this.#push(
      outcome.status === "STORED" ? 0 : statuses.indexOf(outcome.status),
      outcome.value,
      outcome.expiresAt,
    );
  }

  /** The estimated heap memory. One row is not counted, since every session keeps one. */
  get bytes(): number {
    return Math.max(0, this.size - 1) * rowBytes + this.#resultBytes;
  }

  /** The number of leading rows that were logged up to a sequence. */
  countThrough(sequence: Sequence): number {
    let count = 0;
    while (count < this.size && this.#numbers.at(count * rowLength + 1) <= sequence) count++;
    return count;
  }

  /** The highest request number among the first rows; 0 if there are none. */
  highestOfFirst(count: number): number {
    let highest = 0;
    for (let row = 0; row < count; row++) {
      highest = Math.max(highest, this.#numbers.at(row * rowLength));
    }
    return highest;
  }

  /** The row of a request. */
  find(requestSeq: number): DedupeRow | undefined {
    for (let at = 0; at < this.#numbers.length; at += rowLength) {
      if (this.#numbers.at(at) === requestSeq) return this.#rowAt(at);
    }
    return undefined;
  }

  /** Drops the rows of all requests up to this one. */
  dropUpTo(requestSeq: number): void {
    const numbers = this.#numbers;
    if (this.#resultBytes > 0) this.#dropResultsUpTo(requestSeq);
    while (numbers.length > 0 && numbers.at(0) <= requestSeq) numbers.drop(rowLength);
    if (!this.#isUnordered) return;
    // Rows may be out of numeric order, so move every surviving row to the end.
    this.#isUnordered = false;
    this.#highest = 0;
    for (let left = this.size; left > 0; left--) {
      if (numbers.at(0) > requestSeq) {
        this.#record(numbers.at(0));
        this.#push(numbers.at(0), numbers.at(1), numbers.at(2));
        this.#push(numbers.at(3), numbers.at(4), numbers.at(5));
      }
      numbers.drop(rowLength);
    }
  }

  #dropResultsUpTo(requestSeq: number): void {
    for (const seq of this.#results.keys()) {
      if (seq <= requestSeq) this.#dropResult(seq);
    }
  }

  #dropResult(seq: number): void {
    const result = this.#results.get(seq);
    if (result === undefined) return;
    this.#results.delete(seq);
    this.#resultBytes -= result.length + resultOverheadBytes;
  }

  /** Drops the row that was applied first, and returns its request number. */
  dropOldest(): number {
    const requestSeq = this.#numbers.at(0);
    this.#dropResult(requestSeq);
    this.#numbers.drop(rowLength);
    return requestSeq;
  }

  /** The rows with their request numbers. */
  *entries(): Generator<[number, DedupeRow]> {
    for (let at = 0; at < this.#numbers.length; at += rowLength) {
      yield [this.#numbers.at(at), this.#rowAt(at)];
    }
  }

  copy(): OutcomeRows {
    const rows = new OutcomeRows();
    for (const [requestSeq, row] of this.entries()) rows.add(requestSeq, row);
    return rows;
  }

  #record(requestSeq: number): void {
    if (requestSeq > this.#highest) this.#highest = requestSeq;
    else this.#isUnordered = true;
  }

  #push(first: number, second: number, third: number): void {
    this.#numbers.push(first);
    this.#numbers.push(second);
    this.#numbers.push(third);
  }

  #rowAt(at: number): DedupeRow {
    const numbers = this.#numbers;
    const status = statuses[numbers.at(at + 3)] ?? "STORED";
    const expiresAt = shardTime(numbers.at(at + 5));
    const fingerprint = Math.floor(numbers.at(at + 2) / 2) || undefined;
    return {
      outcome: { status, value: numbers.at(at + 4), expiresAt, fingerprint },
      version: toSequence(numbers.at(at + 1)),
      insync: numbers.at(at + 2) % 2 === 1,
      result: this.#results.size === 0 ? undefined : this.#results.get(numbers.at(at)),
    };
  }
}

// PostgreSQL WAL positions (LSNs) and snapshot visibility of transaction ids, as 64-bit bigints.

/** A byte position in the database's log (LSN). */
export type LogPosition = bigint;

/** Parses a position as PostgreSQL writes it: "16/B374D848". */
export function parseLsn(text: string): LogPosition {
  const [high = "", low = ""] = text.split("/");
  return (BigInt(`0x${high}`) << 32n) | BigInt(`0x${low}`);
}

export function formatLsn(position: LogPosition): string {
  const high = (position >> 32n).toString(16).toUpperCase();
  return `${high}/${(position & 0xffff_ffffn).toString(16).toUpperCase()}`;
}

/** The result of `pg_current_snapshot()`: all transactions below `oldest` have ended. */
export type Snapshot = {
  readonly oldest: bigint;
  /** The first transaction id that is not yet assigned. */
  readonly next: bigint;
  /** Transactions between the two that have not ended. */
  readonly running: ReadonlySet<bigint>;
};

/** Parses a snapshot as PostgreSQL writes it: "10:20:10,14,15". */
export function parseSnapshot(text: string): Snapshot {
  const [oldest = "0", next = "0", running = ""] = text.split(":");
  const ids = running === "" ? [] : running.split(",");
  return { oldest: BigInt(oldest), next: BigInt(next), running: new Set(ids.map(BigInt)) };
}

const idRange = 1n << 32n;

/** Whether a committed transaction is visible, given its 32-bit id from the WAL. */
export function isVisibleIn({ oldest, next, running }: Snapshot, transaction: number): boolean {
  let id = next - (next % idRange) + BigInt(transaction);
  // The WAL record and the snapshot are close in time, so choose the nearest 64-bit id.
  if (id - next > idRange / 2n) id -= idRange;
  else if (next - id > idRange / 2n) id += idRange;
  return id < oldest || (id < next && !running.has(id));
}

// The interface through which eviction policies access items, by handle.
// Hot path: `npm run bench -- hit-ratio`.

/** Identifies an item: an unsigned 32-bit integer, for example its address. */
export type Handle = number;

export const none: Handle = 0;

/**
 * The fields of an item that an order may read and write. Links and mark belong to the order. They
 * move with the item.
 */
export interface ItemAccess {
  colder(item: Handle): Handle;
  setColder(item: Handle, to: Handle): void;
  hotter(item: Handle): Handle;
  setHotter(item: Handle, to: Handle): void;
  /** One byte. */
  mark(item: Handle): number;
  setMark(item: Handle, mark: number): void;
  /** 32 bits of the key's hash, equal for equal keys. */
  keyHash(item: Handle): number;
  /** The item's footprint. */
  bytes(item: Handle): number;
  /** 0 means never. If not implemented, all items count as having a TTL. */
  expiresAt?(item: Handle): number;
}

// The two storage encodings of each collection type: inline in its item, or in pages.

import { emptyBytes } from "../../base/bytes.js";
import { bytesOf } from "./args.js";
import type { Elements, Hash, List, Members, Scores } from "./collection-access.js";
import {
  type CollectionKind,
  encodeHash,
  encodeList,
  encodeMembers,
  encodeScores,
} from "./collections.js";
import { PackedHash, PackedMembers, PackedScores } from "./packed-collections.js";
import { PackedList } from "./packed-list.js";
import type { Entry } from "./paged/entry-tree.js";
import { ExpiringHash } from "./paged/expiring-hash.js";
import { PagedHash, PagedList, PagedMembers, PagedScores } from "./paged/paged-collections.js";
import { encodeScore, scoreKey } from "./paged/score-bytes.js";
import type { Trees } from "./paged/trees.js";
import { SmallHash, SmallList, SmallMembers, SmallScores } from "./small-collections.js";

/** How a kind of collection is read and written. */
export type CollectionForm<View extends Elements<unknown>, Inline extends View> = {
  readonly kind: CollectionKind;
  readonly empty: () => Inline;
  /** @throws {DecodeError} when the value does not match its type tag */
  readonly decode: (value: Uint8Array) => View;
  readonly encode: (inline: Inline) => Uint8Array;
  /** @param now shard time */
  readonly open: (trees: Trees, now: number) => View;
  /** Writes an inline collection into new trees. */
  readonly fill: (trees: Trees, inline: Inline) => void;
  /** Whether a value must stay inline although pages would be faster. */
  readonly staysInline?: (value: Uint8Array, size: number) => boolean;
};

/** Returns the names as keys, in order. These strings sort in the same order as their bytes. */
function entriesOf(names: Iterable<string>, read: (name: string) => Uint8Array): Iterable<Entry> {
  return [...names].sort().map((name) => ({ key: bytesOf(name), value: read(name) }));
}

/** Redis keeps the insertion order of such hashes, and clients rely on it. Pages are sorted. */
const orderedHash = { fieldsMax: 512, bytesMax: 64 };

export const hashForm: CollectionForm<Hash, SmallHash> = {
  kind: "hash",
  empty: () => new SmallHash(),
  decode: (value) => new PackedHash(value),
  encode: encodeHash,
  staysInline: (value, size) =>
    size <= orderedHash.fieldsMax && new PackedHash(value).longestString() <= orderedHash.bytesMax,
  open: (trees, now) => (trees.count > 1 ? new ExpiringHash(trees, now) : new PagedHash(trees)),
  fill: (trees, hash) =>
    trees.at(0).fill(entriesOf(hash.keys(), (name) => hash.get(name) ?? emptyBytes)),
};

export const setForm: CollectionForm<Members, SmallMembers> = {
  kind: "set",
  empty: () => new SmallMembers(),
  decode: (value) => new PackedMembers(value),
  encode: encodeMembers,
  open: (trees) => new PagedMembers(trees),
  fill: (trees, members) => trees.at(0).fill(entriesOf(members, () => emptyBytes)),
};

export const listForm: CollectionForm<List, SmallList> = {
  kind: "list",
  empty: () => new SmallList(),
  decode: (value) => new PackedList(value),
  encode: encodeList,
  open: (trees) => new PagedList(trees),
  fill: (trees, { elements }) =>
    trees.at(0).fill(elements.map((value) => ({ key: emptyBytes, value }))),
};

export const scoresForm: CollectionForm<Scores, SmallScores> = {
  kind: "zset",
  empty: () => new SmallScores(),
  decode: (value) => new PackedScores(value),
  encode: encodeScores,
  open: (trees) => new PagedScores(trees),
  fill(trees, scores) {
    trees.at(0).fill(entriesOf(scores.keys(), (name) => encodeScore(scores.get(name) ?? 0)));
    const inOrder = Array.from(scores.from(0, scores.size), ([member, score]) => {
      return { key: scoreKey(score, member), value: emptyBytes };
    });
    trees.at(1).fill(inOrder);
  },
};

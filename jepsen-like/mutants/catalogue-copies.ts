// Mutation tests: only a requested change reaches an origin or removes an only copy.

import {
  alwaysFalse,
  alwaysTrue,
  replaced,
  valued,
  whenFalseOnly,
  whenTrueOnly,
} from "./change.js";
import type { Mutant } from "./mutant.js";

const test = "test/data-safety/matrix.test.ts";

export const copyMutants: readonly Mutant[] = [
  {
    name: "stamped-set-writes-origin",
    rule: "§14 a set with a load stamp never reaches an origin",
    at: "stamped-set-is-a-copy",
    change: whenTrueOnly,
    test,
  },
  {
    name: "cleanup-deletes-row",
    rule: "§14 a client's cleanup is not a delete",
    at: "cleanup-is-no-delete",
    change: valued("this.delete(key).then(() => 1)"),
    test,
  },
  {
    name: "fetch-cleanup-deletes-row",
    rule: "§14 the fetch client's cleanup is not a delete",
    at: "fetch-cleanup-is-no-delete",
    change: replaced('"Invalidate", dropReloadableFields', '"Delete"'),
    test,
  },
  {
    name: "bookkeeping-writes-origin",
    rule: "§14 an adapter's own records never reach an origin",
    at: "bookkeeping-is-a-copy",
    change: replaced("unconditionalStamp", "0"),
    test,
  },
  {
    name: "keyv-read-deletes-row",
    rule: "§14 a read through Keyv deletes no row",
    at: "keyv-sees-no-expired",
    change: whenFalseOnly,
    test,
  },
  {
    name: "cleanup-removes-only-copy",
    rule: "§14 cleanup spares unevictable and unflushed items",
    at: "cleanup-spares-only-copy",
    change: alwaysFalse,
    test,
  },
  {
    name: "cleanup-reaches-source",
    rule: "§14 cleanup spares the source server of an import",
    at: "cleanup-spares-source",
    change: whenFalseOnly,
    test,
  },
  {
    name: "increment-builds-on-client-copy",
    rule: "§14 write-behind builds only on the origin's value",
    at: "base-is-no-client-copy",
    change: alwaysFalse,
    test,
  },
  {
    name: "write-through-keeps-stamps",
    rule: "§14 a write-through rejects the copies that were read during it",
    at: "write-through-outdates-stamps",
    change: alwaysTrue,
    test,
  },
];

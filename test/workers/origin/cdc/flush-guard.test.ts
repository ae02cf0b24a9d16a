// Which namespaces an origin worker may flush. No cluster is used.
import { expect, it } from "vitest";
import type { CacheClient } from "../../../../src/sdk/index.js";
import {
  FlushGuard,
  FlushRefused,
  withoutNamespaces,
} from "../../../../src/workers/origin/cdc/flush-guard.js";
import { originSettings } from "../../../../src/workers/origin/origin-options.js";

const settings = originSettings({
  cache: "127.0.0.1:1",
  postgres: "postgres://127.0.0.1/app",
  queries: true,
  tables: {
    users: { namespace: "users", key: "{id}" },
    counters: { namespace: "counters", key: "{id}", follow: false },
    countries: { namespace: "countries", key: "{id}", only_copies: true },
  },
});

it.each([
  ["users", "none", "cache", false],
  ["users", "volatile-lru", "cache", false],
  ["counters", "none", "cache", false],
  ["queries", "none", "cache", false],
  ["users", "lru", "cache", true],
  ["users", "none", "write_through", true],
  ["users", "none", "write_behind", true],
  ["countries", "none", "cache", true],
])("may flush %s with %s and %s: %s", async (name, eviction, writePolicy, isAllowed) => {
  const cache = { admin: { namespace: async () => ({ config: { eviction, writePolicy } }) } };
  const guard = new FlushGuard(cache as unknown as CacheClient, settings);
  const checked = guard.requireFlushable(name, { signal: new AbortController().signal });
  if (isAllowed) await expect(checked).resolves.toBeUndefined();
  else await expect(checked).rejects.toThrow(FlushRefused);
});

it("uses another slot for each set of namespaces that it leaves out", () => {
  const sets = [[], ["users"], ["countries"], ["users", "countries"], ["countries", "users"]];
  const texts = sets.flatMap((names) => withoutNamespaces(settings, names).mappingTexts);
  expect(texts.map((text) => texts.indexOf(text))).toEqual([0, 1, 2, 3, 3]);
});

// The mitigation that `cachectl hotkeys` reports for each kind of traffic.
import { expect, it } from "vitest";
import { mitigationText } from "../../cli/commands/hot-keys.js";
import { newNamespaceConfig } from "../../src/model/namespace-config.js";
import type { HotKeyView } from "../../src/sdk/index.js";

const hot: HotKeyView = {
  namespace: "default",
  key: Buffer.from("k"),
  shard: 0,
  node: "n1",
  weight: 0.5,
  reads: 900,
  nearReads: 0,
  writes: 0,
  bytes: 0,
  sinceMs: 0,
  keptNear: true,
};

it.each([
  ["none: read_mode is linearizable", "linearizable", {}, { namespace: "other" }],
  ["none: read_mode is linearizable", "linearizable", { keptNear: false }, { reads: 0 }],
  ["none observed", "bounded", {}, { key: Buffer.from("other") }],
  ["none: writes need the primary", "bounded", { writes: 5000 }, { reads: 0 }],
  ["near cache", "linearizable", {}, { nearReads: 7 }],
  ["reads spread over 2 nodes", "bounded", {}, {}],
] as const)("reports %s (%s, %o)", (expected, readMode, first, second) => {
  const row = { ...hot, ...first };
  const namespace = { config: { ...newNamespaceConfig, readMode }, readModeWaits: false };
  expect(mitigationText(row, [row, { ...hot, node: "n2", ...second }], namespace)).toContain(
    expected,
  );
});

// The V8 flags that a node sets. A newer V8 would warn at every start about any that it no longer
// supports.
import { spawnSync } from "node:child_process";
import { expect, it } from "vitest";

it("uses only flags that this V8 supports", () => {
  const flags = ["--import", "tsx", "src/server/engine-flags.ts"];
  const { status, stderr } = spawnSync(process.execPath, flags, { encoding: "utf8" });
  expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
});

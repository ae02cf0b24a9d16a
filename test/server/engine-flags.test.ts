// The flags that a node gives to the JavaScript engine: a later one may know some of them no more,
// and would say so at every start.
import { spawnSync } from "node:child_process";
import { expect, it } from "vitest";

it("are all known to this engine", () => {
  const flags = ["--import", "tsx", "src/server/engine-flags.ts"];
  const { status, stderr } = spawnSync(process.execPath, flags, { encoding: "utf8" });
  expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
});

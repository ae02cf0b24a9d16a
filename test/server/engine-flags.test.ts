// The V8 flags that a node sets. A newer V8 would warn at every start about any that it no longer
// supports.
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { expect, it } from "vitest";
import { build } from "../built-programs.js";

it("uses only flags that this V8 supports", () => {
  const flags = ["--import", "tsx", "src/server/engine-flags.ts"];
  const { status, stderr } = spawnSync(process.execPath, flags, { encoding: "utf8" });
  expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
});

it("starts with the flags that the build's code cache needs", ({ skip }) => {
  build();
  // The build may be from another Node.js, and one for coverage has no bundle.
  skip(!existsSync(`dist/src/server/program-${process.version}-${process.arch}.cache`));
  const report = `import vm from "node:vm";
    vm.Script = class extends vm.Script {
      constructor(...args) { super(...args); console.error("rejected:", this.cachedDataRejected); }
    };`;
  const preload = `data:text/javascript,${encodeURIComponent(report)}`;
  const args = ["--import", preload, "dist/src/server/main.js", "--version"];
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: "utf8", env: {} });
  expect({ status, stderr }).toEqual({ status: 0, stderr: "rejected: false\n" });
});

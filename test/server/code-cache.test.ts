// The built programs use their V8 code cache only if it is intact and belongs to their bundle.
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { build } from "../built-programs.js";

/** Alters the `bytes` of a file as the program reads them, since other tests share the build. */
function startWith(program: string, file: string, change: string) {
  const hooks = `import fs from "node:fs";
    import vm from "node:vm";
    const read = fs.readFileSync;
    fs.readFileSync = (path, ...rest) => {
      let bytes = read(path, ...rest);
      if (String(path).endsWith("${file}")) { ${change}; }
      return bytes;
    };
    vm.Script = class extends vm.Script {
      constructor(...args) { super(...args); console.error(this.cachedDataRejected === false); }
    };`;
  const preload = `data:text/javascript,${encodeURIComponent(hooks)}`;
  const args = ["--import", preload, program, "--version"];
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: "utf8", env: {} });
  return { status, usesCache: stderr.trim() };
}

describe.each([
  ["dist/src/server/main.js", "program.cjs"],
  ["dist/cli/cachectl.js", "bundle.js"],
])("%s", (program, bundle) => {
  it("starts without a code cache that is damaged or outdated", ({ skip }) => {
    build();
    // The build may be from another Node.js, and one for coverage has no bundle.
    skip(!existsSync(`dist/src/server/program-${process.version}-${process.arch}.cache`));
    expect(startWith(program, ".cache", "")).toEqual({ status: 0, usesCache: "true" });
    for (const [file, change] of [
      [".cache", "bytes.fill(0, 8192, 12288)"],
      [".cache", "bytes = bytes.subarray(0, 2)"],
      [bundle, "bytes.write('N', bytes.indexOf('no Raft leader'))"],
    ] as const) {
      expect(startWith(program, file, change), change).toEqual({ status: 0, usesCache: "false" });
    }
  });
});

// The platforms of `npm run acceptance -- platforms`, and how to run JavaScript on each.
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Command, Workspace } from "./workspace.js";

export type Platform = {
  /** Runs the cluster and cachectl. Default: this Node.js. */
  readonly node?: Command;
  /** Runs the application. Default: `node`. */
  readonly client?: Command;
  /** Starts the cluster with `npm start` in this shell, and stops it with Ctrl-C. */
  readonly scriptShell?: string;
};

/** The path given by an environment variable, or else the one from install.sh. */
function installed(variable: string, path: string): string {
  const program = process.env[variable] ?? join("/var/tmp/holdfast-ci-platforms", path);
  if (existsSync(program)) return program;
  throw new Error(`${program} is missing; run test/installation/install.sh, or set ${variable}`);
}

async function wine(workspace: Workspace): Promise<Platform> {
  const node = installed("WINDOWS_NODE", "windows/node.exe");
  Object.assign(workspace.env, {
    WINEPREFIX: process.env["WINEPREFIX"] ?? join(workspace.folder, "wine"),
    WINEDEBUG: "-all",
    // Otherwise Wine offers to download .NET and a browser engine.
    WINEDLLOVERRIDES: "mscoree,mshtml=",
  });
  await workspace.run(["wine", "winecfg", "-v", "win10"]);
  return { node: ["wine", node] };
}

/** The kernel cannot execute the ARM binary, so child processes must use the emulator too. */
function arm64({ folder, env }: Workspace): Platform {
  const [wrapper, preload] = [join(folder, "node"), join(folder, "exec-path.mjs")];
  const script = '#!/bin/sh\nexec qemu-aarch64 -L "$ARM64_ROOT" "$ARM64_ROOT/usr/bin/node" "$@"\n';
  writeFileSync(wrapper, script, { mode: 0o755 });
  writeFileSync(preload, `process.execPath = ${JSON.stringify(wrapper)};`);
  env["ARM64_ROOT"] = installed("ARM64_ROOT", "arm64");
  env["NODE_OPTIONS"] = `--import=${pathToFileURL(preload)}`;
  return { node: [wrapper] };
}

export const platforms: Record<string, (workspace: Workspace) => Platform | Promise<Platform>> = {
  native: () => ({}),
  bash: () => ({ scriptShell: "bash" }),
  bun: () => ({ client: [installed("BUN_BIN", "runtimes/node_modules/.bin/bun")] }),
  deno: () => ({
    client: [installed("DENO_BIN", "runtimes/node_modules/.bin/deno"), "run", "-A", "--no-lock"],
  }),
  wine,
  arm64,
};

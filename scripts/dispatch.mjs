// `node scripts/dispatch.mjs GROUP [NAME [ARGS…]]` runs a program of programs.js, or lists the
// group's programs. npm starts it in the repository's root, to which all paths are relative.
import { spawn } from "node:child_process";
import { constants } from "node:os";
import { programs } from "./programs.js";

const [, , group, name, ...userArgs] = process.argv;

function fail(message, status) {
  console.error(message);
  process.exit(status);
}

/** Runs a command to its end. If it fails, this process exits with the same status. */
async function run(command, args) {
  const child = spawn(command, args, { stdio: "inherit" });
  const forward = (signal) => child.kill(signal);
  // The terminal also sends SIGINT to the child, whose cleanup a second one would interrupt.
  const ignore = () => undefined;
  process.on("SIGTERM", forward).on("SIGINT", ignore);
  child.on("error", (error) => fail(`cannot run ${command}: ${error.message}`, 1));
  const status = await new Promise((resolve) => {
    child.on("exit", (code, signal) => resolve(code ?? 128 + constants.signals[signal]));
  });
  process.off("SIGTERM", forward).off("SIGINT", ignore);
  if (status !== 0) process.exit(status);
}

const launchers = {
  /** Builds dist/, and runs the file in this process. */
  async build({ file }, args) {
    process.argv.splice(2, Number.POSITIVE_INFINITY, file, ...args);
    // The linter would rewrite the extension of a plain specifier to .js.
    await import(new URL("run.mjs", import.meta.url).href);
  },

  /** The same in a new network namespace, so that the host's network stays unchanged. */
  unshare({ file }, args) {
    return run("unshare", ["--net", process.execPath, "scripts/run.mjs", file, ...args]);
  },

  node({ file, nodeOptions = [] }, args) {
    return run(process.execPath, [...nodeOptions, file, ...args]);
  },

  /** Bundles the file first, so that no TypeScript loader affects the measurement. */
  async bundle({ file, nodeOptions }, args) {
    const { build, stop } = await import("esbuild");
    const outfile = `node_modules/.cache/${group}-${name}.js`;
    await build({
      entryPoints: [file],
      outfile,
      bundle: true,
      platform: "node",
      target: "node20",
      format: "esm",
      packages: "external",
      logLevel: "warning",
    });
    await stop();
    await launchers.node({ file: outfile, nodeOptions }, args);
  },
};

function usage() {
  const entries = Object.entries(programs[group]);
  const width = Math.max(...entries.map(([key]) => key.length));
  const lines = entries.map(([key, { summary }]) => `  ${key.padEnd(width)}  ${summary}`);
  return [`usage: npm run ${group} -- NAME [OPTIONS…]`, "", ...lines].join("\n");
}

if (!Object.hasOwn(programs, group)) {
  fail(`usage: node scripts/dispatch.mjs ${Object.keys(programs).join("|")} [NAME [ARGS…]]`, 2);
} else if ([undefined, "--help", "-h"].includes(name)) {
  console.log(usage());
} else if (!Object.hasOwn(programs[group], name)) {
  fail(`${group}: unknown program "${name}"\n${usage()}`, 2);
} else {
  const program = programs[group][name];
  const { before, launcher = "build" } = program;
  if (before !== undefined) await run(process.execPath, [before]);
  await launchers[launcher](program, userArgs);
}

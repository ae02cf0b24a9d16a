// The server programs' flags, as listed in their help.
import { spawnSync } from "node:child_process";

const programs = {
  holdfast: "dist/src/server/main.js",
  "npm start --": "dist/src/server/local-cluster.js",
};

/** The lines of the programs below `home`. */
export function linesOfPrograms(home: string): string[] {
  const run = (...args: string[]): string => {
    const { status, stdout, stderr } = spawnSync(process.execPath, args, {
      cwd: home,
      encoding: "utf8",
    });
    if (status !== 0) throw new Error(`${args.join(" ")}: ${stderr}`);
    return stdout;
  };
  run("scripts/prepare.mjs");
  return Object.entries(programs).flatMap(([name, file]) => {
    const flags = run(file, "--help").match(/^ {2}--\S+(?: \S+)?(?= {2})/gm) ?? [];
    return flags.map((flag) => `${name} ${flag.trim()}`);
  });
}

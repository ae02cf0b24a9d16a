// Runs docs/production.md from top to bottom in one shell without a terminal: six nodes and four
// link workers, with a loopback address and a directory for each server.
import { spawn } from "node:child_process";
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { build } from "../built-programs.js";
import { eventually } from "../eventually.js";
import { PortBlock } from "../support/port-block.js";
import { repoRoot } from "../tooling/scratch.js";
import { codeBlocks, type ShellCommand, shellCommands } from "./code-blocks.js";
import { installStandIns } from "./stand-ins.js";

/** The drill alone outlasts the limit of `eventually`. */
const commandMsMax = 300_000;

/** Runs a command, expects it to succeed, and returns its output. */
type Shell = (line: string) => Promise<string>;

/** Everything that the shell starts is in its process group, and ends with the test. */
function startShell(home: string): Shell {
  const PATH = [installStandIns(home), dirname(process.execPath), process.env["PATH"]];
  const { NODE_COMPILE_CACHE } = process.env;
  const env = { HOME: home, PATH: PATH.join(delimiter), NODE_COMPILE_CACHE };
  const shell = spawn("sh", { cwd: home, env, detached: true });
  // If the test's process is killed, the shell reads the end of its input.
  shell.stdin.write("trap 'kill -9 -$$' EXIT\n");
  onTestFinished(() => {
    if (shell.pid !== undefined) process.kill(-shell.pid, "SIGKILL");
    rmSync(home, { recursive: true, force: true, maxRetries: 5 });
  });
  const journal = join(home, "journal");
  let output = "";
  shell.stdout.on("data", (data: Buffer) => {
    output += data;
    appendFileSync(journal, data);
  });
  return async (line) => {
    output = "";
    shell.stdin.write(`{ ${line}\n} < /dev/null 2>&1; echo "exit code $?"\n`);
    await vi
      .waitUntil(() => /exit code \d+\n$/.test(output), commandMsMax)
      .catch(() => {
        expect.fail(`${line} hangs:\n${readFileSync(journal, "utf8")}`);
      });
    expect(output, line).toMatch(/exit code 0\n$/);
    return output.replace(/exit code 0\n$/, "");
  };
}

async function check(run: Shell, { line, shown, output }: ShellCommand): Promise<void> {
  if (line.startsWith("node ")) expect((await run(line)).trim(), line).toBe(shown);
  // The page tells the reader to wait for the links. No other command gets a second attempt.
  else if (line.endsWith("link status")) {
    await eventually(async () => expect(await run(line), line).toMatch(output), 500);
  } else expect(await run(line), line).toMatch(output);
}

// Only Linux has all of 127.0.0.0/8 on its loopback interface.
it.skipIf(process.platform !== "linux")("the commands of docs/production.md work", async () => {
  build();
  await using ports = await PortBlock.reserve();
  const page = readFileSync(join(repoRoot, "docs/production.md"), "utf8")
    .replace(/\b10(\.[12]\.0)\b/g, "127$1")
    .replace(/\b7401\b/g, `${ports.base}`)
    .replace(/\b7501\b/g, `${ports.base + 100}`);
  const home = mkdtempSync(join(tmpdir(), "holdfast-production-"));
  mkdirSync(join(home, "node_modules"));
  symlinkSync(repoRoot, join(home, "node_modules/holdfast"));
  const run = startShell(home);
  for (const { language, code } of codeBlocks(page)) {
    if (language === "console") {
      for (const command of shellCommands(code)) await check(run, command);
    } else {
      const file = /^(?:#|\/\/) (\S+)\n/.exec(code)?.[1] ?? expect.fail(`no file name: ${code}`);
      writeFileSync(join(home, file), code);
    }
  }
  // Renewing the credentials.
  await run("sh start-region.sh us 127.2.0 && sh start-link.sh us 127.2.0 eu 127.1.0");
  // The page has shown only the link from eu.
  await run("cachectl --profile us invalidate --tag product:7 -n ads-banners --wait all");
  for (const region of ["eu", "us"]) {
    await run(`until cachectl --profile ${region} health; do sleep 1; done`);
    await run(`cachectl --profile ${region} diff -f policy.yaml`);
  }
});

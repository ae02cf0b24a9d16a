// The image's entry point, with a `holdfast` that prints its arguments. image.sh runs the real one.
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { parseFlags } from "../../src/server/config/flags.js";
import { nodeFlags, readNodeConfig } from "../../src/server/config/node-config.js";
import { repoRoot } from "../tooling/scratch.js";

const bin = mkdtempSync(join(tmpdir(), "holdfast-entrypoint-"));
writeFileSync(join(bin, "holdfast"), '#!/bin/sh\nprintf "%s\\n" "$@"\n', { mode: 0o755 });
afterAll(() => rmSync(bin, { recursive: true }));

function run(consent: string | undefined, ...command: string[]) {
  const env = { PATH: `${bin}:${process.env["PATH"]}`, HOLDFAST_INSECURE: consent };
  const script = join(repoRoot, "ops/docker/entrypoint.sh");
  const result = spawnSync("sh", [script, ...command], { env, encoding: "utf8" });
  return { ...result, args: result.stdout.split("\n").slice(0, -1) };
}

const configOf = ({ args }: { args: string[] }) => readNodeConfig(parseFlags(args, nodeFlags), "/");

it.each([undefined, "", "false", "0"])("prints the README's command with consent %j", (consent) => {
  const { status, args, stderr } = run(consent, "standalone");
  expect([status, args]).toEqual([2, []]);
  const [command] = /docker run .*/.exec(stderr) ?? expect.fail(stderr);
  expect(readFileSync(join(repoRoot, "README.md"), "utf8")).toContain(command);
});

it("opens three ports with consent, and lets flags override its settings", () => {
  expect(configOf(run("true", "standalone", "--id", "other"))).toMatchObject({
    id: "other",
    listen: "0.0.0.0:7401",
    http: "0.0.0.0:7501",
    redisProxy: "0.0.0.0:6379",
  });
});

it("needs no consent with TLS", () => {
  const result = run(undefined, "standalone", "--tls-cert=/c", "--tls-key=/k", "--tls-ca=/a");
  expect(configOf(result)).toMatchObject({ insecureListen: false, tls: { cert: "/c" } });
});

it.each([[["dev"]], [["--data", "a b", "--listen", "0.0.0.0:1"]]])("leaves %j as it is", (args) => {
  expect(run("true", ...args).args).toEqual(args);
});

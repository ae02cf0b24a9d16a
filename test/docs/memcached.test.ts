// Rails' cache store against a real node, configured as "Migrating from Memcached" shows.
import { execFile, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { cachectl } from "../cli/run-cachectl.js";
import { startRedisNode } from "../redis/redis-node.js";
import { repoRoot } from "../tooling/scratch.js";
import { codeBlocks, shellCommands } from "./code-blocks.js";

const hasRails =
  spawnSync("ruby", ["-e", "gem 'activesupport', '~> 6.1'; gem 'redis'"]).status === 0;
if (!hasRails) process.stderr.write("skipped: Rails needs ruby-activesupport 6.1 and ruby-redis\n");

it.skipIf(!hasRails)("serves Rails' cache operations in a namespace of their own", async () => {
  await using node = await startRedisNode();
  const page = readFileSync(join(repoRoot, "docs/guides/migrate-from-memcached.md"), "utf8");
  const [setup, config] = codeBlocks(page.replace("7451", `${node.proxy}`));
  for (const { line } of shellCommands(setup?.code ?? "")) {
    const flags = ["--endpoints", node.endpoint, "--timeout", "60s"];
    expect(await cachectl([...flags, ...line.split(" ").slice(2)])).toMatchObject({ code: 0 });
  }
  const other = node.client();
  await other.set("other", "kept");
  const program = join(import.meta.dirname, "rails-cache.rb");
  const { stdout } = await promisify(execFile)("ruby", [program, config?.code ?? ""]);
  expect(JSON.parse(stdout)).toEqual({
    fetch: [{ name: "Ada" }, { name: "Ada" }],
    hours: 24,
    add: [false, true],
    multi: { a: 1, b: 2, c: 3 },
    counter: [2, -3],
    large: true,
    deleted: { c: 3 },
    cleared: true,
  });
  expect(await other.get("other")).toBe("kept");
});

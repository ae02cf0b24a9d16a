// The cachectl of the latest release reads, changes and backs up an upgraded cluster.
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { supportedVersions } from "../../../src/model/cluster-version.js";
import type { ProcessCluster } from "../../support/cluster.js";
import { runCachectl } from "./release-build.js";

export async function useReleasedCachectl(build: string, cluster: ProcessCluster): Promise<void> {
  const run = (...args: string[]) => runCachectl(build, cluster.addresses, args);
  const folder = mkdtempSync(join(tmpdir(), "holdfast-upgrade-export-"));
  try {
    assert.equal(JSON.parse(await run("status", "--json")).version, supportedVersions.newest);
    await run("namespace", "create", "scripts", "max_bytes=4mb", "--wait");
    await run("set", "key", "value", "--namespace", "scripts");
    assert.match(await run("get", "key", "--namespace", "scripts"), /^value\n?$/);
    const [policy, items] = [join(folder, "policy.yaml"), join(folder, "items.rdb")];
    writeFileSync(policy, await run("export"));
    await run("diff", "-f", policy);
    await run("export", "rdb", items);
    assert.ok(statSync(items).size > 1000, "the export lacks the items of the load");
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

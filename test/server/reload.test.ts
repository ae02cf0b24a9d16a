// Reloading the configuration of a running node.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { CacheClient } from "../../src/sdk/index.js";
import { exitStatusOf, launch, programs } from "../built-programs.js";
import { eventually } from "../eventually.js";
import { PortBlock } from "../support/port-block.js";

it("applies a new log level, lists changes that need a restart, and ignores a bad file", async () => {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-reload-"));
  const ports = await PortBlock.reserve();
  const [address, file] = [`127.0.0.1:${ports.base}`, join(folder, "config.json")];
  const configure = (more: object): void => {
    const fields = { id: "a", data: join(folder, "data"), listen: address, http: "", shards: 4 };
    writeFileSync(file, JSON.stringify({ ...fields, memory: "64mb", ...more }));
  };
  configure({ logLevel: "error" });
  const node = launch(programs.node, ["--config", file]);
  const client = new CacheClient({ endpoints: [address] });
  try {
    await eventually(() => client.admin.reloadNode(address));
    // The command finds the node by name, which needs its registration.
    await eventually(async () => expect((await client.admin.status()).nodes).toHaveLength(1));
    expect(node.output()).toBe("");

    configure({ logLevel: "info", memory: "32mb" });
    const args = ["--endpoints", address, "node", "reload", "a"];
    const command = launch(programs.cachectl, args);
    expect([await exitStatusOf(command), command.errors()]).toEqual([0, ""]);
    expect(command.output()).toBe("a: applied logLevel; restart required for memory\n");
    await eventually(() => expect(node.output()).toContain('"msg":"configuration reloaded"'));

    configure({ logLevel: "loud" });
    await expect(client.admin.reloadNode(address)).rejects.toMatchObject({
      code: "INVALID_ARGUMENT",
      message: expect.stringContaining('logLevel is "loud"; it must be one of debug, info, warn'),
    });
  } finally {
    await client.close();
    node.child.kill("SIGTERM");
    await exitStatusOf(node);
    await ports[Symbol.asyncDispose]();
    rmSync(folder, { recursive: true, force: true });
  }
});

// A role that the previous release cannot decode stays out of the log until the version is raised.
import { expect, it } from "vitest";
import { eventually } from "../eventually.js";
import { startSecureNode } from "./secure-node.js";

it("refuses the role invalidator until the cluster has version 11", async () => {
  await using secure = await startSecureNode({ "auto-upgrade": "off" });
  const { admin } = secure.admin;
  const grants = [{ role: "invalidator", namespaces: "*" }] as const;
  const policy = { users: [{ name: "declared", grants }] };
  const changes = [
    () => admin.users.create("link", grants),
    () => admin.users.grant("early", grants),
    () => admin.users.ungrant("early", grants),
    () => admin.policy.diff(policy),
    () => admin.policy.apply(policy),
  ];
  for (const change of changes)
    await expect(change()).rejects.toThrow("the role invalidator needs cluster version 11");
  await eventually(() => admin.upgradeCluster());
  for (const change of changes) await change();
  expect(await admin.users.list()).toContainEqual(expect.objectContaining(policy.users[0]));
});

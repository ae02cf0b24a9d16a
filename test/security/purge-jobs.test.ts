// A purge job is registered for the user whose connection reports it.
import { expect, it, onTestFinished } from "vitest";
import { originServiceDefinition } from "../../src/gen/services.js";
import { eventually } from "../eventually.js";
import { clientAs, startSecureNode } from "./secure-node.js";

it("keeps the jobs of two readers apart, and forgets them separately", async () => {
  await using secure = await startSecureNode();
  const { admin } = secure.admin;
  const { path, requestSerialize, responseDeserialize } = originServiceDefinition.report;
  for (const user of ["cdn", "web"]) {
    await admin.users.create(user, [{ role: "reader", namespaces: "*" }]);
    const { token } = await admin.users.newToken(user);
    const client = clientAs(secure.node.address, secure.authority.ca, { token });
    onTestFinished(() => client.close());
    const call = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
    call.on("error", () => undefined);
    const worker = { name: user, jobs: [{ kind: "purge", name: "shop", active: true }] };
    await eventually(async () => {
      call.write({ worker });
      await admin.forgetWorkers("purge", [`${user}/shop`]);
    });
  }
  await expect(admin.forgetWorkers("purge", ["shop"])).rejects.toMatchObject({ code: "NOT_FOUND" });
});

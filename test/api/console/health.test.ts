// The console's verdict and problems are those of `cachectl health`, for every kind of user.
import { readFileSync } from "node:fs";
import { get } from "node:https";
import { expect, it } from "vitest";
import { clusterHealth } from "../../../cli/output/health.js";
import { problemText } from "../../../src/api/console/views.js";
import { connect } from "../../../src/sdk/index.js";
import { eventually } from "../../eventually.js";
import { startSecureNode } from "../../security/secure-node.js";

it.each([
  ["*", true],
  ["default", false],
])("agrees with cachectl for a reader of %s", async (namespaces, seesWarning) => {
  await using secure = await startSecureNode();
  const { address, httpAddress, running } = secure.node;
  const { users } = secure.admin.admin;
  await users.create("ana", [{ role: "reader", namespaces }]);
  const { token } = await users.newToken("ana");
  const warning = { kind: "token_expiring", text: "a token expires" } as const;
  running.node.warnings.raise(warning, running.node.options.ports.clock.now());
  const client = await connect({ endpoints: [address], tls: { ca: secure.authority.ca }, token });
  const { isHealthy, problems } = clusterHealth(await client.admin.status());
  await client.close();
  expect([isHealthy, problems.includes(warning.text)]).toEqual([true, seesWarning]);

  const headers = { authorization: `Bearer ${token}` };
  const options = { ca: readFileSync(secure.authority.ca), servername: "localhost", headers };
  const chunks: Buffer[] = [];
  const request = get(`https://${httpAddress}/console/stream`, options, (response) => {
    response.on("data", (chunk) => chunks.push(chunk));
  });
  const texts = JSON.stringify(problems.map((problem) => problemText(problem, new Map())));
  await eventually(() => expect(chunks.join("")).toContain(`"isWell":true,"problems":${texts}`));
  request.destroy();
});

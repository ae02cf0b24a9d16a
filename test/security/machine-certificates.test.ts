// Which node IDs a certificate covers.
import { X509Certificate } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { expect, it } from "vitest";
import { coversNodeId, parseCertificateIdentity } from "../../src/model/certificate-identity.js";
import { runCertificates } from "../../src/server/certificates/program.js";
import { Authority } from "./secure-node.js";

it.each([
  [[], ["a"]],
  [
    ["--processes", "3"],
    ["a", "a-2", "a-3"],
  ],
])("issued with %j covers only %j", async (flags, covered) => {
  using authority = await Authority.make();
  await runCertificates(["node", "a", "--dir", authority.folder, ...flags]);
  const certificate = new X509Certificate(readFileSync(`${authority.folder}/node-a.pem`));
  const name = parseCertificateIdentity(certificate.subjectAltName ?? "", 0);
  const ids = ["a", "a-1", "a-2", "a-3", "a-4", "a-02", "a-2-2", "a2", "b-2"];
  expect(ids.filter((id) => name?.kind === "node" && coversNodeId(name, id))).toEqual(covered);
});

it("keeps the hosts and processes at a renewal, unless they are given", async () => {
  using authority = await Authority.make();
  const path = `${authority.folder}/node-a.pem`;
  const issue = async (...flags: string[]) => {
    await runCertificates(["node", "a", "--dir", authority.folder, ...flags]);
    return new X509Certificate(readFileSync(path)).subjectAltName?.replace(/issued\/\d+/, "");
  };
  const first = await issue("--hosts", "*.a.test,10.0.0.1,2001:db8::a", "--processes", "3");
  expect(await issue()).toBe(first);
  expect(await issue("--hosts", "b.test")).toContain("processes/3, DNS:b.test, DNS:localhost");
  expect(await issue("--processes", "2")).toContain("processes/2, DNS:b.test, DNS:localhost");
  writeFileSync(path, "damaged");
  await expect(issue()).rejects.toThrow("give both --hosts and --processes");
  expect(await issue("--hosts", "localhost", "--processes", "1")).not.toMatch(/processes|test/);
});

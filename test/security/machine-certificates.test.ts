// Which node IDs a certificate covers.
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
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

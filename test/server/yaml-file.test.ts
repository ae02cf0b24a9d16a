// Encoding and whitespace variants of YAML in worker configurations and policy files.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { PolicyFile } from "../../cli/policy-file.js";
import { readYaml } from "../../src/server/config/yaml-file.js";

const folder = mkdtempSync(join(tmpdir(), "holdfast-yaml-"));
const sample = "# comment\ncluster:\n  lease: 2s\n  home: eu\n";

afterAll(() => rmSync(folder, { recursive: true }));

function readWorkerText(text: string): object {
  writeFileSync(join(folder, "link.yaml"), text);
  return readYaml(join(folder, "link.yaml"), {});
}

describe.each([
  ["a worker's file", readWorkerText],
  ["a policy", (text: string) => new PolicyFile({ name: "policy.yaml", text }).policy],
])("%s", (_what, read) => {
  it("accepts CRLF line endings", () => {
    expect(read(sample.replaceAll("\n", "\r\n"))).toEqual({ cluster: { lease: "2s", home: "eu" } });
  });

  it("rejects a code fence from copy and paste", () => {
    expect(() => read(["```yaml", sample, "```"].join("\n"))).toThrow(/valid YAML/);
  });
});

// Certificate reloading and expiry warnings on a running node.
import { createPrivateKey, generateKeyPairSync } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { TlsMaterial } from "../../src/platform/tls-material.js";
import type { Logger } from "../../src/ports/logger.js";
import {
  initAuthority,
  writeCertificate,
} from "../../src/server/certificates/certificate-files.js";
import { eventually } from "../eventually.js";

const dayMs = 24 * 3_600_000;
const folder = mkdtempSync(join(tmpdir(), "holdfast-tls-"));
const paths = {
  ca: join(folder, "ca.pem"),
  cert: join(folder, "node.pem"),
  key: join(folder, "node.key"),
};
let lines: { text: string; fields: Record<string, unknown> }[];
let gauge: number;

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["Date"] });
  lines = [];
});
afterEach(() => {
  vi.useRealTimers();
  rmSync(folder, { recursive: true });
});

const issue = (days: number, processes = 1) => {
  const subject = { kind: "node", name: "n1", hosts: [], processes } as const;
  return writeCertificate(folder, subject, { days, file: "node" });
};

async function watchMaterial(id = "n1"): Promise<TlsMaterial> {
  const log = (text: string, fields = {}): void => void lines.push({ text, fields });
  const logger: Logger = { debug: log, info: log, warn: log, error: log };
  const material = await TlsMaterial.open(paths);
  const setGauge = (_: string, value: number): void => {
    gauge = value;
  };
  const none = (): void => undefined;
  material.watch(id, { logger, metrics: { count: none, gauge: setGauge } });
  return material;
}

const output = (text: string) => lines.filter((line) => line.text === text);

it("explains what is wrong with an external CA's key", async () => {
  await initAuthority(folder, 100);
  const path = join(folder, "ca.key");
  const key = createPrivateKey(readFileSync(path));
  const cipher = { cipher: "aes-256-cbc", passphrase: "secret" };
  writeFileSync(path, key.export({ type: "pkcs8", format: "pem", ...cipher }));
  await expect(issue(50)).rejects.toThrow(/ca\.key.*(encrypted|passphrase)/);
  const { privateKey: other } = generateKeyPairSync("rsa", { modulusLength: 1024 });
  writeFileSync(path, other.export({ type: "pkcs8", format: "pem" }));
  await expect(issue(50)).rejects.toThrow(/ca\.key/);
  // As OpenSSL's `ecparam -genkey` writes it, and an editor on Windows saves it.
  const sec1 = `${key.export({ type: "sec1", format: "pem" })}`.replaceAll("\n", "\r\n");
  writeFileSync(path, `\uFEFF${sec1}`);
  await expect(issue(50)).resolves.toContain("node.pem");
});

it("defers a new certificate until it is valid despite clock skew", async () => {
  await initAuthority(folder, 100);
  await issue(50);
  using material = await watchMaterial();
  const { cert } = material.options;
  const now = Date.now();
  vi.setSystemTime(now + 2 * 3_600_000);
  await issue(90);
  vi.setSystemTime(now);
  await eventually(() => expect(output("certificate reload failed")).toHaveLength(1));
  expect(String(lines.at(-1)?.fields["why"])).toMatch(
    /is valid only from .* keeping the previous certificate/,
  );
  expect(material.options.cert).toBe(cert);
  vi.setSystemTime(now + 3_600_000 + 11_000);
  await eventually(() => expect(material.options.cert).not.toBe(cert));
});

it("warns daily before the CA expires, however long it has been running", async () => {
  await initAuthority(folder, 20);
  await issue(365);
  using _material = await watchMaterial();
  const now = Date.now();
  expect(gauge * 1000).toBeLessThan(now + 20 * dayMs + 1000);
  expect(lines).toEqual([]);
  const warning = "the CA certificate expires soon";
  vi.setSystemTime(now + 10.5 * dayMs);
  await eventually(() => expect(output(warning)).toMatchObject([{ fields: { days: 9 } }]));
  vi.setSystemTime(now + 11.5 * dayMs);
  await eventually(() => expect(output(warning)).toHaveLength(2));
  vi.setSystemTime(now + 21 * dayMs);
  await eventually(() => expect(output("the CA certificate has expired")).toHaveLength(1));
});

it("keeps its certificate if the new one does not cover its ID", async () => {
  await initAuthority(folder, 100);
  await issue(50, 3);
  using material = await watchMaterial("n1-3");
  const { cert } = material.options;
  await issue(50, 2);
  await eventually(() => expect(lines.at(-1)?.fields["why"]).toContain("does not cover node n1-3"));
  expect(material.options.cert).toBe(cert);
});

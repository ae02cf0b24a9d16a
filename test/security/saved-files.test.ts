// Certificates, keys and tokens in common file formats: each is read, or rejected with a message
// that names the file and the fix.
import { createPrivateKey, generateKeyPairSync } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { TlsMaterial, type TlsPaths } from "../../src/platform/tls-material.js";
import { SecureChannels } from "../../src/sdk/call/secure-channel.js";
import { securityOf } from "../../src/sdk/security-options.js";
import { sourceAddressOf } from "../../src/workers/importer/source-address.js";
import { Authority } from "./secure-node.js";

const folder = mkdtempSync(join(tmpdir(), "holdfast-saved-"));
let authority: Authority;
let pair: TlsPaths;
let cert: string;
let key: string;
let ca: string;

beforeAll(async () => {
  authority = await Authority.make();
  const issued = await authority.issue({ kind: "node", name: "n1", hosts: [] });
  pair = { ...issued, ca: authority.ca };
  [cert, key, ca] = [pair.cert, pair.key, pair.ca].map((path) => readFileSync(path, "utf8")) as [
    string,
    string,
    string,
  ];
});

afterAll(() => {
  authority[Symbol.dispose]();
  rmSync(folder, { recursive: true });
});

let files = 0;
function saveFile(content: string | Uint8Array): string {
  const path = join(folder, `${++files}.pem`);
  writeFileSync(path, content);
  return path;
}

/** The node's key in OpenSSL's legacy SEC1 format, or encrypted. */
function keyAs(type: "sec1" | "pkcs8", cipher?: string): string {
  const secret = cipher === undefined ? {} : { cipher, passphrase: "secret" };
  return createPrivateKey(key).export({ type, format: "pem", ...secret }) as string;
}

describe("a node reads", () => {
  const opened = async (overrides: Partial<TlsPaths>): Promise<string | undefined> => {
    using material = await TlsMaterial.open({ ...pair, ...overrides });
    return material.name?.name;
  };

  it.each<[string, () => string | Uint8Array]>([
    ["with a byte-order mark", () => `\ufeff${cert}`],
    ["with CRLF line endings", () => cert.replaceAll("\n", "\r\n")],
    ["after its CA's", () => `${ca}\n${cert}`],
    ["beside its key", () => key + cert],
    ["with notes around it", () => `subject=CN=n1\nissuer=CN=ca\n${cert}\nend\n`],
  ])("a certificate %s", async (_, content) => {
    expect(await opened({ cert: saveFile(content()) })).toBe("n1");
  });

  it("a legacy key preceded by its parameters", async () => {
    const parameters =
      "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n";
    const older = keyAs("sec1");
    expect(await opened({ key: saveFile(parameters + older) })).toBe("n1");
  });
});

describe("a node refuses", () => {
  const openErrorOf = async (overrides: Partial<TlsPaths>): Promise<string> => {
    const opened = TlsMaterial.open({ ...pair, ...overrides });
    return opened.then(
      () => "accepted",
      (error: Error) => error.message,
    );
  };

  it.each([
    ["of another kind", () => generateKeyPairSync("rsa", { modulusLength: 2048 })],
    ["of the same kind", () => generateKeyPairSync("ec", { namedCurve: "P-256" })],
  ])("a key %s that is not the certificate's", async (_, make) => {
    const other = saveFile(make().privateKey.export({ type: "pkcs8", format: "pem" }) as string);
    const text = `the private key in ${other} does not match the certificate in ${pair.cert}`;
    expect(await openErrorOf({ key: other })).toBe(text);
  });

  it("an encrypted key in either format", async () => {
    const modern = saveFile(keyAs("pkcs8", "aes-256-cbc"));
    const older = saveFile(keyAs("sec1", "aes-128-cbc"));
    for (const path of [modern, older]) {
      expect(await openErrorOf({ key: path })).toContain(
        `${path} is encrypted; remove the passphrase`,
      );
    }
  });

  it.each<[string, () => string | Uint8Array, string]>([
    ["in UTF-16", () => Buffer.from(`\ufeff${cert}`, "utf16le"), "not in UTF-8"],
    ["in UTF-16 without a mark", () => Buffer.from(cert, "utf16le"), "not in UTF-8"],
    ["that is indented", () => cert.replace(/^/gm, "    "), "malformed certificate"],
    ["with escaped newlines", () => cert.replaceAll("\n", "\\n"), "malformed certificate"],
  ])("a certificate %s", async (_, content, cause) => {
    expect(await openErrorOf({ cert: saveFile(content()) })).toContain(cause);
  });

  it("swapped files", async () => {
    expect(await openErrorOf({ cert: pair.key })).toContain("no PEM certificate, only a private");
    expect(await openErrorOf({ key: pair.cert })).toContain("no PEM private key, only a cert");
  });

  it("a certificate from another CA", async () => {
    using other = await Authority.make();
    const text = `${pair.cert} is not signed by a CA in ${other.ca}`;
    expect(await openErrorOf({ ca: other.ca })).toBe(text);
  });
});

describe("a node detects that peers could not connect", () => {
  it("with a client-only or server-only certificate", async () => {
    using valid = await TlsMaterial.open(pair);
    expect(valid.peerProblem).toBeUndefined();
    const userCert = await authority.issue({ kind: "user", name: "ann" });
    using material = await TlsMaterial.open({ ...pair, ...userCert });
    expect(material.peerProblem).toContain(
      `${userCert.cert} lacks the extended key usage serverAuth`,
    );
  });

  it("with a CA file that lacks the root", async () => {
    // A certificate that ends its chain, but is not self-signed.
    using material = await TlsMaterial.open({ ...pair, ca: pair.cert });
    expect(material.peerProblem).toContain(`${pair.cert} has only an intermediate CA`);
  });
});

describe("the importer", () => {
  const url = "rediss://127.0.0.1:6379";

  it("reads files as nodes do, and names what is wrong with them", () => {
    const withBom = saveFile(`\ufeff${ca}${cert}`.replaceAll("\n", "\r\n"));
    expect(sourceAddressOf({ url, cert: withBom, key: pair.key }).tls?.cert).toBe(cert + ca);
    const encrypted = saveFile(keyAs("pkcs8", "aes-256-cbc"));
    expect(() => sourceAddressOf({ url, cert: pair.cert, key: encrypted })).toThrow("is encrypted");
    expect(() => sourceAddressOf({ url, cert: pair.cert })).toThrow("must be given together");
  });
});

describe("a client", () => {
  it("keeps its certificate while a new one is not valid yet", async () => {
    const files = { ca: pair.ca, cert: saveFile(cert), key: saveFile(key) };
    const channels = new SecureChannels({ tls: files, token: undefined });
    const contextNow = () => channels.securityFor("127.0.0.1:1").secureContext;
    const first = contextNow();
    const later = Date.now() + 3 * 3_600_000;
    vi.useFakeTimers({ toFake: ["Date"], now: later });
    const next = await authority.issue({ kind: "node", name: "n2", hosts: [] });
    writeFileSync(files.cert, readFileSync(next.cert));
    writeFileSync(files.key, readFileSync(next.key));
    vi.useRealTimers();
    const beforeValid = contextNow();
    vi.useFakeTimers({ toFake: ["Date"], now: later });
    const afterValid = contextNow();
    vi.useRealTimers();
    expect([beforeValid === first, afterValid === first]).toEqual([true, false]);
  });

  const token = `hf_0123456789ab_${"x".repeat(43)}`;

  it("accepts a token with a trailing newline and a byte order mark", () => {
    for (const text of [`${token}\n`, `${token}\r\n`, `\ufeff${token}`, ` ${token} `]) {
      expect(securityOf({ token: text }, {})?.token).toBe(text);
      expect(securityOf({}, { HOLDFAST_TOKEN: text })?.token).toBe(text);
    }
    expect(() => securityOf({ token: "hf_\n" }, {})).toThrow("not a Holdfast token");
  });
});

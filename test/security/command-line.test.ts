// Managing certificates, profiles and users from the command line without leaking secrets.

import { X509Certificate } from "node:crypto";
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { connect } from "../../src/sdk/index.js";
import { runCertificates } from "../../src/server/certificates/program.js";
import { cachectl, type Run } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import { httpGetAs, type SecureNode, startSecureNode } from "./secure-node.js";

/** Windows has no POSIX modes, and reports this one for every writable file. */
const ownerOnly = process.platform === "win32" ? "666" : "600";
const modeOf = (path: string): string => (statSync(path).mode & 0o777).toString(8);

describe("holdfast cert", () => {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-cert-"));
  const cert = (...args: string[]) => runCertificates([...args, "--dir", folder]);
  afterAll(() => rmSync(folder, { recursive: true }));

  it("creates a CA and certificates with owner-only keys", async () => {
    await cert("init");
    await cert("node", "n1", "--hosts", "cache.example.com,10.0.0.1");
    await cert("client", "ana");
    const keys = readdirSync(folder).filter((name) => name.endsWith(".key"));
    expect(keys.sort()).toEqual(["ca.key", "client-ana.key", "node-n1.key"]);
    expect(keys.map((name) => modeOf(join(folder, name)))).toEqual(keys.map(() => ownerOnly));
  });

  it("backdates certificates by an hour for clock skew", async () => {
    for (const file of ["ca.pem", "node-n1.pem", "client-ana.pem"]) {
      const { validFrom } = new X509Certificate(readFileSync(join(folder, file)));
      const earlierMs = Date.now() - Date.parse(validFrom);
      expect(earlierMs).toBeGreaterThanOrEqual(3_600_000);
      expect(earlierMs).toBeLessThan(3_700_000);
    }
  });

  it("issues no certificate that outlives its CA", async () => {
    const short = mkdtempSync(join(tmpdir(), "holdfast-cert-"));
    const make = (...args: string[]) => runCertificates([...args, "--dir", short]);
    await make("init", "--days", "3");
    await make("node", "n1");
    const [ca, node] = ["ca.pem", "node-n1.pem"].map((file) => {
      return new X509Certificate(readFileSync(join(short, file))).validTo;
    });
    expect(node).toBe(ca);
    rmSync(short, { recursive: true });
  });

  it("keeps the old CA until it is retired", async () => {
    const count = () => readFileSync(join(folder, "ca.pem"), "utf8").match(/BEGIN/g)?.length;
    await expect(cert("init")).rejects.toThrow("already has a CA");
    await cert("init", "--renew");
    expect(count()).toBe(2);
    await cert("init", "--retire");
    expect(count()).toBe(1);
  });

  it("rejects invalid certificate names", async () => {
    await expect(cert("node", "N1")).rejects.toThrow('"N1" is not');
    await expect(cert("client", "a/b")).rejects.toThrow("user name");
    await expect(cert("client")).rejects.toThrow("needs a name");
    await expect(cert("node", "n1", "--hosts", "a b")).rejects.toThrow('"a b" is not a host');
  });
});

describe("cachectl", () => {
  let secure: SecureNode;
  let home: string;
  const run = (args: string, input = ""): Promise<Run> =>
    cachectl(args.split(" "), { env: { XDG_CONFIG_HOME: home }, input });

  beforeAll(async () => {
    secure = await startSecureNode();
    home = mkdtempSync(join(tmpdir(), "holdfast-home-"));
    const { cert, key } = await secure.authority.issue({ kind: "user", name: "admin" });
    const connectFlags = `--endpoints ${secure.node.address} --ca ${secure.authority.ca}`;
    await run(`profile add admin ${connectFlags} --cert ${cert} --key ${key}`);
  });

  afterAll(async () => {
    rmSync(home, { recursive: true });
    await secure[Symbol.asyncDispose]();
  });

  it("gives a user a role and a token, which work until they are revoked", async () => {
    expect((await run("--profile admin user create ana writer default")).code).toBe(0);
    expect((await run("--profile admin user list")).out).toMatch(/\nadmin +admin .*\nana +writer/);
    const token = (await run("--profile admin user token ana --expires 1d")).out;
    const connectFlags = `--endpoints ${secure.node.address} --ca ${secure.authority.ca}`;
    await run(`profile add ana ${connectFlags} --token-file -`, token);
    expect(modeOf(join(home, "holdfast", "profiles.json"))).toBe(ownerOnly);
    expect(await run("--profile ana set greeting -", "hello")).toMatchObject({ code: 0 });
    expect(await run("--profile ana get greeting")).toMatchObject({ code: 0, out: "hello" });
    const refused = await run("--profile ana user list");
    expect(refused).toMatchObject({ code: 1 });
    expect(refused.err).toContain("PERMISSION_DENIED");
    await run("--profile admin user revoke ana --all-tokens");
    expect((await run("--profile ana get greeting")).err).toContain("UNAUTHENTICATED");
    expect((await run("--profile admin history")).out).toMatch(
      /user-revoke.* admin +ana: all tokens/,
    );
  });

  it("shows who uses a token before and when it is revoked, but never its secret", async () => {
    const { users } = secure.admin.admin;
    await users.create("shop", [{ role: "reader", namespaces: "*" }]);
    const [old, next] = [await users.newToken("shop"), await users.newToken("shop")];
    const revoke = (id: string, flags = "") =>
      run(`--profile admin user revoke shop --token ${id}${flags}`);
    const target = { endpoints: [secure.node.address], tls: { ca: secure.authority.ca } };
    const app = await connect({ ...target, token: old.token });
    await app.namespace("default").get("k");
    const row = (connections: string) => new RegExp(`\\n${old.id} +127.0.0.1 +${connections} `);
    expect((await revoke(old.id, " --dry-run")).out).toMatch(row("[1-9]"));
    expect((await revoke(next.id, " --dry-run")).out).toContain("no client has used");
    expect((await revoke("0123456789ab", " --dry-run")).err).toContain("has no token");
    const listed = new RegExp(`${old.id} \\(\\d connected\\), ${next.id}\\n`);
    expect((await run("--profile admin user list")).out).toMatch(listed);
    await app.namespace("default").get("k");
    await app.close();
    await eventually(async () =>
      expect((await revoke(old.id, " --dry-run")).out).toMatch(row("0")),
    );
    const { out } = await revoke(old.id);
    expect(out).toMatch(row("0"));
    expect(out).not.toContain(old.token.slice(-43));
  });

  it("records who requested a change of the Raft group, unless it was refused", async () => {
    const { leader } = await secure.admin.admin.status();
    expect((await run(`--profile admin raft remove ${leader}`)).code).toBe(1);
    expect((await run(`--profile admin raft transfer ${leader}`)).code).toBe(0);
    await eventually(async () => {
      const events = await secure.admin.admin.history();
      expect(events.filter(({ kind }) => kind === "raft-request")).toMatchObject([
        { by: "admin", reason: `leadership transfer (to ${leader})` },
      ]);
    });
  });

  it("says when roles limit an export or a benchmark", async () => {
    await run("--profile admin user create kim writer default");
    const connectFlags = `--endpoints ${secure.node.address} --ca ${secure.authority.ca}`;
    const token = (await run("--profile admin user token kim")).out;
    await run(`profile add kim ${connectFlags} --token-file -`, token);
    const file = join(home, "items.rdb");
    const limited = `--profile kim export rdb ${file}`;
    const err = expect.stringMatching(/--namespace.*--allow-incomplete/);
    expect(await run(limited)).toMatchObject({ code: 1, err });
    const out = expect.stringContaining("your roles cover");
    expect(await run(`${limited} --allow-incomplete`)).toMatchObject({ code: 0, out });
    expect((await run(`--profile admin import ${file}`)).err).toContain("roles covered");
    for (const complete of ["--profile admin", "--profile kim -n default"]) {
      const { out } = await run(`${complete} export rdb ${file} --json`);
      expect(JSON.parse(out)).toMatchObject({ isLimitedByRoles: false, warnings: [] });
    }
    const bench = () => run("--profile kim bench --seconds 0.01 --keys 1 --concurrency 1");
    expect(await bench()).toMatchObject({ code: 0, err: expect.stringContaining("not operate") });
    await run("--profile admin user grant kim operator *");
    expect(await bench()).toMatchObject({ code: 0, err: expect.stringContaining("not write") });
    expect((await run("--profile admin namespace list")).out).not.toContain("bench");
  });

  it("refuses a user's certificates after a revocation, but not the next one", async () => {
    const { authority, node } = secure;
    await run("--profile admin user create eve reader default");
    const issue = () => authority.issue({ kind: "user", name: "eve" });
    const pageOf = async (cert: Awaited<ReturnType<typeof issue>>) =>
      httpGetAs(node.httpAddress, authority.ca, "/metrics", { cert });
    const old = await issue();
    expect(await pageOf(old)).toMatchObject({ status: 200 });
    await run("--profile admin user revoke eve --certificates");
    const { status, text } = await pageOf(old);
    expect([status, text]).toEqual([401, expect.stringMatching(/eve is revoked: it was issued/)]);
    // A credential issued within the same second would also be revoked.
    await new Promise((resolve) => setTimeout(resolve, 1000));
    expect(await pageOf(await issue())).toMatchObject({ status: 200 });
  });

  it("reads its profiles and token files with a BOM and CRLF", async () => {
    const file = join(home, "holdfast", "profiles.json");
    const before = readFileSync(file, "utf8");
    const token = (await run("--profile admin user token admin")).out;
    writeFileSync(join(home, "token"), `\ufeff${token.trim()}\r\n`);
    const { node, authority } = secure;
    const connectFlags = `--endpoints ${node.address} --ca ${authority.ca}`;
    await run(`profile add saved ${connectFlags} --token-file ${join(home, "token")}`);
    writeFileSync(file, `\ufeff${readFileSync(file, "utf8").replaceAll("\n", "\r\n")}`);
    expect(await run("--profile saved health")).toMatchObject({ code: 0 });
    writeFileSync(file, Buffer.from(`\ufeff${before}`, "utf16le"));
    expect((await run("--profile admin health")).err).toContain("not in UTF-8");
    writeFileSync(file, before);
  });

  it("reads keys from files, and leaks no key, value or token", async () => {
    const [key, value] = ["key-f3c1", "value-9a7e"];
    const file = join(home, "key");
    writeFileSync(file, `${key}\n`);
    await run(`--profile admin set --key-file ${file} -`, value);
    expect((await run(`--profile admin get --key-file ${file}`)).out).toBe(value);
    expect((await run("--profile admin get --key-file -", key)).out).toBe(value);
    await run("--profile admin user create ben reader default");
    const token = (await run("--profile admin user token ben")).out.trim();
    const { node, authority } = secure;
    const wrong = `${token.slice(0, -1)}${token.endsWith("A") ? "B" : "A"}`;
    await httpGetAs(node.httpAddress, authority.ca, "/metrics", { token: wrong });
    const metrics = await httpGetAs(node.httpAddress, authority.ca, "/metrics", { token });
    const { logger, node: driver } = node.running;
    logger.flush();
    const history = JSON.stringify(driver.state.history);
    const log = readFileSync(join(node.data, "node.log"), "utf8");
    expect(log).toContain("authentication failed");
    for (const text of [metrics.text, history, log]) {
      for (const secret of [key, value, token.slice(16, -1)]) expect(text).not.toContain(secret);
    }
  });
});

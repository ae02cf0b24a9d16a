// The configuration file of `holdfast origin` and its error messages.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { readWorkerFile } from "../../../src/server/config/worker-file.js";
import { originSettings } from "../../../src/workers/origin/origin-options.js";

const folder = mkdtempSync(join(tmpdir(), "holdfast-origin-"));
afterAll(() => rmSync(folder, { recursive: true }));

function read(text: string, environment = {}) {
  const path = join(folder, "origin.yaml");
  writeFileSync(path, text);
  return readWorkerFile(path, environment, originSettings);
}

const valid = `
cache: cache.internal:7401
postgres: \${DATABASE_URL}
publication: holdfast
tables:
  users: { namespace: users, key: "{id}", tags: ["org:{org_id}"] }
`;

it("needs no more than the cache, the database and the tables", () => {
  const { options } = read(valid, { DATABASE_URL: "postgres://db/app" });
  expect(originSettings(options)).toMatchObject({
    client: { endpoints: ["cache.internal:7401"] },
    postgres: "postgres://db/app",
    publication: "holdfast",
    tables: [{ schema: "public", table: "users" }],
  });
});

it("accepts an address for probes and metrics", () => {
  const environment = { DATABASE_URL: "postgres://db/app" };
  expect(read(`${valid}http: 127.0.0.1:7601`, environment).http).toBe("127.0.0.1:7601");
  expect(() => read(`${valid}http: local`, environment)).toThrow(/origin.yaml: http is "local"/);
});

it.each([
  [valid, "needs DATABASE_URL, but that environment variable is unset or empty"],
  [valid.replace("cache:", "cash:"), "cash is unknown; valid fields are cache, "],
  [valid.replace("cache.internal:7401", "cache"), '"cache" is not host:port'],
  [valid.replace('"{id}"', '"{id"'), 'tables.users.key is invalid: "{id" has an unmatched {'],
  [valid.replace("namespace: users", "namespace: a b"), 'namespace name "a b" is not'],
  [valid.replace("publication: holdfast", "publication: a'b"), "publication must be a name"],
  ["tables: [", "it is not valid YAML"],
  ["just text", "must contain a YAML mapping"],
])("explains the error in %j", (text, reason) => {
  const environment = reason.startsWith("needs") ? {} : { DATABASE_URL: "postgres://db/app" };
  expect(() => read(text, environment)).toThrow(reason);
});

it.each(["", "\ufeff"])(
  "accepts UTF-8 with CRLF and the mark %j, and no other encoding",
  (mark) => {
    const path = join(folder, "saved.yaml");
    const text = valid
      .replaceAll("\n", "\r\n")
      .replace(`\${DATABASE_URL}`, "postgres://u:Gr\u00fcn@db/app");
    writeFileSync(path, `${mark}${text}`);
    expect(readWorkerFile(path, {}, originSettings).options.postgres).toBe(
      "postgres://u:Gr\u00fcn@db/app",
    );
    writeFileSync(path, Buffer.from(`${mark}${valid}`, "utf16le"));
    expect(() => readWorkerFile(path, {}, originSettings)).toThrow("not in UTF-8");
    writeFileSync(path, Buffer.from(text, "latin1"));
    expect(() => readWorkerFile(path, {}, originSettings)).toThrow(
      "it is not in UTF-8, or has NUL bytes; save it in UTF-8",
    );
  },
);

it("takes numbers and flags from the environment, too", () => {
  const more = `connections: \${MOST}\ninspect: \${INSPECT}\n`;
  const text = `${valid}${more}`.replace('"{id}",', `"{id}", follow: "\${FOLLOW}",`);
  const environment = { DATABASE_URL: "postgres://db/app", MOST: "20", INSPECT: "false" };
  const { options } = read(text, { ...environment, FOLLOW: "true" });
  expect(originSettings(options)).toMatchObject({ connections: 20, inspects: false });
  expect(originSettings(options).mappingTexts[0]).toContain('"follow":true');
  const wrong = { ...environment, FOLLOW: "true", MOST: "many" };
  expect(() => read(text, wrong)).toThrow("connections must be an integer");
});

it.each([
  ["p#ss", false],
  ["12#3", false],
  ["a/b", false],
  ["a?b", false],
  ["100%", false],
  ["a@b", true],
  ["a,b", true],
  ["p%23ss%2F%25", true],
])("names the field whose password is invalid in a URL: %s", (password, isCorrect) => {
  const environment = { DATABASE_URL: `postgres://app:${password}@db.internal:5432/shop?x=a@b` };
  if (isCorrect) expect(read(valid, environment).options.postgres).toBe(environment.DATABASE_URL);
  else expect(() => read(valid, environment)).toThrow(/postgres is not a valid URL.*%23 for #/);
});

it("accepts the database host as a query parameter", () => {
  for (const url of ["postgres:///app?host=/run/postgresql", "postgres://u@/app?host=/run/pg"]) {
    expect(read(valid, { DATABASE_URL: url }).options.postgres).toBe(url);
  }
});

it("rejects a database URL with several hosts", () => {
  for (const hosts of ["a.internal:5432,b.internal:5432", "app:x,y@a,b"]) {
    const environment = { DATABASE_URL: `postgres://${hosts}/shop` };
    expect(() => read(valid, environment)).toThrow("names several servers");
  }
});

it("never shows a password", () => {
  const url = "mysql://root:secret@db/app";
  expect(() => read(valid, { DATABASE_URL: url })).toThrow(/^(?!.*secret)/);
});

// Users and settings that are preserved when a policy omits them.
import { expect, it } from "vitest";
import { newNamespace } from "../../../src/core/control/commands/namespaces.js";
import { newNamespaceConfig } from "../../../src/model/namespace-config.js";
import { newUser } from "../../../src/model/user.js";
import { keepAccess, keepRiskySettings } from "../../../src/service/admin/policy-safeguards.js";

const grants = [{ role: "admin", namespaces: "*" }] as const;
const tokens = [{ id: "t", hash: "h", expiresAt: undefined, createdAt: 0 }];
const administrators = ["ada", "bob"].map((name) => ({ ...newUser(name), grants, tokens }));
const users = new Map([...administrators, newUser("shop")].map((user) => [user.name, user]));

it.each([
  ["an unlisted caller", "ada", [], ["ada"]],
  ["the built-in user", "admin", [], []],
  ["a caller that gives up its role", "ada", [{ name: "ada", grants: [] }], ["ada", "bob"]],
  ["a successor without a token", undefined, [{ name: "new", grants }], ["new", "ada", "bob"]],
  ["a listed administrator", undefined, [{ name: "bob", grants }], ["bob"]],
])("leaves an administrator who can sign in, given %s", (_, caller, declared, remaining) => {
  expect(keepAccess(declared, users, caller).entries.map(({ name }) => name)).toEqual(remaining);
});

it.each([
  [{}, {}, { max_bytes: "1gb", redis_db: "1" }],
  [{ max_bytes_pct: "none" }, { redis_db: "1" }, { max_bytes: "1gb" }],
  [{ max_bytes_pct: "50" }, { redis_db: "1" }, {}],
])("completes %j beside a namespace with %j", (settings, other, preserved) => {
  const config = { ...newNamespaceConfig, maxBytes: 2 ** 30, redisDb: 1 };
  const present = new Map([["a", newNamespace(1, "a", config)]]);
  const declared = [
    { name: "a", settings },
    { name: "b", settings: other },
  ];
  expect(keepRiskySettings(declared, present).entries[0]?.settings).toEqual({
    ...settings,
    ...preserved,
  });
});

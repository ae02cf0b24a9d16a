// Users, their roles and tokens in the control state.
import { describe, expect, it } from "vitest";
import { limits } from "../../../src/model/limits.js";
import { Machine } from "../machine.js";

const hash = "a".repeat(64);
const tokenId = (n: number) => n.toString(16).padStart(12, "0");
const reader = { role: "reader" as const, namespaces: "orders" };

function machine(): Machine {
  const made = new Machine().bootstrap();
  made.must({ kind: "raise-version", to: 2, reason: "" });
  made.must({ kind: "create-user", name: "ana", grants: [reader] });
  return made;
}

const addToken = (name: string, n: number) =>
  ({ kind: "add-token", name, id: tokenId(n), hash, expiresAt: undefined }) as const;
const revoke = (name: string, ...tokens: string[]) =>
  ({ kind: "revoke-access", name, tokens, allTokens: false, certificatesBefore: 0 }) as const;

describe("users", () => {
  it("can be granted roles and have them revoked", () => {
    const made = machine();
    const writer = { role: "writer" as const, namespaces: "*" };
    made.must({ kind: "change-grants", name: "ana", add: [writer], remove: [reader] });
    expect(made.state.users.get("ana")?.grants).toEqual([writer]);
    made.must({ kind: "delete-user", name: "ana" });
    expect(made.state.users.size).toBe(0);
  });

  it("have tokens until these are revoked, one by one or all", () => {
    const made = machine();
    for (const n of [1, 2, 3]) made.must(addToken("ana", n));
    made.must(revoke("ana", tokenId(2)));
    const ids = () => made.state.users.get("ana")?.tokens.map(({ id }) => id);
    expect(ids()).toEqual([tokenId(1), tokenId(3)]);
    made.must({ ...revoke("ana"), allTokens: true, certificatesBefore: 5 });
    expect(ids()).toEqual([]);
    expect(made.state.users.get("ana")?.certificatesSince).toBe(5);
  });

  it("are refused when malformed, unknown, duplicate or over the limit", () => {
    const made = machine();
    const codeOf = (command: Parameters<Machine["apply"]>[0]) => {
      const result = made.apply(command);
      return result.ok ? "ok" : result.code;
    };
    expect(codeOf({ kind: "create-user", name: "ana", grants: [] })).toBe("CONFLICT");
    expect(codeOf({ kind: "create-user", name: "Ana", grants: [] })).toBe("INVALID_ARGUMENT");
    expect(codeOf({ kind: "delete-user", name: "ben" })).toBe("NOT_FOUND");
    expect(codeOf(addToken("ben", 1))).toBe("NOT_FOUND");
    expect(codeOf({ ...addToken("ana", 1), hash: "secret" })).toBe("INVALID_ARGUMENT");
    expect(codeOf(revoke("ana", tokenId(9)))).toBe("NOT_FOUND");
    for (let n = 0; n < limits.tokensPerUserMax; n++) made.must(addToken("ana", n));
    expect(codeOf(addToken("ana", 99))).toBe("INVALID_ARGUMENT");
    expect(codeOf(addToken("admin", 1))).toBe("CONFLICT");
  });

  it("always include a full administrator", () => {
    const made = machine();
    made.must(addToken("admin", 1));
    expect(made.state.users.get("admin")?.grants).toEqual([{ role: "admin", namespaces: "*" }]);
    for (const command of [
      { kind: "delete-user", name: "admin" } as const,
      { kind: "change-grants", name: "admin", add: [], remove: [] } as const,
    ]) {
      expect(made.apply(command)).toMatchObject({ ok: false, code: "INVALID_ARGUMENT" });
    }
  });
});

it("the history records who changed what, without token hashes", () => {
  const made = machine();
  made.apply(addToken("ana", 7), { by: "root-of-all" });
  expect(made.state.history.at(-1)).toMatchObject({
    kind: "user-token",
    to: "ana",
    by: "root-of-all",
  });
  expect(JSON.stringify(made.state.history)).not.toContain(hash);
});

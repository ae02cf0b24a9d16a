// Users, their roles and tokens in the control state.
import { describe, expect, it } from "vitest";
import { decodeControlState, encodeControlState } from "../../../../src/core/control/codec.js";
import { limits } from "../../../../src/model/limits.js";
import { Machine } from "../machine.js";

const hash = "a".repeat(64);
const tokenId = (n: number) => n.toString(16).padStart(12, "0");
const reader = { role: "reader" as const, namespaces: "orders" };

function machineWithUser(): Machine {
  const subject = new Machine().bootstrap();
  subject.must({ kind: "raise-version", to: 2, reason: "" });
  subject.must({ kind: "create-user", name: "ana", grants: [reader] });
  return subject;
}

const addToken = (name: string, n: number) =>
  ({ kind: "add-token", name, id: tokenId(n), hash, expiresAt: undefined }) as const;
const revoke = (name: string, ...tokens: string[]) =>
  ({ kind: "revoke-access", name, tokens, allTokens: false, certificatesBefore: 0 }) as const;

describe("users", () => {
  it("can be granted roles and have them revoked", () => {
    const subject = machineWithUser();
    const writer = { role: "writer" as const, namespaces: "*" };
    subject.must({ kind: "change-grants", name: "ana", add: [writer], remove: [reader] });
    expect(subject.state.users.get("ana")?.grants).toEqual([writer]);
    subject.must({ kind: "delete-user", name: "ana" });
    expect(subject.state.users.size).toBe(0);
  });

  it("have tokens until these are revoked, one by one or all", () => {
    const subject = machineWithUser();
    for (const n of [1, 2, 3]) subject.must(addToken("ana", n));
    subject.must(revoke("ana", tokenId(2)));
    const ids = () => subject.state.users.get("ana")?.tokens.map(({ id }) => id);
    expect(ids()).toEqual([tokenId(1), tokenId(3)]);
    subject.must({ ...revoke("ana"), allTokens: true, certificatesBefore: 5 });
    expect(ids()).toEqual([]);
    expect(subject.state.users.get("ana")?.certificatesSince).toBe(5);
  });

  it("are refused when malformed, unknown, duplicate or over the limit", () => {
    const subject = machineWithUser();
    const codeOf = (command: Parameters<Machine["apply"]>[0]) => {
      const result = subject.apply(command);
      return result.ok ? "ok" : result.code;
    };
    expect(codeOf({ kind: "create-user", name: "ana", grants: [] })).toBe("CONFLICT");
    expect(codeOf({ kind: "create-user", name: "Ana", grants: [] })).toBe("INVALID_ARGUMENT");
    expect(codeOf({ kind: "delete-user", name: "ben" })).toBe("NOT_FOUND");
    expect(codeOf(addToken("ben", 1))).toBe("NOT_FOUND");
    expect(codeOf({ ...addToken("ana", 1), hash: "secret" })).toBe("INVALID_ARGUMENT");
    expect(codeOf(revoke("ana", tokenId(9)))).toBe("NOT_FOUND");
    for (let n = 0; n < limits.tokensPerUserMax; n++) subject.must(addToken("ana", n));
    expect(codeOf(addToken("ana", 99))).toBe("INVALID_ARGUMENT");
    expect(codeOf(addToken("admin", 1))).toBe("CONFLICT");
  });

  it("always include a full administrator", () => {
    const subject = machineWithUser();
    subject.must(addToken("admin", 1));
    expect(subject.state.users.get("admin")?.grants).toEqual([{ role: "admin", namespaces: "*" }]);
    for (const command of [
      { kind: "delete-user", name: "admin" } as const,
      { kind: "change-grants", name: "admin", add: [], remove: [] } as const,
    ]) {
      expect(subject.apply(command)).toMatchObject({ ok: false, code: "INVALID_ARGUMENT" });
    }
  });
});

it("the history records who changed what, without token hashes", () => {
  const subject = machineWithUser();
  subject.apply(addToken("ana", 7), { by: "root-of-all" });
  expect(subject.state.history.at(-1)).toMatchObject({
    kind: "user-token",
    to: "ana",
    by: "root-of-all",
  });
  expect(JSON.stringify(subject.state.history)).not.toContain(hash);
});

describe("the certificate cutoff of a new user", () => {
  function cutoffOf(subject: Machine, name: string): number | undefined {
    subject.state = decodeControlState(encodeControlState(subject.state));
    subject.must({ kind: "create-user", name, grants: [] });
    return subject.state.users.get(name)?.certificatesSince;
  }

  it.each([
    { version: 7, revoked: 0, cutoff: 0 },
    { version: 8, revoked: 0, cutoff: 51 },
    { version: 8, revoked: 90, cutoff: 90 },
  ])("covers a deleted user of that name: %j", ({ version, revoked, cutoff }) => {
    const subject = machineWithUser();
    subject.must({ kind: "raise-version", to: version, reason: "" });
    subject.must({ ...revoke("ana"), certificatesBefore: revoked });
    subject.apply({ kind: "delete-user", name: "ana" }, { at: 50_000 });
    expect([cutoffOf(subject, "ana"), cutoffOf(subject, "ben")]).toEqual([cutoff, 0]);
  });

  it("covers the deletions whose records were dropped", () => {
    const subject = machineWithUser();
    subject.must({ kind: "raise-version", to: 8, reason: "" });
    const deletedUsers = Array.from({ length: limits.usersMax }, (_, at) => {
      return { name: `u${at}`, certificatesSince: 10 + at };
    });
    subject.state = { ...subject.state, deletedUsers };
    subject.apply({ kind: "delete-user", name: "ana" }, { at: 50_000 });
    expect(subject.state.deletedUsers).toHaveLength(limits.usersMax);
    expect(["u0", "u5", "ana"].map((name) => cutoffOf(subject, name))).toEqual([11, 15, 51]);
  });
});

// Authentication on a node's listeners: credentials, expiry and throttling of failed logins.

import { createHash } from "node:crypto";
import { beforeEach, describe, expect, it } from "vitest";
import { type AuthMode, type Credentials, Guard } from "../../../src/api/admission/guard.js";
import { ClientAccess } from "../../../src/api/resp/client-access.js";
import { instant } from "../../../src/base/time.js";
import { NodeWarnings } from "../../../src/driver/node-warnings.js";
import { newUser, type User } from "../../../src/model/user.js";

const tokenOf = (digit: string) => `hf_${digit.repeat(12)}_${digit.repeat(43)}`;
const record = (digit: string, expiresAt?: number) => ({
  id: digit.repeat(12),
  hash: createHash("sha256").update(tokenOf(digit)).digest("hex"),
  expiresAt,
  createdAt: 0,
});
const ana: User = {
  ...newUser("ana"),
  grants: [{ role: "writer", namespaces: "orders" }],
  tokens: [record("a"), record("b", 5000)],
};

let now = 0;
let users = new Map<string, User>();
let counts: string[] = [];
let logged: string[] = [];
let warnings: NodeWarnings;

beforeEach(() => {
  now = 1000;
  users = new Map([["ana", ana]]);
  [counts, logged] = [[], []];
});

function createGuard(authMode: AuthMode = "all", isStarting = false): Guard {
  const log = (message: string, fields: unknown) => logged.push(message + JSON.stringify(fields));
  const clock = { now: () => instant(now), wall: () => now };
  warnings = new NodeWarnings({ clock, logger: { warn: () => undefined } });
  return new Guard({
    warnings,
    authMode,
    users: () => users,
    mayLackUsers: () => isStarting,
    clock,
    logger: { debug: log, info: log, warn: log, error: log } as never,
    metrics: {
      count: (_: string, __: number, labels: { reason: string }) => counts.push(labels.reason),
    } as never,
  });
}

const credentials = (overrides: Partial<Credentials>): Credentials => ({
  address: "10.0.0.1",
  ...overrides,
});
const codeOf = (work: () => unknown): string => {
  try {
    work();
    return "accepted";
  } catch (error) {
    return (error as { code: string }).code;
  }
};

describe("a guard that requires credentials", () => {
  it("accepts a valid token and applies the user's roles", () => {
    const guard = createGuard();
    const caller = guard.authenticate(credentials({ token: tokenOf("a") }));
    expect(caller.name).toBe("ana");
    expect(guard.checkAccess(caller, "write", "orders")).toBeUndefined();
    expect(guard.checkAccess(caller, "write", "orders")).toBeUndefined();
    expect(guard.checkAccess(caller, "read", "other")?.code).toBe("PERMISSION_DENIED");
  });

  it("rejects missing, wrong, expired and mismatched tokens without leaking secrets", () => {
    const guard = createGuard();
    const wrong = `hf_${"a".repeat(12)}_${"x".repeat(43)}`;
    const attempts = [{}, { token: wrong }, { token: "secret" }, { token: "" }];
    for (const attempt of [...attempts, { token: tokenOf("a"), user: "ben" }]) {
      expect(codeOf(() => guard.authenticate(credentials(attempt)))).toBe("UNAUTHENTICATED");
    }
    now = 5000;
    expect(codeOf(() => guard.authenticate(credentials({ token: tokenOf("b") })))).toBe(
      "UNAUTHENTICATED",
    );
    expect(counts).toEqual(["token", "token", "token", "token", "token"]);
    expect(logged).toHaveLength(1);
    expect(logged.join()).not.toMatch(/secret|xxx/);
  });

  it("applies revocation, role changes and expiry to authenticated callers immediately", () => {
    const guard = createGuard();
    const [first, second] = ["a", "b"].map((digit) => {
      return guard.authenticate(credentials({ token: tokenOf(digit) }));
    });
    if (!first || !second) throw new Error();
    const denialCode = (caller: typeof first) => guard.checkAccess(caller, "read", "orders")?.code;
    expect([denialCode(first), denialCode(second)]).toEqual([undefined, undefined]);
    now = 5000;
    expect([denialCode(first), denialCode(second)]).toEqual([undefined, "UNAUTHENTICATED"]);
    users = new Map([["ana", { ...ana, grants: [] }]]);
    expect(denialCode(first)).toBe("PERMISSION_DENIED");
    users = new Map([["ana", { ...ana, tokens: [] }]]);
    expect(denialCode(first)).toBe("UNAUTHENTICATED");
  });

  it("maps a certificate's name to a user, unless it was revoked", () => {
    const guard = createGuard();
    const certificate = { kind: "user", name: "ana", issuedAt: 7 } as const;
    const caller = guard.authenticate(credentials({ certificate }));
    expect(guard.checkAccess(caller, "write", "orders")).toBeUndefined();
    users = new Map([["ana", { ...ana, certificatesSince: 8 }]]);
    expect(guard.checkAccess(caller, "write", "orders")?.code).toBe("UNAUTHENTICATED");
    const admin = guard.authenticate(
      credentials({ certificate: { ...certificate, name: "admin" } }),
    );
    expect(guard.checkAccess(admin, "administer")).toBeUndefined();
    const unknownUser = credentials({ certificate: { ...certificate, name: "ben" } });
    expect(codeOf(() => guard.authenticate(unknownUser))).toBe("UNAUTHENTICATED");
  });

  it("throttles an address that guesses tokens, but not previously accepted callers", () => {
    const guard = createGuard();
    guard.authenticate(credentials({ token: tokenOf("a") }));
    const attempt = (address: string, digit: string) =>
      codeOf(() => guard.authenticate({ address, token: tokenOf(digit) }));
    for (let n = 0; n < 100; n++) attempt("10.0.0.1", "c");
    expect(counts).not.toContain("too-many");
    for (let n = 1; n < 100; n++) {
      codeOf(() => guard.authenticate({ address: "10.0.0.1", token: `guess ${n}` }));
    }
    expect(counts.filter((reason) => reason === "too-many")).toHaveLength(50);
    expect(attempt("10.0.0.1", "b")).toBe("UNAUTHENTICATED");
    expect(attempt("10.0.0.1", "a")).toBe("accepted");
    expect(attempt("10.0.0.2", "b")).toBe("accepted");
    users = new Map([["ana", { ...ana, tokens: [record("b")] }]]);
    now += 10_000;
    expect(attempt("10.0.0.1", "b")).toBe("accepted");
  });
});

describe("while a cluster migrates to authentication", () => {
  it("admits anonymous callers and enforces the roles of the others", () => {
    const guard = createGuard("willing");
    const anonymous = guard.authenticate(credentials({}));
    expect(guard.checkAccess(anonymous, "administer")).toBeUndefined();
    const caller = guard.authenticate(credentials({ token: tokenOf("a") }));
    expect(guard.checkAccess(caller, "administer")?.code).toBe("PERMISSION_DENIED");
    expect(codeOf(() => guard.authenticate(credentials({ token: "wrong" })))).toBe(
      "UNAUTHENTICATED",
    );
  });
});

it("ignores credentials when security is off", () => {
  const guard = createGuard("nobody");
  const caller = guard.authenticate(credentials({ token: "wrong" }));
  expect(guard.checkAccess(caller, "administer")).toBeUndefined();
});

it("warns while a token that expires soon is in use, until it is revoked", () => {
  const guard = createGuard();
  const caller = guard.authenticate(credentials({ token: tokenOf("b") }));
  now = 4500;
  guard.authenticate(credentials({ token: tokenOf("a") }));
  expect(warnings.list()).toEqual([]);
  expect(guard.allows(caller, "read", "orders")).toBe(true);
  const text = expect.stringContaining(
    "bbbbbbbbbbbb is in use and expires at 1970-01-01T00:00:05Z",
  );
  expect(warnings.list()).toMatchObject([{ kind: "token_expiring", text }]);
  now = 5000;
  expect(guard.allows(caller, "read", "orders")).toBe(false);
  users = new Map([["ana", { ...ana, tokens: [record("a")] }]]);
  expect(warnings.list()).toEqual([]);
});

it("rejects an unknown token retryably until the node has caught up", () => {
  const login = (isStarting: boolean) => () =>
    createGuard("all", isStarting).authenticate(credentials({ token: "new" }), true);
  expect(login(true)).toThrow(expect.objectContaining({ code: "NO_LEADER" }));
  expect(login(false)).toThrow(expect.objectContaining({ code: "UNAUTHENTICATED" }));
  expect(counts).toEqual(["token", "token"]);
});

it.each([
  [true, "LOADING"],
  [false, "WRONGPASS"],
])("with a starting node: %s, answers AUTH for an unknown token with %s", (isStarting, prefix) => {
  const shared = { guard: createGuard("all", isStarting), limiters: { open: () => undefined } };
  const client: ClientAccess = Reflect.construct(ClientAccess, [{}, {}, shared]);
  expect(JSON.stringify(client.signIn(undefined, "new"))).toContain(prefix);
  expect(client.caller).toBeUndefined();
});

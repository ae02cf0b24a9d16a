// The permissions of every role, as one table.
import { expect, it } from "vitest";
import { type Action, applyGrantChange, denialReason } from "../../src/model/access.js";
import { grantProblem, newUser, type Role, tokenIdOf } from "../../src/model/user.js";

const user = (...grants: [Role, string][]) => ({
  kind: "user" as const,
  name: "ana",
  grants: grants.map(([role, namespaces]) => ({ role, namespaces })),
});
const actions: Action[] = ["see", "read", "write", "operate", "administer", "peer"];

/** A caller's rights on a namespace, or with undefined on the cluster. */
const allowedActions = (caller: Parameters<typeof denialReason>[0], namespace?: string) =>
  actions.filter((action) => denialReason(caller, action, namespace) === undefined).join(" ");

it.each([
  ["reader", "see read", "see read"],
  ["writer", "see read write", "see read write"],
  ["operator", "see operate", "see operate"],
  ["admin", "see read write operate administer", "see read write operate administer"],
] as const)("grants a %s only its own permissions", (role, withNamespace, withCluster) => {
  expect(allowedActions(user([role, "*"]), "orders")).toBe(withNamespace);
  expect(allowedActions(user([role, "*"]))).toBe(withCluster);
  for (const namespaces of ["orders", "or*"]) {
    expect(allowedActions(user([role, namespaces]), "orders")).toBe(withNamespace);
    expect(allowedActions(user([role, namespaces]), "other")).toBe("");
    expect(allowedActions(user([role, namespaces]))).toBe("see");
  }
});

it("limits a node to peer calls and reading cluster state", () => {
  const node = { kind: "node" as const, name: "n1" as never };
  expect(allowedActions(node)).toBe("see peer");
  expect(allowedActions(node, "orders")).toBe("peer");
});

it("names the missing role", () => {
  expect(denialReason(user(["reader", "orders"]), "write", "orders")).toBe(
    "user ana may not write namespace orders; that needs the role writer on orders",
  );
  expect(denialReason(user(), "operate")).toContain("the role operator on *");
});

it("deduplicates grants", () => {
  const [a, b] = user(["reader", "a"], ["reader", "b"]).grants;
  if (!a || !b) throw new Error();
  expect(applyGrantChange([a], { add: [a, b, b], remove: [] })).toEqual([a, b]);
  expect(applyGrantChange([a, b], { add: [], remove: [{ ...a }] })).toEqual([b]);
});

it("validates namespace patterns and tokens", () => {
  const problem = (namespaces: string) => grantProblem({ role: "reader", namespaces });
  for (const good of ["a", "team-*", "*"]) expect(problem(good)).toBeUndefined();
  for (const bad of ["", "a*b", "**", "a b"]) expect(problem(bad)).toContain("names no namespaces");
  const secret = "s".repeat(43);
  expect(tokenIdOf(`hf_0123456789ab_${secret}`)).toBe("0123456789ab");
  expect(tokenIdOf(`hf_0123456789ab_${secret}s`)).toBeUndefined();
  expect(newUser("admin").grants).toHaveLength(1);
});

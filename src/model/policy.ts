// A policy is the declarative configuration of a cluster: its settings, namespaces and users. This
// file validates one without knowing the cluster. Every problem starts with the path of its cause,
// such as "namespaces.orders.max_bytes: ", which `cachectl` maps to a line of the file.

import { parseClusterSettings, type SettingsChange } from "./cluster-settings.js";
import {
  defaultNamespaceName,
  type NamespaceConfig,
  newNamespaceConfig,
  settingRows,
} from "./namespace-config.js";
import { canonicalName, configFromApi, namespaceNameProblem } from "./namespace-schema.js";
import { adminName, type Grant, grantProblem, userNameProblem } from "./user.js";

/** Settings by name, written as on the command line: `max_bytes: "64mb"`. */
export type SettingTexts = Readonly<Record<string, string>>;

/** Omitted settings have their defaults, unless resetting them could lose data. */
export type PolicyNamespace = { readonly name: string; readonly settings: SettingTexts };

/** A user with all of its roles. */
export type PolicyUser = { readonly name: string; readonly grants: readonly Grant[] };

/** The desired configuration of a cluster. An absent section is neither changed nor pruned. */
export type Policy = {
  /** Omitted cluster settings keep their values. */
  readonly cluster?: SettingTexts | undefined;
  readonly namespaces?: readonly PolicyNamespace[] | undefined;
  readonly users?: readonly PolicyUser[] | undefined;
};

/** One changed setting or role. The value is empty on a side that does not have it. */
export type FieldChange = { readonly name: string; readonly from: string; readonly to: string };

/** The effect of a policy on the cluster settings, one namespace or one user. */
export type PolicyChange = {
  readonly kind: "cluster" | "namespace" | "user";
  /** Empty for the cluster. */
  readonly name: string;
  readonly action: "create" | "update" | "delete";
  readonly fields: readonly FieldChange[];
};

export type ParsedPolicy = {
  readonly settings: SettingsChange;
  readonly namespaces: readonly { readonly name: string; readonly config: NamespaceConfig }[];
  readonly users: readonly PolicyUser[];
  /** If there are any, the other fields are incomplete. */
  readonly problems: readonly string[];
};

export function parsePolicy({ cluster = {}, namespaces = [], users = [] }: Policy): ParsedPolicy {
  const problems = [
    ...duplicateProblems("namespaces", namespaces),
    ...duplicateProblems("users", users),
  ];
  const settings = parseSettings(cluster, problems);
  const configs = namespaces.map((one) => ({ name: one.name, config: parseConfig(one, problems) }));
  problems.push(...users.flatMap(userProblems));
  return { settings, namespaces: configs, users, problems };
}

function duplicateProblems(
  section: string,
  entries: readonly { readonly name: string }[],
): string[] {
  const names = entries.map(({ name }) => name).sort();
  const repeated = names.filter((name, at) => name === names[at - 1]);
  return repeated.map((name) => `${section}.${name}: specified twice`);
}

function parseSettings(cluster: SettingTexts, problems: string[]): SettingsChange {
  for (const [name, text] of Object.entries(cluster)) {
    const parsed = parseClusterSettings({ [name]: text });
    if (name === "lost_region") {
      problems.push("cluster.lost_region: managed by `cachectl region`; remove it");
    } else if ("problems" in parsed) {
      problems.push(...parsed.problems.map((problem) => withPath("cluster", name, problem)));
    }
  }
  const parsed = parseClusterSettings(cluster);
  if ("change" in parsed) return parsed.change;
  return { leaseMs: undefined, copies: undefined, autoUpgrade: undefined };
}

function parseConfig({ name, settings }: PolicyNamespace, problems: string[]): NamespaceConfig {
  const path = `namespaces.${name}`;
  const nameProblem = namespaceNameProblem(name);
  if (nameProblem !== undefined) problems.push(`${path}: ${nameProblem}`);
  const fields = Object.keys(settings).map(canonicalName);
  const named = fields.map((field) => ({ name: field }));
  problems.push(...duplicateProblems(path, named));
  if (fields.includes("import")) {
    problems.push(`${path}.import: managed by \`cachectl import\`; remove it`);
  }
  const base = { ...newNamespaceConfig, maxBytesPct: name === defaultNamespaceName ? 100 : 0 };
  // Only the cluster knows an automatic size, so max_item_bytes cannot be compared with it here.
  const automatic = configFromApi(settings, { ...base, maxBytes: 2 ** 50 });
  if (automatic.ok && automatic.config.maxBytesPct > 0) {
    return { ...automatic.config, maxBytes: base.maxBytes };
  }
  const parsed = configFromApi(settings, base);
  if (parsed.ok) return parsed.config;
  const unknown = fields.filter((field) => !settingRows.some(([, row]) => row.name === field));
  for (const problem of parsed.problems) {
    const field = /^(\w+): /.exec(problem)?.[1] ?? unknown.shift() ?? "";
    problems.push(withPath(path, field, problem));
  }
  return base;
}

function userProblems({ name, grants }: PolicyUser): string[] {
  const problem =
    name === adminName ? "the built-in user always has every role" : userNameProblem(name);
  if (problem !== undefined) return [`users.${name}: ${problem}`];
  return grants.flatMap((grant) => {
    const invalid = grantProblem(grant);
    return invalid === undefined ? [] : [`users.${name}.${grant.role}: ${invalid}`];
  });
}

function withPath(path: string, field: string, problem: string): string {
  return `${path}.${problem.startsWith(`${field}: `) ? problem : `${field}: ${problem}`}`;
}

/** The fields whose values differ. */
export function fieldChanges(before: SettingTexts, after: SettingTexts): FieldChange[] {
  return Object.keys({ ...before, ...after })
    .map((name) => ({ name, from: before[name] ?? "", to: after[name] ?? "" }))
    .filter(({ from, to }) => from !== to);
}

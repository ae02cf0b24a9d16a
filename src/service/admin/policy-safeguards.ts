// Completes the configuration file of `cachectl apply` (a policy), so that omitting something from
// it neither loses data nor locks the administrators out.

import type { ApplyPolicy } from "../../core/control/commands/command.js";
import { overridingValues, pruneOverrides } from "../../core/control/commands/overrides.js";
import { isIrreplaceable } from "../../core/control/commands/policy.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import {
  defaultNamespaceConfig,
  defaultNamespaceName,
  isUnevictable,
  type NamespaceConfig,
  newNamespaceConfig,
} from "../../model/namespace-config.js";
import {
  canonicalName,
  configFromApi,
  configTexts,
  withDefaultSize,
} from "../../model/namespace-schema.js";
import type { PolicyNamespace, PolicyUser, SettingTexts } from "../../model/policy.js";
import { parseSwitch } from "../../model/quantity.js";
import { linksOf } from "../../model/settings.js";
import { adminName, type Users } from "../../model/user.js";

export type Safeguarded<T> = {
  readonly entries: readonly T[];
  readonly warnings: readonly string[];
};

const defaults = configTexts(newNamespaceConfig);

/** The automatic size is the default only where it resizes no existing namespace. */
export function withDefaultSizes(
  declared: readonly PolicyNamespace[],
  namespaces: ControlState["namespaces"],
): PolicyNamespace[] {
  return declared.map(({ name, settings }) => {
    const isAutomatic = (namespaces.get(name)?.config.maxBytesPct ?? 100) === 100;
    return { name, settings: isAutomatic ? withDefaultSize(settings) : settings };
  });
}

/** Adds the current values of omitted settings whose reset could lose data. */
export function keepRiskySettings(
  declared: readonly PolicyNamespace[],
  namespaces: ControlState["namespaces"],
): Safeguarded<PolicyNamespace> {
  const warnings: string[] = [];
  const databases = new Set(
    declared
      .flatMap(({ settings }) => Object.entries(settings))
      .flatMap(([field, text]) => (canonicalName(field) === "redis_db" ? text : [])),
  );
  const entries = declared.map(({ name, settings }) => {
    const current = namespaces.get(name)?.config;
    if (current === undefined) return { name, settings };
    const texts = configTexts(current);
    const completed = { ...settings };
    const given = givenSettings(settings);
    // The policy moves its database to another namespace.
    if (databases.has(texts["redis_db"] ?? "")) given.add("redis_db");
    const linkSettings = current.link === "none" || given.has("link") ? [] : ["link", "ttl_max"];
    for (const field of [...riskySettings(name, current), ...linkSettings]) {
      const text = texts[field] ?? "";
      if (given.has(field) || text === defaults[field]) continue;
      completed[field] = text;
      const lost = linkSettings.includes(field) ? "invalidations" : "data";
      warnings.push(
        `namespaces.${name}: keeping ${field}=${text}, since resetting it could lose ${lost}; ` +
          "set it in the policy, or use --force",
      );
    }
    return { name, settings: completed };
  });
  return { entries, warnings };
}

/** Lists deviations from the policy that are kept because a worker or an application set them. */
export function ownershipWarnings(
  policy: Pick<ApplyPolicy, "settings" | "namespaces">,
  { settings, namespaces }: ControlState,
): string[] {
  const listed = linksOf({ links: policy.settings.links ?? settings.links });
  const unlisted = linksOf(settings).filter((name) => !listed.includes(name));
  const removed = settings.removedLinks.filter((name) => listed.includes(name));
  const overridden = policy.namespaces.flatMap(({ name, config }) => {
    const current = namespaces.get(name);
    if (current?.overridden === undefined) return [];
    const retained = { ...config, ...overridingValues(pruneOverrides(current, config)) };
    const declared = configTexts(config);
    return Object.entries(configTexts(retained))
      .filter(([field, text]) => text !== declared[field])
      .map(([field, text]) => `namespaces.${name}: keeping ${field}=${text} from CONFIG SET`);
  });
  return [
    ...unlisted.map(
      (name) => `cluster.links: keeping ${name}; \`cachectl link remove\` ends a link`,
    ),
    ...removed.map((name) => `cluster.links: not adding ${name}, since it was removed explicitly`),
    ...overridden,
  ];
}

/** The settings that a namespace names, or determines through another one. */
function givenSettings(settings: SettingTexts): Set<string> {
  const given = new Set<string>();
  for (const [field, text] of Object.entries(settings)) {
    const name = canonicalName(field);
    const parsed = configFromApi({ [field]: text }, defaultNamespaceConfig);
    given.add(name);
    if (name === "max_bytes") given.add("max_bytes_pct");
    if (name === "durable" && parseSwitch(text.trim().toLowerCase())) given.add("write_concern");
    if (parsed.ok && parsed.config.maxBytesPct > 0) given.add("max_bytes");
    if (parsed.ok && parsed.config.trustedOutageAuto) given.add("trusted_outage");
  }
  return given;
}

function riskySettings(name: string, config: NamespaceConfig): string[] {
  // Without these, items become unreachable, or writes no longer reach the database.
  const risky = ["redis_db", "one_slot", "write_policy"];
  if (config.writePolicy !== "cache") risky.push("origin");
  if (isUnevictable(config)) risky.push("eviction", "durable", "on_loss");
  if (isIrreplaceable(config)) risky.push("write_concern", "min_in_sync", "trusted_outage");
  // `default` resets to an automatic size, which may be smaller than a fixed one too.
  if (config.maxBytesPct > 0 && name !== defaultNamespaceName) risky.push("max_bytes_pct");
  if (config.maxBytesPct === 0 && config.maxBytes > newNamespaceConfig.maxBytes)
    risky.push("max_bytes");
  return risky;
}

/** Adds the unlisted users that pruning must spare: the caller, and the last administrators. */
export function keepAccess(
  declared: readonly PolicyUser[],
  users: Users,
  caller: string | undefined,
): Safeguarded<PolicyUser> {
  const listed = new Set([adminName, ...declared.map(({ name }) => name)]);
  const unlisted = [...users.values()].filter(({ name }) => !listed.has(name));
  // The built-in user may have no credentials left, and a new user has none yet.
  const canSignIn = (name: string): boolean =>
    name === caller ||
    users.get(name)?.tokens.some(({ expiresAt }) => expiresAt === undefined) === true;
  const remaining = [...declared, ...unlisted.filter(({ name }) => name === caller)];
  const hasAdministrator =
    canSignIn(adminName) || remaining.some((user) => isAdministrator(user) && canSignIn(user.name));
  const spared = unlisted.filter(
    (user) => user.name === caller || (!hasAdministrator && isAdministrator(user)),
  );
  return {
    entries: [...declared, ...spared.map(({ name, grants }) => ({ name, grants }))],
    warnings: spared.map(({ name }) => {
      const reason =
        name === caller ? "it is the caller" : "no other administrator has a permanent token";
      return `users: not pruning ${name}, since ${reason}`;
    }),
  };
}

function isAdministrator({ grants }: PolicyUser): boolean {
  return grants.some(({ role, namespaces }) => role === "admin" && namespaces === "*");
}

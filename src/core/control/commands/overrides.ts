// Keeps the namespace settings that applications chose with CONFIG SET when a policy is applied. A
// policy that still declares the previous value is not treated as changing the setting.

import type { NamespaceConfig } from "../../../model/namespace-config.js";
import { type NamespaceRecord, overridableSettings } from "../state/control-state.js";

type Overrides = NonNullable<NamespaceRecord["overridden"]>;

/** Returns the namespace with the overrides that apply under this new config. */
export function updateOverrides(
  namespace: NamespaceRecord,
  config: NamespaceConfig,
  isConfigSet: boolean,
): NamespaceRecord {
  const overrides = overridableSettings.flatMap((setting) => {
    const existing = namespace.overridden?.find((one) => one.setting === setting);
    const before = namespace.config[setting];
    if (config[setting] === before) return existing ?? [];
    return isConfigSet ? (existing ?? { setting, before }) : [];
  });
  return withOverrides(namespace, overrides);
}

/** The namespace without the overrides of the settings that a policy changes. */
export function pruneOverrides(
  namespace: NamespaceRecord,
  declared: NamespaceConfig,
): NamespaceRecord {
  const retained = namespace.overridden?.filter(
    ({ setting, before }) => declared[setting] === before,
  );
  return withOverrides(namespace, retained ?? []);
}

export function overridingValues({
  overridden = [],
  config,
}: NamespaceRecord): Partial<NamespaceConfig> {
  return Object.fromEntries(overridden.map(({ setting }) => [setting, config[setting]]));
}

function withOverrides(namespace: NamespaceRecord, overridden: Overrides): NamespaceRecord {
  if (overridden.length > 0) return { ...namespace, overridden };
  return namespace.overridden === undefined ? namespace : { ...namespace, overridden: undefined };
}

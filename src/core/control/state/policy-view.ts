// Exports the control plane's state as a policy (declarative settings, namespaces and roles)
// without secrets and computed values, and lists the policy differences between two states.

import { clusterSettingTexts, regionSettingTexts } from "../../../model/cluster-settings.js";
import { newNamespaceConfig } from "../../../model/namespace-config.js";
import { configTexts } from "../../../model/namespace-schema.js";
import {
  fieldChanges,
  type Policy,
  type PolicyChange,
  type SettingTexts,
} from "../../../model/policy.js";
import { configuredLease, defaultSettings, type Settings } from "../../../model/settings.js";
import { adminName, namespacesByRole, type User } from "../../../model/user.js";
import { type ControlState, type NamespaceRecord, readModeOf } from "./control-state.js";

export function policyOf({ settings, namespaces, users }: ControlState): Policy {
  const regionDefaults = settings.home === "" ? regionSettingTexts(defaultSettings) : {};
  // Applied to a link's target, `links` would make it wait for itself. Link workers add them.
  const { links: _, ...portable } = clusterTexts(settings);
  return {
    cluster: omitDefaults(regionDefaults, portable),
    namespaces: Array.from(namespaces.values(), (record) => ({
      name: record.name,
      settings: omitNamespaceDefaults(namespaceTexts(record)),
    })),
    users: [...users.values()]
      .filter(({ name }) => name !== adminName)
      .map(({ name, grants }) => ({ name, grants })),
  };
}

export function policyChanges(before: ControlState, after: ControlState): PolicyChange[] {
  const cluster = ({ settings }: ControlState) => new Map([["", settings]]);
  return [
    ...changesOf("cluster", [cluster(before), cluster(after)], clusterTexts),
    ...changesOf("namespace", [before.namespaces, after.namespaces], namespaceTexts),
    ...changesOf("user", [before.users, after.users], roleTexts),
  ];
}

function changesOf<T>(
  kind: PolicyChange["kind"],
  [before, after]: readonly [ReadonlyMap<string, T>, ReadonlyMap<string, T>],
  textsOf: (record: T) => SettingTexts,
): PolicyChange[] {
  return [...new Set([...before.keys(), ...after.keys()])].sort().flatMap((name) => {
    const [from, to] = [before.get(name), after.get(name)];
    if (from === to) return [];
    const action = from === undefined ? "create" : to === undefined ? "delete" : "update";
    const texts = (one: T | undefined) => {
      const all = one === undefined ? {} : textsOf(one);
      return action === "update" ? all : omitNamespaceDefaults(all);
    };
    const fields = fieldChanges(texts(from), texts(to));
    return action === "update" && fields.length === 0 ? [] : [{ kind, name, action, fields }];
  });
}

/** The size is always shown, since its default depends on the namespace. */
const namespaceDefaults: SettingTexts = { ...configTexts(newNamespaceConfig), max_bytes: "" };

/** A durable namespace always shows its write concern, whose default depends on the release. */
function omitNamespaceDefaults(texts: SettingTexts): SettingTexts {
  const shown = texts["durable"] === "true" && { write_concern: "" };
  return omitDefaults({ ...namespaceDefaults, ...shown }, texts);
}

function namespaceTexts(record: NamespaceRecord): SettingTexts {
  const { config } = record;
  const texts = configTexts({ ...config, readMode: readModeOf(record), import: "none" });
  const { max_bytes: size = "", max_bytes_pct: percent = "", ...others } = texts;
  if (config.maxBytesPct === 0) return { max_bytes: size, ...others };
  if (config.maxBytesPct === 100) return { max_bytes: "auto", ...others };
  return { max_bytes_pct: percent, ...others };
}

function clusterTexts(settings: Settings): SettingTexts {
  return clusterSettingTexts({ ...settings, leaseMs: configuredLease(settings) });
}

function roleTexts({ grants }: User): SettingTexts {
  return Object.fromEntries(namespacesByRole(grants).map(([role, on]) => [role, on.join(", ")]));
}

function omitDefaults(defaults: SettingTexts, texts: SettingTexts): SettingTexts {
  return Object.fromEntries(
    Object.entries(texts).filter(([name, text]) => text !== defaults[name]),
  );
}

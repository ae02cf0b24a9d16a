// The parameters of CONFIG GET and CONFIG SET. Most of Redis' memory, logging and timer parameters
// are stored, because tools and tests set them, but have no effect here.

import type { Action } from "../../model/access.js";
import { matchesGlob } from "../../model/glob.js";
import { TimeSlicer } from "../../platform/time-slicer.js";
import type { ErrorReply } from "../../protocol/resp/reply.js";
import { formatEventFlags, parseEventFlags } from "../../redis/key-events.js";
import { bytesOf, CommandError } from "../../redis/types/args.js";
import { errorOf } from "./command-dispatch.js";
import { redisPolicyOf, resolvePolicy } from "./database/eviction-setting.js";
import type { Databases } from "./databases.js";

const namespaceHint = "memory limits are per namespace; see cachectl namespace set";
const nodeHint =
  "persistence and network settings are managed by the node; see docs/operations/monitoring.md";

/** Settings with a fixed value, each with a suggested alternative to changing it. */
const fixedSettings: Readonly<Record<string, readonly [value: string, instead: string]>> = {
  save: ["", nodeHint],
  appendonly: ["no", nodeHint],
  databases: ["16", "set redis_db on a namespace to make it a database"],
  maxmemory: ["0", namespaceHint],
  "proto-max-bulk-len": ["8388608", nodeHint],
  requirepass: ["", "users authenticate with tokens; see cachectl user"],
  timeout: ["0", nodeHint],
};

/** Settings that are stored but have no effect, with Redis's defaults. */
const noOpSettings: Readonly<Record<string, string>> = {
  "active-expire-effort": "1",
  activerehashing: "yes",
  "busy-reply-threshold": "5000",
  "dynamic-hz": "yes",
  "hash-max-listpack-entries": "512",
  "hash-max-listpack-value": "64",
  "hll-sparse-max-bytes": "3000",
  hz: "10",
  "latency-monitor-threshold": "0",
  "latency-tracking": "yes",
  "lazyfree-lazy-expire": "no",
  "lazyfree-lazy-server-del": "no",
  "lazyfree-lazy-user-del": "no",
  "lfu-decay-time": "1",
  "lfu-log-factor": "10",
  "list-compress-depth": "0",
  "list-max-listpack-size": "-2",
  "maxmemory-samples": "5",
  "set-max-intset-entries": "512",
  "set-max-listpack-entries": "128",
  "set-max-listpack-value": "64",
  "stream-node-max-bytes": "4096",
  "stream-node-max-entries": "100",
  "tcp-keepalive": "300",
  "zset-max-listpack-entries": "128",
  "zset-max-listpack-value": "64",
};

/** Older names of settings. */
const aliases: Readonly<Record<string, string>> = {
  "hash-max-ziplist-entries": "hash-max-listpack-entries",
  "hash-max-ziplist-value": "hash-max-listpack-value",
  "list-max-ziplist-size": "list-max-listpack-size",
  "lua-time-limit": "busy-reply-threshold",
  "zset-max-ziplist-entries": "zset-max-listpack-entries",
  "zset-max-ziplist-value": "zset-max-listpack-value",
};

/** The client state needed to read or change a setting. */
type Client = {
  readonly caller: { readonly name: string | undefined } | undefined;
  readonly namespace: string;
  readonly services: { readonly databases: Databases };
  denial(action: Action, namespace?: string): ErrorReply | undefined;
  may(action: Action, namespace?: string): boolean;
};

/** A setting that has an effect. */
type LiveSetting = {
  readonly read: (client: Client) => string;
  /** Checks permission to change the setting in a namespace. If absent, operators may change it. */
  readonly denial?: (client: Client, namespace: string, value: string) => ErrorReply | undefined;
  /** Validates a value. If absent, the setting accepts integers. */
  readonly validate?: (value: string, client: Client) => string | undefined;
  /** @throws {CommandError} when that fails */
  readonly write: (value: string, client: Client) => void | Promise<void>;
};

/** Creates a node-local integer setting. */
function numberSetting<Name extends string>(
  holder: Record<Name, number>,
  name: Name,
  min = 0,
): LiveSetting {
  return {
    read: () => String(holder[name]),
    write: (value) => {
      holder[name] = Math.max(min, Number(value));
    },
  };
}

function mayChangeEvents(client: Client, namespace: string): boolean {
  return client.may("write", namespace) || client.may("operate", namespace);
}

/** `notify-keyspace-events` is server-wide in Redis, so it applies to all permitted databases. */
const keyspaceEventsSetting: LiveSetting = {
  read: ({ services, namespace }) =>
    formatEventFlags(services.databases.configOf(namespace).keyspaceEvents),
  denial: (client, namespace) =>
    mayChangeEvents(client, namespace) ? undefined : client.denial("write", namespace),
  validate: (value) =>
    parseEventFlags(value) === undefined
      ? "Invalid event class character. Use 'Ag$lshzxeKEtdn'."
      : undefined,
  write: async (value, client) => {
    const { databases } = client.services;
    if (databases.isUnused(client.namespace)) await databases.create(client.namespace);
    for (const [, namespace] of databases.all()) {
      if (!mayChangeEvents(client, namespace)) continue;
      const keyspaceEvents = parseEventFlags(value) ?? "none";
      const failure = await databases.configure(namespace, { keyspaceEvents }, client.caller?.name);
      if (failure !== undefined) throw new CommandError(errorOf(failure).text);
    }
  },
};

/** Unlike in Redis, `maxmemory-policy` belongs to the selected database. */
const evictionSetting: LiveSetting = {
  read: ({ services, namespace }) => redisPolicyOf(services.databases.configOf(namespace)),
  denial: (client, namespace, value) =>
    value.toLowerCase() === redisPolicyOf(client.services.databases.configOf(namespace))
      ? undefined
      : client.denial("operate", namespace),
  validate: (value, { services, namespace }) => {
    const resolved = resolvePolicy(value, namespace, services.databases.configOf(namespace));
    return "problem" in resolved ? resolved.problem : undefined;
  },
  write: async (value, { services: { databases }, namespace, caller }) => {
    if (value.toLowerCase() === redisPolicyOf(databases.configOf(namespace))) return;
    if (databases.isUnused(namespace)) await databases.create(namespace);
    // The namespace may have been changed meanwhile.
    const resolved = resolvePolicy(value, namespace, databases.configOf(namespace));
    if ("problem" in resolved) throw new CommandError(`ERR ${resolved.problem}`);
    const failure = await databases.configure(
      namespace,
      { eviction: resolved.policy },
      caller?.name,
    );
    if (failure !== undefined) throw new CommandError(errorOf(failure).text);
  },
};

/** The settings that have an effect. */
export function liveSettings(
  stats: Record<"slowUs" | "slowLength", number>,
  tracking: Record<"keysMax", number>,
): Record<string, LiveSetting> {
  return {
    "maxmemory-policy": evictionSetting,
    "notify-keyspace-events": keyspaceEventsSetting,
    "slowlog-log-slower-than": numberSetting(stats, "slowUs", -1),
    "slowlog-max-len": numberSetting(stats, "slowLength"),
    "tracking-table-max-keys": numberSetting(tracking, "keysMax"),
  };
}

export class Settings {
  readonly #live: Readonly<Record<string, LiveSetting>>;
  readonly #values = new Map(Object.entries(noOpSettings));

  constructor(live: Readonly<Record<string, LiveSetting>>) {
    this.#live = live;
  }

  /** Settings with names that match one of the patterns, and their values. */
  async matching(
    patterns: readonly string[],
    client: Client,
  ): Promise<(readonly [name: string, value: string])[]> {
    const names = [fixedSettings, noOpSettings, aliases, this.#live].flatMap((all) =>
      Object.keys(all),
    );
    const unmatched = new Map(names.map((name) => [name, bytesOf(name)]));
    const slicer = new TimeSlicer();
    for (const pattern of patterns) {
      const glob = bytesOf(pattern.toLowerCase());
      for (const [name, bytes] of unmatched) if (matchesGlob(glob, bytes)) unmatched.delete(name);
      if (slicer.shouldYield) await slicer.pause();
    }
    return names
      .filter((name) => !unmatched.has(name))
      .sort()
      .map((name) => [name, this.#valueOf(name, client) ?? ""] as const);
  }

  /**
   * Why a client may not make all of these changes while a namespace is selected.
   * @param args the alternating names and values of CONFIG SET
   */
  denial(args: readonly string[], client: Client, namespace: string): ErrorReply | undefined {
    for (const [rawName, value] of pairsOf(args)) {
      const name = rawName.toLowerCase();
      const custom = Object.hasOwn(this.#live, name) ? this.#live[name]?.denial : undefined;
      // Applications often set the current value, which does not affect other clients.
      if (custom === undefined && this.#valueOf(name, client) === value) continue;
      const denial =
        custom === undefined ? client.denial("operate") : custom(client, namespace, value);
      if (denial !== undefined) return denial;
    }
    return undefined;
  }

  /**
   * Changes settings, unless one is invalid.
   * @param args the alternating names and values of CONFIG SET
   * @throws {CommandError} when a setting cannot take its new value
   */
  async change(args: readonly string[], client: Client): Promise<void> {
    const pairs = pairsOf(args);
    for (const [name, value] of pairs) this.#check(name.toLowerCase(), value, client);
    for (const [rawName, value] of pairs) {
      const name = aliases[rawName.toLowerCase()] ?? rawName.toLowerCase();
      if (Object.hasOwn(this.#live, name)) await this.#live[name]?.write(value, client);
      else if (this.#values.has(name)) this.#values.set(name, value);
    }
  }

  #valueOf(name: string, client: Client): string | undefined {
    if (Object.hasOwn(fixedSettings, name)) return fixedSettings[name]?.[0];
    if (Object.hasOwn(this.#live, name)) return this.#live[name]?.read(client);
    return this.#values.get(aliases[name] ?? name);
  }

  #check(name: string, value: string, client: Client): void {
    const current = this.#valueOf(name, client);
    if (current === undefined) {
      const what = "Unknown option or number of arguments for CONFIG SET";
      throw new CommandError(`ERR ${what} - '${name}'`);
    }
    // Tools often set the current value as a precaution.
    if (current === value) return;
    const custom = this.#live[name]?.validate;
    const problem =
      custom === undefined ? validateValue(name, { current, value }) : custom(value, client);
    if (problem === undefined) return;
    const where = `(possibly related to argument '${name}')`;
    throw new CommandError(`ERR CONFIG SET failed ${where} - ${problem}`);
  }
}

function pairsOf(args: readonly string[]): (readonly [name: string, value: string])[] {
  return args.flatMap((name, at) => (at % 2 === 0 ? [[name, args[at + 1] ?? ""] as const] : []));
}

function validateValue(
  name: string,
  { current, value }: { readonly current: string; readonly value: string },
): string | undefined {
  if (Object.hasOwn(fixedSettings, name)) return fixedSettings[name]?.[1];
  if (/^(?:yes|no)$/.test(current)) {
    return /^(?:yes|no)$/i.test(value) ? undefined : "argument must be 'yes' or 'no'";
  }
  return /^-?\d{1,15}$/.test(value) ? undefined : "argument couldn't be parsed into an integer";
}

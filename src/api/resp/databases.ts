// Maps Redis database numbers to namespaces. Clients expect sixteen databases to exist, so a
// database without a namespace gets one on its first write.

import { isDeepStrictEqual } from "node:util";
import { after } from "../../base/time.js";
import type { NodeDriver } from "../../driver/node.js";
import { CacheError } from "../../model/cache-error.js";
import { limits } from "../../model/limits.js";
import {
  defaultNamespaceName,
  type NamespaceConfig,
  newNamespaceConfig,
} from "../../model/namespace-config.js";
import { parseNamespaceAssignments } from "../../model/namespace-schema.js";
import { freeDatabase } from "../../model/redis-rejections.js";
import type { Clock } from "../../ports/clock.js";
import { CommandError, integerOf } from "../../redis/types/args.js";
import type { AdminService } from "../../service/admin/admin-service.js";

export type DatabasesOptions = {
  readonly node: Pick<NodeDriver, "state">;
  readonly admin: Pick<AdminService, "change" | "read">;
  readonly clock: Clock;
};

/** A database's number, and its namespace. */
export type Database = { readonly database: number; readonly namespace: string };

/** The highest database whose namespace is created on its first write. */
const autoCreatedMax = 15;

export class Databases {
  readonly #options: DatabasesOptions;
  readonly #creating = new Map<string, Promise<boolean>>();

  constructor(options: DatabasesOptions) {
    this.#options = options;
  }

  /** A database's namespace, which may not be created yet; undefined for an unknown database. */
  namespaceOf(database: number): string | undefined {
    if (database === 0) return defaultNamespaceName;
    const { namespaces } = this.#options.node.state;
    const assigned = [...namespaces.values()].find(({ config }) => config.redisDb === database);
    if (assigned !== undefined) return assigned.name;
    const name = `db${database}`;
    const isFree = database > 0 && database <= autoCreatedMax && !namespaces.has(name);
    return isFree ? name : undefined;
  }

  /** The database that an argument of SELECT names. @throws {CommandError} when there is none */
  parseIndex(arg: Uint8Array | undefined, port: "cluster" | "proxy"): Database {
    const database = integerOf(arg);
    if (port === "cluster" && database !== 0) {
      throw new CommandError("ERR SELECT is not allowed in cluster mode");
    }
    const namespace = this.namespaceOf(database);
    if (namespace !== undefined) return { database, namespace };
    const hint = `cachectl namespace create NAME redis_db=${database}`;
    throw new CommandError(
      `ERR DB index is out of range: no namespace has redis_db ${database}; ${hint}`,
    );
  }

  /** The current namespace of a client's database, which may have changed since it was selected. */
  currentNamespace({ database, namespace }: Database): string {
    if (this.#options.node.state.namespaces.has(namespace)) return namespace;
    return this.namespaceOf(database) ?? namespace;
  }

  /** The databases that have a namespace, with its name. */
  all(): (readonly [number, string])[] {
    const others = [...this.#options.node.state.namespaces.values()]
      .filter(({ config }) => config.redisDb > 0)
      .map(({ config, name }) => [config.redisDb, name] as const);
    return [[0, defaultNamespaceName] as const, ...others].sort(([a], [b]) => a - b);
  }

  /** Whether databases are created with `one_slot`. */
  get areSingleSlot(): boolean {
    return this.#options.node.state.settings.oneSlotDatabases === true;
  }

  /** A database number that no namespace has. */
  freeNumber(): number {
    return freeDatabase([...this.#options.node.state.namespaces.values()]);
  }

  /** The namespaces of all databases, including those that are not created yet. */
  namespaces(): string[] {
    const free = Array.from({ length: autoCreatedMax }, (_, at) => this.namespaceOf(at + 1) ?? []);
    return [...new Set([...this.all().map(([, name]) => name), ...free.flat()])];
  }

  /** A namespace's settings, or the settings that it will be created with. */
  configOf(namespace: string): NamespaceConfig {
    const { namespaces } = this.#options.node.state;
    return namespaces.get(namespace)?.config ?? this.#initialConfig(namespace);
  }

  /** The database number of a namespace; undefined if it has none. */
  numberOf(namespace: string): number | undefined {
    return namespace === defaultNamespaceName ? 0 : this.configOf(namespace).redisDb || undefined;
  }

  /** Changes settings of a namespace for CONFIG SET. Resolves with the reason if that fails. */
  configure(
    name: string,
    changes: Partial<NamespaceConfig>,
    by: string | undefined,
  ): Promise<CacheError | undefined> {
    const { namespaces } = this.#options.node.state;
    const record = namespaces.get(name);
    if (record === undefined) {
      return Promise.resolve(
        new CacheError("UNKNOWN_NAMESPACE", `namespace "${name}" does not exist`),
      );
    }
    const config = { ...record.config, ...changes };
    if (isDeepStrictEqual(config, record.config)) return Promise.resolve(undefined);
    const checked = parseNamespaceAssignments([], config);
    if (!checked.ok) {
      return Promise.resolve(new CacheError("INVALID_ARGUMENT", checked.problems.join("; ")));
    }
    const command = {
      kind: "set-namespace",
      name,
      config,
      expectVersion: record.version,
      isConfigSet: true,
    } as const;
    return new Promise((resolve) => {
      this.#options.admin.change(command, { ...this.#changeOptions(), by }, (changed) => {
        resolve(changed.ok ? undefined : changed.error);
      });
    });
  }

  /** Whether the namespace belongs to a database that has never been written to. */
  isUnused(namespace: string): boolean {
    const database = numberInName(namespace);
    if (database === undefined || this.#options.node.state.namespaces.has(namespace)) return false;
    return this.namespaceOf(database) === namespace;
  }

  /** Waits until this node knows the databases that others have created, or for a timeout. */
  refresh(): Promise<void> {
    return new Promise((resolve) => {
      this.#options.admin.read(this.#changeOptions().deadline, () => resolve());
    });
  }

  /** Creates the namespace of an unused database. Resolves with whether it exists. */
  create(namespace: string): Promise<boolean> {
    const pending = this.#creating.get(namespace);
    if (pending !== undefined) return pending;
    const creation = this.#create(namespace).finally(() => this.#creating.delete(namespace));
    this.#creating.set(namespace, creation);
    return creation;
  }

  #create(name: string): Promise<boolean> {
    const config = this.#initialConfig(name);
    return new Promise((resolve) => {
      this.#options.admin.change(
        { kind: "create-namespace", name, config },
        this.#changeOptions(),
        (changed) => {
          if (changed.ok || changed.error.code !== "NAMESPACE_EXISTS") resolve(changed.ok);
          // Another node has created it first, and this one may not have applied that yet.
          else void this.refresh().then(() => resolve(true));
        },
      );
    });
  }

  #initialConfig(name: string): NamespaceConfig {
    const { namespaces } = this.#options.node.state;
    const db0Config = namespaces.get(defaultNamespaceName)?.config;
    // In Redis these settings are server-wide.
    const { keyspaceEvents, eviction } = db0Config ?? newNamespaceConfig;
    const redisDb = numberInName(name) ?? 0;
    const oneSlot = this.areSingleSlot;
    return { ...newNamespaceConfig, maxBytesPct: 100, redisDb, keyspaceEvents, eviction, oneSlot };
  }

  #changeOptions(): Parameters<AdminService["change"]>[1] {
    const deadline = after(this.#options.clock.now(), limits.defaultDeadlineMs);
    return { requestId: "", basisIndex: 0, deadline, by: undefined };
  }
}

function numberInName(namespace: string): number | undefined {
  const digits = /^db([1-9]\d?)$/.exec(namespace)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

// Decides which databases belong to a live migration, and prepares their namespaces. Unless the
// operator chose databases, an empty database is added when either side first uses it. Creating all
// namespaces in advance would divide the cluster's memory among them.

import { emptyBytes } from "../../base/bytes.js";
import { invalid } from "../../model/cache-error.js";
import { isImporting } from "../../model/import-losses.js";
import { errorTextOf } from "../../protocol/resp/reply-parser.js";
import type { NamespaceView } from "../../sdk/admin/admin-view.js";
import type { CacheClient } from "../../sdk/cache-client.js";
import { type Cluster, mayImportInto } from "./cluster-side.js";
import { messageOf } from "./connection.js";
import {
  createDatabase,
  type DatabaseChoice,
  ensureNamespaces,
  namespaceOf,
  openSource,
  throwUnusable,
} from "./databases.js";
import { ImportStateStore } from "./import-state-store.js";
import type { RedisServer } from "./redis-server.js";
import type { SourceAddress } from "./source-address.js";
import { SourceCatalog } from "./source-catalog.js";
import { SourceOnlyKeys } from "./source-only-keys.js";

export type EnrolledDatabase = {
  readonly database: number;
  readonly namespace: string;
  /** "host:port/database". */
  readonly source: string;
  readonly sourceServer: RedisServer;
};

export type EnrollmentDeps = Cluster & {
  /** Whether to restart a finished import. A process that merely restarts must not do so. */
  readonly isExplicit?: boolean;
};

type Phase = "following" | "switched";

export class Enrollment {
  /** Append-only. */
  readonly databases: EnrolledDatabase[] = [];
  /** Namespaces that do not exist yet. Nodes relay their requests instead of creating them. */
  reserved: readonly string[] = [];
  /** Why a database that is in use may be missing from the migration. */
  lastError: string | undefined;
  readonly selected: readonly number[] | undefined;
  readonly #sourceAddress: SourceAddress;
  readonly #selection: DatabaseChoice;
  readonly #deps: EnrollmentDeps;
  readonly #stateStore: ImportStateStore;
  readonly #catalog: SourceCatalog;
  /** Databases that were empty on both sides when the migration began. */
  #unused: readonly number[] = [];
  readonly #requested = new Set<string>();
  #refreshing: Promise<void> | undefined;

  constructor(server: SourceAddress, selection: DatabaseChoice, deps: EnrollmentDeps) {
    this.#sourceAddress = server;
    this.#selection = selection;
    this.#deps = deps;
    this.#stateStore = new ImportStateStore(deps.cache);
    this.#catalog = new SourceCatalog(server);
    this.selected =
      selection.databases ?? (server.database === undefined ? undefined : [server.database]);
  }

  /** Checks all initial databases before it changes the phase of any. @throws {CacheError} */
  async start(): Promise<void> {
    const { cache } = this.#deps;
    const numbers = this.selected ?? (await this.#initialDatabases());
    for (const [database, name] of await ensureNamespaces(
      cache,
      numbers,
      this.#selection.namespace,
    )) {
      this.databases.push(await this.#open(database, name));
    }
    await this.#stateStore.create();
    const views = await Promise.all(this.databases.map((one) => this.#validate(one, "following")));
    if (this.selected === undefined && this.#selection.namespace === undefined) {
      this.#unused = await this.#unusedDatabases(!views.includes(undefined));
    }
    for (const [at, one] of this.databases.entries())
      await this.#begin(one, views[at], "following");
    await this.refresh();
  }

  /** Records that a client is waiting for a reserved namespace. */
  request(namespace: string): void {
    this.#requested.add(namespace);
  }

  /** Enrolls the databases that came into use before this call. Never rejects. */
  async refresh(): Promise<void> {
    if (this.selected !== undefined) return;
    await this.#refreshing;
    this.#refreshing ??= this.#enrollNew()
      .catch(messageOf)
      .then((problem) => {
        this.lastError = problem;
        this.#refreshing = undefined;
      });
    await this.#refreshing;
  }

  async close(): Promise<void> {
    await this.#refreshing;
    this.#catalog.close();
    for (const { sourceServer } of this.databases) sourceServer.close();
  }

  async #initialDatabases(): Promise<number[]> {
    const running = await this.#inProgress(await this.#deps.cache.admin.namespaces());
    const databases = new Set([...running.values(), ...(await this.#catalog.listNonEmpty())]);
    return databases.size > 0 ? [...databases] : [0];
  }

  /** The database of each namespace that is being imported from this source. */
  async #inProgress(views: readonly NamespaceView[]): Promise<Map<string, number>> {
    const prefix = `${this.#sourceAddress.address}/`;
    const running = new Map<string, number>();
    for (const { name } of views.filter(isInProgress)) {
      const { source = "" } = (await this.#stateStore.getRecord(name)) ?? {};
      if (source.startsWith(prefix)) running.set(name, Number(source.slice(prefix.length)));
    }
    return running;
  }

  async #unusedDatabases(isNewMigration: boolean): Promise<readonly number[]> {
    const { cache } = this.#deps;
    const views = await cache.admin.namespaces();
    const recorded = isNewMigration
      ? undefined
      : await this.#stateStore.unusedDatabases(this.#sourceAddress.address);
    const checks = (recorded ?? (await this.#catalog.listSelectable())).map(async (database) => {
      if (this.#has(database)) return [];
      const name = namespaceOf(views, database)?.name;
      // A node disconnects an importer that reserves a namespace without a role there.
      if (name === undefined)
        return database > 0 && (await mayImportInto(this.#deps, `db${database}`)) ? [database] : [];
      return recorded || (await isEmpty(cache, name).catch(() => false)) ? [database] : [];
    });
    const unused = (await Promise.all(checks)).flat();
    if (recorded === undefined)
      await this.#stateStore.setUnusedDatabases(this.#sourceAddress.address, unused);
    return unused;
  }

  /** Returns why a database could not be enrolled. */
  async #enrollNew(): Promise<string | undefined> {
    const views = await this.#deps.cache.admin.namespaces();
    const active = views.filter(
      (view) => isInProgress(view) && this.databases.some((one) => one.namespace === view.name),
    );
    const phase = active.some(({ config }) => config.import === "following")
      ? "following"
      : "switched";
    const absent = this.#unused.filter((one) => !this.#has(one) && !namespaceOf(views, one));
    this.reserved = phase === "following" ? absent.map((database) => `db${database}`) : [];
    if (active.length === 0) return undefined;
    const [used, running] = await Promise.all([
      this.#catalog.listNonEmpty(),
      this.#inProgress(views),
    ]);
    let problem: string | undefined;
    for (const database of new Set([...used, ...running.values(), ...this.#unused])) {
      if (this.#has(database)) continue;
      const view = namespaceOf(views, database);
      const isNeeded = this.#requested.delete(`db${database}`) || used.includes(database);
      let isDue =
        phase === "following"
          ? isNeeded || view !== undefined
          : !isNeeded && view?.name === `db${database}`;
      // Another importer has enrolled it, possibly with a namespace of its own choice.
      if ([...running.values()].includes(database)) {
        isDue =
          this.#selection.namespace === undefined && running.get(view?.name ?? "") === database;
      }
      if (!isDue) continue;
      await this.#enroll(database, view, phase).catch((error: unknown) => {
        if (isNeeded) problem ??= `database ${database} is not being migrated: ${messageOf(error)}`;
      });
    }
    return problem;
  }

  async #enroll(database: number, view: NamespaceView | undefined, phase: Phase): Promise<void> {
    const { namespace } = this.#selection;
    if (namespace !== undefined) {
      throw invalid(
        `namespace ${namespace} can hold only one Redis database; choose it with --databases`,
      );
    }
    const one = await this.#open(database, view?.name ?? `db${database}`);
    try {
      // The namespace is created in its import phase, so it never serves a request prematurely.
      if (view === undefined) {
        await createDatabase(this.#deps.cache, database, phase);
        await this.#stateStore.begin(one.namespace, one.source);
      }
      const unbegun = await this.#validate(one, phase);
      await this.#begin(one, unbegun, phase);
      // Such a database is empty on the source, and has no cutover of its own.
      if (phase === "switched" && (view === undefined || unbegun !== undefined)) {
        const keys = SourceOnlyKeys.atCutover();
        await this.#stateStore.setSourceOnlyKeys(one.namespace, keys.toRecord());
        const gate = { isForward: false, stop: null, baseline: null, checkedAt: Date.now() };
        await this.#stateStore.setGateRecord(one.namespace, gate);
      }
      this.databases.push(one);
    } catch (error) {
      one.sourceServer.close();
      throw error;
    }
  }

  #has(database: number): boolean {
    return this.databases.some((one) => one.database === database);
  }

  async #open(database: number, namespace: string): Promise<EnrolledDatabase> {
    const source = `${this.#sourceAddress.address}/${database}`;
    return {
      database,
      namespace,
      source,
      sourceServer: await openSource(this.#sourceAddress, database),
    };
  }

  /** Returns the namespace if its import has not begun. @throws {CacheError} if it is unsuitable */
  async #validate(one: EnrolledDatabase, phase: Phase): Promise<NamespaceView | undefined> {
    const { cache, isExplicit } = this.#deps;
    const { namespace: name } = one;
    await requireWritable(one).catch(throwUnusable);
    const namespace = await cache.admin.namespace(name);
    const { config } = namespace;
    if (isInProgress(namespace)) await requireSource(one, this.#stateStore);
    if (isInProgress(namespace) || (config.import === "finished" && !isExplicit)) return undefined;
    if (config.origin !== "none" || config.writePolicy !== "cache" || !config.nearAllowed) {
      const needed = "origin=none write_policy=cache near_allowed=true";
      throw invalid(`namespace ${name} needs ${needed} for a live migration`);
    }
    if (phase === "switched" || (await isEmpty(cache, name))) return namespace;
    // The keys may come from another importer that started in the meantime.
    if (isInProgress(await cache.admin.namespace(name))) return undefined;
    const fix = `choose another namespace, or delete its keys: cachectl namespace flush ${name}`;
    throw invalid(
      `namespace ${name} is not empty, and the import would replace its contents; ${fix}`,
    );
  }

  async #begin(
    { namespace, source }: EnrolledDatabase,
    view: NamespaceView | undefined,
    phase: Phase,
  ): Promise<void> {
    if (view === undefined) return;
    const { admin } = this.#deps.cache;
    await this.#stateStore.begin(namespace, source);
    try {
      await admin.setNamespace(namespace, { import: phase }, { expectVersion: view.configVersion });
    } catch (error) {
      // Another importer may have begun at the same time.
      if (!isInProgress(await admin.namespace(namespace))) throw error;
    }
  }
}

export function isInProgress({ config }: NamespaceView): boolean {
  return isImporting(config.import);
}

/** Checks the recorded source, so that copying cannot overwrite the keys of an unrelated server. */
export async function requireSource(
  { namespace, source }: EnrolledDatabase,
  stateStore: ImportStateStore,
): Promise<void> {
  const record = await stateStore.getRecord(namespace);
  if (record === undefined || record.source === source) return;
  throw invalid(`namespace ${namespace} is being imported from ${record.source}, not ${source}`);
}

async function requireWritable({ sourceServer, source }: EnrolledDatabase): Promise<void> {
  const roles = await Promise.all(sourceServer.primaries.map((one) => sourceServer.isReplica(one)));
  if (roles.includes(true)) {
    throw invalid(`${source} is a read-only replica; use the primary that applications write to`);
  }
  // A server that denies MULTI runs the commands after it one by one, and leaves partial keys.
  const [reply = emptyBytes] = await sourceServer.run(emptyBytes, [["PING"]], { isAtomic: true });
  const error = errorTextOf(reply);
  if (error !== undefined && /^(?:ERR|NOPERM|EXECABORT) /.test(error)) {
    throw invalid(`${source} refuses transactions (${error}); grant its user +multi +exec`);
  }
}

async function isEmpty(cache: CacheClient, namespace: string): Promise<boolean> {
  for await (const _key of cache.namespace(namespace).keys({ pageSize: 1 })) return false;
  return true;
}

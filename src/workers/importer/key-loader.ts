// The cluster's side of a one-time import: writes keys into the namespaces of their databases,
// detects conflicts with existing keys, and counts the results.

import { displayKey } from "../../base/display-key.js";
import { CacheError, invalid } from "../../model/cache-error.js";
import type { NamespaceConfig } from "../../model/namespace-config.js";
import { unconditionalStamp } from "../../model/sequence.js";
import { isOutageAuto } from "../../model/trusted-outage.js";
import { errorTextOf } from "../../protocol/resp/reply-parser.js";
import {
  batchBytesMax,
  type KeyCommand,
  type KeyContent,
  ttlUntil,
} from "../../redis/rdb/key-content.js";
import { type Cluster, clusterAsRedis } from "./cluster-side.js";
import { ContentDigest } from "./comparison.js";
import { type Command, isNull, messageOf } from "./connection.js";
import { ensureNamespaces, evictionsOf } from "./databases.js";
import { ImportPasses, type PassDeps } from "./import-passes.js";
import { isValidKey, readKey } from "./key-reader.js";
import {
  setCommand,
  type WriteChecks,
  type WriteMode,
  type WriteOutcome,
  writeKey,
} from "./key-writer.js";
import type { RdbFile } from "./rdb-file.js";
import type { RedisServer } from "./redis-server.js";
import { hasDependentKeys, hasOrigin, type Omission } from "./restore-rules.js";
import { withRetries } from "./retries.js";
import { leaseMs, RoomAwaitingWriter } from "./temporary-keys.js";

/** The import results for one database. */
export type DatabaseReport = {
  readonly database: number;
  readonly namespace: string;
  copied: number;
  /** The number of keys that the namespace already had. */
  kept: number;
  expired: number;
  /** The number of keys that cannot be copied, and examples with the reason. */
  skipped: number;
  readonly skippedKeys: string[];
  /** Items evicted from the namespace in the meantime. */
  evicted: number;
  /** Keys of the source that the namespace lacks after these evictions, including skipped ones. */
  missing: number;
  /** The keys of a Holdfast export that were left out on purpose, by reason. */
  readonly omitted: Record<Omission, number>;
  /** The keys whose write-behind changes had not reached the origin when they were exported. */
  readonly unflushed: { readonly sets: readonly string[]; readonly deletes: readonly string[] };
};

export type SingleImportDeps = Cluster & {
  /** What happens to existing keys. `check` keeps them too, but fails on a conflict. */
  readonly existing: "check" | "keep" | "replace";
  /** Called with the total number of keys; returns a progress callback. */
  readonly onBegin: (total: number) => (done: number) => void;
  readonly onWarning: (text: string) => void;
};

export type Target = {
  readonly server: RedisServer;
  readonly writer: RoomAwaitingWriter;
  readonly config: NamespaceConfig;
  /** Whether its keys come from a Holdfast export. */
  readonly isRestore: boolean;
  readonly checksConflicts: boolean;
  readonly conflicts: { count: number; example: string };
  readonly report: DatabaseReport;
};

export type SourceKey = {
  readonly target: Target;
  readonly key: Uint8Array;
  /** Called for each attempt. Undefined means that the key is gone. */
  readonly read: () => Promise<KeyContent | undefined> | KeyContent;
  /** The expiry, if it is known without reading the key. */
  readonly expiresAt?: number | undefined;
  /** The value and tags, if it is a string that has been read already. */
  readonly text?: Uint8Array | undefined;
  readonly tags?: readonly string[] | undefined;
  /** Whether a load had stored it. */
  readonly isLoaded?: boolean;
};

/** Lists the keys of these targets in batches. Each is handled before the next one is read. */
export type KeySource = (
  targets: readonly Target[],
) => AsyncIterable<readonly SourceKey[]> | Iterable<readonly SourceKey[]>;

const examplesMax = 20;

export class KeyLoader implements Disposable {
  readonly targets: Target[] = [];
  readonly #deps: SingleImportDeps;

  private constructor(deps: SingleImportDeps) {
    this.#deps = deps;
  }

  /** @param named the target of a single database */
  static async open(
    databases: readonly number[],
    named: string | undefined,
    deps: SingleImportDeps,
    file?: RdbFile,
  ): Promise<KeyLoader> {
    const loader = new KeyLoader(deps);
    const { cache } = deps;
    const names = await ensureNamespaces(cache, databases, named, file?.namespaces);
    const { version } = await cache.admin.cluster();
    for (const [database, namespace] of names) {
      const { configVersion, config: stored } = await cache.admin.namespace(namespace);
      const config = { ...stored, trustedOutageAuto: isOutageAuto(stored, version) };
      const server = clusterAsRedis(deps, { namespace, configVersion, term: 0 });
      const wait = `waiting up to ${leaseMs / 1000} s for an interrupted import's keys to expire`;
      loader.targets.push({
        server,
        writer: new RoomAwaitingWriter(server, () =>
          deps.onWarning(`${namespace} is full; ${wait}`),
        ),
        config,
        isRestore: file?.namespaces.has(database) === true,
        checksConflicts: deps.existing === "check" && hasDependentKeys(config),
        conflicts: { count: 0, example: "" },
        report: {
          ...{ database, namespace, copied: 0, kept: 0, expired: 0, skipped: 0, skippedKeys: [] },
          ...{ evicted: 0, missing: 0, omitted: { origin: 0, stale: 0 } },
          unflushed: file?.unflushed.get(database) ?? { sets: [], deletes: [] },
        },
      });
    }
    return loader;
  }

  /**
   * Imports the keys of some targets, and returns the reports of all.
   * @param live empty for a file
   * @throws {CacheError} CONFLICT if a namespace with dependent keys has a different value for one
   * @throws {CacheError} ORIGIN_FAILED if no pass completes without an interruption
   */
  async load(
    targets: readonly Target[],
    source: KeySource,
    total: number,
    live: Pick<PassDeps, "servers" | "counts"> = { servers: [], counts: [] },
  ): Promise<DatabaseReport[]> {
    const { cache, onBegin } = this.#deps;
    const populated: Target[] = [];
    const evictedBefore = new Map<Target, number>();
    for (const target of targets) {
      await this.#prepare(target);
      const { server, checksConflicts, report } = target;
      evictedBefore.set(target, await evictionsOf(cache, report.namespace));
      if (checksConflicts && (await withRetries(() => server.count())) > 0) populated.push(target);
    }
    const onProgress = onBegin(total);
    for await (const keys of source(populated)) await Promise.all(keys.map(checkKey));
    requireNoConflicts(targets, "No keys were imported");
    const passes = new ImportPasses({ ...this.#deps, ...live, targets, total });
    await passes.repeat(async () => {
      let done = 0;
      for await (const keys of source(targets)) {
        const others = await this.#importStrings(keys);
        await Promise.all(others.map((key) => this.#importKey(key, passes.checks)));
        requireNoConflicts(targets, "A client wrote to it during the import, which is incomplete");
        done += keys.length;
        onProgress(done);
      }
    });
    const evicting: Target[] = [];
    for (const [target, before] of evictedBefore) {
      const evicted = (await evictionsOf(cache, target.report.namespace)) - before;
      target.report.evicted = Math.max(0, evicted);
      if (evicted !== 0) evicting.push(target);
    }
    // The victims may or may not be imported keys.
    for await (const keys of source(evicting)) await Promise.all(keys.map(countIfMissing));
    return this.targets.map(({ report }) => report);
  }

  [Symbol.dispose](): void {
    for (const { server } of this.targets) server.close();
  }

  async #prepare({ server, config, isRestore, report: { namespace } }: Target): Promise<void> {
    // Fail early if the user lacks write permission.
    await server.callAll("PING").catch((error: unknown) => {
      throw new CacheError("NO_PRIMARY", `cannot import into the cluster: ${messageOf(error)}`);
    });
    if (!hasOrigin(config)) return;
    const { existing, onWarning } = this.#deps;
    if (isRestore && config.writePolicy === "write_through" && existing !== "replace") {
      const text = `namespace ${namespace} is write-through, which cannot keep existing rows`;
      throw invalid(`${text}; add --replace to overwrite them`);
    }
    const isCacheOnly = config.origin !== "none" && config.writePolicy === "cache";
    const effect = isCacheOnly ? "are served in place of its data" : "are written to it";
    onWarning(`namespace ${namespace} has an origin, and the imported values ${effect}`);
  }

  /**
   * Writes a batch's plain strings in one pipeline. Returns the other keys, and those that failed,
   * whose retries and errors are handled singly.
   */
  async #importStrings(keys: readonly SourceKey[]): Promise<readonly SourceKey[]> {
    const [strings, others]: [SourceKey[], SourceKey[]] = [[], []];
    const commands: Command[] = [];
    const now = Date.now();
    for (const source of keys) {
      const { target, key, text, expiresAt, tags = [] } = source;
      const ms = expiresAt === undefined ? undefined : ttlUntil(expiresAt, now);
      if (text !== undefined && target === keys[0]?.target && (ms ?? 1) > 0 && isPlain(source)) {
        strings.push(source);
        commands.push(setCommand(key, ["SET", text], { ms, mode: this.#mode(), tags }));
      } else others.push(source);
    }
    if (strings[0] === undefined) return keys;
    const { target, key } = strings[0];
    const replies = await target.server.run(key, commands).catch(() => []);
    for (const [at, source] of strings.entries()) {
      const reply = replies[at];
      if (reply === undefined || errorTextOf(reply) !== undefined) others.push(source);
      else target.report[isNull(reply) ? "kept" : "copied"]++;
    }
    return others;
  }

  #mode(): WriteMode {
    return this.#deps.existing === "replace" ? "replace" : "if-absent";
  }

  async #importKey(source: SourceKey, checks: WriteChecks): Promise<void> {
    const { report } = source.target;
    try {
      const outcome = await withRetries(() => this.#write(source, checks));
      if (outcome === "conflict") recordConflict(source);
      else report[({ written: "copied", kept: "kept", empty: "expired" } as const)[outcome]]++;
    } catch (error) {
      if (error instanceof CacheError) throw error;
      const example = `${displayKey(source.key)}: ${messageOf(error)}`;
      if (report.skipped++ < examplesMax) report.skippedKeys.push(example);
    }
  }

  async #write(source: SourceKey, checks: WriteChecks): Promise<WriteOutcome | "conflict"> {
    const { key, target } = source;
    const { writer, config, checksConflicts } = target;
    const read = await source.read();
    if (read === undefined || hasExpired(read)) return "empty";
    // Write-behind rejects tags, which must not cost the value.
    const content = config.writePolicy === "write_behind" ? { ...read, tags: [] } : read;
    if (await this.#storeAsLoaded(source, content)) return "written";
    const isPersistent = overridesDefaultTtl(target, content);
    return checksConflicts
      ? writeUnlessDifferent(target, key, { isPersistent, ...content }, checks)
      : writeKey(writer, key, { isPersistent, ...content }, this.#mode(), checks);
  }

  /**
   * A loaded value must remain one, or it would stay fresh after the next outage or restore.
   * Returns false if the key needs an ordinary write, which handles existing keys and errors.
   */
  async #storeAsLoaded(
    { target, key, text, isLoaded }: SourceKey,
    { tags, expiresAt }: KeyContent,
  ): Promise<boolean> {
    if (text === undefined || !isLoaded || hasOrigin(target.config)) return false;
    const items = this.#deps.cache.namespace(target.report.namespace);
    try {
      const { stored } = await items.set(key, text, {
        tags,
        ttl: expiresAt === undefined ? "none" : `${Math.max(1, expiresAt - Date.now())}ms`,
        ttlJitterPct: 0,
        loadStamp: unconditionalStamp,
        ignoreDeletes: true,
        ifAbsent: this.#deps.existing !== "replace",
      });
      return stored;
    } catch (error) {
      if (error instanceof CacheError) return false;
      throw error;
    }
  }
}

/** Whether one SET imports a string, and a repetition of it has no effect outside the cache. */
function isPlain(source: SourceKey): boolean {
  const { target, text, isLoaded } = source;
  if (isLoaded || target.checksConflicts || hasOrigin(target.config)) return false;
  return (text?.length ?? 0) <= batchBytesMax && !overridesDefaultTtl(target, source);
}

function overridesDefaultTtl(
  { config, isRestore }: Target,
  { expiresAt }: Pick<SourceKey, "expiresAt">,
): boolean {
  // Write policies reject the transaction that this needs.
  if (!isRestore || config.writePolicy !== "cache") return false;
  return config.ttlDefaultMs > 0 && expiresAt === undefined;
}

function hasExpired({ expiresAt }: Pick<KeyContent, "expiresAt">): boolean {
  return expiresAt !== undefined && expiresAt <= Date.now();
}

async function digestOf(content: KeyContent | undefined): Promise<string | undefined> {
  const digest = new ContentDigest({ withGroups: true });
  for await (const part of content?.parts ?? []) digest.add(part);
  return digest.size === 0 ? undefined : digest.finish();
}

async function storedDigest(server: RedisServer, key: Uint8Array): Promise<string | undefined> {
  return digestOf(await readKey(server, key, { isTracked: true }));
}

async function checkKey(source: SourceKey): Promise<void> {
  await withRetries(async () => {
    const stored = await storedDigest(source.target.server, source.key);
    const content = stored === undefined ? undefined : await source.read();
    if (content === undefined || hasExpired(content)) return;
    if (((await digestOf(content)) ?? stored) !== stored) recordConflict(source);
  }).catch((error: unknown) => {
    // A key that cannot be read is reported when it is imported.
    if (error instanceof CacheError) throw error;
  });
}

async function writeUnlessDifferent(
  { server, writer }: Target,
  key: Uint8Array,
  content: KeyContent,
  checks: WriteChecks,
): Promise<WriteOutcome | "conflict"> {
  // A repeated import must not need the memory for a second copy of each collection.
  const stored = await storedDigest(server, key);
  if (stored !== undefined) {
    const wanted = await digestOf(content);
    if (wanted === undefined) return "empty";
    return wanted === stored ? "kept" : "conflict";
  }
  // The parts of a large key can be read only once.
  const digest = new ContentDigest({ withGroups: true });
  async function* parts(): AsyncIterable<KeyCommand> {
    for await (const part of content.parts) {
      digest.add(part);
      yield part;
    }
  }
  const outcome = await writeKey(writer, key, { ...content, parts: parts() }, "if-absent", checks);
  if (outcome !== "kept") return outcome;
  return (await storedDigest(server, key)) === digest.finish() ? "kept" : "conflict";
}

function recordConflict({ target: { conflicts }, key }: SourceKey): void {
  if (conflicts.count++ === 0) conflicts.example = displayKey(key);
}

function requireNoConflicts(targets: readonly Target[], effect: string): void {
  const target = targets.find(({ conflicts }) => conflicts.count > 0);
  if (target === undefined) return;
  const { count, example } = target.conflicts;
  const { namespace, database } = target.report;
  const keys = count === 1 ? `key ${example}` : `${count} keys, such as ${example},`;
  throw new CacheError(
    "CONFLICT",
    `namespace ${namespace} already has ${keys} with different contents, and mixing two states ` +
      `of a queue loses jobs. ${effect}. Stop its producers and workers, then choose: ` +
      `delete all its jobs with \`cachectl namespace flush ${namespace}\` and import again; ` +
      `import into another namespace with --databases ${database} --namespace NAME; ` +
      "overwrite these keys with --replace; or keep them with --keep-existing",
  );
}

async function countIfMissing({
  target: { server, report },
  key,
  expiresAt,
}: SourceKey): Promise<void> {
  if (hasExpired({ expiresAt })) return;
  if (!isValidKey(key) || (await withRetries(() => server.call(key, "EXISTS", key))) === 0)
    report.missing++;
}

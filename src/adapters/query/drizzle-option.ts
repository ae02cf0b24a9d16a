// The object passed as Drizzle's `cache` option, a deprecated call form. Drizzle never gives it the
// database object, but every driver finishes with `db.$client = client`, which a setter intercepts.
// An application may load several copies of Drizzle, so the setter has to be on Object.prototype.
// It is not enumerable, and is removed once every option has been used.

/** The argument of `db.$cache.invalidate`. */
export type Invalidation = {
  readonly tags?: string | string[];
  readonly tables?: string | object | (string | object)[];
};

/** The interface that Drizzle expects of its `cache` option. */
export type DrizzleOption = {
  /** Keeps Drizzle from caching every query itself. */
  strategy(): "explicit";
  /** Always misses: results are cached below Drizzle's own cache. */
  get(): Promise<undefined>;
  /** Stores nothing, for the same reason. */
  put(): Promise<void>;
  /** Invalidates the cached queries of these tables or tags. */
  onMutate(targets: Invalidation): Promise<void>;
};

/** Wraps a database object, and returns its invalidation function. */
type Wrap = (db: object) => DrizzleOption["onMutate"];
type CacheHolder = {
  cache?: object | undefined;
  readonly options?: { cache?: object | undefined };
};

const unusedOptionWarning =
  "Drizzle's cache option has no effect in Drizzle 1.0; use holdfastCache(cache, drizzle(pool))";

const wrappers = new WeakMap<object, (db: object) => void>();
/** Options that no database object has used yet. */
const unusedOptions = new Set<object>();

function markUsed(option: object): void {
  if (unusedOptions.delete(option) && unusedOptions.size === 0) {
    Reflect.deleteProperty(Object.prototype, "$client");
  }
}

const clientTrap: PropertyDescriptor = {
  configurable: true,
  set(this: { readonly session?: CacheHolder }, value: unknown) {
    const defaults = { value, configurable: true, enumerable: true, writable: true };
    Object.defineProperty(this, "$client", defaults);
    const { session } = this;
    const wrap = session?.cache && wrappers.get(session.cache);
    // Only the sessions of Drizzle 1.0 have this method.
    if (!wrap && unusedOptions.size > 0 && "arrays" in Object(session)) {
      process.emitWarning(unusedOptionWarning, "HoldfastWarning");
      for (const option of unusedOptions) markUsed(option);
    }
    if (session === undefined || !wrap) return;
    // Prevent the session and its transactions from calling the cache option.
    session.cache = undefined;
    if (session.options !== undefined) session.options.cache = undefined;
    // The option may be reused for another database object.
    Object.defineProperty(Object.getPrototypeOf(this), "$client", clientTrap);
    wrap(this);
  },
};

export function drizzleOption(wrap: Wrap): DrizzleOption {
  let invalidate: DrizzleOption["onMutate"] | undefined;
  const option: DrizzleOption = {
    strategy: () => "explicit",
    get: async () => undefined,
    put: async () => undefined,
    onMutate: async (targets) => invalidate?.(targets),
  };
  unusedOptions.add(option);
  Reflect.defineProperty(Object.prototype, "$client", clientTrap);
  wrappers.set(option, (db) => {
    markUsed(option);
    invalidate = wrap(db);
  });
  return option;
}

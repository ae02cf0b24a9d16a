// The value of Drizzle's option `cache`. Drizzle never shows it the database object, but each of
// its drivers ends with `db.$client = client`, and a setter of that name hears of it. An
// application may have several copies of Drizzle, so the setter waits on Object.prototype, hidden,
// until the next such line. That is usually within the same call.

/** What `db.$cache.invalidate` takes. */
export type Invalidation = {
  readonly tags?: string | string[];
  readonly tables?: string | object | (string | object)[];
};

/** What Drizzle expects of a cache. */
export type DrizzleOption = {
  strategy(): "explicit";
  get(): Promise<undefined>;
  put(): Promise<void>;
  onMutate(targets: Invalidation): Promise<void>;
};

/** Wraps a database object, and returns how its results are invalidated. */
type Wrap = (db: object) => DrizzleOption["onMutate"];
type Holder = { cache?: object | undefined; readonly options?: { cache?: object | undefined } };

const wraps = new WeakMap<object, (db: object) => void>();
/** Options that no database object has taken yet. */
let waiting = 0;

const listening: PropertyDescriptor = {
  configurable: true,
  set(this: { readonly session?: Holder }, value: unknown) {
    const usual = { value, configurable: true, enumerable: true, writable: true };
    Object.defineProperty(this, "$client", usual);
    const { session } = this;
    const wrap = session?.cache && wraps.get(session.cache);
    if (session === undefined || !wrap) return;
    // Neither the session nor its transactions are to call the option.
    session.cache = undefined;
    if (session.options !== undefined) session.options.cache = undefined;
    // The same option may be given to a further database object.
    Object.defineProperty(Object.getPrototypeOf(this), "$client", listening);
    wrap(this);
  },
};

export function drizzleOption(wrap: Wrap): DrizzleOption {
  let invalidate: DrizzleOption["onMutate"] | undefined;
  let isWaiting = true;
  let hasWarned = false;
  const option: DrizzleOption = {
    // Only a session that was not found asks.
    strategy: () => {
      const text = "nothing is cached with this Drizzle: write holdfastCache(cache, drizzle(pool))";
      if (!hasWarned) process.emitWarning(text, "HoldfastWarning");
      hasWarned = true;
      return "explicit";
    },
    get: async () => undefined,
    put: async () => undefined,
    onMutate: async (targets) => invalidate?.(targets),
  };
  waiting++;
  Reflect.defineProperty(Object.prototype, "$client", listening);
  wraps.set(option, (db) => {
    if (isWaiting && --waiting === 0) Reflect.deleteProperty(Object.prototype, "$client");
    isWaiting = false;
    invalidate = wrap(db);
  });
  return option;
}

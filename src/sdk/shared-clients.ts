// Shares one reference-counted client among `connect` calls with the same options. Hot reloading
// and frameworks evaluate modules repeatedly, which would otherwise leak a client each time.

import type { ConnectOptions } from "./options.js";
import { userAgent } from "./user-agent.js";

type Closable = { close(): Promise<void> };
type Entry<Client> = { readonly client: Promise<Client>; users: number };

/** The environment variables that provide option defaults. */
const variables = [
  "HOLDFAST_ENDPOINTS",
  "HOLDFAST_ENDPOINTS_ONLY",
  "HOLDFAST_CA",
  "HOLDFAST_TOKEN",
];

/** A global symbol, so that reloaded copies of this module share it, but other releases do not. */
const registryKey = Symbol.for(`${userAgent} clients`);
const globals = globalThis as { [registryKey]?: Map<string, Entry<Closable>> };

/** The key under which a client is shared; undefined if it must not be shared. */
export function sharingKeyOf({ shared, ...options }: ConnectOptions): string | undefined {
  // In tests, several clients often simulate several processes.
  if (!(shared ?? process.env["NODE_ENV"] !== "test")) return undefined;
  // Two functions with the same text may return the tokens of different users.
  const clusters = [options, options.fallback].flat();
  if (clusters.some((one) => typeof one?.token === "function")) return undefined;
  const telemetry = options.telemetry !== undefined;
  const entries = Object.entries({ ...options, telemetry });
  const sorted = entries.sort(([one], [other]) => (one < other ? -1 : 1));
  try {
    return JSON.stringify([sorted, variables.map((name) => process.env[name])]);
  } catch {
    // The options are not serializable. `connect` validates them.
    return undefined;
  }
}

/** Returns the client for this key, connecting if needed. It closes with its last user. */
export async function sharedClient<Client extends Closable>(
  name: string,
  connect: () => Promise<Client>,
): Promise<Client> {
  globals[registryKey] ??= new Map();
  const registry = globals[registryKey] as Map<string, Entry<Client>>;
  const entry = registry.get(name) ?? { client: connect(), users: 0 };
  registry.set(name, entry);
  entry.users++;
  const release = async (): Promise<void> => {
    if (--entry.users > 0) return;
    if (registry.get(name) === entry) registry.delete(name);
    await (await entry.client).close();
  };
  try {
    return withRelease(await entry.client, release);
  } catch (error) {
    if (registry.get(name) === entry) registry.delete(name);
    throw error;
  }
}

type Subscribe = (...args: unknown[]) => () => void;

/** A proxy of the client whose `close` removes its own listeners and calls `release` once. */
function withRelease<Client extends Closable>(
  client: Client,
  release: () => Promise<void>,
): Client {
  let released: Promise<void> | undefined;
  const listeners = new Set<() => void>();
  const close = (): Promise<void> => {
    for (const stop of listeners) stop();
    listeners.clear();
    released ??= release();
    return released;
  };
  const trackListeners =
    (on: Subscribe): Subscribe =>
    (...args) => {
      const unsubscribe = on.apply(client, args);
      const stop = (): void => {
        listeners.delete(stop);
        unsubscribe();
      };
      listeners.add(stop);
      return stop;
    };
  return new Proxy(client, {
    get(target, name) {
      if (name === "close" || name === Symbol.asyncDispose) return close;
      // Private fields are not accessible through the proxy.
      const value: unknown = Reflect.get(target, name, target);
      if (name === "on" && typeof value === "function") return trackListeners(value as Subscribe);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
}

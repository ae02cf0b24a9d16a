// Reuses the namespace clients of one cache client. Callers share reads and loads only within a
// namespace client, and many applications ask for one in every request.

import { getOrCreate } from "../base/maps.js";
import type { Codec } from "./codec.js";
import type { NamespaceClient } from "./namespace-client.js";

/** Names may come from requests, so a codec's table is cleared when full. */
const namesMax = 4096;

export class NamespaceClients {
  readonly #byCodec = new WeakMap<object, Map<string, unknown>>();

  get<Value>(
    name: string,
    codec: Codec<Value>,
    create: () => NamespaceClient<Value>,
  ): NamespaceClient<Value> {
    const byName = getOrCreate(this.#byCodec, codec, () => new Map());
    if (byName.size >= namesMax) byName.clear();
    return getOrCreate(byName, name, create) as NamespaceClient<Value>;
  }
}

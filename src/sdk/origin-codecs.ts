// Makes `json()` keep the numbers of database rows. Outside a namespace with an origin, it parses
// as JavaScript does, and does not search each value for long numbers.

import { getOrCreate } from "../base/maps.js";
import { type Codec, exactVariants } from "./codec.js";
import type { ClusterMap } from "./map/shard-view.js";

type Router = { readonly map: ClusterMap };

/** Near caches and shared loads distinguish codecs by identity. */
const bound = new WeakMap<Router, WeakMap<object, Map<string, Codec<unknown>>>>();

/** Returns the codec to use for one namespace, whose settings may change at any time. */
export function codecFor<Value>(name: string, codec: Codec<Value>, router: Router): Codec<Value> {
  const exact = exactVariants.get(codec);
  if (exact === undefined) return codec;
  const byCodec = bound.get(router) ?? new WeakMap();
  const byName = byCodec.get(codec) ?? new Map();
  bound.set(router, byCodec.set(codec, byName));
  return getOrCreate(byName, name, (): Codec<unknown> => {
    const current = (): Codec<unknown> => {
      const rules = router.map.rules.get(name);
      // A response can arrive before the settings of a new namespace.
      const mayHaveOrigin = rules === undefined || rules.origin !== undefined;
      return mayHaveOrigin ? exact : (codec as Codec<unknown>);
    };
    return {
      encode: exact.encode,
      decode: (stored) => current().decode(stored),
      decodeRange: (frame, from, to) => current().decodeRange?.(frame, from, to),
    };
  }) as Codec<Value>;
}

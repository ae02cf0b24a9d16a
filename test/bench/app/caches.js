// Cache-aside as an application writes it, with Holdfast and with ioredis. The Redis version takes
// no lock, waits for no replica and lets no tag set expire.

import { once } from "node:events";

const host = "127.0.0.1";
const timeoutMs = 20_000;

/** @param sdk the package, or the entry point of another build */
export async function holdfast({ port, sdk = "holdfast", near }) {
  const { connect, json } = await import(sdk);
  const client = await connect({ endpoints: [`${host}:${port}`], timeoutMs, near });
  const products = client.namespace("default", { codec: json() });
  return {
    read: (key, tag, load) => products.getOrLoad(key, load, { ttl: "10m", tags: [tag] }),
    invalidateKey: (key) => products.invalidateKeys([key]),
    invalidateTag: (tag) => products.invalidateTags([tag]),
  };
}

export async function ioredis({ port, enableAutoPipelining }) {
  const { Cluster } = await import("ioredis");
  const options = { enableAutoPipelining, slotsRefreshTimeout: timeoutMs };
  const client = new Cluster([{ host, port }], options);
  await once(client, "ready");
  return {
    async read(key, tag, load) {
      const cached = await client.get(key);
      if (cached !== null) return JSON.parse(cached);
      const loaded = await load();
      const text = JSON.stringify(loaded);
      await Promise.all([client.set(key, text, "EX", 600), client.sadd(tag, key)]);
      return loaded;
    },
    invalidateKey: (key) => client.del(key),
    async invalidateTag(tag) {
      const keys = await client.spop(tag, 100_000);
      await Promise.all(keys.map((key) => client.del(key)));
    },
  };
}

// `application.mjs ENDPOINT write|read`: uses the built SDK and adapters on the runtime under test.
// `read` expects what `write` has stored, possibly before a restart or on another runtime.
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import process from "node:process";
import { connect, json } from "holdfast";
import { KeyvHoldfast } from "holdfast/keyv";
import { createCacheHandler } from "holdfast/next";

const [endpoint, step] = process.argv.slice(2);
const cache = await connect({ endpoints: [endpoint], timeoutMs: 60_000 });
const items = cache.namespace("default", { codec: json() });
const keys = Array.from({ length: 100 }, (_, at) => `key:${at}`);

if (step === "write") await Promise.all(keys.map((key) => items.set(key, { key })));
assert.deepEqual(
  await items.getMany(keys),
  keys.map((key) => ({ key })),
);
assert.equal(await items.getOrLoad("loaded", () => step, { tags: ["tag"] }), step);
await items.invalidateTags(["tag"]);
assert.equal(await items.get("loaded"), undefined);

// What another runtime has serialized may be a miss, but never an error or another value.
const store = new KeyvHoldfast(cache, { throwOnErrors: true });
const values = { plain: { id: 1 }, typed: { at: new Date(7), bytes: Buffer.from("a") } };
for (const [key, value] of Object.entries(values)) {
  assert.deepEqual((await store.get(key)) ?? value, value);
  await store.set(key, value);
  assert.deepEqual(await store.get(key), value);
}

const Handler = createCacheHandler(cache);
const context = { kind: "FETCH", tags: ["posts"] };
const response = { kind: "FETCH", data: { headers: {}, body: step, url: "" }, revalidate: 900 };
// The handler treats a slow response as a miss, and emulators are slow.
for (let attempt = 0; ; attempt++) {
  const handler = new Handler({});
  if ((await handler.get("posts", context))?.value.data.body === step) break;
  assert.ok(attempt < 10, "the Next.js handler never hits");
  await handler.set("posts", response, context);
}
await cache.close();

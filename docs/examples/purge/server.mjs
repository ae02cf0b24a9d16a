// A page that a CDN or reverse proxy may keep for a day, because `holdfast purge` removes it when
// its tag is invalidated. The file in PRODUCT_FILE stands in for a database.
import { readFile } from "node:fs/promises";
import Fastify from "fastify";
import { connect, tagHeaders, text } from "holdfast";

const cache = await connect();
const pages = cache.namespace("pages", { codec: text });
const render = () => readFile(process.env.PRODUCT_FILE, "utf8");

const app = Fastify();

app.get("/products/7", async (_request, reply) => {
  const tags = ["product:7"];
  let isStale = false;
  const page = await pages.getOrLoad("product:7", render, {
    ttl: "10m",
    grace: "1h",
    tags,
    onStatus: (status) => {
      isStale = status === "STALE";
    },
  });
  // The purge for a stale page may be over already, so nothing would remove it from the CDN.
  const cacheControl = isStale ? "private, no-store" : "s-maxage=86400";
  return reply.headers({ ...tagHeaders(tags), "cache-control": cacheControl }).send(page);
});

app.addHook("onClose", () => cache.close());
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => app.close());
console.log(await app.listen({ port: Number(process.env.PORT ?? 3000), host: "127.0.0.1" }));

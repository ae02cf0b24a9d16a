// The configuration of docs/guides/frameworks.md, or the built-in cache without HOLDFAST_DIST.
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";

const file = (name) => fileURLToPath(new URL(name, import.meta.url));
const isNext15 = createRequire(import.meta.url)("next/package.json").version.startsWith("15.");
const config = { experimental: { useCache: true, cpus: 1 }, outputFileTracingRoot: file(".") };
if (process.env.HOLDFAST_DIST) {
  const handler = file("use-cache-handler.mjs");
  config.cacheHandler = file("cache-handler.mjs");
  (isNext15 ? config.experimental : config).cacheHandlers = { default: handler, remote: handler };
  config.cacheMaxMemorySize = 0;
}
if (!isNext15) config.experimental.agentUpgrade = false;
export default config;

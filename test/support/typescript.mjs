// `node --import ./test/support/typescript.mjs FILE.ts` runs a file with typescript-hooks.js.
import module from "node:module";

process.setSourceMapsEnabled(true);
if (module.registerHooks) module.registerHooks(await import("./typescript-hooks.js"));
else module.register("./typescript-hooks.js", import.meta.url);

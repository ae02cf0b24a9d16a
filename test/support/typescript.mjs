// `node --import ./test/support/typescript.mjs FILE.ts` runs a file with typescript-hooks.mjs.
import module from "node:module";

process.setSourceMapsEnabled(true);
if (module.registerHooks) module.registerHooks(await import("./typescript-hooks.mjs"));
else module.register("./typescript-hooks.mjs", import.meta.url);

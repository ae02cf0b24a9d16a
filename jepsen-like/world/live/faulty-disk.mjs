// Preloaded into every live node. It makes the node's disk slow, hung or full, as the file
// `node.disk` beside its configuration says, without privileges and without hooks in the product.

import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Level } from "level";

const config = process.argv[process.argv.indexOf("--config") + 1];
const controlFile = join(dirname(config), "node.disk");
const pollMs = 20;

/** @returns {import("./live-node.js").DiskFault} */
function fault() {
  return fs.existsSync(controlFile) ? JSON.parse(fs.readFileSync(controlFile, "utf8")) : {};
}

/** Delays a function that syncs. Ending the fault releases the calls that wait. */
function slowed(sync) {
  return async function (...args) {
    const start = performance.now();
    while (performance.now() - start < (fault().syncMs ?? 0)) await delay(pollMs);
    return sync.apply(this, args);
  };
}

const handle = await fs.promises.open(config);
const fileHandle = Object.getPrototypeOf(handle);
await handle.close();
fileHandle.sync = slowed(fileHandle.sync);
fileHandle.datasync = slowed(fileHandle.datasync);
fs.fsync = slowed(fs.fsync);
fs.fdatasync = slowed(fs.fdatasync);
// LevelDB syncs the Raft log in native code.
Level.prototype._batch = slowed(Level.prototype._batch);

const { statfsSync } = fs;
fs.statfsSync = (path) => {
  const real = statfsSync(path);
  const { freeBytes } = fault();
  return freeBytes === undefined ? real : { ...real, bavail: Math.floor(freeBytes / real.bsize) };
};
syncBuiltinESMExports();

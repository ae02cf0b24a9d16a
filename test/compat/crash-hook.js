// Preloaded into a node, to kill it once its Raft log holds a command, before it can acknowledge
// that. A test that watched from outside would be too late on a busy machine. The command's kind is
// this module's query, as in `crash-hook.js?register`.
import { Level } from "level";

const built = (path) => import(new URL(`../../dist/src/core/${path}`, import.meta.url).href);
const { decodeLoggedCommand } = await built("control/codec.js");
const { decodeEntry } = await built("raft/record-codec.js");
const kind = new URL(import.meta.url).search.slice(1);

function isFatal({ key, value }) {
  if (value === undefined || !key.startsWith("entry/")) return false;
  const entry = decodeEntry(value);
  return entry.kind === "command" && decodeLoggedCommand(entry.data).command.kind === kind;
}

const { batch } = Level.prototype;
Level.prototype.batch = async function (writes, options) {
  await batch.call(this, writes, options);
  if (writes.some(isFatal)) process.kill(process.pid, "SIGKILL");
};

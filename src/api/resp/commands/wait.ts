// WAIT: blocks until enough replicas have the connection's writes (see ../written-shards.ts).

import { needsVersion } from "../../../model/cluster-version.js";
import { limits } from "../../../model/limits.js";
import { type Args, bigintOf, CommandError, integerOf } from "../../../redis/types/args.js";
import type { Reply } from "../../../resp/reply.js";
import { type Client, clientCommands } from "../client.js";

const versionNeeded = 3;
/** The longest time of a timer. */
const timerMsMax = 2 ** 31 - 1;

async function wait(client: Client, [, count, timeout]: Args): Promise<Reply> {
  const wanted = integerOf(count);
  const ms = Number(bigintOf(timeout, "ERR timeout is not an integer or out of range"));
  if (ms < 0) throw new CommandError("ERR timeout is negative");
  if (ms >= 2 ** 63 - Date.now()) throw new CommandError("ERR timeout is out of range");
  const { data } = client.services;
  const present = data.options.clusterVersion();
  if (present < versionNeeded) throw needsVersion("WAIT", { needed: versionNeeded, present });
  // A transaction waits for the copies that are in sync, but not for more of them to come.
  const mayWait = !client.isExecuting;
  const ending = client.waits.begin(mayWait ? Math.min(ms, timerMsMax) : limits.defaultDeadlineMs);
  try {
    return await client.written.copies(data, {
      wanted: mayWait ? wanted : 0,
      signal: ending.signal,
    });
  } finally {
    ending.done();
  }
}

export const waitCommands = clientCommands("server", {
  wait: [3, "Waits until enough replicas have the connection's writes.", { serve: wait }],
});

// SLOWLOG: the most recent slow commands of this node's clients, as recorded by
// ../command-stats.ts.

import { errorReply, ok, type Reply } from "../../../protocol/resp/reply.js";
import { type Args, bigintOf, bytesOf, upper } from "../../../redis/types/args.js";
import { type Client, clientCommands } from "../client.js";

/** The default number of entries returned by SLOWLOG GET. */
const defaultCount = 10;
const invalidCount = "ERR count should be greater than or equal to -1";

function slowlog(client: Client, args: Args): Reply {
  const { stats } = client.services;
  const action = upper(args[1]);
  if (action === "RESET") {
    stats.slowLog = stats.slowLog.filter(
      ({ namespace }) => !client.may("write", namespace) && !client.may("operate", namespace),
    );
    return ok;
  }
  // Entries show keys and values.
  const entries = stats.slowLog.filter(({ namespace }) => client.may("read", namespace));
  if (action === "LEN") return entries.length;
  const count = args[2] === undefined ? defaultCount : Number(bigintOf(args[2], invalidCount));
  if (count < -1) return errorReply(invalidCount);
  return entries
    .slice(0, count < 0 ? undefined : count)
    .map(({ id, time, us, args: retained, address, name }) => [
      id,
      time,
      us,
      retained.map(bytesOf),
      address,
      name,
    ]);
}

export const slowlogCommands = clientCommands("server", {
  slowlog: [
    -2,
    "Reads or resets this node's slow command log.",
    { parts: { get: -2, len: 2, reset: 2 }, serve: slowlog },
  ],
});

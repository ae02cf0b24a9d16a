// The CLUSTER command, which reports the node that serves each slot.

import { emptyBytes } from "../../../base/bytes.js";
import { CacheError } from "../../../model/cache-error.js";
import { slotCount, slotOf } from "../../../model/slot.js";
import { errorReply, type Reply } from "../../../protocol/resp/reply.js";
import { type Args, integerOf, textOf, upper } from "../../../redis/types/args.js";
import { type Client, clientCommands } from "../client.js";
import { errorOf } from "../command-dispatch.js";

function cluster(client: Client, args: Args): Reply | Promise<Reply> {
  const { cluster: view } = client.services;
  const name = upper(args[1]);
  if (name === "KEYSLOT" && args.length === 3) return slotOf(args[2] ?? emptyBytes);
  if (client.kind === "proxy") {
    return errorReply(
      "ERR This instance has cluster support disabled; cluster clients use the Redis Cluster port",
    );
  }
  const home = client.services.dispatcher.options.slots.homeOf(client.namespace)?.slot;
  if (["SLOTS", "SHARDS", "NODES"].includes(name)) client.slotsGeneration = view.generation();
  switch (name) {
    case "SLOTS":
      return view.slots(home);
    case "SHARDS":
      return view.shards(home);
    case "NODES":
      return view.nodes(home);
    case "INFO":
      return view.info();
    case "MYID":
      return view.myId;
    case "COUNTKEYSINSLOT":
      return countKeysInSlot(client, args, home);
    default:
      return errorReply(
        `ERR unknown subcommand '${textOf(args[1] ?? emptyBytes)}'. Try CLUSTER HELP.`,
      );
  }
}

/** @param home the slot that stores all keys of a single-slot database */
async function countKeysInSlot(
  client: Client,
  args: Args,
  home: number | undefined,
): Promise<Reply> {
  if (args.length !== 3)
    return errorReply("ERR wrong number of arguments for 'cluster|countkeysinslot' command");
  const slot = integerOf(args[2]);
  if (slot < 0 || slot >= slotCount) return errorReply("ERR Invalid slot");
  // Other subcommands need no role in the database.
  if (!client.may("read", client.namespace))
    return errorReply(`NOPERM this requires the reader role on ${client.namespace}`);
  const count = await client.services.keyspace.countInSlot(client, slot, home ?? slot);
  return count instanceof CacheError ? errorOf(count) : count;
}

export const clusterCommands = clientCommands("cluster", {
  cluster: [-2, "Reports the cluster topology and slot ownership.", { serve: cluster }],
});

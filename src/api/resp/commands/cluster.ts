// The CLUSTER command, which reports the node that serves each slot.

import { emptyBytes } from "../../../base/bytes.js";
import { slotOf } from "../../../model/slot.js";
import { errorReply, type Reply } from "../../../protocol/resp/reply.js";
import { type Args, textOf, upper } from "../../../redis/types/args.js";
import { type Client, clientCommands } from "../client.js";

function cluster(client: Client, args: Args): Reply | Promise<Reply> {
  const { cluster: view } = client.services;
  const name = upper(args[1]);
  if (name === "KEYSLOT" && args.length === 3) return slotOf(args[2] ?? emptyBytes);
  if (client.kind === "proxy") {
    return errorReply(
      "ERR This instance has cluster support disabled; cluster clients use the Redis Cluster port",
    );
  }
  const home = client.services.data.options.slots.homeOf(client.namespace)?.slot;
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
      return 0;
    default:
      return errorReply(
        `ERR unknown subcommand '${textOf(args[1] ?? emptyBytes)}'. Try CLUSTER HELP.`,
      );
  }
}

export const clusterCommands = clientCommands("cluster", {
  cluster: [-2, "Reports the cluster topology and slot ownership.", { serve: cluster }],
});

// Completes cross-slot errors with a command that gives the client a single-slot database. They
// arise in many places and on any node, but only the client's node knows its URL.

import { oneSlotAdvice } from "../../model/redis-rejections.js";
import { isError, type Reply } from "../../protocol/resp/reply.js";
import type { Client } from "./client.js";

/** How these errors end. */
const hint = "use a namespace with one_slot=true";

type AdvisedClient = Pick<Client, "kind" | "localAddress" | "services"> & {
  readonly isOneShot: boolean;
};

export function withCrossSlotAdvice(reply: Reply, client: AdvisedClient, isSecure: boolean): Reply {
  // A Redis Cluster client cannot select another database.
  if (!isError(reply) || client.kind === "cluster" || !reply.text.includes(hint)) return reply;
  const address = client.localAddress.replace(/^(?:0\.0\.0\.0|\[::\]):/, "HOST:");
  const tls = isSecure ? "s" : "";
  const baseUrl = client.isOneShot ? `http${tls}://${address}/db` : `redis${tls}://${address}`;
  const advice = oneSlotAdvice(client.services.databases.freeNumber(), baseUrl);
  return { ...reply, text: reply.text.replace(hint, () => advice) };
}

// The lines of CLIENT LIST and CLIENT INFO.

import type { ConnectedClient } from "../admission/connected-clients.js";
import type { Client, Services } from "./client.js";
import { isVisible } from "./client-visibility.js";
import type { Viewer } from "./peers.js";

/** This node's connections of every protocol that the viewer may see. */
export function visibleClients(
  { clients, otherClients }: Pick<Services, "clients" | "otherClients">,
  viewer: Viewer | undefined,
): (Client | ConnectedClient)[] {
  const redis = [...clients.values()].filter((one) => isVisible(one, viewer));
  return [...redis, ...otherClients.list(viewer?.user)];
}

export function clientLines(services: Services, viewer: Viewer | undefined): string[] {
  return visibleClients(services, viewer).map((client) => {
    const id = client.caller?.tokenId;
    const token = id === undefined ? "" : ` token=${id}`;
    const line = `${clientInfoLine(client)} tot-cmds=${client.requests}${token}`;
    return "protocol" in client ? `${line} protocol=${client.protocol}` : line;
  });
}

function flagsOf({ subscribed, transaction, tracker, waits, isNoTouch }: Client): string {
  const { channel, pattern, shard } = subscribed;
  const flags = [
    channel.size + pattern.size + shard.size > 0 ? "P" : "",
    transaction === undefined ? "" : "x",
    waits.isWaiting ? "b" : "",
    tracker === undefined ? "" : "t",
    tracker?.mode === "bcast" ? "B" : "",
    isNoTouch ? "T" : "",
  ];
  return flags.join("") || "N";
}

/**
 * Formats exactly the fields of Redis 7.4, in its order: some clients reject a CLIENT INFO reply
 * with a field that they do not know. Buffer fields are always 0.
 */
export function clientInfoLine(client: Client | ConnectedClient): string {
  const { id, address, localAddress, since, lastCommand } = client;
  const redis = "protocol" in client ? undefined : client;
  const seconds = Math.floor((Date.now() - since) / 1000);
  const { channel, pattern, shard } = redis?.subscribed ?? {};
  const fields = {
    id,
    addr: address,
    laddr: localAddress,
    fd: id,
    name: redis?.name ?? "",
    age: seconds,
    idle: 0,
    flags: redis === undefined ? "N" : flagsOf(redis),
    db: redis?.database ?? 0,
    sub: channel?.size ?? 0,
    psub: pattern?.size ?? 0,
    ssub: shard?.size ?? 0,
    multi: redis?.transaction?.queued.length ?? -1,
    watch: redis?.watched.length ?? 0,
    qbuf: 0,
    "qbuf-free": 0,
    "argv-mem": 0,
    "multi-mem": 0,
    rbs: 0,
    rbp: 0,
    obl: 0,
    oll: 0,
    omem: 0,
    "tot-mem": 0,
    events: "r",
    cmd: lastCommand || "NULL",
    user: client.caller?.name ?? "default",
    redir: redis?.tracker?.redirect ?? -1,
    resp: redis?.version ?? 2,
    "lib-name": "protocol" in client ? client.agent.replaceAll(" ", "_") : client.library.name,
    "lib-ver": redis?.library.version ?? "",
  };
  return Object.entries(fields)
    .map(([field, value]) => `${field}=${value}`)
    .join(" ");
}

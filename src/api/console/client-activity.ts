// Collects the connections and slow logs of all nodes for the console. Each node filters its own by
// the rules of CLIENT LIST and SLOWLOG.

import { utf8 } from "../../base/bytes.js";
import { getOrCreate } from "../../base/maps.js";
import {
  counter,
  flag,
  list,
  message,
  since,
  struct,
  text,
  type ValueOf,
} from "../../base/schema.js";
import { after } from "../../base/time.js";
import type { NodeDriver } from "../../driver/node.js";
import { remedyFor } from "../../model/redis-rejections.js";
import { displayText } from "../../model/shown-bytes.js";
import { bytesOf } from "../../redis/types/args.js";
import { queryNodes } from "../../service/admin/query-nodes.js";
import type { Client } from "../resp/client.js";
import { visibleClients } from "../resp/client-list.js";
import type { RedisListener } from "../resp/listener.js";
import type { ClientsView, ClientView } from "./view.js";
import type { Viewer } from "./viewer.js";

/** `namespaces` are those that the user may read. */
const request = message(
  struct({ user: text(), namespaces: list(text()), mayOperate: flag, readsAll: flag }),
);
const tokensVersion = 11;
const common = { node: text(), namespace: text(), command: text() };
const client = struct({
  ...common,
  address: text(),
  name: text(),
  user: text(),
  library: text(),
  ageMs: counter(),
  protocol: text(),
  requests: counter(),
  token: since(tokensVersion, text(), ""),
});
const slowCommand = struct({ ...common, client: text(), time: counter(), us: counter() });
const report = struct({ clientCount: counter(), clients: list(client), slow: list(slowCommand) });
const formats = [
  { method: "client-activity", codec: message(report) },
  { method: "client-activity-11", codec: message(report, undefined, tokensVersion) },
] as const;
type Report = ValueOf<typeof report>;

const timeoutMs = 1000;
const clientsPerNodeMax = 500;
const slowCommandsMax = 128;
const nameLengthMax = 200;

export class ClientActivity {
  readonly #node: NodeDriver;
  readonly #redis: Pick<RedisListener, "services" | "rejections">;

  constructor(node: NodeDriver, redis: Pick<RedisListener, "services" | "rejections">) {
    this.#node = node;
    this.#redis = redis;
    for (const { method, codec } of formats) {
      node.calls.serve(method, ({ payload, reply }) => {
        reply(codec.encode(this.#report(request.decode(payload))));
      });
    }
  }

  async view(viewer: Viewer): Promise<ClientsView> {
    const { name: user = "", mayOperate, readsAll, canRead, seesAll, canSee } = viewer;
    const { calls, self, state, options } = this.#node;
    const namespaces = this.#redis.services.databases.namespaces().filter(canRead);
    const access = { user, namespaces, mayOperate, readsAll };
    const reports = [this.#report(access)];
    const others = [...state.nodes.values()]
      .filter((node) => node.id !== self && node.state !== "GONE")
      .map(({ id }) => id);
    const deadline = after(options.ports.clock.now(), timeoutMs);
    const { method, codec } = formats[state.clusterVersion < tokensVersion ? 0 : 1];
    const call = { method, payload: request.encode(access), deadline, decode: codec.decode };
    const counts = this.#redis.rejections(seesAll ? undefined : { has: canSee });
    const silentNodes = await new Promise<readonly string[]>((done) => {
      queryNodes(calls, others, call, { onResponse: (_from, one) => reports.push(one), done });
    });
    const slow = reports.flatMap((one) => one.slow).sort((a, b) => b.time - a.time);
    return {
      clientCount: reports.reduce((sum, one) => sum + one.clientCount, 0),
      clients: groupedClients(reports.flatMap((one) => one.clients)),
      slow: slow.slice(0, slowCommandsMax),
      rejections: Object.entries(await counts).map(([reason, count]) => ({
        reason,
        count,
        remedy: remedyFor(reason, [...state.namespaces.values()]),
      })),
      silentNodes,
    };
  }

  #report(access: ReturnType<typeof request.decode>): Report {
    const { self: node } = this.#node;
    const { services } = this.#redis;
    const visible = visibleClients(services, access.mayOperate ? undefined : access);
    // Slow commands contain keys and values, which the operator role does not allow reading.
    const slow = services.stats.slowLog.filter(
      ({ namespace = "" }) => access.readsAll || access.namespaces.includes(namespace),
    );
    return {
      clientCount: visible.length,
      clients: busiest(visible).map((one) => ({
        node,
        command: one.lastCommand,
        address: one.address,
        user: one.caller?.name ?? "",
        token: one.caller?.tokenId ?? "",
        ageMs: Math.max(0, Date.now() - one.since),
        requests: one.requests,
        ...("protocol" in one
          ? { protocol: one.protocol, namespace: "", name: "", library: one.agent }
          : redisFields(one)),
      })),
      slow: slow.slice(0, slowCommandsMax).map(({ namespace = "", time, us, ...entry }) => ({
        node,
        namespace,
        command: shortText(utf8(entry.args.map(bytesOf).map(shortText).join(" "))),
        client: entry.name.slice(0, nameLengthMax) || entry.address,
        time,
        us,
      })),
    };
  }
}

/** An application has a pool of connections, or one or two to every node. */
function groupedClients(connections: Report["clients"]): ClientView[] {
  type Group = Pick<ClientView, "host" | "name" | "user" | "token" | "library">;
  const groups = new Map<string, Group & { readonly members: Report["clients"][number][] }>();
  for (const one of connections.toSorted((a, b) => b.requests - a.requests)) {
    const { name, user, token, protocol } = one;
    const host = one.address.replace(/:\d+$/, "");
    // gRPC appends its own version to the agent, which the SDK's other connections lack.
    const library = protocol === "grpc" ? one.library.replace(/ grpc-\S+$/, "") : one.library;
    const key = JSON.stringify([host, name, user, token, library, protocol === "redis"]);
    getOrCreate(groups, key, () => ({
      host,
      name,
      user,
      token,
      library,
      members: [],
    })).members.push(one);
  }
  const clients = [...groups.values()].map(({ members, ...group }) => {
    const distinct = (field: "node" | "namespace" | "protocol"): string[] =>
      [...new Set(members.map((one) => one[field]))].filter((one) => one !== "").sort();
    return {
      ...group,
      nodes: distinct("node"),
      namespaces: distinct("namespace"),
      protocols: distinct("protocol"),
      connections: members.length,
      requests: members.reduce((sum, { requests }) => sum + requests, 0),
      ageMs: members.reduce((max, { ageMs }) => Math.max(max, ageMs), 0),
      command: members[0]?.command ?? "",
    };
  });
  return clients.sort((a, b) => b.requests - a.requests);
}

/** Idle pools of one protocol must not hide the clients of another. */
function busiest<One extends { readonly requests: number }>(clients: One[]): One[] {
  if (clients.length <= clientsPerNodeMax) return clients;
  return clients.sort((a, b) => b.requests - a.requests).slice(0, clientsPerNodeMax);
}

function redisFields({ namespace, name, library }: Client) {
  return {
    protocol: "redis",
    namespace,
    name: name.slice(0, nameLengthMax),
    library: `${library.name} ${library.version}`.trim().slice(0, nameLengthMax),
  };
}

function shortText(bytes: Uint8Array): string {
  return displayText(bytes, 200);
}

// Collects the Redis connections and slow logs of all nodes for the console. Each node filters its
// own by the rules of CLIENT LIST and SLOWLOG.

import { utf8 } from "../../base/bytes.js";
import { counter, flag, list, message, struct, text } from "../../base/shape.js";
import { after } from "../../base/time.js";
import type { NodeDriver } from "../../driver/node.js";
import { remedyFor } from "../../model/redis-rejections.js";
import { bytesOf } from "../../redis/types/args.js";
import { queryNodes } from "../../service/admin/query-nodes.js";
import { isVisible } from "../resp/client-visibility.js";
import type { RedisListener } from "../resp/listener.js";
import type { ClientsView } from "./view.js";
import type { Viewer } from "./viewer.js";
import { keyText } from "./views.js";

/** `namespaces` are those that the user may read. */
const request = message(
  struct({ user: text(), namespaces: list(text()), mayOperate: flag, readsAll: flag }),
);
const common = { node: text(), namespace: text(), command: text() };
const client = struct({
  ...common,
  address: text(),
  name: text(),
  user: text(),
  library: text(),
  ageMs: counter(),
});
const slowCommand = struct({ ...common, client: text(), time: counter(), us: counter() });
const report = message(
  struct({ clientCount: counter(), clients: list(client), slow: list(slowCommand) }),
);

const method = "redis-activity";
/** Older nodes do not support the method. */
const versionNeeded = 4;
const timeoutMs = 1000;
const clientsPerNodeMax = 500;
const slowCommandsMax = 128;
const nameLengthMax = 200;

export class RedisActivity {
  readonly #node: NodeDriver;
  readonly #redis: Pick<RedisListener, "services" | "rejections">;

  constructor(node: NodeDriver, redis: Pick<RedisListener, "services" | "rejections">) {
    this.#node = node;
    this.#redis = redis;
    node.calls.serve(method, ({ payload, reply }) => {
      reply(report.encode(this.#report(request.decode(payload))));
    });
  }

  async view({ name: user = "", mayOperate, readsAll, canRead }: Viewer): Promise<ClientsView> {
    const { calls, self, state, options } = this.#node;
    const namespaces = this.#redis.services.databases.namespaces().filter(canRead);
    const access = { user, namespaces, mayOperate, readsAll };
    const reports = [this.#report(access)];
    const others = [...state.nodes.values()]
      .filter((node) => node.id !== self && node.state !== "GONE")
      .map(({ id }) => id);
    const deadline = after(options.ports.clock.now(), timeoutMs);
    const call = {
      method,
      payload: request.encode(access),
      deadline,
      decode: report.decode,
    } as const;
    const counts = this.#redis.rejections();
    const silentNodes = await new Promise<readonly string[]>((done) => {
      if (state.clusterVersion < versionNeeded) done(others);
      else queryNodes(calls, others, call, { onResponse: (_from, one) => reports.push(one), done });
    });
    const slow = reports.flatMap((one) => one.slow).sort((a, b) => b.time - a.time);
    return {
      clientCount: reports.reduce((sum, one) => sum + one.clientCount, 0),
      clients: reports.flatMap((one) => one.clients).sort((a, b) => b.ageMs - a.ageMs),
      slow: slow.slice(0, slowCommandsMax),
      rejections: Object.entries(await counts).map(([reason, count]) => ({
        reason,
        count,
        remedy: remedyFor(reason, [...state.namespaces.values()]),
      })),
      silentNodes,
    };
  }

  #report(access: ReturnType<typeof request.decode>): ReturnType<typeof report.decode> {
    const { self: node } = this.#node;
    const { clients, stats } = this.#redis.services;
    const visible = [...clients.values()].filter(
      (one) => access.mayOperate || isVisible(one, access),
    );
    // Slow commands contain keys and values, which the operator role does not allow reading.
    const slow = stats.slowLog.filter(
      ({ namespace = "" }) => access.readsAll || access.namespaces.includes(namespace),
    );
    return {
      clientCount: visible.length,
      clients: visible.slice(0, clientsPerNodeMax).map((one) => ({
        node,
        namespace: one.namespace,
        command: one.lastCommand,
        address: one.address,
        name: one.name.slice(0, nameLengthMax),
        user: one.caller?.name ?? "",
        library: `${one.library.name} ${one.library.version}`.trim().slice(0, nameLengthMax),
        ageMs: Math.max(0, Date.now() - one.since),
      })),
      slow: slow.slice(0, slowCommandsMax).map(({ namespace = "", time, us, ...entry }) => ({
        node,
        namespace,
        command: keyText(utf8(entry.args.map(bytesOf).map(keyText).join(" "))),
        client: entry.name.slice(0, nameLengthMax) || entry.address,
        time,
        us,
      })),
    };
  }
}

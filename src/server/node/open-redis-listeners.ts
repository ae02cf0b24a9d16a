// Opens the Redis listeners. If a port is in use, often by the Redis server being replaced, the
// node starts without that listener and keeps retrying.

import type { RedisListener } from "../../api/resp/listener.js";
import type { Logger } from "../../ports/logger.js";
import { advertisedListener } from "../config/address.js";
import type { NodeConfig } from "../config/node-config.js";

/** The retry interval, and the number of attempts between warnings. */
const retryMs = 2000;
const triesPerWarning = 1800;

/** Resolves after the first attempt, with a function that stops the retries. */
export async function openRedisListeners(
  listeners: Pick<RedisListener, "listen">,
  { redis, redisProxy }: Pick<NodeConfig, "redis" | "redisProxy">,
  logger: Logger,
): Promise<() => void> {
  const timers = new Map<string, NodeJS.Timeout>();
  let isStopped = false;
  const open = async (kind: "cluster" | "proxy", address: string, tries = 0): Promise<void> => {
    try {
      await listeners.listen(kind, address);
      if (tries > 0) logger.info("Redis listener bound", { kind, address });
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      const isDue = tries % triesPerWarning === 0;
      if (isDue) logger.warn("cannot bind Redis listener; retrying", { kind, address, reason });
      const retry = (): void => void open(kind, address, tries + 1);
      if (!isStopped) timers.set(kind, setTimeout(retry, retryMs).unref());
    }
  };
  if (redis !== "") await open("cluster", redis);
  if (redisProxy !== "") await open("proxy", redisProxy);
  return () => {
    isStopped = true;
    for (const timer of timers.values()) clearTimeout(timer);
  };
}

/** What the admin API reports about the listeners. */
export function redisStatus(
  listeners: Pick<RedisListener, "rejections">,
  { redisProxy, advertise }: NodeConfig,
  isSecure: boolean,
): Pick<RedisListener, "rejections"> & { readonly redisUrl: string } {
  const scheme = isSecure ? "rediss" : "redis";
  return {
    rejections: (visible) => listeners.rejections(visible),
    redisUrl: redisProxy === "" ? "" : `${scheme}://${advertisedListener(redisProxy, advertise)}`,
  };
}

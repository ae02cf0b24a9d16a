// Wires the web console to a running node: traffic history, cluster watch and admin backend.

import type { NodeDriver } from "../../driver/node.js";
import { releaseVersion } from "../../platform/release.js";
import { systemClock } from "../../platform/system-clock.js";
import { ClusterWatch } from "../../service/admin/cluster-watch.js";
import type { RequestMeter } from "../../service/traffic/request-meter.js";
import { TrafficHistory } from "../../service/traffic/traffic-history.js";
import type { AccessGuard } from "../admission/guard.js";
import type { AdminBackend } from "../grpc/admin/admin-handlers.js";
import type { RedisListener } from "../resp/listener.js";
import { ClientActivity } from "./client-activity.js";
import { Console } from "./console.js";
import { KeyBrowser, type KeyBrowserDeps } from "./key-browser.js";
import { NodeConsole } from "./source.js";

export function createConsole(deps: {
  readonly node: NodeDriver;
  readonly backend: AdminBackend;
  readonly items: KeyBrowserDeps;
  readonly redis: Pick<RedisListener, "rejections" | "services">;
  readonly meter: RequestMeter;
  readonly guard: AccessGuard;
  /** Whether the node has TLS. */
  readonly isSecure: boolean;
}): Console {
  const { node, backend, meter, guard, isSecure } = deps;
  const history = new TrafficHistory(node, meter);
  const watch = new ClusterWatch({ ...backend, node, history });
  const keys = new KeyBrowser(deps.items, systemClock);
  const activity = new ClientActivity(node, deps.redis);
  const release = releaseVersion();
  return new Console(
    new NodeConsole({ release, isSecure, clock: systemClock, watch, backend, keys, activity }),
    guard,
  );
}

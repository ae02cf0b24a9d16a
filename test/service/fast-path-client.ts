// The fast path on a single primary, with a lease that the test can expire.

import { viewOf } from "../../src/base/byte-ranges.js";
import { fromUtf8, utf8 } from "../../src/base/bytes.js";
import type { NamespaceConfig } from "../../src/model/namespace-config.js";
import { FastPath, type FastPathRoute } from "../../src/service/fast-path.js";
import { RequestMeter } from "../../src/service/traffic/request-meter.js";
import { primary, state } from "../driver/shard/single-primary.js";

export function fastPathClient() {
  const { driver } = primary();
  const shards = { fastPath: () => driver.fastPath };
  const node = {
    background: { recordRequest: () => undefined },
    now: 10,
    leaseEnd: 1000,
    state,
    clock: { now: () => node.now },
    map: () => ({ mapVersion: 5, shards: [], slotTable: new Uint16Array(16_384) }),
    leasedShards: (now: number, forMs: number) =>
      now + forMs < node.leaseEnd ? shards : undefined,
  };
  const meter = new RequestMeter(() => true);
  const pacer = { isPacing: false };
  const fastPath = new FastPath(node as never, meter.forListener("redis"), pacer);
  const { item, result } = fastPath;
  const routeFor = (namespace: string, value = "") => {
    item.setKeyRange(viewOf(utf8(`k${value}`)), 0, 1);
    Object.assign(item, { valueAt: 1, valueEnd: 1 + value.length });
    return fastPath.routeOf(namespace) as FastPathRoute;
  };
  return {
    node,
    driver,
    fastPath,
    meter,
    pacer,
    get: (namespace = "loose", at = 0) =>
      fastPath.read(routeFor(namespace), at, false) &&
      (result.isHit ? fromUtf8(result.value) : "miss"),
    set: (value: string, namespace = "loose", mayWait = false) =>
      fastPath.write(routeFor(namespace, value), 0, mayWait) !== undefined,
    remove: (namespace = "loose") => {
      const request = { kind: "delete", namespace, key: utf8("k") } as const;
      return fastPath.apply(routeFor(namespace), 0, request) && fastPath.applied.existed;
    },
    configure: (config: Partial<NamespaceConfig>) => {
      const namespaces = [...state.namespaces].map(
        ([name, one]) => [name, { ...one, config: { ...one.config, ...config } }] as const,
      );
      node.state = { ...state, namespaces: new Map(namespaces) };
    },
  };
}

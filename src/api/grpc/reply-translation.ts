// Converts data plane replies to CacheService response messages.

import { cache } from "../../gen/messages.js";
import type {
  DataReply,
  DeleteReply,
  GetReply,
  IncrementReply,
  SetReply,
  TouchReply,
} from "../../model/data-request.js";
import { coordinationResult } from "./coordination-translation.js";
import { fillResponse, leaseMessage } from "./load-translation.js";

const { v1 } = cache;

/** @param region the region of the responding node */
export function getResponse(reply: GetReply, region: string): cache.v1.GetResponse.$Properties {
  const { Role } = v1.ServedBy;
  const { node, role, lagMs } = reply.servedBy;
  return {
    status: v1.GetResponse.Status[reply.status],
    value: reply.value,
    version: reply.version,
    ttlMs: reply.ttlMs === undefined ? null : Math.ceil(reply.ttlMs),
    ageMs: Math.max(0, Math.floor(reply.ageMs)),
    loadStamp: reply.loadStamp,
    nearTtlMs: reply.near?.ttlMs ?? null,
    tags: reply.near === undefined ? null : [...reply.near.tags],
    position: reply.position ?? 0,
    lease: reply.lease === undefined ? null : leaseMessage(reply.lease),
    originBusy: reply.originBusy ?? false,
    servedBy: {
      node,
      role: role === "primary" ? Role.PRIMARY : Role.BACKUP,
      region,
      lagMs: Math.max(0, Math.ceil(lagMs)),
    },
    mapVersion: reply.fence.mapVersion,
    fence: reply.fence,
  };
}

export function setResponse(reply: SetReply): cache.v1.SetResponse.$Properties {
  const { version, achieved } = reply;
  const status = v1.SetResponse.Status[reply.status];
  return { status, version, achieved, mapVersion: reply.fence.mapVersion, fence: reply.fence };
}

export function deleteResponse(reply: DeleteReply): cache.v1.DeleteResponse.$Properties {
  return {
    existed: reply.existed,
    achieved: reply.achieved,
    mapVersion: reply.fence.mapVersion,
    fence: reply.fence,
  };
}

export function touchResponse(reply: TouchReply): cache.v1.TouchResponse.$Properties {
  return {
    status: v1.TouchResponse.Status[reply.status],
    ttlMs: reply.ttlMs === undefined ? null : Math.ceil(reply.ttlMs),
    achieved: reply.achieved,
    mapVersion: reply.fence.mapVersion,
    fence: reply.fence,
  };
}

export function incrementResponse(reply: IncrementReply): cache.v1.IncrementResponse.$Properties {
  return {
    value: reply.value,
    version: reply.version,
    ttlMs: reply.ttlMs === undefined ? null : Math.ceil(reply.ttlMs),
    achieved: reply.achieved,
    mapVersion: reply.fence.mapVersion,
    fence: reply.fence,
  };
}

/** @param acceptsHints whether the caller understands hints about hot keys */
export function batchResult(
  reply: DataReply,
  region: string,
  acceptsHints = false,
): cache.v1.BatchResult.$Shape {
  switch (reply.kind) {
    case "get": {
      const get = getResponse(reply, region);
      if (acceptsHints && reply.hot) [get.hot, get.hotMs] = [reply.hot.keep, reply.hot.ms];
      return { result: "get", get };
    }
    case "set":
      return { result: "set", set: setResponse(reply) };
    case "fill":
      return { result: "fill", fill: fillResponse(reply) };
    case "delete":
      return { result: "delete", delete: deleteResponse(reply) };
    case "touch":
      return { result: "touch", touch: touchResponse(reply) };
    case "increment":
      return { result: "increment", increment: incrementResponse(reply) };
    case "step":
      return coordinationResult(reply);
    case "invalidate":
    case "scan":
    case "behind":
    case "refused":
      throw new TypeError(`unexpected ${reply.kind} response in a batch`);
  }
}

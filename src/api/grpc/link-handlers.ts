// gRPC handlers for the status and heartbeats of links, which forward invalidations between the
// clusters of different regions.

import type { UntypedServiceImplementation } from "@grpc/grpc-js";
import { after, earlier } from "../../base/time.js";
import type { cache } from "../../gen/messages.js";
import { assertValid, countProblem } from "../../model/argument-check.js";
import { CacheError } from "../../model/cache-error.js";
import { linkNamePattern } from "../../model/cluster-settings.js";
import { limits } from "../../model/limits.js";
import { followedMessage, type Heartbeat } from "../../model/links.js";
import type { IncomingLinks } from "../../service/link/incoming-links.js";
import type { LinkProgress } from "../../service/link/link-progress.js";
import { namespaceName, requestError } from "./request-fields.js";
import { type CallContext, unary } from "./unary.js";

/** Milliseconds after which the status of links omits an unresponsive node. */
const linkStatusMs = 1000;

export function linkHandlers(
  context: CallContext,
  outgoing: LinkProgress,
  incomingLinks: IncomingLinks,
): UntypedServiceImplementation {
  const { clock, guard } = context;
  return {
    listLinks: unary<unknown, cache.v1.ListLinksResponse.$Properties>(
      context,
      (_request, deadline, reply, caller) => {
        const visible = guard.view(caller, "see");
        outgoing.clusterStatus(earlier(deadline, after(clock.now(), linkStatusMs)), (all) => {
          const incoming = incomingLinks.list().map((link) => {
            const ages = Object.entries(link.caughtUpMs).filter(
              ([name]) => visible?.has(name) ?? true,
            );
            return { ...link, connected: link.isConnected, caughtUpMs: Object.fromEntries(ages) };
          });
          reply.ok({
            incoming,
            links: all.map((link) => ({ ...link, connected: link.isConnected })),
          });
        });
      },
    ),
    linkHeartbeat: unary<cache.v1.LinkHeartbeatRequest, cache.v1.LinkHeartbeatResponse.$Properties>(
      context,
      (request, deadline, reply, caller) => {
        const has = (name?: string): boolean => guard.allows(caller, "invalidate", name);
        const writable = has() ? undefined : { has };
        if (!incomingLinks.isAuthorized(writable)) {
          const text = "a link needs the role invalidator or writer in its target";
          throw new CacheError("PERMISSION_DENIED", text);
        }
        const beat = parseHeartbeat(request);
        incomingLinks.heartbeat(beat, { by: caller.name, writable, deadline }, (result) => {
          if (result instanceof CacheError) reply.fail(result);
          else
            reply.ok({
              clocks: result.clocks,
              missed: [...result.missed],
              followed: followedMessage(result.followed),
            });
        });
      },
    ),
  };
}

/** @throws {CacheError} INVALID_ARGUMENT if the name is invalid */
export function linkName(name: string): string {
  if (linkNamePattern.test(name)) return name;
  const quoted = JSON.stringify(name.slice(0, 60));
  throw requestError(`invalid link name ${quoted}; use up to 40 of a-z 0-9 . _ -`);
}

function parseHeartbeat(request: cache.v1.LinkHeartbeatRequest): Heartbeat {
  const { clusterId, name, address, replaces, clocks, caughtUpAfterMs, rejected, flushed } =
    request;
  if (!/^[0-9a-f]{8,64}$/.test(clusterId))
    throw requestError("cluster_id is not the id of a cluster");
  if (name !== "") linkName(name);
  if (!/^\P{C}{0,300}$/u.test(address)) throw requestError("address must be host:port");
  const times = Object.values(clocks);
  assertValid(countProblem("clocks", times.length, limits.nodesMax));
  assertValid(countProblem("rejected", rejected.length, limits.namespacesMax));
  if (![caughtUpAfterMs, ...times].every((ms) => Math.abs(ms) <= Number.MAX_SAFE_INTEGER)) {
    throw requestError("clocks and caught_up_after_ms must be times in milliseconds");
  }
  const names = request.forwarded ? (request.forwarded.names ?? []) : undefined;
  assertValid(countProblem("forwarded", names?.length ?? 0, limits.namespacesMax));
  const forwarded = names?.map((one) => namespaceName(one));
  const source = { clusterId, name, address, replaces, forwarded };
  return { clocks, caughtUpAfterMs, rejected, flushed, ...source };
}

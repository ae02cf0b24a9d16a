// CLIENT TRACKING, CACHING and TRACKINGINFO: the commands that configure client-side caching. The
// invalidations themselves are in ../push/tracking.ts.

import { emptyBytes } from "../../../base/bytes.js";
import { errorReply, ok, type Reply } from "../../../protocol/resp/reply.js";
import {
  type Args,
  CommandError,
  integerOf,
  syntaxError,
  textOf,
  upper,
} from "../../../redis/types/args.js";
import type { Client } from "../client.js";
import { mayControl } from "../client-visibility.js";
import { OwnChanges } from "../push/own-changes.js";
import { invalidation, type Tracker, type TrackingMode } from "../push/tracking.js";
import { invalidationChannel } from "../reply-queue.js";

const none = emptyBytes;

type TrackingOptions = Pick<Tracker, "mode" | "prefixes" | "redirect" | "isNoLoop">;

/** @throws {CommandError} when the options are malformed or conflict */
function parseOptions(client: Client, args: Args): TrackingOptions {
  const flags = new Set<string>();
  const prefixes: string[] = [];
  let redirect = 0;
  for (let at = 3; at < args.length; at++) {
    const option = upper(args[at]);
    if (["BCAST", "OPTIN", "OPTOUT", "NOLOOP"].includes(option)) flags.add(option);
    else if (option === "PREFIX" && at + 1 < args.length) {
      prefixes.push(textOf(args[++at] ?? none));
    } else if (option === "REDIRECT" && at + 1 < args.length) {
      redirect = integerOf(args[++at]);
      const recipient = client.services.clients.get(redirect);
      if (recipient === undefined || !mayControl(client, recipient)) {
        throw new CommandError("ERR The client ID you want redirect to does not exist");
      }
    } else throw new CommandError(syntaxError);
  }
  if (upper(args[2]) === "ON") {
    const [isBcast, optsIn] = [flags.has("BCAST"), flags.has("OPTIN")];
    if (prefixes.length > 0 && !isBcast) {
      throw new CommandError("ERR PREFIX option requires BCAST mode to be enabled");
    }
    if (isBcast && (optsIn || flags.has("OPTOUT"))) {
      throw new CommandError("ERR OPTIN and OPTOUT are not compatible with BCAST");
    }
    if (optsIn && flags.has("OPTOUT")) {
      throw new CommandError("ERR You can't specify both OPTIN mode and OPTOUT mode");
    }
  }
  const modes: TrackingMode[] = ["bcast", "optin", "optout"];
  const mode = modes.find((one) => flags.has(one.toUpperCase())) ?? "default";
  return { mode, prefixes, redirect, isNoLoop: flags.has("NOLOOP") };
}

/** @throws {CommandError} when a client with tracking enabled cannot change to this mode */
function checkModeChange(from: TrackingMode, to: TrackingMode): void {
  const isBcast = (from === "bcast") !== (to === "bcast");
  const isOpposite = from !== to && from.startsWith("opt") && to.startsWith("opt");
  if (!isBcast && !isOpposite) return;
  const what = isBcast ? "BCAST mode on/off" : "OPTIN/OPTOUT mode";
  const condition = "before disabling tracking for this client, and then re-enabling it";
  throw new CommandError(`ERR You can't switch ${what} ${condition} with a different mode.`);
}

/** The prefixes that overlap another. Once sorted, a prefix is followed by all that extend it. */
function overlapping(prefixes: readonly string[]): Set<string> {
  const found = new Set<string>();
  let shortest: string | undefined;
  for (const one of prefixes.toSorted()) {
    if (shortest !== undefined && one.startsWith(shortest)) found.add(shortest).add(one);
    else shortest = one;
  }
  return found;
}

/** @throws {CommandError} when prefixes overlap, which would notify the client twice */
function requireDisjoint(existing: readonly string[], added: readonly string[]): void {
  const overlap = (a: string, b: string) => a.startsWith(b) || b.startsWith(a);
  const fail = (one: string, kind: string, other: string): never => {
    const rule = "Prefixes for a single client must not overlap.";
    throw new CommandError(`ERR Prefix '${one}' overlaps with ${kind} prefix '${other}'. ${rule}`);
  };
  const suspects = overlapping([...existing, ...added]);
  for (const [at, one] of added.entries()) {
    if (!suspects.has(one)) continue;
    const old = existing.find((other) => overlap(one, other));
    if (old !== undefined) fail(one, "an existing", old);
    const other = added.slice(at + 1).find((next) => overlap(one, next));
    if (other !== undefined) fail(one, "another provided", other);
  }
}

export function setTracking(client: Client, args: Args): Reply | Promise<Reply> {
  const { tracking } = client.services;
  const state = upper(args[2]);
  const options = parseOptions(client, args);
  if (state !== "ON" && state !== "OFF") return errorReply(syntaxError);
  const { tracker } = client;
  if (state === "OFF") {
    if (tracker !== undefined) tracking.end(tracker);
    client.tracker = undefined;
    return ok;
  }
  if (tracker === undefined) {
    requireDisjoint([], options.prefixes);
    return enableTracking(client, { ...options, prefixes: options.prefixes.toSorted() });
  }
  checkModeChange(tracker.mode, options.mode);
  requireDisjoint(tracker.prefixes, options.prefixes);
  // Without prefixes, the client tracks every key.
  const isAll = tracker.mode === "bcast" && tracker.prefixes.length * options.prefixes.length === 0;
  const prefixes = isAll ? [] : [...tracker.prefixes, ...options.prefixes].sort();
  Object.assign(tracker, { ...options, prefixes });
  return ok;
}

async function enableTracking(client: Client, options: TrackingOptions): Promise<Reply> {
  const { tracking, clients } = client.services;
  // A transaction continues after its client has disconnected, and nothing would end the tracker.
  if (!clients.has(client.id)) return ok;
  let isBroken = false;
  const tracker: Tracker = {
    ...options,
    // As in Redis, a client is notified of keys in all databases that it may follow.
    tracksNamespace: (namespace) =>
      client.may("follow", namespace) && (!client.isImporter || namespace === client.namespace),
    ownWrites: new OwnChanges(),
    changed: [],
    caching: undefined,
    cachesReads: options.mode !== "optin",
    invalidate: (changed) => {
      const { redirect } = tracker;
      const recipient = redirect === 0 ? client : clients.get(redirect);
      // If their users now differ, send a full invalidation, which reveals no keys.
      const keys = recipient !== undefined && mayControl(client, recipient) ? changed : null;
      if (recipient === undefined) {
        // RESP2 has no message for this.
        if (!isBroken && client.version === 3) {
          client.push({ kind: "push", items: ["tracking-redir-broken", redirect] });
          isBroken = true;
        }
      } else if (recipient.version === 3) recipient.push(invalidation(keys), "invalidation");
      else if (recipient.subscribed.channel.has(invalidationChannel)) {
        recipient.push(["message", invalidationChannel, keys], "invalidation");
      }
    },
  };
  client.tracker = tracker;
  await tracking.begin(tracker);
  return ok;
}

export function setCaching({ tracker }: Client, choice: string): Reply {
  const mode = tracker?.mode;
  if (tracker === undefined || (mode !== "optin" && mode !== "optout")) {
    const needed = "in tracking mode with OPTIN or OPTOUT mode enabled";
    return errorReply(`ERR CLIENT CACHING can be called only when the client is ${needed}`);
  }
  if (choice !== "YES" && choice !== "NO") return errorReply(syntaxError);
  const needed = choice === "YES" ? "optin" : "optout";
  if (mode !== needed) {
    const rule = `is only valid when tracking is enabled in ${needed.toUpperCase()} mode.`;
    return errorReply(`ERR CLIENT CACHING ${choice} ${rule}`);
  }
  tracker.caching = choice === "YES";
  return ok;
}

export function trackingInfo({ tracker, services }: Client): Reply {
  const flags = [tracker === undefined ? "off" : "on"];
  if (tracker !== undefined) {
    const { mode, caching: choice, isNoLoop, redirect } = tracker;
    if (mode !== "default") flags.push(mode);
    if (choice !== undefined) flags.push(choice ? "caching-yes" : "caching-no");
    if (isNoLoop) flags.push("noloop");
    if (redirect !== 0 && !services.clients.has(redirect)) flags.push("broken_redirect");
  }
  const tracksAll = tracker?.mode === "bcast" && tracker.prefixes.length === 0;
  const entries: [Reply, Reply][] = [
    ["flags", { kind: "set", items: flags }],
    ["redirect", tracker?.redirect ?? -1],
    ["prefixes", tracksAll ? [""] : (tracker?.prefixes ?? [])],
  ];
  return { kind: "map", entries };
}

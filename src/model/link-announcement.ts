// A client that has failed over announces itself with a local invalidation (PROTOCOL §20). Its
// entry in the link log carries the time, so that a later worker can tell whether it still matters.

import { byteText, utf8 } from "../base/bytes.js";
import type { LinkInvalidation } from "./data-record.js";
import { type ShardTime, shardTime } from "./ids.js";
import { announcementKey } from "./links.js";

export type LinkAnnouncement = { readonly namespace: string; readonly time: ShardTime };

/** Without a worker, announcements are logged only this often, or they would displace others. */
export const unreadAnnouncementMs = 10_000;

export function isAnnouncement({ cause, keys }: LinkInvalidation): boolean {
  const [key] = keys;
  if (cause !== "local" || key?.length !== announcementKey.length) return false;
  return keys.length === 1 && byteText(key) === announcementKey;
}

/** The time is the entry's only tag, which is never invalidated. */
export function announcementEntry({ namespace, time }: LinkAnnouncement): LinkInvalidation {
  const keys = [utf8(announcementKey)];
  return { name: namespace, soft: false, keys, tags: [String(time)], cause: "local" };
}

export function announcementOf(entry: LinkInvalidation): LinkAnnouncement | undefined {
  if (!isAnnouncement(entry)) return undefined;
  return { namespace: entry.name, time: shardTime(Number(entry.tags[0] ?? 0)) };
}

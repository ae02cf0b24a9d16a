// The commands that add and remove links, which forward invalidations between the clusters of
// different regions (PROTOCOL §20). They address individual links, so concurrent workers and
// operators cannot undo each other's changes.

import { introducedIn } from "../../../model/feature-versions.js";
import { incomingLinkName, linksMax } from "../../../model/links.js";
import { linksOf, type Settings } from "../../../model/settings.js";
import type { Draft } from "../state/draft.js";
import type { AddLinks, CommandResult, PutIncomingLink, RemoveLink } from "./command.js";
import { done, refused } from "./outcome.js";

const tooManyLinks = `a cluster has at most ${linksMax} links in each direction; remove one first`;

export function applyAddLinks(draft: Draft, { names }: AddLinks): CommandResult {
  const all = [...new Set([...linksOf(draft.settings), ...names])].sort();
  if (all.length > linksMax) return refused(draft, "INVALID_ARGUMENT", tooManyLinks);
  draft.changeSettings({ ...draft.settings, ...withLinks(draft, all.join()) });
  draft.record({ kind: "settings", reason: `link to ${names.join(", ")} added` });
  return done(draft);
}

export function applyRemoveLink(draft: Draft, { name }: RemoveLink): CommandResult {
  const { settings } = draft;
  const links = linksOf(settings)
    .filter((one) => one !== name)
    .join();
  const incomingLinks = settings.incomingLinks.filter((one) => incomingLinkName(one) !== name);
  if (links === settings.links && incomingLinks.length === settings.incomingLinks.length) {
    return refused(draft, "NOT_FOUND", `link "${name}" does not exist; see cachectl link status`);
  }
  draft.changeSettings({ ...settings, ...withLinks(draft, links), incomingLinks });
  draft.record({ kind: "settings", reason: `link ${name} removed` });
  return done(draft);
}

export function applyPutIncomingLink(
  draft: Draft,
  { link, replaces }: PutIncomingLink,
): CommandResult {
  const others = draft.settings.incomingLinks.filter(({ clusterId }) => {
    return clusterId !== link.clusterId && !replaces.includes(clusterId);
  });
  if (others.length >= linksMax) return refused(draft, "INVALID_ARGUMENT", tooManyLinks);
  const isKnown = draft.settings.incomingLinks.some((one) => one.clusterId === link.clusterId);
  const change = isKnown && link.forwarded !== undefined ? "updated" : "registered";
  draft.changeSettings({ ...draft.settings, incomingLinks: [...others, link] });
  draft.record({ kind: "settings", reason: `link from ${incomingLinkName(link)} ${change}` });
  return done(draft);
}

/** The settings that change when these become the outgoing links. */
export function withLinks(
  { settings, clusterVersion }: Draft,
  links: string,
): Pick<Settings, "links" | "removedLinks"> {
  if (clusterVersion < introducedIn.linkState) return { links, removedLinks: [] };
  const retained = linksOf({ links });
  const known = [...settings.removedLinks, ...linksOf(settings)];
  return { links, removedLinks: known.filter((name) => !retained.includes(name)).slice(-linksMax) };
}

/**
 * The links after a policy that declares these; undefined means unchanged. A policy undoes neither
 * a worker's registration nor an operator's removal.
 */
export function linksAfterPolicy(settings: Settings, links = ""): string | undefined {
  const current = linksOf(settings);
  const known = [...current, ...settings.removedLinks];
  const added = linksOf({ links }).filter((name) => !known.includes(name));
  return added.length === 0 ? undefined : [...current, ...added].sort().join();
}

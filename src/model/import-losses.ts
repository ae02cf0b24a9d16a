// Describes the data that the cluster loses during a live migration from Redis (PROTOCOL §19).
// After the cutover, the source server may then have the only copy, so the importer must not mirror
// those slots.

import type { ImportPhase } from "./namespace-config.js";
import type { Range } from "./slot-ranges.js";

export function isImporting(phase: ImportPhase): boolean {
  return phase !== "none" && phase !== "finished";
}

/** Whether the cluster is authoritative, and its changes are copied to the source server. */
export function isMirrored(phase: ImportPhase): boolean {
  return phase === "switched" || phase === "returning";
}

const listedMax = 6;

export function slotsText(slots: readonly Range[]): string {
  const listed = slots.slice(0, listedMax).map(({ lo, hi }) => (lo === hi ? lo : `${lo}–${hi}`));
  return `slots ${listed.join(", ")}${slots.length > listedMax ? ", …" : ""}`;
}

export function importLossProblem(namespace: string, slots: readonly Range[]): string {
  const back = `cachectl import back -n ${namespace}`;
  return (
    `namespace ${namespace} has lost data in ${slotsText(slots)} since its cutover, so these are ` +
    `no longer copied to the source server: \`${back} --force\` keeps the source's data there, ` +
    `which may be outdated, and \`${back} --accept-loss\` replaces it with Holdfast's`
  );
}

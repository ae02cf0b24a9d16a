// Assigns the console's colours: one per node in a small cluster, otherwise one per zone or region.

import type { NodeView } from "../api/console/view.js";

/** The number of colours defined in app.css. */
const coloursMax = 8;

/** Returns a node's colour index, or undefined for an unknown node. */
export type ColourOf = (node: string | null) => number | undefined;

const attributes: readonly ((node: NodeView) => string)[] = [
  ({ id }) => id,
  ({ region, zone }) => `${region}/${zone}`,
  ({ region }) => region,
];

export function coloursOf(nodes: readonly NodeView[]): ColourOf {
  const groupOf = attributes.find((attribute) => new Set(nodes.map(attribute)).size <= coloursMax);
  const groups = [...new Set(nodes.map((node) => groupOf?.(node) ?? ""))];
  const colours = new Map(nodes.map((node) => [node.id, groups.indexOf(groupOf?.(node) ?? "")]));
  return (node) => (node === null ? undefined : colours.get(node));
}

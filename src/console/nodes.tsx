// The console's node list, grouped by region and zone, with each node's primaries, backups and
// memory usage.

import type { NodeView, ShardView } from "../api/console/view.js";
import type { ColourOf } from "./colours.js";
import { bytesText, plural } from "./format.js";

/** A node, or all nodes of a zone. */
export type NodeSelection = { readonly name: string; readonly nodes: readonly string[] };

type NodesProps = {
  readonly nodes: readonly NodeView[];
  readonly shards: readonly ShardView[];
  readonly colourOf: ColourOf;
  readonly chosen: NodeSelection | undefined;
  readonly onChoose: (choice: NodeSelection | undefined) => void;
  /** Undefined if the user lacks permission. */
  readonly onDrain: ((node: NodeView) => void) | undefined;
};

type Load = { primaries: number; backups: number };

function loadsOf(shards: readonly ShardView[]): ReadonlyMap<string, Load> {
  const loads = new Map<string, Load>();
  const add = (node: string | null, count: keyof Load): void => {
    if (node === null) return;
    const load = loads.get(node) ?? { primaries: 0, backups: 0 };
    load[count]++;
    loads.set(node, load);
  };
  for (const { primary, copies, joining } of shards) {
    add(primary, "primaries");
    for (const one of [...copies, ...joining]) add(one, "backups");
  }
  return loads;
}

/** A one-word label for the leader or an abnormal state; empty otherwise. */
function badgeOf({ answers, state, leads }: NodeView): string {
  if (!answers) return "unreachable";
  if (state === "FENCED") return "fenced";
  if (state === "DRAINING") return "draining";
  return leads ? "leader" : "";
}

export function Nodes({ nodes, shards, colourOf, chosen, onChoose, onDrain }: NodesProps) {
  const loads = loadsOf(shards);
  const locationOf = ({ region, zone }: NodeView): string =>
    [region, zone].filter((part) => part !== "").join(" / ");
  const byLocation = [...Map.groupBy(nodes, locationOf)].sort(([a], [b]) => a.localeCompare(b));
  // Headings help only if some nodes share a location.
  const groups = byLocation.length === nodes.length ? [["", nodes] as const] : byLocation;
  const current = nodes.find(({ id }) => id === chosen?.name);
  const toggle = (name: string, members: readonly NodeView[]): void => {
    onChoose(chosen?.name === name ? undefined : { name, nodes: members.map(({ id }) => id) });
  };
  return (
    <div class={nodes.length > 12 ? "nodes many" : "nodes"}>
      {groups.map(([group, members]) => (
        <section key={group} aria-label={group || "Nodes"}>
          {group !== "" && (
            <h3>
              <button
                type="button"
                aria-pressed={chosen?.name === group}
                onClick={() => toggle(group, members)}
              >
                {group}
              </button>{" "}
              <small>{plural(members.length, "node")}</small>
            </h3>
          )}
          <ul>
            {members.map((node) => (
              <li key={node.id}>
                <NodeTile
                  node={node}
                  load={loads.get(node.id) ?? { primaries: 0, backups: 0 }}
                  colour={colourOf(node.id)}
                  isChosen={chosen?.name === node.id}
                  onChoose={() => toggle(node.id, [node])}
                />
              </li>
            ))}
          </ul>
        </section>
      ))}
      {current && <NodeDetail node={current} onDrain={onDrain} />}
    </div>
  );
}

function NodeTile({
  node,
  load: { primaries, backups },
  colour,
  isChosen,
  onChoose,
}: {
  readonly node: NodeView;
  readonly load: Load;
  readonly colour: number | undefined;
  readonly isChosen: boolean;
  readonly onChoose: () => void;
}) {
  const { id, usedBytes, memoryBytes, answers } = node;
  const badge = badgeOf(node);
  const share = usedBytes === null ? 0 : usedBytes / memoryBytes;
  return (
    <button
      type="button"
      class={`node ${answers ? "" : "silent"}`}
      aria-pressed={isChosen}
      onClick={onChoose}
    >
      <span class="name">
        <i class={`dot c${colour ?? "x"}`} />
        {id}
        {badge !== "" && <em class={badge}>{badge}</em>}
      </span>
      <span class="load">
        <b>{primaries}</b> primary, <b>{backups}</b> backup
      </span>
      <span
        class="bar"
        title={usedBytes === null ? "" : `${bytesText(usedBytes)} of ${bytesText(memoryBytes)}`}
      >
        <i class={share > 0.9 ? "full" : ""} style={{ width: `${Math.min(100, 100 * share)}%` }} />
      </span>
    </button>
  );
}

function NodeDetail({ node, onDrain }: { node: NodeView } & Pick<NodesProps, "onDrain">) {
  const { id, url, usedBytes, memoryBytes, state, region, zone } = node;
  const location = [region && `region ${region}`, zone && `zone ${zone}`].filter(
    (part) => part !== "",
  );
  return (
    <div class="detail" role="status">
      <span>
        <b>{id}</b> uses {usedBytes === null ? "an unknown amount" : bytesText(usedBytes)} of{" "}
        {bytesText(memoryBytes)} of memory · {[...location, ""].join(" · ")}
        {url && <a href={url}>open console</a>}
      </span>
      {onDrain && (
        <button type="button" onClick={() => onDrain(node)}>
          {state === "DRAINING" ? "Reactivate…" : "Drain…"}
        </button>
      )}
    </div>
  );
}

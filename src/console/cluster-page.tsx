// The console's Cluster page: traffic totals, the shard ring, nodes and recent events.

import { useMemo, useState } from "preact/hooks";
import type { EventView, NodeView, OperationView, ShardView } from "../api/console/view.js";
import { EventList, Operations } from "./activity-page.js";
import { Chart } from "./chart.js";
import { coloursOf } from "./colours.js";
import type { ConfirmPrompt } from "./confirm.js";
import { bytesText, countText, latencyText, percentText } from "./format.js";
import { type NodeSelection, Nodes } from "./nodes.js";
import { Ring, ShardDetail } from "./ring.js";
import type { Series } from "./traffic-log.js";

type ClusterPageProps = {
  readonly nodes: readonly NodeView[];
  readonly shards: readonly ShardView[];
  readonly traffic: Series;
  /** The sum of `max_bytes`. Like the used bytes in `traffic`, it does not count replication. */
  readonly capacity: number;
  readonly operations: readonly OperationView[];
  readonly events: readonly EventView[] | null;
  readonly mayOperate: boolean;
  readonly onConfirm: (prompt: ConfirmPrompt) => void;
};

export function ClusterPage(props: ClusterPageProps) {
  const { nodes, shards, traffic, operations, events, mayOperate, onConfirm } = props;
  const [chosen, setChosen] = useState<NodeSelection>();
  const [hovered, setHovered] = useState<number>();
  const [typed, setTyped] = useState("0");
  const selected = /^\d+$/.test(typed) ? shards[Number(typed)] : undefined;
  const layout = nodes.map(({ id, region, zone }) => `${id} ${region} ${zone}`).join();
  // Node statistics change every second, but colours depend only on names and locations.
  // biome-ignore lint/correctness/useExhaustiveDependencies: `layout` is derived from the nodes
  const colourOf = useMemo(() => coloursOf(nodes), [layout]);
  const silent = new Set(nodes.flatMap(({ id, answers }) => (answers ? [] : [id])));
  const activity = (
    <>
      {operations.length > 0 && <Operations operations={operations} />}
      {events !== null && (
        <section class="card" aria-labelledby="latest">
          <h2 id="latest">
            Latest events <a href="#activity">all</a>
          </h2>
          <EventList events={events.slice(-6)} />
        </section>
      )}
    </>
  );
  // The events are placed in the shorter column.
  const isLarge = nodes.length > 12;
  return (
    <>
      <Totals capacity={props.capacity} traffic={traffic} />
      <div class="halves">
        <div class="column">
          <section class="card" aria-labelledby="shards">
            <h2 id="shards">Shards</h2>
            <Ring
              {...{ shards, colourOf, chosen, hovered, selected }}
              onHover={setHovered}
              onSelect={(one) => setTyped(String(one))}
            />
            <p class="legend">Outer ring: primaries. Inner rings: backups.</p>
            <ShardDetail
              {...{ selected, typed, silent, count: shards.length, onInput: setTyped }}
              onFailOver={mayOperate ? (one, to) => onConfirm(failOver(one, to)) : undefined}
            />
          </section>
          {isLarge && activity}
        </div>
        <div class="column">
          <section class="card" aria-labelledby="nodes">
            <h2 id="nodes">Nodes</h2>
            <Nodes
              {...{ nodes, shards, colourOf, chosen, onChoose: setChosen }}
              onDrain={mayOperate ? (one) => onConfirm(drain(one)) : undefined}
            />
          </section>
          {!isLarge && activity}
        </div>
      </div>
    </>
  );
}

function Totals({ capacity, traffic }: Pick<ClusterPageProps, "capacity" | "traffic">) {
  const { rate, p50, p99, hitRatio, bytes, stepMs } = traffic;
  return (
    <section class="card charts" aria-label="All requests">
      <Chart
        title="Requests per second"
        values={rate}
        text={(one) => countText(one ?? 0)}
        {...{ stepMs }}
      />
      <Chart
        title="p99 latency"
        values={p99}
        secondary={{ name: "p50", values: p50 }}
        text={latencyText}
        {...{ stepMs }}
      />
      <Chart
        title="Hit ratio"
        values={hitRatio}
        max={1 / 1.08}
        text={percentText}
        {...{ stepMs }}
      />
      <Chart
        title={`Memory used, of ${bytesText(capacity)}`}
        note="without backups"
        values={bytes}
        text={(one) => bytesText(one ?? 0)}
        {...{ stepMs }}
      />
    </section>
  );
}

function failOver({ id, primary }: ShardView, to: string): ConfirmPrompt {
  return {
    title: `Fail over shard ${id}?`,
    text: `${to} replaces ${primary ?? "the missing node"} as primary. Requests pause briefly; no data is lost.`,
    verb: "Fail over",
    action: { kind: "fail-over", shard: id, to },
  };
}

function drain({ id, state }: NodeView): ConfirmPrompt {
  if (state === "DRAINING") {
    const text = `Shards will be rebalanced onto ${id}.`;
    return {
      title: `Reactivate ${id}?`,
      text,
      verb: "Reactivate",
      action: { kind: "undrain", node: id },
    };
  }
  const text = `All its replicas move to other nodes without downtime. ${id} can then be stopped. You can reactivate it at any time.`;
  return { title: `Drain ${id}?`, text, verb: "Drain", action: { kind: "drain", node: id } };
}

// The console's Traffic page: request rate, latency, hit ratio and memory of each namespace.

import { useState } from "preact/hooks";
import type { NamespaceView } from "../api/console/view.js";
import { Chart } from "./chart.js";
import { bytesText, countText, latencyText, percentText, plural } from "./format.js";
import { latest, type Series, type TrafficLog } from "./traffic-log.js";

/** The maximum cards shown. Other namespaces can be found with the name filter. */
const cardsMax = 12;

export function TrafficPage({
  namespaces,
  traffic,
  onPolicy,
}: {
  readonly namespaces: readonly NamespaceView[];
  readonly traffic: TrafficLog;
  readonly onPolicy: (namespace: string) => void;
}) {
  const [filter, setFilter] = useState("");
  const matching = namespaces
    .filter(({ name }) => name.includes(filter))
    .map((namespace) => ({ namespace, series: traffic.of(namespace.name) }))
    .sort((a, b) => (latest(b.series.rate) ?? 0) - (latest(a.series.rate) ?? 0));
  const hidden = matching.length - cardsMax;
  return (
    <>
      {namespaces.length > 3 && (
        <input
          class="search"
          type="search"
          placeholder={`Search ${namespaces.length} namespaces`}
          aria-label="Find a namespace"
          value={filter}
          onInput={(event) => setFilter(event.currentTarget.value)}
        />
      )}
      {matching.slice(0, cardsMax).map(({ namespace, series }) => (
        <NamespaceCard key={namespace.name} {...{ namespace, series, onPolicy }} />
      ))}
      {hidden > 0 && <p class="quiet">{plural(hidden, "more namespace")} with fewer requests.</p>}
      {matching.length === 0 && <p class="quiet">No matching namespace.</p>}
    </>
  );
}

export function MissingTraffic({ traffic: { missingNodes } }: { readonly traffic: TrafficLog }) {
  if (missingNodes.length === 0) return null;
  return (
    <p class="quiet">
      Past figures may be partial: the history of {missingNodes.join(", ")} is unavailable after a
      failure or restart.
    </p>
  );
}

function NamespaceCard({
  namespace,
  series,
  onPolicy,
}: {
  readonly namespace: NamespaceView;
  readonly series: Series;
  readonly onPolicy: (namespace: string) => void;
}) {
  const { name, config, maxBytes, mayChange } = namespace;
  const { rate, p50, p99, hitRatio, bytes, stepMs, items, failures, failedWhen } = series;
  const id = `namespace-${name}`;
  return (
    <section class="card" aria-labelledby={id}>
      <h2 id={id}>
        {name}
        <small>
          {countText(items)} {items === 1 ? "item" : "items"} · eviction {config["eviction"]} ·
          write concern {config["write_concern"]}
          {failures > 0 && (
            <em class="bad" title="Clients retry transient errors, so calls may have succeeded.">
              {" "}
              · {plural(failures, "failed attempt")} in the last hour, most recently {failedWhen}
            </em>
          )}
        </small>
        {mayChange && (
          <button type="button" onClick={() => onPolicy(name)}>
            Settings…
          </button>
        )}
      </h2>
      <div class="charts">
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
          title={`Memory used, of ${bytesText(maxBytes)}`}
          note="without backups"
          values={bytes}
          max={maxBytes / 1.08}
          text={(one) => bytesText(one ?? 0)}
          {...{ stepMs }}
        />
      </div>
    </section>
  );
}

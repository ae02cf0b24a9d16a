// The console's Clients page: rejected requests, the slow log and the connections of all nodes.

import { useCallback } from "preact/hooks";
import type { ClientsView } from "../api/console/view.js";
import type { Query } from "./cluster-connection.js";
import { dateTimeText, durationText, latencyText, plural } from "./format.js";
import { usePolled } from "./polled.js";
import { TextTable } from "./text-table.js";

const refreshMs = 3000;

export function ClientsPage({ query }: { readonly query: Query }) {
  const load = useCallback(() => query<ClientsView>("clients", {}), [query]);
  const view = usePolled(load, refreshMs);
  if (typeof view !== "object") return <p class="quiet">{view ?? "Loading…"}</p>;
  const { clients, clientCount, slow, rejections, silentNodes } = view;
  return (
    <>
      {silentNodes.length > 0 && <p class="bad">No data from {silentNodes.join(", ")}.</p>}
      {rejections.length > 0 && (
        <section class="card" aria-labelledby="rejections">
          <h2 id="rejections">Rejected requests</h2>
          <p class="quiet">
            Rejected in the last hour, although Redis might have accepted them. Cache libraries
            often hide the error, and keep stale data.
          </p>
          <TextTable
            heads={["Reason", "Requests", "Remedy"]}
            rows={rejections.map(({ reason, count, remedy }) => [reason, String(count), remedy])}
          />
        </section>
      )}
      <section class="card" aria-labelledby="slow">
        <h2 id="slow">Slow log</h2>
        <p class="quiet">
          {slow.length === 0 ? "No" : "These"} requests took longer than{" "}
          <code>slowlog-log-slower-than</code> in the namespaces that you may read.
        </p>
        {slow.length > 0 && (
          <TextTable
            heads={["Command", "Duration", "Time", "Namespace", "Client", "Node"]}
            rows={slow.map((one) => [
              one.command,
              latencyText(one.us / 1000),
              dateTimeText(one.time * 1000),
              one.namespace,
              one.client,
              one.node,
            ])}
          />
        )}
      </section>
      <section class="card" aria-labelledby="clients">
        <h2 id="clients">Connections</h2>
        <p class="quiet">
          {plural(clientCount, "connection")}
          {clients.length < clientCount && `; showing the busiest ${clients.length}`}.
        </p>
        {clients.length > 0 && (
          <TextTable
            heads={[
              "Address",
              "Protocol",
              "Name",
              "User",
              "Namespace",
              "User agent",
              "Age",
              "Requests",
              "Last command",
              "Node",
            ]}
            rows={clients.map((one) => [
              one.address,
              one.protocol,
              one.name,
              one.user,
              one.namespace,
              one.library,
              durationText(one.ageMs),
              one.protocol === "" ? "" : String(one.requests),
              one.command,
              one.node,
            ])}
          />
        )}
      </section>
    </>
  );
}

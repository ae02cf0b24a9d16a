// The console's Clients page: the clients, rejected requests and slow log of all nodes.

import { useCallback, useState } from "preact/hooks";
import type { ClientsView } from "../api/console/view.js";
import type { Query } from "./cluster-connection.js";
import { dateTimeText, durationText, latencyText, plural } from "./format.js";
import { usePolled } from "./polled.js";
import { TextTable } from "./text-table.js";
import { withCode } from "./texts.js";

const refreshMs = 3000;
/** The rows shown at first, so that the other sections stay within reach. */
const clientsShown = 15;

export function ClientsPage({ query }: { readonly query: Query }) {
  const load = useCallback(() => query<ClientsView>("clients", {}), [query]);
  const view = usePolled(load, refreshMs);
  if (typeof view !== "object") return <p class="quiet">{view ?? "Loading…"}</p>;
  const { slow, rejections, silentNodes } = view;
  return (
    <>
      {silentNodes.length > 0 && <p class="bad">No data from {silentNodes.join(", ")}.</p>}
      <Clients {...view} />
      {rejections.length > 0 && (
        <section class="card" aria-labelledby="rejections">
          <h2 id="rejections">Rejected requests</h2>
          <p class="quiet">
            Rejected in the last hour, although Redis might have accepted them. Cache libraries
            often hide the error, and keep stale data.
          </p>
          <TextTable
            heads={["Reason", "Requests", "Remedy"]}
            rows={rejections.map(({ reason, count, remedy }) => [
              reason,
              String(count),
              withCode(remedy),
            ])}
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
    </>
  );
}

function Clients({ clients, clientCount }: ClientsView) {
  const [showsAll, setShowsAll] = useState(false);
  const listed = clients.reduce((sum, { connections }) => sum + connections, 0);
  const shown = showsAll ? clients : clients.slice(0, clientsShown);
  return (
    <section class="card" aria-labelledby="clients">
      <h2 id="clients">Clients</h2>
      <p class="quiet">
        {plural(clientCount, "connection")}
        {listed < clientCount && `, of which the busiest ${listed} are counted`}, grouped by host,
        name, user, token and library.
      </p>
      {clients.length > 0 && (
        <TextTable
          heads={[
            ...["Client", "Host", "Protocol", "User", "Namespace", "Connections", "Requests"],
            ...["Last command", "Age", "Nodes"],
          ]}
          rows={shown.map((one) => [
            [one.name, one.library].filter((part) => part !== "").join(", ") || "unnamed",
            one.host,
            one.protocols.join(", "),
            one.token === "" ? one.user : `${one.user} (token ${one.token})`,
            one.namespaces.join(", "),
            String(one.connections),
            String(one.requests),
            one.command,
            durationText(one.ageMs),
            one.nodes.length > 3 ? plural(one.nodes.length, "node") : one.nodes.join(", "),
          ])}
        />
      )}
      {shown.length < clients.length && (
        <div class="buttons">
          <button type="button" onClick={() => setShowsAll(true)}>
            Show all {clients.length}
          </button>
        </div>
      )}
    </section>
  );
}

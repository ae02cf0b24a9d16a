// The console's Activity page: running operations, event history and lost writes.

import { useState } from "preact/hooks";
import type { EventView, LossView, OperationView } from "../api/console/view.js";
import { dateTimeText, dayText, timeText } from "./format.js";

const kinds = {
  all: "All",
  failure: "Failures",
  move: "Moves",
  policy: "Settings",
  cluster: "Nodes",
  user: "Users",
} as const;
type Kind = keyof typeof kinds;

export function ActivityPage({
  operations,
  events,
  losses,
}: {
  readonly operations: readonly OperationView[];
  readonly events: readonly EventView[] | null;
  readonly losses: readonly LossView[];
}) {
  const [kind, setKind] = useState<Kind>("all");
  return (
    <>
      <Operations operations={operations} />
      <section class="card" aria-labelledby="events">
        <h2 id="events">Events</h2>
        {events === null ? (
          <p class="quiet">Viewing the event history requires the operator role.</p>
        ) : (
          <>
            <div class="chips">
              {(Object.keys(kinds) as Kind[]).map((one) => (
                <button
                  key={one}
                  type="button"
                  aria-pressed={one === kind}
                  onClick={() => setKind(one)}
                >
                  {kinds[one]}
                </button>
              ))}
            </div>
            <EventList events={events.filter((one) => kind === "all" || one.kind === kind)} />
          </>
        )}
      </section>
      <Losses losses={losses} />
    </>
  );
}

export function Operations({ operations }: { readonly operations: readonly OperationView[] }) {
  return (
    <section class="card" aria-labelledby="operations">
      <h2 id="operations">Running operations</h2>
      {operations.length === 0 && <p class="quiet">No operations are running.</p>}
      <ul class="operations">
        {operations.map(({ id, title, step, progress, detail }) => (
          <li key={id}>
            <label>
              <span>{title}</span>
              <progress max={1} {...(progress === null ? {} : { value: progress })} />
              <small>{[step, detail].filter((part) => part !== "").join(" · ")}</small>
            </label>
          </li>
        ))}
      </ul>
    </section>
  );
}

/** Lists events newest first, with a heading for each day. */
export function EventList({ events }: { readonly events: readonly EventView[] }) {
  const days = Map.groupBy([...events].reverse(), ({ time }) => dayText(time));
  if (events.length === 0) return <p class="quiet">No matching events.</p>;
  return (
    <>
      {[...days].map(([day, list]) => (
        <div key={day} class="events">
          <h3>{day}</h3>
          <ol>
            {list.map(({ index, time, kind, text, by }) => (
              <li key={`${index} ${text}`} class={kind}>
                <time dateTime={new Date(time).toISOString()}>{timeText(time)}</time>
                <span>
                  {text}
                  {by !== "" && <small> by {by}</small>}
                </span>
              </li>
            ))}
          </ol>
        </div>
      ))}
    </>
  );
}

function Losses({ losses }: { readonly losses: readonly LossView[] }) {
  const real = losses.filter(({ lost }) => lost !== 0);
  return (
    <section class="card" aria-labelledby="losses">
      <h2 id="losses">Lost writes</h2>
      <p class={real.length === 0 ? "quiet" : ""}>
        {real.length === 0
          ? "No writes were lost in failovers."
          : "Some writes were, or may have been, lost in failovers."}
      </p>
      {real.length > 0 && (
        <div class="table">
          <table>
            <thead>
              <tr>
                <th>Shards</th>
                <th>Time</th>
                <th>Lost</th>
                <th>Details</th>
              </tr>
            </thead>
            <tbody>
              {[...real].reverse().map(({ shards, time, lost, text }) => (
                <tr key={`${shards} ${time} ${lost}`}>
                  <td>{shards}</td>
                  <td>{time === null ? "–" : dateTimeText(time)}</td>
                  <td>{lost ?? "unknown"}</td>
                  <td>{text}</td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </section>
  );
}

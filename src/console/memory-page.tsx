// The console's Memory page: what each namespace stores, and its estimated hit ratio at other
// sizes. Nodes sample their items only while this page is open.

import { useCallback, useState } from "preact/hooks";
import type {
  GroupView,
  MemoryView,
  NamespaceMemoryView,
  NamespaceView,
} from "../api/console/view.js";
import type { Query } from "./cluster-connection.js";
import type { ConfirmPrompt } from "./confirm.js";
import { bytesText, countText, durationText, percentText, plural } from "./format.js";
import { usePolled } from "./polled.js";
import { KeyName } from "./texts.js";
import type { TrafficLog } from "./traffic-log.js";

const refreshMs = 15_000;
/** The maximum rows shown. Other namespaces can be found with the name filter. */
const namespacesMax = 12;

type MemoryPageProps = {
  readonly query: Query;
  readonly onConfirm: (prompt: ConfirmPrompt) => void;
  readonly mayOperate: boolean;
  readonly namespaces: readonly NamespaceView[];
  readonly traffic: TrafficLog;
};

export function MemoryPage({ query, onConfirm, mayOperate, namespaces, traffic }: MemoryPageProps) {
  const [moves, setMoves] = useState(0);
  // The stream reports a new limit only after a second, and a move here must show at once.
  const revision = [moves, ...namespaces.map(({ maxBytes }) => maxBytes)].join();
  const onMoved = (): void => setMoves((count) => count + 1);
  const [chosen, setChosen] = useState<string>();
  const [prefix, setPrefix] = useState("");
  const [filter, setFilter] = useState("");
  const all = useReport(query, "", "", revision);
  const listed = typeof all === "object" ? all.namespaces : [];
  const shown = listed.find(({ name }) => name === chosen) ?? listed[0];
  const needsDetail =
    shown !== undefined && (prefix !== "" || (!shown.contents && shown.items > 0));
  const detailReport = useReport(query, needsDetail ? shown.name : undefined, prefix, revision);
  if (typeof all !== "object") return <Waiting why={all} />;
  const matching = listed.filter(({ name }) => name.includes(filter));
  const detail = !needsDetail
    ? shown
    : typeof detailReport === "object"
      ? detailReport.namespaces[0]
      : undefined;
  const choose = (name: string): void => {
    setChosen(name);
    setPrefix("");
  };
  return (
    <>
      <section class="card" aria-labelledby="memory">
        <h2 id="memory">Memory</h2>
        {all.silentNodes.length > 0 && (
          <p class="bad">
            No response from {all.silentNodes.join(", ")}; their shards are omitted.
          </p>
        )}
        {all.advice.map((advice) => (
          <Advice key={advice.from} {...{ advice, onConfirm, mayOperate, onMoved }} />
        ))}
        {listed.length > namespacesMax && (
          <input
            class="search"
            type="search"
            placeholder={`Search ${listed.length} namespaces`}
            aria-label="Find a namespace"
            value={filter}
            onInput={(event) => setFilter(event.currentTarget.value)}
          />
        )}
        <Namespaces namespaces={matching.slice(0, namespacesMax)} {...{ shown, choose, traffic }} />
        {matching.length > namespacesMax && (
          <p class="quiet">{plural(matching.length - namespacesMax, "smaller namespace")}.</p>
        )}
      </section>
      {shown && (
        <section class="card" aria-labelledby="contents">
          <h2 id="contents">{shown.name}</h2>
          <Curve namespace={shown} />
          <PrefixFilter key={shown.name} prefix={prefix} onPrefix={setPrefix} />
          {detail ? <Contents namespace={detail} /> : <Waiting why={detailReport} />}
        </section>
      )}
    </>
  );
}

function PrefixFilter(props: {
  readonly prefix: string;
  readonly onPrefix: (prefix: string) => void;
}) {
  return (
    <>
      <h3>Memory breakdown</h3>
      <input
        class="search"
        type="search"
        placeholder="Filter by key prefix…"
        aria-label="Filter by key prefix"
        defaultValue={props.prefix}
        onChange={(event) => props.onPrefix(event.currentTarget.value)}
      />
    </>
  );
}

/**
 * The latest result of a polled query; undefined until there is one.
 * @param revision a new value discards the result
 */
function useReport(
  query: Query,
  namespace: string | undefined,
  prefix: string,
  revision: string,
): MemoryView | string | undefined {
  // biome-ignore lint/correctness/useExhaustiveDependencies: see `revision`
  const load = useCallback(
    async () =>
      namespace === undefined ? undefined : query<MemoryView>("memory", { namespace, prefix }),
    [query, namespace, prefix, revision],
  );
  return usePolled(load, refreshMs);
}

function Waiting({ why }: { readonly why: MemoryView | string | undefined }) {
  return typeof why === "string" ? <p class="bad">{why}</p> : <p class="quiet">Sampling…</p>;
}

function Advice({
  advice: { from, to, bytes, savedPart, limits },
  onMoved,
  onConfirm,
  mayOperate,
}: {
  readonly advice: MemoryView["advice"][number];
  readonly onMoved: () => void;
  readonly onConfirm: (prompt: ConfirmPrompt) => void;
  readonly mayOperate: boolean;
}) {
  const title = `Move ${bytesText(bytes)} from ${from} to ${to}`;
  const text =
    `${from} gives up this part of its ${bytesText(limits.from)}, and evicts items to fit. ` +
    `${to} grows from ${bytesText(limits.to)} to ${bytesText(limits.to + bytes)}.`;
  const action = { kind: "move-memory", from, to, bytes, limits } as const;
  return (
    <p class="advice">
      <span>
        <strong>{title}:</strong> {percentText(savedPart)} fewer misses across both.
      </span>
      {mayOperate && (
        <button
          type="button"
          onClick={() =>
            onConfirm({ title: `${title}?`, text, verb: "Move", action, onDone: onMoved })
          }
        >
          Move…
        </button>
      )}
    </p>
  );
}

function Namespaces({
  namespaces,
  shown,
  choose,
  traffic,
}: {
  /** Has the measured hit ratio of a namespace that has no curve. */
  readonly traffic: TrafficLog;
  readonly namespaces: readonly NamespaceMemoryView[];
  readonly shown: NamespaceMemoryView | undefined;
  readonly choose: (name: string) => void;
}) {
  return (
    <div class="table">
      <table class="rows">
        <thead>
          <tr>
            <th>Namespace</th>
            <th>Used</th>
            <th class="number">Items</th>
            <th class="number">Never read</th>
            <th class="number">Hit ratio</th>
            <th class="number">At 2× memory</th>
          </tr>
        </thead>
        <tbody>
          {namespaces.map(({ name, bytes, maxBytes, items, contents, curve }) => (
            <tr key={name}>
              <td class="choice">
                <button
                  type="button"
                  aria-pressed={name === shown?.name}
                  onClick={() => choose(name)}
                >
                  {name}
                </button>
              </td>
              <td>
                <meter min={0} max={maxBytes} value={bytes} />
                {bytesText(bytes)} of {bytesText(maxBytes)}
              </td>
              <Figure name="Items" text={countText(items)} />
              <Figure name="Never read" text={percentText(contents?.live.unreadPart ?? null)} />
              <Figure
                name="Hit ratio"
                text={ratioText(curve[1]?.hitRatio ?? traffic.hitRatioOf(name))}
              />
              <Figure name="At 2× memory" text={ratioText(curve[3]?.hitRatio)} />
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function Curve({ namespace }: { readonly namespace: NamespaceMemoryView }) {
  const { curve, observedMs, maxBytes } = namespace;
  if (curve.length === 0) {
    return <p class="quiet">No hit ratio estimate: eviction is off, or too few reads so far.</p>;
  }
  return (
    <>
      <h3>Hit ratio at other sizes, over the last {durationText(observedMs)}</h3>
      <ol class="curve">
        {curve.map((point) => (
          <li key={point.maxBytes} aria-current={point.maxBytes === maxBytes}>
            <strong>{ratioText(point.hitRatio)}</strong>
            <svg viewBox="0 0 1 1" preserveAspectRatio="none" aria-hidden="true">
              <rect x={0} y={1 - point.hitRatio} width={1} height={point.hitRatio} />
            </svg>
            <span>{point.maxBytes === maxBytes ? "now" : bytesText(point.maxBytes)}</span>
            <small>{countText(point.missesPerSecond)} misses/s</small>
          </li>
        ))}
      </ol>
    </>
  );
}

function Contents({ namespace: { contents } }: { readonly namespace: NamespaceMemoryView }) {
  if (contents === null || contents.sampledItems === 0) return <p class="quiet">No items.</p>;
  const { live, prefixes, tags, ages, largest, sampledItems, deadBytes } = contents;
  return (
    <>
      <p class="quiet">
        {bytesText(live.bytes)}, estimated from {plural(sampledItems, "item")}.
        {deadBytes > 0 && ` ${bytesText(deadBytes)} more is in expired or invalidated items.`}
      </p>
      <Groups head="Keys" groups={prefixes} all={live} />
      <Groups head="Tags" groups={tags} all={live} />
      <Groups head="Written" groups={ages} all={live} />
      {largest.length > 0 && (
        <div class="table">
          <table class="rows groups">
            <thead>
              <tr>
                <th>Largest items (sampled below 16 KB)</th>
                <th>Size</th>
                <th class="number">Age</th>
                <th class="number">Read</th>
                <th class="number">Expires in</th>
              </tr>
            </thead>
            <tbody>
              {largest.map(({ key, bytes, ageMs, ttlMs, unread }) => (
                <tr key={key}>
                  <td>
                    <KeyName text={key} />
                  </td>
                  <td>{bytesText(bytes)}</td>
                  <Figure name="Age" text={durationText(ageMs)} />
                  <Figure name="Read" text={unread ? "never" : "–"} />
                  <Figure name="Expires in" text={ttlMs === 0 ? "never" : durationText(ttlMs)} />
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </>
  );
}

function Groups({
  head,
  groups,
  all,
}: {
  readonly head: string;
  readonly groups: readonly GroupView[];
  readonly all: GroupView;
}) {
  if (groups.length === 0) return null;
  return (
    <div class="table">
      <table class="rows groups">
        <thead>
          <tr>
            <th>{head}</th>
            <th>Memory</th>
            <th class="number">Items</th>
            <th class="number">Never read</th>
            <th class="number">No expiry</th>
          </tr>
        </thead>
        <tbody>
          {groups.map(({ name, bytes, items, unreadPart, lastingPart }) => (
            <tr key={name}>
              <td>{head === "Written" ? name : <KeyName text={name} />}</td>
              <td>
                <meter min={0} max={all.bytes} value={bytes} />
                {bytesText(bytes)}
              </td>
              <Figure name="Items" text={countText(items)} />
              <Figure name="Never read" text={percentText(unreadPart)} />
              <Figure name="No expiry" text={percentText(lastingPart)} />
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function Figure({ name, text }: { readonly name: string; readonly text: string }) {
  return (
    <td class="number" data-name={name}>
      {text}
    </td>
  );
}

function ratioText(ratio: number | undefined): string {
  return ratio === undefined ? "–" : `${(100 * ratio).toFixed(1)} %`;
}

// The selected item of the key browser: its metadata, its value as text, and the actions on it.

import { useEffect, useState } from "preact/hooks";
import type {
  ItemAction,
  ItemView,
  KeyView,
  NamespaceView,
  ShardView,
} from "../api/console/view.js";
import type { Query } from "./cluster-connection.js";
import type { ConfirmPrompt } from "./confirm.js";
import { bytesText, durationText, plural } from "./format.js";
import { TextTable } from "./text-table.js";
import { KeyName } from "./texts.js";

type ItemDetailProps = {
  readonly namespace: NamespaceView;
  /** A new object reloads the item. It is not polled, since every read counts as a hit. */
  readonly entry: KeyView;
  readonly shards: readonly ShardView[];
  readonly query: Query;
  readonly onConfirm: (prompt: ConfirmPrompt) => void;
  readonly onRemoved: () => void;
};

const columns: Readonly<Record<string, readonly string[]>> = {
  hash: ["Field", "Value"],
  zset: ["Member", "Score"],
  stream: ["ID", "Fields and values"],
};

export function ItemDetail(props: ItemDetailProps) {
  const {
    namespace: { name, mayWrite },
    entry,
    shards,
    query,
  } = props;
  const [item, setItem] = useState<ItemView | string>("Loading…");
  useEffect(() => {
    void query<ItemView>("item", { namespace: name }, { target: entry.id }).then(setItem);
  }, [query, name, entry]);
  return (
    <section class="card" aria-label="Item">
      <h2>
        <KeyName text={entry.text} />
      </h2>
      {typeof item === "string" ? (
        <p class="quiet">{item}</p>
      ) : (
        <>
          {item.name !== entry.text && (
            <details>
              <summary>Full key</summary>
              <p class="value">
                <KeyName text={item.name} />
              </p>
            </details>
          )}
          <Metadata item={item} shard={shards[item.shard]} />
          <Value item={item} />
          {mayWrite && <Actions {...props} tags={item.tags} />}
        </>
      )}
    </section>
  );
}

function Metadata({
  item,
  shard,
}: {
  readonly item: ItemView;
  readonly shard: ShardView | undefined;
}) {
  const { primary, copies = [], joining = [], followers = [] } = shard ?? {};
  const replicas = [
    ...(primary ? [`${primary} (primary)`] : []),
    ...copies,
    ...joining.map((node) => `${node} (catching up)`),
    ...followers.map((node) => `${node} (read replica)`),
  ];
  const facts = {
    Type: item.type,
    Size: item.type === "string" ? bytesText(item.length) : plural(item.length, "element"),
    TTL: item.ttlMs === null ? "no expiry" : <Countdown item={item} />,
    Tags: item.tags.map(({ text }) => text).join(", ") || "none",
    Version: item.version,
    Shard: item.shard,
    Replicas: replicas.join(", "),
  };
  return (
    <dl class="facts">
      {Object.entries(facts).map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

/** The remaining TTL of the item as it was read. It may have been rewritten since. */
function Countdown({ item }: { readonly item: ItemView }) {
  const [passedMs, setPassedMs] = useState(0);
  // biome-ignore lint/correctness/useExhaustiveDependencies: each read starts over
  useEffect(() => {
    const readAt = Date.now();
    setPassedMs(0);
    const timer = setInterval(() => setPassedMs(Date.now() - readAt), 1000);
    return () => clearInterval(timer);
  }, [item]);
  const leftMs = (item.ttlMs ?? 0) - passedMs;
  return leftMs > 0 ? durationText(leftMs) : <span class="bad">expired</span>;
}

function Value({ item: { type, value, elements, length } }: { readonly item: ItemView }) {
  if (type === "string") return <pre class="value">{value}</pre>;
  const rows = elements.map(([first = "", ...others]) => [first, others.join(" ")]);
  return (
    <div class="value">
      <TextTable heads={columns[type] ?? ["Element"]} rows={rows} />
      {rows.length < length && <p class="quiet">Showing the first {rows.length}.</p>}
    </div>
  );
}

function Actions({
  namespace: { name, config },
  entry,
  tags,
  onConfirm,
  onRemoved,
}: ItemDetailProps & Pick<ItemView, "tags">) {
  const confirm = (
    kind: ItemAction["kind"],
    text: string,
    tag?: ItemView["tags"][number],
  ): void => {
    const verb = kind === "delete-key" ? "Delete" : "Invalidate";
    const title = (
      <>
        {verb} {tag && "tag "}
        <KeyName text={(tag ?? entry).text} />?
      </>
    );
    const action = { kind, namespace: name, target: tag?.tag ?? entry.id };
    onConfirm({ title, text, verb, action, onDone: onRemoved });
  };
  const removal = `The item is removed from ${name}`;
  const origin = config["write_policy"] === "cache" ? "" : " AND DELETED FROM THE ORIGIN DATABASE";
  return (
    <div class="buttons">
      {tags.map((tag) => (
        <button
          key={tag.tag}
          type="button"
          onClick={() =>
            confirm("invalidate-tag", `All items with this tag are removed from ${name}.`, tag)
          }
        >
          Invalidate tag <KeyName text={tag.text} />…
        </button>
      ))}
      <button
        type="button"
        onClick={() => confirm("invalidate-key", `${removal}. Its origin is not changed.`)}
      >
        Invalidate…
      </button>
      <button type="button" onClick={() => confirm("delete-key", `${removal}${origin}.`)}>
        Delete…
      </button>
    </div>
  );
}

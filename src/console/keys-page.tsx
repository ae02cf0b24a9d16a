// The console's Keys page: searches a namespace by prefix or pattern, and shows the selected item.

import { useEffect, useState } from "preact/hooks";
import type { KeysView, KeyView, NamespaceView, ShardView } from "../api/console/view.js";
import type { Query } from "./cluster-connection.js";
import type { ConfirmPrompt } from "./confirm.js";
import { plural } from "./format.js";
import { ItemDetail } from "./item-detail.js";
import { KeyName } from "./texts.js";

type KeysPageProps = {
  readonly namespaces: readonly NamespaceView[];
  readonly shards: readonly ShardView[];
  readonly query: Query;
  readonly onConfirm: (prompt: ConfirmPrompt) => void;
};

/** The page to fetch, and the keys of the pages before it. */
type Search = KeysView & { readonly text: string };

/** Keeps the chosen namespace across reloads. */
const namespaceKey = "holdfast-namespace";

export function KeysPage({ namespaces, ...props }: KeysPageProps) {
  const [name, setName] = useState(() => sessionStorage.getItem(namespaceKey) ?? "default");
  const choose = (chosen: string): void => {
    sessionStorage.setItem(namespaceKey, chosen);
    setName(chosen);
  };
  const readable = namespaces.filter(({ mayRead }) => mayRead);
  const namespace = readable.find((one) => one.name === name) ?? readable[0];
  if (namespace === undefined) return <p class="quiet">Browsing keys requires the reader role.</p>;
  return (
    <>
      <label>
        Namespace{" "}
        <select value={namespace.name} onChange={(event) => choose(event.currentTarget.value)}>
          {readable.map((one) => (
            <option key={one.name}>{one.name}</option>
          ))}
        </select>
      </label>
      <Browser key={namespace.name} {...props} namespace={namespace} />
    </>
  );
}

function Browser(props: Omit<KeysPageProps, "namespaces"> & { readonly namespace: NamespaceView }) {
  const [typed, setTyped] = useState("");
  const [search, setSearch] = useState<Search>({ text: "", cursor: "", keys: [] });
  const [selected, setSelected] = useState<KeyView>();
  const result = useKeys(props.query, props.namespace.name, search);
  const { keys } = typeof result === "object" ? result : search;
  const restart = (text: string): void => {
    setSelected(undefined);
    setSearch({ text, cursor: "", keys: [] });
  };
  const onKeyDown = ({ key }: KeyboardEvent) => key === "Enter" && restart(typed);
  return (
    <div class="halves browser">
      <section class="card" aria-labelledby="keys">
        <h2 id="keys">Keys</h2>
        <div class="key-search">
          <input
            type="search"
            aria-label="Key, prefix or pattern"
            placeholder="Key, prefix or pattern"
            value={typed}
            onInput={(event) => setTyped(event.currentTarget.value)}
            onKeyDown={onKeyDown}
          />
          <button type="button" onClick={() => restart(typed)}>
            Search
          </button>
        </div>
        <ul class="keys">
          {keys.map((one) => (
            <li key={one.id}>
              <button
                type="button"
                aria-pressed={one.id === selected?.id}
                onClick={() => setSelected({ ...one })}
              >
                <KeyName text={one.text} /> <small>{one.type}</small>
              </button>
            </li>
          ))}
        </ul>
        <p class="quiet" role="status">
          {typeof result === "object" ? plural(keys.length, "key") : (result ?? "Searching…")}
          {typeof result === "object" && result.cursor !== "" && (
            <>
              {" "}
              so far{" "}
              <button type="button" onClick={() => setSearch({ ...search, ...result })}>
                Load more
              </button>
            </>
          )}
        </p>
      </section>
      {selected && (
        <ItemDetail
          key={selected.id}
          {...props}
          entry={selected}
          onRemoved={() => restart(search.text)}
        />
      )}
    </div>
  );
}

/** All keys found so far, an error message, or undefined while a page is loading. */
function useKeys(query: Query, namespace: string, search: Search): KeysView | string | undefined {
  const [result, setResult] = useState<KeysView | string>();
  useEffect(() => {
    let isActive = true;
    setResult(undefined);
    const params = { namespace, prefix: search.text, cursor: search.cursor };
    void query<KeysView>("keys", params).then((page) => {
      if (isActive) setResult(typeof page === "string" ? page : mergeKeys(search.keys, page));
    });
    return () => {
      isActive = false;
    };
  }, [query, namespace, search]);
  return result;
}

const collator = new Intl.Collator(undefined, { numeric: true });

/** A scan has no order, and may repeat keys during resharding. */
function mergeKeys(earlier: readonly KeyView[], { keys, cursor }: KeysView): KeysView {
  const byId = new Map([...keys, ...earlier].map((one) => [one.id, one]));
  const order = (a: KeyView, b: KeyView): number =>
    Number(b.isExact) - Number(a.isExact) || collator.compare(a.text, b.text);
  return { keys: [...byId.values()].sort(order), cursor };
}

// The entry point of the web console (Preact): connects to a node, holds the views it sends, and
// routes between pages.

import { render } from "preact";
import { useEffect, useReducer, useState } from "preact/hooks";
import type { Views } from "../api/console/view.js";
import { ActivityPage } from "./activity-page.js";
import { ClientsPage } from "./clients-page.js";
import { ClusterConnection, type ConnectionState } from "./cluster-connection.js";
import { ClusterPage } from "./cluster-page.js";
import { Confirm, type ConfirmPrompt } from "./confirm.js";
import { Banner, Health, Scope, SignIn, UnknownHealth } from "./health.js";
import { HotKeysPage } from "./hot-keys-page.js";
import { KeysPage } from "./keys-page.js";
import { MemoryPage } from "./memory-page.js";
import { PolicyForm } from "./policy-form.js";
import { TrafficLog } from "./traffic-log.js";
import { MissingTraffic, TrafficPage } from "./traffic-page.js";

const pages = {
  cluster: "Cluster",
  traffic: "Traffic",
  keys: "Keys",
  memory: "Memory",
  clients: "Clients",
  activity: "Activity",
  "hot-keys": "Hot keys",
} as const;
type Page = keyof typeof pages;

/** The state that the node has sent so far. */
let views: { -readonly [Name in keyof Views]?: Views[Name] } = {};
let traffic = new TrafficLog();
let state: ConnectionState = { kind: "seeking", lost: "", hasTriedAll: false };
/** Whether the cluster view is from the current connection. */
let isCurrent = false;
/** The release of the node that served this page. */
let pageRelease: string | undefined;
let draw = (): void => undefined;

const connection = new ClusterConnection({
  onView: (name, view) => {
    views[name] = view as never;
    pageRelease ??= views.welcome?.release;
    if (name === "traffic") traffic.take(view as Views["traffic"]);
    if (name === "cluster") {
      isCurrent = true;
      const nodes = (view as Views["cluster"]).nodes.filter(({ url }) => url !== "");
      // Responsive nodes come first.
      nodes.sort((a, b) => Number(b.answers) - Number(a.answers));
      connection.setNodes(nodes.map(({ url }) => url));
    }
    draw();
  },
  onState: (next) => {
    state = next;
    if (next.kind !== "live") isCurrent = false;
    // The next user may have other roles.
    if (next.kind === "sign-in") [views, traffic] = [{}, new TrafficLog()];
    draw();
  },
});

const { query } = connection;

function currentPage(): Page {
  const name = location.hash.slice(1);
  return Object.hasOwn(pages, name) ? (name as Page) : "cluster";
}

function App() {
  const [, redraw] = useReducer((count: number) => count + 1, 0);
  const [page, setPage] = useState(currentPage);
  const [prompt, setPrompt] = useState<ConfirmPrompt>();
  const [policy, setPolicy] = useState<string>();
  useEffect(() => {
    let isDue = false;
    // Views that arrive together are rendered together.
    draw = () => {
      if (isDue) return;
      isDue = true;
      queueMicrotask(() => {
        isDue = false;
        redraw(undefined as never);
      });
    };
    const onHashChange = (): void => setPage(currentPage());
    addEventListener("hashchange", onHashChange);
    draw();
    return () => removeEventListener("hashchange", onHashChange);
  }, []);
  const isDenied = state.kind === "sign-in" || state.kind === "refused";
  useEffect(() => {
    if (!isDenied) return;
    setPrompt(undefined);
    setPolicy(undefined);
  }, [isDenied]);
  const { welcome, cluster, namespaces } = views;
  const edited = namespaces?.find(({ name, mayChange }) => name === policy && mayChange);
  const act = connection.act.bind(connection);
  return (
    <>
      <Header page={page} />
      <main class={isCurrent ? "" : "stale"}>
        <Banner state={state} nodes={cluster?.nodes ?? []} />
        {state.kind === "sign-in" ? (
          <SignIn
            why={connection.hasToken ? state.why : ""}
            onToken={(token) => connection.signIn(token)}
          />
        ) : (
          <Content page={page} onConfirm={setPrompt} onPolicy={setPolicy} />
        )}
      </main>
      {prompt && <Confirm {...{ prompt, act }} onClose={() => setPrompt(undefined)} />}
      {edited && welcome && (
        <PolicyForm
          {...{ namespace: edited, settings: welcome.settings, act }}
          onClose={() => setPolicy(undefined)}
        />
      )}
    </>
  );
}

function Header({ page }: { readonly page: Page }) {
  const { welcome } = views;
  return (
    <header>
      <a class="brand" href="#cluster">
        <Logo /> Holdfast
      </a>
      <nav aria-label="Pages">
        {(Object.keys(pages) as Page[]).map((one) => (
          <a key={one} href={`#${one}`} aria-current={one === page ? "page" : undefined}>
            {pages[one]}
          </a>
        ))}
      </nav>
      <span class="who">
        {welcome && <span title={`release ${welcome.release}`}>{welcome.node}</span>}
        {connection.hasToken && state.kind !== "sign-in" && (
          <button type="button" onClick={() => connection.signOut()}>
            {state.kind === "live" && welcome?.user ? `Sign ${welcome.user} out` : "Sign out"}
          </button>
        )}
      </span>
    </header>
  );
}

function Content({
  page,
  onConfirm,
  onPolicy,
}: {
  readonly page: Page;
  readonly onConfirm: (prompt: ConfirmPrompt) => void;
  readonly onPolicy: (namespace: string) => void;
}) {
  const { welcome, cluster, shards = [], namespaces = [], operations = [] } = views;
  const { events = null, losses = [], hotKeys = [] } = views;
  if (cluster === undefined || welcome === undefined) {
    return state.kind === "refused" ? null : <p class="quiet">Loading…</p>;
  }
  const { mayOperate, seesAll, node, release } = welcome;
  // During an upgrade, the page may fail over to a node whose queries have another format.
  if (release !== pageRelease && ["keys", "memory", "clients"].includes(page)) {
    const url = cluster.nodes.find(({ id }) => id === node)?.url;
    return (
      <p class="banner">
        This page is from release {pageRelease}, but {node} runs {release}. Reload it, or{" "}
        <a href={`${url}/#${page}`}>open the console of {node}</a>.
      </p>
    );
  }
  return (
    <>
      {isCurrent ? <Health cluster={cluster} shards={shards} /> : <UnknownHealth />}
      {!seesAll && <Scope names={namespaces.map(({ name }) => name)} />}
      {(page === "cluster" || page === "traffic") && <MissingTraffic traffic={traffic} />}
      {page === "cluster" && (
        <ClusterPage
          {...{ nodes: cluster.nodes, shards, operations, events, mayOperate, onConfirm }}
          traffic={traffic.of("")}
          capacity={namespaces.reduce((sum, { maxBytes }) => sum + maxBytes, 0)}
        />
      )}
      {page === "traffic" && <TrafficPage {...{ namespaces, traffic, onPolicy }} />}
      {page === "memory" && (
        <MemoryPage {...{ query, onConfirm, mayOperate, namespaces, traffic }} />
      )}
      {page === "keys" && <KeysPage {...{ namespaces, shards, query, onConfirm }} />}
      {page === "clients" && <ClientsPage query={query} />}
      {page === "activity" && <ActivityPage {...{ operations, events, losses }} />}
      {page === "hot-keys" && <HotKeysPage hotKeys={hotKeys} />}
    </>
  );
}

/** The logo: three connected replicas. */
function Logo() {
  return (
    <svg viewBox="0 0 24 24" aria-hidden="true">
      <circle cx="12" cy="12" r="9" pathLength="3" stroke-dasharray="0.86 0.14" />
      <circle cx="12" cy="12" r="3" class="core" />
    </svg>
  );
}

const root = document.getElementById("app");
if (root !== null) {
  root.textContent = "";
  render(<App />, root);
  void connection.run();
}

// The browser's connection to the cluster: one event stream from one node, with failover to another
// node when heartbeats stop. Also sends actions and queries.

import type { Action, ActionResult, Views } from "../api/console/view.js";

export type ConnectionState =
  | { readonly kind: "seeking"; readonly lost: string; readonly hasTriedAll: boolean }
  | { readonly kind: "live" }
  | { readonly kind: "sign-in"; readonly why: string }
  | { readonly kind: "refused"; readonly why: string };

/** Fetches a view from the current node. A string is an error message. */
export type Query = <View>(
  path: string,
  params: Record<string, string>,
  body?: object,
) => Promise<View | string>;

type Listener = {
  readonly onView: <Name extends keyof Views>(name: Name, view: Views[Name]) => void;
  readonly onState: (state: ConnectionState) => void;
};

/** The timeout after which a node counts as lost. Nodes send a keepalive every 500 ms. */
const idleTimeoutMs = 1300;
const tickMs = 100;
/** The retry delay after all nodes have failed to respond. */
const retryMs = 500;
const tokenKey = "holdfast-token";

export class ClusterConnection {
  readonly #listener: Listener;
  /** The node in use. Empty means the one that served the page. */
  #baseUrl = "";
  /** The node's name, once reported. */
  #node = location.host;
  #fallbackUrls: readonly string[] = [];
  /** Aborted when the token changes, which ends the stream or the wait after a refusal. */
  #session = new AbortController();

  constructor(listener: Listener) {
    this.#listener = listener;
  }

  /** Sets the nodes to fail over to. */
  setNodes(urls: readonly string[]): void {
    this.#fallbackUrls = urls.filter((url) => url !== location.origin);
  }

  signIn(token: string): void {
    sessionStorage.setItem(tokenKey, token.trim());
    this.#session.abort();
  }

  /** Does not reload the page, since the node that served it may be down. */
  signOut(): void {
    sessionStorage.removeItem(tokenKey);
    this.#session.abort();
    this.#listener.onState({ kind: "sign-in", why: "" });
  }

  get hasToken(): boolean {
    return sessionStorage.getItem(tokenKey) !== null;
  }

  /** Streams from one node at a time, failing over for as long as the page is open. */
  async run(): Promise<void> {
    const tried = new Set<string>();
    let hasTriedAll = false;
    for (;;) {
      this.#session = new AbortController();
      const { signal } = this.#session;
      const onLive = (): void => {
        tried.clear();
        hasTriedAll = false;
      };
      const refusal = tokenRefusal() ?? (await this.#readStream(signal, onLive));
      if (signal.aborted) continue;
      if (refusal !== undefined) {
        this.#listener.onState(refusal);
        await new Promise((resolve) => signal.addEventListener("abort", resolve));
        continue;
      }
      tried.add(this.#baseUrl);
      const next = ["", ...this.#fallbackUrls].find((base) => !tried.has(base));
      hasTriedAll ||= next === undefined;
      this.#listener.onState({ kind: "seeking", lost: this.#node, hasTriedAll });
      if (next === undefined) {
        tried.clear();
        await pause(retryMs);
      }
      this.#baseUrl = next ?? "";
    }
  }

  /** Sends an action to the current node. The request may be retried on another node. */
  async act(action: Action): Promise<ActionResult> {
    for (let attempt = 0; ; attempt++) {
      try {
        const response = await fetch(this.#url("action"), {
          method: "POST",
          headers: { ...this.#credentials(), "content-type": "application/json" },
          body: JSON.stringify(action),
          credentials: "omit",
          signal: AbortSignal.timeout(15_000),
        });
        return (await response.json()) as ActionResult;
      } catch {
        if (attempt === 3) {
          const message = "No node responded. The change may or may not have been applied.";
          return { error: { code: "INDETERMINATE", message } };
        }
        await pause(1000);
      }
    }
  }

  readonly query: Query = async <View>(
    path: string,
    params: Record<string, string>,
    body?: object,
  ) => {
    try {
      const response = await fetch(this.#url(`${path}?${new URLSearchParams(params)}`), {
        ...(body && { method: "POST", body: JSON.stringify(body) }),
        headers: { ...this.#credentials(), ...(body && { "content-type": "application/json" }) },
        credentials: "omit",
        signal: AbortSignal.timeout(15_000),
      });
      const view = (await response.json()) as View & ActionResult;
      return view.error?.message ?? view;
    } catch {
      return "The node did not respond.";
    }
  };

  /** Relative to the page for its own node, which may be under a reverse proxy's sub-path. */
  #url(path: string): string {
    return `${this.#baseUrl || "."}/console/${path}`;
  }

  #credentials(): Record<string, string> {
    const token = sessionStorage.getItem(tokenKey);
    return token === null ? {} : { authorization: `Bearer ${token}` };
  }

  /** Reads a node's stream to its end. Returns the node's error, or undefined on a disconnect. */
  async #readStream(
    session: AbortSignal,
    onLive: () => void,
  ): Promise<ConnectionState | undefined> {
    const abort = new AbortController();
    session.addEventListener("abort", () => abort.abort());
    // Count ticks instead of reading the clock, so that a stalled page does not time out.
    let silentTicks = 0;
    const watchdog = setInterval(() => {
      if (++silentTicks * tickMs > idleTimeoutMs) abort.abort();
    }, tickMs);
    try {
      const response = await fetch(this.#url("stream"), {
        headers: this.#credentials(),
        credentials: "omit",
        cache: "no-store",
        signal: abort.signal,
      });
      if (!response.ok || response.body === null) return await refusalOf(response);
      onLive();
      const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
      let text = "";
      for (;;) {
        const { done, value } = await reader.read();
        if (done || session.aborted) return undefined;
        silentTicks = 0;
        const events = (text + value).split("\n\n");
        text = events.pop() ?? "";
        for (const event of events) this.#onEvent(event);
      }
    } catch {
      return undefined;
    } finally {
      clearInterval(watchdog);
      abort.abort();
    }
  }

  #onEvent(event: string): void {
    const parts = /^event: (\w+)\ndata: (.*)$/s.exec(event);
    if (parts === null) return;
    const name = parts[1] as keyof Views;
    const view = JSON.parse(parts[2] ?? "") as Views[typeof name];
    if (name === "welcome") {
      const { node } = view as Views["welcome"];
      this.#node = node;
      this.#listener.onState({ kind: "live" });
    }
    this.#listener.onView(name, view);
  }
}

/** `fetch` throws on such a header, which would look like a node that is down. */
function tokenRefusal(): ConnectionState | undefined {
  const [character] = /[^ -~]/u.exec(sessionStorage.getItem(tokenKey) ?? "") ?? [];
  if (character === undefined) return undefined;
  const why = `A token cannot contain the character ${character}. Paste it without quotes.`;
  return { kind: "sign-in", why };
}

async function refusalOf(response: Response): Promise<ConnectionState | undefined> {
  const { error } = (await response.json()) as ActionResult;
  const why = error?.message ?? `The node returned HTTP status ${response.status}.`;
  if (response.status === 401) return { kind: "sign-in", why };
  // Another node may be below its connection limit.
  return response.status === 503 ? undefined : { kind: "refused", why };
}

function pause(milliseconds: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, milliseconds));
}

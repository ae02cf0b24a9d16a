// The components above every console page: cluster health, the connection banner and the sign-in
// form.

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { ClusterView, ShardView } from "../api/console/view.js";
import type { ConnectionState } from "./cluster-connection.js";
import { plural } from "./format.js";

export function Health({
  cluster: { isWell, problems, copies, nodes },
  shards,
}: {
  readonly cluster: ClusterView;
  readonly shards: readonly ShardView[];
}) {
  const isServing = shards.length > 0 && shards.every(({ serves }) => serves);
  const isFlawless = problems.length === 0;
  const wellTitle = isFlawless ? "Healthy" : "Serving, with warnings";
  const title = isWell ? wellTitle : isServing ? "Degraded" : "Shards unavailable";
  return (
    <div class={`health ${isFlawless ? "good" : isServing ? "fair" : "poor"}`} role="status">
      <h1>{title}</h1>
      <p>
        {isFlawless
          ? `${plural(shards.length, "shard")} on ${plural(nodes.length, "node")}, replication factor ${copies}.`
          : withCode(problems.join(" "))}
      </p>
    </div>
  );
}

/** Renders text between backticks as code. */
function withCode(text: string): ComponentChildren {
  return text.split("`").map((part, at) => (at % 2 === 0 ? part : <code key={part}>{part}</code>));
}

/** Shows users with restricted access what the page omits. */
export function Scope({ names }: { readonly names: readonly string[] }) {
  return (
    <p class="quiet">
      {names.length === 0
        ? "Your roles do not grant access to any namespace."
        : `Showing only the namespaces that your roles allow: ${names.join(", ")}.`}
    </p>
  );
}

/** Shown only while the page has no connection. */
export function Banner({ state }: { readonly state: ConnectionState }) {
  if (state.kind === "refused") {
    return (
      <div class="banner" role="alert">
        {state.why}
      </div>
    );
  }
  if (state.kind !== "seeking" || state.lost === "") return null;
  return (
    <div class="banner" role="alert">
      <b>{state.lost} is not responding.</b> The data shown is stale. Trying other nodes…
    </div>
  );
}

export function SignIn({
  why,
  onToken,
}: {
  readonly why: string;
  readonly onToken: (token: string) => void;
}) {
  const [token, setToken] = useState("");
  return (
    <form
      class="card sign-in"
      onSubmit={(event) => {
        event.preventDefault();
        onToken(token);
      }}
    >
      <h1>Sign in</h1>
      <p>
        This cluster requires authentication. Create a token with{" "}
        <code>cachectl user token NAME</code>.
      </p>
      <label>
        Token
        <input
          type="password"
          autocomplete="off"
          required
          value={token}
          onInput={(event) => setToken(event.currentTarget.value)}
        />
      </label>
      {why !== "" && <p role="alert">{why}</p>}
      <button type="submit" class="go">
        Sign in
      </button>
    </form>
  );
}

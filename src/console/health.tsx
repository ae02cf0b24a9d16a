// The components above every console page: cluster health, the connection banner and the sign-in
// form.

import { useState } from "preact/hooks";
import type { ClusterView, NodeView, ShardView } from "../api/console/view.js";
import type { ConnectionState } from "./cluster-connection.js";
import { plural } from "./format.js";
import { withCode } from "./texts.js";

const linksMax = 5;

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

/** Replaces {@link Health} while no node responds. */
export function UnknownHealth() {
  return (
    <div class="health unknown" role="status">
      <h1>State unknown</h1>
      <p>This page has no current data from any node.</p>
    </div>
  );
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
export function Banner({
  state,
  nodes,
}: {
  readonly state: ConnectionState;
  readonly nodes: readonly NodeView[];
}) {
  if (state.kind === "refused") {
    return (
      <div class="banner" role="alert">
        {state.why}
      </div>
    );
  }
  if (state.kind !== "seeking" || state.lost === "") return null;
  // Scripts cannot tell a rejected certificate from a node that is down.
  const others = nodes.filter(({ id, url }) => id !== state.lost && url.startsWith("https:"));
  return (
    <div class="banner" role="alert">
      <b>{state.lost} is not responding.</b> The data shown is stale. Trying other nodes…
      {state.hasTriedAll && others.length > 0 && (
        <p>
          If they are running, this browser may not trust their certificates. Import{" "}
          <code>ca.pem</code>, or open one of them:
          {others.slice(0, linksMax).map(({ id, url }) => (
            <a key={id} href={`${url}/${location.hash}`}>
              {id}
            </a>
          ))}
        </p>
      )}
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

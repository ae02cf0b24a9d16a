// Reports the invalidations that will not be delivered. Their callers were told that they are
// queued, so an application without a listener gets a warning.

import type { ClientEvents, Events } from "../events.js";

export function dropReporter(events: Events): (event: ClientEvents["invalidationDropped"]) => void {
  // Closing the client has its own warning.
  const warned = new Set(["closed"]);
  return (event) => {
    const { namespace, reason, error } = event;
    if (events.emit("invalidationDropped", event) || warned.has(reason)) return;
    warned.add(reason);
    const scope = namespace === "" ? "all namespaces" : `namespace ${namespace}`;
    process.emitWarning(
      `queued invalidations of ${scope} were dropped (${error?.message ?? reason}), ` +
        "so old values may be served; the invalidationDropped event has their keys and tags",
      "HoldfastWarning",
    );
  };
}

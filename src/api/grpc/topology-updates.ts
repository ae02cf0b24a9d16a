// Caches encoded topology updates for watching clients. Nearly all of them have the same previous
// state, so each update is computed and encoded once.

import type { ControlState } from "../../core/control/state/control-state.js";
import { cache } from "../../gen/messages.js";
import { topologyServiceDefinition } from "../../gen/services.js";
import type { AllowedNamespaces } from "../../model/access.js";
import { deltaUpdate, fullUpdate, type Topology } from "./topology-messages.js";

/** TopologyService with a WatchTopology whose messages are bytes. */
export const topologyServiceWithFrames = {
  ...topologyServiceDefinition,
  watchTopology: {
    ...topologyServiceDefinition.watchTopology,
    responseSerialize: (bytes: Buffer): Buffer => bytes,
  },
};

type Message = cache.v1.WatchTopologyResponse.$Properties;
type Update = { readonly message: Message; readonly bytes: Buffer };

export class TopologyUpdates {
  #latest: ControlState | undefined;
  /** Updates to the latest state, keyed by the client's previous state; undefined if unchanged. */
  readonly #updates = new Map<ControlState | undefined, Update | undefined>();

  /**
   * The update from one topology to another; undefined when the client would see no change.
   * @param visible the namespaces that the client may see; undefined means all
   */
  encodeDelta(
    sent: Topology | undefined,
    now: Topology,
    visible?: AllowedNamespaces,
  ): Buffer | undefined {
    if (this.#latest !== now.state) this.#updates.clear();
    this.#latest = now.state;
    if (!this.#updates.has(sent?.state)) this.#updates.set(sent?.state, updateOf(sent, now));
    const update = this.#updates.get(sent?.state);
    if (update === undefined || visible === undefined) return update?.bytes;
    const namespaces = update.message.namespaces ?? [];
    const removedNamespaces = update.message.removedNamespaces ?? [];
    if (namespaces.length + removedNamespaces.length === 0) return update.bytes;
    return encode({
      ...update.message,
      namespaces: namespaces.filter(({ name }) => visible.has(name ?? "")),
      removedNamespaces: removedNamespaces.filter((name) => visible.has(name)),
    });
  }
}

function updateOf(sent: Topology | undefined, now: Topology): Update | undefined {
  const message = sent === undefined ? fullUpdate(now) : deltaUpdate(sent, now);
  return message && { message, bytes: encode(message) };
}

function encode(message: Message): Buffer {
  return Buffer.from(cache.v1.WatchTopologyResponse.encode(message).finish());
}

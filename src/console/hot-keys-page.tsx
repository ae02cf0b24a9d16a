// The console's Hot keys page: keys that each use a large share of their node's capacity.

import type { HotKeyView } from "../api/console/view.js";
import { countText, percentText } from "./format.js";

export function HotKeysPage({ hotKeys }: { readonly hotKeys: readonly HotKeyView[] }) {
  return (
    <section class="card" aria-labelledby="hot">
      <h2 id="hot">Hot keys</h2>
      {hotKeys.length === 0 ? (
        <p class="quiet">No key uses 10 % or more of its node's capacity.</p>
      ) : (
        <>
          <p class="quiet">
            Each of these keys uses 10 % or more of its node's capacity. Clients offload them to
            their near cache if the namespace allows it.
          </p>
          <div class="table">
            <table class="rows">
              <thead>
                <tr>
                  <th>Key</th>
                  <th>Node load</th>
                  <th class="number">Reads/s</th>
                  <th class="number">Near cache reads/s</th>
                  <th class="number">Writes/s</th>
                  <th>Location</th>
                </tr>
              </thead>
              <tbody>
                {hotKeys.map((one) => (
                  <tr key={`${one.namespace}/${one.key}/${one.node}`}>
                    <td>
                      <code>{one.key}</code> <small>{one.namespace}</small>
                    </td>
                    <td>
                      <meter min={0} max={1} value={Math.min(1, one.weight)} />
                      {percentText(one.weight)}
                    </td>
                    <td class="number" data-name="Reads/s">
                      {countText(one.reads)}
                    </td>
                    <td class="number" data-name="Near cache reads/s">
                      {one.isKeptNear ? countText(one.nearReads) : "disabled"}
                    </td>
                    <td class="number" data-name="Writes/s">
                      {countText(one.writes)}
                    </td>
                    <td>
                      {one.node}, shard {one.shard}
                    </td>
                  </tr>
                ))}
              </tbody>
            </table>
          </div>
        </>
      )}
    </section>
  );
}

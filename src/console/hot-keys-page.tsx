// The keys that alone take a large part of what their node can do.

import type { HotKeyView } from "../api/console/view.js";
import { countText, shareText } from "./format.js";

export function HotKeysPage({ hotKeys }: { readonly hotKeys: readonly HotKeyView[] }) {
  return (
    <section class="card" aria-labelledby="hot">
      <h2 id="hot">Hot keys</h2>
      {hotKeys.length === 0 ? (
        <p class="quiet">No key takes a tenth or more of what its node can do.</p>
      ) : (
        <>
          <p class="quiet">
            Each takes a tenth or more of what its node can do. Clients keep such keys near where
            their namespace allows it, which takes the load off the node.
          </p>
          <div class="table">
            <table class="rows">
              <thead>
                <tr>
                  <th>Key</th>
                  <th>Load on its node</th>
                  <th class="number">Reads a second</th>
                  <th class="number">Answered near</th>
                  <th class="number">Writes a second</th>
                  <th>Where</th>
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
                      {shareText(one.weight)}
                    </td>
                    <td class="number" data-name="Reads a second">
                      {countText(one.reads)}
                    </td>
                    <td class="number" data-name="Answered near">
                      {one.isKeptNear ? countText(one.nearReads) : "not allowed"}
                    </td>
                    <td class="number" data-name="Writes a second">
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

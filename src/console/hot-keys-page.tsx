// The console's Hot keys page: keys that each use a large share of their node's capacity, or else
// the busiest keys.

import type { HotKeyView } from "../api/console/view.js";
import { countText, percentText } from "./format.js";
import { KeyName } from "./texts.js";

export function HotKeysPage({ hotKeys }: { readonly hotKeys: readonly HotKeyView[] }) {
  return (
    <section class="card" aria-labelledby="hot">
      <h2 id="hot">Hot keys</h2>
      <p class="quiet">
        {hotKeys.some(({ isHot }) => isHot)
          ? "Each of these keys uses 10 % or more of its node's capacity. Clients offload them " +
            "to their near cache if the namespace allows it."
          : "No key uses 10 % or more of its node's capacity." +
            (hotKeys.length > 0 ? " These are the busiest keys." : "")}
      </p>
      {hotKeys.length > 0 && (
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
                    <KeyName text={one.key} /> <small>{one.namespace}</small>
                  </td>
                  <td>
                    <meter min={0} max={1} value={Math.min(1, one.weight)} />
                    {percentText(one.weight)}
                  </td>
                  <td class="number" data-name="Reads/s">
                    {countText(one.reads)}
                  </td>
                  <td class="number" data-name="Near cache reads/s">
                    {one.isHot && !one.isKeptNear ? "disabled" : countText(one.nearReads)}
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
      )}
    </section>
  );
}

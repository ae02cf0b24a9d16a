// Asks the cluster in which slots a namespace has lost data since its cutover (PROTOCOL §19). The
// cluster records a loss before any read can observe it, so an answer that is requested after a
// read covers that read.

import { setImmediate as nextTurn } from "node:timers/promises";
import { isMirrored } from "../../model/import-losses.js";
import type { AdminClient } from "../../sdk/admin/admin-client.js";
import type { NamespaceView } from "../../sdk/admin/admin-view.js";
import { confirmed } from "./cluster-side.js";
import { Unreachable } from "./connection.js";

export class LossCheck {
  /** The namespace according to the last answer. */
  latest: NamespaceView;
  readonly #admin: Pick<AdminClient, "namespace">;
  #running: Promise<unknown> = Promise.resolve();
  /** The query that has not been sent yet, which all callers share. */
  #next: Promise<NamespaceView> | undefined;

  constructor(admin: Pick<AdminClient, "namespace">, namespace: NamespaceView) {
    this.#admin = admin;
    this.latest = namespace;
  }

  /**
   * Returns the namespace with every loss from before this call.
   * @throws {Unreachable} if no leader confirms it, or the cluster is no longer authoritative
   */
  refresh(): Promise<NamespaceView> {
    this.#next ??= this.#running
      .then(() => nextTurn())
      .then(() => {
        this.#next = undefined;
        const query = this.#query();
        this.#running = query.catch(() => undefined);
        return query;
      });
    return this.#next;
  }

  async #query(): Promise<NamespaceView> {
    const { name } = this.latest;
    const view = await confirmed((options) => this.#admin.namespace(name, options));
    if (!isMirrored(view.config.import)) {
      throw new Unreachable(`namespace ${name} is no longer copied to its source server`, false);
    }
    this.latest = view;
    return view;
  }
}

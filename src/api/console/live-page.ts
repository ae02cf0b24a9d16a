// The server-sent event stream to one open console tab. It sends changed views, plus a heartbeat
// twice a second so that the browser quickly detects a dead node.

import type { ServerResponse } from "node:http";
import type { ConsoleSource } from "./source.js";
import type { Views } from "./view.js";
import type { Viewer } from "./viewer.js";
import { settingViews } from "./views.js";

/** The keepalive interval. */
const keepaliveMs = 500;

export class LivePage {
  readonly #response: ServerResponse;
  readonly #source: ConsoleSource;
  readonly #viewer: () => Viewer;
  /** The newest message of each event: the view itself and its text. */
  readonly #sent = new Map<string, { readonly view: unknown; readonly text: string }>();
  #revision = 0;

  /**
   * @param viewer returns the viewer and its current permissions
   * @throws {CacheError} from `viewer`, when the caller may see nothing
   */
  constructor(response: ServerResponse, source: ConsoleSource, viewer: () => Viewer) {
    this.#response = response;
    this.#source = source;
    this.#viewer = viewer;
    const unwatch = source.watch(() => this.#update());
    const keepalives = setInterval(() => {
      if (!response.writableNeedDrain) response.write(": here\n\n");
    }, keepaliveMs);
    response.on("close", () => {
      clearInterval(keepalives);
      unwatch();
    });
    this.#update();
  }

  #update(): void {
    // A slow page skips intermediate states.
    if (this.#response.writableNeedDrain || this.#response.writableEnded) return;
    let viewer: Viewer;
    try {
      viewer = this.#viewer();
    } catch {
      // Revoked or expired. The page retries and receives the error.
      this.#response.end();
      return;
    }
    const { self: node, release } = this.#source;
    const { name: user = null, mayOperate, seesAll } = viewer;
    this.#send("welcome", { node, release, user, mayOperate, seesAll, settings: settingViews });
    const { revision, ...views } = this.#source.views(viewer, this.#revision);
    this.#revision = revision;
    for (const [name, view] of Object.entries(views)) this.#send(name as keyof Views, view);
  }

  #send<Name extends keyof Views>(name: Name, view: Views[Name]): void {
    const last = this.#sent.get(name);
    if (last?.view === view) return;
    const text = JSON.stringify(view);
    this.#sent.set(name, { view, text });
    if (last?.text !== text) this.#response.write(`event: ${name}\ndata: ${text}\n\n`);
  }
}

// The HTTP endpoints while a node is still looking for its cluster. It reports alive but not ready,
// so that orchestrators let it wait.

import { HttpServer } from "../../api/http/server.js";
import { busyAddresses } from "../../platform/free-ports.js";
import type { TlsListener } from "../../platform/tls-listener.js";

/** Answers until the node itself takes over. */
export class WaitingRoom implements AsyncDisposable {
  reason = "starting";
  #server: HttpServer | undefined;

  /**
   * @param address "host:port"; empty = none. If it is in use, the node itself reports that later
   * @param doors makes connections secure. Default: they stay as they are
   */
  static async open(address: string, doors?: Pick<TlsListener, "secured">): Promise<WaitingRoom> {
    const room = new WaitingRoom();
    if (address === "" || (await busyAddresses([address])).length > 0) return room;
    room.#server = new HttpServer({
      notReady: () => room.reason,
      metricsType: "text/plain",
      metrics: () => Promise.resolve(""),
    });
    await room.#server.listen(address, doors && ((hear) => doors.secured(hear)));
    return room;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server?.close();
  }
}

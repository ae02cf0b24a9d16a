// The HTTP endpoints while a node is still looking for its cluster. It reports alive but not ready,
// so that orchestrators let it wait.

import { HttpServer } from "../../api/http/server.js";
import { busyAddresses } from "../../platform/free-ports.js";
import type { TlsListener } from "../../platform/tls-listener.js";

/** Serves requests until the node itself takes over. */
export class StartupServer implements AsyncDisposable {
  reason = "starting";
  #server: HttpServer | undefined;

  /**
   * @param address "host:port"; empty means none. If it is in use, the node itself reports that
   * later
   * @param tls wraps connections in TLS; by default they are plaintext
   */
  static async open(address: string, tls?: Pick<TlsListener, "wrap">): Promise<StartupServer> {
    const server = new StartupServer();
    if (address === "" || (await busyAddresses([address])).length > 0) return server;
    server.#server = new HttpServer({
      notReady: () => server.reason,
      metricsType: "text/plain",
      metrics: () => Promise.resolve(""),
    });
    await server.#server.listen(address, tls && ((receive) => tls.wrap(receive)));
    return server;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server?.close();
  }
}

// Makes the connections of a channel end with a signal. Closing a channel of grpc-js does not end a
// connection that is still being made. The operating system tries an address that has vanished for
// up to two minutes, and the process would live that long after its client was closed.

import { type ChannelOptions, experimental } from "@grpc/grpc-js";

/** The scheme of targets whose connections end with a signal. */
export const endingScheme = "holdfast";
const signalOption = "holdfast.signal";

type Uri = experimental.GrpcUri;

/** Finds the addresses of a host, each with the signal that ends its connections. */
class EndingResolver implements experimental.Resolver {
  readonly #names: experimental.Resolver;

  static getDefaultAuthority({ path }: Uri): string {
    return path;
  }

  constructor(target: Uri, listener: experimental.ResolverListener, options: ChannelOptions) {
    const signal: unknown = options[signalOption];
    const filter: experimental.ResolverListener = (result, ...more) => {
      if (!result.ok) return listener(result, ...more);
      // grpc-js hands the address to `net.connect`, which takes a signal beside host and port.
      const value = result.value.map(({ addresses }) => ({
        addresses: addresses.map((address) => ({ ...address, signal })),
      }));
      return listener({ ok: true, value }, ...more);
    };
    this.#names = experimental.createResolver({ ...target, scheme: "dns" }, filter, options);
  }

  updateResolution(): void {
    this.#names.updateResolution();
  }

  destroy(): void {
    this.#names.destroy();
  }
}

experimental.registerResolver(endingScheme, EndingResolver);

/** Options with which the connections to targets of {@link endingScheme} end with the signal. */
export function endingWith(signal: AbortSignal | undefined): ChannelOptions {
  return { [signalOption]: signal };
}

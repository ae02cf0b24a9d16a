// A gRPC name resolver that lets an AbortSignal cancel pending connections. Closing a grpc-js
// channel does not, so a connect to a vanished address would keep the process alive for up to two
// minutes after the client is closed.

import { type ChannelOptions, experimental } from "@grpc/grpc-js";
import { schemeOf } from "../../protocol/stream/dialing.js";

/** The URI scheme of targets whose connections can be aborted. */
export const abortableScheme = "holdfast";
const signalOption = "holdfast.signal";

type Uri = experimental.GrpcUri;

/** Resolves a host name and attaches the abort signal to each address. */
class AbortableResolver implements experimental.Resolver {
  readonly #create: () => experimental.Resolver;
  #resolver: experimental.Resolver | undefined;

  static getDefaultAuthority({ path }: Uri): string {
    return path;
  }

  constructor(target: Uri, listener: experimental.ResolverListener, options: ChannelOptions) {
    const signal: AbortSignal | undefined = options[signalOption];
    const filter: experimental.ResolverListener = (result, ...more) => {
      if (!result.ok) return listener(result, ...more);
      // grpc-js passes the address to `net.connect`, which accepts a signal besides host and port.
      const value = result.value.map(({ addresses }) => ({
        addresses: addresses.map((address) => ({
          ...address,
          // A closed channel retries once, and `net.connect` connects despite an earlier abort.
          get signal(): AbortSignal | undefined {
            signal?.throwIfAborted();
            return signal;
          },
        })),
      }));
      return listener({ ok: true, value }, ...more);
    };
    const scheme = schemeOf(target.path);
    this.#create = () => experimental.createResolver({ ...target, scheme }, filter, options);
  }

  updateResolution(): void {
    this.#resolver ??= this.#create();
    this.#resolver.updateResolution();
  }

  destroy(): void {
    this.#resolver?.destroy();
    // Timers retain a closed channel for minutes, and would retain the descriptor with it.
    this.#resolver = undefined;
  }
}

experimental.registerResolver(abortableScheme, AbortableResolver);

/** Channel options that attach `signal` to connections of {@link abortableScheme}. */
export function abortOptions(signal: AbortSignal | undefined): ChannelOptions {
  return { [signalOption]: signal };
}

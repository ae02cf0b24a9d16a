// Unprivileged clients that connect, send mutated requests and disconnect. The node must be
// unaffected.
import { readFileSync } from "node:fs";
import { connect as connectPlainly } from "node:net";
import { type ConnectionOptions, connect } from "node:tls";
import { Random } from "../../../src/base/random.js";
import { redisPipeline } from "./redis-samples.js";
import { frameStream, grpcCall, httpRequest, mutate } from "./samples.js";

/** The response timeout. Most malformed requests get no response. */
const timeoutMs = 15;
/** The number of concurrent callers. */
const concurrency = 16;

type Attempt = {
  readonly port: number;
  readonly tls: ConnectionOptions | undefined;
  readonly bytes: Buffer;
  /** Stays connected for longer, and never reads its responses. */
  readonly neverReads?: boolean;
};

/** The node under test. */
export type Target = {
  readonly address: string;
  readonly httpAddress: string;
  /** Certificate and key files of any node in its cluster. */
  readonly cert: string;
  readonly key: string;
  /** Its Redis ports, if any, and the token of a user of database 1. */
  readonly redis?: { readonly ports: readonly number[]; readonly token: string };
};

/** Sends many malformed requests to a node, the same ones for the same seed. */
export class FuzzClients {
  readonly #random: Random;
  readonly #ports: { readonly grpc: number; readonly http: number };
  readonly #redis: Target["redis"];
  readonly #node: ConnectionOptions;

  constructor(seed: number, target: Target) {
    const { address, httpAddress, cert, key } = target;
    this.#redis = target.redis;
    this.#random = new Random(seed);
    const portOf = (text: string): number => Number(text.split(":")[1]);
    this.#ports = { grpc: portOf(address), http: portOf(httpAddress) };
    this.#node = { cert: readFileSync(cert), key: readFileSync(key) };
  }

  /** Runs this many clients, some of them concurrently. */
  async run(count: number): Promise<void> {
    const attempts = Array.from({ length: count }, () => this.#next());
    const worker = async (): Promise<void> => {
      for (let attempt = attempts.pop(); attempt !== undefined; attempt = attempts.pop())
        await send(attempt);
    };
    await Promise.all(Array.from({ length: concurrency }, worker));
  }

  #next(): Attempt {
    const random = this.#random;
    if (this.#redis !== undefined && random.chance(0.5)) return this.#nextRedis(this.#redis);
    const isHttp = random.chance(0.2);
    const port = isHttp ? this.#ports.http : this.#ports.grpc;
    const sample = isHttp ? httpRequest : random.pick([grpcCall, frameStream]);
    const bytes = mutate(random, sample(random));
    if (random.chance(0.1)) return { port, tls: undefined, bytes };
    // A node certificate passes peer authentication, so the first peer message gets parsed.
    const credentials = random.chance(0.4) ? this.#node : {};
    const tls = { ...credentials, ...(isHttp ? {} : { ALPNProtocols: ["h2"] }) };
    return { port, tls, bytes };
  }

  #nextRedis({ ports, token }: NonNullable<Target["redis"]>): Attempt {
    const random = this.#random;
    const pipeline = redisPipeline(random, random.chance(0.8) ? token : undefined);
    const bytes = random.chance(0.5) ? mutate(random, pipeline) : pipeline;
    const tls = random.chance(0.05) ? undefined : {};
    return { port: random.pick(ports), tls, bytes, neverReads: random.chance(0.1) };
  }
}

function send({ port, tls, bytes, neverReads = false }: Attempt): Promise<void> {
  return new Promise((resolve) => {
    const host = "127.0.0.1";
    const socket =
      tls === undefined
        ? connectPlainly(port, host)
        : connect({ ...tls, port, host, rejectUnauthorized: false });
    const lingerMs = neverReads ? 20 * timeoutMs : timeoutMs;
    const disconnect = (): void => void setTimeout(() => socket.destroy(), lingerMs);
    socket.on("error", () => undefined);
    socket.on("close", () => resolve());
    socket.on("data", () => undefined);
    socket.once(tls === undefined ? "connect" : "secureConnect", () => {
      if (neverReads) socket.pause();
      socket.write(bytes, disconnect);
    });
    socket.setTimeout(5000, () => socket.destroy());
  });
}

// Unprivileged clients that connect, send mutated requests and disconnect. The node must be
// unaffected.
import { readFileSync } from "node:fs";
import { connect as connectPlainly } from "node:net";
import { type ConnectionOptions, connect } from "node:tls";
import { Random } from "../../../src/base/random.js";
import { redisPipeline } from "./redis-samples.js";
import { frameStream, grpcCall, httpRequest, mistaken } from "./samples.js";

/** The response timeout. Most malformed requests get no response. */
const timeoutMs = 15;
/** The number of concurrent callers. */
const atOnce = 16;

type Visit = {
  readonly port: number;
  readonly tls: ConnectionOptions | undefined;
  readonly bytes: Buffer;
  /** Stays connected for longer, and never reads its responses. */
  readonly isDeaf?: boolean;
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
export class Strangers {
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
  async visit(count: number): Promise<void> {
    const visits = Array.from({ length: count }, () => this.#next());
    const come = async (): Promise<void> => {
      for (let visit = visits.pop(); visit !== undefined; visit = visits.pop()) await pay(visit);
    };
    await Promise.all(Array.from({ length: atOnce }, come));
  }

  #next(): Visit {
    const random = this.#random;
    if (this.#redis !== undefined && random.chance(0.5)) return this.#nextOfRedis(this.#redis);
    const isHttp = random.chance(0.2);
    const port = isHttp ? this.#ports.http : this.#ports.grpc;
    const sample = isHttp ? httpRequest : random.pick([grpcCall, frameStream]);
    const bytes = mistaken(random, sample(random));
    if (random.chance(0.1)) return { port, tls: undefined, bytes };
    // A node certificate passes peer authentication, so the first peer message gets parsed.
    const shown = random.chance(0.4) ? this.#node : {};
    const tls = { ...shown, ...(isHttp ? {} : { ALPNProtocols: ["h2"] }) };
    return { port, tls, bytes };
  }

  #nextOfRedis({ ports, token }: NonNullable<Target["redis"]>): Visit {
    const random = this.#random;
    const pipeline = redisPipeline(random, random.chance(0.8) ? token : undefined);
    const bytes = random.chance(0.5) ? mistaken(random, pipeline) : pipeline;
    const tls = random.chance(0.05) ? undefined : {};
    return { port: random.pick(ports), tls, bytes, isDeaf: random.chance(0.1) };
  }
}

function pay({ port, tls, bytes, isDeaf = false }: Visit): Promise<void> {
  return new Promise((resolve) => {
    const host = "127.0.0.1";
    const socket =
      tls === undefined
        ? connectPlainly(port, host)
        : connect({ ...tls, port, host, rejectUnauthorized: false });
    const stayMs = isDeaf ? 20 * timeoutMs : timeoutMs;
    const leave = (): void => void setTimeout(() => socket.destroy(), stayMs);
    socket.on("error", () => undefined);
    socket.on("close", () => resolve());
    socket.on("data", () => undefined);
    socket.once(tls === undefined ? "connect" : "secureConnect", () => {
      if (isDeaf) socket.pause();
      socket.write(bytes, leave);
    });
    socket.setTimeout(5000, () => socket.destroy());
  });
}

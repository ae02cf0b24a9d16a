// One application process of demo:stampede. When it is told to, it asks for one key so many times
// at once; what it misses it loads from the database, which is the process that leads the
// demonstration.

import { join } from "node:path";
import { Redis } from "ioredis";
import type { connect } from "../../../src/sdk/index.js";
import { home } from "../../support/machine.js";

/** The order to a process. */
export type Storm = { readonly kind: "storm"; readonly key: string; readonly requests: number };

/** One answer: the version of the row that it shows, and how long it took. */
export type StormAnswer = { readonly row: number; readonly ms: number };

/** Its result. */
export type StormResult = {
  readonly kind: "result";
  readonly answers: readonly StormAnswer[];
  readonly errors: readonly string[];
};

/** A question to the database, and its answer. */
export type LoadQuestion = { readonly kind: "load"; readonly id: number };
export type LoadAnswer = { readonly kind: "row"; readonly id: number; readonly row: number };

/** Cache-aside as the client of each cache does it best. */
type Subject = (key: string) => Promise<string>;

/** A failover on a busy machine takes its time; nobody shall give up meanwhile. */
const patienceMs = 60_000;

const waiting = new Map<number, (row: number) => void>();
let questions = 0;

/** Asks the database, which takes a while. */
function load(): Promise<string> {
  const id = ++questions;
  return new Promise((resolve) => {
    waiting.set(id, (row) => resolve(`${row}`));
    process.send?.({ kind: "load", id } satisfies LoadQuestion);
  });
}

async function holdfast(addresses: string, isApart: boolean): Promise<Subject> {
  // As it is published, like the peer.
  const sdk = (await import(join(home, "dist/src/sdk/index.js"))) as { connect: typeof connect };
  const { text } = await import("../../../src/sdk/codec.js");
  const client = await sdk.connect({ endpoints: addresses.split(","), timeoutMs: patienceMs });
  const open = () => client.namespace("default", { codec: text });
  const shared = open();
  // With a namespace of his own no caller shares another's flight in this process, so that the
  // cluster itself has to hold all of them together.
  return async (key) => {
    const options = { hardTimeout: patienceMs };
    return (await (isApart ? open() : shared).getOrLoad(key, load, options)) ?? "";
  };
}

function ioredis(address: string): Subject {
  const redis = new Redis({ port: Number(address.split(":")[1]), enableAutoPipelining: true });
  return async (key) => {
    const cached = await redis.get(key);
    if (cached !== null) return cached;
    const loaded = await load();
    await redis.set(key, loaded);
    return loaded;
  };
}

async function run(subject: Subject, { key, requests }: Storm): Promise<StormResult> {
  const answers: StormAnswer[] = [];
  const errors: string[] = [];
  const ask = async (): Promise<void> => {
    const startedAt = performance.now();
    try {
      const row = Number(await subject(key));
      answers.push({ row, ms: performance.now() - startedAt });
    } catch (error) {
      errors.push(String(error));
    }
  };
  await Promise.all(Array.from({ length: requests }, ask));
  return { kind: "result", answers, errors };
}

const [kind = "", address = "", apart = ""] = process.argv.slice(2);
const subject = kind === "redis" ? ioredis(address) : await holdfast(address, apart !== "");
process.on("message", (message: Storm | LoadAnswer) => {
  if (message.kind === "row") {
    waiting.get(message.id)?.(message.row);
    waiting.delete(message.id);
    return;
  }
  void run(subject, message).then((result) => process.send?.(result));
});
process.on("disconnect", () => process.exit(0));
process.send?.({ kind: "ready" });

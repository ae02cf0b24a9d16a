// One application process of bench:origin and demo:cold. When it is told to, many callers in it ask
// for some keys at once. What they miss they load from the database: the process that leads the
// benchmark.

import { join } from "node:path";
import { Redis } from "ioredis";
import type { connect } from "../../../src/sdk/index.js";
import { home } from "../../support/machine.js";

/** Callers ask for the keys `prefix-0`, `prefix-1`, …, each for one and at most so long. */
export type Crowd = {
  readonly kind: "crowd";
  readonly prefix: string;
  readonly keys: number;
  readonly callers: number;
  readonly patienceMs: number;
};

/** The errors of callers that got no value, by code. */
export type CrowdResult = {
  readonly kind: "result";
  readonly failures: Readonly<Record<string, number>>;
};

export type RowQuestion = { readonly kind: "load"; readonly id: number };
/** `row` is missing if the database has failed. */
export type RowAnswer = { readonly kind: "row"; readonly id: number; readonly row?: string };

type Subject = (key: string, patienceMs: number) => Promise<unknown>;

const waiting = new Map<number, (answer: RowAnswer) => void>();
let questions = 0;

function load(): Promise<string> {
  const id = ++questions;
  return new Promise((resolve, reject) => {
    waiting.set(id, ({ row }) => {
      if (row === undefined) reject(new Error("the database has failed"));
      else resolve(row);
    });
    process.send?.({ kind: "load", id } satisfies RowQuestion);
  });
}

async function holdfast(addresses: string, namespace: string): Promise<Subject> {
  const sdk = (await import(join(home, "dist/src/sdk/index.js"))) as { connect: typeof connect };
  const { text } = await import("../../../src/sdk/codec.js");
  const client = await sdk.connect({ endpoints: addresses.split(",") });
  const items = client.namespace(namespace, { codec: text });
  return (key, hardTimeout) => items.getOrLoad(key, load, { hardTimeout });
}

function ioredis(address: string): Subject {
  const redis = new Redis({ port: Number(address.split(":")[1]), enableAutoPipelining: true });
  return async (key) => {
    const cached = await redis.get(key);
    if (cached === null) await redis.set(key, await load());
  };
}

async function run(subject: Subject, crowd: Crowd): Promise<CrowdResult> {
  const { prefix, keys, callers, patienceMs } = crowd;
  const failures: Record<string, number> = {};
  const ask = async (_: unknown, at: number): Promise<void> => {
    try {
      await subject(`${prefix}-${at % keys}`, patienceMs);
    } catch (error) {
      const code = (error as { code?: string }).code ?? "failed";
      failures[code] = (failures[code] ?? 0) + 1;
    }
  };
  await Promise.all(Array.from({ length: callers }, ask));
  return { kind: "result", failures };
}

const [kind = "", address = "", namespace = ""] = process.argv.slice(2);
const subject = kind === "redis" ? ioredis(address) : await holdfast(address, namespace);
process.on("message", (message: Crowd | RowAnswer) => {
  if (message.kind === "row") {
    waiting.get(message.id)?.(message);
    waiting.delete(message.id);
    return;
  }
  void run(subject, message).then((result) => process.send?.(result));
});
process.on("disconnect", () => process.exit(0));
process.send?.({ kind: "ready" });

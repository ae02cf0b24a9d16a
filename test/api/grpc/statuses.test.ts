// The status with which a call ends: at a stop, and for errors with long or ill-formed text.

import { setTimeout as delay } from "node:timers/promises";
import { status } from "@grpc/grpc-js";
import { expect, it, onTestFinished, vi } from "vitest";
import { errorStatus } from "../../../src/api/grpc/error-status.js";
import { Random } from "../../../src/base/random.js";
import { cache } from "../../../src/gen/messages.js";
import { adminServiceDefinition, cacheServiceDefinition } from "../../../src/gen/services.js";
import { CacheError } from "../../../src/model/cache-error.js";
import { CacheService } from "../../../src/service/cache-service.js";
import { eventually } from "../../eventually.js";
import { RawClient } from "../../integration/wire-call.js";
import { startOneNode } from "../../server/one-node.js";

const item = (key: string) => ({ namespace: "default", key: Buffer.from(key) });

it("lets calls finish at a stop, and ends the others with UNAVAILABLE", async () => {
  await using node = await startOneNode();
  const load = { ...item("k"), lease: "IF_MISS", wait_ms: 20_000 };
  await node.call("CacheService.Get", load);
  // The server's first keepalive ping is then due during the grace period.
  const beforePing = delay(4500);
  const { execute } = CacheService.prototype;
  const spy = vi.spyOn(CacheService.prototype, "execute");
  onTestFinished(() => spy.mockRestore());
  let finishSet = (): void => undefined;
  spy.mockImplementation(function (this: CacheService, ...args) {
    if (args[0].kind === "set") finishSet = () => execute.apply(this, args);
    else if (args[0].kind !== "delete") execute.apply(this, args);
  });
  const waiting = node.expectError("CacheService.Get", load);
  const stuck = node.expectError("CacheService.Delete", item("stuck"));
  const late = node.call("CacheService.Set", item("late"));
  const watch = node.stream("TopologyService.WatchTopology", {});
  const watched = new Promise((resolve) => watch.on("error", resolve).resume());
  await new Promise((resolve) => watch.once("data", resolve));
  await eventually(() => expect(spy).toHaveBeenCalledTimes(3));
  await beforePing;
  const stopped = node.running.stop();
  setTimeout(finishSet, 100);
  expect(await late).toMatchObject({ status: "STORED" });
  const { REFUSED, INDETERMINATE } = cache.v1.Error.Outcome;
  expect(await waiting).toMatchObject({ status: status.UNAVAILABLE, error: { outcome: REFUSED } });
  expect(await stuck).toMatchObject({
    status: status.UNAVAILABLE,
    error: { outcome: INDETERMINATE },
  });
  expect(await watched).toMatchObject({ code: status.UNAVAILABLE });
  await stopped;
});

/** Text with a surrogate pair at every offset at which an error might cut it. */
function hostileText(random: Random): string {
  const lengths = [0, 30, 62, 78, 97, 126, 198, 254, 990, 9000];
  const head = "a".repeat((lengths[random.u32() % lengths.length] ?? 0) + (random.u32() % 3));
  const tails = ["😀".repeat(60), "\ud83d", "\ude00x", "%\0\r\n", "é ".repeat(2000)];
  return head + tails[random.u32() % tails.length];
}

type Fields = Record<string, unknown>;

/** The fields that make a request reach the check of its other fields. */
const valid: Fields = { ...item("k"), name: "default" };

/** Copies of a message in which one field of any depth has the text. */
function variantsOf(message: Fields, text: string): Fields[] {
  const variants: Fields[] = [];
  for (const name in message) {
    const value = message[name];
    if (typeof value === "string") variants.push({ [name]: text });
    else if (value instanceof Uint8Array) variants.push({ [name]: Buffer.from(text) });
    else if (Array.isArray(value)) variants.push({ [name]: [text] }, { [name]: Buffer.from(text) });
    else if (value === null) {
      const types = Object.values(cache.v1).filter((type) => typeof type === "function");
      const names = new Set(types.flatMap((type) => Object.keys(type.prototype)));
      variants.push(
        { [name]: text },
        ...[...names].map((inner) => ({ [name]: { [inner]: text } })),
      );
    } else if (typeof value === "object") variants.push({ [name]: { [text]: text } });
  }
  return variants;
}

it("answers any text in any request field with a status of its own", async () => {
  await using node = await startOneNode();
  using client = new RawClient(node.address);
  const random = new Random(Number(process.env["SEED"] ?? 1));
  const methods = [
    ...Object.values(cacheServiceDefinition),
    ...Object.values(adminServiceDefinition),
  ];
  let errors = 0;
  for (const method of methods.filter((one) => !one.requestStream && !one.responseStream)) {
    const encode = (fields: Fields) => method.requestSerialize({ ...valid, ...fields } as never);
    const blank = method.requestDeserialize(Buffer.alloc(0)) as unknown as Fields;
    const texts = [`${"a".repeat(98)}😀`, hostileText(random), hostileText(random)];
    const requests = new Map<string, Buffer>();
    for (const text of texts) {
      for (const variant of variantsOf(blank, text)) {
        const bytes = attempt(() => encode(variant));
        // Fields of other types drop the text.
        if (bytes?.includes(Buffer.from(text.slice(0, 30)))) requests.set(`${bytes}`, bytes);
      }
    }
    const raw = { ...method, requestSerialize: (bytes: Buffer) => bytes };
    const calls = [...requests.values()].map((bytes) => client.tryCall(raw as never, bytes, 2000));
    for (const result of await Promise.all(calls)) {
      if (result.ok || result.refusal.status === status.DEADLINE_EXCEEDED) continue;
      errors++;
      expect(result.refusal.code, `${method.path} ${result.refusal.message}`).not.toBe("");
    }
  }
  expect(errors).toBeGreaterThan(100);
});

function attempt<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}

it.each([
  [0, 0],
  [16, 4],
  [16, 32],
  [64, 1],
  [64, 5000],
])("keeps an error with %i shards of %i near caches within a trailer", (shards, caches) => {
  const missing = Array.from({ length: caches }, (_, at) => (at ? `near-cache-${at}` : "node-1"));
  const part = { slots: { lo: 9000, hi: 9999 }, epoch: 5000, sequence: 2 ** 40, missing };
  const unreached = Array.from({ length: shards }, (_, shard) => ({ shard, ...part }));
  const failure = new CacheError("INDETERMINATE", "😀 ".repeat(4000), { details: { unreached } });
  const { code, details, metadata } = errorStatus(failure);
  const bytes = metadata.get("holdfast-error-bin")[0] as Buffer;
  const error = cache.v1.Error.decode(bytes);
  expect(code).toBe(status.DEADLINE_EXCEEDED);
  expect(bytes.length).toBeLessThan(3100);
  expect(encodeURI(details).length + bytes.toString("base64").length).toBeLessThan(7500);
  expect(error.message).toMatch(/^(😀 ?)+\.\.\. \(\d+ more bytes\)$/u);
  expect(error.unreached).toHaveLength(shards);
  for (const one of error.unreached) {
    const names = one.missing ?? [];
    const omitted = /^\((\d+) more\)$/.exec(names.at(-1) ?? "")?.[1];
    expect(omitted ? names.length - 1 + Number(omitted) : names.length).toBe(caches);
    expect(omitted !== undefined).toBe(caches > 4);
  }
});

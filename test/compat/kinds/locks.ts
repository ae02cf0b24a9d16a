// A lock that is held while the cluster stops, one that was released, and a used-up rate limit.
import { expect } from "vitest";
import { json } from "../../../src/sdk/index.js";
import { createNamespace, type DataKind, keptPolicy } from "./kind.js";

type Work = (held: { readonly fence: number }) => unknown;

const limit = { max: 2, per: "10d" };

export const locks: DataKind = {
  since: 3,
  async write({ client, version }) {
    await createNamespace(client, "locks", { ...keptPolicy, min_in_sync: "2" });
    const items = client.namespace("locks", { codec: json<number>() });
    // Early releases take the options before the work.
    const lock = (key: string, options: object, work: Work): Promise<number> =>
      Reflect.apply(items.lock, items, version < 7 ? [key, options, work] : [key, work, options]);
    await items.set("last fence", await lock("released", {}, ({ fence }) => fence));
    await new Promise((onHeld) => {
      void lock("held", { ttl: "1d" }, () => new Promise(() => onHeld(undefined)));
    });
    await items.limit("calls", limit);
    await items.limit("calls", limit);
  },
  async check({ client }) {
    const items = client.namespace("locks", { codec: json<number>() });
    await expect(items.lock("held", () => "taken", { wait: 0 })).rejects.toMatchObject({
      code: "DEADLINE_EXCEEDED",
    });
    const lastFence = (await items.get("last fence")) ?? Number.POSITIVE_INFINITY;
    expect(await items.lock("released", ({ fence }) => fence)).toBeGreaterThan(lastFence);
    expect(await items.limit("calls", limit)).toMatchObject({ allowed: false });
  },
};

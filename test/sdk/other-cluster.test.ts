// A client stays with its cluster when a single connection leads to another one, and connects only
// to its endpoints if so configured.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { type CacheClient, connect, text } from "../../src/sdk/index.js";
import { cachectl } from "../cli/run-cachectl.js";
import { eventually } from "../eventually.js";
import { type OneNode, startOneNode } from "../server/one-node.js";
import { Forwarder } from "./forwarder.js";

let advertised: Forwarder;
let ours: OneNode;
let other: OneNode;
const timeoutMs = 60_000;

const itemsOf = (client: CacheClient) => client.namespace("default", { codec: text });

async function storedIn({ address }: OneNode, key: string): Promise<string | undefined> {
  await using client = await connect({ endpoints: [address], endpointsOnly: true, timeoutMs });
  return await itemsOf(client).get(key);
}

beforeAll(async () => {
  advertised = await Forwarder.start();
  const flags = { advertise: advertised.address };
  [ours, other] = await Promise.all([startOneNode({ flags }), startOneNode()]);
});
afterEach(() => vi.unstubAllEnvs());
afterAll(async () => {
  advertised[Symbol.dispose]();
  await Promise.all([ours[Symbol.asyncDispose](), other[Symbol.asyncDispose]()]);
});

it("verifies the socket to a node", async () => {
  await advertised.set(ours.address);
  await using client = await connect({ endpoints: [advertised.address], timeoutMs });
  const key = "verified";
  await itemsOf(client).set(key, "before");
  const socketBytes = (): number =>
    advertised.frameSockets.reduce((sum, one) => sum + one.bytesRead, 0);
  // In normal operation, requests use the raw socket instead of gRPC.
  await eventually(async () => {
    const before = socketBytes();
    await itemsOf(client).set(key, "x".repeat(1000));
    expect(socketBytes() - before).toBeGreaterThan(1000);
  });

  advertised.repoint(other.address);
  await eventually(async () => {
    await itemsOf(client).set(key, "after");
    expect(advertised.frameSockets.length).toBeGreaterThan(0);
  });
  await itemsOf(client).set(key, "after");
  expect(await storedIn(other, key)).toBeUndefined();
  expect(await storedIn(ours, key)).toBe("after");
});

describe("HOLDFAST_ENDPOINTS_ONLY", () => {
  it.each([
    ["true", undefined, false],
    ["1", undefined, false],
    ["off", undefined, true],
    ["", undefined, true],
    ["true", false, true],
  ])(
    "= %j with the option %s: uses advertised addresses = %s",
    async (value, endpointsOnly, isUsed) => {
      await advertised.set(ours.address);
      vi.stubEnv("HOLDFAST_ENDPOINTS_ONLY", value);
      await using client = await connect({ endpoints: [ours.address], endpointsOnly, timeoutMs });
      await itemsOf(client).set("variable", value);
      expect(advertised.connections > 0).toBe(isUsed);
    },
  );

  it("is rejected with another value", async () => {
    vi.stubEnv("HOLDFAST_ENDPOINTS_ONLY", "maybe");
    await expect(async () => connect({ endpoints: [ours.address] })).rejects.toThrow(
      /true or false/,
    );
  });
});

it.each([true, false])("keeps --endpoints-only = %s in a profile", async (isOnly) => {
  await advertised.set(ours.address);
  const folder = mkdtempSync(join(tmpdir(), "holdfast-profile-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const terminal = { env: { XDG_CONFIG_HOME: folder } };
  const flags = ["--endpoints", ours.address, ...(isOnly ? ["--endpoints-only"] : [])];
  await cachectl(["profile", "add", "tunnel", ...flags], terminal);
  const set = ["--profile", "tunnel", "--timeout", "60s", "set", "profile", `${isOnly}`];
  expect(await cachectl(set, terminal)).toMatchObject({ code: 0 });
  expect(await storedIn(ours, "profile")).toBe(`${isOnly}`);
  expect(advertised.connections === 0).toBe(isOnly);
});

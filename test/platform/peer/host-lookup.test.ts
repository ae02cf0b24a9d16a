// Peers behind a slow or failing name server, whose answers the test controls.
import dns from "node:dns";
import { afterEach, expect, it, vi } from "vitest";
import { lookupPeer } from "../../../src/platform/peer/host-lookup.js";
import { eventually } from "../../eventually.js";
import { carriers, n1, n2, noopLogger, startNode, stopAll } from "./peer-nodes.js";

afterEach(() => {
  stopAll();
  vi.restoreAllMocks();
});

type Answer = (error: { code: string } | null, addresses?: dns.LookupAddress[]) => void;

/** Returns the callbacks of all lookups from now on. */
function holdLookups(): Answer[] {
  const held: Answer[] = [];
  const hold = (_name: string, _options: object, done: Answer) => held.push(done);
  vi.spyOn(dns, "lookup").mockImplementation(hold as never);
  vi.spyOn(dns.promises, "lookup").mockReturnValue(new Promise<never>(() => {}));
  return held;
}

it.each(carriers)("reaches a peer by %s after a lookup that outlasts attempts", async (carrier) => {
  const info = vi.fn();
  const { transport } = await startNode(n1, 0, { logger: { ...noopLogger, info } });
  const { port } = await startNode(n2, 0, { carrier });
  const held = holdLookups();
  transport.setAddress(n2, `${carrier}.test:${port}`);
  await eventually(() => expect(info).toHaveBeenCalled());
  held[0]?.(null, [{ address: "127.0.0.1", family: 4 }]);
  await eventually(() => expect(transport.peerInfo(n2)).toBeDefined());
});

it.each(["127.0.0.1", "localhost"])("falls back to gRPC at %s without a resolver", async (host) => {
  const { transport } = await startNode(n1, 0);
  const { port } = await startNode(n2, 0, { carrier: "grpc" });
  // Every failed attempt would leave one behind, with its descriptor.
  const resolvers = vi.spyOn(dns.promises, "Resolver").mockImplementation(class {} as never);
  transport.setAddress(n2, `${host}:${port}`);
  await eventually(() => expect(transport.peerInfo(n2)).toBeDefined());
  expect(resolvers).not.toHaveBeenCalled();
});

it("shares a lookup, and uses the last address until the name server knows better", async () => {
  const held = holdLookups();
  const resolve = (...answer: Parameters<Answer> | []) =>
    new Promise((done) => {
      lookupPeer("moving.test", {}, (error, address) => done(error ?? address));
      if (answer.length !== 0) held.shift()?.(...answer);
    });
  expect(await resolve()).toEqual(new Error("the DNS lookup of moving.test is slow"));
  expect(await resolve(null, [{ address: "127.0.0.2", family: 4 }])).toBe("127.0.0.2");
  expect([await resolve(), await resolve(), held.length]).toEqual(["127.0.0.2", "127.0.0.2", 1]);
  expect(await resolve({ code: "EAI_AGAIN" })).toBe("127.0.0.2");
  expect(await resolve(null, [{ address: "127.0.0.3", family: 4 }])).toBe("127.0.0.3");
  expect(await resolve({ code: "ENOTFOUND" })).toEqual({ code: "ENOTFOUND" });
});

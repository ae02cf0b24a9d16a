// Adds an unknown field to every object that an application passes to the package. Each call must
// fail before it has any effect. The compiler supplies the list, so a new method is covered too.
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import session from "express-session";
import { expect, it, onTestFinished, vi } from "vitest";
import { connect as connectByFetch } from "../../src/sdk/fetch.js";
import { CacheClient, CacheError, text } from "../../src/sdk/index.js";
import { FakeCache } from "../../src/sdk/testing.js";
import { OriginWorker } from "../../src/workers/origin/index.js";
import { entryPoints, type ObjectParameter, objectParameters } from "./object-parameters.js";

/** Objects that come from a framework or from the client itself, and may have more fields. */
const notWrittenByApplications = [
  /^\S+ CacheError /,
  / telemetry$/,
  /^PolicyAdmin \w+ 1 preview\b/,
  /^ReplicaAdmin repair 0/,
  /^KeyvHoldfast setMany 0/,
  /^\.\/session sessionStore 0/,
  /^\.\/drizzle holdfastCache 1/,
];

/** The schema of the worker's configuration file checks these, and has its own tests. */
const nestedInWorkerOptions = /^\.\/origin OriginWorker\.start 0 ./;

const labelOf = ({ owner, name, at, path }: ObjectParameter): string =>
  `${owner} ${name} ${at} ${path.join(".")}`;

/** A listener that counts connections, and clients of every kind that would use it. */
async function startClients() {
  const effects: string[] = [];
  const server = createServer((socket) => {
    effects.push("a connection");
    socket.destroy();
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const endpoints = [`127.0.0.1:${(server.address() as AddressInfo).port}`];
  const client = new CacheClient({ endpoints });
  onTestFinished(() => client.close().then(() => void server.close()));
  const fetch = vi.fn(() => Promise.reject(effects.push("a request")));
  const edge = connectByFetch({ endpoints: [`http://${endpoints[0]}`], fetch });
  const fake = new FakeCache();
  const { admin } = client;
  const receivers: Record<string, object[]> = {
    CacheClient: [client],
    FakeCache: [fake],
    FetchCache: [edge],
    Session: [client.session()],
    NamespaceClient: [client, client.session(), fake].map((one) =>
      one.namespace("default", { codec: text }),
    ),
    FetchNamespace: [edge.namespace("default")],
    AdminClient: [admin],
    MemoryAdmin: [admin.memory],
    PolicyAdmin: [admin.policy],
    ReplicaAdmin: [admin.replicas],
    UserAdmin: [admin.users],
    OriginWorker: [OriginWorker.prototype],
  };
  for (const [entry, file] of entryPoints()) receivers[entry] = [await import(file)];
  return { receivers, effects, endpoints, fake };
}

function argumentsFor(
  parameter: ObjectParameter,
  endpoints: string[],
  cache: FakeCache,
): unknown[] {
  const { owner, name, samples, at, path } = parameter;
  const query = () => Promise.reject(new Error("the query ran"));
  const leading: Record<string, unknown[]> = {
    sessionStore: [session, cache],
    cached: samples.length === 2 ? [query] : [cache, query],
    compressed: [text],
  };
  const args = Object.assign(
    [...samples],
    leading[name] ?? (/^\.\/(?!fetch|origin)/.test(owner) && [cache]),
  );
  // Each enclosing object has the fields without which it would fail for another reason.
  const objectAt = (depth: number): object => {
    const field = path[depth];
    if (field === undefined) return { unheardOf: 1, ...(path[0] === "fallback" && { endpoints }) };
    if (field === "0") return [objectAt(depth + 1)];
    return {
      ...(parameter.name.match(/connect|CacheClient/) && { endpoints }),
      [field]: objectAt(depth + 1),
    };
  };
  args[at] = objectAt(0);
  return args;
}

async function invoke(receiver: object, path: string, args: unknown[]): Promise<void> {
  const [name = "", method] = path.split(".");
  const member = Reflect.get(receiver, name);
  if (method !== undefined) return invoke(member, method, args);
  const result = /^[A-Z]/.test(name) ? new member(...args) : await member.apply(receiver, args);
  if (name === "keys") await result.next();
}

it("rejects an unknown field in every object that an application writes", async () => {
  const { receivers, effects, endpoints, fake } = await startClients();
  const items = fake.namespace("default", { codec: text });
  await items.set("default", "old", { ttl: "1m" });
  const before = await items.lookup("default");
  const parameters = objectParameters().filter((one) =>
    [...notWrittenByApplications, nestedInWorkerOptions].every((it) => !it.test(labelOf(one))),
  );
  const accepted: string[] = [];
  for (const parameter of parameters) {
    // A new class needs an instance above.
    for (const receiver of receivers[parameter.owner] ?? [{}]) {
      const args = argumentsFor(parameter, endpoints, fake);
      const error = await invoke(receiver, parameter.name, args).catch((reason) => reason);
      const isRejected = error instanceof CacheError && error.code === "INVALID_ARGUMENT";
      if (!isRejected || !error.message.includes("unheardOf")) {
        accepted.push(`${labelOf(parameter)}: ${error}`);
      }
    }
  }
  expect(accepted).toEqual([]);
  expect(parameters.length).toBeGreaterThan(100);
  expect(effects).toEqual([]);
  expect(await items.lookup("default")).toEqual(before);
});

// Type-level tests of the client, checked by `tsc`.
import { expectTypeOf, it } from "vitest";
import {
  type Cache,
  type CacheClient,
  type CacheError,
  type ClusterMap,
  type Codec,
  type GetOptions,
  json,
  type Lookup,
  type NamespaceClient,
  type ReadMode,
  type SetResult,
  type WriteConcern,
  type WriteOptions,
} from "../../src/sdk/index.js";
import { FakeCache } from "../../src/sdk/testing.js";

type User = { readonly name: string };

it("infers value types from the codec", () => {
  const cache: Cache = new FakeCache();
  const users = cache.namespace("users", { codec: json<User>() });
  expectTypeOf(users).toEqualTypeOf<NamespaceClient<User>>();
  expectTypeOf(users.get).returns.resolves.toEqualTypeOf<User | undefined>();
  expectTypeOf(users.getMany).returns.resolves.toEqualTypeOf<(User | undefined)[]>();
  expectTypeOf(users.setMany).returns.resolves.toEqualTypeOf<SetResult[]>();
  expectTypeOf(users.set).parameter(1).toEqualTypeOf<User>();
  expectTypeOf(cache.namespace("raw").get).returns.resolves.toEqualTypeOf<Uint8Array | undefined>();
  expectTypeOf(cache.session().namespace("users", { codec: json<User>() })).toEqualTypeOf(users);
});

it("narrows hits and misses", () => {
  const narrowed = (lookup: Lookup<User>) =>
    lookup.status === "HIT" ? lookup.value : lookup.loadStamp;
  expectTypeOf(narrowed).returns.toEqualTypeOf<User | number>();
  // @ts-expect-error a miss has no value
  const wrong = (lookup: Lookup<User>) => lookup.value;
  expectTypeOf(wrong).toBeFunction();
});

it("types events by their names", () => {
  const listen = (client: CacheClient) => {
    client.on("topology", (event) =>
      expectTypeOf(event).toEqualTypeOf<{ readonly map: ClusterMap }>(),
    );
    client.on("retry", ({ error }) => expectTypeOf(error).toEqualTypeOf<CacheError>());
    // @ts-expect-error there is no such event
    client.on("weather", () => undefined);
  };
  expectTypeOf(listen).toBeFunction();
});

it("restricts option values", () => {
  expectTypeOf<GetOptions["readMode"]>().toEqualTypeOf<ReadMode | undefined>();
  expectTypeOf<WriteOptions["writeConcern"]>().toEqualTypeOf<WriteConcern | undefined>();
});

it("takes codecs of any type", () => {
  const dates: Codec<Date> = {
    encode: (date) => Buffer.from(date.toISOString()),
    decode: (bytes) => new Date(Buffer.from(bytes).toString()),
  };
  expectTypeOf(
    new FakeCache().namespace("days", { codec: dates }).get,
  ).returns.resolves.toEqualTypeOf<Date | undefined>();
});

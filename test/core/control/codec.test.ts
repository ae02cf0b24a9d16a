// Encoding of log entries, results and snapshots: round trips and detection of invalid input.
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { findStateViolation } from "../../../jepsen-like/invariants/control-state.js";
import { DecodeError } from "../../../src/base/binary.js";
import {
  decodeControlState,
  decodeLoggedCommand,
  encodeControlState,
  encodeLoggedCommand,
  resultFormat,
} from "../../../src/core/control/codec.js";
import type {
  Command,
  CommandResult,
  LoggedCommand,
} from "../../../src/core/control/commands/command.js";
import { initialControlState } from "../../../src/core/control/state/control-state.js";
import { stateHash } from "../../../src/core/control/state/state-hash.js";
import { errorTable } from "../../../src/model/cache-error.js";
import { supportedVersions } from "../../../src/model/cluster-version.js";
import { settingRows } from "../../../src/model/namespace-config.js";
import { defaultSettings } from "../../../src/model/settings.js";
import { type Machine, shards, threeNodes } from "./machine.js";

const { newest } = supportedVersions;

const parameters = { seed: 20_250_102, numRuns: 300 };
const counter = fc.maxSafeNat() as fc.Arbitrary<never>;
const text = fc.string({ unit: "grapheme", maxLength: 20 });
const member = fc.record({ node: text as fc.Arbitrary<never>, incarnation: counter });
const goal = fc.option(fc.double(), { nil: undefined });
const members = fc.array(member, { maxLength: 4 });
const expectation = fc.record({ shard: counter, epoch: counter, configVersion: counter });
const config = fc.record(
  Object.fromEntries(
    settingRows.map(([key, setting]): [string, fc.Arbitrary<unknown>] => {
      if (setting.kind === "choice") return [key, fc.constantFrom(...setting.allowed)];
      if (setting.kind === "letters") return [key, fc.constantFrom("none", setting.letters)];
      return [key, setting.kind === "toggle" ? fc.boolean() : counter];
    }),
  ),
);
const items = <T>(fields: { [K in keyof T]: fc.Arbitrary<T[K]> }) =>
  fc.array(fc.record(fields), { maxLength: 4 });

const grants = items({
  role: fc.constantFrom("reader", "writer", "operator", "admin"),
  namespaces: text,
});

const texts = fc.array(text, { maxLength: 3 });
const incomingLink = {
  clusterId: text,
  name: text,
  address: text,
  namespaces: texts,
  forwarded: texts,
};

/** Generators for the fields of each kind of command. */
const contents: { [K in Command["kind"]]: Record<string, fc.Arbitrary<unknown>> } = {
  bootstrap: {
    clusterId: text,
    settings: fc.record({
      ...Object.fromEntries(Object.keys(defaultSettings).map((name) => [name, fc.double()])),
      copies: counter,
      onNoReplica: fc.constantFrom("wait", "cold"),
      autoUpgrade: fc.boolean(),
      autoVoters: fc.option(fc.boolean(), { nil: undefined }),
      autoBalance: fc.boolean(),
      autoSplit: fc.boolean(),
      journal: fc.constantFrom("off", "written", "synced"),
      leaseGoalMs: goal,
      home: text,
      survive: fc.constantFrom("zone", "region"),
      followers: counter,
      onHomeLost: fc.constantFrom("cold", "stale"),
      nextRegion: text,
      givenUp: text,
      leftOut: text,
      links: text,
      removedLinks: texts,
      incomingLinks: items(incomingLink),
      autoVerify: fc.boolean(),
      redisEvents: fc.constantFrom("cluster", "node"),
    }),
    shardCount: counter,
  },
  register: {
    node: text,
    storeId: text,
    bootId: text,
    address: text,
    httpAddress: text,
    region: text,
    zone: text,
    memoryBytes: counter,
  },
  failover: {
    fence: fc.option(member, { nil: undefined }),
    items: items({ expect: expectation, to: member, cold: fc.boolean(), keptThrough: counter }),
    reason: text,
  },
  unfence: { node: member },
  "set-node-state": {
    node: member,
    state: fc.constantFrom("ACTIVE", "DRAINING", "GONE"),
    resting: fc.boolean(),
    reason: text,
  },
  "change-copies": { items: items({ expect: expectation, join: members, drop: members }) },
  "change-in-sync": { expect: expectation, by: member, inSync: members },
  "promote-followers": {
    items: items({ expect: expectation, to: member, keptThrough: counter }),
    reason: text,
  },
  "change-followers": { items: items({ expect: expectation, join: members, drop: members }) },
  "begin-hand-over": { items: items({ expect: expectation, to: member }), reason: text },
  "hand-over-shard": {
    shard: counter,
    to: fc.option(fc.string({ minLength: 1 }), { nil: undefined }),
    reason: text,
  },
  transfer: { items: items({ expect: expectation, to: member, lastSequence: counter }) },
  "abort-hand-over": { items: items({ expect: expectation }), reason: text },
  "create-namespace": { name: text, config },
  "set-namespace": {
    name: text,
    config,
    expectVersion: fc.option(counter, { nil: undefined }),
    setsReadMode: fc.option(fc.boolean(), { nil: undefined }),
  },
  "flush-namespace": { name: text },
  "delete-namespace": { name: text },
  effective: { items: items({ namespace: counter, version: counter }) },
  "begin-moves": {
    items: items({ shard: counter, from: member, to: member }),
    together: fc.boolean(),
    parent: counter,
    reason: text,
  },
  "begin-split": { shard: counter, at: counter, reason: text },
  split: { expect: expectation, lastSequence: counter },
  "begin-merge": { at: counter, reason: text },
  merge: {
    items: fc.array(fc.record({ expect: expectation, lastSequence: counter, time: counter })),
  },
  "begin-drain": { node: member, reason: text },
  "cancel-operation": { id: counter, reason: text },
  "report-loss": {
    shard: counter,
    fromEpoch: counter,
    toEpoch: counter,
    by: member,
    lostCount: counter,
  },
  "raise-version": { to: fc.constant(2), reason: text },
  "change-settings": {
    change: fc.record({
      leaseMs: fc.option(counter, { nil: undefined }),
      copies: fc.option(counter, { nil: undefined }),
      autoUpgrade: fc.option(fc.boolean(), { nil: undefined }),
      autoVoters: fc.option(fc.boolean(), { nil: undefined }),
      home: fc.option(text, { nil: undefined }),
      survive: fc.constantFrom("zone", "region", undefined),
      followers: fc.option(counter, { nil: undefined }),
      regionPatienceMs: fc.option(counter, { nil: undefined }),
      onHomeLost: fc.constantFrom("cold", "stale", undefined),
      nextRegion: fc.option(text, { nil: undefined }),
      givenUp: fc.option(text, { nil: undefined }),
    }),
  },
  "step-lease": {
    expect: fc.record({ leaseMs: fc.double(), leaseWaitMs: fc.double(), leaseGoalMs: goal }),
  },
  "settle-newcomers": { nodes: members },
  "settle-returns": { returned: members, missing: members },
  activate: {
    node: member,
    copies: fc.array(
      fc.record({
        shard: fc.nat(),
        lo: fc.nat(),
        hi: fc.nat(),
        last: fc.nat(),
        alone: fc.boolean(),
      }),
      { maxLength: 3 },
    ),
  },
  "leave-regions-out": { regions: text, reason: text },
  "move-memory": {
    from: text,
    to: text,
    bytes: fc.nat(),
    expectVersions: fc.array(fc.nat(), { maxLength: 2 }),
    reason: text,
  },
  "raise-lock-ttl": { name: fc.string(), ttlMs: fc.nat() },
  "end-lock-wait": { since: fc.nat(), ttlMs: fc.nat() },
  "add-links": { names: texts },
  "miss-flush": { name: text },
  "dismiss-flush": { name: text, through: fc.option(fc.nat(), { nil: undefined }) },
  "report-import-loss": {
    name: text,
    slots: fc.array(fc.record({ lo: fc.nat(16_383), hi: fc.nat(16_383) }), { maxLength: 3 }),
  },
  "accept-import-loss": { name: text, through: fc.nat() },
  "register-jobs": {
    jobs: fc.array(
      fc.record({
        kind: fc.constantFrom("cdc", "purge"),
        name: text,
        user: text,
        namespaces: texts,
      }),
    ),
  },
  "forget-jobs": { jobKind: fc.constantFrom("cdc", "purge"), names: texts },
  "end-standby": { shard: fc.nat(), since: counter, by: member },
  "promote-standby": {
    by: member,
    items: items({ expect: expectation, keptThrough: counter, notedThrough: counter }),
  },
  "report-promotion": {
    shard: fc.nat(),
    epoch: counter,
    items: fc.record({ kept: counter, dropped: counter }),
  },
  "remove-link": { name: text },
  "put-incoming-link": { link: fc.record(incomingLink), replaces: texts },
  "report-stale": {
    shard: fc.nat(),
    epoch: fc.nat(),
    namespaces: fc.array(fc.string()),
    items: fc.nat(),
  },
  offer: {
    by: member,
    items: fc.array(
      fc.record({
        ...{ shard: fc.nat(), since: fc.nat(), last: fc.nat(), isWhole: fc.boolean() },
        ...{ isIntact: fc.boolean(), isFailed: fc.boolean(), isOverdue: fc.boolean() },
        lacking: fc.array(fc.nat()),
      }),
    ),
  },
  restore: { shard: fc.nat(), since: fc.nat(), by: member },
  "recover-namespace": { name: fc.string(), locks: fc.boolean() },
  "apply-policy": {
    settings: fc.record({ leaseMs: counter, copies: counter, autoUpgrade: fc.boolean() }),
    namespaces: items({ name: text, config }),
    users: items({ name: text, grants }),
    prunesNamespaces: fc.boolean(),
    prunesUsers: fc.boolean(),
    discards: fc.array(counter),
  },
  "create-user": { name: text, grants },
  "delete-user": { name: text },
  "change-grants": { name: text, add: grants, remove: grants },
  "add-token": {
    name: text,
    id: text,
    hash: text,
    expiresAt: fc.option(fc.double(), { nil: undefined }),
  },
  "revoke-access": {
    name: text,
    tokens: fc.array(text, { maxLength: 4 }),
    allTokens: fc.boolean(),
    certificatesBefore: counter,
  },
  "note-request": { reason: text, repair: fc.constantFrom(undefined, { shard: 3, node: "n2" }) },
  "note-change": { of: fc.constantFrom("leader", "voters"), to: text, reason: text },
};

const command = fc.oneof(
  ...Object.entries(contents).map(([kind, content]) =>
    fc.record({ kind: fc.constant(kind), ...content }),
  ),
) as unknown as fc.Arbitrary<Command>;

const loggedCommand: fc.Arbitrary<LoggedCommand> = fc.record({
  requestId: fc.option(text, { nil: undefined }),
  basisIndex: counter,
  at: fc.double(),
  by: fc.option(text, { nil: undefined }),
  command,
});

const result = fc.oneof(
  fc.record({
    ok: fc.constant(true),
    index: counter,
    conflicts: fc.array(counter),
    value: counter,
  }),
  fc.record({
    ok: fc.constant(false),
    index: counter,
    code: fc.constantFrom(...Object.keys(errorTable)),
    message: text,
  }),
) as fc.Arbitrary<CommandResult>;

describe("round trips", () => {
  it("preserve every logged command", () => {
    fc.assert(
      fc.property(loggedCommand, (logged) => {
        expect(decodeLoggedCommand(encodeLoggedCommand(logged, newest))).toEqual(logged);
      }),
      parameters,
    );
  });

  it("preserve every result", () => {
    fc.assert(
      fc.property(result, (one) => {
        expect(resultFormat.decode(resultFormat.encode(one, 1))).toEqual(one);
      }),
      parameters,
    );
  });

  it("preserve an empty and a fully populated state", () => {
    for (const state of [initialControlState, populatedMachine().state]) {
      expect(decodeControlState(encodeControlState(state))).toEqual(state);
    }
  });
});

describe("invalid input", () => {
  /** Decoding may only throw DecodeError, and anything that decodes must encode again. */
  const decodeCheck = <T>(decode: (bytes: Uint8Array) => T, encode: (value: T) => Uint8Array) => {
    return (bytes: Uint8Array) => {
      try {
        encode(decode(bytes));
      } catch (error) {
        expect(error).toBeInstanceOf(DecodeError);
      }
    };
  };
  const formats = [
    ["command", decodeCheck(decodeLoggedCommand, (logged) => encodeLoggedCommand(logged, newest))],
    [
      "result",
      decodeCheck(
        (bytes) => resultFormat.decode(bytes),
        (one) => resultFormat.encode(one, 1),
      ),
    ],
    ["state", decodeCheck(decodeControlState, encodeControlState)],
  ] as const;

  it.each(formats)("of random bytes for a %s throws only DecodeError", (_, check) => {
    fc.assert(fc.property(fc.uint8Array({ maxLength: 200 }), check), parameters);
    const prefixed = fc.uint8Array({ maxLength: 200 }).map((bytes) => Uint8Array.of(1, ...bytes));
    fc.assert(fc.property(prefixed, check), parameters);
  });

  it("with one changed byte is rejected or decodes to a different state", () => {
    const bytes = encodeControlState(populatedMachine().state);
    const check = decodeCheck(decodeControlState, encodeControlState);
    for (let at = 0; at < bytes.length; at++) {
      const broken = bytes.slice();
      broken[at] = (broken[at] ?? 0) ^ 0x81;
      check(broken);
    }
  });

  it("includes truncated commands and trailing bytes", () => {
    fc.assert(
      fc.property(loggedCommand, (logged) => {
        const bytes = encodeLoggedCommand(logged, newest);
        expect(() => decodeLoggedCommand(bytes.subarray(0, -1))).toThrow(DecodeError);
        expect(() => decodeLoggedCommand(Uint8Array.of(...bytes, 0))).toThrow(DecodeError);
      }),
      parameters,
    );
  });

  it("includes an unknown format number", () => {
    const bytes = encodeControlState(initialControlState).slice();
    bytes[0] = newest + 1;
    expect(() => decodeControlState(bytes)).toThrow(`needs cluster version ${newest + 1}`);
  });

  it("includes a snapshot with misplaced shards", () => {
    const { state } = threeNodes(2);
    const swapped = encodeControlState({ ...state, shards: state.shards.toReversed() });
    expect(() => decodeControlState(swapped)).toThrow(DecodeError);
  });
});

describe("stateHash", () => {
  it("is the same for equal states that share nothing", () => {
    const { state } = populatedMachine();
    expect(stateHash(decodeControlState(encodeControlState(state)))).toBe(stateHash(state));
  });

  it("depends on every field", () => {
    const { state } = populatedMachine();
    const [shard] = state.shards;
    const [loss] = state.losses;
    const [row] = state.history;
    const node = state.nodes.get("n1" as never);
    const namespace = state.namespaces.get("default");
    const operation = state.operations.get(1);
    const request = state.requests.get("r");
    if (!(shard && loss && row && node && namespace && operation && request)) throw new Error();
    const rest = state.shards.slice(1);
    const differing = [
      { ...state, appliedIndex: state.appliedIndex + 1 },
      { ...state, clusterId: "other" as never },
      { ...state, mapVersion: (state.mapVersion - 1) as never },
      { ...state, settings: { ...state.settings, slackMs: 21 } },
      { ...state, nodes: new Map([...state.nodes, [node.id, { ...node, zone: "z" }]]) },
      { ...state, shards: [{ ...shard, takeover: "fenced" as const }, ...rest] },
      { ...state, shards: [{ ...shard, inSync: shard.inSync.toReversed() }, ...rest] },
      { ...state, namespaces: new Map([["default", { ...namespace, generation: 9 }]]) },
      { ...state, operations: new Map([[1, { ...operation, endedAt: 3 }]]) },
      { ...state, operationsBegun: 9 },
      { ...state, losses: [{ ...loss, lostCount: 0 }] },
      { ...state, history: [{ ...row, time: 1 }, ...state.history.slice(1)] },
      { ...state, history: state.history.slice(1) },
      { ...state, requests: new Map([["r", { ...request }]]) },
      { ...state, requests: new Map([["q", { ...request }]]) },
      { ...state, requests: new Map([["r", { ...request, index: 1 }]]) },
      { ...state, requestFloor: 1 },
    ];
    const hashes = new Set([state, ...differing].map(stateHash));
    expect(hashes.size).toBe(differing.length + 1);
  });
});

describe("findStateViolation", () => {
  it("accepts a fully populated state and detects a stale replica", () => {
    const { state } = populatedMachine();
    expect(findStateViolation(state)).toBeUndefined();
    const [shard, ...rest] = state.shards;
    if (shard === undefined) throw new Error("no shard");
    const joining = [{ node: "n9" as never, incarnation: 1 as never }];
    const broken = { ...state, shards: [{ ...shard, joining }, ...rest] };
    expect(findStateViolation(broken)).toContain("I15");
  });
});

/** A state in which every table has rows. */
function populatedMachine(): Machine {
  const machine = threeNodes(3).serve(0, "n1", "n2").serve(1, "n2", "n3");
  machine.must(machine.begin(0, "n2"));
  machine.must(machine.failover([machine.item(1, machine.member("n3"))], machine.member("n2")));
  machine.apply({ kind: "flush-namespace", name: "default" }, { requestId: "r" });
  machine.apply({ kind: "flush-namespace", name: "nowhere" }, { requestId: "s" });
  expect(machine.rows("failover")).toMatchObject([{ shards: shards(1) }]);
  return machine;
}

// The start-up decision, for every kind of data directory and every way to give the flags.
import { describe, expect, it } from "vitest";
import { encodeLoggedCommand } from "../../../src/core/control/codec.js";
import {
  encodeMembership,
  type GroupMember,
  type Membership,
} from "../../../src/core/raft/membership.js";
import { encodeEntry, encodeHardState } from "../../../src/core/raft/record-codec.js";
import { initialBatch } from "../../../src/driver/raft/initial-batches.js";
import { decideStart, type StartFlags } from "../../../src/driver/raft/start-decision.js";
import { nodeId, storeId } from "../../../src/model/ids.js";
import { initialVotersOf } from "../../../src/server/config/configured-voters.js";

const member = (id: string, digit: string) => ({
  id: nodeId(id),
  storeId: storeId(digit.repeat(32)),
});
const n1 = member("n1", "1");
const n2 = member("n2", "2");
const n3 = member("n3", "3");
const n4 = member("n4", "4");
const three = [n1, n2, n3];

function register({ id, storeId: store }: GroupMember, basisIndex = 2, term = 1) {
  const command = {
    ...{ kind: "register", node: id, storeId: store, bootId: "b", address: `${id}:7401` },
    ...{ httpAddress: "", region: "", zone: "", memoryBytes: 1 },
  };
  return {
    kind: "command",
    term,
    data: encodeLoggedCommand({ basisIndex, at: 0, command } as never, 1),
  };
}

function change(voters: Membership["voters"], learners: Membership["learners"], term = 2) {
  return { kind: "membership", term, data: encodeMembership({ voters, learners }) };
}

/** The directory of n1. */
function directory(
  voters: readonly GroupMember[] | undefined,
  log: readonly ReturnType<typeof register>[],
  { recordsId = false, votedFor = "n2" } = {},
) {
  const promised = { term: log.at(-1)?.term ?? 0, votedFor, commitIndex: 0, lastDurableIndex: 0 };
  const entries = log.map((entry, at) => {
    return { index: at + 1, bytes: encodeEntry({ index: at + 1, ...entry } as never) };
  });
  const hardState = encodeHardState(promised as never);
  const snapshot = voters && initialBatch(voters).snapshot;
  return {
    storeId: n1.storeId,
    stored: { nodeId: recordsId ? n1.id : undefined, hardState, snapshot, entries },
  };
}

const start = (from: ReturnType<typeof directory>, flags: Partial<StartFlags> = {}) =>
  decideStart(from, { id: n1.id, voters: [], founders: [], ...flags });
const votersAt = (...args: Parameters<typeof start>) => start(...args).stored.bootstrap.voters;

const founded = three.map((one) => register(one));
const mistakes: Partial<StartFlags>[] = [
  {},
  { voters: [n1] },
  { voters: [...three, n4] },
  { voters: [n1, n2, member("n3", "a")] },
  { founders: [n1.id] },
  { founders: [n1.id, n4.id] },
  { join: [] },
  { join: [n4] },
];

describe("a member", () => {
  it.each([
    ["an initial voter", three, founded],
    ["a voter whose peer never registered", three, founded.slice(0, 2)],
    ["a voter beside a joined node", three, [...founded, register(n4, 0), change(three, [n4])]],
    ["a voter beside an emptied one", three, [...founded, register(member("n3", "a"))]],
    ["a voter beside a renamed one", three, [...founded, register(member("n9", "3"))]],
    ["a joined node", [n2], [register(n2), register(n1, 0), change([n2], [n1])]],
    ["a node that is still joining", [n3], [register(n2)]],
  ])("keeps its voters and its ID, and writes nothing: %s", (_, voters, log) => {
    for (const flags of mistakes) {
      const from = directory(voters, log, { recordsId: true });
      const expected = {
        kind: "member",
        writes: [],
        warnings: [],
        stored: { bootstrap: { voters } },
      };
      expect(start(from, flags)).toMatchObject(expected);
      expect(() => start(from, { ...flags, id: n2.id })).toThrow("belongs to node n1, not to n2");
    }
  });

  it("of an earlier release accepts every ID that its store has registered", () => {
    const from = directory(three, [...founded, register(member("n9", "1"))]);
    for (const id of [n1.id, nodeId("n9")]) expect(start(from, { id }).self.id).toBe(id);
    expect(() => start(from, { id: n4.id })).toThrow("belongs to node n1, not to n4");
  });

  it("that is its cluster's only node runs under the ID that can lead", () => {
    const warnings = [expect.stringMatching(/--id n4 is ignored.* n1;/)];
    expect(start(directory([n1], [register(n1)]), { id: n4.id })).toMatchObject({
      self: n1,
      warnings,
    });
    const renamed = member("n9", "1");
    const log = [register(n1), register(renamed, 5, 2), change([renamed], [n1])];
    expect(start(directory([n1], log)).self).toEqual(renamed);
  });

  it("lets an explicit list correct a mistyped store ID", () => {
    const decision = start(directory([n1, n2, member("n3", "f")], founded), { voters: three });
    expect([decision.stored.bootstrap.voters, decision.writes.length]).toEqual([three, 1]);
  });

  it("of the first release takes its voters from flags that fit its log", () => {
    expect(votersAt(directory(undefined, founded), { voters: three })).toEqual(three);
    expect(votersAt(directory(undefined, [register(n1)]))).toEqual([n1]);
    expect(() => start(directory(undefined, founded))).toThrow(/original --voters.* n1=1+@n1:7401/);
  });
});

describe("a directory that an earlier release damaged", () => {
  it.each([[[n1]], [[n4]]])("has no voters until it gets the printed list", (overwritten) => {
    const from = directory(overwritten, founded);
    const { warnings, writes, stored } = start(from, { founders: three.map(({ id }) => id) });
    expect([writes, stored.bootstrap.voters]).toEqual([[], []]);
    expect(votersAt(from, { voters: [n1, n2] })).toEqual([]);
    expect(() => start(from, { id: n2.id })).toThrow("belongs to node n1");
    const { voters } = initialVotersOf(warnings[0]?.split(" ").at(-1), "--voters");
    expect(votersAt(from, { voters })).toMatchObject(three);
  });

  it("warns of a possible fork if the node led last", () => {
    expect(start(directory([n1], founded, { votedFor: "n1" })).warnings[0]).toMatch(/forked/);
    expect(start(directory([n1], founded)).warnings[0]).not.toMatch(/forked/);
  });

  it("is refused with any flags if the node led alone", () => {
    for (const flags of [...mistakes, { voters: three }]) {
      const from = directory([n1], [...founded, change([n1], [n2])]);
      expect(() => start(from, flags)).toThrow("has forked: n1 led the cluster without a majority");
    }
  });

  it("starts if the other voters have adopted its log, or it only followed", () => {
    const adopted = [...founded, change([n1], [n2]), change(three, [])];
    expect(start(directory([n1], adopted)).warnings).toEqual([]);
    expect(start(directory(three, [...founded, change([n2], [n1])])).warnings).toHaveLength(1);
  });
});

describe("a directory without entries", () => {
  it("follows the flags", () => {
    expect(votersAt(directory(undefined, []))).toEqual([n1]);
    expect(votersAt(directory([n1, n4], []), { voters: three })).toEqual(three);
    expect(votersAt(directory(three, []), { join: [n4] })).toEqual([n4]);
    const byName = start(directory([n1], []), { founders: [n1.id, n2.id] });
    expect(byName.bootstrap).toEqual({ agreed: undefined, gone: [] });
  });

  it("keeps an agreement with others if the flags are missing", () => {
    expect(start(directory(three, []))).toMatchObject({ writes: [], bootstrap: { agreed: three } });
  });
});

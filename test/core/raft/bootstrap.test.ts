// Bootstrapping a Raft group from voter names (R10): once and unanimously, despite crashes, loss
// and delay, and never again while a participating disk remains.
import { describe, expect, it } from "vitest";
import { Random } from "../../../src/base/random.js";
import {
  type BootstrapPromises,
  type BootstrapStatus,
  ClusterBootstrap,
} from "../../../src/core/raft/bootstrap.js";
import type { GroupMember } from "../../../src/core/raft/membership.js";
import { type NodeId, nodeId } from "../../../src/model/ids.js";
import { member } from "./sim-node.js";

const names = ["n1", "n2", "n3"].map(nodeId);
const isSame = (a: GroupMember, b: GroupMember) => a.id === b.id && a.storeId === b.storeId;
const addresses = ["here:1"];
const textOf = (voters: readonly GroupMember[]) =>
  voters
    .map(({ id, storeId }) => `${id}=${storeId}`)
    .sort()
    .join();

type Disk = {
  readonly self: GroupMember;
  promise: BootstrapPromises;
  /** The group that this node started. */
  begun: readonly GroupMember[] | undefined;
};
type Process = { readonly bootstrap: ClusterBootstrap; began: readonly GroupMember[] | undefined };

/** Initial voters under seeded faults: lost disks, crashes, and delayed or lost responses. */
class World {
  readonly #random: Random;
  readonly #disks = new Map<NodeId, Disk>();
  readonly #processes = new Map<NodeId, Process>();
  readonly #responses: {
    to: NodeId;
    by: Process;
    from: NodeId;
    status: BootstrapStatus;
    known: readonly GroupMember[];
  }[] = [];
  /** The bootstrapped groups, keyed by their voters. */
  readonly groups = new Map<string, readonly GroupMember[]>();
  readonly #everAgreed = new Set<string>();
  #stores = 0;

  constructor(seed: number) {
    this.#random = new Random(seed);
    for (const id of names) this.loseDisk(id);
  }

  loseDisk(id: NodeId): void {
    this.#processes.delete(id);
    const self = member(id, `${id}-${++this.#stores}`);
    this.#disks.set(id, { self, promise: { agreed: undefined, gone: [] }, begun: undefined });
  }

  step(chances: { readonly crash: number; readonly disk: number; readonly loss: number }): void {
    const random = this.#random;
    const id = random.pick(names);
    if (random.chance(chances.disk)) this.loseDisk(id);
    if (random.chance(chances.crash)) this.#processes.delete(id);
    const process = this.#processes.get(id) ?? this.#start(id);
    const other = random.pick(names.filter((name) => name !== id));
    const status = this.#statusOf(other);
    this.#processes.get(other)?.bootstrap.onRequest(id, process.bootstrap.request);
    if (status === undefined) process.bootstrap.onTimeout(other);
    else if (!random.chance(chances.loss)) {
      const { members: known } = process.bootstrap;
      this.#responses.push({ to: id, by: process, from: other, status, known });
    }
    const [late] = this.#responses.splice(random.between(0, this.#responses.length), 1);
    // A response is delivered only to the process that sent the request.
    if (late !== undefined && this.#processes.get(late.to) === late.by) {
      late.by.bootstrap.receive(late.from, late.status, late.known);
    }
    this.#applyStep(id, process, random.chance(chances.crash));
  }

  /** Whether a bootstrapped group lost a majority of its disks, which requires manual recovery. */
  get isLost(): boolean {
    return [...this.#disks.values()].some(({ begun = [] }) => {
      return begun.length > 0 && 2 * this.#survivors(begun).length <= begun.length;
    });
  }

  /** The members that still have their disks. */
  #survivors(voters: readonly GroupMember[]): GroupMember[] {
    return voters.filter((one) => isSame(this.#disk(one.id).self, one));
  }

  begun(): (readonly GroupMember[] | undefined)[] {
    return names.map((id) => this.#processes.get(id)?.began);
  }

  #start(id: NodeId): Process {
    const { self, promise, begun: began } = this.#disk(id);
    const process = {
      bootstrap: new ClusterBootstrap(self, names, { ...promise, addresses }),
      began,
    };
    this.#processes.set(id, process);
    return process;
  }

  #disk(id: NodeId): Disk {
    const disk = this.#disks.get(id);
    if (disk === undefined) throw new Error(`${id} has a disk`);
    return disk;
  }

  #statusOf(id: NodeId): BootstrapStatus | undefined {
    const process = this.#processes.get(id);
    if (process?.began === undefined) return process?.bootstrap.status;
    const { began: voters } = process;
    const participants = this.#survivors(voters).filter(
      (one) => this.#disk(one.id).begun !== undefined,
    );
    if (2 * participants.length <= voters.length)
      return { kind: "begun", self: this.#disk(id).self, voters };
    return { kind: "cluster", id: "ours", voters, address: "here:1" };
  }

  #applyStep(id: NodeId, process: Process, crashes: boolean): void {
    if (process.began !== undefined || this.#processes.get(id) !== process) return;
    const step = process.bootstrap.next();
    const disk = this.#disk(id);
    if (step === undefined) return;
    if (step.kind === "refuse") throw new Error(step.reason);
    if (step.kind === "agree") {
      disk.promise = { agreed: step.voters, gone: process.bootstrap.gone };
      this.#everAgreed.add(textOf([disk.self]) + textOf(step.voters));
      if (crashes) this.#processes.delete(id);
      else process.bootstrap.onAgreed(step.voters);
      return;
    }
    if (step.kind === "give-up") {
      disk.promise = step;
      if (crashes) this.#processes.delete(id);
      else process.bootstrap.onPromised(step);
      return;
    }
    disk.begun = this.groups.get(textOf(step.voters)) ?? step.voters;
    if (step.kind === "begin") this.#onBootstrap(disk.begun);
    if (crashes) this.#processes.delete(id);
    else process.began = step.voters;
  }

  #onBootstrap(voters: readonly GroupMember[]): void {
    expect(voters).toHaveLength(names.length);
    for (const one of voters) {
      const hasAgreed = this.#everAgreed.has(textOf([one]) + textOf(voters));
      expect(hasAgreed, `${textOf([one])} agreed to ${textOf(voters)}`).toBe(true);
    }
    for (const [text, earlier] of this.groups) {
      if (text === textOf(voters)) continue;
      const left = this.#survivors(earlier).filter((one) => this.#disk(one.id).begun === earlier);
      expect(left, `disks of ${text} while ${textOf(voters)} begins`).toEqual([]);
    }
    this.groups.set(textOf(voters), voters);
  }
}

describe("R10", () => {
  it("R10 only the agreed group starts, and no other while one of its disks remains", () => {
    let bootstraps = 0;
    for (let seed = 1; seed <= 600; seed++) {
      const world = new World(seed);
      for (let i = 0; i < 150; i++) world.step({ crash: 0.05, disk: 0.02, loss: 0.2 });
      bootstraps += world.groups.size;
    }
    expect(bootstraps).toBeGreaterThan(300);
  });

  it("R10 all nodes join one group once connected, despite crashes", () => {
    for (let seed = 1; seed <= 200; seed++) {
      const world = new World(seed);
      for (let i = 0; i < 60; i++) world.step({ crash: 0.2, disk: 0, loss: 0.5 });
      for (let i = 0; i < 200; i++) world.step({ crash: 0, disk: 0, loss: 0 });
      expect(world.groups.size, `seed ${seed}`).toBe(1);
      expect(new Set(world.begun().map((voters) => textOf(voters ?? []))).size).toBe(1);
    }
  });

  it("R10 a lost disk does not block bootstrap unless a group lost its majority", () => {
    let checkedSeeds = 0;
    for (let seed = 1; seed <= 600; seed++) {
      const world = new World(seed);
      for (let i = 0; i < 60; i++) world.step({ crash: 0.1, disk: 0.04, loss: 0.3 });
      for (let i = 0; i < 400; i++) world.step({ crash: 0, disk: 0, loss: 0 });
      if (world.isLost) continue;
      checkedSeeds++;
      const groups = new Set(world.begun().map((voters) => textOf(voters ?? [])));
      expect([...groups], `seed ${seed}`).toHaveLength(1);
      expect(groups.has(""), `seed ${seed} never bootstraps`).toBe(false);
    }
    expect(checkedSeeds).toBeGreaterThan(300);
  });

  const [n1, n2] = [member("n1"), member("n2")];
  const pair = [n1.id, n2.id];

  it("R10 nodes with different voter lists do not bootstrap, and report it", () => {
    const bootstrap = new ClusterBootstrap(n1, pair);
    expect(bootstrap.describeWait()).toBe("n2");
    bootstrap.receive(n2.id, { kind: "new", self: n2, names });
    expect(bootstrap.next()).toBeUndefined();
    expect(bootstrap.describeWait()).toBe("n2, which is configured with other voters (n1, n2, n3)");
    bootstrap.receive(n2.id, { kind: "new", self: n2, names: pair });
    bootstrap.onRequest(n2.id, { self: n2, met: [n1] });
    expect(bootstrap.next()).toEqual({ kind: "agree", voters: [n1, n2] });
  });

  it("R10 does not bootstrap until every initial voter has contacted all others", () => {
    const [n3, other] = [member("n3"), member("n3", "of another cluster")];
    const bootstrap = new ClusterBootstrap(n1, names);
    for (const self of [n2, n3]) bootstrap.receive(self.id, { kind: "new", self, names });
    bootstrap.onRequest(n3.id, { self: n3, met: [n1, n2] });
    expect(bootstrap.next()).toBeUndefined();
    bootstrap.onRequest(n2.id, { self: n2, met: [n1, other] });
    expect(bootstrap.next()).toBeUndefined();
    expect(bootstrap.describeWait()).toBe("n2, which cannot reach all other voters yet");
    bootstrap.onRequest(n2.id, { self: n2, met: [n1, n3] });
    expect(bootstrap.next()).toEqual({ kind: "agree", voters: [n1, n2, n3] });
  });

  const voters = [n1, n2, member("n3")];
  const clusterStatus = (id: string, address = "here:1"): BootstrapStatus => {
    return { kind: "cluster", id, voters, address };
  };
  const empty = () => new ClusterBootstrap(member("n1", "empty"), names, { addresses });

  it("R10 a node that lost its disk joins the majority's group as a non-voter", () => {
    const bootstrap = empty();
    bootstrap.receive(n2.id, clusterStatus("old"));
    expect(bootstrap.next()).toBeUndefined();
    bootstrap.receive(nodeId("n3"), clusterStatus("another"));
    expect(bootstrap.next()).toBeUndefined();
    bootstrap.receive(nodeId("n3"), clusterStatus("old"));
    expect(bootstrap.next()).toEqual({ kind: "follow", voters });
  });

  it("R10 one unwiped node is reported and pulls no other into its old cluster", () => {
    const bootstrap = empty();
    const n3 = member("n3", "empty");
    bootstrap.receive(n2.id, clusterStatus("old"));
    bootstrap.receive(n3.id, { kind: "new", self: n3, names });
    expect(bootstrap.next()).toBeUndefined();
    expect(bootstrap.describeWait()).toMatch(
      /^n2, which belongs to a cluster: use --join .* `cachectl raft recover`/,
    );
  });

  it("R10 one of two initial voters joins the other's group", () => {
    const bootstrap = new ClusterBootstrap(member("n1", "empty"), pair, { addresses });
    bootstrap.receive(n2.id, clusterStatus("old"));
    expect(bootstrap.next()).toEqual({ kind: "follow", voters });
  });

  it("R10 a node does not replace another machine with the same name", () => {
    const bootstrap = empty();
    for (const id of ["n2", "n3"]) bootstrap.receive(nodeId(id), clusterStatus("old", "there:1"));
    expect(bootstrap.next()).toBeUndefined();
    expect(bootstrap.describeWait()).toMatch(
      /^n2, .* where n1 is the node at there:1: .* use --join/,
    );
  });

  it("R10 a disk that lost its promise does not participate", () => {
    const bootstrap = new ClusterBootstrap(n1, pair);
    bootstrap.receive(n2.id, { kind: "cluster", id: "c", voters: [n1, n2], address: "" });
    expect(bootstrap.next()).toMatchObject({ kind: "refuse" });
  });

  it("R10 the others abandon an agreed configuration when one of its disks is lost", () => {
    const n3 = member("n3");
    const gone = [n1];
    const bootstrap = new ClusterBootstrap(n2, names, { agreed: [n1, n2, n3] });
    const fresh = member("n1", "empty");
    bootstrap.receive(n1.id, { kind: "new", self: fresh, names });
    expect(bootstrap.next(), "a stale response").toBeUndefined();
    bootstrap.receive(n1.id, { kind: "new", self: fresh, names }, bootstrap.members);
    expect(bootstrap.next()).toEqual({ kind: "give-up", agreed: undefined, gone });
    bootstrap.onPromised({ agreed: undefined, gone });
    // n3 may still bootstrap with the lost member.
    const proposer = new ClusterBootstrap(fresh, names, { gone });
    const { self, names: named } = { self: n2, names };
    proposer.receive(n2.id, { kind: "anew", self, names: named, gone });
    proposer.receive(n3.id, { kind: "new", self: n3, names });
    for (const one of [n2, n3]) proposer.onRequest(one.id, { self: one, met: [fresh, n2, n3] });
    expect(proposer.next()).toBeUndefined();
    proposer.receive(n3.id, { kind: "anew", self: n3, names, gone });
    expect(proposer.next()).toEqual({ kind: "agree", voters: [fresh, n2, n3] });
  });

  it("R10 a late response from a lost disk does not revive a group that only it started", () => {
    const bootstrap = new ClusterBootstrap(n2, names, { gone: [n1] });
    bootstrap.receive(n1.id, { kind: "begun", self: n1, voters });
    expect(bootstrap.next()).toBeUndefined();
  });

  it("R10 returns to an abandoned configuration if another node has already started it", () => {
    const n3 = member("n3");
    const voters = [n1, n2, n3];
    const bootstrap = new ClusterBootstrap(n2, names, { gone: [n1] });
    bootstrap.receive(n3.id, { kind: "begun", self: n3, voters });
    expect(bootstrap.next()).toEqual({ kind: "agree", voters });
    bootstrap.onAgreed(voters);
    expect(bootstrap.next()).toEqual({ kind: "begin", voters });
    // The node that lost its disk waits, and can report which nodes it waits for.
    const lost = new ClusterBootstrap(member("n1", "empty"), names);
    lost.receive(n3.id, { kind: "begun", self: n3, voters });
    expect(lost.next()).toBeUndefined();
    expect(lost.describeWait()).toContain("n3, which bootstrapped without this data directory");
  });
});

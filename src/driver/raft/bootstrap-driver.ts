// Drives cluster bootstrap (PROTOCOL R10): polls the other initial voters, persists the agreed
// membership, and starts Raft, or joins the cluster if it exists. It also responds to their polls.

import { message } from "../../base/schema.js";
import { after, type Duration, distantPast, type Instant } from "../../base/time.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import {
  type BootstrapPromises,
  type BootstrapStatus,
  type BootstrapStep,
  bootstrapRequest,
  bootstrapStatus,
  ClusterBootstrap,
} from "../../core/raft/bootstrap.js";
import { decodeMessage } from "../../core/raft/codec.js";
import { allMembers, type GroupMember, isValidVoter } from "../../core/raft/membership.js";
import type { Raft } from "../../core/raft/raft.js";
import type { NodeId } from "../../model/ids.js";
import type { StoreBatch } from "../../ports/log-store.js";
import type { NodeOptions } from "../node-options.js";
import type { PeerCalls } from "../peer-calls.js";
import { groupStartBatch, initialBatch, promiseBatch } from "./initial-batches.js";

export type BootstrapDriverOptions = {
  readonly node: NodeOptions;
  readonly raft: Raft;
  readonly calls: PeerCalls;
  readonly state: () => ControlState;
  readonly onFatal: (reason: string) => void;
};

/** The poll interval per node, and the response timeout. */
const pollMs: Duration = 100;
const responseMsMax: Duration = 400;

const statusFormat = message(bootstrapStatus);
const requestFormat = message(bootstrapRequest);

export class BootstrapDriver {
  readonly #options: BootstrapDriverOptions;
  readonly #bootstrap: ClusterBootstrap | undefined;
  #isPending: boolean;
  #nextQueryAt: Instant = distantPast;
  #isStoring = false;

  constructor(options: BootstrapDriverOptions) {
    this.#options = options;
    const { node, calls } = options;
    const { bootstrap: promises, initialVoters } = node.start;
    this.#isPending = promises !== undefined;
    const addresses = [node.address, node.firstAddresses.get(node.self.id) ?? node.address];
    this.#bootstrap =
      promises && new ClusterBootstrap(node.self, initialVoters, { ...promises, addresses });
    calls.serve("found", ({ from, payload, reply }) => {
      this.#bootstrap?.onRequest(from, requestFormat.decode(payload));
      const status = this.#statusFor(from);
      if (status !== undefined) reply(statusFormat.encode(status));
    });
  }

  /** Whether the node does not belong to a group yet, so that its Raft core must not run. */
  get isPending(): boolean {
    return this.#isPending;
  }

  /**
   * Why bootstrap is waiting, as text for operators; undefined once the node belongs to a group.
   */
  get waitsFor(): string | undefined {
    if (this.#isPending) return this.#bootstrap?.describeWait();
    const voter = this.#voterWithCluster();
    return voter && `${voter}, which already has a cluster: if this node is new to it, use --join`;
  }

  /**
   * An empty log cannot win an election in a cluster that exists. It could only found a second one,
   * if `--voters` lists a majority of new directories beside a member.
   */
  get mayCampaign(): boolean {
    // ⚑ no-bootstrap-beside-a-member
    return this.#voterWithCluster() === undefined;
  }

  /** Whether the peer may belong to another cluster with the same node ids. */
  isBootstrappingWith(peer: NodeId): boolean {
    if (this.#isPending) return true;
    // Configured store ids fix the membership, but do not verify who connects with those ids ⚑.
    // ⚑ listed-voter-probes-too
    if (this.#options.state().clusterId !== undefined) return false;
    return this.#listedVoters().some(({ id }) => id === peer);
  }

  /** The voters that this node was started with, while it is one of them and has no entry. */
  #listedVoters(): readonly GroupMember[] {
    const { node, raft } = this.#options;
    const { kind, stored } = node.start;
    const isListed = kind === "new" && isValidVoter(stored.bootstrap, node.self);
    return isListed && raft.status().lastIndex === 0 ? stored.bootstrap.voters : [];
  }

  #voterWithCluster(): NodeId | undefined {
    const { node, state } = this.#options;
    if (state().clusterId !== undefined) return undefined;
    return this.#listedVoters().find(({ id }) => {
      const { address, cluster = "" } = node.ports.transport.peerInfo(id) ?? {};
      return address !== undefined && cluster !== "";
    })?.id;
  }

  /** Polls the other voters and advances the bootstrap. */
  tick(now: Instant): void {
    this.#advance();
    if (!this.#isPending || now < this.#nextQueryAt) return;
    this.#nextQueryAt = after(now, pollMs);
    const { calls } = this.#options;
    if (this.#bootstrap === undefined) return;
    const { members } = this.#bootstrap;
    const payload = requestFormat.encode(this.#bootstrap.request);
    for (const to of this.#bootstrap.others) {
      const deadline = after(now, responseMsMax);
      const request = { to, method: "found", payload, deadline } as const;
      calls.call({ ...request, decode: statusFormat.decode }, (outcome) => {
        if (outcome.kind === "answered") this.#bootstrap?.receive(to, outcome.answer, members);
        else this.#bootstrap?.onTimeout(to);
        this.#advance();
      });
    }
  }

  /**
   * Whether a Raft message comes too early for this node. A message from a member of the agreed
   * group proves that all have agreed, and starts this node's Raft core.
   * @throws {DecodeError} when the message is malformed
   */
  isPremature(payload: Uint8Array): boolean {
    // An emptied member that starts without flags must not take over the log of its old cluster,
    // which it would then lead alone.
    // ⚑ sole-founder-follows-nobody
    if (this.#isFoundingAlone()) return true;
    if (!this.#isPending) return false;
    const { from: id, fromStoreId: storeId } = decodeMessage(payload);
    const status = this.#bootstrap?.status;
    if (
      status?.kind === "agreed" &&
      !this.#isStoring &&
      this.#bootstrap?.hasAgreedWith({ id, storeId })
    ) {
      this.#begin(status.voters);
    }
    return this.#isPending;
  }

  #isFoundingAlone(): boolean {
    const { node, state, raft } = this.#options;
    if (state().clusterId !== undefined) return false;
    const membership = raft.membership();
    return allMembers(membership).length === 1 && isValidVoter(membership, node.self);
  }

  #statusFor(requester: NodeId): BootstrapStatus | undefined {
    const { node, state, raft } = this.#options;
    const { clusterId: id = "", nodes } = state();
    const { voters } = raft.membership();
    // A node with a log belongs to a cluster, even if it does not know the commit index yet.
    const hasLog = this.#bootstrap === undefined && raft.status().lastIndex > 0;
    if (id === "" && !hasLog) {
      const hasBegun = !this.#isPending && voters.some((one) => one.id === node.self.id);
      return hasBegun ? { kind: "begun", self: node.self, voters } : this.#bootstrap?.status;
    }
    const address = nodes.get(requester)?.address ?? node.firstAddresses.get(requester) ?? "";
    return { kind: "cluster", id, voters, address };
  }

  #advance(): void {
    if (!this.#isPending || this.#isStoring) return;
    const step = this.#bootstrap?.next();
    if (step !== undefined) this.#execute(step);
  }

  #execute(step: BootstrapStep): void {
    switch (step.kind) {
      case "agree": {
        const { voters: agreed } = step;
        const promise = promiseBatch({ agreed, gone: this.#bootstrap?.gone ?? [] });
        this.#store(promise, () => this.#bootstrap?.onAgreed(agreed));
        return;
      }
      case "give-up":
        this.#reportLoss(step);
        this.#store(promiseBatch(step), () => this.#bootstrap?.onPromised(step));
        return;
      case "begin":
        this.#begin(step.voters);
        return;
      case "follow":
        this.#store(initialBatch(step.voters), () => this.#start(step.voters));
        return;
      case "refuse":
        this.#isPending = false;
        this.#options.onFatal(step.reason);
    }
  }

  #reportLoss({ gone }: BootstrapPromises): void {
    const nodes = [...new Set(gone.map(({ id }) => id))].join(",");
    const { logger } = this.#options.node.ports;
    logger.warn("a data directory was lost during bootstrap; restarting bootstrap", { nodes });
  }

  #store(batch: StoreBatch, done: () => void): void {
    const { node, onFatal } = this.#options;
    this.#isStoring = true;
    node.ports.logStore.write(batch, (error) => {
      this.#isStoring = false;
      if (error !== undefined) onFatal(`cannot write the Raft log: ${error.message}`);
      else if (this.#isPending) done();
    });
  }

  /** Starts the Raft group. Peers rely on a started group never being abandoned. */
  #begin(voters: readonly GroupMember[]): void {
    // ⚑ bootstrap-is-durable
    this.#store(groupStartBatch(voters), () => this.#start(voters));
  }

  #start(voters: readonly GroupMember[]): void {
    const { node, raft } = this.#options;
    const { clock, logger } = node.ports;
    this.#isPending = false;
    logger.info("bootstrap complete; starting Raft", {
      voters: voters.map(({ id }) => id).join(","),
    });
    raft.begin({ voters, learners: [] }, clock.now());
  }
}

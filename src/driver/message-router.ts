// Delivers each peer message to the part of the node that handles it, and sends lease messages,
// including those that the node addresses to itself.

import { DecodeError } from "../base/binary.js";
import type { Instant } from "../base/time.js";
import type { Confirmation, LeaseMessage } from "../core/control/lease/message.js";
import { decodeLeaseMessage, encodeLeaseMessage } from "../core/control/lease/message.js";
import type { ControlState } from "../core/control/state/control-state.js";
import type { NodeId } from "../model/ids.js";
import type { PeerMessage } from "../ports/peer-transport.js";
import type { DuplicateNodeIds } from "./duplicate-node-id.js";
import type { LeaderDriver } from "./leader-driver.js";
import type { NodePorts } from "./node-options.js";
import type { PeerCalls } from "./peer-calls.js";
import type { BootstrapDriver } from "./raft/bootstrap-driver.js";
import type { RaftDriver } from "./raft/raft-driver.js";
import { positionResponse, type RegisteredProcess } from "./registered-process.js";
import type { Ticker } from "./ticker.js";

type RoutedNode = {
  readonly self: NodeId;
  readonly stopped: boolean;
  readonly state: ControlState;
  readonly calls: PeerCalls;
};

type RouterDeps = {
  readonly raft: RaftDriver;
  readonly leader: LeaderDriver;
  readonly bootstrap: BootstrapDriver;
  readonly duplicates: DuplicateNodeIds;
  readonly ticker: Pick<Ticker, "pace">;
  readonly process: () => RegisteredProcess | undefined;
  /** Schedules a turn for Raft and the leases only. */
  readonly schedule: () => void;
  /** Schedules a turn that performs all pending effects. */
  readonly wake: () => void;
};

export class MessageRouter {
  readonly #node: RoutedNode;
  readonly #ports: NodePorts;
  readonly #deps: RouterDeps;

  constructor(node: RoutedNode, ports: NodePorts, deps: RouterDeps) {
    this.#node = node;
    this.#ports = ports;
    this.#deps = deps;
  }

  receive(from: NodeId, message: PeerMessage): void {
    if (this.#node.stopped) return;
    const now = this.#ports.clock.now();
    this.#deps.process()?.regions.recordContact(from);
    try {
      this.#dispatch(from, message, now);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      const { metrics, logger } = this.#ports;
      const fields = { from, kind: message.kind, reason: error.message };
      metrics.count("holdfast_malformed_messages_total", 1, { from });
      logger.warn("dropped a malformed message", fields);
    }
  }

  #dispatch(from: NodeId, { kind, payload: borrowed }: PeerMessage, now: Instant): void {
    // The buffer is borrowed, and only replication avoids retaining it.
    const payload = kind === "replication" ? borrowed : new Uint8Array(borrowed);
    switch (kind) {
      case "raft":
        if (this.#deps.duplicates.isSuspected || this.#deps.bootstrap.isPremature(payload)) return;
        this.#deps.raft.receive(payload, now);
        return;
      case "lease":
        this.#receiveLease(from, decodeLeaseMessage(payload), now);
        return;
      case "replication":
        this.#deps.process()?.shards.receive(from, payload, now);
        return;
      case "memory":
        this.#deps.process()?.shards.memory.receive(from, payload, now);
        return;
      case "call":
        this.#node.calls.receiveCall(from, payload);
        return;
      case "answer":
        this.#node.calls.receiveResponse(from, payload);
        return;
    }
  }

  #receiveLease(from: NodeId, message: LeaseMessage, now: Instant): void {
    const process = this.#deps.process();
    switch (message.kind) {
      case "heartbeat":
        this.#deps.leader.receive(from, message, now);
        this.#deps.schedule();
        return;
      case "position-answer":
      case "hearing-answer":
        this.#deps.leader.receive(from, message, now);
        break;
      case "confirmation":
        this.#confirm(message, now);
        return;
      case "position-query":
        if (process) this.sendLease(from, positionResponse(process, message));
        break;
      case "hearing-query":
        process?.probe.respond(from, message, now);
        break;
      case "release-request":
      case "drop-request":
        process?.requests.receive(message, now);
        break;
      case "takeover-request":
        process?.standbys.receive(message);
        break;
    }
    this.#deps.wake();
  }

  #confirm(confirmation: Confirmation, now: Instant): void {
    const process = this.#deps.process();
    if (process === undefined) return;
    const { serveAfter, origins = [] } = confirmation;
    // Nothing waits for a confirmation that only prolongs the lease of an idle node.
    const isRenewalOnly = serveAfter.length + origins.length === 0;
    const isRoutine = this.#deps.ticker.pace !== "busy" && isRenewalOnly && process.leases.isHeld();
    const isRenewed = process.leases.confirm(confirmation, now);
    process.interruptions.update(now);
    if (isRoutine) return;
    if (isRenewed) process.shards.onLeaseRenewed();
    this.#deps.wake();
  }

  sendLease(to: NodeId, message: LeaseMessage): void {
    if (to === this.#node.self && message.kind === "heartbeat") {
      // Deliver immediately, so that its ReadIndex round starts in this turn.
      this.#deps.leader.receive(to, message, this.#ports.clock.now());
      this.#deps.schedule();
      return;
    }
    if (to === this.#node.self) {
      // Handled like all other messages, but without the network.
      this.#ports.timers.soon(() => {
        if (!this.#node.stopped)
          this.#receiveLease(this.#node.self, message, this.#ports.clock.now());
      });
      return;
    }
    const payload = encodeLeaseMessage(message, this.#node.state.clusterVersion);
    this.#ports.transport.send(to, "control", { kind: "lease", payload });
  }
}

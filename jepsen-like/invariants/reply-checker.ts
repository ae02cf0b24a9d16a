// Checks each reply against the state of all replicas as it leaves its node: its sender must be
// entitled to serve, and its data must be sufficiently replicated (invariants I8, I10, I11, I13,
// I20).

import { fromUtf8 } from "../../src/base/bytes.js";
import { demand } from "../../src/drill/checkers/violation.js";
import { type DataReply, type DataRequest, isRead } from "../../src/model/data-request.js";
import type { Shard } from "../../src/model/shard-map.js";
import type { Attempt, SimRequest } from "../world/sim/sim-listener.js";
import type { RunningNode, SimNode } from "../world/sim/sim-node.js";
import type { ControlChecker } from "./control-checker.js";
import type { RecordLedger } from "./record-ledger.js";

export class ReplyChecker {
  readonly #ledger: RecordLedger;
  readonly #control: ControlChecker;
  readonly #nodes: ReadonlyMap<string, SimNode>;
  /** Whether a namespace's plain writes are in-sync. */
  readonly #isInsync: (namespace: string) => boolean;

  /** By process and shard: the epoch that it released in an earlier step. */
  readonly #released = new WeakMap<object, Map<number, number>>();

  constructor(options: {
    readonly ledger: RecordLedger;
    readonly control: ControlChecker;
    readonly nodes: ReadonlyMap<string, SimNode>;
    readonly isInsync: (namespace: string) => boolean;
  }) {
    this.#ledger = options.ledger;
    this.#control = options.control;
    this.#nodes = options.nodes;
    this.#isInsync = options.isInsync;
  }

  /** After each step of a node, notes the shards that it has released. */
  stepEnded(node: RunningNode): void {
    for (const replica of node.driver.shardDrivers()) {
      const release = replica.replica.released();
      if (release === undefined) continue;
      let released = this.#released.get(node.process);
      if (released === undefined) {
        released = new Map();
        this.#released.set(node.process, released);
      }
      released.set(replica.shard, release.epoch);
    }
  }

  /** Checks a response as it leaves a node. */
  checkResponse(node: RunningNode, query: SimRequest, attempt: Attempt): void {
    if (attempt.kind === "receipt" && attempt.complete) {
      for (const { shard, epoch, sequence } of attempt.parts) {
        this.#ledger.acked({ shard, epoch, sequence, insync: true });
      }
    }
    if (attempt.kind !== "reply" || query.kind !== "data") return;
    const { reply } = attempt;
    const { epoch, request } = query;
    demand(epoch === 0 || epoch === reply.fence.epoch, "I8", () => {
      return `asked shard ${reply.fence.shard} at epoch ${epoch}, answered at ${reply.fence.epoch}`;
    });
    const insync = this.#repliesInsync(request);
    const sequence = writtenSequence(reply);
    if (sequence > 0) {
      this.#ledger.acked({ ...reply.fence, sequence, insync });
      if (insync) this.#requireReplicated(node, request, reply, sequence);
    }
    const isLinearizable =
      request.kind === "load" ||
      (request.kind === "get" && (request.readMode ?? "linearizable") === "linearizable");
    if (isLinearizable && reply.kind === "get" && reply.status === "HIT") {
      if (this.#isInsync(request.namespace))
        this.#requireReplicated(node, request, reply, reply.version);
    }
    if (request.kind !== "get" || isLinearizable) this.#checkPrimary(node, request, reply);
  }

  #repliesInsync(request: Extract<SimRequest, { kind: "data" }>["request"]): boolean {
    if (request.kind === "delete") return true;
    if (isRead(request) || !("writeConcern" in request)) return false;
    return (
      (request.writeConcern ?? (this.#isInsync(request.namespace) ? "insync" : "async")) ===
      "insync"
    );
  }

  /** I11: every in-sync member has the records that an in-sync reply reveals. */
  #requireReplicated(
    responder: RunningNode,
    request: DataRequest,
    reply: DataReply,
    sequence: number,
  ): void {
    const { shard, epoch } = reply.fence;
    const { newest } = this.#control;
    const { state } = responder.driver;
    // `newest` does not include what the responding node applied in this step.
    const record = (state.appliedIndex > newest.appliedIndex ? state : newest).shards[shard];
    // In a newer epoch the committed set belongs to another primary; I10 covers that.
    if (record === undefined || record.epoch !== epoch) return;
    for (const { node, incarnation } of record.inSync) {
      const running = this.#nodes.get(node)?.running;
      if (running?.driver.member?.incarnation !== incarnation) continue;
      const replica = running.driver.shard(shard);
      // It had the record, but has just discarded its state because it is about to exit.
      if (replica === undefined && (running.driver.leaving || running.process.hasDiskFailed))
        continue;
      const last = running.driver.lastSequenceOf(shard);
      demand(last >= sequence, "I11", () => {
        return `${replyText(request, reply)} reveals ${sequence}; in-sync ${node} is at ${last}`;
      });
    }
  }

  /** Checks I7, I8 and I13 if the responding node is the primary itself. */
  #checkPrimary(node: RunningNode, request: DataRequest, reply: DataReply): void {
    const { shard, epoch } = reply.fence;
    const replica = node.driver.shard(shard);
    const record: Shard | undefined = replica?.record;
    if (replica === undefined || record?.primary?.node !== node.driver.self) return;
    if (replica.replica.epoch() !== epoch) return;
    // A process that paused after it checked its lease may respond late: that is unavoidable.
    const late = node.process.stalled;
    demand(late || node.process.observe(() => replica.hasLease()), "I7", () => {
      return `${node.driver.self} sent ${replyText(request, reply)} without a lease`;
    });
    // Replies from the step that completes the release are sent before the release is announced.
    const released = this.#released.get(node.process)?.get(shard);
    demand(released !== epoch, "I13", () => {
      return `${replyText(request, reply)} was sent after its release`;
    });
  }
}

/** Names the key, so that the report can show its history. */
function replyText(request: DataRequest, { fence }: DataReply): string {
  const key =
    "key" in request && request.key ? ` for ${request.namespace}/${fromUtf8(request.key)}` : "";
  return `a reply${key} from shard ${fence.shard} at epoch ${fence.epoch}`;
}

/** The sequence of the record that a mutation wrote; 0 if it had no effect. */
function writtenSequence(reply: DataReply): number {
  switch (reply.kind) {
    case "get":
    case "scan":
    case "behind":
    case "refused":
    case "step":
      return 0;
    case "set":
    case "fill":
      return reply.status === "STORED" ? reply.version : 0;
    case "increment":
      return reply.version;
    case "touch":
      return reply.status === "TOUCHED" ? reply.fence.sequence : 0;
    case "delete":
      return reply.fence.sequence;
    case "invalidate":
      return reply.sequence;
  }
}

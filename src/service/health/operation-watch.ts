// Finds operations that make no progress. Only a shard's primary sees how far a move has copied,
// so it judges those; the control state shows the progress of everything else.

import type { Duration } from "../../base/time.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import type { MoveRecord, OperationRecord } from "../../core/control/state/operation.js";
import type { ReplicaProgressStatus } from "../../core/replication/ready.js";
import type { Warning } from "../../driver/node-warnings.js";
import { hasMember } from "../../model/shard-map.js";
import { ConditionAges } from "./condition-ages.js";

type State = Pick<ControlState, "inProgress" | "shards">;
type Transfer = Pick<ReplicaProgressStatus, "state" | "acked" | "itemsScanned" | "awaitsJournal">;

/** How far a move's transfer has come. */
type Mark = { items: number; itemsMax: number; restarts: number; acked: number; idleMs: Duration };

const stalledMs: Duration = 30_000;

export class OperationWatch {
  /** By operation. */
  #marks = new Map<number, Mark>();
  readonly #unchanged = new ConditionAges();

  /** @param transferOf undefined unless this node is the primary that copies to the target */
  checkTransfers(
    state: State,
    transferOf: (move: MoveRecord) => Transfer | undefined,
    elapsedMs: Duration,
  ): Warning[] {
    const before = this.#marks;
    this.#marks = new Map();
    return transferringMoves(state).flatMap((move) => {
      const transfer = transferOf(move);
      if (transfer === undefined) return [];
      const mark = before.get(move.id) ?? {
        items: 0,
        itemsMax: 0,
        restarts: 0,
        acked: 0,
        idleMs: 0,
      };
      mark.idleMs = advance(mark, transfer) ? 0 : mark.idleMs + elapsedMs;
      this.#marks.set(move.id, mark);
      if (mark.idleMs < stalledMs) return [];
      const [from, to] = [state.shards[move.shard]?.primary?.node, move.to.node];
      const cause =
        transfer.state === "probing"
          ? `${to} does not answer ${from}; check the network between them, and its memory`
          : `${to} does not complete its copy from ${from}; check its memory, disk and log`;
      return stalledWarning(move, cause);
    });
  }

  /** Other operations may wait for a transfer or each other, so any progress counts for all. */
  checkSteps(state: State, elapsedMs: Duration): Warning[] {
    const running = [...state.inProgress.values()];
    // A split or a move that is stuck may begin one handover after another.
    const lasting = running.filter(({ kind }) => kind !== "hand-over");
    const judged = lasting.length > 0 ? lasting : running;
    const phases = judged.map(({ id, phase }) => `${id} ${phase}`).join();
    const isWaiting = judged.length > 0 && transferringMoves(state).length === 0;
    this.#unchanged.update(isWaiting ? [phases] : [], elapsedMs);
    if (!this.#unchanged.hasLasted(phases, stalledMs)) return [];
    const cause = "it waits for a node that is down or unreachable, or for one with enough memory";
    return judged
      .filter((one) => one.kind !== "move" || !state.inProgress.has(one.parent))
      .map((one) => stalledWarning(one, `${cause}; see \`cachectl status\``));
  }
}

function transferringMoves({ inProgress, shards }: State): MoveRecord[] {
  return [...inProgress.values()].filter(
    (one): one is MoveRecord =>
      one.kind === "move" &&
      one.phase === "moving" &&
      hasMember(shards[one.shard]?.joining ?? [], one.to),
  );
}

/** Updates the mark, and returns whether the transfer has advanced. */
function advance(mark: Mark, { state, acked, itemsScanned, awaitsJournal }: Transfer): boolean {
  // A transfer that keeps starting over advances only when it gets further than before.
  if (itemsScanned < mark.items && ++mark.restarts === 1) mark.itemsMax = 0;
  const hasScanned = itemsScanned > mark.itemsMax;
  const hasReplayed = state !== "walking" && state !== "probing" && acked > mark.acked;
  mark.items = itemsScanned;
  mark.itemsMax = Math.max(mark.itemsMax, itemsScanned);
  mark.acked = acked;
  // The leader cancels a move whose target cannot write its journal.
  return hasScanned || hasReplayed || awaitsJournal;
}

function stalledWarning(operation: OperationRecord, cause: string): Warning {
  const { id } = operation;
  const text =
    `${operationText(operation)} makes no progress, and may hold up other operations: ${cause}, ` +
    `or run \`cachectl operation cancel ${id}\``;
  return { kind: "operation_stalled", text, subject: String(id) };
}

function operationText(operation: OperationRecord): string {
  if (operation.kind === "rebalance") return "the rebalance";
  if (operation.kind === "drain") return `the drain of ${operation.node}`;
  const target = "to" in operation ? ` to ${operation.to.node}` : "";
  return `the ${operation.kind.replace("-", "")} of shard ${operation.shard}${target}`;
}

// Drains and removes the nodes whose pods a StatefulSet has scaled away. Each such pod waits in its
// preStop hook (ops/docker/leave.mjs) while its replicas and its Raft vote move to other nodes.
// Scaling up needs no controller.

import { refusesLosses, unacceptedLossOf } from "../../sdk/admin/admin-calls.js";
import { type AdminClient, CacheError, type NodeView } from "../../sdk/index.js";

export type ScaleDownOptions = {
  /** The StatefulSet's name: its pods and their nodes are NAME-0, NAME-1, … */
  readonly name: string;
  readonly onStep: (step: "draining" | "removed", node: string) => void;
  /** Called after a removal that may have abandoned items of a pure cache. */
  readonly onLoss: (node: string, warning: string) => void;
};

export type ScaleDownAdmin = Pick<AdminClient, "cluster" | "nodes" | "operations" | "setNodeState">;

/** The pods that bootstrap the cluster. Fewer replicas mean a shutdown, not a smaller cluster. */
const bootstrapPods = 3;
const reason = "fewer replicas";

export class ScaleDown {
  readonly #options: ScaleDownOptions;
  /**
   * Nodes whose removal has started. It completes even if the replica count rises again, since
   * Kubernetes never cancels a termination; the next pod with that name joins as a new node.
   */
  readonly #removing = new Set<string>();

  constructor(options: ScaleDownOptions) {
    this.#options = options;
  }

  /** Advances the removal of every surplus node. @throws {CacheError} the first rejection */
  async step(admin: ScaleDownAdmin, replicas: number): Promise<void> {
    if (replicas < bootstrapPods) return;
    const drains = (await admin.operations()).filter(({ kind }) => kind === "drain");
    for (const drain of drains) if (drain.reason === reason) this.#removing.add(drain.node ?? "");
    const nodes = await admin.nodes();
    const errors: unknown[] = [];
    for (const node of nodes) {
      // A node that is active again was reactivated by an operator, or is a new node.
      if (node.state === "GONE" || node.state === "ACTIVE") this.#removing.delete(node.id);
      const isSurplus = this.#removing.has(node.id) || this.#ordinalOf(node) >= replicas;
      if (!isSurplus || node.state === "GONE") continue;
      const isDraining = drains.some((drain) => drain.node === node.id);
      await this.#advance(admin, node, isDraining).catch((error) => errors.push(error));
    }
    if (errors.length > 0) throw errors[0];
  }

  async #advance(admin: ScaleDownAdmin, node: NodeView, isDraining: boolean): Promise<void> {
    const { id, state, primaries, backups } = node;
    const isEmpty = state === "DRAINING" && !isDraining && primaries + backups === 0;
    // An unresponsive node cannot hand over its shards.
    if (isEmpty || state === "FENCED") {
      await remove(admin, node);
      if (node.removalWarning !== undefined) this.#options.onLoss(id, node.removalWarning);
      this.#removing.delete(id);
      this.#options.onStep("removed", id);
    } else if (!isDraining) {
      await admin.setNodeState({ node: id, state: "DRAINING", reason });
      this.#removing.add(id);
      this.#options.onStep("draining", id);
    }
  }

  /** −1 for a node that is not a pod of this StatefulSet. */
  #ordinalOf({ id }: NodeView): number {
    const prefix = `${this.#options.name}-`;
    const rest = id.startsWith(prefix) ? id.slice(prefix.length) : "";
    return /^(?:0|[1-9]\d*)$/.test(rest) ? Number(rest) : -1;
  }
}

/** @throws {CacheError} LOSS_NOT_ACCEPTED, since only an operator may accept a loss */
async function remove(admin: ScaleDownAdmin, { id, removalWarning }: NodeView): Promise<void> {
  let loss = removalWarning;
  if (loss === undefined || refusesLosses(await admin.cluster())) {
    try {
      await admin.setNodeState({ node: id, state: "GONE", reason });
      return;
    } catch (error) {
      loss = unacceptedLossOf(error);
      if (loss === undefined) throw error;
    }
  }
  const advice = `Scale up again, or accept the loss with \`cachectl node remove ${id} --yes\``;
  throw new CacheError("LOSS_NOT_ACCEPTED", `${loss}. ${advice}`);
}

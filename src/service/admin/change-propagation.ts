// Makes a change to users wait until every reachable node has applied it, so that a revoked token
// is rejected on whichever node it is tried next.

import { counter, message, struct } from "../../base/schema.js";
import { after, earlier } from "../../base/time.js";
import type { Command } from "../../core/control/commands/command.js";
import type { NodeDriver } from "../../driver/node.js";
import type { AdminChangeOptions, AdminService, ChangeResult } from "./admin-service.js";
import { queryNodes } from "./query-nodes.js";

/**
 * The timeout for other nodes. A node that is unresponsive for longer has no lease, so it serves
 * nothing that must be current.
 */
const propagationMsMax = 1000;

/** The index of the entry to wait for. */
const appliedRequest = message(struct({ index: counter() }));
const emptyPayload = new Uint8Array(0);

export class ChangePropagation {
  readonly #node: NodeDriver;
  readonly #admin: Pick<AdminService, "change" | "whenApplied">;

  constructor(options: {
    readonly node: NodeDriver;
    readonly admin: Pick<AdminService, "change" | "whenApplied">;
  }) {
    this.#node = options.node;
    this.#admin = options.admin;
    const { clock } = this.#node.options.ports;
    this.#node.calls.serve("applied", ({ payload, remaining, reply }) => {
      const { index } = appliedRequest.decode(payload);
      this.#admin.whenApplied(index, after(clock.now(), remaining), () => reply(emptyPayload));
    });
  }

  /** Makes a change, and waits for the other nodes. */
  change(
    command: Command,
    options: AdminChangeOptions,
    respond: (changed: ChangeResult) => void,
  ): void {
    this.#admin.change(command, options, (changed) => {
      if (!changed.ok) {
        respond(changed);
        return;
      }
      const { calls, self, state } = this.#node;
      const others = [...state.nodes.values()]
        .filter((node) => node.id !== self && node.state !== "GONE" && node.state !== "FENCED")
        .map((node) => node.id);
      const now = this.#node.options.ports.clock.now();
      const deadline = earlier(options.deadline, after(now, propagationMsMax));
      const payload = appliedRequest.encode({ index: changed.result.index });
      const request = { method: "applied", payload, deadline, decode: () => true } as const;
      queryNodes(calls, others, request, {
        onResponse: () => undefined,
        done: () => respond(changed),
      });
    });
  }
}

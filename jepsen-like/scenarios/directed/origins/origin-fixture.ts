// A write-behind namespace with a simulated table and workers.

import { fromUtf8, utf8 } from "../../../../src/base/bytes.js";
import { after } from "../../../../src/base/time.js";
import type { ShardResult } from "../../../../src/driver/shard/shard-call.js";
import type { DataRequest } from "../../../../src/model/data-request.js";
import type { TableMapping } from "../../../../src/model/flush.js";
import { behindNamespace, SimFlushWorkers } from "../../../world/sim/sim-flush-workers.js";
import type { SimNode } from "../../../world/sim/sim-node.js";
import { setRequest } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";

export const namespace = behindNamespace.name;
const writeMs = 3000;

export class OriginFixture extends SimFlushWorkers {
  readonly #stage: Stage;

  /** @param isConnecting whether workers connect from the start */
  constructor(stage: Stage, mapping?: TableMapping, isConnecting = true) {
    super(stage.cluster, mapping);
    this.isConnecting = isConnecting;
    this.#stage = stage;
    const isCreated = stage.admin(stage.node(1), "a namespace", (admin, options, done) => {
      admin.createNamespace(behindNamespace, options, done);
    });
    stage.assume(isCreated, "there is a namespace");
    this.connect();
    // Its origin is fenced, so that increments need not wait.
    stage.runFor(500);
  }

  setPolicy(policy: string): void {
    const stage = this.#stage;
    const isSet = stage.admin(stage.node(1), "a policy change", (admin, options, done) => {
      const change = { name: namespace, config: { write_policy: policy }, expectVersion: 0 };
      admin.setNamespace(change, options, done);
    });
    stage.assume(isSet, "the policy has changed");
    stage.runFor(300);
  }

  /** Starts a request at a node. The returned object receives the response. */
  begin(request: DataRequest, at: SimNode): { answer: ShardResult | undefined } {
    const pending: { answer: ShardResult | undefined } = { answer: undefined };
    const { cache, clock, process } = this.#stage.running(at);
    this.connect();
    process.run("client", () => {
      const options = { deadline: after(clock.now(), writeMs), mayForward: true, epoch: 0 };
      cache.execute(request, options, (executed) => {
        pending.answer = executed;
      });
    });
    return pending;
  }

  /** Runs a request. Returns undefined if its node died or did not respond in time. */
  execute(request: DataRequest, at?: SimNode): ShardResult | undefined {
    const stage = this.#stage;
    const running = stage.others().filter((node) => node.running !== undefined);
    const pending = this.begin(request, at ?? stage.cluster.random.pick(running));
    const end = stage.now + writeMs + 500;
    while (pending.answer === undefined && stage.now < end) stage.runFor(1);
    return pending.answer;
  }

  write(key: string, value: string, at?: SimNode): void {
    const written = this.execute(setRequest(key, value, { namespace }), at);
    this.#stage.demand(
      written?.ok === true,
      "I22",
      `the set of ${key} fails: ${outcomeText(written)}`,
    );
  }

  /** The value that a client reads. */
  read(key: string): string | undefined {
    const request = { kind: "get", namespace, key: utf8(key), readMode: undefined } as const;
    for (let tries = 0; ; tries++) {
      const read = this.execute(request);
      if (read?.ok && read.reply.kind === "get") {
        return read.reply.status === "HIT" ? fromUtf8(read.reply.value) : undefined;
      }
      this.#stage.demand(tries < 20, "I22", `${key} cannot be read: ${outcomeText(read)}`);
      this.#stage.runFor(100);
    }
  }

  row(key: string): string | undefined {
    return this.table.read(utf8(key));
  }

  /** Waits until all writes are flushed to the table. */
  catchUp(): void {
    this.connect();
    this.#stage.eventually("the flush of all writes", () => {
      this.connect();
      return this.table.running === 0 && !this.hasUnflushed();
    });
  }

  /** Checks that the table has every write, and that the cache agrees. */
  check(key: string, isExpected: (row: string | undefined) => boolean): void {
    this.catchUp();
    const [row, cached] = [this.row(key), this.read(key)];
    this.#stage.demand(isExpected(row), "I26", `the table has ${row} of ${key}`);
    this.#stage.demand(
      row === cached,
      "I26",
      `the table has ${row} of ${key}, the cache ${cached}`,
    );
  }
}

export function outcomeText(executed: ShardResult | undefined): string {
  if (executed === undefined) return "no answer";
  return executed.ok ? executed.reply.kind : `${executed.error.code} ${executed.error.message}`;
}

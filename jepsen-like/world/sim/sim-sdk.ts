// The SDK's production code for encoding, routing and retrying calls, in virtual time. Only its
// connections are simulated, so an overdue attempt stays open while the next one starts.

import { fullUpdate } from "../../../src/api/grpc/topology-messages.js";
import { utf8 } from "../../../src/base/bytes.js";
import { cache } from "../../../src/gen/messages.js";
import type { CacheError } from "../../../src/model/cache-error.js";
import { IdentitySource } from "../../../src/model/identity-source.js";
import { clientId } from "../../../src/model/ids.js";
import { slotOf } from "../../../src/model/slot.js";
import { FrameReader } from "../../../src/protocol/wire/frame-reader.js";
import { FrameWriter } from "../../../src/protocol/wire/frame-writer.js";
import { ResultFrame } from "../../../src/protocol/wire/reply-frames.js";
import { encodedOf } from "../../../src/protocol/wire/request-frames.js";
import type { Attempt } from "../../../src/sdk/call/attempt.js";
import {
  disconnectError,
  errorOfMessage,
  unsentError,
} from "../../../src/sdk/call/call-failure.js";
import { commonFields, itemBytes } from "../../../src/sdk/call/item-bytes.js";
import { NodeHealth } from "../../../src/sdk/call/node-health.js";
import {
  DeleteOperation,
  type Operation,
  RareOperation,
  SetOperation,
  type SetResult,
} from "../../../src/sdk/call/operation.js";
import { OperationRun } from "../../../src/sdk/call/operation-run.js";
import { alwaysReachable } from "../../../src/sdk/call/reachability.js";
import { dataBackoff, RetryBudget } from "../../../src/sdk/call/retry-policy.js";
import type { RunParts } from "../../../src/sdk/call/run-parts.js";
import { Events } from "../../../src/sdk/events.js";
import { Router } from "../../../src/sdk/map/router.js";
import { applyTopologyUpdate } from "../../../src/sdk/map/wire-records.js";
import type { Scheduler } from "./scheduler.js";
import type { SimCluster } from "./sim-cluster.js";
import type { RunningNode } from "./sim-node.js";
import { type SessionOperation, type SessionResult, SimSession } from "./sim-session.js";

const { v1 } = cache;
const settings = { timeoutMs: 5000, tryTimeoutMs: 600, attemptsMax: 100 };
type Timer = ReturnType<Scheduler["after"]>;

/** A call in progress. It has a result or an error once it has ended. */
export type SdkCall<Result> = { endedAt?: number; result?: Result; error?: CacheError };

export class SimSdk {
  /** The number of attempts after the first of each call. */
  retries = 0;
  readonly #cluster: SimCluster;
  readonly #namespace: string;
  readonly #identities: IdentitySource;
  readonly #parts: RunParts;
  readonly #sessions = new Map<RunningNode, SimSession>();
  readonly #open = new Set<Attempt>();

  constructor(cluster: SimCluster, namespace: string) {
    this.#cluster = cluster;
    this.#namespace = namespace;
    this.#identities = new IdentitySource(clientId(`sdk-${cluster.random.u32()}`));
    const nodes = [...cluster.nodes.values()];
    const addresses = nodes.map(({ address }) => address);
    this.#parts = {
      router: new Router(addresses, new NodeHealth(), { region: "", zone: "" }),
      streams: { submit: (attempt) => this.#submit(attempt), cancel: () => undefined },
      identities: this.#identities,
      budget: new RetryBudget(),
      reachability: alwaysReachable,
      events: new Events(),
      backoff: { ...dataBackoff, random: () => cluster.random.float() },
      settings,
      now: () => cluster.now,
    };
    for (const node of nodes) node.onEnd(() => this.#disconnect(node.address));
    this.#fetchMap();
  }

  set(key: string, value: string, condition?: cache.v1.Condition.$Properties): SdkCall<SetResult> {
    const rare = encodedOf(v1.SetRequest.encode(condition ? { condition } : {}).finish());
    const fields = { item: itemBytes(key, utf8(value)), ttlMs: 0, writeConcern: 0, loadStamp: 0 };
    return this.#run(new SetOperation({ ...fields, rare, ...this.#identify() }));
  }

  /** @param hasIdentity false for a delete as SDKs up to release 0.6.0 send it */
  delete(key: string, hasIdentity = true): SdkCall<boolean> {
    const fields = hasIdentity
      ? this.#identify()
      : { common: commonFields(this.#namespace), requestSeq: 0 };
    return this.#run(new DeleteOperation({ item: itemBytes(key), ...fields }, () => undefined));
  }

  /** Counts an event against a limit per hour. */
  limit(key: string, max: number): SdkCall<cache.v1.LimitResponse> {
    const request = { namespace: this.#namespace, key: utf8(key), max, periodMs: 3_600_000 };
    const identified = { ...request, ...this.#identities.next() };
    return this.#run(new RareOperation("limit", slotOf(request.key), identified, (reply) => reply));
  }

  #identify(): { common: ReturnType<typeof commonFields>; requestSeq: number } {
    const common = commonFields(this.#namespace, this.#identities.clientId);
    return { common, requestSeq: this.#identities.nextSeq() };
  }

  /** Later changes reach the client only through the errors of its calls. */
  #fetchMap(): void {
    const driver = this.#cluster.leader()?.running?.driver;
    if (driver === undefined) return;
    const sent = v1.WatchTopologyResponse.encode(
      fullUpdate({ state: driver.state, map: driver.map() }),
    );
    const map = applyTopologyUpdate(undefined, v1.WatchTopologyResponse.decode(sent.finish()));
    this.#parts.router.updateMap(map, this.#cluster.now);
  }

  #run<Result>(operation: Operation<Result>): SdkCall<Result> {
    const call: SdkCall<Result> = {};
    const end = (ending: SdkCall<Result>): void =>
      void Object.assign(call, ending, { endedAt: this.#cluster.now });
    const resolve = (result: Result): void => end({ result });
    const reject = (error: CacheError): void => end({ error });
    this.#after(0, () => new OperationRun(this.#parts, operation, {}, resolve, reject).begin());
    return call;
  }

  #submit(attempt: Attempt): void {
    const { nodes, scheduler, now } = this.#cluster;
    const { owner, address } = attempt;
    if (attempt.isRetry) this.retries++;
    this.#open.add(attempt);
    const node = [...nodes.values()].find((one) => one.address === address)?.running;
    if (node === undefined) {
      this.#complete(attempt, () => owner.onFailure(attempt, unsentError(address, "refused")));
      return;
    }
    const isAwaited = (): boolean => this.#open.has(attempt) && !owner.isDone;
    this.#after(owner.deadline - now, () => isAwaited() && owner.onDeadline(address));
    this.#after(attempt.overdueAt - now, () => {
      attempt.overdueAt = Number.POSITIVE_INFINITY;
      if (isAwaited()) owner.onOverdue(attempt);
    });
    const operation = this.#encode(attempt);
    const send = (): void => {
      const session = this.#sessions.get(node) ?? new SimSession(node);
      this.#sessions.set(node, session);
      session.send(operation, (result) => this.#complete(attempt, () => deliver(attempt, result)));
    };
    scheduler.after(this.#latencyMs(), () => node.process.run("client", send));
  }

  #encode({ operation, epoch, timeoutMs }: Attempt): SessionOperation {
    const writer = new FrameWriter();
    const ackedUpTo = operation.requestSeq === 0 ? 0 : this.#identities.ackedUpTo;
    operation.write(writer, { tag: 1, deadlineMs: Math.ceil(timeoutMs), epoch, ackedUpTo });
    return v1.SessionRequest.decode(Buffer.from(writer.written)).operations[0] ?? {};
  }

  #disconnect(address: string): void {
    for (const attempt of this.#open) {
      if (attempt.address !== address) continue;
      const error = disconnectError(address, "the node has ended");
      this.#complete(attempt, () => attempt.owner.onFailure(attempt, error));
    }
  }

  #complete(attempt: Attempt, notify: () => void): void {
    this.#after(this.#latencyMs(), () => {
      if (this.#open.delete(attempt) && !attempt.owner.isDone) notify();
    });
  }

  #latencyMs(): number {
    return 0.05 + this.#cluster.random.float() * 0.5;
  }

  /** Schedules code of the SDK, during which the global timers are virtual. */
  #after(ms: number, work: () => unknown): Timer {
    const { scheduler } = this.#cluster;
    return scheduler.after(ms, () => {
      const real = { setTimeout, clearTimeout };
      Object.assign(globalThis, {
        setTimeout: (fire: () => void, delayMs: number) => this.#after(delayMs, fire),
        clearTimeout: (timer?: Timer) => timer !== undefined && scheduler.cancel(timer),
      });
      try {
        work();
      } finally {
        Object.assign(globalThis, real);
      }
    });
  }
}

function deliver(attempt: Attempt, result: SessionResult): void {
  const { owner, operation, address } = attempt;
  if (result.error) {
    owner.onFailure(attempt, errorOfMessage(result.error));
    return;
  }
  const [reader, frame] = [new FrameReader(), new ResultFrame()];
  reader.open(Buffer.from(v1.SessionResult.encode(result).finish()));
  frame.read(reader, reader.buffer.length);
  owner.onResponse(attempt, operation.read(reader, frame, address));
}

// Promotes a local out-of-sync backup (a standby) at the Raft leader's request: fetches the names
// of the keys that have changed, scans the items, and proposes the promotion (PROTOCOL §6.10). The
// leader repeats its request, which retries every step.

import type { Command, PromoteStandby } from "../../core/control/commands/command.js";
import type { TakeoverRequest } from "../../core/control/lease/message.js";
import type { ControlState } from "../../core/control/state/control-state.js";
import type { Takeover } from "../../core/replication/standby/takeover.js";
import type { ShardId } from "../../model/ids.js";
import { expectationOf, type Member, type Shard, sameMember } from "../../model/shard-map.js";
import type { Clock } from "../../ports/clock.js";
import type { Timers } from "../../ports/timers.js";
import type { Background, Job } from "../background.js";
import type { NoteCalls } from "./note-calls.js";
import type { ShardDriver } from "./shard-driver.js";

export type StandbyPromotionsOptions = {
  readonly self: Member;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly background: Background;
  readonly notes: NoteCalls;
  readonly state: () => ControlState;
  /** This process's replica of a shard, if any. */
  readonly shard: (id: ShardId) => ShardDriver | undefined;
  /** Submits a command once. */
  readonly submit: (command: Command) => void;
  readonly wake: () => void;
};

type Attempt = {
  readonly driver: ShardDriver;
  readonly takeover: Takeover;
  isLastResort: boolean;
  /** The number of notes at the previous request, which shows whether the fetch advances. */
  offsetSeen: number | undefined;
};

export class StandbyPromotions {
  readonly #options: StandbyPromotionsOptions;
  /** The latest request for each shard, until this process has applied its log index. */
  readonly #early = new Map<ShardId, TakeoverRequest["items"][number] & { index: number }>();
  readonly #attempts = new Map<ShardId, Attempt>();
  /** The promotions of this turn, which share one log entry. */
  readonly #ready = new Map<ShardId, PromoteStandby["items"][number]>();

  constructor(options: StandbyPromotionsOptions) {
    this.#options = options;
  }

  receive({ index, items }: TakeoverRequest): void {
    for (const item of items) this.#early.set(item.shard, { index, ...item });
    this.processPending();
  }

  /** Call this after every change of the control state. */
  processPending(): void {
    const state = this.#options.state();
    for (const [shard, { index, since, isLastResort }] of this.#early) {
      if (state.appliedIndex < index) continue;
      this.#early.delete(shard);
      const attempt = this.#attemptOf(shard, since);
      if (attempt === undefined) continue;
      attempt.isLastResort = isLastResort;
      const { stage, offset } = attempt.takeover;
      const isAdvancing = attempt.offsetSeen !== undefined && attempt.offsetSeen < offset;
      attempt.offsetSeen = offset;
      if (stage !== "fetching" || !isAdvancing) this.#advance(attempt);
    }
    for (const [shard, { driver, takeover }] of this.#attempts) {
      const isCurrent =
        this.#options.shard(shard) === driver && driver.replica.takeover === takeover;
      if (!isCurrent) this.#attempts.delete(shard);
    }
  }

  #attemptOf(shard: ShardId, since: number): Attempt | undefined {
    const state = this.#options.state();
    const driver = this.#options.shard(shard);
    const record = driver?.record;
    if (driver === undefined || record?.standby?.since !== since) return undefined;
    if (!sameMember(record.standby.member, this.#options.self)) return undefined;
    const takeover = driver.replica.beginTakeover(since, state.namespaces.values());
    const known = this.#attempts.get(shard);
    if (known?.takeover === takeover) return known;
    const attempt: Attempt = { driver, takeover, isLastResort: false, offsetSeen: undefined };
    this.#attempts.set(shard, attempt);
    return attempt;
  }

  #advance(attempt: Attempt): void {
    const { self, clock, background, notes, submit } = this.#options;
    const { driver, takeover } = attempt;
    const { shard, record } = driver;
    if (this.#attempts.get(shard) !== attempt || record?.standby === undefined) return;
    switch (takeover.stage) {
      case "fetching":
        notes.fetch(shard, record.standby, takeover.offset, (page) => {
          if (this.#attempts.get(shard) !== attempt) return;
          if (takeover.receive(page, clock.now())) this.#advance(attempt);
        });
        return;
      case "scanning":
        background.add(this.#scanJob);
        return;
      case "ready":
        // ⚑ costly-promotion-awaits-the-primary
        if (attempt.isLastResort || !takeover.isCostly) this.#propose(record, attempt);
        return;
      case "impossible":
        submit({ kind: "end-standby", shard, since: takeover.since, by: self });
        return;
    }
  }

  readonly #scanJob: Job = {
    priority: "urgent",
    step: () => {
      for (const attempt of this.#attempts.values()) {
        const { takeover } = attempt;
        if (takeover.stage !== "scanning") continue;
        takeover.scan(this.#options.clock.now());
        if (takeover.stage !== "scanning") this.#advance(attempt);
        return true;
      }
      return false;
    },
  };

  #propose(record: Shard, { driver, takeover }: Attempt): void {
    const { self, timers, submit, wake } = this.#options;
    const { notedThrough, keptThrough } = takeover;
    const isFirst = this.#ready.size === 0;
    this.#ready.set(driver.shard, { expect: expectationOf(record), keptThrough, notedThrough });
    if (!isFirst) return;
    timers.soon(() => {
      const items = [...this.#ready.values()];
      this.#ready.clear();
      submit({ kind: "promote-standby", by: self, items });
      wake();
    });
  }
}

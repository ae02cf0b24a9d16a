// Cluster logging: one line per decision, and one for an event that affects many shards.
import { describe, expect, it } from "vitest";
import { Random } from "../../src/base/random.js";
import { type Instant, instant } from "../../src/base/time.js";
import { Origins } from "../../src/core/control/origin/origins.js";
import { logDecisions } from "../../src/driver/decision-log.js";
import { LeaseDriver } from "../../src/driver/lease-driver.js";
import { ShardEvents } from "../../src/driver/shard/shard-events.js";
import type { ShardTable } from "../../src/driver/shard/shard-table.js";
import { idRanges } from "../../src/model/id-ranges.js";
import { nodeId, type ShardId, type Term } from "../../src/model/ids.js";
import type { LogFields } from "../../src/ports/logger.js";
import { Machine, threeNodes } from "../core/control/machine.js";

/** A logger that records its output. */
function recordingLogger() {
  const lines: { level: string; message: string; fields: LogFields | undefined }[] = [];
  const at = (level: string) => (message: string, fields?: LogFields) => {
    lines.push({ level, message, fields });
  };
  return { lines, debug: at("debug"), info: at("info"), warn: at("warn"), error: at("error") };
}

describe("leader decisions", () => {
  it("are logged one per line, with a failover's shards grouped", () => {
    const machine = new Machine().bootstrap();
    const before = machine.state;
    machine.state = {
      ...before,
      appliedIndex: before.appliedIndex + 1,
      history: [
        ...before.history,
        {
          index: before.appliedIndex + 1,
          time: 0,
          kind: "failover",
          shards: [0, 1, 2, 5] as ShardId[],
          from: "n1",
          to: "n2",
          reason: "no heartbeat from n1 for a lease",
        },
      ],
    };
    const log = recordingLogger();
    logDecisions(machine.state, before, log);
    logDecisions(machine.state, machine.state, log);
    expect(log.lines).toEqual([
      {
        level: "warn",
        message: "failover",
        fields: {
          epoch: before.appliedIndex + 1,
          from: "n1",
          to: "n2",
          shards: "0-2,5",
          shardCount: 4,
          reason: "no heartbeat from n1 for a lease",
        },
      },
    ]);
  });
});

describe("an outage", () => {
  it("is logged once by each affected node, as is its end", () => {
    const machine = threeNodes().serve(0, "n2").serve(2, "n2");
    const primary = machine.member("n2");
    const log = recordingLogger();
    let now = 0;
    let sent = 0;
    const leases = new LeaseDriver({
      isMuted: () => false,
      hasFailedVerification: () => false,
      self: primary,
      clock: { now: () => instant(now), wall: () => now },
      logger: log,
      metrics: { count: () => undefined, gauge: () => undefined },
      state: () => machine.state,
      shards: () => ({ all: () => [], memory: {}, journals: {} }) as unknown as ShardTable,
      origins: new Origins(new Random(1)),
      silentBackups: { poll: () => undefined },
      leader: () => nodeId("n1"),
      raftTerm: () => 1 as never,
      send: () => void sent++,
    });
    const run = (untilMs: number, isConfirmed: boolean) => {
      for (; now < untilMs; now += 25) {
        const before = sent;
        leases.tick(instant(now), 25);
        if (sent === before || !isConfirmed) continue;
        const { incarnation } = primary;
        const grant = { term: 1 as Term, heartbeatSeq: sent, leaseMs: 1000, serveAfter: [] };
        const mapVersion = machine.state.mapVersion;
        leases.confirm({ kind: "confirmation", incarnation, mapVersion, ...grant }, instant(now));
      }
    };
    run(2000, true);
    expect(log.lines).toEqual([]);
    run(5000, false);
    expect(log.lines).toMatchObject([
      { level: "warn", message: "lease lost; not serving shards", fields: { shards: "0,2" } },
    ]);
    run(7000, true);
    expect(log.lines.slice(1)).toMatchObject([
      { level: "info", message: "lease regained; serving shards again" },
    ]);
  });
});

describe("an event on many shards", () => {
  it("is logged in one line per kind", () => {
    const log = recordingLogger();
    const events = new ShardEvents(log);
    const at = (milliseconds: number): Instant => milliseconds as unknown as Instant;
    const left = { level: "warn", message: "left", fields: { member: "n2" } } as const;
    for (let shard = 0; shard < 1000; shard++) events.record(shard as ShardId, left, at(shard));
    events.record(
      7 as ShardId,
      { level: "info", message: "rewound", counts: { keys: 2 } },
      at(500),
    );
    events.record(
      8 as ShardId,
      { level: "info", message: "rewound", counts: { keys: 3 } },
      at(600),
    );
    events.tick(at(999));
    expect(log.lines).toEqual([]);
    events.tick(at(1000));
    const fields = { member: "n2", shards: "0-999", shardCount: 1000 };
    expect(log.lines).toEqual([{ level: "warn", message: "left", fields }]);
    events.finish();
    expect(log.lines[1]).toMatchObject({ fields: { keys: 5, shards: "7-8", shardCount: 2 } });
  });

  it("lists ids as ranges regardless of order", () => {
    expect(idRanges([9, 3, 4, 5, 4, 1])).toBe("1,3-5,9");
    expect(idRanges([])).toBe("");
  });
});

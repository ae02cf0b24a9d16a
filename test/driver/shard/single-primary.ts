// One shard's primary with a backup that never responds, unless the shard is configured without
// one. The test controls its lease.

import { Random } from "../../../src/base/random.js";
import { instant } from "../../../src/base/time.js";
import { createCacheEngine } from "../../../src/core/cache/cache-engine.js";
import { Origins } from "../../../src/core/control/origin/origins.js";
import {
  type ControlState,
  initialControlState,
} from "../../../src/core/control/state/control-state.js";
import { CatchUpPacer } from "../../../src/core/replication/catch-up-pacer.js";
import { Contacts } from "../../../src/core/replication/contacts.js";
import { LogMemory } from "../../../src/core/replication/log-memory.js";
import { HotKeys } from "../../../src/driver/hot-keys/hot-keys.js";
import type { ErrorReporter } from "../../../src/driver/internal-errors.js";
import {
  type JournalEnvironment,
  ShardJournal,
} from "../../../src/driver/journal/shard-journal.js";
import { CdcTargets } from "../../../src/driver/shard/cdc-targets.js";
import { EvictionWaiters } from "../../../src/driver/shard/eviction-waiters.js";
import { KeyHolds } from "../../../src/driver/shard/key-holds.js";
import { LoadWaiters } from "../../../src/driver/shard/load-waiters.js";
import { LongSteps } from "../../../src/driver/shard/long-steps.js";
import { OpenRounds } from "../../../src/driver/shard/open-rounds.js";
import { RetainedResults } from "../../../src/driver/shard/retained-results.js";
import type { ShardResult } from "../../../src/driver/shard/shard-call.js";
import { ShardDriver, type ShardDriverOptions } from "../../../src/driver/shard/shard-driver.js";
import { WriteThrottles } from "../../../src/driver/shard/write-throttles.js";
import type { DataRequest } from "../../../src/model/data-request.js";
import {
  configVersion,
  epoch,
  incarnation,
  mapVersion,
  namespaceId,
  nodeId,
  shardId,
  slot,
} from "../../../src/model/ids.js";
import { defaultNamespaceConfig } from "../../../src/model/namespace-config.js";
import { defaultSettings } from "../../../src/model/settings.js";
import type { Member, Shard } from "../../../src/model/shard-map.js";
import { nodeTimers } from "../../../src/platform/node-timers.js";
import { systemClock } from "../../../src/platform/system-clock.js";

export const self: Member = { node: nodeId("n1"), incarnation: incarnation(1) };
export const backup: Member = { node: nodeId("n2"), incarnation: incarnation(2) };

export const state: ControlState = {
  ...initialControlState,
  appliedIndex: 5,
  namespaces: new Map([
    [
      "loose",
      {
        id: namespaceId(2),
        name: "loose",
        version: 2,
        effectiveVersion: 0,
        generation: 1,
        config: defaultNamespaceConfig,
      },
    ],
    [
      "strict",
      {
        id: namespaceId(3),
        name: "strict",
        version: 3,
        effectiveVersion: 0,
        generation: 1,
        config: { ...defaultNamespaceConfig, writeConcern: "insync", minInSync: 2 },
      },
    ],
  ]),
};

export function shard(
  version: number,
  inSync: readonly Member[],
  overrides: Partial<Shard> = {},
): Shard {
  return {
    id: shardId(0),
    slots: { lo: slot(0), hi: slot(16_383) },
    epoch: epoch(5),
    coldEpoch: epoch(5),
    ordinal: 1,
    configVersion: configVersion(version),
    primary: self,
    takeover: "clean",
    beginning: "cold",
    backups: [backup],
    joining: [],
    inSync,
    pendingOp: undefined,
    ...overrides,
  };
}

export const rethrow: ErrorReporter = {
  report: (error) => {
    throw error;
  },
};

/** The driver of shard 0 on a node that has nothing else. */
export function standaloneDriver(parts: Partial<ShardDriverOptions>): ShardDriver {
  const driver: ShardDriver = new ShardDriver({
    replicaOf: () => driver,
    send: () => undefined,
    shard: shardId(0),
    self,
    store: createCacheEngine().open(shardId(0)),
    settings: defaultSettings,
    metrics: { count: () => undefined, gauge: () => undefined },
    warnings: { raise: () => false },
    trims: { left: 2000 },
    throttles: new WriteThrottles(),
    retained: new RetainedResults(),
    evictionWaiters: new EvictionWaiters(),
    errors: rethrow,
    holds: new KeyHolds({ clock: systemClock, timers: nodeTimers }),
    longSteps: new LongSteps({
      errors: rethrow,
      logMemory: new LogMemory(),
      clock: systemClock,
      timers: nodeTimers,
      stepRunner: {
        start: () => {
          throw new Error("this driver has no background thread");
        },
      },
    }),
    pacer: new CatchUpPacer(),
    contacts: new Contacts(),
    logMemory: new LogMemory(),
    openRounds: new OpenRounds(),
    cdcTargets: new CdcTargets(() => ({ links: "" })),
    loadWaiters: new LoadWaiters(),
    hotKeys: new HotKeys(() => 0),
    origins: new Origins(new Random(1)),
    permitRelease: { report: () => undefined },
    locks: { admit: (request) => request },
    submit: () => undefined,
    state: () => initialControlState,
    journals: {
      // It has no durable namespace, so its journal uses nothing.
      open: (onChange) => new ShardJournal({} as JournalEnvironment, onChange),
    },
    clock: { now: () => instant(0) },
    trustsOutages: false,
    hasLease: () => true,
    mapVersion: () => mapVersion(5),
    markDirty: () => undefined,
    markUnsent: () => undefined,
    ...parts,
  });
  return driver;
}

/** A primary whose lease the test switches on and off. */
export function primary(parts: Partial<ShardDriverOptions> = {}) {
  const responses: ShardResult[] = [];
  const lease = { held: true };
  /** How often the driver has signaled pending work. */
  const dirtyCalls = { count: 0 };
  const driver = standaloneDriver({
    hasLease: () => lease.held,
    markDirty: () => void dirtyCalls.count++,
    ...parts,
  });
  driver.configure(shard(5, [self, backup]), state, instant(0));
  const send = (request: DataRequest, now = 10, deadline = 1000): boolean =>
    driver.execute(request, {
      deadline: instant(deadline),
      now: instant(now),
      respond: (executed) => responses.push(executed),
    });
  return { driver, responses, lease, dirtyCalls, send };
}

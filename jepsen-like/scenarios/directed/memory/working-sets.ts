// Scenarios in which a needless miss is a failure: a full cache must keep what is in use
// (PROTOCOL §C2).

import { Random } from "../../../../src/base/random.js";
import { settingsForLease } from "../../../../src/model/settings.js";
import { replicasOf } from "../../../../src/model/shard-map.js";
import { workloadNamespaces } from "../../workload.js";
import type { Directed } from "../directed.js";
import { CacheAside, type Item } from "../fixture/cache-aside.js";
import type { Stage } from "../fixture/stage.js";

const valueBytes = 400;
/** About as many items as the pool of this cluster holds. */
const poolItems = 2000;
const knobs = { nodeBytes: 1024 ** 2, settings: settingsForLease(1000), defersChecks: true };
const dayMs = 86_400_000;

function numbered(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, at) => `${prefix}${at}`);
}

function requireFewLost(stage: Stage, lost: number, max: number, what: string): void {
  stage.note(`${lost} ${what} were evicted`);
  stage.demand(
    lost <= max,
    "I42",
    `${lost} ${what} were evicted; at most ${Math.floor(max)} may be`,
  );
}

function settle(stage: Stage): void {
  stage.runFor(2 * stage.settings.leaseMs);
  stage.eventually("a healthy cluster", () => stage.isHealthy(), 60_000);
}

function rollingRestart(stage: Stage): void {
  for (const node of stage.others()) {
    node.terminate();
    stage.until("its exit", () => node.running === undefined);
    node.boot();
    settle(stage);
  }
}

function handOver(stage: Stage): void {
  for (const { id, backups } of stage.cluster.control.newest.shards) {
    const target = stage.others().find((node) => node.id === backups[0]?.node) ?? stage.node(1);
    stage.handOver(id, target);
    stage.until("the handover", () => stage.serves(target, id));
  }
}

/** Moves a shard to a node that has no replica of it. */
function move(stage: Stage, shard = 0): void {
  const holders = replicasOf(stage.shard(shard)).map(({ node }) => node);
  const target = stage.others().find(({ id }) => !holders.includes(id)) ?? stage.node(1);
  stage.move(shard, target);
  stage.until("the move", () => stage.serves(target, shard), 60_000);
  settle(stage);
}

function split(stage: Stage): void {
  const { length } = stage.cluster.control.newest.shards;
  stage.split(0);
  stage.until("the split", () => stage.cluster.control.newest.shards.length > length);
  settle(stage);
}

function crash(stage: Stage): void {
  const node = stage.primary(0);
  stage.kill(node);
  stage.runFor(3 * stage.settings.leaseMs);
  node.boot();
  settle(stage);
}

/** A round reads the working set once, and writes a fifth of the pool. */
export function workingSet(name: string, roundMs: number): Directed {
  return {
    name,
    rule: "§C2 a regularly read working set that fits in half the memory stays cached",
    knobs: { ...knobs, isWatched: false },
    script(stage) {
      const traffic = new CacheAside(stage, valueBytes);
      const apps = numbered("app", 3);
      traffic.create([...apps, "idle", "events", "scan"]);
      traffic.write(traffic.newItems(["idle"], poolItems));
      const healthCheck = traffic.newItems(["idle"], 1);
      const hot = traffic.newItems([...apps, "app0"], 0.48 * poolItems);
      const round = (): number => {
        stage.runFor(roundMs);
        traffic.load(healthCheck);
        traffic.write(traffic.newItems([...apps, "events"], 0.15 * poolItems));
        traffic.load(traffic.newItems(["scan"], 0.05 * poolItems));
        return traffic.load(hot);
      };
      for (let warmUp = 0; warmUp < 4; warmUp++) round();
      for (const [what, event] of Object.entries({ settle, rollingRestart, split, move })) {
        event(stage);
        requireFewLost(stage, round() + round(), 0.03 * hot.length, `hot items after ${what}`);
      }
    },
  };
}

const policies = ["adaptive", "lru", "lfu", "tinylfu", "s3fifo", "volatile-lru", "volatile-lfu"];

function usesSurvive(name: string, event: (stage: Stage) => void): Directed {
  return {
    name: `uses-survive-${name}`,
    rule: "§C2 items that were read outlast unread ones on a new primary, under every policy",
    knobs: { shards: 1, settings: knobs.settings, defersChecks: true },
    script(stage) {
      const traffic = new CacheAside(stage, 8);
      const itemsMax = 200;
      for (const eviction of policies) {
        traffic.create([eviction], { eviction, max_bytes: "1mb", max_items: `${itemsMax}` });
      }
      const items = traffic.newItems(policies, itemsMax * policies.length);
      const read = items.filter((_, at) => at % 3 === 0);
      traffic.write(items, dayMs);
      for (let times = 0; times < 3; times++) traffic.missing(read);
      stage.runFor(300);
      event(stage);
      // New items are read too, or an admission policy would evict only those.
      for (let part = 0; part < 10; part++) {
        const added = traffic.newItems(policies, items.length / 20);
        traffic.write(added, dayMs);
        traffic.missing(added);
      }
      const lost = traffic.missing(read);
      for (const policy of policies) {
        const { length } = lost.filter(({ namespace }) => namespace === policy);
        requireFewLost(stage, length, (0.1 * itemsMax) / 3, `read items of ${policy}`);
      }
    },
  };
}

const smallNamespaces: Directed = {
  name: "sessions-beside-a-scan",
  rule: "§C2 a small namespace keeps its items while it is read or written",
  knobs,
  script(stage) {
    const traffic = new CacheAside(stage, valueBytes);
    traffic.create(["sessions", "limits", "unused", "scan"]);
    const fill = (name: string): Item[] => traffic.newItems([name], 0.04 * poolItems);
    const [sessions, limits, unused] = [fill("sessions"), fill("limits"), fill("unused")];
    traffic.write([...sessions, ...limits, ...unused]);
    for (let round = 0; round < 12; round++) {
      if (round === 2) crash(stage);
      traffic.missing(sessions.slice(0, 12));
      traffic.write(limits.slice(0, 12));
      traffic.load(traffic.newItems(["scan"], poolItems / 3));
    }
    const lost = traffic.missing([...sessions, ...limits]).length;
    requireFewLost(stage, lost, 0, "sessions and counters");
    const left = unused.length - traffic.missing(unused).length;
    stage.demand(left === 0, "I42", `an unused namespace keeps ${left} items`);
  },
};

const tenants: Directed = {
  name: "tenants-beside-a-scan",
  rule: "§C2 namespaces with few samples keep their items if these are read",
  knobs,
  script(stage) {
    const traffic = new CacheAside(stage, valueBytes);
    const names = numbered("tenant", 50);
    traffic.create([...names, "scan"]);
    const items = traffic.newItems(names, poolItems / 2);
    traffic.load(items);
    for (let round = 0; round < 5; round++) {
      if (round === 3) crash(stage);
      traffic.load(traffic.newItems(["scan"], poolItems / 3));
      requireFewLost(stage, traffic.load(items), 0.01 * items.length, "items of tenants");
    }
  },
};

const permanentKeys: Directed = {
  name: "permanent-keys-do-not-age",
  rule: "§C2 items that cannot be evicted do not make their namespace look idle",
  knobs,
  script(stage) {
    const traffic = new CacheAside(stage, valueBytes);
    // Reservations would leave no room for unevictable items.
    for (const { name } of workloadNamespaces) {
      stage.admin(stage.leader(), `the size of ${name}`, (admin, options, done) => {
        admin.setNamespace(
          { name, config: { max_bytes: "auto" }, expectVersion: 0 },
          options,
          done,
        );
      });
    }
    traffic.create(["app", "events"], { eviction: "volatile-lru" });
    traffic.write(traffic.newItems(["app"], poolItems / 4));
    const hot = traffic.newItems(["app"], poolItems / 4);
    traffic.load(hot, dayMs);
    for (let round = 0; round < 5; round++) {
      traffic.write(traffic.newItems(["events"], poolItems / 3), dayMs);
      requireFewLost(stage, traffic.load(hot, dayMs), 0, "hot items");
    }
  },
};

const freshWrites: Directed = {
  name: "codes-beside-popular-items",
  rule: "§C2 a new item survives a turnover of 4%, also on a new primary",
  knobs: { shards: 1, defersChecks: true },
  script(stage) {
    const traffic = new CacheAside(stage, 8);
    traffic.create(["app"], { max_bytes: "1mb", max_items: "500" });
    const popular = traffic.newItems(["app"], 500);
    for (let round = 0; round < 4; round++) traffic.load(popular);
    for (let round = 0; round < 6; round++) {
      if (round === 3) handOver(stage);
      const written = traffic.newItems(["app"], 20);
      traffic.write(written);
      requireFewLost(stage, traffic.missing(written).length, 0, "new items");
    }
  },
};

const hugeItems: Directed = {
  name: "huge-items-read-once",
  rule: "§C2 huge items are spared only while they are in use",
  knobs: { ...knobs, shards: 1, nodeBytes: 4 * 1024 ** 2 },
  script(stage) {
    const [huge, small] = [new CacheAside(stage, 500_000), new CacheAside(stage, 16_000)];
    small.create(["reports", "app"]);
    for (const report of huge.newItems(["reports"], 5)) {
      huge.write([report]);
      huge.missing([report]);
    }
    const hot = small.newItems(["app"], 120);
    for (let round = 0; round < 8; round++) small.load(hot);
    requireFewLost(stage, small.load(hot), 0, "hot items");
  },
};

const smallItems: Directed = {
  name: "rows-beside-large-pages",
  rule: "§C2 small items that were read outlast large ones, but only while they are in use",
  knobs: { ...knobs, shards: 1 },
  script(stage) {
    const [small, large] = [new CacheAside(stage, valueBytes), new CacheAside(stage, 8000)];
    small.create(["rows", "pages"]);
    const rows = small.newItems(["rows"], 500);
    small.write(rows);
    small.missing(rows);
    const browse = (rounds: number): void => {
      for (let round = 0; round < rounds; round++) {
        const pages = large.newItems(["pages"], 30);
        large.write(pages);
        large.missing(pages);
        small.missing(rows.slice(0, 1));
      }
    };
    browse(6);
    requireFewLost(stage, small.missing(rows).length, 0, "rows");
    browse(60);
    const left = rows.length - small.missing(rows).length;
    stage.demand(left < rows.length / 2, "I42", `${left} abandoned rows remain`);
  },
};

/** Items of which the pool holds about 500, so that it turns over with few requests. */
const page = { bytes: 1800, perPool: 500 };

/** Returns a round of Zipf traffic, which loads about a tenth of the pool. */
function pageCache(traffic: CacheAside): () => void {
  traffic.create(["pages"]);
  const [pages, random] = [traffic.newItems(["pages"], 15 * page.perPool), new Random(1)];
  const draw = (): Item =>
    pages[Math.floor((1 + random.float() * (pages.length ** 0.1 - 1)) ** 10)] as Item;
  return () => void traffic.load([...new Set(Array.from({ length: page.perPool / 5 }, draw))]);
}

/** Each item is read once in three turnovers. @param share of the pool, for all namespaces */
function besidePages(name: string, namespaces: number, share: number, eviction: string): Directed {
  return {
    name: `${name}-beside-pages`,
    rule: "§C2 a page cache does not evict the rarely read items of smaller namespaces",
    knobs: { ...knobs, shards: 1 },
    script(stage) {
      const traffic = new CacheAside(stage, page.bytes);
      const [browse, names] = [pageCache(traffic), numbered(name, namespaces)];
      traffic.create(names, { eviction });
      const items = names.flatMap((one) =>
        traffic.newItems([one], (share * page.perPool) / namespaces),
      );
      traffic.write(items);
      let lost = 0;
      for (let round = 0; round < 60; round++) {
        browse();
        const missed = traffic.load(items.filter((_, at) => at % 30 === round % 30));
        if (round >= 30) lost += missed;
      }
      requireFewLost(stage, lost, 0.05 * items.length, `items of ${name}`);
    },
  };
}

const unreadJobs: Directed = {
  name: "jobs-beside-pages",
  rule: "§C2 a page cache does not evict a smaller namespace's items before their first read",
  knobs: { ...knobs, shards: 1 },
  script(stage) {
    const traffic = new CacheAside(stage, page.bytes);
    const browse = pageCache(traffic);
    traffic.create(["jobs"]);
    for (let round = 0; round < 20; round++) browse();
    const jobs = traffic.newItems(["jobs"], 0.15 * page.perPool);
    traffic.write(jobs);
    for (let round = 0; round < 7; round++) browse();
    requireFewLost(stage, traffic.missing(jobs).length, 0.05 * jobs.length, "jobs");
  },
};

const readOnce: Directed = {
  name: "catalog-beside-results",
  rule: "§C2 items that are read only once do not evict a larger namespace's working set",
  knobs: { ...knobs, shards: 1 },
  script(stage) {
    const traffic = new CacheAside(stage, page.bytes);
    const names = numbered("results", 6);
    traffic.create([...names, "catalog"]);
    const catalog = traffic.newItems(["catalog"], 0.55 * page.perPool);
    traffic.load(catalog);
    traffic.load(catalog);
    let lost = 0;
    for (let round = 0; round < 30; round++) {
      const results = traffic.newItems(names, 0.048 * page.perPool);
      traffic.write(results);
      traffic.missing(results);
      const missed = traffic.load(catalog.filter((_, at) => at % 3 === round % 3));
      if (round >= 27) lost += missed;
    }
    requireFewLost(stage, lost, 0.03 * catalog.length, "items of the catalog");
  },
};

export const workingSetScenarios: readonly Directed[] = [
  workingSet("working-set-turnover-in-seconds", 100),
  workingSet("working-set-turnover-in-minutes", 35_000),
  usesSurvive("restart", rollingRestart),
  usesSurvive("move", move),
  usesSurvive("handover", (stage) => {
    handOver(stage);
    settle(stage);
    handOver(stage);
  }),
  smallNamespaces,
  tenants,
  permanentKeys,
  freshWrites,
  hugeItems,
  smallItems,
  besidePages("sessions", 1, 0.2, "lru"),
  besidePages("tenants", 10, 0.5, "adaptive"),
  unreadJobs,
  readOnce,
];

// Write-behind must end with the rows that write-through would (PROTOCOL §14). Random changes go to
// a cluster, and directly to a second table, with flushes, failovers and policy changes between.

import { fromUtf8, utf8 } from "../../../../src/base/bytes.js";
import type { DataRequest } from "../../../../src/model/data-request.js";
import type { TableMapping } from "../../../../src/model/flush.js";
import { SimTable } from "../../../world/sim/sim-table.js";
import type { Directed } from "../directed.js";
import { getRequest, handTo, restart, setRequest } from "../fixture/parts.js";
import type { Stage } from "../fixture/stage.js";
import { loadRequest } from "../loads/load-leases.js";
import { namespace, OriginFixture, outcomeText } from "./origin-fixture.js";

const columns = ["a", "b", "c"];

function increment(key: string): DataRequest {
  const defaults = { ttl: "default", writeConcern: undefined, identity: undefined } as const;
  return { kind: "increment", namespace, key: utf8(key), delta: 1, initial: 0, ...defaults };
}

/** Ignores the order of columns. */
function canonical(value: string | undefined): string | undefined {
  return value && JSON.stringify(JSON.parse(value), columns);
}

class Comparison {
  readonly #stage: Stage;
  readonly #db: OriginFixture;
  readonly #expected: SimTable;
  readonly #keys: readonly string[];
  #isBehind = true;
  #count = 0;

  constructor(stage: Stage, mapping: TableMapping | undefined) {
    this.#stage = stage;
    this.#db = new OriginFixture(stage, mapping, false);
    this.#expected = new SimTable(stage.cluster.scheduler, mapping);
    this.#keys = [stage.keyIn(0, "a"), stage.keyIn(0, "b"), stage.keyIn(1, "c")];
    for (const key of this.#keys) {
      const row = { key: utf8(key), value: utf8('{"a":0,"b":0,"c":0}') };
      for (const table of [this.#db.table, this.#expected]) table.write(row);
    }
  }

  run(): void {
    const [stage, db] = [this.#stage, this.#db];
    const { random } = stage.cluster;
    // Until a worker connects, the nodes do not know the mapping.
    for (let turn = 0; turn < 9; turn++) {
      const key = random.pick(this.#keys);
      this.#change(key);
      if (!db.table.mapping?.isRow) this.#checkRead(key);
    }
    db.isConnecting = true;
    this.#checkRows();
    for (let turn = 0; turn < 120; turn++) {
      db.table.lateMs = random.pick([1, 1, 20, 300]);
      this.#change(random.pick(this.#keys));
      if (random.chance(0.4)) this.#checkRead(random.pick(this.#keys));
      this.#disturb(random.between(0, 40));
    }
    this.#checkRows();
    const isRepeated = db.table.deleted > this.#expected.deleted;
    stage.demand(!isRepeated, "I26", "a repeated delete removed a newer row");
  }

  #change(key: string): void {
    const { random } = this.#stage.cluster;
    const before = Number(this.#expected.read(utf8(key)) ?? 0);
    const isCounter = !this.#db.table.mapping?.isRow && !Number.isNaN(before);
    if (random.chance(0.2))
      this.#apply(key, undefined, { kind: "delete", namespace, key: utf8(key) });
    else if (isCounter && this.#isBehind && random.chance(0.7)) {
      this.#apply(key, `${before + 1}`, increment(key));
    } else {
      const named = columns.filter(() => random.chance(0.5));
      const value = JSON.stringify(Object.fromEntries(named.map((name) => [name, ++this.#count])));
      this.#apply(key, value, setRequest(key, value, { namespace }));
    }
  }

  #apply(key: string, value: string | undefined, request: DataRequest): void {
    let result = this.#db.execute(request);
    for (let tries = 0; !result?.ok; tries++) {
      const mayRetry = tries < 20 && result?.error.outcome === "refused";
      this.#stage.demand(mayRetry, "I22", `${key} cannot be written: ${outcomeText(result)}`);
      this.#stage.runFor(200);
      result = this.#db.execute(request);
    }
    this.#expected.write({ key: utf8(key), value: value === undefined ? undefined : utf8(value) });
  }

  #disturb(choice: number): void {
    const [stage, db] = [this.#stage, this.#db];
    const { random } = stage.cluster;
    if (choice === 0) {
      const node = stage.primary(0);
      stage.kill(node);
      stage.runFor(random.float() * 1500);
      node.boot();
      stage.eventually("a healthy cluster", () => stage.isHealthy());
    } else if (choice <= (this.#isBehind ? 2 : 12)) {
      this.#isBehind = !this.#isBehind;
      db.setPolicy(this.#isBehind ? "write_behind" : "write_through");
    } else if (choice <= 4) this.#checkRows();
    else if (choice <= 6) {
      // Flushes commit, but their responses are lost, so they are repeated.
      db.lossChance = 1;
      stage.runFor(1200);
      db.lossChance = 0;
      stage.runFor(50);
    } else if (choice <= 16) stage.runFor(random.float() * 800);
  }

  #checkRows(): void {
    this.#db.catchUp();
    for (const key of this.#keys) {
      this.#compare(key, this.#db.row(key), "the table");
      if (this.#stage.cluster.random.chance(0.5)) this.#checkRead(key);
    }
  }

  #checkRead(key: string): void {
    this.#compare(key, this.#db.read(key), "a read");
  }

  #compare(key: string, actual: string | undefined, where: string): void {
    const expected = this.#expected.read(utf8(key));
    const text = `${where} has ${actual} of ${key}; write-through has ${expected}`;
    this.#stage.demand(canonical(actual) === canonical(expected), "I26", text);
  }
}

function comparison(name: string, mappings: readonly (TableMapping | undefined)[]): Directed {
  return {
    name: `behind-equals-through-${name}`,
    rule: "PROTOCOL §14 write-behind ends with the same rows as write-through",
    script(stage) {
      const { mapping } = stage.cluster.random.pick(mappings.map((one) => ({ mapping: one })));
      new Comparison(stage, mapping).run();
    },
  };
}

const policyChanges: Directed = {
  name: "behind-policy-changes",
  rule: "PROTOCOL §14 a policy change neither reverts a write nor flushes a cache-only value",
  script(stage) {
    const db = new OriginFixture(stage);
    const key = stage.keyIn(0);
    db.table.lateMs = 1000;
    db.write(key, "1");
    db.setPolicy("write_through");
    db.write(key, "2");
    db.check(key, (row) => row === "2");
    db.setPolicy("cache");
    db.write(key, "100");
    db.setPolicy("write_behind");
    db.execute(increment(key));
    db.check(key, (row) => row === "3");
  },
};

const wholeRows: Directed = {
  name: "behind-reads-whole-rows",
  rule: "PROTOCOL §14 a read returns the whole row or fails",
  script(stage) {
    const db = new OriginFixture(stage, { isRow: true, columns }, false);
    const [part, whole] = ['{"a":1}', '{"a":1,"b":0,"c":0}'];
    const store = (key: string, row: string) =>
      db.table.write({ key: utf8(key), value: utf8(row) });
    const expectRow = (key: string, row: string): void =>
      stage.demand(canonical(db.read(key)) === row, "I26", `${key} is not read as ${row}`);
    const expectFailure = (key: string, node = stage.node(1)): void => {
      for (const read of [
        getRequest(key, "linearizable", namespace),
        loadRequest({ namespace, key }),
      ]) {
        const result = db.execute(read, node);
        stage.demand(
          result?.ok === false && result.error.retryable,
          "I26",
          `a part of ${key} was read`,
        );
      }
    };
    for (const key of ["early", "cached", "uncached"]) store(key, '{"a":0,"b":0,"c":0}');
    for (const value of [part, '{"b":0}']) db.write("early", value);
    db.isOpen = false;
    db.isConnecting = true;
    expectFailure("early");
    db.isOpen = true;
    db.catchUp();
    // Items that were loaded before the origin is fenced are not trusted.
    stage.runFor(2500);
    for (const key of ["cached", "new"]) db.read(key);
    db.isOpen = false;
    db.failsLoads = true;
    for (const key of ["cached", "uncached", "new"]) db.write(key, part);
    db.write("whole", whole);
    expectFailure("uncached");
    expectRow("new", part);
    for (const key of ["cached", "whole"]) expectRow(key, whole);
    // A new process has not learned the mapping.
    db.isConnecting = false;
    restart(stage, 0, stage.node(2));
    stage.eventually("a healthy cluster", () => stage.isHealthy());
    expectFailure("uncached", stage.node(2));
    db.isConnecting = true;
    db.failsLoads = false;
    for (const key of ["early", "uncached"]) expectRow(key, whole);
    for (const node of stage.others()) {
      for (const mode of ["any", "session", "bounded"] as const) {
        const result = db.execute(
          { kind: "get", namespace, key: utf8("uncached"), readMode: mode },
          node,
        );
        const row = result?.ok && result.reply.kind === "get" ? fromUtf8(result.reply.value) : "";
        stage.demand(canonical(row) === whole, "I26", `a read in mode ${mode} returned "${row}"`);
      }
    }
    const computed = '{"a":1,"b":0,"c":7}';
    db.table.computed.set("whole", computed);
    db.isOpen = true;
    db.catchUp();
    expectRow("whole", computed);
    // A row that the table stores as given needs no load.
    stage.runFor(2500);
    db.write("plain", whole);
    db.catchUp();
    db.failsLoads = true;
    expectRow("plain", whole);
  },
};

const twoEpochs: Directed = {
  name: "behind-batches-of-two-epochs",
  rule: "PROTOCOL §14 a waiting batch of an earlier epoch does not overwrite a later one",
  script(stage) {
    const db = new OriginFixture(stage);
    const key = stage.keyIn(0);
    // The transaction of another shard on the same node keeps both batches waiting.
    if (stage.primary(1) !== stage.primary(0)) handTo(stage, 1, stage.primary(0));
    stage.runFor(2500);
    db.isOpen = false;
    db.write(stage.keyIn(1), "other");
    for (const value of ["old", "new"]) {
      stage.runFor(300);
      db.write(key, value);
    }
    const { epoch } = stage.shard(0);
    stage.split(0);
    stage.until("a split", () => stage.shard(0).epoch > epoch);
    stage.runFor(300);
    db.isOpen = true;
    db.check(key, (row) => row === "new");
  },
};

export const writeBehindRowScenarios: readonly Directed[] = [
  comparison("rows", [{ isRow: true, columns }]),
  // A released worker declares no mapping.
  comparison("values", [{ isRow: false, columns: [] }, undefined]),
  policyChanges,
  wholeRows,
  twoEpochs,
];

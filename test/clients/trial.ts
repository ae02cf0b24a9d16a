// One case for one client. All clients run a case at once, each on keys of its own.

import { deepStrictEqual, ok } from "node:assert";
import type { ExampleApp, Request } from "./example-apps.js";
import type { Query } from "./origin.js";
import { retried } from "./retried.js";
import type { Stage } from "./stage.js";

export type ClientName = "SDK" | "fetch" | "Go" | "Python";

/** A row of the table in docs/concepts/clients.md, with its test. */
export type Case = {
  readonly name: string;
  readonly result: string;
  /** Where the clients differ: what these do instead, or in addition. */
  readonly except?: { readonly clients: readonly ClientName[]; readonly result: string };
  /** Requests per second that the cluster allows a user. Default: any number. */
  readonly userRate?: number;
  readonly run: (trial: Trial) => Promise<void>;
};

/** Lets the trials of a case share a step, such as a fault. */
export class Rendezvous {
  #parties: number;
  #waiting: ((result: Promise<unknown>) => void)[] = [];
  #step: () => unknown = () => undefined;

  constructor(parties: number) {
    this.#parties = parties;
  }

  /** Runs the step once, when all parties have arrived or left. */
  arrive(step: () => unknown): Promise<unknown> {
    this.#step = step;
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      this.#runIfComplete();
    });
  }

  leave(): void {
    this.#parties--;
    this.#runIfComplete();
  }

  #runIfComplete(): void {
    if (this.#waiting.length === 0 || this.#waiting.length < this.#parties) return;
    const result = Promise.resolve().then(this.#step);
    for (const resolve of this.#waiting.splice(0)) resolve(result);
  }
}

/** Queries that block until they are opened, and count how many run at once. */
export class Gate {
  running = 0;
  peak = 0;
  open: () => void = () => undefined;
  readonly #opened = new Promise<void>((resolve) => {
    this.open = resolve;
  });

  /** A query that waits here, and then continues as `next`. */
  before(next: Query): Query {
    return async () => {
      this.peak = Math.max(this.peak, ++this.running);
      try {
        await this.#opened;
        return await next();
      } finally {
        this.running--;
      }
    };
  }

  untilRunning(count = 1): Promise<void> {
    return retried(() => ok(this.running >= count, `only ${this.running} loads are running`));
  }
}

export class Trial {
  readonly stage: Stage;
  readonly app: ExampleApp;
  /** Whether the case's `except` applies to this client. */
  readonly isException: boolean;
  /** Measurements for the report. */
  readonly figures: Record<string, number> = {};
  readonly together: Rendezvous["arrive"];
  readonly #prefix: string;

  constructor(stage: Stage, app: ExampleApp, { name, except }: Case, rendezvous: Rendezvous) {
    this.stage = stage;
    this.app = app;
    this.isException = except?.clients.includes(app.name as ClientName) ?? false;
    this.together = (step) => rendezvous.arrive(step);
    this.#prefix = name.replace(/\W+/g, "-");
  }

  /** The key, which is also its item's tag. Names that begin with "shared" are the same for all. */
  key(name: string): string {
    return [this.#prefix, name.startsWith("shared") ? "all" : this.app.name, name].join(".");
  }

  /** Sets what the origin does for the first load of the key, and for later ones. */
  serve(name: string, first: Query, later?: Query): void {
    this.stage.origin.firstLoads.set(this.key(name), first);
    if (later) this.stage.origin.queries.set(this.key(name), later);
  }

  loads(name: string): number {
    return this.stage.origin.loads.get(this.key(name)) ?? 0;
  }

  /** The `list` and `inner` of the request are names too. */
  call(name: string, request: Request = {}): Promise<string> {
    const list = request.list && { list: request.list.map((one) => this.key(one)) };
    const inner = request.inner && { inner: this.key(request.inner) };
    return this.app.call(this.key(name), { ...request, ...list, ...inner });
  }

  async expect(name: string, expected: string, request?: Request): Promise<void> {
    deepStrictEqual([name, request, await this.call(name, request)], [name, request, expected]);
  }

  /** Calls for all these names at once, and expects the same result from each. */
  async expectAll(names: readonly string[], expected: string, request?: Request): Promise<void> {
    const results = await Promise.all(names.map((name) => this.call(name, request)));
    deepStrictEqual([names[0], ...new Set(results)], [names[0], expected]);
  }
}

/** Distinct names. */
export function numbered(name: string, count: number): string[] {
  return Array.from({ length: count }, (_, at) => `${name}${at}`);
}

/** The same name for many callers. */
export function crowd(name: string): string[] {
  return Array(20).fill(name);
}

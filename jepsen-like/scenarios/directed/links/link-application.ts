// What applications add to linked clusters besides plain loads and invalidations: pages that are
// built from cached products, CDC, clients that have failed over, and values that are only written.

import type { Command } from "../../../../src/core/control/commands/command.js";
import type { Stage } from "../fixture/stage.js";
import type { Announcement, LinkStage, Region } from "./link-stage.js";

/** Invalidations that follow each other sooner may be applied in either order. */
export const pageDelayMs = 700;
const retryMs = 50;

export class LinkApplication {
  readonly #stage: Stage;
  readonly #links: LinkStage;
  readonly #products = new Set<string>();
  readonly #written = new Set<Region>();
  /** The regions that have an origin worker. */
  readonly #followers = new Set<Region>();
  /** Changes whose invalidations are not all acknowledged yet. */
  #unfinished = 0;

  constructor(stage: Stage, links: LinkStage) {
    this.#stage = stage;
    this.#links = links;
  }

  /** Invalidates a product, waits for that, and then invalidates its page. */
  changeProduct(at: Region, product: string, by: Announcement["by"] = "key"): void {
    const links = this.#links;
    this.#unfinished++;
    links.world.database.commit(product);
    links.invalidate(at, product, { by }, () => {
      links.world.scheduler.after(pageDelayMs, () => {
        links.invalidate(at, pageOf(product), { by: "key" }, () => this.#unfinished--);
      });
    });
  }

  /** Invalidates all pages by their tag, which no product has. */
  invalidatePages(at: Region): void {
    this.#unfinished++;
    this.#links.invalidate(at, pageOf(""), { by: "tag" }, () => this.#unfinished--);
  }

  /** @param from the region whose database replicas the client reads */
  readPage(at: Region, product: string, from = at, done?: (hit: string | undefined) => void): void {
    this.#products.add(product);
    this.#links.getOrLoad(at, pageOf(product), done ?? (() => undefined), {
      load: (give) => this.#links.read(at, product, give, from),
      hasFailedOver: from !== at,
    });
  }

  /** Starts an origin worker, whose job the cluster registers. */
  startCdc(at: Region): void {
    this.#followers.add(at);
    changeJobs(at, { kind: "register-jobs", jobs: [{ kind: "cdc", name: "linked" }] });
  }

  stopCdc(at: Region): void {
    this.#followers.delete(at);
  }

  forgetCdc(at: Region): void {
    changeJobs(at, { kind: "forget-jobs", jobKind: "cdc", names: [] });
  }

  /** Commits a change, which each origin worker invalidates once its region's replicas have it. */
  changeByCdc(key: string, by: Announcement["by"] = "key"): void {
    const { world } = this.#links;
    const row = world.database.commit(key);
    for (const region of this.#followers) {
      this.#unfinished++;
      const follow = (): void => {
        const hasChange = region.replicas.every(({ replayed }) => replayed >= row);
        if (!hasChange) world.scheduler.after(retryMs, follow);
        else this.#links.invalidate(region, key, { by, local: "cdc" }, () => this.#unfinished--);
      };
      follow();
    }
  }

  /** Writes a key that nothing invalidates, and that no other region writes. */
  write(at: Region): void {
    this.#links.announce(at, ownKeyOf(at), { by: "set" }, (isOk) => {
      if (isOk) this.#written.add(at);
    });
  }

  /** Ends all faults. Then no page may be old (I50), and no write lost unless `mayLose` (I61). */
  finish(options: { readonly allowsGaps: boolean; readonly mayLose: boolean }): void {
    const [stage, links] = [this.#stage, this.#links];
    links.heal();
    stage.eventually("the last invalidations", () => this.#unfinished === 0);
    links.finish(options);
    for (const region of links.regions) this.checkPages(region);
    for (const region of options.mayLose ? [] : this.#written) {
      const text = `${region.name} has lost a write that nothing invalidated`;
      stage.demand(links.statusOf(region, ownKeyOf(region)) === "HIT", "I61", text);
    }
  }

  checkPages(region: Region): void {
    for (const product of this.#products) this.#checkPage(region, product);
  }

  #checkPage(region: Region, product: string): void {
    const hits: (string | undefined)[] = [];
    this.readPage(region, product, region, (hit) => hits.push(hit));
    this.#stage.eventually("the end of a read", () => hits.length > 0);
    const [page, row] = [hits[0], this.#links.world.database.read(product)];
    const text = `${region.name} keeps a page with row ${page} of ${product}, which is now ${row}`;
    this.#stage.demand(page === undefined || Number.parseInt(page, 10) === row, "I50", text);
  }
}

function changeJobs({ stage }: Region, command: Command): void {
  const isDone = stage.admin(stage.leader(), "a change of jobs", (admin, options, done) => {
    admin.change(command, options, done);
  });
  stage.assume(isDone, "the jobs can be changed");
}

function pageOf(product: string): string {
  return `${product} page`;
}

function ownKeyOf({ name }: Region): string {
  return `cart in ${name}`;
}

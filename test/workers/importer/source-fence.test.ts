// A deposed importer cannot write to the source server, whatever it has already prepared.
import { describe, expect, it, onTestFinished } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import { openSource } from "../../../src/workers/importer/databases.js";
import { sourceAddressOf } from "../../../src/workers/importer/source-address.js";
import { SourceFence, type Term } from "../../../src/workers/importer/source-fence.js";
import { eventually } from "../../eventually.js";
import { freePort } from "../../support/port-block.js";
import { hasRedis7, RedisProcess, redisPrograms } from "../../support/redis-server.js";
import { documentedUser, MigrationStage } from "./migration-stage.js";

/** The terms of one database's importers. Beginning one ends the claim of the previous. */
class Terms {
  readonly #url: string;
  #current = 0;

  constructor({ url }: RedisProcess) {
    this.#url = url.replace("//", "//mover:PASSWORD@");
  }

  async begin(fields: Partial<Term> = {}): Promise<SourceFence> {
    const number = ++this.#current;
    const confirm = async (): Promise<void> => {
      if (number !== this.#current) throw new Error("the claim has ended");
    };
    const source = await openSource(sourceAddressOf({ url: this.#url }), 0);
    const fence = new SourceFence(source, {
      clusterId: "c",
      database: 0,
      number,
      confirm,
      ...fields,
    });
    onTestFinished(() => {
      fence.close();
      source.close();
    });
    await fence.seal();
    return fence;
  }
}

const write = ({ server }: SourceFence, key = "k") => server.call(utf8(key), "SET", key, 1);

describe.skipIf(!hasRedis7())("a deposed importer (needs redis-server 7 or newer)", () => {
  it.each(redisPrograms())("can neither write nor reconnect to $name", async ({ program }) => {
    await using source = await RedisProcess.start({ program, flags: documentedUser });
    const terms = new Terms(source);
    const others = [
      await new Terms(source).begin({ clusterId: "d" }),
      await new Terms(source).begin({ database: 1 }),
    ];
    const [first, second] = [await terms.begin(), await terms.begin()];
    await expect(write(first)).rejects.toThrow();
    await expect(write(first)).rejects.toThrow("the claim has ended");
    expect([await source.client().dbsize(), second.problem]).toEqual([0, undefined]);
    for (const fence of [second, ...others]) await write(fence);
    expect(others.map(({ server }) => server.disconnects)).toEqual([0, 0]);
  });

  it("loses its connections to every node of a Redis Cluster", async () => {
    const start = async () => {
      const cluster = ["--cluster-enabled", "yes", "--cluster-port", `${await freePort()}`];
      return RedisProcess.start({ flags: [...cluster, ...documentedUser] });
    };
    await using left = await start();
    await using right = await start();
    const [a, b] = [left.client(), right.client()];
    await a.call("CLUSTER", "ADDSLOTSRANGE", 0, 8191);
    await b.call("CLUSTER", "ADDSLOTSRANGE", 8192, 16_383);
    const [, busPort = ""] = /@(\d+)/.exec(String(await b.call("CLUSTER", "NODES"))) ?? [];
    await a.call("CLUSTER", "MEET", "127.0.0.1", right.port, busPort);
    for (const node of [a, b]) {
      await eventually(async () => expect(await node.cluster("INFO")).toContain("state:ok"), 100);
    }
    const terms = new Terms(left);
    const [first, second] = [await terms.begin(), await terms.begin()];
    for (const key of ["a", "b"]) await expect(write(first, key)).rejects.toThrow();
    expect([await a.dbsize(), await b.dbsize()]).toEqual([0, 0]);
    for (const key of ["a", "b"]) await write(second, key);
    expect([await a.dbsize(), await b.dbsize()]).toEqual([1, 1]);
  });

  it("is reported as a risk if the source denies CLIENT KILL", async () => {
    await using source = await RedisProcess.start({ flags: [...documentedUser, "-client|kill"] });
    const terms = new Terms(source);
    await terms.begin();
    const second = await terms.begin();
    await write(second);
    expect(second.problem).toContain("NOPERM");
  });

  it("does not resume its term after its claim has lapsed", async () => {
    await using stage = await MigrationStage.start();
    await stage.follow();
    const term = async () =>
      /name=holdfast-import:[^:]+:0:(\d+)/.exec(`${await stage.redis.client("LIST")}`)?.[1];
    const first = Number(await term());
    await stage.cache.namespace("imports").delete("status:default");
    await eventually(async () => expect(Number(await term())).toBeGreaterThan(first));
  });
});

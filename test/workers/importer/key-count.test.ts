// An import or a cutover fails if the scan misses keys, but not because keys change meanwhile.
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { utf8 } from "../../../src/base/bytes.js";
import { openSource } from "../../../src/workers/importer/databases.js";
import { KeyCount } from "../../../src/workers/importer/key-count.js";
import { RedisServer } from "../../../src/workers/importer/redis-server.js";
import { sourceAddressOf } from "../../../src/workers/importer/source-address.js";
import { hasRedis7, RedisProcess, redisPrograms } from "../../support/redis-server.js";
import { MigrationStage, names } from "./migration-stage.js";

const count = 2000;
/** Each runs between two pages. ARGV[1] is the page's number since the test began. */
const workloads = {
  expire: "for i = 1, 100 do redis.call('PEXPIRE', ARGV[1] * 100 + i, 1) end",
  "are deleted": "for i = 1, 100 do redis.call('DEL', ARGV[1] * 100 + i) end",
  "are added": "for i = 1, 50 do redis.call('SET', ARGV[1] .. ':' .. i, 1) end",
  "are replaced at a constant count":
    "for i = 1, 500 do redis.call('RENAME', redis.call('RANDOMKEY'), ARGV[1] .. ':' .. i) end",
};

describe.skipIf(!hasRedis7())("the key count (needs redis-server 7 or newer)", () => {
  it("fails an import and a cutover whose scan hides a single key", async () => {
    await using stage = await MigrationStage.start();
    await stage.redis.mset(names("user", 300).flatMap((key) => [key, 1]));
    const { scan } = RedisServer.prototype;
    using spy = vi.spyOn(RedisServer.prototype, "scan");
    spy.mockImplementation(async function (this: RedisServer, ...args) {
      const page = await scan.apply(this, args);
      return { ...page, keys: page.keys.filter((key) => Buffer.compare(key, utf8("user:7"))) };
    });
    const err = expect.stringMatching(/only 299 of the 300 keys.*--skip-count/);
    expect(await stage.run(`import ${stage.url}`)).toMatchObject({ code: 1, err });
    await stage.must(`import ${stage.url} --skip-count`);
    await stage.holdfast.flushall();
    await stage.follow();
    for (const flags of ["", " --force", " --allow-incomplete"])
      expect(await stage.run(`import switch${flags}`)).toMatchObject({ code: 1, err });
    await stage.must("import switch --skip-count");
  });

  const cases = redisPrograms().flatMap((server) =>
    Object.entries(workloads).map(([change, script]) => ({ ...server, change, script })),
  );
  it.each(cases)("allows for keys of $name that $change", async ({ program, script }) => {
    const flags = ["--enable-debug-command", "yes"];
    await using source = await RedisProcess.start({ program, flags });
    const redis = source.client();
    // Expired keys then count until something looks at them.
    await redis.call("DEBUG", "SET-ACTIVE-EXPIRE", 0);
    await redis.eval(`for i = 1, ${count} do redis.call('SET', i, 1) end`, 0);
    const server = await openSource(sourceAddressOf({ url: source.url }), 0);
    onTestFinished(() => server.close());
    const keyCount = new KeyCount(server);
    let [page, shortfalls] = [0, 0];
    for (let scans = 0; scans < 8; scans++) {
      for await (const _ of server.keyPages((cursor, fetch) => keyCount.observe(cursor, fetch)))
        await redis.eval(script, 0, page++);
      shortfalls += Number((await keyCount.shortfall()) !== undefined);
    }
    // A failure takes five in a row.
    expect(shortfalls).toBeLessThan(5);
  });
});

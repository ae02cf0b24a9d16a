// Statement analysis in the query cache, tested without a database.
import { expect, it, vi } from "vitest";
import {
  CachedConnection,
  type Connection,
} from "../../../src/adapters/query/kysely-connection.js";
import type { QueryCache } from "../../../src/adapters/query/query-cache.js";
import {
  classify,
  endsWithCommit,
  shiftParameters,
  truncateName,
} from "../../../src/adapters/query/sql-lexer.js";
import { StatementRecord } from "../../../src/adapters/query/statement-stats.js";
import { TextMap } from "../../../src/adapters/query/text-map.js";
import { eventually } from "../../eventually.js";

it("renumbers parameters, but nothing in literals, names or comments", () => {
  const others = String.raw`'$1' E'\'$1' $$ $1 $$ $a$ $$ $1 $a$ "$1" a$1 /* $1 */ -- $1`;
  expect(shiftParameters(`$1 ${others}\n$12`, 100)).toBe(`$101 ${others}\n$112`);
});

it.each([
  ['/* hint */ UPDATE ONLY shop."Or""ders" SET a = 1', ['Or"ders']],
  ["insert into Users(id) values (';x')", ["users"]],
  ["delete from a; delete from b", undefined],
  ["with x as (delete from a) update b set c = 1", undefined],
])("finds the table that is written by: %s", (text, tables) => {
  expect(classify(text).write).toMatchObject({ tables });
});

it("does not mistake the END of a block for a commit", () => {
  const texts = ["COMMIT", "select 1; end;", "do $$ begin null; end $$", "commit and chain"];
  expect(texts.map(endsWithCommit)).toEqual([true, true, false, false]);
});

it.each([
  ["SET statement_timeout = 5000", false],
  [`set session "lock_timeout" to '1s'; RESET work_mem`, false],
  ["SELECT set_config('application_name', $1, false)", false],
  ["DO $$ BEGIN PERFORM set_config('jit', 'off', false); END $$", false],
  ["SET statement_timeout = 0; SET ROLE app", true],
  ["SET log_app.tenant = 1", true],
  ["SET app.login_timeout = 1", true],
  ["SELECT set_config('jit', 'off', false), set_config($1, $2, false)", true],
  ["SELECT set_config('jit' || '.tenant', '1', false)", true],
  ["RESET ALL", true],
])("detects whether results may differ after: %s", (text, mayDiffer) => {
  expect(classify(text).mayChangeSettings).toBe(mayDiffer);
});

it("truncates names as PostgreSQL does", () => {
  expect(["a", "é"].map((letter) => truncateName(letter.repeat(70)).length)).toEqual([63, 31]);
});

it("keeps a frequent statement among any number of others", () => {
  const map = new TextMap(() => ({}));
  const frequent = map.get("frequent");
  for (let at = 0; at < 5000; at++) map.get(at % 100 === 0 ? "frequent" : `${at}`);
  expect(map.get("frequent")).toBe(frequent);
  expect(map.values()).toHaveLength(2000);
});

it.each([
  { hitsOf10: 3, loadMs: 1, keys: 5, isBypassed: true },
  { hitsOf10: 8, loadMs: 1, keys: 5, isBypassed: false },
  { hitsOf10: 3, loadMs: 500, keys: 5, isBypassed: false },
  { hitsOf10: 0, loadMs: 1, keys: 500, isBypassed: false },
])("bypasses a statement for a while if caching costs more: %o", (given) => {
  const record = new StatementRecord("select");
  for (let at = 0; at < 500; at++) {
    if (at % 10 < given.hitsOf10) record.recordHit(0);
    else record.recordMiss(`${1000 + (at % given.keys)}hash`, given.loadMs, 0);
  }
  expect([record.hitsRarely(0), record.hitsRarely(80_000)]).toEqual([given.isBypassed, false]);
});

it("passes Kysely's cancellation to the connection that runs the query", async () => {
  let cancel: ((error: Error) => void) | undefined;
  const real = {
    collectSessionInfo: vi.fn(),
    executeQuery: () =>
      new Promise((_resolve, reject) => {
        cancel = reject;
      }),
    cancelQuery: () => cancel?.(new Error("cancelled")),
  } as unknown as Connection;
  const missing = {
    observe: vi.fn(),
    observePooled: vi.fn(),
    read: (_: unknown, load: () => unknown) => load(),
  };
  const connection = new CachedConnection(missing as unknown as QueryCache, (work) => work(real));
  await connection.collectSessionInfo();
  const result = connection.executeQuery({ sql: "select 1", parameters: [] }).catch(String);
  await eventually(() => expect(cancel).toBeDefined());
  await connection.cancelQuery();
  expect(await result).toBe("Error: cancelled");
  expect(real.collectSessionInfo).toHaveBeenCalledOnce();
});

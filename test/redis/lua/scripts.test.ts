// Resource limits and isolation of scripts. Their replies are compared with Redis in
// test/redis/parity/parity.test.ts.
import { describe, expect, it } from "vitest";
import { digestOf } from "../../../src/api/resp/script-store.js";
import { fromUtf8 } from "../../../src/base/bytes.js";
import { ScriptBudget, type ScriptMemory } from "../../../src/redis/lua/budget.js";
import { checkScript, runScript } from "../../../src/redis/lua/run-script.js";
import { sample } from "../../../src/redis/types/random-elements.js";
import { SmallMembers } from "../../../src/redis/types/small-collections.js";
import { WorkMeter } from "../../../src/redis/types/work.js";
import { frozenEnv } from "../step-world.js";

/** A thread that gains `kept` live bytes and `dropped` bytes of garbage between measurements. */
function memoryWith(spare: number, { kept = 0, dropped = 0 } = {}): ScriptMemory {
  let live = 50e6;
  let garbage = 0;
  return {
    spareBytes: () => spare,
    usedBytes() {
      live += kept;
      garbage += dropped;
      return live + garbage;
    },
    collect() {
      garbage = 0;
    },
  };
}

const run = (text: string, memory = memoryWith(1e9)) => {
  const source = Buffer.from(text);
  const host = {
    permits: () => 0,
    call: () => null,
    budget: new ScriptBudget({ ...frozenEnv().clock, memory }),
    random: frozenEnv().random,
  };
  return runScript({ source, sha: digestOf(source), keys: [], args: [] }, host);
};

describe("a script", () => {
  it.each([
    ["0", "expected integer between"],
    ["'0'", "expected integer between"],
    ["'deep'", "number expected"],
    ["true", "number expected"],
  ])("cannot set a numeric option of cjson to %s", (value, problem) => {
    const reply = run(`return select(2, pcall(cjson.encode_max_depth, ${value}))`);
    expect(fromUtf8(reply as Uint8Array)).toContain(problem);
    expect(run("return cjson.encode_max_depth('5')")).toBe(5);
  });

  it.each([
    "local t = {} for i = 1, 5000 do table.insert(t, 1, i) end",
    "local t = {} for i = 1, 5000 do t[i] = i end for i = 1, 5000 do table.remove(t, 1) end",
    "local t = {} for i = 1, 50000 do t[i] = 'x' end while true do table.concat(t) end",
    "return string.find(string.rep('a', 30000), '.-.-.-b')",
    "return string.find(string.rep('a', 3000), 'a*a*a*b')",
    "return string.gsub(string.rep('a', 100000), 'a', '%0%0%0%0'):gsub('a*b', '')",
    "return string.find(string.rep('(', 100000), '%b()')",
    "local s = string.rep('x', 1000000) while true do string.find(s, 'y', 1, true) end",
    "local s, t = string.rep('x', 1000000), {} for i = 1, 17 do t[i] = s end return cjson.encode(t)",
    "table.insert({}, -2e9, 1)",
    "while true do pcall(function() while true do end end) end",
  ])("is aborted when library calls exceed its budget: %s", (text) => {
    expect(() => run(text)).toThrow(
      /the script exceeded the (?:time )?limit of .*, and has had no effect/,
    );
    expect(run("return 1")).toBe(1);
  });

  it.each([
    [String.raw`return "a\.b\-1\/\x41\z \u{41}"`, "a.b-1/x41z u{41}"],
    [String.raw`return '\\.\'\"\65\t\\' .. [[\.]] -- "\.`, "\\.'\"A\t\\\\."],
    [String.raw`return loadstring([[return "\%"]])()`, "%"],
    ["return '' .. #setmetatable({ 1 }, { __len = function() return 5 end })", "1"],
    ["return type(os.clock()) .. type(os.execute)", "numbernil"],
  ])("follows Lua 5.1: %s", (text, expected) => {
    expect(fromUtf8(run(text) as Uint8Array)).toBe(expected);
  });

  it.each([
    [
      "local _, e = pcall(error, { err = 'a b', code = 4 }) return e.err .. e.code .. e:len()",
      "a b43",
    ],
    [
      "local _, e = pcall(redis.call) return type(e) .. e.err:sub(1, 3) .. type(('x').err)",
      "stringERRnil",
    ],
    ["return select(2, xpcall(string.upper, type, 'a')) .. math.log(8, 2)", "A3"],
    ["return ('abc'):sub(2, math.huge) .. table.unpack({ 1 })", "bc1"],
    ["return server.status_reply('Valkey').ok", "Valkey"],
  ])("may use more than Redis offers: %s", (text, expected) => {
    expect(fromUtf8(run(text) as Uint8Array)).toBe(expected);
    expect(run("return ('a b').err")).toBeNull();
  });

  it.each(["{1:2}", "[1,]", "[abc]", '"a', "1 2", "", "[.5]"])("cannot decode %j", (json) => {
    expect(() => run(`return cjson.decode('${json}')`)).toThrow("invalid token");
  });

  it("cannot insert into a library", () => {
    expect(() => run("table.insert(server, 1)")).toThrow("readonly table");
  });

  it("is stopped near the memory limit only if it holds much memory itself", () => {
    const text = `local page = ('x'):rep(1e5)
      for i = 1, 200 do pcall(function() return page .. i end) end return 1`;
    const runaway = { kept: 20e6 };
    expect(() => run(text, memoryWith(50e6, runaway))).toThrow(/memory limit .* has had no effect/);
    expect(() => run(text, memoryWith(120e6, { kept: 50e6 }))).toThrow("memory limit");
    expect(run(text, memoryWith(1e9, runaway))).toBe(1);
    expect(run(text, memoryWith(1e6, { kept: 2e6 }))).toBe(1);
    expect(run(text, memoryWith(1e6, { kept: 2e6, dropped: 20e6 }))).toBe(1);
  });

  it.each([
    "table.concat(t)",
    "cjson.encode(t)",
    "cmsgpack.pack(t)",
    "struct.pack(('s'):rep(#t), unpack(t))",
    "('%s'):rep(#t):format(unpack(t))",
    "('x'):rep(#t):gsub('.', t[1])",
  ])("is stopped before %s has built a result that does not fit", (call) => {
    const text = `local t = { ('x'):rep(1e6) } for i = 2, 40 do t[i] = t[1] end return ${call}`;
    expect(() => run(text, memoryWith(80e6))).toThrow("memory limit");
  });

  it("keeps the variables of closures, whatever reuses their stack slots", () => {
    const text = `
      local function counter(n) return function() n = n + 1 return n end end
      local all = {}
      for i = 1, 3 do
        local own = 10 * i
        all[i], all[i + 3] = counter(own), function() return own end
      end
      pcall(function() local kept = 7 all[7] = function() return kept end error("x") end)
      local function fill(...) local a, b, c, d, e = ... return select("#", a, b, c, d, e), e end
      local count, missing = fill(math.max(1, 2), string.byte("abc", 1, 2))
      for i = 1, 7 do all[i] = all[i]() end
      return { count, missing == nil and 1 or 0, unpack(all) }`;
    expect(run(text)).toEqual([5, 1, 11, 21, 31, 10, 20, 30, 7]);
  });

  it("finds the keys of a table that is filled out of order and emptied", () => {
    const text = `
      local t = { [3] = "c", [2] = "b", [1.5] = "x" }
      t[1] = "a" t[4] = "d" t[2] = nil t[2] = "B"
      local joined, count = table.concat(t), 0
      for key in pairs(t) do t[key] = nil count = count + 1 end
      return { joined == "aBcd" and 1 or 0, count, #t, next(t) == nil and 1 or 0 }`;
    expect(run(text)).toEqual([1, 5, 0, 1]);
  });

  it("sees the same environment, whatever other scripts returned or changed", () => {
    const random = run("return tostring(math.random())");
    for (const text of [
      "return _G",
      "return setmetatable({ 1 }, { __index = function() error('no') end })",
      "return { err = setmetatable({}, { __index = function() error('no') end }) }",
      "error(setmetatable({}, { __index = function() error('no') end }))",
      "math.randomseed(7) return math.random()",
      "string.format = nil",
      "cjson.encode_sparse_array(true) cjson.encode_number_precision(3)",
      "rawset(_G, 'tostring', nil)",
      "tostring = nil",
      "rawset(cjson, 'encode', nil)",
      "table.insert(string, 'x') string.format = string[1]",
      "setmetatable(_G, nil)",
    ]) {
      try {
        run(text);
      } catch {
        // Some are rejected, which is also correct.
      }
      expect(run("return tostring(math.random())")).toEqual(random);
      expect(fromUtf8(run("return string.format('%s', cjson.encode(1 / 3))") as Uint8Array)).toBe(
        "0.33333333333333",
      );
    }
  });

  it("distinguishes table keys whose byte values have the same digits", () => {
    expect(run("local t = {} t['\\1\\35'] = 1 t['\\18\\3'] = 2 return t['\\1\\35']")).toBe(1);
  });

  it("is recompiled after eviction from the cache", () => {
    const text = (at: number) => Buffer.from(`return ${at} -- ${"x".repeat(10_000)}`);
    for (let at = 0; at < 300; at++) checkScript(text(at), digestOf(text(at)));
    for (const at of [0, 150, 299]) {
      const host = {
        permits: () => 0,
        call: () => null,
        budget: new ScriptBudget(frozenEnv().clock),
        random: frozenEnv().random,
      };
      const script = { source: text(at), sha: digestOf(text(at)), keys: [], args: [] };
      expect(runScript(script, host)).toBe(at);
    }
  });
});

it("samples distinct members uniformly", () => {
  const names = Array.from({ length: 10 }, (_, at) => `${at}`);
  const { random } = frozenEnv();
  const counts = new Map(names.map((name) => [name, 0]));
  for (let round = 0; round < 10_000; round++) {
    const chosen = sample(new SmallMembers(names), 3, { work: new WorkMeter(1000), random });
    expect(new Set(chosen).size).toBe(3);
    for (const name of chosen) counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  // Ten standard deviations.
  for (const count of counts.values()) expect(Math.abs(count - 3000)).toBeLessThan(460);
  expect(sample(new SmallMembers(names), 20, { work: new WorkMeter(1000), random }).sort()).toEqual(
    names,
  );
});

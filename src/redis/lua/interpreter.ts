// Loads the Lua interpreter and patches it for Lua 5.1 number semantics, which Redis scripts
// expect, and for resource limits. It has no settings for either, so a few of its functions are
// replaced.

import { createRequire } from "node:module";
import { pooledCopy } from "../../base/byte-pool.js";
import { fromUtf8, utf8 } from "../../base/bytes.js";
import { textOf } from "../types/args.js";
import type { ScriptBudget } from "./budget.js";
import { useLua51Dialect } from "./dialect.js";
import { truncateFractions, useDoublesOnly } from "./doubles.js";
import { formatNumber } from "./number-format.js";
import { type Table, tuneInterpreter } from "./tuning.js";

/** An opaque interpreter state. */
export type LuaState = { readonly brand: "lua" };
type LuaFunction = (state: LuaState) => number;

/** The subset of the Lua C API used here, with its original names. */
type Lua = {
  readonly LUA_OK: number;
  readonly LUA_MASKCOUNT: number;
  readonly LUA_TNIL: number;
  readonly LUA_TBOOLEAN: number;
  readonly LUA_TFUNCTION: number;
  readonly LUA_TNUMBER: number;
  readonly LUA_TSTRING: number;
  readonly LUA_TTABLE: number;
  lua_call(state: LuaState, args: number, results: number): void;
  lua_checkstack(state: LuaState, slots: number): boolean;
  lua_concat(state: LuaState, count: number): void;
  lua_error(state: LuaState): never;
  lua_getglobal(state: LuaState, name: Uint8Array): number;
  lua_gettable(state: LuaState, index: number): number;
  lua_gettop(state: LuaState): number;
  lua_isnumber(state: LuaState, index: number): boolean;
  lua_isstring(state: LuaState, index: number): boolean;
  lua_newtable(state: LuaState): void;
  lua_next(state: LuaState, index: number): number;
  lua_pcall(state: LuaState, args: number, results: number, handler: number): number;
  lua_pop(state: LuaState, count: number): void;
  lua_pushboolean(state: LuaState, value: boolean): void;
  lua_pushjsfunction(state: LuaState, value: LuaFunction): void;
  lua_pushlightuserdata(state: LuaState, value: object): void;
  lua_pushnil(state: LuaState): void;
  lua_pushnumber(state: LuaState, value: number): void;
  lua_pushstring(state: LuaState, value: Uint8Array): void;
  lua_pushvalue(state: LuaState, index: number): void;
  lua_rawget(state: LuaState, index: number): number;
  lua_rawgeti(state: LuaState, index: number, at: number): number;
  lua_rawlen(state: LuaState, index: number): number;
  lua_rawset(state: LuaState, index: number): void;
  lua_rawseti(state: LuaState, index: number, at: number): void;
  lua_replace(state: LuaState, index: number): void;
  lua_setfield(state: LuaState, index: number, name: Uint8Array): void;
  lua_sethook(state: LuaState, hook: (() => void) | null, mask: number, count: number): void;
  lua_settable(state: LuaState, index: number): void;
  lua_settop(state: LuaState, index: number): void;
  lua_setupvalue(state: LuaState, index: number, upvalue: number): void;
  lua_stringtonumber(state: LuaState, text: Uint8Array): number;
  lua_toboolean(state: LuaState, index: number): boolean;
  lua_tonumber(state: LuaState, index: number): number;
  lua_topointer(state: LuaState, index: number): object;
  lua_tostring(state: LuaState, index: number): Uint8Array | null;
  lua_touserdata(state: LuaState, index: number): unknown;
  lua_type(state: LuaState, index: number): number;
  lua_typename(state: LuaState, type: number): Uint8Array;
};
type Auxiliary = {
  luaL_checkany(state: LuaState, index: number): void;
  luaL_checklstring(state: LuaState, index: number): Uint8Array;
  luaL_checkinteger(state: LuaState, index: number): number;
  luaL_checknumber(state: LuaState, index: number): number;
  luaL_checktype(state: LuaState, index: number, type: number): void;
  luaL_optinteger(state: LuaState, index: number, fallback: number): number;
  luaL_tolstring(state: LuaState, index: number): Uint8Array | null;
  luaL_newstate(): LuaState;
  luaL_where(state: LuaState, level: number): void;
  luaL_loadbuffer(state: LuaState, source: Uint8Array, length: number, name: Uint8Array): number;
};
type Settings = { lua_number2str(value: number): string };
/** The `table` library's functions for reading and writing elements. */
type Elements = {
  lua_geti(state: LuaState, index: number, at: number): number;
  lua_rawlen(state: LuaState, index: number): number;
  lua_seti(state: LuaState, index: number, at: number): void;
};
/** The `table` library's functions for concatenating strings. */
type BufferApi = {
  luaL_addlstring(buffer: { readonly n: number }, text: Uint8Array, length: number): void;
  luaL_addvalue(buffer: { readonly L: LuaState; readonly n: number }): void;
};
type Strings = {
  luaS_bless(state: LuaState, text: Uint8Array): object;
  luaS_new(state: LuaState, text: Uint8Array): object;
  /** Returns the string's key in a table. */
  luaS_hash(bytes: Uint8Array): string;
  luaS_hashlongstr(text: { hash: string | null; getstr(): Uint8Array }): string;
};

/** The function that raises runtime errors. */
type Errors = { luaG_runerror(state: LuaState, text: Uint8Array): never };
/** The function behind every table assignment. */
type Tables = { luaH_setfrom(state: LuaState, table: Table, key: object, value: object): void };

/** Instructions are counted in batches of this size. */
const instructionBatch = 100;
/** Bytes of strings that count as one instruction. */
const bytesPerInstruction = 256;
/** The number of `table` library element accesses that count as one instruction. */
const elementsPerInstruction = 4;

/** The cost, in instructions, of converting a fractional number to text. */
const instructionsPerFraction = 20;

/** The budget of the running script. */
let budget: ScriptBudget | undefined;

/** Charges for a string that is created or copied. */
export function chargeString(bytes: number): void {
  budget?.spendBytes(bytes);
  chargeText(bytes);
}

/** Call this before adding bytes to a result, which is charged only once it is complete. */
export function watchResult(added: number, lengthSoFar = 0): void {
  budget?.watchMemory(added, lengthSoFar + added);
}

/** Charges for text that a library function processes. */
export function chargeText(bytes: number): void {
  if (bytes >= bytesPerInstruction) chargeInstructions(Math.floor(bytes / bytesPerInstruction));
}

/** Charges a library function's internal work as this many instructions. */
export function chargeInstructions(instructions: number): void {
  budget?.spendInstructions(instructions);
}

/** Charges for reads and writes of elements by the `table` library. */
export function chargeElements(count: number): void {
  chargeInstructions(count / elementsPerInstruction);
}

/** Implements `os.clock`. */
export function pushCpuSeconds(state: LuaState): number {
  lua.lua_pushnumber(state, budget?.cpuSeconds() ?? 0);
  return 1;
}

/** Formats a number as Lua does, like "%.14g" in C. */
export function numberText(value: number, precision = 14): string {
  const isShort = Number.isInteger(value) && Math.abs(value) < 10 ** precision;
  if (isShort && !Object.is(value, -0)) return String(value);
  // Exact formatting takes a few microseconds.
  chargeInstructions(instructionsPerFraction);
  return formatNumber(value, { kind: "g", flags: "", precision }, 0);
}

function load(): { readonly lua: Lua; readonly lauxlib: Auxiliary; readonly lualib: LuaLibraries } {
  const require = createRequire(import.meta.url);
  const before = process.env["FENGARICONF"];
  // Otherwise an integral float would be formatted as "3.0" instead of "3".
  process.env["FENGARICONF"] = JSON.stringify({ LUA_COMPAT_FLOATSTRING: true });
  // These two modules depend on each other, and load only in this order.
  require("fengari/src/defs.js");
  const settings = require("fengari/src/luaconf.js") as Settings;
  settings.lua_number2str = (value) => numberText(value);
  // Lua 5.1 defines `%` by this formula, which rounds differently from an exact remainder.
  require("fengari/src/llimits.js").luai_nummod = (_: LuaState, a: number, b: number): number =>
    a - Math.floor(a / b) * b;
  const strings = require("fengari/src/lstring.js") as Strings;
  const { luaS_bless: bless } = strings;
  // Some callers use `new`, which arrow functions do not allow.
  strings.luaS_bless = function bounded(state, text) {
    chargeString(text.length);
    return bless(state, text);
  };
  strings.luaS_new = function copied(state, text) {
    return strings.luaS_bless(state, pooledCopy(text));
  };
  // The built-in function drops the leading zero of each byte, so that "\1\35" and "\18\3" are the
  // same key.
  strings.luaS_hash = (bytes) => `|${textOf(bytes)}`;
  strings.luaS_hashlongstr = (text) => {
    text.hash ??= strings.luaS_hash(text.getstr());
    return text.hash;
  };
  useDoublesOnly(require);
  tuneInterpreter(require);
  meterTableLibrary(require);
  truncateFractions(require);
  useLua51Dialect(require);
  const tables = require("fengari/src/ltable.js") as Tables;
  const { luaH_setfrom: assign } = tables;
  const { luaG_runerror: raise } = require("fengari/src/ldebug.js") as Errors;
  tables.luaH_setfrom = (state, table, key, value) => {
    if (table.isSealed) raise(state, utf8("Attempt to modify a readonly table"));
    assign(state, table, key, value);
  };
  const loaded = require("fengari");
  if (before === undefined) delete process.env["FENGARICONF"];
  else process.env["FENGARICONF"] = before;
  return loaded;
}

function meterTableLibrary(require: NodeJS.Require): void {
  // The `table` library shifts all following elements within a single instruction.
  const elements = require("fengari/src/lapi.js") as Elements;
  const { lua_geti: read, lua_seti: write } = elements;
  elements.lua_geti = (state, index, at) => {
    chargeElements(1);
    return read(state, index, at);
  };
  elements.lua_seti = (state, index, at) => {
    chargeElements(1);
    write(state, index, at);
  };
  // It also concatenates them before the result is charged as a string.
  const buffers = require("fengari/src/lauxlib.js") as BufferApi;
  const { luaL_addlstring: addText, luaL_addvalue: addValue } = buffers;
  buffers.luaL_addlstring = (buffer, text, length) => {
    chargeText(length);
    watchResult(length, buffer.n);
    addText(buffer, text, length);
  };
  buffers.luaL_addvalue = (buffer) => {
    const length = elements.lua_rawlen(buffer.L, -1);
    chargeText(length);
    watchResult(length, buffer.n);
    addValue(buffer);
  };
}

type LuaLibraries = {
  luaL_openlibs(state: LuaState): void;
};

export const { lua, lauxlib, lualib } = load();

/** Puts functions into the table on top of the stack. */
export function setFunctions(
  state: LuaState,
  functions: Readonly<Record<string, (state: LuaState) => number>>,
): void {
  for (const [name, run] of Object.entries(functions)) {
    lua.lua_pushjsfunction(state, run);
    lua.lua_setfield(state, -2, utf8(name));
  }
}

/** Sets whether the table at a stack index is read-only, even for `rawset`. */
export function setSealed(state: LuaState, index: number, isSealed: boolean): void {
  (lua.lua_topointer(state, index) as Table).isSealed = isSealed;
}

/**
 * Runs Lua code under a resource budget.
 * @throws {ScriptLimitError} when the script exceeds its budget
 */
export function runWithBudget<T>(state: LuaState, scriptBudget: ScriptBudget, run: () => T): T {
  const count = (): void => {
    try {
      scriptBudget.spendInstructions(instructionBatch);
      scriptBudget.checkTime();
    } catch (error) {
      // A script may catch errors, so make every further instruction fail.
      lua.lua_sethook(state, count, lua.LUA_MASKCOUNT, 1);
      throw error;
    }
  };
  budget = scriptBudget;
  lua.lua_sethook(state, count, lua.LUA_MASKCOUNT, instructionBatch);
  try {
    const result = run();
    if (scriptBudget.exceeded !== undefined) throw scriptBudget.exceeded;
    return result;
  } finally {
    lua.lua_sethook(state, null, 0, 0);
    budget = undefined;
  }
}

const instructionsPerValue = 4;

/**
 * Reserves stack space for a value and charges a few instructions for it. Otherwise a cyclic table
 * would make a library function loop forever.
 */
export function reserveStack(state: LuaState): void {
  chargeInstructions(instructionsPerValue);
  if (!lua.lua_checkstack(state, 16)) failLua(state, "reached lua stack limit");
}

/** Raises an error in the script. */
export function failLua(state: LuaState, text: string): never {
  lua.lua_pushstring(state, utf8(text));
  return lua.lua_error(state);
}

/** Raises an error prefixed with the script's line number, as Lua's own libraries do. */
export function failAtLine(state: LuaState, text: string): never {
  lauxlib.luaL_where(state, 1);
  const location = lua.lua_tostring(state, -1) ?? utf8("");
  return failLua(state, fromUtf8(location) + text);
}

/** Returns Lua's name for a type. */
export function typeName(state: LuaState, type: number): string {
  return fromUtf8(lua.lua_typename(state, type));
}

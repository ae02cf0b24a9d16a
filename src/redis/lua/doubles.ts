// Makes every Lua number a double, as in Lua 5.1, for which Redis scripts are written. The
// interpreter also has the integers of Lua 5.3, with 32 bits, which would overflow; scripts never
// see them.

import { shortInteger, textOf } from "../types/args.js";

type Value = {
  readonly value: number;
  ttisinteger(): boolean;
  setivalue(value: number): void;
  setfltvalue(value: number): void;
};
type State = { readonly stack: readonly Value[] };
type Objects = {
  readonly TValue: { readonly prototype: Value };
  luaO_str2num(text: Uint8Array, value: Value): number;
};
type Api = {
  lua_pushinteger(state: State, value: number): void;
  lua_pushnumber(state: State, value: number): void;
  lua_type(state: State, index: number): number;
};
type Tables = { luaH_next(state: State, table: object, keyIndex: number): boolean };
type Arguments = {
  luaL_checknumber(state: State, index: number): number;
  luaL_checkinteger(state: State, index: number): number;
  luaL_optinteger(state: State, index: number, fallback: number): number;
};

const integerMax = 2 ** 31 - 1;
const [letterX, lowerCase] = ["x".charCodeAt(0), 0x20];
/** The longest spelling of infinity that is recognized, including surrounding spaces. */
const nameBytesMax = 16;

// Both functions must run before the interpreter's libraries are loaded, which capture the
// functions that they find.

/** Converts all numbers that reach a script to doubles. */
export function useDoublesOnly(require: NodeJS.Require): void {
  const api = require("fengari/src/lapi.js") as Api;
  api.lua_pushinteger = api.lua_pushnumber;
  const objects = require("fengari/src/lobject.js") as Objects;
  const { prototype } = objects.TValue;
  prototype.setivalue = prototype.setfltvalue;
  const { luaO_str2num: parse } = objects;
  objects.luaO_str2num = (text, value) => {
    const short = shortInteger(text);
    if (short !== undefined) {
      value.setfltvalue(short);
      return text.length + 1;
    }
    const length = parse(text, value);
    // The interpreter reads "-0" as an integer, which has no sign.
    if (length > 0 && value.value === 0 && /^\s*-/.test(textOf(text))) value.setfltvalue(-0);
    const exact = length === 0 ? namedNumber(text) : longHexadecimal(text);
    if (exact === undefined) return length;
    value.setfltvalue(exact);
    return length === 0 ? text.length + 1 : length;
  };
  // Tables store integral keys as integers.
  const tables = require("fengari/src/ltable.js") as Tables;
  const { luaH_next: next } = tables;
  tables.luaH_next = (state, table, keyIndex) => {
    const hasNext = next(state, table, keyIndex);
    const key = state.stack[keyIndex];
    if (hasNext && key?.ttisinteger()) key.setfltvalue(key.value);
    return hasNext;
  };
}

/** Truncates a number, and limits it to the range of a 32-bit integer. */
export function clampedInteger(value: number): number {
  return Math.max(-integerMax, Math.min(integerMax, Math.trunc(value) || 0));
}

/** Converts to a C `int` by way of a 64-bit integer. Beyond that, C defines no result. */
export function wrappedInteger(value: number): number {
  return Math.abs(value) < 2 ** 63 ? value | 0 : clampedInteger(value);
}

/** Makes libraries truncate numbers where they need an integer. */
export function truncateFractions(require: NodeJS.Require): void {
  const api = require("fengari/src/lapi.js") as Api;
  const checks = require("fengari/src/lauxlib.js") as Arguments;
  checks.luaL_checkinteger = (state, index) =>
    wrappedInteger(checks.luaL_checknumber(state, index));
  checks.luaL_optinteger = (state, index, fallback) => {
    return api.lua_type(state, index) <= 0 ? fallback : checks.luaL_checkinteger(state, index);
  };
}

/** The interpreter would read only the low 32 bits of a long hexadecimal number. */
function longHexadecimal(text: Uint8Array): number | undefined {
  if (!text.some((byte) => (byte | lowerCase) === letterX)) return undefined;
  const [, sign, digits] = /^\s*([+-]?)(0x[\da-f]+)[\s\0]*$/i.exec(textOf(text)) ?? [];
  return digits === undefined ? undefined : (sign === "-" ? -1 : 1) * Number(digits);
}

/** Scores of sorted sets reach scripts as "inf" and "-inf". */
function namedNumber(text: Uint8Array): number | undefined {
  if (text.length > nameBytesMax) return undefined;
  const [, sign, name] = /^\s*([+-]?)(inf|infinity|nan)\s*$/i.exec(textOf(text)) ?? [];
  if (name === undefined) return undefined;
  if (name.toLowerCase() === "nan") return Number.NaN;
  return sign === "-" ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY;
}

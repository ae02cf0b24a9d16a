// The `bit` library for Lua scripts: bitwise operations on signed 32-bit integers.

import { utf8 } from "../../base/bytes.js";
import { type LuaState, lauxlib, lua } from "./interpreter.js";

/** Adding this rounds a double to an integer, which is then in the low bits of its mantissa. */
const roundingOffset = 2 ** 52 + 2 ** 51;
const scratch = new DataView(new ArrayBuffer(8));

/** Reads an argument as a signed 32-bit integer, with the rounding and wraparound of Redis. */
function numberAt(state: LuaState, index: number): number {
  scratch.setFloat64(0, lauxlib.luaL_checknumber(state, index) + roundingOffset);
  return scratch.getInt32(4);
}

type LuaFunction = (state: LuaState) => number;

function unary(operation: (value: number) => number): LuaFunction {
  return (state) => {
    lua.lua_pushnumber(state, operation(numberAt(state, 1)) | 0);
    return 1;
  };
}

/** @param operation takes the second argument as a number of bits from 0 to 31 */
function shift(operation: (value: number, by: number) => number): LuaFunction {
  return (state) => {
    lua.lua_pushnumber(state, operation(numberAt(state, 1), numberAt(state, 2) & 31) | 0);
    return 1;
  };
}

function variadic(operation: (a: number, b: number) => number): LuaFunction {
  return (state) => {
    let value = numberAt(state, 1);
    for (let at = lua.lua_gettop(state); at > 1; at--)
      value = operation(value, numberAt(state, at));
    lua.lua_pushnumber(state, value | 0);
    return 1;
  };
}

function swapBytes(value: number): number {
  scratch.setInt32(0, value, true);
  return scratch.getInt32(0);
}

export const bitFunctions: Readonly<Record<string, LuaFunction>> = {
  tobit: unary((value) => value),
  bnot: unary((value) => ~value),
  bswap: unary(swapBytes),
  band: variadic((a, b) => a & b),
  bor: variadic((a, b) => a | b),
  bxor: variadic((a, b) => a ^ b),
  lshift: shift((value, by) => value << by),
  rshift: shift((value, by) => value >>> by),
  arshift: shift((value, by) => value >> by),
  rol: shift((value, by) => (value << by) | (value >>> ((32 - by) & 31))),
  ror: shift((value, by) => (value >>> by) | (value << ((32 - by) & 31))),
  tohex(state) {
    const digits = lua.lua_gettop(state) > 1 ? numberAt(state, 2) : 8;
    const width = Math.min(8, Math.abs(digits));
    const text = (numberAt(state, 1) >>> 0)
      .toString(16)
      .padStart(8, "0")
      .slice(8 - width);
    lua.lua_pushstring(state, utf8(digits < 0 ? text.toUpperCase() : text));
    return 1;
  },
};

// The `math` functions of Lua 5.1 that later versions removed or changed. All accept numeric
// strings, since that is how `ARGV` passes numbers.

import { wrappedInteger } from "./doubles.js";
import { type LuaState, lauxlib, lua } from "./interpreter.js";

type LuaFunction = (state: LuaState) => number;

function numericFunction(
  count: 1 | 2,
  compute: (first: number, second: number) => number,
): LuaFunction {
  return (state) => {
    const first = lauxlib.luaL_checknumber(state, 1);
    lua.lua_pushnumber(state, compute(first, count === 2 ? lauxlib.luaL_checknumber(state, 2) : 0));
    return 1;
  };
}

function extremum(isBetter: (one: number, other: number) => boolean): LuaFunction {
  return (state) => {
    let best = lauxlib.luaL_checknumber(state, 1);
    for (let at = 2; at <= lua.lua_gettop(state); at++) {
      const one = lauxlib.luaL_checknumber(state, at);
      if (isBetter(one, best)) best = one;
    }
    lua.lua_pushnumber(state, best);
    return 1;
  };
}

/** Scales in two steps, since the power alone may overflow a double. */
function timesPowerOfTwo(value: number, exponent: number): number {
  const half = Math.trunc(exponent / 2);
  return value * 2 ** half * 2 ** (Math.trunc(exponent) - half);
}

const frexp: LuaFunction = (state) => {
  const value = lauxlib.luaL_checknumber(state, 1);
  const hasParts = value !== 0 && Number.isFinite(value);
  let exponent = hasParts ? Math.floor(Math.log2(Math.abs(value))) : 0;
  // Correct for rounding in the logarithm.
  while (hasParts && Math.abs(timesPowerOfTwo(value, -exponent)) >= 1) exponent++;
  lua.lua_pushnumber(state, timesPowerOfTwo(value, -exponent));
  lua.lua_pushnumber(state, exponent);
  return 2;
};

const modf: LuaFunction = (state) => {
  const value = lauxlib.luaL_checknumber(state, 1);
  lua.lua_pushnumber(state, Math.trunc(value));
  lua.lua_pushnumber(state, Number.isFinite(value) ? value % 1 : 1 / value);
  return 2;
};

const radiansPerDegree = Math.PI / 180;
const remainder = numericFunction(2, (one, other) => one % other);

/** Functions of the `math` library, by name. */
export const mathFunctions: Readonly<Record<string, LuaFunction>> = {
  atan: numericFunction(1, Math.atan),
  atan2: numericFunction(2, Math.atan2),
  ceil: numericFunction(1, Math.ceil),
  cosh: numericFunction(1, Math.cosh),
  deg: numericFunction(1, (radians) => radians / radiansPerDegree),
  floor: numericFunction(1, Math.floor),
  fmod: remainder,
  frexp,
  ldexp: numericFunction(
    2,
    (value, exponent) => value && timesPowerOfTwo(value, wrappedInteger(exponent)),
  ),
  log10: numericFunction(1, Math.log10),
  max: extremum((one, other) => one > other),
  min: extremum((one, other) => one < other),
  mod: remainder,
  modf,
  pow: numericFunction(2, Math.pow),
  sinh: numericFunction(1, Math.sinh),
  tanh: numericFunction(1, Math.tanh),
};

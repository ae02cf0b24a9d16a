// `math.random` and `math.randomseed`. Scripts use random numbers as unique ids, so an unseeded
// script continues the node's sequence. Replicas never run scripts, and need not reproduce it.

import type { Random } from "../../base/random.js";
import { clampedInteger } from "./doubles.js";
import { failLua, type LuaState, lauxlib, lua } from "./interpreter.js";

export type RandomSource = Pick<Random, "float">;

/** The sequence that a seed selects is released behavior, including the rounding of the product. */
function seededSource(seed: number): RandomSource {
  let state = seed | 0 || 1;
  const float = (): number => {
    state = (1103515245 * state + 12345) & 0x7fffffff;
    return state / 2 ** 31;
  };
  float();
  return { float };
}

/** @param script returns the state of the running script */
export function randomFunctions(
  script: () => { random: RandomSource },
): Record<string, (state: LuaState) => number> {
  return {
    randomseed: (state) => {
      script().random = seededSource(lauxlib.luaL_checknumber(state, 1));
      return 0;
    },
    random: (state) => {
      const fraction = script().random.float();
      const count = lua.lua_gettop(state);
      if (count > 2) return failLua(state, "wrong number of arguments");
      const low = count === 2 ? clampedInteger(lauxlib.luaL_checknumber(state, 1)) : 1;
      const high = count === 0 ? low : clampedInteger(lauxlib.luaL_checknumber(state, count));
      if (low > high)
        return failLua(state, `bad argument #${count} to 'random' (interval is empty)`);
      lua.lua_pushnumber(
        state,
        count === 0 ? fraction : low + Math.floor(fraction * (high - low + 1)),
      );
      return 1;
    },
  };
}

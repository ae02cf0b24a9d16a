// `error` and `assert` of Lua 5.1, which treat a number as a message and prefix its line.

import { failAtLine, type LuaState, lauxlib, lua } from "./interpreter.js";

function raise(state: LuaState, index: number, level: number): never {
  const hasLine = level > 0 && lua.lua_isstring(state, index);
  if (hasLine) lauxlib.luaL_where(state, level);
  lua.lua_pushvalue(state, index);
  if (hasLine) lua.lua_concat(state, 2);
  return lua.lua_error(state);
}

export const errorFunctions: Readonly<Record<string, (state: LuaState) => number>> = {
  error(state) {
    lua.lua_settop(state, 2);
    return raise(state, 1, lauxlib.luaL_optinteger(state, 2, 1));
  },
  assert(state) {
    if (lua.lua_toboolean(state, 1)) return lua.lua_gettop(state);
    if (lua.lua_type(state, 2) <= lua.LUA_TNIL) return failAtLine(state, "assertion failed!");
    return raise(state, 2, 1);
  },
};

// The list functions that differ in Lua 5.1: they bypass metamethods, and accept any position.

import { chargeElements, failAtLine, type LuaState, lauxlib, lua } from "./interpreter.js";

function listLength(state: LuaState): number {
  lauxlib.luaL_checktype(state, 1, lua.LUA_TTABLE);
  return lua.lua_rawlen(state, 1);
}

/** Uses `lua_rawset`, since `lua_rawseti` ignores that a table is read-only. */
function moveElement(state: LuaState, from: number, to: number): void {
  chargeElements(2);
  lua.lua_pushnumber(state, to);
  lua.lua_rawgeti(state, 1, from);
  lua.lua_rawset(state, 1);
}

export function insert(state: LuaState): number {
  const end = listLength(state) + 1;
  const count = lua.lua_gettop(state);
  if (count < 2 || count > 3) return failAtLine(state, "wrong number of arguments to 'insert'");
  const position = count === 2 ? end : lauxlib.luaL_checkinteger(state, 2);
  for (let at = end; at > position; at--) moveElement(state, at - 1, at);
  lua.lua_pushnumber(state, position);
  lua.lua_pushvalue(state, count);
  lua.lua_rawset(state, 1);
  return 0;
}

export function remove(state: LuaState): number {
  const length = listLength(state);
  const position = lauxlib.luaL_optinteger(state, 2, length);
  if (position < 1 || position > length) return 0;
  lua.lua_rawgeti(state, 1, position);
  for (let at = position; at <= length; at++) moveElement(state, at + 1, at);
  return 1;
}

/** Unlike Lua 5.1, accepts a string, whose elements are all nil. */
export function unpack(state: LuaState): number {
  const isText = lua.lua_type(state, 1) === lua.LUA_TSTRING;
  const first = lauxlib.luaL_optinteger(state, 2, 1);
  const last = lauxlib.luaL_optinteger(
    state,
    3,
    isText ? lua.lua_rawlen(state, 1) : listLength(state),
  );
  const count = Math.max(0, last - first + 1);
  if (!lua.lua_checkstack(state, count)) return failAtLine(state, "too many results to unpack");
  chargeElements(count);
  for (let at = first; at <= last; at++) {
    if (isText) lua.lua_pushnil(state);
    else lua.lua_rawgeti(state, 1, at);
  }
  return count;
}

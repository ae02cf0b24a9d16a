// Converts between Lua values and RESP replies, following Redis' rules.

import { fromUtf8, utf8 } from "../../base/bytes.js";
import { errorReply, type Reply } from "../../protocol/resp/reply.js";
import { doubleText, isList, type RespVersion } from "../../protocol/resp/reply-writer.js";
import type { Args } from "../types/args.js";
import { type LuaState, lua, reserveStack } from "./interpreter.js";
import type { Table } from "./tuning.js";

/** The maximum table nesting. */
const depthMax = 32;

/** Text at an index of the stack, for messages. */
export function textAt(state: LuaState, index: number): string {
  return fromUtf8(lua.lua_tostring(state, index) ?? utf8("unknown error"));
}

export function pushTable(state: LuaState, args: Args): void {
  lua.lua_newtable(state);
  for (let at = 0; at < args.length; at++) {
    lua.lua_pushstring(state, args[at] as Uint8Array);
    lua.lua_rawseti(state, -2, at + 1);
  }
}

const fieldNames = { ok: utf8("ok"), err: utf8("err") };

function pushTagged(state: LuaState, name: "ok" | "err", text: string): void {
  lua.lua_newtable(state);
  lua.lua_pushstring(state, utf8(text));
  lua.lua_setfield(state, -2, fieldNames[name]);
}

/** The RESP version in which a script sees replies, as set by `redis.setresp`. */
export type ScriptMode = { version: RespVersion };

/** A missing value is `false` in RESP2 and `nil` in RESP3. */
export function pushReply(state: LuaState, reply: Reply, mode: ScriptMode): void {
  reserveStack(state);
  if (reply === null) pushNull(state, mode);
  else if (typeof reply === "number") lua.lua_pushnumber(state, reply);
  else if (typeof reply === "bigint") lua.lua_pushnumber(state, Number(reply));
  else if (typeof reply === "string") lua.lua_pushstring(state, utf8(reply));
  else if (reply instanceof Uint8Array) lua.lua_pushstring(state, reply);
  else if (isList(reply)) pushList(state, reply, mode);
  else if (mode.version === 3) pushResp3(state, reply, mode);
  else pushResp2(state, reply, mode);
}

function pushNull(state: LuaState, { version }: ScriptMode): void {
  if (version === 3) lua.lua_pushnil(state);
  else lua.lua_pushboolean(state, false);
}

type TaggedReply = Exclude<Reply, null | number | bigint | string | Uint8Array | readonly Reply[]>;

function pushResp2(state: LuaState, reply: TaggedReply, mode: ScriptMode): void {
  switch (reply.kind) {
    case "status":
      pushTagged(state, "ok", reply.text);
      return;
    case "error":
      pushTagged(state, "err", reply.text);
      return;
    case "map":
    case "pairs":
      pushList(state, flattened(reply.entries), mode);
      return;
    case "rows":
      pushList(state, reply.entries, mode);
      return;
    case "set":
    case "push":
      pushList(state, reply.items, mode);
      return;
    case "double":
      lua.lua_pushstring(state, utf8(doubleText(reply.value)));
      return;
    case "text":
      lua.lua_pushstring(state, utf8(reply.text));
      return;
    case "boolean":
      lua.lua_pushnumber(state, reply.value ? 1 : 0);
      return;
    case "null-array":
    case "encoded":
      pushNull(state, mode);
      return;
  }
}

/** RESP3-only types become tables with a single field that names the type. */
function pushResp3(state: LuaState, reply: TaggedReply, mode: ScriptMode): void {
  if (reply.kind === "boolean") lua.lua_pushboolean(state, reply.value);
  else if (reply.kind === "pairs") pushList(state, reply.entries, mode);
  else if (reply.kind === "double") {
    lua.lua_newtable(state);
    lua.lua_pushnumber(state, reply.value);
    lua.lua_setfield(state, -2, utf8("double"));
  } else if (reply.kind === "map" || reply.kind === "rows" || reply.kind === "set") {
    const entries = reply.kind === "set" ? reply.items.map((one) => [one] as const) : reply.entries;
    lua.lua_newtable(state);
    lua.lua_newtable(state);
    for (const [key, value] of entries) {
      pushReply(state, key, mode);
      if (value === undefined) lua.lua_pushboolean(state, true);
      else pushReply(state, value, mode);
      lua.lua_settable(state, -3);
    }
    lua.lua_setfield(state, -2, utf8(reply.kind === "set" ? "set" : "map"));
  } else pushResp2(state, reply, mode);
}

/** Like `flat`, which is ten times slower. */
function flattened(entries: readonly (readonly [Reply, Reply])[]): Reply[] {
  const items: Reply[] = [];
  for (const entry of entries) items.push(entry[0], entry[1]);
  return items;
}

function pushList(state: LuaState, items: readonly Reply[], mode: ScriptMode): void {
  lua.lua_newtable(state);
  for (let at = 0; at < items.length; at++) {
    pushReply(state, items[at] ?? null, mode);
    lua.lua_rawseti(state, -2, at + 1);
  }
}

/** The value at an index of the stack, as a reply. Numbers are truncated to integers. */
export function replyAt(state: LuaState, index: number, mode: ScriptMode, depth = 0): Reply {
  reserveStack(state);
  switch (lua.lua_type(state, index)) {
    case lua.LUA_TNUMBER:
      return integerReply(lua.lua_tonumber(state, index));
    case lua.LUA_TSTRING:
      // No copy: strings never change, and a table may hold one of them many times.
      return lua.lua_tostring(state, index) ?? new Uint8Array(0);
    case lua.LUA_TBOOLEAN: {
      const value = lua.lua_toboolean(state, index);
      if (mode.version === 3) return { kind: "boolean", value };
      return value ? 1 : null;
    }
    case lua.LUA_TTABLE: {
      const at = index < 0 ? lua.lua_gettop(state) + 1 + index : index;
      if (depth > depthMax) return errorReply("ERR reached lua stack limit");
      const { isList } = lua.lua_topointer(state, at) as Table;
      return (
        (isList ? undefined : taggedAt(state, at, mode, depth)) ?? listAt(state, at, mode, depth)
      );
    }
    default:
      return null;
  }
}

/** Converts a double as C does: out-of-range values become the minimum 64-bit integer. */
function integerReply(value: number): number | bigint {
  const integer = Math.trunc(value);
  if (Number.isSafeInteger(integer)) return integer || 0;
  return Math.abs(integer) < 2 ** 63 ? BigInt(integer) : -(2n ** 63n);
}

const tagNames = ["err", "ok", "double", "map", "set", "big_number", "verbatim_string"] as const;
const tags = tagNames.map((name) => [name, utf8(name)] as const);

/**
 * Pushes a field of the table at an absolute index, and returns its type. Metamethods are bypassed,
 * since their errors would not be caught here.
 */
function pushField(state: LuaState, index: number, name: Uint8Array): number {
  lua.lua_pushstring(state, name);
  return lua.lua_rawget(state, index);
}

/** Converts a table with a type field, such as `err` or `map`; undefined if it has none. */
function taggedAt(
  state: LuaState,
  index: number,
  mode: ScriptMode,
  depth: number,
): Reply | undefined {
  for (const [tag, name] of tags) {
    const type = pushField(state, index, name);
    if (type === lua.LUA_TNIL) {
      lua.lua_pop(state, 1);
      continue;
    }
    const reply = taggedReply(state, tag, { type, mode, depth });
    lua.lua_pop(state, 1);
    if (reply !== undefined) return reply;
  }
  return undefined;
}

/** Converts the value of a type field, which is on top of the stack. */
function taggedReply(
  state: LuaState,
  tag: (typeof tagNames)[number],
  {
    type,
    mode,
    depth,
  }: { readonly type: number; readonly mode: ScriptMode; readonly depth: number },
): Reply | undefined {
  const isText = type === lua.LUA_TSTRING;
  if (tag === "err" && isText) return errorReply(textAt(state, -1).replace(/\r?\n$/, ""));
  if (tag === "ok" && isText)
    return { kind: "status", text: textAt(state, -1).replace(/[\r\n]/g, " ") };
  if (tag === "big_number" && isText) return textAt(state, -1);
  if (tag === "double" && type === lua.LUA_TNUMBER) {
    return { kind: "double", value: lua.lua_tonumber(state, -1) };
  }
  if (type !== lua.LUA_TTABLE) return undefined;
  if (tag === "verbatim_string") {
    const table = lua.lua_gettop(state);
    const isString = pushField(state, table, utf8("string")) === lua.LUA_TSTRING;
    const text = isString ? textAt(state, -1) : undefined;
    lua.lua_pop(state, 1);
    return text === undefined ? undefined : { kind: "text", text };
  }
  if (tag !== "map" && tag !== "set") return undefined;
  const entries: [Reply, Reply][] = [];
  const table = lua.lua_gettop(state);
  lua.lua_pushnil(state);
  while (lua.lua_next(state, table) !== 0) {
    const value = replyAt(state, -1, mode, depth + 1);
    lua.lua_pop(state, 1);
    entries.push([replyAt(state, -1, mode, depth + 1), value]);
  }
  if (tag === "map") return { kind: "map", entries };
  return { kind: "set", items: entries.map(([one]) => one) };
}

function listAt(state: LuaState, index: number, mode: ScriptMode, depth: number): Reply {
  const items: Reply[] = [];
  for (let at = 1; ; at++) {
    const isEnd = lua.lua_rawgeti(state, index, at) === lua.LUA_TNIL;
    if (!isEnd) items.push(replyAt(state, -1, mode, depth + 1));
    lua.lua_pop(state, 1);
    if (isEnd) return items;
  }
}

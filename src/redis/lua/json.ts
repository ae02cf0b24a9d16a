// The `cjson` library for Lua scripts. Lua strings are bytes, so JSON is encoded and decoded as
// bytes too.

import { Writer } from "../../base/binary.js";
import { emptyBytes, utf8 } from "../../base/bytes.js";
import {
  chargeInstructions,
  chargeText,
  failAtLine,
  type LuaState,
  lua,
  numberText,
  reserveStack,
  typeName,
} from "./interpreter.js";

/** `cjson.null`, which represents JSON's null in Lua. */
export const jsonNull = {};

type Json = null | boolean | number | string | Json[] | { [name: string]: Json };

/** Settings that a script may change for its own run. */
type Settings = {
  /** The maximum table nesting. */
  encodeDepthMax: number;
  decodeDepthMax: number;
  /** Significant digits of numbers. */
  precision: number;
  /** Sparse arrays above this length are errors, or are optionally encoded as objects. */
  sparse: { isConverted: boolean; ratio: number; safe: number };
};

/** JSON.parse accepts nesting deep enough to overflow the stack in the conversion that follows. */
const depthMax = 1000;

function defaults(): Settings {
  return {
    encodeDepthMax: depthMax,
    decodeDepthMax: depthMax,
    precision: 14,
    sparse: { isConverted: false, ratio: 2, safe: 10 },
  };
}

function push(state: LuaState, value: Json, depth: number): void {
  reserveStack(state);
  if (value === null) lua.lua_pushlightuserdata(state, jsonNull);
  else if (typeof value === "boolean") lua.lua_pushboolean(state, value);
  else if (typeof value === "number") lua.lua_pushnumber(state, value);
  else if (typeof value === "string") lua.lua_pushstring(state, Buffer.from(value, "latin1"));
  else {
    if (depth === 0) failAtLine(state, "Found too many nested data structures");
    lua.lua_newtable(state);
    if (Array.isArray(value)) {
      for (const [at, item] of value.entries()) {
        push(state, item, depth - 1);
        lua.lua_rawseti(state, -2, at + 1);
      }
      return;
    }
    for (const [name, item] of Object.entries(value)) {
      push(state, item, depth - 1);
      lua.lua_setfield(state, -2, Buffer.from(name, "latin1"));
    }
  }
}

/** Parses JSON from a byte string. Non-ASCII escapes are converted to UTF-8. */
function parseJson(text: Uint8Array): Json {
  const source = Buffer.from(text.buffer, text.byteOffset, text.length).toString("latin1");
  const plain = source.replace(/(?:\\u[0-9a-f]{4})+|\\./gis, (escapes) => {
    if (!/^\\u/i.test(escapes) || !/\\u(?!00[0-7])/i.test(escapes)) return escapes;
    const characters = JSON.parse(`"${escapes}"`) as string;
    return JSON.stringify(Buffer.from(characters).toString("latin1")).slice(1, -1);
  });
  return JSON.parse(plain);
}

/** Escape sequences by byte value; undefined if the byte needs no escaping. */
const escapes: readonly (Uint8Array | undefined)[] = Array.from({ length: 256 }, (_, byte) => {
  const char = String.fromCharCode(byte);
  const letter = '"\\/bfnrt'['"\\/\b\f\n\r\t'.indexOf(char)];
  if (letter !== undefined) return utf8(`\\${letter}`);
  const isControl = byte < 0x20 || byte === 0x7f;
  return isControl ? utf8(`\\u${byte.toString(16).padStart(4, "0")}`) : undefined;
});

function writeText(writer: Writer, text: Uint8Array): void {
  // Examining each byte costs more than copying it.
  chargeText(4 * text.length);
  writer.u8(0x22);
  for (let from = 0, at = 0; at <= text.length; at++) {
    const escaped = at === text.length ? emptyBytes : escapes[text[at] ?? 0];
    if (escaped === undefined) continue;
    writer.raw(text.subarray(from, at)).raw(escaped);
    from = at + 1;
  }
  writer.u8(0x22);
}

/** Returns a table's length if it is an array, or undefined if it is an object. */
function listLength(state: LuaState, index: number, { sparse }: Settings): number | undefined {
  let [count, last] = [0, 0];
  lua.lua_pushnil(state);
  while (lua.lua_next(state, index) !== 0) {
    chargeInstructions(1);
    lua.lua_pop(state, 1);
    const key = lua.lua_type(state, -1) === lua.LUA_TNUMBER ? lua.lua_tonumber(state, -1) : 0;
    if (!Number.isInteger(key) || key < 1) {
      lua.lua_pop(state, 1);
      return undefined;
    }
    last = Math.max(last, key);
    count++;
  }
  const isSparse = sparse.ratio > 0 && last > count * sparse.ratio && last > sparse.safe;
  if (!isSparse) return count === 0 ? undefined : last;
  if (sparse.isConverted) return undefined;
  return failAtLine(state, "Cannot serialise table: excessively sparse array");
}

/** Writes the value at an absolute index of the stack. */
function write(
  state: LuaState,
  index: number,
  { writer, settings, depth }: { writer: Writer; settings: Settings; depth: number },
): void {
  reserveStack(state);
  const type = lua.lua_type(state, index);
  if (type === lua.LUA_TSTRING) writeText(writer, lua.lua_tostring(state, index) ?? emptyBytes);
  else if (type === lua.LUA_TNUMBER) {
    const value = lua.lua_tonumber(state, index);
    if (!Number.isFinite(value)) {
      failAtLine(state, "Cannot serialise number: must not be NaN or Inf");
    }
    writer.raw(utf8(numberText(value, settings.precision)));
  } else if (type === lua.LUA_TBOOLEAN) writer.raw(utf8(String(lua.lua_toboolean(state, index))));
  else if (type === lua.LUA_TNIL || isNull(state, index)) writer.raw(utf8("null"));
  else if (type === lua.LUA_TTABLE) {
    if (depth >= settings.encodeDepthMax) {
      failAtLine(state, `Cannot serialise, excessive depth (${depth + 1})`);
    }
    writeTable(state, index, { writer, settings, depth: depth + 1 });
  } else {
    failAtLine(state, `Cannot serialise ${typeName(state, type)}: type not supported`);
  }
}

function isNull(state: LuaState, index: number): boolean {
  return lua.lua_touserdata(state, index) === jsonNull;
}

function writeTable(state: LuaState, index: number, context: Parameters<typeof write>[2]): void {
  const { writer, settings } = context;
  const length = listLength(state, index, settings);
  if (length !== undefined) {
    for (let at = 1; at <= length; at++) {
      writer.u8(at === 1 ? 0x5b : 0x2c);
      lua.lua_rawgeti(state, index, at);
      write(state, lua.lua_gettop(state), context);
      lua.lua_pop(state, 1);
    }
    writer.u8(0x5d);
    return;
  }
  writer.u8(0x7b);
  let isFirst = true;
  lua.lua_pushnil(state);
  while (lua.lua_next(state, index) !== 0) {
    const top = lua.lua_gettop(state);
    const type = lua.lua_type(state, top - 1);
    if (!isFirst) writer.u8(0x2c);
    isFirst = false;
    if (type === lua.LUA_TSTRING) writeText(writer, lua.lua_tostring(state, top - 1) ?? emptyBytes);
    else if (type === lua.LUA_TNUMBER) {
      writer.raw(utf8(`"${numberText(lua.lua_tonumber(state, top - 1), settings.precision)}"`));
    } else {
      const reason = "table key must be a number or string";
      failAtLine(state, `Cannot serialise ${typeName(state, type)}: ${reason}`);
    }
    writer.u8(0x3a);
    write(state, top, context);
    lua.lua_pop(state, 1);
  }
  writer.u8(0x7d);
}

/** Reads an optional numeric argument of a setting. */
function optionalNumber(
  state: LuaState,
  index: number,
  current: number,
  [min, max]: [number, number],
) {
  if (lua.lua_type(state, index) !== lua.LUA_TNUMBER) return current;
  const value = lua.lua_tonumber(state, index);
  if (Number.isInteger(value) && value >= min && value <= max) return value;
  return failAtLine(state, `bad argument #${index} (expected integer between ${min} and ${max})`);
}

/** The settings of the running script. */
let settings = defaults();

/** Resets the settings changed by the previous script. */
export function resetJson(): void {
  settings = defaults();
}

const setting =
  (name: "encodeDepthMax" | "decodeDepthMax" | "precision", max: number) =>
  (state: LuaState): number => {
    settings[name] = optionalNumber(state, 1, settings[name], [1, max]);
    lua.lua_pushnumber(state, settings[name]);
    return 1;
  };

export const jsonFunctions: Readonly<Record<string, (state: LuaState) => number>> = {
  decode(state) {
    const text = lua.lua_tostring(state, 1) ?? emptyBytes;
    let value: Json;
    try {
      value = parseJson(text);
    } catch {
      return failAtLine(state, "Expected value but found invalid token");
    }
    push(state, value, settings.decodeDepthMax);
    return 1;
  },
  encode(state) {
    if (lua.lua_gettop(state) !== 1) {
      return failAtLine(state, "bad argument #1 to 'encode' (expected 1 argument)");
    }
    const writer = new Writer(256);
    write(state, 1, { writer, settings, depth: 0 });
    lua.lua_pushstring(state, writer.finish());
    return 1;
  },
  encode_max_depth: setting("encodeDepthMax", depthMax),
  decode_max_depth: setting("decodeDepthMax", depthMax),
  encode_number_precision: setting("precision", 16),
  encode_sparse_array(state) {
    const { sparse } = settings;
    if (lua.lua_gettop(state) > 0) sparse.isConverted = lua.lua_toboolean(state, 1);
    sparse.ratio = optionalNumber(state, 2, sparse.ratio, [0, 2 ** 31]);
    sparse.safe = optionalNumber(state, 3, sparse.safe, [0, 2 ** 31]);
    lua.lua_pushboolean(state, sparse.isConverted);
    lua.lua_pushnumber(state, sparse.ratio);
    lua.lua_pushnumber(state, sparse.safe);
    return 3;
  },
};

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
  setFunctions,
  typeName,
  watchResult,
} from "./interpreter.js";
import { defaultSettings, depthMax, type Settings, settingFunctions } from "./json-settings.js";

/** `cjson.null`, which represents JSON's null in Lua. */
const jsonNull = {};
const invalidToken = "Expected value but found invalid token";

type Json = null | boolean | number | string | Json[] | { [name: string]: Json };

/** Prefixes a number that passes through JSON.parse as a string. No byte has this code. */
const numberMark = "\u0100";
/** The tables that were decoded from arrays under `decode_array_with_array_mt`. */
const markedArrays = new WeakSet<object>();

function push(state: LuaState, value: Json, settings: Settings, depth: number): void {
  reserveStack(state);
  if (value === null) lua.lua_pushlightuserdata(state, jsonNull);
  else if (typeof value === "boolean") lua.lua_pushboolean(state, value);
  else if (typeof value === "number") lua.lua_pushnumber(state, value);
  else if (typeof value === "string") {
    if (value[0] === numberMark) pushNumeral(state, value.slice(1), settings);
    else lua.lua_pushstring(state, Buffer.from(value, "latin1"));
  } else {
    if (depth === 0) failAtLine(state, "Found too many nested data structures");
    lua.lua_newtable(state);
    if (Array.isArray(value)) {
      if (settings.marksArrays) markedArrays.add(lua.lua_topointer(state, -1));
      for (const [at, item] of value.entries()) {
        push(state, item, settings, depth - 1);
        lua.lua_rawseti(state, -2, at + 1);
      }
      return;
    }
    for (const [name, item] of Object.entries(value)) {
      if (name[0] === numberMark) failAtLine(state, invalidToken);
      push(state, item, settings, depth - 1);
      lua.lua_setfield(state, -2, Buffer.from(name, "latin1"));
    }
  }
}

/** By default, cjson accepts the numerals of C, such as `0x1F`, `007` and `Infinity`. */
function pushNumeral(state: LuaState, text: string, { decodesInvalid }: Settings): void {
  const isAllowed = decodesInvalid || !/^\+|^-?(?:0[\dx]|[in])/i.test(text);
  if (!isAllowed || lua.lua_stringtonumber(state, utf8(text)) === 0)
    failAtLine(state, invalidToken);
}

/** Rewrites what only cjson accepts: control characters in strings, and other numerals. */
function toStrictJson(source: string): string {
  return source.replace(/"[^"\\]*(?:\\.[^"\\]*)*"?|[\w+-][\w.+-]*/gs, (token) => {
    chargeInstructions(1);
    if (/^(?:true|false|null)$/.test(token)) return token;
    if (token[0] !== '"') return `"${numberMark}${token}"`;
    return token.replace(/\\.|[^\0 -\xff]/gs, (one) =>
      one.length > 1 ? one : JSON.stringify(one).slice(1, -1),
    );
  });
}

/** Parses JSON from a byte string. Non-ASCII escapes are converted to UTF-8. */
function parseJson(text: Uint8Array): Json {
  const source = Buffer.from(text.buffer, text.byteOffset, text.length).toString("latin1");
  const plain = source.replace(/(?:\\u[0-9a-f]{4})+|\\./gis, (escapes) => {
    if (!/^\\u/i.test(escapes) || !/\\u(?!00[0-7])/i.test(escapes)) return escapes;
    const characters = JSON.parse(`"${escapes}"`) as string;
    return JSON.stringify(Buffer.from(characters).toString("latin1")).slice(1, -1);
  });
  try {
    return JSON.parse(plain);
  } catch {
    return JSON.parse(toStrictJson(plain));
  }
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
  watchResult(text.length, writer.length);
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
function listLength(state: LuaState, index: number, settings: Settings): number | undefined {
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
  if (count === 0) return markedArrays.has(lua.lua_topointer(state, index)) ? 0 : undefined;
  const { sparseRatio: ratio, sparseSafeLength, convertsSparse } = settings;
  const isSparse = ratio > 0 && last > count * ratio && last > sparseSafeLength;
  if (!isSparse) return last;
  if (convertsSparse) return undefined;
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
    const isAllowed = Number.isFinite(value) || settings.encodesInvalid;
    if (!isAllowed) {
      failAtLine(state, "Cannot serialise number: must not be NaN or Inf");
    }
    writer.raw(utf8(isAllowed === "null" ? "null" : numberText(value, settings.precision)));
  } else if (type === lua.LUA_TBOOLEAN) writer.raw(utf8(String(lua.lua_toboolean(state, index))));
  else if (type === lua.LUA_TNIL || isNull(state, index)) writer.raw(utf8("null"));
  else if (type === lua.LUA_TTABLE) {
    if (depth >= Math.min(depthMax, settings.encodeDepthMax)) {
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
    writer.u8(0x5b);
    for (let at = 1; at <= length; at++) {
      if (at > 1) writer.u8(0x2c);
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

/** The settings of the running script. */
let scriptSettings = defaultSettings();

/** Resets the settings changed by the previous script. */
export function resetJson(): void {
  scriptSettings = defaultSettings();
}

function decode(state: LuaState, settings: Settings): number {
  const text = lua.lua_tostring(state, 1) ?? emptyBytes;
  let value: Json;
  try {
    value = parseJson(text);
  } catch {
    return failAtLine(state, invalidToken);
  }
  push(state, value, settings, Math.min(depthMax, settings.decodeDepthMax));
  return 1;
}

function encode(state: LuaState, settings: Settings): number {
  if (lua.lua_gettop(state) !== 1) {
    return failAtLine(state, "bad argument #1 to 'encode' (expected 1 argument)");
  }
  const writer = new Writer(256);
  write(state, 1, { writer, settings, depth: 0 });
  lua.lua_pushstring(state, writer.finish());
  return 1;
}

/** @param own the settings of an instance from `cjson.new` */
export function pushJsonLibrary(state: LuaState, own?: Settings): number {
  const settings = (): Settings => own ?? scriptSettings;
  lua.lua_newtable(state);
  setFunctions(state, {
    decode: (at) => decode(at, settings()),
    encode: (at) => encode(at, settings()),
    new: (at) => pushJsonLibrary(at, defaultSettings()),
    ...settingFunctions(settings),
  });
  lua.lua_pushlightuserdata(state, jsonNull);
  lua.lua_setfield(state, -2, utf8("null"));
  return 1;
}

// The `cmsgpack` library for Lua scripts: MessagePack encoding and decoding.

import { DecodeError, Writer } from "../../base/binary.js";
import { emptyBytes } from "../../base/bytes.js";
import {
  chargeText,
  failLua,
  type LuaState,
  lua,
  reserveStack,
  watchResult,
} from "./interpreter.js";

/** The maximum table nesting. Deeper tables are encoded as nil. */
const depthMax = 16;
const two32 = 2 ** 32;

/** Writes a big-endian number, as MessagePack requires. */
function writeBigEndian(writer: Writer, value: number | bigint, bytes: number): void {
  let rest = BigInt.asUintN(bytes * 8, BigInt(value));
  const digits: number[] = [];
  for (let left = bytes; left > 0; left--) {
    digits.unshift(Number(rest & 0xffn));
    rest >>= 8n;
  }
  for (const digit of digits) writer.u8(digit);
}

/**
 * Writes a header with a length: in the type byte if it fits, otherwise in 1, 2 or 4 more bytes.
 */
function writeHeader(
  writer: Writer,
  length: number,
  [small, max, first, hasByte]: readonly [number, number, number, boolean],
): void {
  if (length <= max) writer.u8(small | length);
  else if (hasByte && length <= 0xff) writer.u8(first).u8(length);
  else {
    const isShort = length <= 0xffff;
    writer.u8(first + (hasByte ? 1 : 0) + (isShort ? 0 : 1));
    writeBigEndian(writer, length, isShort ? 2 : 4);
  }
}

const headers = {
  text: [0xa0, 31, 0xd9, true],
  list: [0x90, 15, 0xdc, false],
  map: [0x80, 15, 0xde, false],
} as const;

function writeNumber(writer: Writer, value: number): void {
  if (!Number.isInteger(value) || Math.abs(value) >= 2 ** 63) {
    const isFloat = Math.fround(value) === value;
    const view = new DataView(new ArrayBuffer(8));
    if (isFloat) view.setFloat32(0, value);
    else view.setFloat64(0, value);
    writer.u8(isFloat ? 0xca : 0xcb).raw(new Uint8Array(view.buffer, 0, isFloat ? 4 : 8));
    return;
  }
  if (value >= -32 && value < 128) {
    writer.u8(value & 0xff);
    return;
  }
  const size = value < 0 ? -value - 1 : Math.floor(value / 2);
  const power = size < 0x80 ? 0 : size < 0x8000 ? 1 : size < two32 / 2 ? 2 : 3;
  writer.u8((value < 0 ? 0xd0 : 0xcc) + power);
  writeBigEndian(writer, value, 2 ** power);
}

/** The length of a table whose keys are 1, 2, 3…; undefined if it has others. */
function listLength(state: LuaState, index: number): number | undefined {
  let [count, max] = [0, 0];
  let isList = true;
  lua.lua_pushnil(state);
  while (lua.lua_next(state, index) !== 0) {
    lua.lua_pop(state, 1);
    const isNumber = lua.lua_type(state, -1) === lua.LUA_TNUMBER;
    const key = isNumber ? lua.lua_tonumber(state, -1) : 0;
    if (!Number.isInteger(key) || key < 1) isList = false;
    max = Math.max(max, key);
    count++;
  }
  return isList && max === count ? count : undefined;
}

/** Writes the value at an absolute index of the stack. */
function write(state: LuaState, index: number, writer: Writer, depth: number): void {
  reserveStack(state);
  switch (lua.lua_type(state, index)) {
    case lua.LUA_TNUMBER:
      writeNumber(writer, lua.lua_tonumber(state, index));
      return;
    case lua.LUA_TSTRING: {
      const text = lua.lua_tostring(state, index) ?? emptyBytes;
      chargeText(text.length);
      watchResult(text.length, writer.length);
      writeHeader(writer, text.length, headers.text);
      writer.raw(text);
      return;
    }
    case lua.LUA_TBOOLEAN:
      writer.u8(lua.lua_toboolean(state, index) ? 0xc3 : 0xc2);
      return;
    case lua.LUA_TTABLE:
      if (depth < depthMax) {
        writeTable(state, index, writer, depth + 1);
        return;
      }
  }
  writer.u8(0xc0);
}

function writeTable(state: LuaState, index: number, writer: Writer, depth: number): void {
  const length = listLength(state, index);
  if (length !== undefined) {
    writeHeader(writer, length, headers.list);
    for (let at = 1; at <= length; at++) {
      lua.lua_rawgeti(state, index, at);
      write(state, lua.lua_gettop(state), writer, depth);
      lua.lua_pop(state, 1);
    }
    return;
  }
  let count = 0;
  lua.lua_pushnil(state);
  for (; lua.lua_next(state, index) !== 0; count++) lua.lua_pop(state, 1);
  writeHeader(writer, count, headers.map);
  lua.lua_pushnil(state);
  while (lua.lua_next(state, index) !== 0) {
    const top = lua.lua_gettop(state);
    write(state, top - 1, writer, depth);
    write(state, top, writer, depth);
    lua.lua_pop(state, 1);
  }
}

/** Reads values one at a time and pushes them. */
class Unpacker {
  readonly #view: DataView;
  readonly #bytes: Uint8Array;
  at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  get isDone(): boolean {
    return this.at >= this.#bytes.length;
  }

  /** @throws {DecodeError} when the value is truncated or unknown */
  push(state: LuaState, depth = 0): void {
    if (depth > 128) throw new DecodeError("nesting too deep");
    reserveStack(state);
    const first = this.#readNumber(1);
    if (first < 0x80) lua.lua_pushnumber(state, first);
    else if (first >= 0xe0) lua.lua_pushnumber(state, first - 0x100);
    else if (first < 0x90) this.#pushMap(state, first & 15, depth);
    else if (first < 0xa0) this.#pushList(state, first & 15, depth);
    else if (first < 0xc0) this.#pushString(state, first & 31);
    else this.#pushTagged(state, first, depth);
  }

  #pushTagged(state: LuaState, first: number, depth: number): void {
    if (first === 0xc0) lua.lua_pushnil(state);
    else if (first === 0xc2 || first === 0xc3) lua.lua_pushboolean(state, first === 0xc3);
    else if (first >= 0xc4 && first <= 0xc6)
      this.#pushString(state, this.#readNumber(2 ** (first - 0xc4)));
    else if (first === 0xca) lua.lua_pushnumber(state, this.#view.getFloat32(this.#take(4)));
    else if (first === 0xcb) lua.lua_pushnumber(state, this.#view.getFloat64(this.#take(8)));
    else if (first >= 0xcc && first <= 0xcf) {
      lua.lua_pushnumber(state, this.#readNumber(2 ** (first - 0xcc)));
    } else if (first >= 0xd0 && first <= 0xd3) {
      const bytes = 2 ** (first - 0xd0);
      const value = BigInt.asIntN(bytes * 8, this.#readInteger(bytes));
      lua.lua_pushnumber(state, Number(value));
    } else if (first >= 0xd9 && first <= 0xdb) {
      this.#pushString(state, this.#readNumber(2 ** (first - 0xd9)));
    } else if (first === 0xdc || first === 0xdd) {
      this.#pushList(state, this.#readNumber(first === 0xdc ? 2 : 4), depth);
    } else if (first === 0xde || first === 0xdf) {
      this.#pushMap(state, this.#readNumber(first === 0xde ? 2 : 4), depth);
    } else throw new DecodeError(`invalid MessagePack type byte ${first}`);
  }

  #take(count: number): number {
    const from = this.at;
    this.at += count;
    if (this.at > this.#bytes.length) throw new DecodeError("unexpected end of input");
    return from;
  }

  #readInteger(bytes: number): bigint {
    let value = 0n;
    const from = this.#take(bytes);
    for (let at = from; at < from + bytes; at++) {
      value = (value << 8n) | BigInt(this.#bytes[at] ?? 0);
    }
    return value;
  }

  #readNumber(bytes: number): number {
    return bytes === 1 ? (this.#bytes[this.#take(1)] ?? 0) : Number(this.#readInteger(bytes));
  }

  #pushString(state: LuaState, length: number): void {
    const from = this.#take(length);
    lua.lua_pushstring(state, this.#bytes.subarray(from, from + length));
  }

  #pushList(state: LuaState, length: number, depth: number): void {
    lua.lua_newtable(state);
    for (let at = 1; at <= length; at++) {
      this.push(state, depth + 1);
      lua.lua_rawseti(state, -2, at);
    }
  }

  #pushMap(state: LuaState, length: number, depth: number): void {
    lua.lua_newtable(state);
    for (let left = length; left > 0; left--) {
      this.push(state, depth + 1);
      this.push(state, depth + 1);
      lua.lua_settable(state, -3);
    }
  }
}

/** @param max values to read; -1 means all */
function unpack(state: LuaState, from: number, max: number): Unpacker {
  const unpacker = new Unpacker(lua.lua_tostring(state, 1) ?? emptyBytes);
  unpacker.at = from;
  try {
    for (let left = max; left !== 0 && !unpacker.isDone; left--) unpacker.push(state);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return failLua(state, "Bad data format in input.");
  }
  return unpacker;
}

function unpackAll(state: LuaState): number {
  lua.lua_settop(state, 1);
  unpack(state, 0, -1);
  return lua.lua_gettop(state) - 1;
}

/** Returns the next offset, or -1, followed by the values. */
function unpackSome(state: LuaState, max: number, from: number): number {
  if (max === 0 && from === 0) return unpackAll(state);
  lua.lua_settop(state, 1);
  lua.lua_pushnumber(state, 0);
  const { isDone, at } = unpack(state, from, max);
  const count = lua.lua_gettop(state) - 1;
  lua.lua_pushnumber(state, isDone ? -1 : at);
  lua.lua_replace(state, 2);
  return count;
}

export const packFunctions: Readonly<Record<string, (state: LuaState) => number>> = {
  pack(state) {
    const writer = new Writer(256);
    const count = lua.lua_gettop(state);
    if (count === 0)
      return failLua(state, "bad argument #0 to 'pack' (MessagePack pack needs input.)");
    for (let at = 1; at <= count; at++) write(state, at, writer, 0);
    lua.lua_pushstring(state, writer.finish());
    return 1;
  },
  unpack: unpackAll,
  unpack_one: (state) => unpackSome(state, 1, lua.lua_tonumber(state, 2) | 0),
  unpack_limit: (state) => {
    const max = lua.lua_isnumber(state, 2) ? Math.trunc(lua.lua_tonumber(state, 2)) : -1;
    return unpackSome(state, max, lua.lua_tonumber(state, 3) | 0);
  },
};

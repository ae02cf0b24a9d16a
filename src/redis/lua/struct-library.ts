// The `struct` library for Lua scripts: packs and unpacks numbers and strings in binary formats.

import { Writer } from "../../base/binary.js";
import { emptyBytes } from "../../base/bytes.js";
import { failLua, type LuaState, lua, reserveStack, watchResult } from "./interpreter.js";

type Field = {
  readonly kind: "integer" | "float" | "text" | "ended" | "gap";
  readonly size: number;
  readonly isSigned: boolean;
  readonly isBigEndian: boolean;
  /** The number of zero bytes needed to align the field to its size. */
  readonly padding: (at: number) => number;
};

const integers: Readonly<Record<string, number>> = { b: 1, h: 2, i: 4, l: 8, t: 8 };
const floats: Readonly<Record<string, number>> = { f: 4, d: 8 };

const formatMax = 4096;

/** Parses the format string in the first argument. */
function fieldsOf(state: LuaState): Field[] {
  const format = Buffer.from(lua.lua_tostring(state, 1) ?? emptyBytes).toString("latin1");
  if (format.length > formatMax) return failLua(state, "the format is too long");
  const fields: Field[] = [];
  let isBigEndian = false;
  let maxAlign = 1;
  for (const [part, letter = "", digits = ""] of format.matchAll(/([^\d])(\d*)/gs)) {
    const count = Number(digits);
    if (letter === " ") continue;
    if (letter === ">" || letter === "<") {
      isBigEndian = letter === ">";
      continue;
    }
    if (letter === "!") {
      maxAlign = digits === "" ? 8 : count;
      if (maxAlign === 0 || (maxAlign & (maxAlign - 1)) !== 0)
        failLua(state, "alignment is not a power of 2");
      continue;
    }
    const lower = letter.toLowerCase();
    const [integer, float] = [integers[lower], floats[letter]];
    const isSigned = letter === lower && letter !== "t";
    const intSize = lower === "i" && digits !== "" ? count : integer;
    const size = intSize ?? float ?? (letter === "c" && digits !== "" ? count : 1);
    const kind =
      intSize !== undefined
        ? "integer"
        : float !== undefined
          ? "float"
          : ({ c: "text", s: "ended", x: "gap" } as const)[letter];
    if (kind === undefined) return failLua(state, `invalid format option '${part}'`);
    if (kind === "integer" && (size < 1 || size > 32)) {
      return failLua(state, `integral size ${size} is larger than limit of 32`);
    }
    const unit = kind === "integer" || kind === "float" ? Math.min(size, maxAlign) : 1;
    const padding = (at: number): number => (unit - (at % unit)) % unit;
    fields.push({ kind, size, isSigned, isBigEndian, padding });
  }
  return fields;
}

function floatBytes(value: number, { size, isBigEndian }: Field): Uint8Array {
  const view = new DataView(new ArrayBuffer(size));
  if (size === 4) view.setFloat32(0, value, !isBigEndian);
  else view.setFloat64(0, value, !isBigEndian);
  return new Uint8Array(view.buffer);
}

function integerBytes(value: number, { size, isBigEndian }: Field): Uint8Array {
  if (!Number.isFinite(value)) return new Uint8Array(size);
  let rest = BigInt.asUintN(64, BigInt(Math.trunc(value)));
  const bytes = new Uint8Array(size);
  for (let at = 0; at < size; at++) {
    bytes[isBigEndian ? size - 1 - at : at] = Number(rest & 0xffn);
    rest >>= 8n;
  }
  return bytes;
}

function readInteger(bytes: Uint8Array, { size, isBigEndian, isSigned }: Field): number {
  let value = 0n;
  for (let at = 0; at < size; at++) {
    value = (value << 8n) | BigInt(bytes[isBigEndian ? at : size - 1 - at] ?? 0);
  }
  return Number(
    isSigned ? BigInt.asIntN(Math.min(64, size * 8), value) : BigInt.asUintN(64, value),
  );
}

function pack(state: LuaState): number {
  const writer = new Writer(256);
  let argument = 1;
  for (const field of fieldsOf(state)) {
    writer.raw(new Uint8Array(field.padding(writer.length)));
    if (field.kind === "gap") {
      writer.u8(0);
      continue;
    }
    argument++;
    if (field.kind === "integer") {
      writer.raw(integerBytes(lua.lua_tonumber(state, argument), field));
    } else if (field.kind === "float") {
      writer.raw(floatBytes(lua.lua_tonumber(state, argument), field));
    } else {
      const text = lua.lua_tostring(state, argument) ?? emptyBytes;
      // A size of 0 means the whole text.
      const size = field.kind === "ended" || field.size === 0 ? text.length : field.size;
      if (text.length < size) return failLua(state, "string too short");
      watchResult(size, writer.length);
      writer.raw(text.subarray(0, size));
      if (field.kind === "ended") writer.u8(0);
    }
  }
  lua.lua_pushstring(state, writer.finish());
  return 1;
}

function unpack(state: LuaState): number {
  const bytes = lua.lua_tostring(state, 2) ?? emptyBytes;
  let at = lua.lua_type(state, 3) > lua.LUA_TNIL ? Math.trunc(lua.lua_tonumber(state, 3)) - 1 : 0;
  const fields = fieldsOf(state);
  lua.lua_settop(state, 2);
  for (const field of fields) {
    reserveStack(state);
    at += field.padding(at);
    let { size } = field;
    if (field.kind === "text" && size === 0) {
      // For "c0", the previously unpacked number is the length.
      if (lua.lua_type(state, -1) !== lua.LUA_TNUMBER) {
        return failLua(state, "format 'c0' needs a previous size");
      }
      size = lua.lua_tonumber(state, -1);
      lua.lua_pop(state, 1);
    }
    if (field.kind === "ended") size = bytes.indexOf(0, at) - at;
    if (at < 0 || size < 0 || at + size > bytes.length) {
      return failLua(
        state,
        field.kind === "ended" ? "unfinished string in data" : "data string too short",
      );
    }
    const part = bytes.slice(at, at + size);
    at += field.kind === "ended" ? size + 1 : size;
    if (field.kind === "integer") lua.lua_pushnumber(state, readInteger(part, field));
    else if (field.kind === "float") {
      const view = new DataView(part.buffer, part.byteOffset, size);
      const isLittle = !field.isBigEndian;
      const value = size === 4 ? view.getFloat32(0, isLittle) : view.getFloat64(0, isLittle);
      lua.lua_pushnumber(state, value);
    } else if (field.kind !== "gap") lua.lua_pushstring(state, part);
  }
  lua.lua_pushnumber(state, at + 1);
  return lua.lua_gettop(state) - 2;
}

export const structFunctions: Readonly<Record<string, (state: LuaState) => number>> = {
  pack,
  unpack,
  size(state) {
    let at = 0;
    for (const { kind, size, padding } of fieldsOf(state)) {
      if (kind === "ended" || (kind === "text" && size === 0)) {
        return failLua(state, "variable-size format in 'struct.size'");
      }
      at += padding(at) + size;
    }
    lua.lua_pushnumber(state, at);
    return 1;
  },
};

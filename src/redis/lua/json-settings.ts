// The settings of the `cjson` library, and the functions by which a script changes them.

import { utf8 } from "../../base/bytes.js";
import { failAtLine, type LuaState, lauxlib, lua } from "./interpreter.js";
import { textAt } from "./values.js";

export type Settings = {
  /** The maximum table nesting. */
  encodeDepthMax: number;
  decodeDepthMax: number;
  /** Significant digits of numbers. */
  precision: number;
  /** Sparse arrays beyond these limits are errors, unless they are converted to objects. */
  convertsSparse: Switch;
  sparseRatio: number;
  sparseSafeLength: number;
  /** Whether numbers that JSON lacks, such as infinity, are allowed. */
  encodesInvalid: Switch;
  decodesInvalid: Switch;
  /** Whether a decoded array is still encoded as an array when it is empty. */
  marksArrays: Switch;
  /** Has no effect here. */
  keepsBuffer: Switch;
};

type Switch = boolean | "null";
type NameOf<T> = {
  [Name in keyof Settings]: Settings[Name] extends T ? Name : never;
}[keyof Settings];
/** Applies an optional argument, and pushes the setting's value. */
type Option = (state: LuaState, index: number, settings: Settings) => void;

/** JSON.parse accepts nesting deep enough to overflow the stack in the conversion that follows. */
export const depthMax = 1000;

export function defaultSettings(): Settings {
  return {
    encodeDepthMax: depthMax,
    decodeDepthMax: depthMax,
    precision: 14,
    convertsSparse: false,
    sparseRatio: 2,
    sparseSafeLength: 10,
    encodesInvalid: false,
    decodesInvalid: true,
    marksArrays: false,
    keepsBuffer: true,
  };
}

function integer(name: NameOf<number>, min: number, max = 2 ** 31): Option {
  return (state, index, settings) => {
    if (lua.lua_type(state, index) !== lua.LUA_TNIL) {
      const value = lauxlib.luaL_checkinteger(state, index) >>> 0;
      if (value < min || value > max)
        failAtLine(state, `bad argument #${index} (expected integer between ${min} and ${max})`);
      settings[name] = value;
    }
    lua.lua_pushnumber(state, settings[name]);
  };
}

function toggle(name: NameOf<Switch>): Option {
  return (state, index, settings) => {
    const type = lua.lua_type(state, index);
    const text = type === lua.LUA_TSTRING ? textAt(state, index) : "";
    if (text === "null") settings[name] = text;
    else if (type !== lua.LUA_TNIL)
      settings[name] = text !== "off" && lua.lua_toboolean(state, index);
    const value = settings[name];
    if (value === "null") lua.lua_pushstring(state, utf8(value));
    else lua.lua_pushboolean(state, value);
  };
}

export function settingFunctions(
  current: () => Settings,
): Record<string, (state: LuaState) => number> {
  const setter =
    (...options: Option[]) =>
    (state: LuaState): number => {
      lua.lua_settop(state, options.length);
      for (const [at, option] of options.entries()) option(state, at + 1, current());
      return options.length;
    };
  return {
    encode_max_depth: setter(integer("encodeDepthMax", 1)),
    decode_max_depth: setter(integer("decodeDepthMax", 1)),
    encode_number_precision: setter(integer("precision", 1, 16)),
    encode_sparse_array: setter(
      toggle("convertsSparse"),
      integer("sparseRatio", 0),
      integer("sparseSafeLength", 0),
    ),
    encode_invalid_numbers: setter(toggle("encodesInvalid")),
    decode_invalid_numbers: setter(toggle("decodesInvalid")),
    decode_array_with_array_mt: setter(toggle("marksArrays")),
    encode_keep_buffer: setter(toggle("keepsBuffer")),
  };
}

// `string.format` with Lua 5.1 semantics, where every conversion accepts any number.

import { emptyBytes } from "../../base/bytes.js";
import { bytesOf, textOf } from "../types/args.js";
import {
  chargeInstructions,
  chargeText,
  failAtLine,
  type LuaState,
  lauxlib,
  lua,
  watchResult,
} from "./interpreter.js";
import { type Conversion, formatNumber, isNumberKind } from "./number-format.js";

/** The cost of one conversion, in instructions. */
const instructionsPerConversion = 30;
/** Lua 5.1 passes a shorter text through C, where a zero byte ends it. */
const verbatimLengthMin = 100;
const escapes: Readonly<Record<string, string>> = { "\r": "\\r", "\0": "\\000" };

export function format(state: LuaState): number {
  const pattern = lauxlib.luaL_checklstring(state, 1);
  chargeText(pattern.length);
  let index = 1;
  let length = 0;
  const text = textOf(pattern).replace(
    /%([-+ #0]{0,5})(\d{0,2})(?:\.(\d{0,2}))?(.?)/gs,
    (all, flags: string, width: string, digits: string | undefined, kind: string) => {
      chargeInstructions(instructionsPerConversion);
      if (all === "%%") return "%";
      const precision = digits === undefined ? undefined : Number(digits);
      const part = formatArgument(state, ++index, { kind, flags, precision }, Number(width));
      watchResult(part.length, length);
      length += part.length;
      return part;
    },
  );
  lua.lua_pushstring(state, bytesOf(text));
  return 1;
}

function formatArgument(
  state: LuaState,
  index: number,
  conversion: Conversion,
  width: number,
): string {
  const { kind, flags, precision } = conversion;
  if (isNumberKind(kind)) {
    return formatNumber(lauxlib.luaL_checknumber(state, index), conversion, width);
  }
  let text: string;
  if (kind === "c") text = String.fromCharCode(lauxlib.luaL_checknumber(state, index) & 0xff);
  else if (kind === "s") text = textArgument(state, index).slice(0, precision);
  else if (kind === "q") return quoted(textArgument(state, index));
  else return failAtLine(state, `invalid option '%${kind}' to 'format'`);
  if (text.length >= verbatimLengthMin) return text;
  if (kind === "s") text = beforeZero(text);
  return beforeZero(flags.includes("-") ? text.padEnd(width) : text.padStart(width));
}

function beforeZero(text: string): string {
  return text.split("\0", 1)[0] ?? "";
}

/** Unlike Lua 5.1, accepts any value, as `tostring` does. */
function textArgument(state: LuaState, index: number): string {
  lauxlib.luaL_checkany(state, index);
  const bytes = lauxlib.luaL_tolstring(state, index) ?? emptyBytes;
  lua.lua_pop(state, 1);
  // Charge for the copy now, since it is made before the result is charged.
  chargeText(bytes.length);
  return textOf(bytes);
}

function quoted(text: string): string {
  return `"${text.replace(/["\\\n\r\0]/g, (sign) => escapes[sign] ?? `\\${sign}`)}"`;
}

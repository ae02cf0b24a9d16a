// The search functions of Lua's `string` library. They replace the interpreter's own, whose running
// time is unbounded. `sub` and `byte` are here because their positions have more than 32 bits.

import { emptyBytes } from "../../base/bytes.js";
import { wrappedInteger } from "./doubles.js";
import {
  chargeInstructions,
  chargeText,
  failAtLine,
  type LuaState,
  lauxlib,
  lua,
  reserveStack,
  typeName,
  watchResult,
} from "./interpreter.js";
import { type Capture, PatternError, PatternMatcher } from "./patterns.js";

type LuaFunction = (state: LuaState) => number;
type Match = { readonly start: number; readonly end: number; readonly search: PatternMatcher };

const caret = "^".charCodeAt(0);
const percent = "%".charCodeAt(0);
const zero = "0".charCodeAt(0);
/** Characters that have a special meaning in patterns. */
const specialCharacters: ReadonlySet<number> = new Set(Buffer.from("^$*+?.([%-"));
/** Steps of a search that count as one instruction. */
const stepsPerInstruction = 8;

/** Reads a string argument. Numbers are converted. */
function textArgument(state: LuaState, index: number, name: string): Uint8Array {
  const type = lua.lua_type(state, index);
  if (type === lua.LUA_TSTRING || type === lua.LUA_TNUMBER) {
    return lua.lua_tostring(state, index) ?? emptyBytes;
  }
  const given = type < 0 ? "no value" : typeName(state, type);
  return failAtLine(state, `bad argument #${index} to '${name}' (string expected, got ${given})`);
}

/** Counts the steps of searches, in batches. */
function stepCounter(): () => void {
  let steps = 0;
  return () => {
    if (++steps % (64 * stepsPerInstruction) === 0) chargeInstructions(64);
  };
}

/** Runs a search, turning an invalid pattern into a script error. */
function withPatternErrors<T>(state: LuaState, run: () => T): T {
  try {
    return run();
  } catch (error) {
    if (error instanceof PatternError) return failAtLine(state, error.message);
    throw error;
  }
}

/** Finds the first match at or after `from`. A `^` anchors it at `from`. */
function search(text: Uint8Array, pattern: Uint8Array, from: number): Match | undefined {
  const isAnchored = pattern[0] === caret;
  const one = new PatternMatcher(text, pattern, stepCounter());
  for (let start = from; start <= text.length; start++) {
    const end = one.matchAt(start, isAnchored ? 1 : 0);
    if (end !== undefined) return { start, end, search: one };
    if (isAnchored) return undefined;
  }
  return undefined;
}

function pushCapture(state: LuaState, text: Uint8Array, { start, end }: Capture): void {
  reserveStack(state);
  if (end === undefined) lua.lua_pushnumber(state, start + 1);
  else lua.lua_pushstring(state, text.subarray(start, end));
}

function pushCaptures(state: LuaState, text: Uint8Array, captures: readonly Capture[]): number {
  for (const one of captures) pushCapture(state, text, one);
  return captures.length;
}

/** Reads a search's start from the third argument: 1-based, or negative to count from the end. */
function startOf(state: LuaState, { length }: Uint8Array): number {
  const given = Math.trunc(lua.lua_tonumber(state, 3)) || 1;
  const start = given < 0 ? length + given : given - 1;
  return Math.min(Math.max(0, start), length);
}

function isPlain(pattern: Uint8Array): boolean {
  return !pattern.some((byte) => specialCharacters.has(byte));
}

const find: LuaFunction = (state) => {
  const text = textArgument(state, 1, "find");
  const pattern = textArgument(state, 2, "find");
  const from = startOf(state, text);
  if (lua.lua_toboolean(state, 4) || isPlain(pattern)) {
    const start = Buffer.from(text.buffer, text.byteOffset, text.length).indexOf(pattern, from);
    chargeText((start < 0 ? text.length : start) - from);
    if (start < 0) lua.lua_pushnil(state);
    else {
      lua.lua_pushnumber(state, start + 1);
      lua.lua_pushnumber(state, start + pattern.length);
    }
    return start < 0 ? 1 : 2;
  }
  return withPatternErrors(state, () => {
    const match = search(text, pattern, from);
    if (match === undefined) {
      lua.lua_pushnil(state);
      return 1;
    }
    const { start, end } = match;
    lua.lua_pushnumber(state, start + 1);
    lua.lua_pushnumber(state, end);
    return 2 + pushCaptures(state, text, match.search.groups());
  });
};

const match: LuaFunction = (state) => {
  const text = textArgument(state, 1, "match");
  const pattern = textArgument(state, 2, "match");
  return withPatternErrors(state, () => {
    const match = search(text, pattern, startOf(state, text));
    if (match === undefined) {
      lua.lua_pushnil(state);
      return 1;
    }
    return pushCaptures(state, text, match.search.capturesOrWhole(match.start, match.end));
  });
};

const gmatch: LuaFunction = (state) => {
  const text = textArgument(state, 1, "gmatch").slice();
  const pattern = textArgument(state, 2, "gmatch").slice();
  let from = 0;
  lua.lua_pushjsfunction(state, (at) =>
    withPatternErrors(at, () => {
      const one = new PatternMatcher(text, pattern, stepCounter());
      for (let start = from; start <= text.length; start++) {
        const end = one.matchAt(start);
        if (end === undefined) continue;
        from = end === start ? end + 1 : end;
        return pushCaptures(at, text, one.capturesOrWhole(start, end));
      }
      from = text.length + 1;
      return 0;
    }),
  );
  return 1;
};

/** Returns the replacement's parts, with captures such as `%1` substituted. */
function expandReplacement(
  state: LuaState,
  text: Uint8Array,
  replacement: Uint8Array,
  [fullMatch, captures]: readonly [Capture, readonly Capture[]],
): Uint8Array[] {
  const pieces: Uint8Array[] = [];
  let from = 0;
  for (let at = replacement.indexOf(percent); at >= 0; at = replacement.indexOf(percent, from)) {
    pieces.push(replacement.subarray(from, at));
    from = at + 2;
    const char = replacement[at + 1] ?? 0;
    const index = char - zero;
    if (index < 0 || index > 9) {
      pieces.push(Uint8Array.of(char));
      continue;
    }
    const group = index === 0 ? fullMatch : captures[index - 1];
    if (group === undefined) return failAtLine(state, "invalid capture index");
    pushCapture(state, text, group);
    pieces.push((lua.lua_tostring(state, -1) ?? emptyBytes).slice());
    lua.lua_pop(state, 1);
  }
  pieces.push(replacement.subarray(from));
  return pieces;
}

/** Gets a match's replacement from the third argument, a table or a function. */
function lookUpReplacement(
  state: LuaState,
  text: Uint8Array,
  [fullMatch, captures]: readonly [Capture, readonly Capture[]],
): Uint8Array[] {
  if (lua.lua_type(state, 3) === lua.LUA_TTABLE) {
    pushCapture(state, text, captures[0] ?? fullMatch);
    lua.lua_gettable(state, 3);
  } else {
    lua.lua_pushvalue(state, 3);
    lua.lua_call(state, pushCaptures(state, text, captures), 1);
  }
  const type = lua.lua_type(state, -1);
  const keepsMatch =
    type === lua.LUA_TNIL || !(type !== lua.LUA_TBOOLEAN || lua.lua_toboolean(state, -1));
  if (!keepsMatch && type !== lua.LUA_TSTRING && type !== lua.LUA_TNUMBER) {
    return failAtLine(state, `invalid replacement value (a ${typeName(state, type)})`);
  }
  const value = keepsMatch
    ? text.subarray(fullMatch.start, fullMatch.end)
    : (lua.lua_tostring(state, -1) ?? emptyBytes).slice();
  lua.lua_pop(state, 1);
  return [value];
}

const gsub: LuaFunction = (state) => {
  const text = textArgument(state, 1, "gsub");
  const pattern = textArgument(state, 2, "gsub");
  const type = lua.lua_type(state, 3);
  const isText = type === lua.LUA_TSTRING || type === lua.LUA_TNUMBER;
  if (!isText && type !== lua.LUA_TTABLE && type !== lua.LUA_TFUNCTION) {
    return failAtLine(state, "bad argument #3 to 'gsub' (string/function/table expected)");
  }
  const replacement = isText ? textArgument(state, 3, "gsub") : emptyBytes;
  const max =
    lua.lua_type(state, 4) > 0
      ? wrappedInteger(lua.lua_tonumber(state, 4))
      : Number.POSITIVE_INFINITY;
  const isAnchored = pattern[0] === caret;
  return withPatternErrors(state, () => {
    const one = new PatternMatcher(text, pattern, stepCounter());
    const pieces: Uint8Array[] = [];
    let [count, offset, copiedTo] = [0, 0, 0];
    while (count < max && offset <= text.length) {
      const end = one.matchAt(offset, isAnchored ? 1 : 0);
      if (end !== undefined) {
        count++;
        const fullMatch = { start: offset, end };
        const captured = [fullMatch, one.capturesOrWhole(offset, end)] as const;
        pieces.push(text.subarray(copiedTo, offset));
        pieces.push(
          ...(isText
            ? expandReplacement(state, text, replacement, captured)
            : lookUpReplacement(state, text, captured)),
        );
        copiedTo = end;
      }
      offset = end !== undefined && end > offset ? end : offset + 1;
      if (isAnchored) break;
    }
    pieces.push(text.subarray(copiedTo));
    watchResult(pieces.reduce((sum, { length }) => sum + length, 0));
    lua.lua_pushstring(state, Buffer.concat(pieces));
    lua.lua_pushnumber(state, count);
    return 2;
  });
};

function positionArgument(state: LuaState, index: number, fallback: number): number {
  if (lua.lua_type(state, index) <= lua.LUA_TNIL) return fallback;
  return Math.trunc(lauxlib.luaL_checknumber(state, index)) || 0;
}

/** Positions are inclusive: 1-based, or negative to count from the end. */
function rangeOf(text: Uint8Array, first: number, last: number): Uint8Array {
  const end = last < 0 ? Math.max(0, text.length + last + 1) : last;
  return text.subarray(first > 0 ? first - 1 : first, end);
}

const sub: LuaFunction = (state) => {
  const text = textArgument(state, 1, "sub");
  const first = Math.trunc(lauxlib.luaL_checknumber(state, 2));
  lua.lua_pushstring(state, rangeOf(text, first, positionArgument(state, 3, -1)));
  return 1;
};

const byte: LuaFunction = (state) => {
  const first = positionArgument(state, 2, 1);
  const bytes = rangeOf(textArgument(state, 1, "byte"), first, positionArgument(state, 3, first));
  if (!lua.lua_checkstack(state, bytes.length)) return failAtLine(state, "string slice too long");
  for (const one of bytes) lua.lua_pushnumber(state, one);
  return bytes.length;
};

/** Functions of the `string` library, by name. */
export const stringFunctions: Readonly<Record<string, LuaFunction>> = {
  find,
  match,
  gmatch,
  gsub,
  sub,
  byte,
};

// Compiles and runs a Redis Lua script, and provides the `redis` library. The caller supplies the
// command executor; the script's return value becomes the reply.

import { createHash } from "node:crypto";
import { utf8 } from "../../base/bytes.js";
import { errorReply, isError, type Reply } from "../../protocol/resp/reply.js";
import { type Args, bytesOf, CommandError, textOf } from "../types/args.js";
import { redisVersion } from "../types/version.js";
import { bitFunctions } from "./bit-library.js";
import { type ScriptBudget, ScriptLimitError } from "./budget.js";
import { errorFunctions } from "./error-functions.js";
import {
  chargeInstructions,
  chargeString,
  failLua,
  type LuaState,
  lauxlib,
  lua,
  lualib,
  pushCpuSeconds,
  runWithBudget,
  setFunctions,
  setSealed,
} from "./interpreter.js";
import { pushJsonLibrary, resetJson } from "./json.js";
import { mathFunctions } from "./math-library.js";
import { packFunctions } from "./message-pack.js";
import { argumentText } from "./number-format.js";
import { prelude } from "./prelude.js";
import { type RandomSource, randomFunctions } from "./random.js";
import { parseShebang } from "./shebang.js";
import { format } from "./string-format.js";
import { stringFunctions } from "./string-library.js";
import { structFunctions } from "./struct-library.js";
import { insert, remove, unpack } from "./table-library.js";
import { clearStaleSlots } from "./tuning.js";
import { pushReply, pushTable, replyAt, type ScriptMode, textAt } from "./values.js";

export type Script = {
  readonly source: Uint8Array;
  /** SHA-1 of the source in hexadecimal digits. */
  readonly sha: string;
  readonly keys: Args;
  readonly args: Args;
};

export type ScriptEnvironment = {
  /**
   * Runs a command. Errors are returned as replies; an exception aborts and rolls back the script.
   */
  readonly call: (args: Args) => Reply;
  /** Replies 1 if the script may call a command, 0 if not, or with an error. Throws like `call`. */
  readonly permits: (args: Args) => Reply;
  readonly budget: ScriptBudget;
  readonly random: RandomSource;
};

/** The context of the `redis` library while a script runs. */
type RunContext = ScriptMode &
  Pick<ScriptEnvironment, "call" | "permits"> & { random: RandomSource };
const idleContext: RunContext = {
  version: 2,
  call: () => null,
  permits: () => 0,
  random: { float: () => 0 },
};
let run = idleContext;

/** The limits of the compiled script cache: entries, and total source bytes. */
const compiledMax = 256;
const compiledBytesMax = 1024 * 1024;

/** Compiling takes up to 0.4 ms per KiB, so a longer script is left to the background thread. */
export const largeScriptBytes = 320 * 1024;

/** The cost of a caught error, in instructions. */
const instructionsPerError = 50;

/** A compiled script: its index in the table at index 2, and the bytes of its source. */
type Compiled = { readonly index: number; readonly bytes: number };

/** One interpreter for all scripts of the process; they run one at a time. */
class Interpreter {
  readonly state: LuaState = lauxlib.luaL_newstate();
  /** Compiled scripts by hash, oldest first. */
  readonly #compiled = new Map<string, Compiled>();
  readonly #freeIndexes = Array.from({ length: compiledMax }, (_, at) => compiledMax - at);
  #bytes = 0;

  constructor() {
    const { state } = this;
    lualib.luaL_openlibs(state);
    lua.lua_getglobal(state, utf8("string"));
    setFunctions(state, { ...stringFunctions, format });
    lua.lua_getglobal(state, utf8("math"));
    setFunctions(state, { ...mathFunctions, ...randomFunctions(() => run) });
    lua.lua_getglobal(state, utf8("table"));
    setFunctions(state, { insert, remove });
    lua.lua_getglobal(state, utf8("_G"));
    setFunctions(state, { unpack, ...errorFunctions });
    lua.lua_pop(state, 4);
    const source = utf8(prelude);
    lauxlib.luaL_loadbuffer(state, source, source.length, utf8("@prelude"));
    pushLibraries(state);
    lua.lua_pushjsfunction(state, (at) => {
      setSealed(at, 1, lua.lua_toboolean(at, 2));
      return 0;
    });
    lua.lua_pushjsfunction(state, () => {
      chargeInstructions(instructionsPerError);
      return 0;
    });
    lua.lua_pushjsfunction(state, (at) => {
      lua.lua_pushnumber(at, lauxlib.luaL_checkinteger(at, 1));
      return 1;
    });
    lua.lua_call(state, 4, 1);
    lua.lua_newtable(state);
  }

  /** Pushes the script as a function. @throws {CommandError} when it is not valid Lua */
  compile({ source, sha }: Pick<Script, "source" | "sha">): void {
    const { state } = this;
    const cached = this.#compiled.get(sha);
    if (cached !== undefined) {
      lua.lua_rawgeti(state, 2, cached.index);
      return;
    }
    const { body } = parseShebang(source);
    if (lauxlib.luaL_loadbuffer(state, body, body.length, utf8("@user_script")) !== lua.LUA_OK) {
      const text = textAt(state, -1);
      throw new CommandError(`ERR Error compiling script (new function): ${text}`);
    }
    this.#cache(sha, source.length);
  }

  /** Caches the function on top of the stack, evicting the oldest entries if necessary. */
  #cache(sha: string, bytes: number): void {
    const { state } = this;
    if (bytes > compiledBytesMax) return;
    this.#bytes += bytes;
    for (const [oldest, one] of this.#compiled) {
      if (this.#freeIndexes.length > 0 && this.#bytes <= compiledBytesMax) break;
      this.#compiled.delete(oldest);
      this.#bytes -= one.bytes;
      this.#freeIndexes.push(one.index);
      lua.lua_pushnil(state);
      lua.lua_rawseti(state, 2, one.index);
    }
    const index = this.#freeIndexes.pop() ?? 1;
    this.#compiled.set(sha, { index, bytes });
    lua.lua_pushvalue(state, -1);
    lua.lua_rawseti(state, 2, index);
  }
}

/** Created lazily, since that takes a few milliseconds. */
let interpreter: Interpreter | undefined;

/** Checks a script. @throws {CommandError} when it is not valid Lua */
export function checkScript(source: Uint8Array, sha: string): void {
  interpreter ??= new Interpreter();
  const { state } = interpreter;
  try {
    interpreter.compile({ source, sha });
  } finally {
    lua.lua_settop(state, 2);
  }
}

/**
 * Runs a script.
 * @throws {CommandError} when the script fails; its effects must then be discarded
 */
export function runScript(script: Script, environment: ScriptEnvironment): Reply {
  interpreter ??= new Interpreter();
  const { state } = interpreter;
  let fatal: unknown;
  let hasUnwound = false;
  const guarded =
    (handler: RunContext["call"]) =>
    (args: Args): Reply => {
      if (fatal !== undefined) return errorReply("ERR the script failed");
      try {
        return handler(args);
      } catch (error) {
        fatal = error;
        return errorReply("ERR the script failed");
      }
    };
  run = {
    version: 2,
    call: guarded(environment.call),
    permits: guarded(environment.permits),
    random: environment.random,
  };
  resetJson();
  try {
    interpreter.compile(script);
    const reply = runWithBudget(state, environment.budget, () => {
      lua.lua_pushvalue(state, 1);
      pushTable(state, script.keys);
      pushTable(state, script.args);
      lua.lua_call(state, 2, 1);
      lua.lua_setupvalue(state, -2, 1);
      const isOk = lua.lua_pcall(state, 0, 1, 0) === lua.LUA_OK;
      hasUnwound = !isOk;
      return isOk ? replyAt(state, -1, run) : failureAt(state, script.sha);
    });
    hasUnwound = true;
    if (fatal !== undefined) throw fatal;
    if (reply instanceof CommandError) throw reply;
    return reply;
  } catch (error) {
    // An error outside of a protected call may have left the interpreter in any state.
    if (!hasUnwound && !(error instanceof CommandError)) interpreter = undefined;
    if (fatal !== undefined) throw fatal;
    if (!(error instanceof ScriptLimitError)) throw error;
    throw new CommandError(`ERR ${error.message}, and has had no effect`);
  } finally {
    run = idleContext;
    if (interpreter !== undefined) lua.lua_settop(state, 2);
    clearStaleSlots(state);
  }
}

const libraries = {
  bit: bitFunctions,
  cmsgpack: packFunctions,
  os: { clock: pushCpuSeconds },
  struct: structFunctions,
};

/** Pushes a table with the libraries that Lua itself lacks. */
function pushLibraries(state: LuaState): void {
  lua.lua_newtable(state);
  pushRedis(state);
  lua.lua_setfield(state, -2, utf8("redis"));
  pushJsonLibrary(state);
  lua.lua_setfield(state, -2, utf8("cjson"));
  for (const [name, functions] of Object.entries(libraries)) {
    lua.lua_newtable(state);
    setFunctions(state, functions);
    lua.lua_setfield(state, -2, utf8(name));
  }
}

/** Converts the value that a script raised, or a Lua runtime error, to a command error. */
function failureAt(state: LuaState, sha: string): CommandError {
  const raised = replyAt(state, -1, { version: 2 });
  if (isError(raised)) return new CommandError(raised.text);
  return new CommandError(`ERR ${textAt(state, -1)} script: ${sha}`);
}

/** Replication flags for scripts, which have no effect here. */
const replFlags = { REPL_NONE: 0, REPL_AOF: 1, REPL_SLAVE: 2, REPL_REPLICA: 2, REPL_ALL: 3 };
const [major = 0, minor = 0, patch = 0] = redisVersion.split(".").map(Number);
const constants = {
  ...replFlags,
  LOG_DEBUG: 0,
  LOG_VERBOSE: 1,
  LOG_NOTICE: 2,
  LOG_WARNING: 3,
  REDIS_VERSION_NUM: (major << 16) | (minor << 8) | patch,
};

function pushRedis(state: LuaState): void {
  const command = (raises: boolean) => (at: LuaState) => {
    const reply = dispatchCall(at, run.call);
    pushReply(at, reply, run);
    return raises && isError(reply) ? lua.lua_error(at) : 1;
  };
  const replyBuilder = (name: "ok" | "err") => (at: LuaState) => {
    if (lua.lua_gettop(at) !== 1 || lua.lua_type(at, 1) !== lua.LUA_TSTRING) {
      pushReply(at, errorReply("ERR wrong number or type of arguments"), run);
      return 1;
    }
    lua.lua_newtable(at);
    if (name === "ok") lua.lua_pushvalue(at, 1);
    else lua.lua_pushstring(at, bytesOf(withErrorCode(textOf(lauxlib.luaL_checklstring(at, 1)))));
    lua.lua_setfield(at, -2, utf8(name));
    return 1;
  };
  lua.lua_newtable(state);
  setFunctions(state, {
    call: command(true),
    pcall: command(false),
    acl_check_cmd: checkCommand,
    status_reply: replyBuilder("ok"),
    error_reply: replyBuilder("err"),
    log: (at) => {
      if (lua.lua_gettop(at) > 1) return 0;
      return failLua(at, "redis.log() requires two arguments or more.");
    },
    setresp: (at) => {
      const version = lua.lua_gettop(at) === 1 ? Math.trunc(lua.lua_tonumber(at, 1)) : 0;
      if (version !== 2 && version !== 3) return failLua(at, "RESP version must be 2 or 3.");
      run.version = version;
      return 0;
    },
    set_repl: (at) => {
      const names = "REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE";
      const isKnown = Object.values<number>(replFlags).includes(
        Math.trunc(lua.lua_tonumber(at, 1)),
      );
      return isKnown ? 0 : failLua(at, `Invalid replication flags. Use ${names}.`);
    },
    debug: () => 0,
    breakpoint: (at) => {
      lua.lua_pushboolean(at, false);
      return 1;
    },
    replicate_commands: (at) => {
      lua.lua_pushboolean(at, true);
      return 1;
    },
    sha1hex: (at) => {
      if (lua.lua_gettop(at) !== 1) return failLua(at, "wrong number of arguments");
      const hash = createHash("sha1").update(lua.lua_tostring(at, 1) ?? "");
      lua.lua_pushstring(at, utf8(hash.digest("hex")));
      return 1;
    },
  });
  for (const [name, value] of Object.entries(constants)) {
    lua.lua_pushnumber(state, value);
    lua.lua_setfield(state, -2, utf8(name));
  }
  lua.lua_pushstring(state, utf8(redisVersion));
  lua.lua_setfield(state, -2, utf8("REDIS_VERSION"));
}

/** As in Redis, the first of several words is the error's code. */
function withErrorCode(message: string): string {
  const text = message.replace(/^-|\0.*/gs, "");
  const space = text.indexOf(" ");
  const rest = text.slice(space + 1).replace(/^[\r\n]+|(?<![\r\n])[\r\n]+$/g, "");
  return `${space < 0 ? "ERR" : text.slice(0, space)} ${rest}`;
}

function checkCommand(state: LuaState): number {
  const reply = dispatchCall(state, run.permits);
  if (isError(reply)) {
    pushReply(state, reply, run);
    return lua.lua_error(state);
  }
  lua.lua_pushboolean(state, reply === 1);
  return 1;
}

/** Passes the arguments of a library call to `handler`, if they form a command. */
function dispatchCall(state: LuaState, handler: RunContext["call"]): Reply {
  const args = argumentsOf(state);
  if (args === undefined) {
    return errorReply("ERR Lua redis lib command arguments must be strings or integers");
  }
  if (args.length > 0) return handler(args);
  return errorReply("ERR Please specify at least one argument for this redis lib call");
}

/** The arguments of a call; undefined when one is neither text nor a number. */
function argumentsOf(state: LuaState): Uint8Array[] | undefined {
  const args: Uint8Array[] = [];
  for (let at = 1; at <= lua.lua_gettop(state); at++) {
    const type = lua.lua_type(state, at);
    if (type === lua.LUA_TNUMBER) args.push(bytesOf(argumentText(lua.lua_tonumber(state, at))));
    else if (type === lua.LUA_TSTRING) {
      const arg = lua.lua_tostring(state, at) ?? new Uint8Array(0);
      // Short arguments cost less than the call itself.
      if (arg.length > 1024) chargeString(arg.length);
      args.push(arg);
    } else return undefined;
  }
  return args;
}

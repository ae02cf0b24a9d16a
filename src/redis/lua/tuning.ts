// Replaces the interpreter's functions that call into V8's runtime for every table element or
// stack slot. Behaviour is unchanged. Hot path: bench:mix.

type State = { top: number; stack: unknown[] };
type Calls = { adjust_top(state: State, top: number): void };
type Tables = {
  luaH_new(state: State): object;
  luaH_setint(table: object, at: number, value: unknown): void;
};
type Api = {
  lua_topointer(state: State, index: number): object;
  lua_rawseti(state: State, index: number, at: number): void;
};

/** The removed keys of a table, for `next`. Each insertion clears them, and Map.clear is slow. */
class RemovedKeys {
  #entries: Map<unknown, unknown> | undefined;

  get(key: unknown): unknown {
    return this.#entries?.get(key);
  }

  set(key: unknown, entry: unknown): void {
    this.#entries ??= new Map();
    this.#entries.set(key, entry);
  }

  clear(): void {
    this.#entries = undefined;
  }
}

/** Must run before the interpreter's libraries are loaded, which keep the functions they find. */
export function tuneInterpreter(require: NodeJS.Require): void {
  const tables = require("fengari/src/ltable.js") as Tables;
  const { luaH_new: create } = tables;
  tables.luaH_new = (state) => {
    const table = create(state) as { dead_strong: unknown };
    table.dead_strong = new RemovedKeys();
    return table;
  };
  // The originals of these two use `delete` on an array.
  const calls = require("fengari/src/ldo.js") as Calls;
  const { adjust_top: fill } = calls;
  calls.adjust_top = (state, top) => {
    if (state.top < top) fill(state, top);
    while (state.top > top) state.stack[--state.top] = undefined;
  };
  const api = require("fengari/src/lapi.js") as Api;
  api.lua_rawseti = (state, index, at) => {
    tables.luaH_setint(api.lua_topointer(state, index), at, state.stack[state.top - 1]);
    state.stack[--state.top] = undefined;
  };
}

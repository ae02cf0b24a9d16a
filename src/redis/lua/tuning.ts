// Replaces the interpreter's slowest functions: those that shrink its stack with `delete`, which
// calls into V8's runtime, and its tables, which each allocate two Maps and are traversed in a
// different order than Lua's. Hot path: `npm run bench -- mix`.

type Value = {
  type: number;
  value: unknown;
  setfrom(other: Value): void;
  setnilvalue(): void;
  setfltvalue(value: number): void;
};
type Frame = {
  func: Value;
  funcOff: number;
  top: number;
  nresults: number;
  callstatus: number;
  previous: Frame;
  next: Frame | null;
};
type State = {
  top: number;
  stack: (Value | undefined)[];
  ci: Frame;
  l_G: { id_counter: number };
};
type Calls = {
  adjust_top(state: State, top: number): void;
  luaD_call(state: State, at: number, results: number): void;
  luaD_checkstack(state: State, slots: number): void;
  luaD_precall(state: State, at: number, results: number): boolean;
  luaD_poscall(state: State, frame: Frame, first: number, count: number): boolean;
};
type Tables = {
  readonly Table: { readonly prototype: object };
  luaH_new(state: State): object;
  luaH_setint(table: object, at: number, value: unknown): void;
  luaH_setfrom(state: State, table: object, key: unknown, value: unknown): void;
  luaH_getn(table: Table): number;
  luaH_next(state: State, table: Table, keyIndex: number): boolean;
  invalidateTMcache(table: object): void;
};
type Api = {
  lua_topointer(state: State, index: number): object;
  lua_rawseti(state: State, index: number, at: number): void;
  lua_rawset(state: State, index: number): void;
};
type Modules = {
  readonly Value: new (type: number, value: unknown) => Value;
  readonly nil: number;
  readonly nativeFunction: number;
  readonly pushFrame: (state: State) => Frame;
};

/** LUA_MULTRET: the caller accepts any number of results. */
const allResults = -1;
/** The stack slots that every native function may use. */
const nativeSlots = 20;

/** A table's entries: list elements in an array, and all other keys in a Map. */
class Entries {
  size = 0;
  /** The array part, which is the only storage for the keys from 1 to its length. */
  readonly list: unknown[] = [];
  others: Map<unknown, unknown> | undefined = undefined;

  get(key: unknown): unknown {
    return this.isArrayIndex(key) ? this.list[key - 1] : this.others?.get(key);
  }

  /** The interpreter sets only keys that are absent. */
  set(key: unknown, entry: unknown): void {
    this.size++;
    if (this.isArrayIndex(key)) this.list[key - 1] = entry;
    else if (key === this.list.length + 1) this.#append(entry);
    else {
      this.others ??= new Map();
      this.others.set(key, entry);
    }
  }

  /** The interpreter deletes only keys that are present. */
  delete(key: unknown): void {
    this.size--;
    if (this.isArrayIndex(key)) this.list[key - 1] = undefined;
    else this.others?.delete(key);
  }

  /** Table constructors set their last element first. */
  #append(entry: unknown): void {
    const { list, others } = this;
    list.push(entry);
    while (others?.has(list.length + 1)) others.delete(list.push(others.get(list.length + 1)));
  }

  isArrayIndex(key: unknown): key is number {
    return typeof key === "number" && (key | 0) === key && key > 0 && key <= this.list.length;
  }
}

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

/**
 * A replacement table with the fields that the interpreter expects of its own tables, and
 * `isSealed`.
 */
export class Table {
  readonly id: number;
  readonly strong = new Entries();
  readonly dead_strong = new RemovedKeys();
  dead_weak: unknown = undefined;
  f: unknown = undefined;
  l: unknown = undefined;
  metatable: unknown = null;
  flags = ~0;
  /** Whether the table is read-only, even for `rawset`. */
  isSealed = false;
  /** The number of list items in its constructor, including those that were nil. */
  initialLength = 0;

  constructor(id: number) {
    this.id = id;
  }

  /** Whether all entries are in the array part. */
  get isList(): boolean {
    return !this.strong.others?.size;
  }
}

/** Slots above the stack's top keep their values for reuse, up to here. */
let staleEnd = 0;

/** Releases the values above the stack's top, which may be large. Call this after each script. */
export function clearStaleSlots(state: object): void {
  const { stack, top } = state as State;
  for (let at = Math.min(staleEnd, stack.length) - 1; at >= top; at--) stack[at] = undefined;
  staleEnd = 0;
}

function lowerTop(state: State, top: number): void {
  if (state.top > staleEnd) staleEnd = state.top;
  state.top = top;
}

/** Must run before the interpreter's libraries are loaded, which capture these functions. */
export function tuneInterpreter(require: NodeJS.Require): void {
  const tables = require("fengari/src/ltable.js") as Tables;
  Object.setPrototypeOf(Table.prototype, tables.Table.prototype);
  tables.luaH_new = (state) => new Table(state.l_G.id_counter++);
  const types = require("fengari/src/defs.js").constant_types;
  tuneCalls(require("fengari/src/ldo.js"), {
    Value: require("fengari/src/lobject.js").TValue,
    nil: types.LUA_TNIL,
    nativeFunction: types.LUA_TLCF,
    pushFrame: require("fengari/src/lstate.js").luaE_extendCI,
  });
  traverseListsFirst(tables, types.LUA_TNIL);
  const { luaH_setint: setElement } = tables;
  useLua51Length(tables);
  const api = require("fengari/src/lapi.js") as Api;
  api.lua_rawseti = (state, index, at) => {
    setElement(api.lua_topointer(state, index), at, state.stack[state.top - 1]);
    lowerTop(state, state.top - 1);
  };
  api.lua_rawset = (state, index) => {
    const table = api.lua_topointer(state, index);
    tables.luaH_setfrom(state, table, state.stack[state.top - 2], state.stack[state.top - 1]);
    tables.invalidateTMcache(table);
    lowerTop(state, state.top - 2);
  };
}

/**
 * The length of a list with holes depends on the capacity of its array in Lua 5.1: that of its
 * constructor, or else a power of two. Scripts rely on this, as in `unpack({...})` with nil values.
 */
function useLua51Length(tables: Tables): void {
  const { luaH_setint: setElement } = tables;
  tables.luaH_setint = (table: Table, at, value) => {
    if (at > table.initialLength) table.initialLength = at;
    setElement(table, at, value);
  };
  tables.luaH_getn = ({ strong, initialLength }) => {
    const { length } = strong.list;
    const capacity = length > initialLength ? 2 ** (32 - Math.clz32(length - 1)) : initialLength;
    let present = 0;
    let absent = capacity;
    if (capacity === 0 || strong.get(capacity)) {
      present = capacity;
      for (absent++; absent < 2 ** 31 && strong.get(absent); absent *= 2) present = absent;
    }
    while (absent - present > 1) {
      const middle = Math.floor((present + absent) / 2);
      if (strong.get(middle)) present = middle;
      else absent = middle;
    }
    return present;
  };
}

/** Scripts rely on `pairs` returning a list by index. The interpreter uses insertion order. */
function traverseListsFirst(tables: Tables, nil: number): void {
  const { luaH_next: nextInserted } = tables;
  tables.luaH_next = (state, table, keyIndex) => {
    const key = state.stack[keyIndex] as Value;
    const { strong } = table;
    const from = key.type === nil ? 0 : strong.isArrayIndex(key.value) ? key.value : undefined;
    if (from !== undefined) {
      for (let at = from; at < strong.list.length; at++) {
        const entry = strong.list[at] as { readonly value: Value } | undefined;
        if (entry === undefined) continue;
        key.setfltvalue(at + 1);
        state.stack[keyIndex + 1]?.setfrom(entry.value);
        return true;
      }
      if (table.isList) return false;
      key.setnilvalue();
    }
    while (nextInserted(state, table, keyIndex)) if (!strong.isArrayIndex(key.value)) return true;
    return false;
  };
}

/** These versions ignore call and return hooks, which scripts cannot set. */
function tuneCalls(calls: Calls, { Value, nil, nativeFunction, pushFrame }: Modules): void {
  const { luaD_precall: beginCall, luaD_call: call, luaD_checkstack: reserve } = calls;

  // No closure refers to a slot above the top: closing an upvalue gives its slot a new object.
  const setTop = (state: State, top: number): void => {
    const { stack } = state;
    for (let at = state.top; at < top; at++) {
      const stale = stack[at];
      if (stale === undefined) stack[at] = new Value(nil, null);
      else stale.setnilvalue();
    }
    lowerTop(state, top);
  };

  const endCall = (state: State, frame: Frame, first: number, count: number): boolean => {
    const { stack } = state;
    const { funcOff: to, nresults, previous } = frame;
    const wanted = nresults === allResults ? count : nresults;
    const moved = Math.min(wanted, count);
    for (let i = 0; i < moved; i++) (stack[to + i] as Value).setfrom(stack[first + i] as Value);
    state.ci = previous;
    previous.next = null;
    lowerTop(state, to + moved);
    if (moved < wanted) setTop(state, to + wanted);
    return nresults !== allResults;
  };

  /** Returns false if the value in this slot is not a native function. */
  const callNative = (state: State, at: number, results: number): boolean => {
    const callee = state.stack[at] as Value;
    if (callee.type !== nativeFunction) return false;
    reserve(state, nativeSlots);
    const frame = pushFrame(state);
    frame.func = callee;
    frame.funcOff = at;
    frame.top = state.top + nativeSlots;
    frame.nresults = results;
    frame.callstatus = 0;
    const count = (callee.value as (state: State) => number)(state);
    endCall(state, frame, state.top - count, count);
    return true;
  };

  calls.adjust_top = setTop;
  calls.luaD_poscall = endCall;
  calls.luaD_precall = (state, at, results) =>
    callNative(state, at, results) || beginCall(state, at, results);
  calls.luaD_call = (state, at, results) => {
    if (!callNative(state, at, results)) call(state, at, results);
  };
}

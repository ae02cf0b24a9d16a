// The environment of scripts: the libraries that Redis offers, as in Lua 5.1. All scripts share it,
// since making it takes longer than most of them run. As in Redis, none can change it.

/**
 * Lua code that is given libraries by name, `setSealed(table, isSealed)` and `spendError()`. It
 * returns a function from `KEYS` and `ARGV` to the environment of the next script.
 */
export const prelude = `
local libraries, setSealed, spendError = ...
local function caught(isDone, ...)
  if not isDone then spendError() end
  return isDone, ...
end
local function counted(protected) return function(...) return caught(protected(...)) end end
local pcall, xpcall = counted(pcall), counted(xpcall)
local base = { assert = assert, error = error, ipairs = ipairs, next = next, pairs = pairs,
  pcall = pcall, rawequal = rawequal, rawget = rawget, rawset = rawset, rawlen = rawlen,
  select = select, getmetatable = getmetatable, setmetatable = setmetatable,
  tonumber = tonumber, tostring = tostring, type = type, xpcall = xpcall, unpack = table.unpack }
local floor, ceil, format, load, rep = math.floor, math.ceil, string.format, load, string.rep
local most = 16 * 1024 * 1024

string.rep = function(s, n, separator)
  if (#s + #(separator or "")) * n > most then error("resulting string too large", 2) end
  return rep(s, n, separator)
end
string.dump = nil
getmetatable("").__metatable = false

local function copy(from, to)
  for name, value in pairs(from) do to[name] = value end
  return to
end

local frozen = {
  __newindex = function() error("Attempt to modify a readonly table", 2) end,
  __metatable = false,
}

local function whole(name, ...)
  local values = { ... }
  local at = 0
  local text = name:gsub("%%([-+ #0]*)(%d*)(%.?%d*)(.)", function(flags, width, precision, kind)
    if kind == "%" then return end
    at = at + 1
    if kind ~= "d" and kind ~= "i" then return end
    local value = tonumber(values[at])
    if value == nil then return end
    values[at] = value < 0 and ceil(value) or floor(value)
    return "%" .. flags .. width .. ".0f"
  end)
  return format(text, table.unpack(values, 1, select("#", ...)))
end

local env = copy(libraries, base)
env.string = copy(string, { gfind = string.gmatch })
env.string.format = whole
env.table = copy(table, { getn = function(list) return #list end })
env.math = copy(math, { pow = function(x, y) return x ^ y end, mod = math.fmod })
env.math.floor = function(x) return floor(x) + 0.0 end
env.math.ceil = function(x) return ceil(x) + 0.0 end
env.loadstring = function(text, name) return load(text, name, "t", env) end
for _, library in pairs(env) do
  if type(library) == "table" then setSealed(setmetatable(library, frozen), true) end
end
env._G = env
setmetatable(env, {
  __metatable = false,
  __index = function(_, name)
    error("Script attempted to access nonexistent global variable '" .. tostring(name) .. "'", 2)
  end,
  __newindex = frozen.__newindex,
})

return function(keys, arguments)
  -- Each script begins with the same random numbers, whatever others asked for.
  math.randomseed(0)
  setSealed(env, false)
  rawset(env, "KEYS", keys)
  rawset(env, "ARGV", arguments)
  setSealed(env, true)
  return env
end
`;

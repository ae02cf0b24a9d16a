// The Lua 5.1 sandbox that scripts run in, with the libraries that Redis provides. All scripts
// share it, since creating it takes longer than most of them run. As in Redis, it is read-only.

/**
 * Lua code that receives libraries by name, `setSealed(table, isSealed)` and `spendError()`. It
 * returns a function that takes `KEYS` and `ARGV` and returns the next script's environment.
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
  tostring = tostring, type = type, xpcall = xpcall, unpack = table.unpack,
  _VERSION = "Lua 5.1", collectgarbage = function() return 0 end }
local load, rep = load, string.rep
local most = 16 * 1024 * 1024

string.rep = function(s, n, separator)
  local each = #tostring(s) + #(separator or "")
  if each == 0 then return "" end
  if each * n > most then error("resulting string too large", 2) end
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

local function numberInBase(text, base)
  if base == nil or base == 10 then return tonumber(text) end
  if base < 2 or base > 36 then error("bad argument #2 to 'tonumber' (base out of range)", 2) end
  local sign, digits = string.match(text, "^%s*([+-]?)(%w+)%s*$")
  if digits == nil then return nil end
  if base == 16 then digits = string.match(digits, "^0[xX](.+)") or digits end
  local value = 0
  for at = 1, #digits do
    local digit = tonumber(string.sub(digits, at, at), 36)
    if digit >= base then return nil end
    value = value * base + digit
  end
  return sign == "-" and -value or value
end

local function visitor(entries)
  return function(list, visit)
    for key, value in entries(list) do
      local result = visit(key, value)
      if result ~= nil then return result end
    end
  end
end

-- In Lua 5.1, ipairs ignores __index.
local function nextRaw(list, at)
  local value = rawget(list, at + 1)
  if value ~= nil then return at + 1, value end
end

local function maxn(list)
  local last = 0
  for key in pairs(list) do
    if type(key) == "number" and key > last then last = key end
  end
  return last
end

local env = copy(libraries, base)
env.string = copy(string, { gfind = string.gmatch })
env.ipairs = function(list)
  if getmetatable(list) == nil then return ipairs(list) end
  return nextRaw, list, 0
end
env.tonumber = numberInBase
env.table = copy(table, { getn = function(list) return #list end, maxn = maxn,
  foreach = visitor(pairs), foreachi = visitor(ipairs) })
env.math = copy(math, {})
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
  setSealed(env, false)
  rawset(env, "KEYS", keys)
  rawset(env, "ARGV", arguments)
  setSealed(env, true)
  return env
end
`;

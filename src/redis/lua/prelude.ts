// The Lua 5.1 sandbox that scripts run in, with the libraries that Redis provides. All scripts
// share it, since creating it takes longer than most of them run. As in Redis, it is read-only.

/**
 * Lua code that receives libraries by name, `setSealed(table, isSealed)`, `spendError()` and
 * `toInteger(number)`. It returns a function that takes `KEYS` and `ARGV` and returns the next
 * script's environment.
 */
export const prelude = `
local libraries, setSealed, spendError, toInteger = ...
local function caught(isDone, ...)
  if not isDone then spendError() end
  return isDone, ...
end

-- As in Redis, pcall returns an error table as its text. Scripts may also read
-- fields such as e.err, so the text keeps them until the script ends.
local stringMeta, errorTables = getmetatable(""), nil
local function errorField(text, name)
  local raised = errorTables[text]
  if raised and raised[name] ~= nil then return raised[name] end
  return string[name]
end
local function caughtAsText(isDone, ...)
  if isDone then return true, ... end
  spendError()
  local raised = ...
  local text = type(raised) == "table" and rawget(raised, "err")
  if type(text) == "string" then
    errorTables = errorTables or {}
    errorTables[text], stringMeta.__index = raised, errorField
  elseif type(raised) ~= "table" then return false, raised
  elseif type(text) ~= "number" then return false, raised, text end
  return false, text
end

local function noHandler() return "error in error handling" end
local pcall = function(run, ...) return caughtAsText(pcall(run, ...)) end
local xpcall = function(run, handler, ...)
  return caught(xpcall(run, type(handler) == "function" and handler or noHandler, ...))
end
local base = { assert = assert, error = error, ipairs = ipairs, next = next, pairs = pairs,
  pcall = pcall, rawequal = rawequal, rawget = rawget, rawset = rawset, rawlen = rawlen,
  select = select, getmetatable = getmetatable, setmetatable = setmetatable,
  tostring = tostring, type = type, xpcall = xpcall, unpack = unpack,
  _VERSION = "Lua 5.1", collectgarbage = function() return 0 end }
local load, rep = load, string.rep
local most = 16 * 1024 * 1024

string.rep = function(s, n)
  local each = #tostring(s)
  if each == 0 then return "" end
  if each * toInteger(n) > most then error("resulting string too large", 2) end
  return rep(s, n)
end
string.dump = nil
stringMeta.__metatable = false

local function copy(from, to)
  for name, value in pairs(from) do to[name] = value end
  return to
end

local frozen = {
  __newindex = function() error("Attempt to modify a readonly table", 2) end,
  __metatable = false,
}

local function numberInBase(text, base)
  if base ~= nil then base = toInteger(base) end
  if base == nil or base == 10 then return tonumber(text) end
  if base < 2 or base > 36 then error("bad argument #2 to 'tonumber' (base out of range)", 2) end
  local sign, digits = string.match(text, "^%s*([+-]?)(%w+)%s*%f[%z]")
  if digits == nil then return nil end
  if base == 16 then digits = string.match(digits, "^0[xX](.+)") or digits end
  local value = 0
  for at = 1, #digits do
    local digit = tonumber(string.sub(digits, at, at), 36)
    if digit >= base then return nil end
    value = value * base + digit
  end
  -- C reads an unsigned 64-bit integer.
  if value >= 2 ^ 64 then return 2 ^ 64 end
  return sign == "-" and value > 0 and 2 ^ 64 - value or value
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

local function everyIndex(list)
  if type(list) ~= "table" then return ipairs(list) end
  local length = #list
  return function(_, at)
    if at < length then return at + 1, rawget(list, at + 1) end
  end, list, 0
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
env.pairs = function(list)
  if type(list) ~= "table" then return pairs(list) end
  return next, list, nil
end
env.tonumber = numberInBase
env.table = copy(table, { getn = function(list) return #list end, maxn = maxn,
  foreach = visitor(pairs), foreachi = visitor(everyIndex) })
env.gcinfo = env.collectgarbage
env.math = copy(math, {})
env.loadstring = function(text, name) return load(text, name, "t", env) end
env.load = env.loadstring
for _, library in pairs(env) do
  if type(library) == "table" then setSealed(setmetatable(library, frozen), true) end
end
env._G = env
env.server = env.redis
setmetatable(env, {
  __metatable = false,
  __index = function(_, name)
    error("Script attempted to access nonexistent global variable '" .. tostring(name) .. "'", 2)
  end,
  __newindex = frozen.__newindex,
})

return function(keys, arguments)
  if errorTables then errorTables, stringMeta.__index = nil, string end
  setSealed(env, false)
  rawset(env, "KEYS", keys)
  rawset(env, "ARGV", arguments)
  setSealed(env, true)
  return env
end
`;

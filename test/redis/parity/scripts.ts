// Redis parity cases for scripts. See requests.ts.

export const scriptCases: Readonly<Record<string, string>> = {
  "scripts without declared keys": `
    EVAL "redis.call('set','k','1'); redis.call('incr','k'); return redis.call('get','k')" 0
    EVAL "return redis.call('mget','{k}1','k')" 0
    EVAL "redis.call('ping'); return redis.call('exists','another')" 0
    EVAL_RO "return redis.call('get','k')" 0
    EVAL_RO "return redis.call('del','k')" 0
    GET k`,
  "Lua libraries": `
    EVAL "return cmsgpack.pack({1,2,'a'})" 0
    EVAL "return cmsgpack.pack(0.1, -1099511627776, 300, -1, -200, true, false, nil)" 0
    EVAL "return cmsgpack.pack({a=1}, {}, string.rep('x', 40))" 0
    EVAL "return cmsgpack.unpack(cmsgpack.pack({1,2,{'a',-70000,4294967296}}))" 0
    EVAL "return cmsgpack.unpack(cmsgpack.pack({a={b='c'}})).a.b" 0
    EVAL "return {cmsgpack.unpack(cmsgpack.pack(1,2,3))}" 0
    EVAL "return {cmsgpack.unpack_one(cmsgpack.pack(1,2,3))}" 0
    EVAL "return {cmsgpack.unpack_limit(cmsgpack.pack(1,2,3), 1, 1)}" 0
    EVAL "return cmsgpack.unpack('x')" 0
    EVAL "return struct.pack('>I2<i4bHl', 258, -2, -1, 65535, -3)" 0
    EVAL "return struct.pack('!4bi', 1, 2)" 0
    EVAL "return struct.pack('sc3c0fd', 'ab', 'xyzw', 'q', 1.5, -2.25)" 0
    EVAL "return {struct.unpack('>I2<i4bHl', struct.pack('>I2<i4bHl', 258, -2, -1, 65535, -3))}" 0
    EVAL "return {struct.unpack('Bc0s', struct.pack('Bc0s', 3, 'abc', 'de'))}" 0
    EVAL "return {struct.unpack('bxb', struct.pack('bxb', 1, 2), 1)}" 0
    EVAL "return {struct.size('!8bd'), struct.size('>I3h')}" 0
    EVAL "return {bit.bor(1,2,4), bit.band(6,3), bit.bxor(1,3), bit.bnot(0), bit.tobit(2^32-1)}" 0
    EVAL "return {bit.lshift(1,31), bit.rshift(-1,28), bit.arshift(-16,2)}" 0
    EVAL "return {bit.rol(1,33), bit.ror(1,1)}" 0
    EVAL "return {bit.tohex(255), bit.tohex(255,4), bit.tohex(255,-4), bit.bswap(1)}" 0
    EVAL "return {tostring(1e15), tostring(123456789012), tostring(0.1)}" 0
    EVAL "return {tostring(1e-5), tostring(-1.5e300)}" 0
    EVAL "return {1e15 .. '', 2^53 .. '', 10/4 .. '', 100 .. ''}" 0`,
  "Lua numbers": `
    EVAL "return {0x100000000, 0xFFFFFFFF, -0x80000000, 2 * 0x100000000 + 5 % 0x100000000}" 0
    EVAL "return {tonumber('0x100000000'), '0x1FFFFFFFF' + 0, tonumber('ffffffffffff', 16)}" 0
    EVAL "return {tonumber('0xff', 16), tonumber(11, 2), tonumber('zz', 36), tonumber('12', 2)}" 0
    EVAL "return {tonumber('inf') == math.huge, tonumber('-inf') < 0, tonumber('info')}" 0
    EVAL "local s = string.rep('a', 70000) return {#s * #s, s:len() * s:len()}" 0
    EVAL "for k in pairs({[70000]=1}) do return k * k end" 0
    EVAL "local n = 3 for i in ipairs({1,2,3}) do n = n * n * n * i end return n" 0
    EVAL "local s = 'abcdef' return {s:sub(1, 5/2), s:sub(1.9), s:sub(-1e10, 1e10), s:rep(1.5)}" 0
    EVAL "return {select(1.5, 'a'), table.concat({1,2,3}, ',', 1, 2.5), unpack({1,2,3}, 2.5)}" 0
    EVAL "return {math.max(ARGV[1], 9), math.min(ARGV[1], ARGV[2]), math.floor('3.7')}" 0 10 9
    EVAL "return {math.log10(1000), math.ldexp(1, 4), math.fmod(-7, 2), math.frexp(8)}" 0
    EVAL "return {table.maxn({[5]=1}), table.foreachi({7}, function(_, v) return v end)}" 0
    EVAL "redis.call('set', 'n', 1/0) return redis.call('get', 'n')" 1 n
    EVAL "return string.format('%x %08X %o %u %#x', 2^32, 3735928559, 2^33, 2^33, 255.7)" 0
    EVAL "return string.format('%d %05d %.3d %+d %-4d|%c', 2^53, -42.7, 4, 1, -0.5, 65.2)" 0
    EVAL "return string.format('%.17g %g %g %g %g %G', 0.1, 1e20, 1e5, 1.234e-5, 0, 1e-10)" 0
    EVAL "return string.format('%e %.0e %.2e %f %5.1f', 12345.678, 9.6, 0, 1/0, -0.04)" 0
    EVAL "return string.format('%.0f %.0f %.2f %.0f %g', 2.5, 3.5, 2.675, 1e21, 5e-324)" 0
    EVAL "return string.format('%5s|%-5s|%.2s|%q|%%', 1, 2.5, 'abc', 'a\\\\nb')" 0`,
  "Lua patterns": `
    EVAL "return {string.find('hello world', 'o w')}" 0
    EVAL "return {string.find('hello', 'l+')}" 0
    EVAL "return {string.find('a.b', '.', 2, true)}" 0
    EVAL "return {string.find('key:42:x', '(%a+):(%d+)')}" 0
    EVAL "return {string.match('key:42:x', ':(%d+):'), string.match('  trim  ', '^%s*(.-)%s*$')}" 0
    EVAL "return {string.match('2026-12-23', '(%d+)-(%d+)-(%d+)')}" 0
    EVAL "return {string.gsub('hello world', 'o', '0')}" 0
    EVAL "return {string.gsub('abc', '%w', '%0%0')}" 0
    EVAL "return {string.gsub('abc', '', '-')}" 0
    EVAL "return {string.gsub('hello world', '(%w+) (%w+)', '%2 %1')}" 0
    EVAL "return {string.gsub('$name is $age', '%$(%w+)', {name='Ada', age=36})}" 0
    EVAL "return string.gsub('abc', '%w', function(c) return c ~= 'b' and c .. '.' end, 2)" 0
    EVAL "for k, v in string.gmatch('a=1, b=2', '(%w+)=(%w+)') do return k .. v end" 0
    EVAL "local r = {} for w in ('one two'):gmatch('%a+') do r[#r + 1] = w end return r" 0
    EVAL "return {string.find('THE (quick) fox', '%((%a+)%)'), string.find('f(a(b)c)d', '%b()')}" 0
    EVAL "return {string.find('THE (quick) fox', '%f[%a]%a+', 5)}" 0
    EVAL "return {string.match('aa bb', '(%a)%1')}" 0
    EVAL "return {string.match('x', '()')}" 0
    EVAL "return {string.match('[]]', '[]]+')}" 0
    EVAL "return {string.match('a-z', '[a%-]+')}" 0
    EVAL "return {string.match('abc', '[^b]')}" 0
    EVAL "return {string.find('', '')}" 0
    EVAL "return {string.find('abc', '', 10)}" 0
    EVAL "return {string.find('abc', 'b', -2)}" 0
    EVAL "return {string.match('ab12', '%a-%d')}" 0
    EVAL "return {string.match('aXb', '%u')}" 0
    EVAL "return {string.match('a b', '%S+$')}" 0
    EVAL "return {string.gsub('a,b,,c', ',*', ';')}" 0
    EVAL "return string.find('a', '[a')" 0
    EVAL "return string.find('a', '%')" 0
    EVAL "return string.find('a', '(a')" 0
    EVAL "return string.gsub('a', 'a', '%2')" 0
    EVAL "return string.rep('ab', 3):upper():reverse():len()" 0`,
  "JSON in scripts": `
    EVAL "return cjson.encode({1, 2, 'a', true, cjson.null})" 0
    EVAL "return cjson.encode({a={}})" 0
    EVAL "return cjson.encode({[1]='a', [3]='c'})" 0
    EVAL "return cjson.encode({[1]='a', [100]='c'})" 0
    EVAL "return cjson.encode({[1]='a', x='y'}):len()" 0
    EVAL "return tostring(cjson.decode('{\\"a\\":null}').a == cjson.null)" 0
    EVAL "local l = cjson.decode('[1,null,3]') return #l .. cjson.encode(l)" 0
    EVAL "return cjson.encode({0.1, 1e20, 2^53, 1/3, -0.5, 100})" 0
    EVAL "return cjson.encode('a/b\\t' .. string.char(1, 127, 200))" 0
    EVAL "return cjson.decode('[\\"\\\\\\\\u00e9\\\\\\\\ud83d\\\\\\\\ude00\\\\\\\\n\\"]')[1]" 0
    EVAL "return cjson.encode(1/0)" 0
    EVAL "return cjson.encode({f=function() end})" 0
    EVAL "return cjson.encode({[true]=1})" 0
    EVAL "return cjson.encode(cjson.decode('{}'))" 0
    EVAL "return cjson.encode(cjson.decode('[]'))" 0
    EVAL "return tostring(cjson.decode('[true,false]')[2])" 0`,
  "isolation between scripts": `
    EVAL "return _G" 0
    EVAL "return setmetatable({1}, {__index=function(_, name) error('no field ' .. name) end})" 0
    EVAL "return 1" 0
    EVAL "math.randomseed(5) return 1" 0
    EVAL "string.x = 1 return 2" 0
    EVAL "return type(string.x)" 0
    EVAL "table.insert(table, 1) return 3" 0
    EVAL "return #table" 0`,
  "script return values": `
    EVAL "return {double=3.5}" 0
    EVAL "return {map={a=1}}" 0
    EVAL "return {set={a=true}}" 0
    EVAL "return {big_number='123'}" 0
    EVAL "return {verbatim_string={format='txt',string='abc'}}" 0
    HSET h f v
    ZADD z 1.5 a
    EVAL "return redis.call('hgetall','h')" 1 h
    EVAL "redis.setresp(3); return redis.call('hgetall','h')" 1 h
    EVAL "redis.setresp(3); return redis.call('hgetall','h').map.f" 1 h
    EVAL "redis.setresp(3); return redis.call('zscore','z','a')" 1 z
    EVAL "redis.setresp(3); return tostring(redis.call('get','none'))" 1 none
    EVAL "redis.setresp(3); return {true, false}" 0
    EVAL "redis.setresp(5)" 0`,
  "script shebang lines": `
    EVAL "#!lua\\nreturn 1" 0
    EVAL "#!lua flags=no-writes\\nreturn redis.call('set','x',1)" 1 x
    EVAL "#!lua flags=no-writes,allow-stale\\nreturn redis.call('get','x')" 1 x
    EVAL "#!lua flags=bogus\\nreturn 1" 0
    EVAL "#!lua name=x\\nreturn 1" 0
    EVAL "#!js\\nreturn 1" 0
    EVAL "#!lua" 0
    EVAL "a = 10" 0
    EVAL "return redis.sha1hex()" 0
    EVAL "return {redis.acl_check_cmd('set', 'k', 1), redis.acl_check_cmd('time')}" 0
    EVAL "return redis.acl_check_cmd('nonesuch')" 0
    EVAL "return redis.error_reply()" 0
    EVAL "return redis.REPL_ALL" 0
    EVAL "redis.set_repl(12345)" 0
    EVAL "redis.log(redis.LOG_NOTICE)" 0`,
};

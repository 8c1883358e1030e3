#include <doctest/doctest.h>

#include "scripting.hpp"

namespace starling::lua_tests {

using namespace redis;

TEST_CASE("Lua values become replies") {
  Scripting run;
  CHECK(run("return {KEYS[1], ARGV[2] + 0.9, true, false, nil, 5}") == "*4\r\n$3\r\nkey\r\n:2\r\n:1\r\n$-1\r\n");
  CHECK(run("return {{map = {7}}, {set = {7}}, {double = 0.5}}") ==
        "*3\r\n*2\r\n:1\r\n:7\r\n*1\r\n:1\r\n$3\r\n0.5\r\n");
  CHECK(run("return server.status_reply('a\\r\\nb')") == "+a  b\r\n");
  CHECK(run("return redis.error_reply('word')") == "-ERR word\r\n");
  CHECK(run("redis.setresp(3) return false") == ":0\r\n");
  run.version = resp::Version::resp3;
  CHECK(run("return {true, false}") == "*2\r\n:1\r\n_\r\n");
}

TEST_CASE("every type of reply passes through a script") {
  for (const Bytes reply :
       {"+OK\r\n", "-MY fault\r\n", ":-5\r\n", "$2\r\n\r\n\r\n", "_\r\n", "#f\r\n", ",-inf\r\n", "(123\r\n",
        "=5\r\ntxt:a\r\n", "*2\r\n*0\r\n#t\r\n", "%1\r\n:4\r\n,1.5\r\n", "~1\r\n$1\r\na\r\n"}) {
    Scripting run{.version = resp::Version::resp3, .command_reply = reply};
    CHECK(run("redis.setresp(3) return redis.pcall('set', 0.1, 2^53)") == reply);
    CHECK(run.commands == std::vector<Words>{{"set", "0.10000000000000001", "9007199254740992"}});
  }
  CHECK(Scripting{.command_reply = "$-1\r\n"}("return redis.call('get') == false") == ":1\r\n");
}

TEST_CASE("an uncaught error names the script and the line") {
  Scripting run{.command_reply = "-MY fault\r\n"};
  const Bytes source = "#!lua\nredis.call('get')";
  CHECK(run(source) == "-MY fault script: " + script_name(source) + ", on @user_script:2.\r\n");
  CHECK(run("return select(2, pcall(redis.call, 'get'))") == resp::bulk("MY fault"));
  CHECK(run("error('x')").starts_with("-ERR user_script:1: x script: "));
  CHECK(run("error({})").starts_with("-ERR unknown error script: "));
}

TEST_CASE("a shebang decides whether a script may write") {
  Scripting run;
  CHECK(run("#!lua flags=allow-oom\nreturn redis.call('set')") == resp::ok);
  CHECK(run.command_may_write);
  run("#!lua flags=allow-stale,no-writes\nredis.call('set')");
  CHECK(!run.command_may_write);
  CHECK(Scripting{.may_write = false}("#!lua\n").contains("with write flag"));
}

TEST_CASE("checking a script compiles it without running it") {
  CHECK(check_script("while true do end"));
  CHECK(check_script(Bytes(script_bytes_max, ' ')));
  CHECK(!check_script(Bytes(script_bytes_max + 1, ' ')));
  for (const char* source : {"return +", "#!lua", "#!js\n", "#!lua a=b\n", "#!lua flags=x\n"})
    CHECK(!check_script(source));
  CHECK(Scripting()("\x1bLuaQ").contains("unexpected symbol near 'char(27)'"));
}

TEST_CASE("the libraries give Redis's results") {
  const std::pair<Bytes, Bytes> cases[] = {
      {"redis.sha1hex('')", "da39a3ee5e6b4b0d3255bfef95601890afd80709"},
      {"('a.b'):find('.', 1, true)", "2|2"},
      {"('k = 12'):find('^(%a+)%s*=()[^%d]?(.-)$')", "1|6|k|4|12"},
      {"('x(a(b))x'):match('%f[%w](.)(%b())%1')", "x|(a(b))"},
      {"('abc'):gsub('b*', '<%0>')", "<>a<b><>c<>|4"},
      {"('abc'):gsub('[a-b]', {a = 1})", "1bc|2"},
      {"('abc'):gsub('.', string.upper, 2)", "ABc|2"},
      {"(' ab c'):gmatch('%S+')(), ('ab'):rep(3), (''):rep(2^31)", "ab|ababab|"},
      {"cjson.encode({1, nil, {a = '/\\0\\255'}, {}, 1e15})", "[1,null,{\"a\":\"\\/\\u0000\xff\"},{},1e+15]"},
      {R"(unpack(cjson.decode('["\\ud83d\\ude00\255", -1e2]')))", "\xf0\x9f\x98\x80\xff|-100"},
      {"cmsgpack.pack({1, -200}, {a = true})", "\x92\x01\xd1\xff\x38\x81\xa1\x61\xc3"},
      {"cmsgpack.unpack_limit(cmsgpack.pack(1.5, 0.1, 'x'), 2)", "14|1.5|0.1"},
      {"struct.unpack('>!4bc0hds', struct.pack('>!4bc0hds', 2, 'ab', -3, 0.5, 'z'))", "ab|-3|0.5|z|19"},
      {"bit.tohex(bit.bor(0xff00, 255), -2^31)", "0000FFFF"},
      {"coroutine.wrap(function(a) coroutine.yield(a, 2) end)(1)", "1|2"},
      {"type(rawget(_G, 'redis')), type(next(math))", "table|string"},
  };
  for (const auto& [values, text] : cases)
    CHECK(Scripting()("return table.concat({" + values + "}, '|')") == resp::bulk(text));
}

TEST_CASE("bad input is an error of the script") {
  const std::pair<Bytes, Bytes> cases[] = {
      {"redis.call('get', {})", "must be strings or integers"},
      {"string.find('a', '[a%')", "malformed pattern"},
      {"cjson.decode('[1,]')", "Expected value but found T_ARR_END at character 4"},
      {"cjson.decode(('['):rep(1e5))", "too many nested"},
      {"cjson.encode({[99] = 1})", "excessively sparse"},
      {R"(cmsgpack.unpack('\221\255\255\255\255'))", "Missing bytes"},
      {"struct.unpack('bc0', '\\255')", "too short"},
      {"struct.pack('I2147483648', 1)", "overflow"},
      {"bit.bnot({})", "number expected"},
      {"unpack({}, 0, 2^31 - 1)", "too many results"},
      {"collectgarbage('setpause', 0)", "cannot tune"},
      {"local function f() string.gsub('a', '.', f) end f()", "stack overflow"},
      {"local function f() coroutine.wrap(f)() end f()", "stack overflow"},
  };
  for (const auto& [source, fault] : cases) {
    const Bytes reply = Scripting()(source);
    CHECK_MESSAGE((reply.starts_with("-ERR") && reply.contains(fault)), reply);
  }
}

}  // namespace starling::lua_tests

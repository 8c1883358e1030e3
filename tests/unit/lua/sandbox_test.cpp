#include <doctest/doctest.h>

#include <thread>

#include "scripting.hpp"

namespace starling::lua_tests {

using namespace redis;

TEST_CASE("scripts have no loaders and no access to the system") {
  for (const Bytes name :
       {"os", "io", "debug", "package", "require", "load", "loadstring", "loadfile", "dofile", "newproxy", "print"})
    CHECK(Scripting()("return " + name).contains("nonexistent global variable '" + name));
  CHECK(Scripting()("return string.dump == nil") == ":1\r\n");
}

TEST_CASE("a loader that Redis has is refused as unsupported, which pcall does not hide") {
  for (const Bytes name : {"load", "loadstring"})
    CHECK(Scripting()("pcall(function() return " + name + " end) return 1").contains("changed nothing"));
  CHECK(Scripting()("pcall(function() return os end) return 1") == ":1\r\n");
}

TEST_CASE("globals and libraries are read-only") {
  for (const Bytes source : {"x = 1", "redis = 1", "redis.call = 1", "rawset(_G, 'x', 1)", "setmetatable(_G, {})",
                             "getmetatable(_G).__index = {}", "getmetatable('').__index.rep = 1", "getfenv(type).x = 1",
                             "table.insert(math, 1)"})
    CHECK_MESSAGE(Scripting()(source).contains("Attempt to modify a readonly table"), source);
}

TEST_CASE("a run is the same after other scripts and on another thread") {
  const auto observe = [](std::uint64_t seed) {
    Scripting run{.seed = seed};
    const Bytes reply = run(R"(
      local t, seen = {}, {cjson.encode(math.random()), KEYS[1], false}
      for i = 1, 500 do t[{}] = i end
      for key, i in pairs(t) do seen[#seen + 1] = tostring(key) .. i end
      return {seen, collectgarbage('count')})");
    CHECK(reply.starts_with("*2\r\n*503"));
    return std::pair(reply, run.steps_left);
  };
  const auto first = observe(1);
  CHECK(Scripting{.allowance = 100'000}(R"(
    cjson.encode_number_precision(1) math.randomseed(3) redis.setresp(3) collectgarbage('stop') KEYS[1] = 1
    setfenv(0, {}) coroutine.wrap(function() while true do local t = {} end end)())")
            .starts_with("failed"));
  CHECK(observe(1) == first);
  std::thread([&] { CHECK(observe(1) == first); }).join();
  CHECK(observe(2) != first);
}

TEST_CASE("a script cannot catch a limit or a failed command") {
  for (const Bytes fault : {"while true do end", "string.rep('a', 1e9)", "redis.pcall('fails')"}) {
    for (const Bytes guard :
         {"pcall(f)", "xpcall(f, after)", "xpcall(error, f)", "coroutine.resume(coroutine.create(f))",
          "pcall(coroutine.wrap(function() pcall(f) after() end))", "pcall(table.sort, {1, 2}, f)"}) {
      Scripting run{.allowance = 20'000, .command_reply = fail(ErrorCode::invalid, "refused")};
      const Bytes source =
          "local function f() " + fault + " end local function after() redis.call('after') end " + guard + " after()";
      CHECK_MESSAGE(run(source).starts_with("failed"), source);
      for (const Words& command : run.commands) CHECK(command[0] == "fails");
    }
  }
}

TEST_CASE("work in libraries and commands counts as steps") {
  Scripting run{.allowance = 100'000, .command_steps = 5000};
  const Bytes setup =
      "local s, t, tree = ('a'):rep(2e4), {}, {} for i = 1, 2000 do t[i] = i end "
      "for i = 1, 60 do tree = {tree, tree, tree} end for i = 1, 100 do ";
  REQUIRE(run(setup + "end") == "$-1\r\n");
  for (const Bytes work : {"s:find('a*a*a*b')",   "s:find('b', 1, true)",
                           "s:gsub('', '')",      "s:match('%bab')",
                           "s:upper()",           "s:rep(2)",
                           "s:byte(1, 5000)",     "tonumber(s)",
                           "redis.sha1hex(s)",    "redis.call('get')",
                           "table.sort(t)",       "table.foreach(t, math.randomseed)",
                           "table.concat(t)",     "table.maxn(t)",
                           "table.remove(t, 1)",  "table.insert({}, -2^31, 1)",
                           "unpack(t)",           "collectgarbage()",
                           "cjson.encode(tree)",  "cmsgpack.pack(tree)",
                           "struct.pack('s', s)", "return tree"}) {
    CHECK_MESSAGE(run(setup + work + " end").contains("limit of 100000 steps"), work);
    CHECK(run.steps_left < 0);
  }
}

TEST_CASE("memory, sizes and nesting are limited") {
  Scripting run;
  CHECK(run("local s, t = ('a'):rep(2^20), {} for i = 1, 99 do t[i] = s .. i end").contains("64 MiB of memory"));
  for (const Bytes use : {"s .. s", "{s, s}", "redis.call(s, s)", "cjson.encode({s, s})"})
    CHECK_MESSAGE(run("local s = ('a'):rep(5e6) return " + use).contains("8 MiB"), use);
  for (const Bytes source :
       {"local t = {} t[1] = t return t", "string.find('', ('a?'):rep(1e5))", "cmsgpack.unpack(('\\145'):rep(1e5))",
        "cjson.decode_max_depth(1e9) cjson.decode(('['):rep(1e5))",
        "local t = {} t[1] = t cjson.encode_max_depth(1e9) cjson.encode(t)"})
    CHECK_MESSAGE(run(source).contains("1000 levels"), source);
}

TEST_CASE("keys that would all collide in a table's next size are refused before it grows") {
  const Bytes fill =
      " local t = {} for i = 1, 16385 do t[struct.unpack('d', struct.pack('II', i * gap, 2^30))] = 1 end";
  CHECK(Scripting()("local gap = 32767" + fill).contains("steps"));
  CHECK(Scripting()("local gap = 32768" + fill) == "$-1\r\n");
}

TEST_CASE("the clock stops work that steps do not show") {
  const Bytes comparisons = "local s = ('a'):rep(1e6) for i = 1, 1000 do local less = s < s end";
  Bytes jumps = "local a return a";
  for (int i = 0; i < 4000; ++i) jumps += " or a";
  set_script_clock([] {
    static Duration now;
    return now += 1ms;
  });
  Scripting run;
  CHECK(run("return 1") == ":1\r\n");
  CHECK(run(comparisons).contains("steps"));
  CHECK(run.steps_left < 0);
  CHECK(!check_script(jumps));
  set_script_clock(nullptr);
}

TEST_CASE("ordinary work on large values is within the limits") {
  Scripting run;
  CHECK(run("local t = {} for i = 1, 1e4 do t[i] = {id = i, name = ('x'):rep(80)} end return "
            "#cjson.decode(cjson.encode(t))") == ":10000\r\n");
  CHECK(run("local s = '' for i = 1, 5000 do s = s .. '0123456789' end return #s") == ":50000\r\n");
  CHECK(run("return select(2, ('some words '):rep(5e4):gsub('%S+', ''))") == ":100000\r\n");
  CHECK(run("local t = {} for i = 1, 1e5 do t[1.8e12 + i * 1000] = i end return 1") == ":1\r\n");
}

TEST_CASE("pcall passes on more than 10,000 results") {
  CHECK(Scripting()(R"(
    local function grow(n, ...) if n == 0 then return ... end return grow(n - 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, ...) end
    return select('#', pcall(grow, 400, unpack({}, 1, 7000))))") == ":11001\r\n");
}

}  // namespace starling::lua_tests

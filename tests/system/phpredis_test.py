"""phpredis raises an exception for what the Redis port cannot do."""

import subprocess

import harness
from redis_harness import RedisTest

REFUSAL = "^(UNSUPPORTED|CROSSSLOT) "


class Php(RedisTest):
    def outcomes(self, *calls):
        """Returns each call's result, or the message of its exception."""
        connect = f"$r = new Redis(); $r->connect('127.0.0.1', {self.lone_node().redis});"
        programs = (f"{connect} try {{ var_dump($r->{call}); }} catch (RedisException $e) {{ echo $e->getMessage(); }}"
                    for call in calls)
        return [subprocess.check_output(["php", "-r", program], text=True, timeout=harness.PATIENCE)
                for program in programs]

    def test_a_refusal_raises(self):
        for outcome in self.outcomes("publish('c', 'm')", "xAdd('s', '*', ['a' => 1])", "rpoplpush('a', 'b')"):
            self.assertRegex(outcome, REFUSAL)

    def test_a_refusal_in_place_of_an_array_raises_or_is_the_last_error(self):
        """There phpredis raises only an error inside an array, which other libraries would return as data."""
        calls = (f"{call} === false ? throw new RedisException($r->getLastError()) : 'data'"
                 for call in ("blPop(['list'], 1)", "xRead(['s' => 0])"))
        for outcome in self.outcomes(*calls):
            self.assertRegex(outcome, REFUSAL)


if __name__ == "__main__":
    harness.main()

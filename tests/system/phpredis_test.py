"""phpredis raises an exception for what the Redis port cannot do."""

import re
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

    def test_a_refusal_raises_in_place_of_an_array(self):
        """There phpredis raises only an error inside an array, which other libraries would return as data."""
        outcomes = self.outcomes("blPop(['list'], 1)", "xRead(['s' => 0])")
        for outcome in outcomes:
            self.assertRegex(outcome, REFUSAL + r"|^bool\(false\)")
        harness.check_known_fault("phpredis returns false for a refused command that would return an array",
                                  all(re.match(REFUSAL, outcome) for outcome in outcomes))


if __name__ == "__main__":
    harness.main()

"""No operation takes more instructions or allocations than budget.json allows. Nothing here is timed."""

import json
import pathlib
import shutil
import tempfile
import unittest

from harness import KVNODE
from measure.compare.builds import platform_of
from measure.compare.counts.budget import Budget
from measure.compare.counts.callgrind import read_profile
from measure.compare.counts.count import Cost, count
from measure.compare.counts.mode import table_beside
from measure.compare.counts.operations import OPERATIONS

PROFILE = """
fn=(1) main
3 100
cfn=(2) operator new(unsigned long)
calls=5 0
3 50
cfn=(3) malloc_usable_size
calls=100 0
3 100
fn=(2)
0 10
cfn=(4) malloc
calls=5 0
0 40
fn=(5) strdup
cfn=(4)
calls=2 0
0 16
totals: 266
"""


class Operations(unittest.TestCase):
    def test_each_stays_within_its_budget(self):
        budget = Budget.load()
        self.assertEqual(list(budget.costs), list(OPERATIONS))
        if reason := budget.why_inapplicable(KVNODE):
            self.skipTest(reason)
        if not shutil.which("valgrind"):
            self.skipTest("valgrind is not installed")
        if excesses := budget.check(lambda: count(KVNODE, pathlib.Path(tempfile.gettempdir()))):
            self.fail("\n".join(["", *excesses, "See docs/internals/contributing.md#the-budget-of-each-operation"]))


class Rules(unittest.TestCase):
    def check(self, *attempts):
        remaining = [{"get": Cost(*cost)} for cost in attempts]
        excesses = Budget({}, {"get": Cost(1000, 10)}).check(lambda: remaining.pop(0))
        self.assertEqual(remaining, [])
        return excesses

    def test_either_figure_may_grow_by_three_percent(self):
        self.assertEqual(self.check((1029, 10.29)), [])
        self.assertEqual(self.check(*[(1031, 5)] * 3), ["get: 1,031.0 instructions, 3.1% above the budget of 1,000"])
        self.assertEqual(self.check(*[(500, 10.31)] * 3), ["get: 10.3 allocations, 3.1% above the budget of 10"])

    def test_an_excess_must_repeat(self):
        self.assertEqual(self.check((1100, 10), (1000, 11)), [])

    def test_the_budget_applies_only_to_its_platform_and_the_default_options(self):
        build = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in ("tools", "meson-info"):
            (build / folder).mkdir()
        kvnode = shutil.copy(KVNODE, build / "tools")
        Budget(platform_of(kvnode), {}).save(build / "budget")
        budget = Budget.load(build / "budget")
        self.assertIn("not in a build directory", budget.why_inapplicable(kvnode))
        options = build / "meson-info/intro-buildoptions.json"
        options.write_text(json.dumps([{"name": "optimization", "value": "0"}]))
        self.assertIn("has optimization = 0", budget.why_inapplicable(kvnode))
        options.write_text(json.dumps([{"name": "optimization", "value": "2"}, {"name": "werror", "value": True}]))
        self.assertIsNone(budget.why_inapplicable(kvnode))
        budget.platform["compiler"] = "GCC 2.95"
        self.assertRegex(budget.why_inapplicable(kvnode), r"compiler GCC 2.95, not (GCC|clang) \d")

    def test_an_allocation_counts_once(self):
        self.assertEqual(read_profile(PROFILE), (266, 7))

    def test_a_profile_without_counts_is_refused(self):
        for profile in (PROFILE.partition("totals")[0], "\ntotals: 0"):
            with self.assertRaisesRegex(AssertionError, "no counts"):
                read_profile(profile)

    def test_the_table_divides_by_the_older_release(self):
        self.assertIn("| get | 1,000 | 2,000 | 0.50× | 10.0 | 40.0 | 0.25× |",
                      table_beside({"get": Cost(1000, 10)}, {"get": Cost(2000, 40)}, "0.5.0"))


if __name__ == "__main__":
    unittest.main(verbosity=2)

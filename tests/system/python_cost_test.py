"""The Python client's reads stay within a budget of function calls, which a busy machine counts like an idle one."""

import asyncio
import pathlib
import sys

import harness

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "src/python"))
import starling  # noqa: E402

VALUES = {f"user:{number}": b"v" * 100 for number in range(100)}
# docs/reference/performance.md quotes the counts. The budgets leave a tenth for other versions of Python.
GET, KEY_OF_MGET, KEY_OF_ASYNC_MGET = 172, 87, 89


class Budget(harness.SystemTest):
    def setUp(self):
        super().setUp()
        self.address = "{}:{}".format(*self.lone_node().client)
        with starling.Client(self.address, timeout=60) as writer:  # a slow write would change the reader's routing
            writer.mput(VALUES)

    def check(self, read, expected, budget, keys=1):
        """Counts the calls of Python's and C's functions. The least count is one without a dial or a timer."""
        counts = []
        for _ in range(50):
            events = []
            sys.setprofile(lambda _frame, event, _argument: events.append(event))
            try:
                found = read()
            finally:
                sys.setprofile(None)
            self.assertEqual(found, expected)
            counts.append((events.count("call") + events.count("c_call")) / keys)
        print(f"{min(counts):.0f} calls for each key", file=sys.stderr)
        self.assertLessEqual(min(counts), budget)

    def test_get(self):
        with starling.Client(self.address, timeout=60) as client:
            self.check(lambda: client.get("user:10"), VALUES["user:10"], GET)

    def test_mget(self):
        with starling.Client(self.address, timeout=60) as client:
            self.check(lambda: client.mget(VALUES), VALUES, KEY_OF_MGET, len(VALUES))

    def test_async_mget(self):
        loop = self.enterContext(asyncio.Runner()).get_loop()
        client = starling.AsyncClient(self.address, timeout=60)
        self.check(lambda: loop.run_until_complete(client.mget(VALUES)), VALUES, KEY_OF_ASYNC_MGET, len(VALUES))
        loop.run_until_complete(client.close())


if __name__ == "__main__":
    harness.main()

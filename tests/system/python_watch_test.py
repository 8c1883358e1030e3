"""Watches, lock queues and hot counters of the Python clients, on real nodes that fail."""

import asyncio
import contextlib
import pathlib
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import harness

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "src/python"))
import starling  # noqa: E402
from starling._call import Call  # noqa: E402


class Base(harness.SystemTest):
    def connect(self, nodes):
        """Makes both clients, and records in `waited_at` the node of each watch that they send."""
        self.waited_at = []
        by_address, message = {node.client: node for node in nodes}, Call.message

        def record(call, *arguments):
            if call.request.method == "atomic.watch":
                self.waited_at.append(by_address[call.node.address])
            return message(call, *arguments)

        self.enterContext(mock.patch.object(Call, "message", record))
        self.threads = self.enterContext(ThreadPoolExecutor(8))
        addresses = [node.settings["listen.client"] for node in nodes]
        self.client = self.enterContext(starling.Client(addresses, timeout=60))
        self.asynchronous = starling.AsyncClient(addresses, timeout=60)
        self.addCleanup(lambda: asyncio.run(self.asynchronous.close()))

    def waiting(self, function, *arguments):
        """Starts a thread, and returns its future once it has sent a watch."""
        self.waited_at.clear()
        future = self.threads.submit(function, *arguments)
        self.wait_until(lambda: self.waited_at or future.done(), every=0.01)
        return future

    def run_async(self, coroutine):
        asyncio.run(asyncio.wait_for(coroutine, harness.PATIENCE))


async def until(condition):
    await asyncio.to_thread(harness.wait_until, condition, every=0.01)


class ThreeNodes(Base):
    def setUp(self):
        super().setUp()
        self.connect(self.cluster())

    def test_a_watch_survives_the_freeze_and_the_death_of_its_node(self):
        watch = self.client.atomic_watch("k")
        self.assertFalse(next(watch).found)
        for fail in harness.Node.freeze, harness.Node.kill:
            heard = self.waiting(next, watch)
            fail(failed := self.waited_at[-1])
            self.wait_until(lambda: self.waited_at[-1] is not failed, every=0.01)
            version = self.client.atomic_put("k", "v").version
            self.assertEqual(heard.result(harness.PATIENCE)[:2], (b"v", version))
            failed.thaw()

    def test_waiters_outlast_an_outage_in_which_a_holder_loses_its_lease(self):
        holder, brief = self.client.lock("job", ttl=600), self.client.lock("brief", ttl=1)
        self.assertTrue(holder.acquire() and brief.acquire())
        hasty = self.client.bucket(timeout=0.5)
        waiter = self.waiting(hasty.lock("job", ttl=1).acquire)
        for node in self.nodes[1:]:
            node.kill()
        self.assertTrue(brief.wait_lost())
        self.assertRaises(starling.Refused, hasty.lock("other", wait=0.6).acquire)
        self.nodes[1].start()
        self.assertFalse(waiter.done())
        holder.release()
        self.assertTrue(waiter.result(harness.PATIENCE))

    def test_a_waiter_logs_an_outage_once_its_timeout_has_passed(self):
        for node in self.nodes[1:]:
            node.kill()
        with self.assertLogs("starling", "WARNING") as log, self.assertRaises(starling.Error):
            self.client.bucket(timeout=0.3).lock("job", wait=2).acquire()
        self.assertEqual(sum("through an outage" in line for line in log.output), 1)

    def test_an_attempt_that_arrives_after_its_withdrawal_takes_no_lock(self):
        session = {"request_id": "starling-session:waiter:1"}
        self.client.call("atomic.delete", "job", {"if_value": "me", "request_id": "starling-session:waiter:2"})
        with self.assertRaises(starling.Error):
            self.client.call("atomic.put", "job", "me", {"if_absent": True, "ttl_ms": 60_000, **session})
        self.assertFalse(self.client.atomic_get("job").found)

    def test_a_hot_counter_is_exact_while_its_proposer_is_killed(self):
        counts = [self.client.atomic_add("n").value]

        async def count():
            while len(counts) < 6000:
                counts.append((await self.asynchronous.atomic_add("n")).value)

        async def kill():
            await until(lambda: len(counts) > 4500)
            await anext(self.asynchronous.atomic_watch("n"))
            self.waited_at[-1].kill()

        async def race():
            await asyncio.gather(kill(), *(count() for _ in range(100)))

        self.run_async(race())
        self.assertEqual(sorted(counts), list(range(1, int(self.client.atomic_get("n").value) + 1)))


class OneNode(Base):
    def setUp(self):
        super().setUp()
        self.connect([self.lone_node()])

    def test_ten_thousand_idle_watchers_are_cheap_and_starve_no_call(self):
        async def watch():
            client = self.asynchronous
            heard = asyncio.gather(*(anext(client.atomic_watch(f"k{i % 100}", version=0)) for i in range(10_000)))
            await until(lambda: len(self.waited_at) >= 10_000)
            await client.put("plain", "v", timeout=30)
            before = time.process_time()
            await asyncio.to_thread(harness.elapse, 1, "the window in which idle CPU time is measured")
            self.assertLess(time.process_time() - before, 0.1)
            await asyncio.gather(*(client.atomic_put(f"k{i}", str(i)) for i in range(100)))
            self.assertEqual([int(state.value) for state in await heard], [*range(100)] * 100)

        self.run_async(watch())

    def test_the_id_of_a_write_in_doubt_also_works_as_a_bare_number(self):
        self.client.atomic_add("n")
        self.nodes[0].freeze()
        with self.assertRaises(starling.InDoubt) as caught:
            self.client.atomic_add("n", timeout=0.2)
        self.nodes[0].thaw()
        for request_id in caught.exception.request_id, int(caught.exception.request_id):
            self.assertEqual(self.client.atomic_add("n", request_id=request_id).value, 2)

    def test_a_watch_sees_expiry_and_ends_when_idle(self):
        bucket = self.client.bucket("b")
        version = bucket.atomic_put("k", "v", ttl=0.2).version
        self.assertFalse(next(bucket.atomic_watch("k", version=version)).found)
        bucket.atomic_put("k", "v")
        self.assertEqual([state.value for state in bucket.atomic_watch("k", wait=0.1)], [b"v"])

    def test_waiters_are_served_in_order_of_arrival(self):
        def take():
            with self.client.lock("job") as lock:
                self.assertGreater(lock.time_left, 10)
                return lock.token

        with self.client.lock("job"):
            waiters = [self.waiting(take) for _ in range(6)]
        tokens = [waiter.result(harness.PATIENCE) for waiter in waiters]
        self.assertEqual(tokens, sorted(set(tokens)))

    def test_a_waiter_that_times_out_or_is_cancelled_leaves_nothing(self):
        async def cancel(after_its_turn):
            with self.client.lock("job") as holder:
                self.assertFalse(await self.asynchronous.lock("job", wait=0.05).acquire())
                self.waited_at.clear()
                waiter = asyncio.create_task(self.asynchronous.lock("job").acquire())
                await until(lambda: self.waited_at)
                if after_its_turn:
                    holder.release()
                    self.assertTrue(self.client.atomic_get("job").found)
                waiter.cancel()
                with self.assertRaises(asyncio.CancelledError):
                    await waiter
            self.assertFalse(self.client.atomic_get("job").found)

        self.run_async(cancel(False))
        self.run_async(cancel(True))

    def test_an_interrupted_waiter_leaves_nothing(self):
        for holder in self.client.lock("job"), contextlib.nullcontext():
            with holder, mock.patch("starling._protocol.atomic_of", side_effect=KeyboardInterrupt):
                self.assertRaises(KeyboardInterrupt, self.client.lock("job").acquire)
            self.assertFalse(self.client.atomic_get("job").found)

    def test_a_holder_hears_of_a_loss_but_not_of_its_own_writes(self):
        with self.client.lock("job", ttl=600) as lock:
            lost = self.waiting(lock.wait_lost)
            lock.renew()
            self.assertFalse(lock.wait_lost(0.05) or lost.done())
        self.assertFalse(lost.result(harness.PATIENCE))

        async def lose():
            async with self.asynchronous.lock("job", ttl=600) as lock:
                lost, _ = await asyncio.gather(lock.wait_lost(), self.asynchronous.atomic_delete("job"))
                self.assertEqual((lost, lock.time_left), (True, 0))

        self.assertRaisesRegex(starling.LockError, "LOCK_LOST", self.run_async, lose())

    def test_a_minimum_hold_outlasts_the_holder(self):
        for ttl in 1, 6000:
            with self.client.lock(name := f"job {ttl}", ttl=ttl, min_hold=600) as lock:
                lock.renew()
                self.assertGreater(self.client.atomic_get(name).ttl, 400)
            self.assertAlmostEqual(self.client.atomic_get(name).ttl, 510, delta=100)
            self.assertFalse(self.client.lock(name, wait=0).acquire())


if __name__ == "__main__":
    harness.main()

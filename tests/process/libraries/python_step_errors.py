"""The errors of a coroutine's steps: a fallback stays chosen, no secret is saved, and a retry repeats all failures."""
import asyncio
import unittest

from _libraries.python import FakeClient, kontiki


class StepErrors(unittest.TestCase):
    def setUp(self):
        self.client, self.ran = FakeClient(), []
        self.queue = self.client.queue("jobs")
        self.added = self.queue.add("job")

    def drain(self, handler):
        worker = kontiki.Worker(self.client, ["jobs"])
        worker.handle("job", handler)
        asyncio.run(self.client.drain_async(worker))

    def step(self, job, name, work=None):
        async def run():
            self.ran.append(name)
            return name if work is None else await work()
        return job.step_async(name, run)

    def assert_fallback_stays(self, try_first):
        async def handler(job):
            chosen = await try_first(job) or await self.step(job, "fallback")
            await job.sleep_async("pause", 60)
            return chosen
        self.drain(handler)
        self.assertEqual((self.queue.wait(self.added), self.ran), ("fallback", ["first", "fallback"]))

    async def hang_once(self):
        return "first" if self.ran.count("first") > 1 else await asyncio.Event().wait()

    def test_a_timeout_around_a_step(self):
        async def try_first(job):
            try:
                async with asyncio.timeout(None) as timeout:
                    async def work():
                        timeout.reschedule(0)
                        return await self.hang_once()
                    return await self.step(job, "first", work)
            except TimeoutError:
                return None
        self.assert_fallback_stays(try_first)

    def test_a_group_of_errors_in_a_step(self):
        async def work():
            raise ExceptionGroup("all", [ConnectionError("a"), ExceptionGroup("more", [KeyError("b")])])

        async def try_first(job):
            caught = []
            try:
                await self.step(job, "first", work)
            except* ConnectionError as group:
                caught += map(str, group.exceptions)
            except* KeyError:
                caught.append("key")
            self.assertEqual(caught, ["a", "key"])
        self.assert_fallback_stays(try_first)

    def test_a_saved_error_has_no_secret(self):
        error = ConnectionError("refused")
        error.status = 401
        error.request = {"headers": {"Authorization": "Bearer s3cret", "Accept": "text/html"},
                         "body": "client_secret=s3cret", "proxy": "http://me:s3cret@proxy", "url": "/pay"}

        async def work():
            raise error

        async def handler(job):
            try:
                await self.step(job, "first", work)
            except ConnectionError as saved:
                await job.sleep_async("pause", 60)
                return saved.status, saved.request
        self.drain(handler)
        self.assertEqual(self.queue.wait(self.added), [401, {
            "headers": {"Authorization": "[hidden]", "Accept": "text/html"},
            "body": "[hidden]", "proxy": "[hidden]", "url": "/pay"}])

    def test_a_step_that_is_cancelled_with_its_task_runs_again(self):
        async def handler(job):
            task = asyncio.create_task(self.step(job, "first", self.hang_once))
            while not self.ran:
                await asyncio.sleep(0)
            if self.ran == ["first"]:
                task.cancel()
            await asyncio.wait([task])
            await self.step(job, "second")
            await job.sleep_async("pause", 60)
            return task.result()
        self.drain(handler)
        self.assertEqual(self.queue.wait(self.added), "first")

    def test_one_redrive_repeats_all_steps_that_have_failed_in_a_gather(self):
        is_down = True

        async def work():
            await asyncio.sleep(0)
            if is_down:
                raise ConnectionError("down")

        async def handler(job):
            slots = asyncio.Semaphore(5)

            async def limited(number):
                async with slots:
                    await self.step(job, f"part-{number}", work)
            await asyncio.gather(*map(limited, range(20)))
            return "done"
        self.assertRaises(ConnectionError, self.drain, handler)
        is_down = False
        self.queue.redrive()
        self.drain(handler)
        self.assertEqual([job.name for job in self.client.jobs], [])
        self.assertEqual(sorted(set(self.ran[-20:])), sorted(f"part-{number}" for number in range(20)))


if __name__ == "__main__":
    unittest.main()

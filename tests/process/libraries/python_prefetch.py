"""Python's automatic prefetch keeps the order of jobs, however late a thread sends its take."""
import unittest

from _libraries.python import kontiki  # puts the library on the path
from kontiki._engine.handlers import Handlers
from kontiki._engine.lease import Lease
from kontiki._engine.prefetch import AutomaticPrefetch
from kontiki._engine.routes import Reply
from kontiki._hooks import Extensions


def prefetched(prefetch: AutomaticPrefetch, sent_at: float) -> Lease:
    lease = Lease(kontiki.Job("id", "job", None, None, "queue", 1), {}, 30_000, sent_at)
    prefetch.on_taken(Reply([lease], {}, None, allows_prefetch=True), 0)
    return lease


class PythonPrefetch(unittest.TestCase):
    def test_a_take_under_way_passes_no_given_back_job(self) -> None:
        prefetch = AutomaticPrefetch(Handlers(Extensions(kontiki.Encoder(), ())))
        prefetch.demand(1, 0, [], 0.9, is_slow=False)
        first = prefetched(prefetch, sent_at=0.9)
        self.assertFalse(prefetch.is_late(first, 0.95))
        prefetch.demand(1, -1, [], 0.99, is_slow=False)
        prefetch.on_given_back(first, 1.01)
        self.assertTrue(prefetch.is_late(prefetched(prefetch, sent_at=1.02), 1.03))


if __name__ == "__main__":
    unittest.main()

"""The first status of a mirror whose copies are made between two requests of the command."""
import unittest
from types import SimpleNamespace

from _cluster import free_ports
from _mirrors import MirrorTest
from _slow_link import SlowLink

MIRROR_PROGRESS = (32036).to_bytes(2)


class WatchedLink(SlowLink):
    """Calls `before_progress` before it passes a MirrorProgress request on."""

    def __init__(self, port, before_progress):
        self.before_progress = before_progress
        super().__init__(port)

    def deliver(self, pieces, sink):
        def get():
            piece = pieces.get()
            if piece and piece[1][4:6] == MIRROR_PROGRESS:
                self.before_progress()
            return piece
        super().deliver(SimpleNamespace(get=get), sink)


class FirstStatus(MirrorTest):
    def test_the_status_has_the_copies_of_its_progress(self):
        def let_the_mirror_begin():
            source.resume()
            self.await_status("the mirror copies", lambda status: status["state"] == "copying")
        link = WatchedLink(free_ports(1)[0], let_the_mirror_begin)
        self.addCleanup(link.close)
        source, = self.start_source()
        self.start_target(options=link.broker_options())
        with self.source():
            self.do("topic create orders")
        source.pause()
        _, out, err = self.try_kontiki("mirror", "create", "old", "--from", self.source_at[1], "-b", link.address)
        self.assertIn("with 1 topic", out, err)


if __name__ == "__main__":
    unittest.main()

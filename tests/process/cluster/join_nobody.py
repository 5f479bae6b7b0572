#!/usr/bin/env python3
"""A broker with an empty folder whose --join names only itself says what to do, and that advice works."""
import unittest

from _cluster import wait_until
from _commands import CommandTest


class JoinNobody(CommandTest):
    def test_it_asks_for_the_address_of_another_broker(self):
        running, lonely = self.make_brokers(1, 2)
        for broker in (running, lonely):
            broker.seeds, broker.has_company = broker.peer, True
        lonely.joins = True
        running.start()
        lonely.start()
        wait_until("it warns", lambda: "give this broker the address of one of them with --join" in lonely.log_text())
        lonely.kill()
        lonely.seeds = running.peer
        lonely.start()
        lonely.wait_ready()

    def test_it_knows_itself_under_another_name(self):
        (lonely,) = self.make_brokers(1)
        lonely.seeds, lonely.has_company, lonely.joins = lonely.peer.replace("127.0.0.1", "localhost"), True, True
        lonely.start()
        wait_until("it warns", lambda: "it is this broker itself" in lonely.log_text())


if __name__ == "__main__":
    unittest.main()

"""A broker that starts without a majority says "later", and keeps its bounds and tokens afterwards."""
from _cluster import HANG_SECONDS, wait_until
from _commands import CommandTest
from _http import Http
from _sqs import JsonSqs, SqsError, main_in_own_network


class StartingBroker(CommandTest):
    def test_no_refusal_is_final_before_it_knows_the_cluster(self) -> None:
        (self.home / "users").write_text("admin:secret\n")
        options = ("--users", str(self.home / "users"))
        first, second, third = self.use(*self.make_brokers(1, 2, 3, options=options))
        for broker in (first, second, third):
            broker.start()
        for broker in (first, second, third):
            broker.wait_ready(HANG_SECONDS)
        self.log_in("admin", "secret")
        self.do("user add app", stdin="right\n")
        for broker in (first, second, third):
            broker.kill()

        first.start()
        admin, app = Http(first, "admin:secret"), Http(first, "app:right")
        wait_until("it answers", lambda: first.get("/ready")[0] and admin.ask("GET", "/api/cluster")[0] == 200)
        self.assertEqual(admin.ask("GET", "/api/topics")[0], 503, "an empty list would be wrong")
        self.assertIn(app.ask("GET", "/api/session")[0], (200, 503))

        def status_of_unknown_key() -> int:
            with self.assertRaises(SqsError) as refused:
                JsonSqs(first.http)("ListQueues")
            return int(refused.exception.status)

        second.start()
        wait_until("an unknown access key is refused for good", lambda: status_of_unknown_key() == 403, HANG_SECONDS)
        self.assertEqual(app.get("/api/session")["user"], "app")
        second.kill()
        self.assertEqual(status_of_unknown_key(), 503)

    def test_a_restart_keeps_the_growth_of_a_queue_and_the_count_of_ids(self) -> None:
        [broker] = self.use(self.one_broker("--state.memory.bytes", "1MiB"))
        http = Http(broker)
        self.do("queue create once --unique-for 1h")
        for first in range(0, 10_000, 1000):
            http.post("/queues/once/add", {"jobs": [{"value": "v", "unique_id": str(first + n)} for n in range(1000)]})
        self.do("queue create mail --partitions 2")
        jobs = {"jobs": [{"value": "v", "token": f"größe-{n}"} for n in range(100)]}
        answer = http.post("/queues/mail/add", jobs)
        self.do("topic alter mail --partitions 5")
        broker.stop()
        broker.start()
        broker.wait_ready(HANG_SECONDS)
        self.assertEqual(http.post("/queues/mail/add", jobs), answer)
        wait_until("health names the budget", lambda: "used up state.memory.bytes" in self.attempt("cluster health")[1])
        self.assertGreater(http.metric("kontiki_state_bytes"), http.metric("kontiki_state_budget_bytes"))


if __name__ == "__main__":
    main_in_own_network()

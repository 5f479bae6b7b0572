"""One broker of three sends 200 kbit/s: `cluster health` goes by what the others see, and names only that one."""
import http.client
import json
import threading
import time

from _chaos import IDS, PORTS, main
from _cluster import Broker, ProcessTest, wait_until
from _network import Network

DEGRADED = 8
LOOKS = 8
SECONDS_MAX = 4  # of the median look; the judge waits one second for the slow broker's status


class SlowHealth(ProcessTest):
    def setUp(self):
        super().setUp()
        self.network = Network(len(IDS))
        self.addCleanup(self.network.remove)
        self.brokers = [Broker(self.folder, end, PORTS, ("--http-open", "true", "--shards", "1"),
                               host=self.network.host(end), run_in=self.network.run_in(end)) for end in IDS]
        for broker in self.brokers:
            broker.seeds = ",".join(other.peer for other in self.brokers)
            broker.start()
        for broker in self.brokers:
            broker.wait_ready(60)
        self.wait_for_brokers(self.brokers, len(IDS))
        self.create_topic(self.brokers, "t", partitions=len(IDS), replication_factor=len(IDS))
        self.kontiki("cluster", "health", "--wait", "-b", self.addresses(self.brokers))
        self.is_over = threading.Event()
        self.addCleanup(self.is_over.set)

    def post(self, broker, partition):
        while not self.is_over.wait(0.3):
            connection = http.client.HTTPConnection(broker.http, timeout=15)
            try:
                connection.request("POST", f"/topics/t/partitions/{partition}",
                                   json.dumps({"records": [{"value": "x" * 30_000}]}),
                                   {"Content-Type": "application/vnd.kafka.json.v2+json"})
                connection.getresponse().read()
            except (OSError, http.client.HTTPException) as error:
                print(f"a message is not acknowledged: {error}")
            finally:
                connection.close()

    def test_the_slow_broker_judges_nobody(self):
        slow, sound, _ = self.brokers  # the slow one has the lowest id, which wins among equals
        self.network.shape(slow.node_id, ("rate", "200kbit", "burst", "4k", "latency", "800ms"), False)
        for partition in range(len(IDS)):
            threading.Thread(target=self.post, args=(sound, partition), daemon=True).start()
        wait_until("the others find it slow", lambda: "broker 1 is much slower" in sound.log_text(), 90, 0.2)
        seconds = []
        for _ in range(LOOKS):
            began = time.monotonic()
            code, out, err = self.try_kontiki("cluster", "health", "--json", "-b", sound.kafka)
            seconds.append(time.monotonic() - began)
            self.assertEqual(code, DEGRADED, out + err)
            # A busy machine may hold up a sound follower.
            named = {one["broker"] for one in json.loads(out)["findings"]
                     if one["level"] == "degraded" and one["kind"] != "replica_behind"}
            self.assertEqual(named, {slow.node_id}, out)
            time.sleep(1)
        self.assertLess(sorted(seconds)[LOOKS // 2], SECONDS_MAX, seconds)


if __name__ == "__main__":
    main()

"""A follower gets exactly its members' results, or does not run. Both libraries, with a broker and with their fakes."""
import unittest

from _cluster import ProcessTest
from _http import Http
from _libraries import compile_typescript, whole_flows
from _libraries.flows import Flows
from _libraries.scene import FLOW_PROGRAMS, play

SITUATIONS = (
    whole_flows.an_empty_step_has_no_results,
    whole_flows.a_unique_id_has_one_result,
    whole_flows.a_name_that_has_ended_begins_anew,
    whole_flows.a_named_flow_is_dropped_or_refused_as_a_whole,
    whole_flows.on_failure_learns_of_each_failure,
    whole_flows.one_member_takes_only_its_own_flow_along,
    whole_flows.an_ordered_queue_refuses_later_steps_with_a_key,
    whole_flows.on_failure_comes_behind_all_steps,
    whole_flows.a_follower_of_a_flows_name_is_refused,
    whole_flows.a_follower_in_another_queue_is_refused,
    whole_flows.a_follower_of_an_empty_batch_is_refused,
)
WITH_A_BROKER = (
    whole_flows.a_burst_waits_for_a_redriven_follower,
    whole_flows.a_burst_runs_a_job_that_gets_ready_behind_its_take,
    whole_flows.a_flow_with_a_job_that_is_too_large_stores_nothing,
)


def rows(situations, **client):
    def with_flows(situation):
        def play_one(scene):
            situation(Flows(scene, **client))
        play_one.__name__ = situation.__name__
        return play_one
    return [(with_flows(situation), program) for situation in situations for program in FLOW_PROGRAMS]


class LibraryWholeFlows(ProcessTest):
    @classmethod
    def setUpClass(cls):
        compile_typescript()

    def test_fake_clients(self):
        self.http, self.urls = None, []
        play(self, rows(SITUATIONS, is_fake=True), at_once=2)

    def test_a_broker(self):
        broker, = self.cluster(1)
        self.http, self.urls = Http(broker), [f"http://{broker.http}"]
        play(self, rows(SITUATIONS + WITH_A_BROKER), at_once=3)


if __name__ == "__main__":
    unittest.main()

"""One table of batches and flows, for both libraries, with three real brokers and with their fake clients.

ONLY=text runs the situations whose name contains the text, such as ONLY=redrive, ONLY=fake or ONLY=python.
"""
import unittest

from _cluster import ProcessTest
from _http import Http
from _libraries import compile_typescript, flows
from _libraries.scene import FLOW_PROGRAMS, play

WITH_BOTH = (
    flows.a_flow_runs_step_by_step,
    flows.one_redrive_continues_a_failed_chain,
    flows.a_follower_that_is_redriven_alone_dies_again,
    flows.when_decides,
    flows.an_empty_batch_is_accepted,
    flows.members_add_members_and_form_trees,
    flows.the_add_that_closes_a_circle_is_refused,
    flows.a_delayed_member_holds_its_follower,
    flows.every_other_end_is_a_failure,
    flows.equal_ids_shorten_no_list,
    flows.a_late_member_shortens_no_list,
    flows.a_lost_result_raises,
    flows.a_repeat_counts_nothing_and_stays_in_its_batch,
    flows.the_end_of_the_rule_refuses_new_jobs_and_releases_none,
    flows.a_mistake_stores_nothing,
    flows.results_come_in_pages,
    flows.large_results_come_in_pages,
)
WITH_BROKERS = (
    flows.a_member_without_an_id_has_its_place,
    flows.results_need_their_rule,
    flows.lists_choose_members_and_followers,
    flows.a_flow_is_one_request_and_a_lost_answer_stores_it_once,
    flows.a_large_flow_can_only_lack_its_end,
    flows.a_prefix_holds_for_results,
)
WAYS_OF_PYTHON = {
    "async": ({"is_async": True}, (flows.a_flow_runs_step_by_step, flows.a_large_flow_can_only_lack_its_end)),
    "fork": ({"start_method": "fork"}, (flows.when_decides, flows.results_need_their_rule)),
    "spawn": ({"start_method": "spawn"}, (flows.large_results_come_in_pages, flows.a_prefix_holds_for_results)),
}


def rows(situations, way, programs=FLOW_PROGRAMS, **client):
    def with_flows(situation):
        def play_one(scene):
            situation(flows.Flows(scene, **client))
        play_one.__name__ = f"{situation.__name__}-{way}"
        return play_one
    return [(with_flows(situation), program) for situation in situations for program in programs]


class LibraryFlows(ProcessTest):
    @classmethod
    def setUpClass(cls):
        compile_typescript()

    def test_fake_clients(self):
        self.http, self.urls = None, []
        play(self, rows(WITH_BOTH, "fake", is_fake=True), at_once=2)

    def test_three_brokers(self):
        brokers = self.cluster(1, 2, 3)
        self.http, self.urls = Http(brokers[0]), [f"http://{broker.http}" for broker in brokers]
        table = rows(WITH_BOTH + WITH_BROKERS, "real")
        for way, (client, situations) in WAYS_OF_PYTHON.items():
            table += rows(situations, way, ["python-flows"], **client)
        play(self, table, at_once=6)


if __name__ == "__main__":
    unittest.main()

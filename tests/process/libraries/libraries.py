"""One table of situations, for the libraries of Python, TypeScript and Go, and three real brokers.

ONLY=text runs the situations whose name and language contain the text, such as ONLY=timeout or ONLY=python.
A handler holds its job until the situation lets it go, so no result depends on the machine's speed.
"""
import ssl
import subprocess
import sys
import unittest
from pathlib import Path

from _certificates import Certificates
from _cluster import HANG_SECONDS, ProcessTest
from _http import Http
from _libraries import WITH_PYTHON_LIBRARY, compile_typescript
from _libraries import (adding, calls, crashes, events, jobs, neighbours, options, outages, prefetching, refusals,
                        versions)
from _libraries.scene import LANGUAGES, play, until
from _provider import Provider

SHARED, ALONE, SECURED = "beside others", "with the cluster to itself", "with TLS and logins"
SITUATIONS = {
    outages.refusals_are_repeated_quickly_and_abort_nothing: SHARED,
    outages.renewals_leave_a_silent_broker: SHARED,
    outages.a_lost_verdict_is_sent_again: SHARED,
    outages.a_stop_needs_no_broker: SHARED,
    outages.the_leader_dies: ALONE,
    refusals.a_single_address_gets_a_second_attempt: SHARED,
    refusals.a_search_may_take_two_seconds: SHARED,
    refusals.a_refused_login_aborts_a_job_at_the_end_of_its_lock: SHARED,
    refusals.only_an_answer_of_a_broker_is_final: SHARED,
    refusals.silence_does_not_hide_the_answer_of_a_proxy: SHARED,
    refusals.a_later_failure_does_not_hide_the_reason: SHARED,
    refusals.adds_that_wait_get_the_reason_and_later_ones_do_not: SHARED,
    jobs.long_jobs_share_renewals_and_run_once: SHARED,
    jobs.a_blocking_handler_stops_neither_renewals_nor_verdicts: SHARED,
    jobs.a_backlog_longer_than_the_lock_runs_once: SHARED,
    jobs.a_backlog_shares_requests: SHARED,
    jobs.only_free_slots_are_filled_and_each_at_once: SHARED,
    jobs.last_tries_fill_all_slots: SHARED,
    crashes.a_crash_costs_no_last_try_after_an_ordinary_failure: SHARED,
    crashes.a_job_that_crashes_its_spare_try_is_dead: SHARED,
    crashes.only_a_take_that_asks_gets_a_spare_try: SHARED,
    neighbours.a_long_rerun_lets_other_jobs_start: SHARED,
    neighbours.a_rerun_starts_beside_another_only_if_the_process_waits_for_it: SHARED,
    neighbours.a_group_of_verdicts_counts_as_its_first: SHARED,
    neighbours.waits_hold_up_no_add: SHARED,
    neighbours.a_client_without_a_broker_says_so: SHARED,
    jobs.a_killed_worker_repeats_only_running_jobs: SHARED,
    jobs.sigterm_lets_running_jobs_end: SHARED,
    jobs.the_end_of_the_grace_costs_no_try: SHARED,
    jobs.the_last_take_is_given_back: SHARED,
    jobs.a_lost_lock_aborts_one_job_and_frees_its_key: SHARED,
    jobs.a_timeout_fails_the_try_and_keeps_the_slot: SHARED,
    jobs.each_end_of_a_handler_has_its_verdict: SHARED,
    jobs.several_queues_have_the_same_verdicts: SHARED,
    jobs.the_first_queue_comes_first: SHARED,
    jobs.the_star_gets_any_value: SHARED,
    jobs.run_needs_a_queue: SHARED,
    jobs.a_deleted_queue_ends_the_worker: SHARED,
    adding.one_library_adds_and_the_other_runs: SHARED,
    adding.a_lost_answer_stores_one_job: SHARED,
    adding.a_bad_add_stores_nothing: SHARED,
    adding.many_jobs_keep_their_order: SHARED,
    adding.concurrent_adds_share_requests_but_no_mistake: SHARED,
    adding.a_schedule_is_declared_at_each_start: SHARED,
    adding.a_worker_has_a_name: SHARED,
    versions.an_older_broker_refuses_each_call_once_and_stores_nothing: SHARED,
    versions.an_older_broker_ends_a_worker_at_its_start_or_later: SHARED,
    options.a_prefix_parts_two_sites: SHARED,
    options.a_job_has_its_own_tries_timeout_and_backoff: SHARED,
    options.a_job_expires: SHARED,
    options.listeners_get_each_end_and_a_burst_ends_the_worker: SHARED,
    options.listed_jobs_have_data_and_only_ready_ones_are_cancelled: SHARED,
    options.one_letter_is_redriven_or_dropped: SHARED,
    events.each_subscription_has_its_own_tries_and_letters: SHARED,
    events.a_subscription_starts_where_it_is_told_and_only_once: SHARED,
    events.an_unknown_event_waits_only_for_a_time: SHARED,
    events.a_topic_keeps_unfinished_events_and_a_slip_creates_nothing: SHARED,
    prefetching.prefetched_jobs_are_renewed_and_a_stop_costs_them_no_try: SHARED,
    prefetching.each_prefetched_job_runs_once: SHARED,
    prefetching.a_last_try_is_not_prefetched_and_does_not_starve: SHARED,
    calls.every_form_of_an_answer_is_read: SHARED,
    calls.ensure_alters_only_its_rules: SHARED,
    calls.jobs_are_found_and_cancelled_by_id: SHARED,
    calls.wait_tells_how_a_job_has_ended: SHARED,
    calls.unschedule_keeps_to_its_queue: SHARED,
    calls.calls_try_each_address_until_their_timeout: SHARED,
    calls.a_missing_route_names_the_url_and_no_missing_job: SHARED,
    calls.mistakes_are_refused_at_once: SHARED,
    events.the_acls_of_a_prefix_confine_a_site: SECURED,
    calls.passwords_work_over_tls: SECURED,
    calls.an_expired_token_is_replaced: SECURED,
}

THREADS_AND_FORK = """
import asyncio, concurrent.futures, os, sys, kontiki
client = kontiki.Client(sys.argv[1])
for name in "ab":
    client.queue(name).ensure()
loop = asyncio.new_event_loop()
early = asyncio.gather(*[loop.create_task(client.queue("b").add_async("early")) for _ in range(20)])
loop.run_until_complete(asyncio.sleep(0))  # these adds are under way during the fork
child = os.fork()
names = list("ab" * 20 if child else "b" * 40)
with concurrent.futures.ThreadPoolExecutor(4) as pool:
    assert list(pool.map(lambda name: client.queue(name).describe()["name"], names)) == names
    assert len(set(pool.map(lambda name: (name, client.queue(name).add("job").offset), names))) == 40
if not child:
    os._exit(0)
assert os.wait()[1] == 0
loop.run_until_complete(early)
assert loop.run_until_complete(client.queue("b").add_many_async([{"name": "last"}]))[0].offset == 80
"""


class Libraries(ProcessTest):
    @classmethod
    def setUpClass(cls):
        compile_typescript()

    def play_all(self, kind, at_once):
        play(self, [(situation, language) for situation in SITUATIONS if SITUATIONS[situation] == kind
                    for language in LANGUAGES], at_once)

    def test_an_open_cluster(self):
        brokers = self.cluster(1, 2, 3)
        self.http, self.urls = Http(brokers[0]), [f"http://{broker.http}" for broker in brokers]
        self.play_all(SHARED, at_once=8)
        with self.subTest("Python's client is safe across threads and fork"):
            subprocess.run([sys.executable, "-c", THREADS_AND_FORK, self.urls[0]], env=WITH_PYTHON_LIBRARY,
                           timeout=HANG_SECONDS, check=True)
        self.play_all(ALONE, at_once=1)

    def test_a_secured_cluster(self):
        made = Certificates(self.folder)
        made.make_authority("ca")
        made.make("broker", "ca")
        self.ca_file = made.file("ca")
        self.provider = Provider(self.folder)
        self.addCleanup(self.provider.stop)
        users = Path(self.folder, "users")
        users.write_text("admin:s3:crét\n")
        flags = ["--users", users, "--acls", "true", "--peer-tls-ca", self.ca_file,
                 "--oauth-issuer", self.provider.issuer, "--oauth-audience", "kontiki", "--oauth-clock-skew", "1s"]
        for prefix in ("--tls", "--peer-tls"):
            flags += [f"{prefix}-certificate", made.file("broker"), f"{prefix}-key", made.key("broker")]
        brokers = self.make_brokers(1, 2, 3, options=flags)
        for broker in brokers:
            broker.start()
        tls = ssl.create_default_context(cafile=self.ca_file)
        for broker in brokers:
            broker.wait_ready(HANG_SECONDS)
            bearer = Http(broker, tls=tls, headers={"Authorization": f"Bearer {self.provider.token()}"})
            until("the broker has the provider's keys", lambda: bearer.ask("GET", "/api/session")[0] == 200)
        self.http = Http(brokers[0], "admin:s3:crét", tls)
        self.urls = [f"https://{broker.http}" for broker in brokers]
        for resource in ("topic", "group"):
            self.http.post("/api/rules", {"user": "mailer", "host": "*", "resource": resource, "name": "*",
                                          "is_prefix": False, "allow": True, "operation": "read"})
        self.play_all(SECURED, at_once=4)


if __name__ == "__main__":
    unittest.main()

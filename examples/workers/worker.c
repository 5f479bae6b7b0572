// A worker for the queue `jobs`. Build it with `cc worker.c -lrdkafka`. See docs/build/frameworks.md.
// tests/clients/share_worker.c also shows how to leave the group at the end.
// It is not safe for a job that runs longer than the queue's lock.
#include <librdkafka/rdkafka.h>
#include <stdbool.h>
#include <stdio.h>

static bool work(const rd_kafka_message_t* job) {
  printf("%.*s\n", (int)job->len, (const char*)job->payload);
  return fflush(stdout) == 0;
}

int main(void) {
  rd_kafka_conf_t* config = rd_kafka_conf_new();
  rd_kafka_conf_set(config, "bootstrap.servers", "localhost:9092", NULL, 0);
  rd_kafka_conf_set(config, "group.id", "jobs", NULL, 0);
  rd_kafka_conf_set(config, "share.acknowledgement.mode", "explicit", NULL, 0);
  rd_kafka_conf_set(config, "max.poll.records", "1", NULL, 0);
  rd_kafka_share_t* worker = rd_kafka_share_consumer_new(config, NULL, 0);

  rd_kafka_topic_partition_list_t* topics = rd_kafka_topic_partition_list_new(1);
  rd_kafka_topic_partition_list_add(topics, "jobs", RD_KAFKA_PARTITION_UA);
  if (worker == NULL || rd_kafka_share_subscribe(worker, topics)) {
    fputs("cannot subscribe to the queue\n", stderr);
    return 1;
  }

  while (true) {
    rd_kafka_messages_t* jobs = NULL;
    rd_kafka_error_t* error = rd_kafka_share_poll(worker, 1000, &jobs);
    if (error != NULL) {
      fprintf(stderr, "%s\n", rd_kafka_error_string(error));
      rd_kafka_error_destroy(error);
    }
    for (size_t i = 0; i < rd_kafka_messages_count(jobs); ++i) {
      const rd_kafka_message_t* job = rd_kafka_messages_get(jobs, i);
      if (!job->err && work(job)) {
        rd_kafka_share_acknowledge_type(worker, job, RD_KAFKA_SHARE_ACKNOWLEDGE_TYPE_ACCEPT);
      } else {
        rd_kafka_share_acknowledge_type(worker, job, RD_KAFKA_SHARE_ACKNOWLEDGE_TYPE_RELEASE);
      }
    }
    rd_kafka_messages_destroy(jobs);
  }
}

"""SQS counts the jobs that wait in a step as delayed, and its consumers can run children."""
from _http_steps import HttpStepsTest, signal, sleep
from _sqs import boto, main_in_own_network

COUNTS = ["ApproximateNumberOfMessages" + end for end in ("", "NotVisible", "Delayed")]


class SqsSteps(HttpStepsTest):
    def test_waiting_jobs_and_a_child(self) -> None:
        self.serve("jobs", "parts")
        sqs = boto(self.broker)
        self.addCleanup(sqs.close)
        jobs, parts = (sqs.get_queue_url(QueueName=name)["QueueUrl"] for name in ("jobs", "parts"))
        self.add("sleeps", "listens", "calls")
        sleeps, listens, calls = self.take(count=3)
        self.wait(sleeps, sleep("nap", "1d"))
        self.wait(listens, signal("go"))
        self.call_and_wait(calls, "part", [{"queue": "parts", "value": "child"}])
        counts = sqs.get_queue_attributes(QueueUrl=jobs, AttributeNames=COUNTS)["Attributes"]
        self.assertEqual([counts[name] for name in COUNTS], ["0", "0", "3"])
        child, = sqs.receive_message(QueueUrl=parts, WaitTimeSeconds=20, MessageAttributeNames=["All"])["Messages"]
        self.assertEqual((child["Body"], child.get("MessageAttributes")), ("child", None))
        sqs.delete_message(QueueUrl=parts, ReceiptHandle=child["ReceiptHandle"])
        self.assertEqual(self.steps(*self.take())[0]["state"], "done")


if __name__ == "__main__":
    main_in_own_network()

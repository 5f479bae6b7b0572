"""ApproximateFirstReceiveTimestamp stays the time of the first receive, also in the queue of dead letters."""
import time

from _sqs import main_in_own_network
from _sqs_queues import QueuesTest, redrive_to


class FirstReceive(QueuesTest):
    def test_later_receives_and_the_dead_letter(self):
        self.use(self.one_broker())
        letters = self.create("letters")
        queue = self.create("jobs", RedrivePolicy=redrive_to("letters", 3))
        self.sqs("SendMessage", QueueUrl=queue, MessageBody="job")
        time.sleep(0.05)
        before_ms, after_ms = int(time.time() * 1000), None
        for source in queue, queue, queue, letters:
            message, = self.receive(source)
            after_ms = after_ms or int(time.time() * 1000)
            # The broker's clock is the machine's, read with a little delay.
            self.assertIn(int(message["Attributes"]["ApproximateFirstReceiveTimestamp"]),
                          range(before_ms - 20, after_ms + 20))
            time.sleep(0.05)
            self.sqs("ChangeMessageVisibility", QueueUrl=source, ReceiptHandle=message["ReceiptHandle"],
                     VisibilityTimeout=0)


if __name__ == "__main__":
    main_in_own_network()

// Tasks on the overview. The last one kills two brokers.
import assert from "node:assert/strict";
import { brokers, kontiki, produce } from "../_browser.js";
import { task } from "./setup.js";

await task("a reassignment is shown with the time that is left", async (tab) => {
  await kontiki("topic create moving -r 1");
  await produce(
    "moving",
    Array.from({ length: 1000 }, () => ({ value: "x".repeat(10_000) })),
  );
  const { leader } = JSON.parse(await kontiki("topic describe moving --json"))[0].partitions[0];
  await kontiki(`topic reassign moving --partition 0 --replicas ${leader === 1 ? 2 : 1}`);
  await tab.go("");
  const moves = tab.page.getByRole("region", { name: "Reassignments" });
  await tab.polls(moves.getByText(`${leader} → ${leader === 1 ? 2 : 1}`));
  await tab.polls(moves.getByText(/^[\d.]+ (s|min|h)$/));
  await kontiki("topic delete moving");
});

await task("a killed broker is the first thing that the overview says", async (tab) => {
  await kontiki("queue delete mail --force"); // for a minute, its failed tries would come first
  await tab.go("");
  const first = tab.page.locator("main .notice").first();
  await tab.polls(first.getByText("The cluster is healthy."));
  await tab.polls(tab.page.getByRole("figure", { name: "Messages in" }).getByText(/^Broker 3\s*\d/));
  process.kill(brokers[2].pid, "SIGKILL");
  await tab.polls(first.getByText(/broker 3 .*down/i));
  await tab.polls(tab.figure("Brokers up", "2 of 3"));
  await tab.go("topics/orders/partitions");
  await tab.polls(tab.rows.getByText("behind"));
  await tab.sees("Broker 3 (down)");

  process.kill(brokers[0].pid, "SIGKILL");
  await tab.polls(tab.page.getByRole("alert").getByText("The broker does not answer."));
  assert.equal(await tab.rows.count(), 3);
});

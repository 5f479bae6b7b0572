// The pages stay right after the minute for which a leader remembers a worker, and after a chart's first sample.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { test } from "node:test";
import { brokers, inTab, kontiki, launch } from "./_browser.js";
import { addJobs, call, seeAdds, until } from "./_jobs.js";

const LAPSE_MS_MAX = 240_000;

/** @param {string} name @param {(queue: import("#api").Queue) => unknown} holds */
const untilQueue = (name, holds) =>
  until(`${name}: ${holds}`, async () => holds(await call(`api/queues/${name}`)), LAPSE_MS_MAX);

const browser = await launch();
for (const queue of ["urgent", "bulk", "first", "second", "done", "left"]) {
  await kontiki(`queue create ${queue} --lock 1h`);
  await addJobs(queue, 40);
}

await test("a busy worker stays at all its queues, and one that has left goes", async () => {
  // The command ends when its output is closed.
  const words = ["queue", "work", "first,second", "--exec", "yes", "-b", brokers[0].kafka];
  const command = spawn(process.env.KONTIKI ?? "kontiki", words, { stdio: ["ignore", "pipe", "pipe"] });
  try {
    await untilQueue("first", ({ locked }) => locked === 1);
    await call("queues/take?from=urgent,bulk&wait=20s&worker=busy", {});
    const { messages } = await call("queues/take?from=done,left&wait=20s&worker=leaving", {});
    await untilQueue("left", ({ has_workers }) => has_workers);
    await call("queues/done/done/accept", { receipts: [messages[0].receipt] });
    await untilQueue("left", ({ has_workers }) => has_workers === false);
    await inTab(browser, brokers[1].url, async (tab) => {
      await tab.go("");
      await tab.sees("The queue left has no workers.");
      assert.equal(await tab.page.getByText(/The queue (bulk|second)/).count(), 0);
    });
  } finally {
    command.kill("SIGKILL");
  }
});

await test("the day and the week keep the adds of a queue's first minute", () =>
  inTab(browser, brokers[2].url, async (tab) => {
    await addJobs("bulk", 20);
    await seeAdds(tab, "bulk", 60);
  }));

await browser.close();

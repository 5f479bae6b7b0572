// Tasks with groups, dead letters and waiting messages.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { brokers, kontiki, produce } from "../_browser.js";
import { MARKUP, MINUTE_MS, task } from "./setup.js";

const offsetsOf = async (/** @type {string} */ group) =>
  JSON.parse(await kontiki(`group describe ${group} --json`))[0].partitions.map(
    (/** @type {{committed: number}} */ one) => one.committed,
  );

await task("a group falls behind, catches up, and is rewound after a preview", async (tab) => {
  await kontiki("consume orders -g billing -e");
  await tab.go("consumers");
  await tab.page.getByRole("link", { name: "billing" }).click();
  await tab.polls(tab.figure("Messages behind", "0"));
  await produce(
    "orders",
    Array.from({ length: 30 }, (_, id) => ({
      partition: id % 3,
      value: "late",
      timestamp_ms: Date.now() - 120 * MINUTE_MS,
    })),
  );
  await tab.polls(tab.figure("Messages behind", "30"));
  await tab.polls(tab.figure("Time behind", "2 h"));
  await kontiki("consume orders -g billing -e");
  await tab.polls(tab.figure("Messages behind", "0"));
  assert.match(
    (await tab.page.locator(".chart .line").first().getAttribute("d")) ?? "",
    / 1000\.0.*L\S+ 250\.0.*L\S+ 1000\.0$/,
  );

  await tab.press("Rewind");
  await tab.fill({ To: "beginning" });
  await tab.press("Preview");
  await tab.sees("The group reads 330 messages again, and skips 0.");
  assert.deepEqual(await offsetsOf("billing"), [110, 110, 110]);
  await tab.confirm("Rewind");
  await tab.polls(tab.figure("Messages behind", "330"));
  assert.deepEqual(await offsetsOf("billing"), [0, 0, 0]);
});

await task("a group with a hostile name is listed, opened and deleted", async (tab) => {
  await kontiki("consume orders -e -g", { words: [`${MARKUP}/../?a=%00&b+#\u202e`] });
  await tab.go("consumers");
  await tab.sees("billing", tab.rows);
  await tab.page.getByLabel("Filter groups").fill("&b+#");
  await tab.rows.filter({ hasText: "billing" }).waitFor({ state: "detached" });
  await tab.rows.getByRole("link").click();
  await tab.polls(tab.figure("Messages behind", "0"));
  assert.equal(await tab.page.locator("h1").textContent(), `${MARKUP}/../?a=%00&b+#U+202E`);
  await tab.press("Delete group");
  await tab.confirm("Delete");
  assert.equal(JSON.parse(await kontiki("group list --json")).length, 1);
});

await task("a share group shows the worker that holds a message", async (tab) => {
  await produce("jobs", [{ value: "slow" }]);
  // The command ends when its output is closed.
  const words = ["consume", "jobs", "--share", "workers", "--exec", "yes", "-b", brokers[0].kafka];
  const worker = spawn(process.env.KONTIKI ?? "kontiki", words, { stdio: ["ignore", "pipe", "ignore"] });
  try {
    await once(worker.stdout, "readable");
    await tab.go("consumers/group?name=workers");
    await tab.polls(tab.figure("Members", "1"));
    await tab.press("Show locks");
    await tab.sees(/^0\s*locked.*127\.0\.0\.1\s*1$/, tab.dialog);
  } finally {
    worker.kill("SIGKILL");
    worker.stdout.destroy();
  }
});

await task("dead letters are counted by reason, redriven and dropped", async (tab) => {
  /** @param {string[]} reasons */
  const bury = (reasons) =>
    produce(
      "dlq.jobs",
      reasons.map((message, offset) => ({
        value: `letter-${offset}`,
        headers: Object.entries({ topic: "jobs", partition: 0, offset, message }).map(([name, value]) => ({
          name: `__dlq.errors.${name}`,
          value: `${value}`,
        })),
      })),
    );
  const reason = (/** @type {string} */ name) => tab.page.getByRole("region", { name });
  await kontiki("topic create dlq.jobs -c errors.deadletterqueue.group.enable=true");
  await bury(["rejected", "expired", "rejected"]);
  await tab.go("dead-letters");
  await tab.page.getByRole("link", { name: "dlq.jobs" }).click();
  await tab.sees("2 dead letters from jobs", reason("rejected"));
  await tab.sees("letter-1", reason("expired"));
  await tab.press("Redrive all");
  await tab.confirm("Redrive");
  await tab.sees("No dead letters are left.");

  await bury([MARKUP]);
  await tab.press("Refresh");
  await tab.sees("letter-0", reason(MARKUP));
  await tab.press("Drop all");
  await tab.confirm("Drop");
  await tab.sees("Dropped 1 dead letter.");
  assert.equal(await kontiki("consume jobs -e"), "slow\nletter-0\nletter-1\nletter-2\n");
  await bury(["rejected"]); // for the pictures of the pages
});

await task("a waiting message is shown and cancelled", async (tab) => {
  await kontiki("topic create jobs-later -c delivery.topic=jobs");
  await produce(
    "jobs-later",
    ["first", "second"].map((id, index) => ({
      value: `the ${id} reminder`,
      headers: [
        { name: "x-opt-delivery-delay", value: `${(index + 1) * 3_600_000}` },
        { name: "x-opt-delivery-id", value: id },
      ],
    })),
  );
  await tab.go("waiting");
  await tab.page.getByRole("link", { name: "jobs-later" }).click();
  await tab.polls(tab.page.getByText("holds 2 waiting messages"));
  await tab.press("Show", tab.rows.first());
  await tab.sees("the first reminder", tab.dialog);
  await tab.press("Close");
  await tab.press("Cancel", tab.rows.first());
  await tab.confirm("Cancel the message");
  await tab.polls(tab.page.getByText("holds 1 waiting message."));
  await tab.sees("second", tab.rows);
});

// Tasks with queues.
import assert from "node:assert/strict";
import { brokers, kontiki, produce } from "../_browser.js";
import { MARKUP, task } from "./setup.js";

const mail = async () =>
  JSON.parse(await kontiki("queue list --json")).find((/** @type {{name: string}} */ one) => one.name === "mail");

await task("a queue is created, and its jobs are counted and purged", async (tab) => {
  await tab.go("queues");
  await tab.press("Create queue");
  await tab.dialog.getByRole("checkbox").check();
  await tab.confirm("Create", { Name: "mail", "Tries of a job": "1", "Lock of a job, in seconds": "600" });
  await produce("mail", Array(3).fill({ key: MARKUP, value: "hello" }));
  await tab.polls(tab.rows.getByRole("cell", { name: "2", exact: true }));
  await tab.page.getByRole("link", { name: "mail" }).click();
  await tab.sees("10 min", tab.page.getByRole("region", { name: "Settings" }));

  const take = { method: "POST", headers: { "Content-Type": "application/json" } };
  assert.equal((await fetch(`${brokers[0].url}queues/mail/mail/take?wait=10s`, take)).status, 200);
  await tab.polls(tab.count("Locked", "1"));
  await tab.polls(tab.page.getByText(`The key ${MARKUP} holds up 2 jobs.`));

  await tab.press("Purge");
  await tab.confirm("Purge", { "Type the name of the queue": "mail" });
  await tab.polls(tab.count("Ready", "0"));
  await tab.polls(tab.count("Locked", "0"));
  await produce("mail", Array(100).fill({ value: "hello" }));
  await tab.polls(tab.page.getByRole("figure", { name: "Jobs per second" }).getByText(/^Added\s*[\d.]*[1-9]/));
  await kontiki("queue purge mail");
});

await task("a queue is paused by a double click, and resumed", async (tab) => {
  await tab.go("queues/mail");
  await tab.clickTwice(tab.page.getByRole("button", { name: "Pause" }), tab.page.getByText("The queue is paused."));
  assert.equal((await mail()).paused, true);
  await tab.press("Resume");
  await tab.page.getByRole("button", { name: "Pause" }).waitFor();
  assert.equal((await mail()).paused, false);
});

await task("the dead letters of one reason are redriven", async (tab) => {
  await produce(
    "mail",
    ["no such mailbox", MARKUP, "no such mailbox"].map((value) => ({ value })),
  );
  await kontiki("queue work mail -e --exec", { words: ["cat >&2; exit 65"] });
  await tab.go("queues/mail?state=dead");
  await tab.polls(tab.count("Dead", "3"));
  const reasons = tab.page.getByRole("region", { name: "Reasons" }).locator("tr");
  await tab.polls(reasons.filter({ hasText: /no such mailbox\s*2/ }));
  await tab.press("Redrive", reasons.filter({ hasText: MARKUP }));
  await tab.confirm("Redrive");
  await tab.sees("Sent back 1 dead letter.");
  await tab.polls(tab.count("Dead", "2"));
  assert.equal(await tab.page.locator("main :is(img, script)").count(), 0);
  assert.equal(await kontiki("queue work mail -e --exec cat"), `${MARKUP}\n`);
});

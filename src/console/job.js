// The page of one job. Its address has the job's id, or its partition and offset.
import { get, queuePath, rightsOn } from "./api.js";
import { batchFacts } from "./batch-view.js";
import { h, replace, update } from "./dom.js";
import { duration, localTime, zone } from "./format.js";
import { allowedChanges, jobButtons } from "./job-changes.js";
import { progressOf, resultSection } from "./job-reports.js";
import { timelineSection } from "./job-timeline.js";
import { lockOf, nameOf, parentOf, priorityOf, stateOf, triesOf, waitOf } from "./job-view.js";
import { contentSections } from "./message-view.js";
import { routes } from "./page.js";
import { StepTree } from "./step-tree.js";
import { actions, copyButton, facts, heading, muted, named, section } from "./widgets.js";

/** @import {Job, Queue} from "#api" */

/** @param {Job} job @param {Queue} queue @param {Awaited<ReturnType<typeof batchFacts>>} batches */
function jobFacts(job, queue, batches) {
  const { partition, offset, timestamp_ms: time, letter } = job;
  /** @type {[string, import("./dom.js").Child][]} */
  const entries = [
    ["State", stateOf(job)],
    ["Name", job.name && named(job.name)],
    ["Priority", priorityOf(job)],
    ["Waits for", waitOf(job)],
    ["Parent", parentOf(job)],
    ...batches,
    ["Locked by", job.worker !== null && lockOf({ ...job, outcome: null })],
    ["Progress", progressOf(job, true)],
    ["Tries", triesOf(job, queue)],
    ["Last run time", typeof job.run_ms === "number" && duration(job.run_ms)],
    ["Added", `${localTime(time)} ${zone(time)}, ${duration(job.age_ms)} ago`],
    ["Ended", job.ended_ms && `${localTime(job.ended_ms)} ${zone(job.ended_ms)}`],
    ["Place", `partition ${partition}, offset ${offset}`],
    ["Dead letter", letter && [named(letter.topic), `, partition ${letter.partition}, offset ${letter.offset}`]],
  ];
  return facts(
    entries.filter(([, value]) => value),
    "card",
  );
}

/** @param {Job} job */
function contentOf(job) {
  if (job.ended_ms && job.size_bytes === 0) return muted("The queue no longer keeps the content of this job.");
  const shownAbove = ["__dlq.errors.history", job.trace && "__dlq.errors.output"];
  const headers = job.headers.filter(({ name }) => !shownAbove.includes(name));
  return contentSections({ ...job, ...job.letter, headers });
}

/** @param {import("./page.js").Page} page */
export function show(page) {
  const name = page.path[1];
  const [head, story, content] = [h("div"), h("div", { class: "page" }), h("div", { class: "page" })];
  const drawHead = (/** @type {string} */ title, /** @type {import("./dom.js").Child} */ buttons) =>
    update(head, heading(title, [routes.queue("queues", name), name], actions(buttons)));
  const [id, partition, offset] = ["id", "partition", "offset"].map((one) => page.query.get(one));
  /** @type {Queue | undefined} */
  let queue;
  let shownPlace = "";
  const tree = new StepTree(() => refresh());
  const refresh = page.poll(async (signal) => {
    /** @type {Job} */
    const job = await get(queuePath(name, "/job"), { id, partition, offset }, signal);
    queue ??= /** @type {Queue} */ (await get(queuePath(name), {}, signal));
    const changes = allowedChanges(job.letter ? await rightsOn({ topic: job.letter.topic }, signal) : []);
    const batches = await batchFacts(job, signal);
    const steps = await tree.load(job, signal);
    signal.throwIfAborted();
    drawHead(`Job ${nameOf(job)}`, jobButtons(changes, [job], refresh));
    document.title = `Job ${nameOf(job)} · Kontiki`;
    update(
      story,
      h(
        "div",
        { class: "halves" },
        h(
          "div",
          { class: "page" },
          section("Details", null, jobFacts(job, queue, batches)),
          resultSection(job),
          job.last_error && section("Last error", null, h("pre", { class: "error" }, job.last_error)),
        ),
        timelineSection(job),
      ),
      steps,
      job.trace && section("Trace", copyButton(job.trace), h("pre", {}, job.trace.replaceAll("\r\n", "\n"))),
    );
    // The content stays, so that a poll does not undo "Show hex".
    const place = `${job.partition} ${job.offset} ${job.timestamp_ms}`;
    if (place !== shownPlace) replace(content, contentOf(job));
    shownPlace = place;
  });
  drawHead("Job", null);
  update(story, h("p", { class: "card empty loading" }, "Loading…"));
  replace(page.root, head, story, content);
}

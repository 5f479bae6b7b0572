// The buttons of a whole queue, and their dialogs: add a job, pause, purge and delete.
import { queuePath, send, topicPath, withQuery } from "./api.js";
import { WHEN_WORDS } from "./batch-view.js";
import { h } from "./dom.js";
import { jobValue } from "./envelope.js";
import { count, plural } from "./format.js";
import { ask, checkbox, field, fieldRow, input, prioritySelect, select } from "./forms.js";
import { toast } from "./page.js";
import { durationField, durationIn, rulesButton } from "./queue-rules.js";
import { headersField, headersOf } from "./send-message.js";
import { actions, changeButton } from "./widgets.js";

/** @import {Place, Queue} from "#api" */

/** The labels of the fields for batches. Each field becomes the header x-opt-NAME. @type {Record<string, string>} */
const BATCH_LABELS = { batch: "Batch", after: "After the batch", when: "When" };

function batchFields() {
  /** @type {[string, string][]} */
  const outcomes = Object.entries(WHEN_WORDS).map(([when, words]) => [
    when === "accepted" ? "" : when,
    `${when}: it runs ${words}`,
  ]);
  const names = ["batch", "after"].map((name) => field(BATCH_LABELS[name], input(name, { placeholder: "none" })));
  return [fieldRow(...names), field(BATCH_LABELS.when, select("when", outcomes))];
}

/** The broker names a header, and the user knows the label of its field. @param {Error} error @returns {never} */
function withLabels(error) {
  error.message = error.message.replace(/x-opt-(batch|after|when)\b/g, (_, name) => `"${BATCH_LABELS[name]}"`);
  throw error;
}

/** @param {Queue} queue @param {() => void} done */
function addJob({ name, unique_ms, unique_until, priorities, batches }, done) {
  const isUnique = unique_ms > 0 || Boolean(unique_until);
  ask({
    title: `Add a job to ${name}`,
    fields: [
      field("Name", input("job_name", { placeholder: "none; with a name, the value is the job's data in JSON" })),
      field("Value", h("textarea", { name: "value", rows: 6, spellcheck: "false" })),
      fieldRow(field("Id", input("id", { placeholder: "none" })), field("Key", input("key", { placeholder: "none" }))),
      fieldRow(durationField("Delay", "delay", null, "none"), priorities && field("Priority", prioritySelect())),
      batches && batchFields(),
      headersField(),
    ],
    action: "Add",
    change: async (values) => {
      const { id, key, priority = "normal" } = values;
      const value = jobValue(values.job_name, values.value);
      const delay = durationIn(values, "delay");
      const headers = headersOf(values.headers);
      if (id !== "" && !isUnique) headers.push({ name: "x-opt-delivery-id", value: id });
      if (priority !== "normal") headers.push({ name: "x-opt-priority", value: priority });
      for (const one of Object.keys(BATCH_LABELS)) {
        if (values[one]) headers.push({ name: `x-opt-${one}`, value: values[one] });
      }
      /** @type {Place} */
      const { is_repeat } = await send(
        "POST",
        withQuery(topicPath(name, "/messages"), { delay: delay ? `${delay}ms` : null }),
        { key: key === "" ? null : key, value, headers, unique_id: id !== "" && isUnique ? id : undefined },
      ).catch(batches ? withLabels : null);
      if (is_repeat) throw new Error("The queue has dropped the job, because its id came before. Give it another id.");
      if (values.after) return "The job is added, and follows the batch.";
      return delay ? "The job is added, and waits for its time." : "The job is added.";
    },
    done,
  });
}

/** @param {string} typed @param {string} name @param {string} verb */
function checkName(typed, name, verb) {
  if (typed !== name) throw new Error(`The name differs. Type ${name} to ${verb} this queue.`);
}

const nameField = () => field("Type the name of the queue", input("typed", { required: true }));

/** @param {string} name @param {() => void} done */
function purge(name, done) {
  ask({
    title: `Purge ${name}`,
    fields: [
      h("p", {}, "This deletes all ready, locked and waiting jobs. It cannot be undone. Dead letters stay."),
      nameField(),
    ],
    action: "Purge",
    destroys: true,
    change: async ({ typed }) => {
      checkName(typed, name, "purge");
      await send("POST", queuePath(name, "/purge"));
      return `The queue ${name} is purged.`;
    },
    done,
  });
}

/** @param {Queue} queue */
function deleteQueue({ name, ready, locked, waiting, dead }) {
  const box = "Also delete unfinished jobs and dead letters";
  const jobs = (ready ?? 0) + (locked ?? 0) + (waiting ?? 0);
  ask({
    title: `Delete ${name}`,
    fields: [
      h(
        "p",
        {},
        "This deletes the queue with its topic, its group, its schedules and its own dead letters. It cannot be undone. ",
        (jobs > 0 || !!dead) && h("strong", {}, `It has ${plural(jobs, "unfinished job")} and ${count(dead)} dead.`),
      ),
      nameField(),
      checkbox("force", box),
    ],
    action: "Delete",
    destroys: true,
    change: async ({ typed, force }) => {
      checkName(typed, name, "delete");
      await send("DELETE", withQuery(queuePath(name), { force: force && true })).catch((error) => {
        error.message = error.message.replace(/add --force.*/, `tick "${box}".`);
        throw error;
      });
      return `The queue ${name} is deleted.`;
    },
    done: () => location.assign("#/queues"),
  });
}

/** @param {Queue} queue @param {() => void} done */
export function queueButtons(queue, done) {
  const { name, paused } = queue;
  const toggle = async () => {
    await send("POST", queuePath(name, paused ? "/resume" : "/pause"));
    toast(`The queue ${name} ${paused ? "runs again" : "is paused"}.`);
    done();
  };
  return actions(
    changeButton("send", "Add job", () => addJob(queue, done), paused ? "" : "primary"),
    changeButton("change-settings", paused ? "Resume" : "Pause", toggle, paused ? "primary" : ""),
    rulesButton(queue, done),
    changeButton("purge", "Purge", () => purge(name, done), "danger"),
    changeButton("delete-topic", "Delete queue", () => deleteQueue(queue), "danger"),
  );
}

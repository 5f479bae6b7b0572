// The buttons of a whole queue, and their dialogs: add a job, pause, purge and delete.
import { produce, queuePath, send } from "./api.js";
import { WHEN_WORDS } from "./batch-view.js";
import { askToDelete, checkName, nameField } from "./deletion.js";
import { h } from "./dom.js";
import { jobValue } from "./envelope.js";
import { plural } from "./format.js";
import { act, ask, askAbout, field, fieldRow, input, prioritySelect, select } from "./forms.js";
import { toast } from "./page.js";
import { durationField, durationIn, rulesButton } from "./queue-rules.js";
import { headersField, headersOf } from "./send-message.js";
import { actions, changeButton } from "./widgets.js";

/** @import {Purged, Queue} from "#api" */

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
      const { is_repeat } = await produce(
        name,
        { key: key === "" ? null : key, value, headers, unique_id: id !== "" && isUnique ? id : undefined },
        { delay: delay ? `${delay}ms` : null },
      ).catch(batches ? withLabels : null);
      if (is_repeat) throw new Error("The queue has dropped the job, because its id came before. Give it another id.");
      if (values.after) return "The job is added, and follows the batch.";
      return delay ? "The job is added, and waits for its time." : "The job is added.";
    },
    done,
  });
}

/** @param {Queue} queue @param {() => void} done */
function purge({ name, batches, awaiting_children }, done) {
  /** @param {object} body @returns {Promise<Purged>} */
  const request = (body) => send("POST", queuePath(name, "/purge"), body);
  askAbout(
    () => request({ dry_run: true }),
    ({ purged, cancels, ends }) => ({
      title: `Purge ${name}`,
      fields: [
        h(
          "p",
          {},
          `This ${cancels ? "cancels" : "deletes"} `,
          h("strong", {}, plural(purged, "unfinished job")),
          ". It cannot be undone. Dead letters stay, and so do jobs that are added from now on. ",
          cancels ? "Finished jobs stay too." : "Finished jobs that the queue still lists are deleted too.",
          batches && " A member of a batch counts as failed.",
          !!awaiting_children && " Unfinished children of these jobs are cancelled.",
        ),
        nameField("queue"),
      ],
      action: "Purge",
      destroys: true,
      change: async ({ typed }) => {
        checkName(typed, name);
        return `The queue ${name} is purged of ${plural((await request({ ends })).purged, "job")}.`;
      },
      done,
    }),
  );
}

/** @param {string} name */
function deleteQueue(name) {
  askToDelete("queue", name, ({ topics = [] }) => [
    h("p", {}, `This deletes the queue with its group, and these topics: ${topics.join(", ")}. It cannot be undone.`),
  ]);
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
    changeButton("change-settings", paused ? "Resume" : "Pause", () => act(toggle), paused ? "primary" : ""),
    rulesButton(queue, done),
    changeButton("purge", "Purge", () => purge(queue, done), "danger"),
    changeButton("delete-topic", "Delete queue", () => deleteQueue(name), "danger"),
  );
}

// The list of queues, and the dialog that creates one.
import { get, send } from "./api.js";
import { h, replace } from "./dom.js";
import { count, duration, rounded } from "./format.js";
import { ask, checkbox, field, fieldRow, input } from "./forms.js";
import { pagedList } from "./list.js";
import { routes } from "./page.js";
import { isFailing } from "./queue-problems.js";
import { Rates } from "./rates.js";
import { badge, changeButton, heading, link, muted, notice, table } from "./widgets.js";

/** @import {Queue, Queues, Warned} from "#api" */

/**
 * The jobs that have left the queue since it began, in any way.
 * @param {Pick<Queue, "written" | "ready" | "locked" | "waiting">} counts
 */
function finishedOf({ written, ready, locked, waiting }) {
  return written === null || ready === null || locked === null || waiting === null
    ? null
    : written - ready - locked - waiting;
}

/** @param {() => void} done */
function createQueue(done) {
  const number = (/** @type {string} */ name, /** @type {number} */ placeholder) =>
    input(name, { type: "number", min: 1, placeholder });
  /** @param {import("./forms.js").Values} values @param {boolean} dry_run @returns {Promise<Queue & Warned>} */
  const create = ({ name, tries, lock, ordered }, dry_run) =>
    send("POST", "api/queues", {
      name,
      tries: Number(tries) || undefined,
      lock_ms: Number(lock) * 1000 || undefined,
      ordered: ordered !== undefined,
      dry_run,
    });
  ask({
    title: "Create a queue",
    fields: [
      field("Name", input("name", { required: true })),
      fieldRow(field("Tries of a job", number("tries", 5)), field("Lock of a job, in seconds", number("lock", 30))),
      checkbox("ordered", "Run the jobs of one key in their order"),
      muted("A job stays until it is finished. After its last try it becomes a dead letter."),
    ],
    action: "Create",
    warning: (values) => create(values, true).then(({ warning }) => warning && notice("warn", warning)),
    change: (values) => create(values, false).then(({ name }) => `The queue ${name} is created.`),
    done,
  });
}

/** @param {Queue} queue */
function nameCell(queue) {
  const { name, copy, paused, has_workers, limited_by, blocking_key, retrying } = queue;
  return [
    link(routes.queue("queues", name), name),
    isFailing(queue) && [" ", badge("bad", "failing")],
    !!retrying &&
      h("a", { class: "narrow", href: routes.jobs(name, "retrying") }, badge("warn", `${count(retrying)} retrying`)),
    copy && [" ", badge("plain", "copy")],
    paused && [" ", badge("warn", "paused")],
    has_workers === false && [" ", badge("plain", "no workers")],
    limited_by && [" ", badge("plain", `at its ${limited_by} limit`)],
    blocking_key && [" ", badge("plain", `${count(blocking_key.jobs)} behind one key`)],
  ];
}

/** @param {import("./page.js").Page} page */
export function show(page) {
  const [added, finished] = [new Rates(), new Rates()];
  const list = pagedList(page, "Filter queues", async (slice, signal, order) => {
    /** @type {Queues} */
    const { total, queues } = await get("api/queues", slice, signal);
    const addedPerSecond = added.next(queues.map(({ name, written }) => [name, written]));
    const finishedPerSecond = finished.next(queues.map((one) => [one.name, finishedOf(one)]));
    return {
      total,
      content: table(
        queues,
        [
          { title: "Queue", sort: "name", kind: "grow queue-name", cell: nameCell },
          { title: "Ready", sort: "ready", kind: "number", cell: ({ ready }) => count(ready) },
          { title: "Locked", sort: "locked", kind: "number", cell: ({ locked }) => count(locked) },
          { title: "Waiting", sort: "waiting", kind: "number", cell: ({ waiting }) => count(waiting) },
          {
            title: "Retrying",
            sort: "retrying",
            kind: "number wide",
            cell: ({ name, retrying }) =>
              retrying ? link(routes.jobs(name, "retrying"), count(retrying)) : count(retrying),
          },
          {
            title: "Dead",
            sort: "dead",
            kind: "number",
            cell: ({ dead }) => (dead ? badge("bad", count(dead)) : count(dead)),
          },
          {
            title: "Oldest ready",
            sort: "oldest_ready_ms",
            kind: "number wide",
            cell: ({ ready, oldest_ready_ms }) => duration(ready ? oldest_ready_ms : null),
          },
          { title: "Added/s", kind: "number wide", cell: ({ name }) => rounded(addedPerSecond.get(name)) },
          { title: "Finished/s", kind: "number wide", cell: ({ name }) => rounded(finishedPerSecond.get(name)) },
        ],
        slice.filter
          ? "No queue has this text in its name."
          : ["There are no queues yet. This command creates one:", h("br"), h("code", {}, "kontiki queue create jobs")],
        order,
      ),
    };
  });
  replace(
    page.root,
    heading(
      "Queues",
      null,
      changeButton("create-topic", "Create queue", () => createQueue(list.refresh), "primary"),
    ),
    h(
      "p",
      { class: "muted" },
      "A ready job needs a worker, and a locked job has one. A waiting job is delayed, between two tries, " +
        "or held back by its key or a batch. A dead job has failed for good.",
    ),
    list.element,
  );
}

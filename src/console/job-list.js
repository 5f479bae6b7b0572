// The jobs of a queue in one state, page by page, with a filter, a selection and a search.
import { ApiError, refusable } from "./api.js";
import { batchLines } from "./batch-view.js";
import { h, replace, update } from "./dom.js";
import { dataOf } from "./envelope.js";
import { count, duration, localTime, plural } from "./format.js";
import { input, valuesOf } from "./forms.js";
import { jobButtons } from "./job-changes.js";
import { filterForm, filterQuery, isNarrowed, sweepButtons } from "./job-filter.js";
import { fetchPage } from "./job-pages.js";
import { progressOf } from "./job-reports.js";
import {
  findJob,
  lockOf,
  nameOf,
  openDeadJob,
  outcomeOf,
  priorityOf,
  stateOf,
  triesOf,
  verbOf,
  waitOf,
} from "./job-view.js";
import { cursorPager } from "./list.js";
import { lineOf } from "./message-view.js";
import { explain, routes, toast } from "./page.js";
import { actions, button, link, muted, named, notice, table } from "./widgets.js";

/** @import {Job, Queue} from "#api" */
/** @import {JobPage, Place} from "./job-pages.js" */
/** @import {JobChange} from "./job-changes.js" */
/** @typedef {import("./widgets.js").Column<Job>} Column */
/** @import {Filter, State} from "./job-filter.js" */

const DATA_CHARACTERS = 300;

/** The meaning of each state, and the column that only it has. @type {Record<State, [string, Column?]>} */
const STATES = {
  ready: ["A worker can take these jobs."],
  locked: [
    "Workers have these jobs now.",
    { title: "Locked by", kind: "wide", cell: (job) => h("div", {}, lockOf(job), progressOf(job, false)) },
  ],
  waiting: [
    "These jobs wait for a time, their key, a batch, a signal or their children.",
    { title: "Waits for", kind: "wide", cell: waitOf },
  ],
  retrying: [
    "These jobs have failed or were snoozed, and wait for their next try.",
    { title: "Waits for", kind: "wide", cell: waitOf },
  ],
  unfinished: [
    "These jobs are ready, locked or waiting.",
    { title: "State", kind: "wide", cell: (job) => waitOf(job) ?? job.state },
  ],
  dead: ["These jobs have failed for good. A redrive gives them new tries."],
  finished: [
    "The newest jobs come first.",
    {
      title: "Outcome",
      kind: "wide",
      cell: (job) => [
        outcomeOf(job),
        typeof job.run_ms === "number" && h("small", {}, ` ${verbOf(job.outcome)} for ${duration(job.run_ms)}`),
      ],
    },
  ],
  any: [
    "Unfinished jobs come first, then the dead and finished ones that are still kept.",
    {
      title: "State",
      kind: "wide",
      cell: (job) => [stateOf(job), job.why === "batch" && h("small", {}, " for a batch")],
    },
  ],
};

/** @param {string} label @param {boolean} checked @param {() => void} onchange */
function tickBox(label, checked, onchange) {
  return h("label", { class: "tick" }, h("input", { type: "checkbox", "aria-label": label, checked, onchange }));
}

/**
 * The name, the id and the key share a column, which leaves the room to the data.
 * @param {Job} job
 */
function jobCell(job) {
  const onclick = (/** @type {MouseEvent} */ event) => {
    if (!job.letter || event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    openDeadJob(job, job.letter).catch((error) => toast(explain(error)));
  };
  const { parent } = job;
  const title = job.id ?? "Partition and offset";
  return [
    job.name && h("div", { title: job.name }, h("strong", {}, named(job.name))),
    h("a", { href: routes.job(job.topic, job), class: "row-link", title, onclick }, named(nameOf(job))),
    job.key !== null && h("div", { class: "muted" }, h("small", {}, "key "), lineOf(job, 0)),
    job.priority && h("div", { class: "muted" }, h("small", {}, "priority "), priorityOf(job)),
    parent &&
      h(
        "div",
        { class: "muted" },
        h("small", {}, "child of "),
        link(routes.job(parent.queue, parent), `${parent.queue} ${parent.partition}:${parent.offset}`),
      ),
    ...batchLines(job),
  ];
}

/** @param {Job} job */
function dataLine(job) {
  const data = dataOf(job);
  return h(
    "div",
    { class: "wrapped" },
    data === undefined ? lineOf(job, 1) : h("code", {}, data.slice(0, DATA_CHARACTERS)),
  );
}

export class JobList {
  /** @type {Filter} */
  filter = { state: "ready" };
  /** @type {JobChange[]} */
  changes = [];
  /** The cursors of the pages after the first, up to the one that is shown. @type {Place[]} */
  cursors = [];
  /** Null while it loads. @type {JobPage | ApiError | null} */
  #found = null;
  /** A page with a selection is not loaded again, so its rows stay under the pointer. @type {Set<Job>} */
  #selected = new Set();
  #isTurning = false;
  /** @type {Queue | null} */
  #queue = null;
  #name;
  #reload;
  #choose;
  #form = h("div");
  #tools = h("div");
  #body = h("div", { class: "stack" }, h("p", { class: "card empty loading" }, "Loading…"));
  #search = h(
    "form",
    { role: "search", onsubmit: (/** @type {SubmitEvent} */ event) => this.#find(event) },
    input("id", {
      type: "search",
      required: true,
      placeholder: "Find a job by id or data",
      "aria-label": "Find a job by id or data",
      "aria-keyshortcuts": "/",
    }),
  );
  element = h(
    "section",
    { class: "jobs", "aria-label": "Jobs" },
    h("header", {}, this.#tools, this.#search),
    this.#form,
    this.#body,
  );

  /**
   * @param {string} name of the queue @param {(hasChanged: boolean) => void} reload makes the page call `load`
   * @param {(filter: Filter) => void} choose makes the page call `turnTo`
   */
  constructor(name, reload, choose) {
    this.#name = name;
    this.#reload = reload;
    this.#choose = choose;
  }

  get state() {
    return this.filter.state;
  }

  get #isSearch() {
    return this.filter.value_contains !== undefined;
  }

  /** The form has this filter already, and keeps its focus. @param {Filter} filter */
  #filterBy = (filter) => {
    this.filter = filter;
    this.#found = null;
    this.#choose(filter);
  };

  /** Goes to a page. @param {Filter} filter @param {Place[]} cursors */
  turnTo(filter, cursors = []) {
    if (filter !== this.filter) replace(this.#form, filterForm(filter, this.#filterBy));
    if (filterQuery(filter) !== filterQuery(this.filter)) this.#found = null;
    this.filter = filter;
    this.cursors = cursors;
    this.#isTurning = true;
    this.#selected.clear();
    this.#draw();
  }

  /** @param {AbortSignal} signal */
  async load(signal) {
    if (this.#selected.size > 0 || (this.#found instanceof ApiError && this.#found.status === 403)) return;
    // A search reads many jobs, so a poll does not repeat it.
    if (this.#isSearch && !this.#isTurning && !(this.#found instanceof ApiError)) return;
    const found = await refusable(fetchPage(this.#name, this.filter, this.cursors.at(-1), signal));
    if (signal.aborted || (this.#selected.size > 0 && !this.#isTurning)) return;
    this.#selected.clear();
    this.#found = found;
    this.#isTurning = false;
  }

  /** @param {Queue} queue */
  show(queue) {
    this.#queue = queue;
    this.#draw();
  }

  #changed = () => {
    this.#selected.clear();
    this.#isTurning = true;
    this.#reload(true);
  };

  /** @param {SubmitEvent} event */
  #find(event) {
    event.preventDefault();
    const { id } = valuesOf(this.#search);
    findJob(this.#name, id).then(
      (job) => this.element.isConnected && location.assign(routes.job(job.topic, job.id === id ? { id } : job)),
      (error) => (error.status === 404 ? this.#choose({ state: "any", value_contains: id }) : toast(explain(error))),
    );
  }

  /** @param {Job[]} jobs @param {boolean} isSelected */
  #select(jobs, isSelected) {
    for (const job of jobs) this.#selected[isSelected ? "add" : "delete"](job);
    this.#draw();
  }

  /** @param {Job[]} choosable @returns {Column} */
  #tickColumn(choosable) {
    const areAll = choosable.length === this.#selected.size;
    return {
      title: tickBox("Select all jobs of this page", areAll, () => this.#select(choosable, !areAll)),
      kind: "ticks",
      cell: (job) =>
        choosable.includes(job) &&
        tickBox(`Select ${nameOf(job)}`, this.#selected.has(job), () => this.#select([job], !this.#selected.has(job))),
    };
  }

  /** @param {Job[]} jobs @param {Queue} queue @returns {Column[]} */
  #columns(jobs, queue) {
    const own = STATES[this.state][1];
    const choosable = jobs.filter((job) => this.changes.some(({ fits }) => fits(job)));
    /** @type {(Column | false | undefined)[]} */
    const columns = [
      choosable.length > 0 && this.#tickColumn(choosable),
      { title: "Job", kind: "key lines", cell: jobCell },
      {
        title: "Age",
        kind: "number wide",
        cell: ({ timestamp_ms, age_ms }) => h("span", { title: localTime(timestamp_ms) }, duration(age_ms)),
      },
      { title: "Tries", kind: "number wide", cell: (job) => triesOf(job, queue) },
      own,
      {
        title: jobs.some(({ last_error }) => last_error) ? "Data and last error" : "Data",
        kind: "grow lines",
        cell: (job) => [
          dataLine(job),
          job.last_error && h("div", { class: "error wrapped", title: job.last_error }, named(job.last_error)),
          h("div", { class: "narrow" }, own?.cell(job)),
        ],
      },
      choosable.length > 0 && {
        title: "",
        kind: "wide",
        cell: (job) => actions(jobButtons(this.changes, [job], this.#changed)),
      },
    ];
    return columns.filter((one) => !!one);
  }

  /** @param {Place | null} next the cursor of the next page */
  #pager(next) {
    const turn = (/** @type {Place[]} */ to) => {
      if (this.#isTurning) return; // the buttons still belong to the old page
      this.turnTo(this.filter, to);
      this.#reload(false);
    };
    return cursorPager(this.cursors, next, turn, this.#isSearch ? "Search further" : "Next");
  }

  /** @param {Queue} queue */
  #buttonsForAll({ dead_letters: letters }) {
    const { state, ...rest } = this.filter;
    if (!isNarrowed(this.filter) || state === "finished" || state === "any") return null;
    if (state === "ready" || state === "locked") {
      return button("Show all unfinished ones", () => this.#choose({ ...rest, state: "unfinished" }), "small");
    }
    if (state !== "dead") return sweepButtons(this.#name, this.filter, this.#changed);
    const choice = { ...rest, topic: this.#name };
    return this.changes.map(
      ({ text, destroys, forAllLetters }) =>
        letters &&
        forAllLetters &&
        button(
          `${text} all of these`,
          () => forAllLetters(letters, choice, this.#changed),
          destroys ? "small danger" : "small",
        ),
    );
  }

  #draw() {
    const [found, queue, selected] = [this.#found, this.#queue, [...this.#selected]];
    update(
      this.#tools,
      selected.length > 0
        ? actions(
            h("strong", {}, `${count(selected.length)} selected`),
            jobButtons(this.changes, selected, this.#changed),
            muted("The list stands still."),
          )
        : actions(muted(STATES[this.state][0]), queue && this.#buttonsForAll(queue)),
    );
    if (found instanceof ApiError) return update(this.#body, notice("plain", found.message));
    if (!found || !queue) return update(this.#body, h("p", { class: "card empty loading" }, "Loading…"));
    const isWhole = this.cursors.length === 0 && found.next === null;
    const empty = `${isWhole ? "The queue" : "This page"} has no ${isNarrowed(this.filter) || this.state === "any" ? "such" : this.state} jobs.`;
    const reach = `Searched ${plural(found.searched, "job")}${found.next ? " so far" : ", to the end of the list"}.`;
    update(
      this.#body,
      found.refusal && notice("warn", "Dead jobs are left out. ", found.refusal),
      this.#isSearch && muted(reach),
      table(found.jobs, this.#columns(found.jobs, queue), empty),
      this.#pager(found.next),
    );
  }
}

// The tab Batches of a queue: its batches page by page, or the one that has a name.
import { ApiError, get, queuePath, refusable } from "./api.js";
import { batchBar, findBatch } from "./batch-view.js";
import { h, update } from "./dom.js";
import { UNKNOWN, count, plural } from "./format.js";
import { input } from "./forms.js";
import { cursorPager } from "./list.js";
import { routes } from "./page.js";
import { actions, button, link, muted, named, notice } from "./widgets.js";

/** @import {Batch, Batches, Queue} from "#api" */

const ROWS = 20;
const COUNTED_MAX = 100;
const SEARCH_LABEL = "Find a batch by its whole name";

/** @param {string} queue @param {Batch} batch */
function batchRow(queue, batch) {
  const { name, total, failed } = batch;
  return h(
    "li",
    {},
    h("strong", {}, named(name)),
    batchBar(queue, batch),
    actions(
      failed > 0 && link(routes.jobs(queue, "dead", { batch: name }), "Dead members"),
      total > 0 && link(routes.jobs(queue, "any", { batch: name }), plural(total, "member")),
      link(routes.jobs(queue, "any", { after: name }), "Followers"),
    ),
  );
}

/** @param {Queue} queue */
function firstSteps({ name, batches }) {
  if (!batches) return "Batches are off. Turn them on in the queue's settings, so that a job can run after others.";
  return [
    "The queue has no batches. These commands add two members, and a follower that runs after them:",
    [h("br"), h("code", {}, `seq 2 | kontiki produce ${name} --batch parts`)],
    [h("br"), h("code", {}, `echo sum | kontiki produce ${name} --after parts`)],
  ];
}

export class BatchList {
  /** The name that the user looks for. It is empty for all batches. */
  wanted;
  /** The text of the tab's count. It is null while the queue needs no such tab. @type {string | null} */
  amount = null;
  /** The cursors of the pages after the first, up to the one that is shown. @type {string[]} */
  cursors = [];
  /** It is null while it loads. @type {Batches | ApiError | null} */
  #found = null;
  /** @type {Queue | null} */
  #queue = null;
  #reload;
  #tools = h("div");
  #body = h("div", { class: "stack" });
  #input = input("batch", {
    type: "search",
    placeholder: SEARCH_LABEL,
    "aria-label": SEARCH_LABEL,
    "aria-keyshortcuts": "/",
  });
  element = h(
    "section",
    { class: "batches", "aria-label": "Batches" },
    h("header", {}, this.#tools, h("form", { role: "search", onsubmit: (event) => this.#find(event) }, this.#input)),
    this.#body,
  );

  /** @param {URLSearchParams} query of the page's address @param {() => void} reload makes the page call `load` */
  constructor(query, reload) {
    this.isOpen = query.get("tab") === "batches";
    this.wanted = this.#input.value = (this.isOpen && query.get("batch")) || "";
    this.#reload = reload;
    this.#input.oninput = () => this.#input.value === "" && this.wanted !== "" && this.open();
    this.#draw();
  }

  get isOpen() {
    return !this.element.hidden;
  }

  set isOpen(isOpen) {
    this.element.hidden = !isOpen;
  }

  /** Shows the first page of all batches. */
  open() {
    this.isOpen = true;
    this.#input.value = "";
    this.#lookFor("");
  }

  /** @param {Queue} queue @param {AbortSignal} signal */
  async load(queue, signal) {
    // A queue may still have followers after its setting was turned off.
    const isNeeded = this.isOpen || queue.batches || !!queue.followers;
    const [first, found] = await Promise.all([
      isNeeded && this.#page(queue.name, { limit: COUNTED_MAX }, signal),
      this.isOpen && this.#fetch(queue.name, signal),
    ]);
    signal.throwIfAborted();
    if (!first) this.amount = null;
    else if (first instanceof ApiError) this.amount = UNKNOWN;
    else this.amount = `${count(first.batches.length)}${first.cursor === null ? "" : "+"}`;
    this.#found = found || null;
    this.#queue = queue;
    this.#draw();
  }

  /**
   * @param {string} queue @param {import("./api.js").Query} query @param {AbortSignal} signal
   * @returns {Promise<Batches | ApiError>}
   */
  #page(queue, query, signal) {
    return refusable(get(queuePath(queue, "/batches"), query, signal));
  }

  /** @param {string} queue @param {AbortSignal} signal @returns {Promise<Batches | ApiError>} */
  async #fetch(queue, signal) {
    if (this.wanted === "") return this.#page(queue, { limit: ROWS, cursor: this.cursors.at(-1) }, signal);
    const found = await findBatch(queue, this.wanted, signal);
    return found instanceof ApiError ? found : { batches: found ? [found] : [], cursor: null };
  }

  /** @param {SubmitEvent} event */
  #find(event) {
    event.preventDefault();
    this.#lookFor(this.#input.value.trim());
  }

  /** @param {string} wanted */
  #lookFor(wanted) {
    this.wanted = wanted;
    this.#found = null;
    this.#draw();
    this.#turnTo([]);
  }

  /** The old page stays until the new one has come, so its buttons keep the focus. @param {string[]} cursors */
  #turnTo(cursors) {
    this.cursors = cursors;
    this.#reload();
  }

  /** @param {Queue} queue */
  #emptyWords(queue) {
    if (this.wanted === "") return this.cursors.length > 0 ? "This page has no batches." : firstSteps(queue);
    return [
      ["No batch is called ", h("code", {}, named(this.wanted)), ". "],
      "The queue forgets a batch some time after its jobs have ended. ",
      ["It may still have ", link(routes.jobs(queue.name, "any", { batch: this.wanted }), "members")],
      [" or ", link(routes.jobs(queue.name, "any", { after: this.wanted }), "followers"), "."],
    ];
  }

  #draw() {
    const [found, queue] = [this.#found, this.#queue];
    update(
      this.#tools,
      this.wanted === ""
        ? muted("The newest batches come first. A member that is dead, cancelled or purged counts as failed.")
        : button("Show all batches", () => this.open(), "small"),
    );
    if (found instanceof ApiError) return update(this.#body, notice("plain", found.message));
    if (!found || !queue) return update(this.#body, h("p", { class: "card empty loading" }, "Loading…"));
    const rows = found.batches.map((batch) => batchRow(queue.name, batch));
    update(
      this.#body,
      rows.length > 0 ? h("ul", { class: "card" }, rows) : h("p", { class: "card empty" }, this.#emptyWords(queue)),
      cursorPager(this.cursors, found.cursor, (cursors) => this.#turnTo(cursors)),
    );
  }
}

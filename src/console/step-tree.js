// The steps of a job as a tree: a call has children, and a child has steps. Only the open branches are loaded.
import { ApiError, get, queuePath, refusable } from "./api.js";
import { h } from "./dom.js";
import { count, plural } from "./format.js";
import { stateOf, waitOf } from "./job-view.js";
import { turnButton } from "./list.js";
import { childLines, stepLines } from "./step-view.js";
import { actions, muted, named, notice, section } from "./widgets.js";

/** @import {Child as ChildJob, Children, Job, Step} from "#api" */
/** @import {Child} from "./dom.js" */
/** @import {JobPlace} from "./step-view.js" */
/**
 * The job that has some steps. Those of a failed child stand `within` its parent.
 * @typedef {JobPlace & {within?: string, hasEnded: boolean}} Owner
 */
/** The children that an open call lists. @typedef {{state: ChildJob["state"] | "", skip: number}} Listing */

const CHILDREN_SHOWN = 20;
const CALLS_OPEN_AT_FIRST = 3;
const FILTERS = /** @type {const} */ ([
  ["failed", "failed"],
  ["unfinished", "unfinished"],
  ["accepted", "succeeded"],
]);

/** @param {Job} job @returns {Owner} */
function ownerOf({ topic, partition, offset, state }) {
  return { queue: topic, partition, offset, hasEnded: state === "dead" || state === "finished" };
}

/** @param {string} text @param {boolean} isPressed @param {() => void} onclick */
function toggle(text, isPressed, onclick) {
  return h("button", { type: "button", class: "small", "aria-pressed": String(isPressed), onclick }, text);
}

export class StepTree {
  /** The user's choice for each call, by its path. Null: closed. @type {Map<string, Listing | null>} */
  #listings = new Map();
  /** The paths of the children that show their steps. @type {Set<string>} */
  #openChildren = new Set();
  #refresh;

  /** @param {() => void} refresh makes the page call `load` */
  constructor(refresh) {
    this.#refresh = refresh;
  }

  /** The section, or null for a job without steps. @param {Job} job @param {AbortSignal} signal */
  async load(job, signal) {
    const { steps, lost_steps: lost } = job;
    if (!steps?.length && !lost) return null;
    return section(
      "Steps",
      null,
      !!lost && notice("bad", `The broker has lost ${plural(lost, "further step")} of this job.`),
      !!steps?.length && h("div", { class: "card" }, await this.#steps(ownerOf(job), steps, "", signal)),
    );
  }

  /** @param {Owner} owner @param {Step[]} steps @param {string} path @param {AbortSignal} signal */
  async #steps(owner, steps, path, signal) {
    const open = steps.filter(({ kind, state }) => kind === "call" && state !== "done").slice(-CALLS_OPEN_AT_FIRST);
    const items = steps.map(async (step) =>
      h(
        "li",
        {},
        ...stepLines(step, owner.hasEnded ? null : owner, this.#refresh),
        step.kind === "call" &&
          (await this.#call(owner, step, `${path}/${encodeURIComponent(step.name)}`, open.includes(step), signal)),
      ),
    );
    return h("ol", { class: "tree" }, await Promise.all(items));
  }

  /**
   * @param {Owner} owner @param {Step} call @param {string} path @param {boolean} isOpenAtFirst
   * @param {AbortSignal} signal @returns {Promise<Child>}
   */
  async #call(owner, call, path, isOpenAtFirst, signal) {
    const { count: all } = call;
    if (!all) return muted(all === 0 ? "It has no children." : "Its children are not known yet.");
    /** @type {Listing} */
    const usual = { state: call.failed && all > CHILDREN_SHOWN ? "failed" : "", skip: 0 };
    const listing = this.#listings.has(path) ? this.#listings.get(path) : isOpenAtFirst ? usual : null;
    const choose = (/** @type {Listing | null} */ chosen) => {
      this.#listings.set(path, chosen);
      this.#refresh();
    };
    const filter = (/** @type {Listing["state"]} */ state, /** @type {string} */ text) =>
      toggle(text, listing?.state === state, () => choose(listing?.state === state ? null : { state, skip: 0 }));
    const filters = h(
      "div",
      { class: "tree-head" },
      filter("", all === 1 ? "1 child" : `${count(all)} children`),
      FILTERS.map(
        ([state, words]) =>
          (!!call[state] || listing?.state === state) && filter(state, `${count(call[state])} ${words}`),
      ),
    );
    if (!listing) return filters;
    const { queue, partition, offset, within } = owner;
    const query = { partition, offset, within, step: call.name, ...listing, limit: CHILDREN_SHOWN };
    /** @type {Children | ApiError} */
    const found = await refusable(get(queuePath(queue, "/job/children"), query, signal));
    if (found instanceof ApiError) return [filters, notice("plain", found.message)];
    const { total, children } = found;
    const { skip } = listing;
    if (skip > 0 && skip >= total) {
      // The list has shrunk.
      this.#listings.set(path, { ...listing, skip: 0 });
      return this.#call(owner, call, path, isOpenAtFirst, signal);
    }
    const items = children.map((child) => this.#child(owner, child, `${path}/${child.index}`, signal));
    const last = Math.floor((total - 1) / CHILDREN_SHOWN) * CHILDREN_SHOWN;
    const turn = (/** @type {string} */ text, /** @type {number} */ to) =>
      turnButton(text, to === skip || to < 0 || to > last, () => choose({ ...listing, skip: to }));
    return [
      filters,
      total === 0 ? muted("It has no such children.") : h("ol", { class: "tree" }, await Promise.all(items)),
      total > CHILDREN_SHOWN &&
        actions(
          muted(`${count(skip + 1)} to ${count(skip + children.length)} of ${count(total)}`),
          turn("First", 0),
          turn("Previous", skip - CHILDREN_SHOWN),
          turn("Next", skip + CHILDREN_SHOWN),
          turn("Last", last),
        ),
    ];
  }

  /**
   * @param {Owner} parent @param {ChildJob} child @param {string} path @param {AbortSignal} signal
   * @returns {Promise<HTMLElement>}
   */
  async #child(parent, child, path, signal) {
    const { queue, partition, offset, steps, within } = child;
    const isOpen = this.#openChildren.has(path);
    const flip = () => {
      this.#openChildren[isOpen ? "delete" : "add"](path);
      this.#refresh();
    };
    const isRunning = child.state === "unfinished" && offset !== undefined;
    /** @type {Child} */
    let inside = null;
    if (isOpen && steps) inside = await this.#steps({ ...parent, within, hasEnded: true }, steps, path, signal);
    else if (isOpen && isRunning) inside = await this.#runningChild({ queue, partition, offset }, path, signal);
    const opener = (!!steps || isRunning) && toggle("Details", isOpen, flip);
    return h("li", {}, ...childLines(child, opener), inside);
  }

  /** @param {JobPlace} place @param {string} path @param {AbortSignal} signal @returns {Promise<Child>} */
  async #runningChild({ queue, partition, offset }, path, signal) {
    /** @type {Job | ApiError} */
    const job = await refusable(get(queuePath(queue, "/job"), { partition, offset }, signal));
    if (job instanceof ApiError) return notice("plain", job.message);
    return [
      h("div", { class: "tree-head" }, job.name && named(job.name), stateOf(job), waitOf(job)),
      job.last_error && h("div", { class: "error wrapped", title: job.last_error }, named(job.last_error)),
      !!job.steps?.length && (await this.#steps(ownerOf(job), job.steps, path, signal)),
    ];
  }
}

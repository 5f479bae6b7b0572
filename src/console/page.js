// The life of a page: its address, its polls, and the place where its errors are shown.
import { ApiError, withQuery } from "./api.js";
import { byId, h, update } from "./dom.js";

/** @import {Query} from "./api.js" */

const POLL_MS = 5000;
const TOAST_MS = 6000;
// A long warning needs more time to be read.
const TOAST_MS_PER_LETTER = 100;

/** Addresses of pages. The names of groups may hold anything, so they travel in the query. */
export const routes = {
  /** @param {string} name @param {string} tab @param {Query} [query] */
  topic: (name, tab = "messages", query) => withQuery(`#/topics/${encodeURIComponent(name)}/${tab}`, query),
  /** @param {string} name */
  group: (name) => withQuery("#/consumers/group", { name }),
  /** @param {string} name @param {number} [version] */
  subject: (name, version) => withQuery("#/schemas/subject", { name, version }),
  /** @param {"queues" | "dead-letters" | "waiting"} kind @param {string} name */
  queue: (kind, name) => `#/${kind}/${encodeURIComponent(name)}`,
  /** @param {string} queue @param {string} state @param {Query} [filter] */
  jobs: (queue, state, filter) => withQuery(`#/queues/${encodeURIComponent(queue)}`, { state, ...filter }),
  /** @param {string} queue @param {string} [batch] */
  batches: (queue, batch) => withQuery(`#/queues/${encodeURIComponent(queue)}`, { tab: "batches", batch }),
  /** A place names one job, and an id its newest. @param {string} queue @param {Partial<import("#api").Job>} job */
  job: (queue, { id, partition, offset }) =>
    withQuery(`#/queues/${encodeURIComponent(queue)}/job`, offset === undefined ? { id } : { partition, offset }),
};

/** The sentence for a failure. @param {unknown} error */
export function explain(error) {
  return error instanceof Error ? error.message : String(error);
}

/** Whether the console itself has ended the request. @param {unknown} error */
export function isAborted(error) {
  return error instanceof DOMException && error.name === "AbortError";
}

/** Shows a failure above the page; null removes it. @param {string | null} sentence */
export function showFailure(sentence) {
  update(byId("failure"), sentence !== null && h("p", { class: "notice bad" }, sentence));
}

let toastTimer = 0;

/** Confirms a change for some seconds. @param {string} sentence */
export function toast(sentence) {
  update(byId("toast"), h("p", {}, sentence));
  clearTimeout(toastTimer);
  const shownMs = Math.max(TOAST_MS, TOAST_MS_PER_LETTER * sentence.length);
  toastTimer = window.setTimeout(() => update(byId("toast")), shownMs);
}

export class Page {
  #ended = new AbortController();

  /** @param {string} hash such as "#/topics/orders/messages?key=7" */
  constructor(hash) {
    const [path, query] = hash.replace(/^#\/?/, "").split(/\?(.*)/s);
    this.base = `#/${path}`;
    this.path = path.split("/").map(decodeURIComponent);
    this.query = new URLSearchParams(query);
    this.root = h("div", { class: "page" });
    /** Aborts when the user leaves the page. */
    this.signal = this.#ended.signal;
  }

  end() {
    this.#ended.abort();
  }

  /** Puts the state of a form into the address, so that it can be shared and reloaded. @param {Query} query */
  remember(query) {
    if (!this.signal.aborted) history.replaceState(null, "", withQuery(this.base, query));
  }

  /** Shows a failure, or removes it for null. Something that does not exist has no buttons. @param {unknown} error */
  report(error) {
    showFailure(error === null ? null : explain(error));
    this.root.classList.toggle("missing", error instanceof ApiError && error.status === 404);
  }

  /**
   * Runs `load` now, and 5 s after each run while the tab is visible. A failure leaves the last data on the page.
   * @param {(signal: AbortSignal) => Promise<void>} load
   * @returns {() => void} runs it at once, in place of a run that is under way
   */
  poll(load) {
    let timer = 0;
    let isDue = false;
    let running = new AbortController();
    const run = async () => {
      clearTimeout(timer);
      running.abort();
      running = new AbortController();
      const signal = AbortSignal.any([this.signal, running.signal]);
      isDue = document.hidden;
      if (isDue || signal.aborted) return;
      const failure = await load(signal).then(
        () => null,
        (error) => error,
      );
      if (signal.aborted) return;
      this.report(failure);
      this.root.classList.toggle("stale", failure !== null);
      timer = window.setTimeout(run, POLL_MS);
    };
    document.addEventListener("visibilitychange", () => isDue && run(), { signal: this.signal });
    run();
    return run;
  }
}

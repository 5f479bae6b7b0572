// One queue: its jobs by state, and below them its figures and its settings.
import { ApiError, get, queuePath, refusable, rightsOn, topicPath } from "./api.js";
import { BatchList } from "./batch-list.js";
import { allowedReasons, handleLetters, reasonButtons } from "./dead-letters.js";
import { h, replace, update } from "./dom.js";
import { count, duration, plural } from "./format.js";
import { allowedChanges } from "./job-changes.js";
import { FILTER_FIELDS, errorSection, filterQuery } from "./job-filter.js";
import { JobList } from "./job-list.js";
import { routes } from "./page.js";
import { queueButtons } from "./queue-changes.js";
import { COUNTS, headline, keySection, workerSection } from "./queue-figures.js";
import { Course } from "./queue-history.js";
import { failureWords, isFailing } from "./queue-problems.js";
import { limitWords, rulesSection } from "./queue-rules.js";
import { actions, button, heading, link, muted, named, notice, section, table, workCommand } from "./widgets.js";

/** @import {DeadLetters, Queue, QueueKeys, QueueStats} from "#api" */
/** @import {Filter, State} from "./job-filter.js" */

const READING_MS = 30_000; // between two requests for which the broker reads many records
const FEW_RETRIES = 10_000; // each poll groups so many by error
const REASONS_SHOWN_MAX = 5;
const TABS = /** @type {const} */ ([
  ...COUNTS.slice(0, -1),
  ["Retrying", "retrying"],
  ...COUNTS.slice(-1),
  ["Finished", "finished"],
]);

/** @param {Queue} queue */
function hindrances(queue) {
  const { name, paused, ready, limited_by: limit, blocking_key: blocking } = queue;
  return [
    isFailing(queue) && notice("bad", h("strong", {}, "The queue is failing."), " ", failureWords(queue)),
    paused && notice("warn", h("strong", {}, "The queue is paused."), " It takes new jobs, and gives none to workers."),
    !paused &&
      !!ready &&
      queue.has_workers === false &&
      notice("warn", h("strong", {}, "The queue has no workers."), " This command starts one: ", workCommand(name)),
    limit &&
      notice(
        "plain",
        `The limit of ${limit === "rate" ? limitWords(queue.rate, null) : limitWords(null, queue.concurrency)} holds ready jobs back.`,
      ),
    blocking &&
      notice(
        "plain",
        blocking.key
          ? [
              "The key ",
              link(routes.topic(name, "messages", { key: blocking.key, partition: blocking.partition }), blocking.key),
            ]
          : "One key", // the broker names it only to a user who may read the jobs
        ` holds up ${plural(blocking.jobs, "job")}. `,
        queue.ordered
          ? "They run when the first job of that key is finished."
          : "They run as the limit of each key allows.",
      ),
  ];
}

/**
 * @typedef {{href: string, title: string, amount: string, note?: string | false, tone?: string | false}} Tab
 * @param {Tab} tab @param {boolean} isCurrent @param {() => void} open
 */
function tabLink({ href, title, amount, note, tone }, isCurrent, open) {
  const onclick = (/** @type {MouseEvent} */ event) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault(); // a new page would lose the charts
    open();
  };
  return h(
    "a",
    { href, class: tone, "aria-current": isCurrent && "page", onclick },
    h("span", {}, title),
    h("strong", {}, amount),
    h("small", { class: "wide" }, note),
  );
}

/**
 * @param {Queue} queue @param {number | null} finished @param {State | null} current
 * @param {(filter: Filter) => void} choose @param {BatchList} batches
 */
function countTabs(queue, finished, current, choose, batches) {
  const { name, delayed, followers, sleeping, awaiting_signal, awaiting_children } = queue;
  /** @type {Partial<Record<State, string | false>>} */
  const notes = {
    ready: !!queue.ready && `oldest ${duration(queue.oldest_ready_ms)}`,
    waiting: [
      delayed && `${count(delayed)} delayed`,
      followers && plural(followers, "follower"),
      sleeping && `${count(sleeping)} sleeping`,
      awaiting_signal && `${count(awaiting_signal)} for a signal`,
      awaiting_children && `${count(awaiting_children)} for children`,
    ]
      .filter(Boolean)
      .join(",\n"),
    retrying: !!queue.retrying && "of the waiting",
    finished: typeof queue.keep_ms === "number" && `kept for ${duration(queue.keep_ms)}`,
  };
  const tabs = TABS.map(([title, state]) => {
    const jobs = state === "finished" ? finished : queue[state];
    const tone = !!jobs && (state === "dead" ? "bad" : state === "retrying" && "warn");
    const tab = { href: routes.jobs(name, state), title, amount: count(jobs), note: notes[state], tone };
    return tabLink(tab, state === current, () => choose({ state }));
  });
  const { amount, isOpen } = batches;
  const last =
    amount !== null && tabLink({ href: routes.batches(name), title: "Batches", amount }, isOpen, () => batches.open());
  return h("nav", { class: "counts", "aria-label": "States of jobs" }, tabs, last);
}

/** @param {string} queue @param {string} topic of the letters @param {AbortSignal} signal @param {() => void} done */
async function reasonSection(queue, topic, signal, done) {
  /** @type {DeadLetters | ApiError} */
  const found = await refusable(get(topicPath(topic, "/dead-letters"), { grouped: true, origin: queue }, signal));
  if (found instanceof ApiError) return section("Reasons", null, notice("plain", found.message));
  const own = found.reasons;
  const allowed = await allowedReasons(topic, found, signal);
  const redriveAll = () => handleLetters(topic, "redrive", `Redrive all dead jobs of ${queue}`, { topic: queue }, done);
  const hasMore = !found.is_complete || own.length > REASONS_SHOWN_MAX;
  return (
    own.length > 0 &&
    section(
      "Reasons",
      actions(
        muted(hasMore && "There are more than these. ", link(routes.queue("dead-letters", topic), "Show examples")),
        allowed.redrive.length > 0 && button("Redrive all", redriveAll, "small"),
      ),
      table(
        own.slice(0, REASONS_SHOWN_MAX),
        [
          { title: "Reason", kind: "grow prose", cell: ({ reason }) => named(reason || "no reason") },
          { title: "Jobs", kind: "number", cell: (one) => count(one.count) },
          { title: "", cell: (one) => reasonButtons(topic, one, allowed, done) },
        ],
        "",
      ),
    )
  );
}

/** @param {string} queue @param {AbortSignal} signal @param {() => void} done */
async function loadKeys(queue, signal, done) {
  /** @type {QueueKeys | ApiError} */
  const found = await refusable(get(queuePath(queue, "/keys"), {}, signal));
  return keySection(queue, found, done);
}

/** The filter in the page's address. @param {URLSearchParams} query @returns {Filter | undefined} */
function askedFilter(query) {
  const name = query.get("state");
  const fields = [...FILTER_FIELDS, "sort"].map((one) => [one, query.get(one) ?? undefined]);
  const state = name === "unfinished" || name === "any" ? name : TABS.find(([, one]) => one === name)?.[1];
  return state && { state, ...Object.fromEntries(fields) };
}

/**
 * A part of the page that is loaded less often than the rest, and twice at most for one subject. The first answer may
 * lag behind its subject: a job counts as dead before its letter is written.
 */
class SlowPart {
  element = h("div");
  #timeMs = -Infinity;
  /** @type {unknown} */
  #subject;
  #isConfirmed = false;

  expire() {
    this.#timeMs = -Infinity;
    this.#subject = undefined;
  }

  /** @param {string} subject @param {() => Promise<import("./dom.js").Child>} load */
  async show(subject, load) {
    if ((subject === this.#subject && this.#isConfirmed) || Date.now() < this.#timeMs + READING_MS) return;
    update(this.element, await load());
    this.#isConfirmed = subject === this.#subject;
    this.#subject = subject;
    this.#timeMs = Date.now();
  }
}

/** @param {import("./page.js").Page} page */
export function show(page) {
  const name = page.path[1];
  const [buttons, tabs, workers, rules] = [h("div"), h("div"), h("div"), h("div")];
  const summary = h("div", { class: "stack" });
  const remember = () => {
    const shown = batches.isOpen ? { tab: "batches", batch: batches.wanted || undefined } : list.filter;
    // The cursors are too long for an address. The browser keeps them for its Back button.
    history.replaceState(
      (batches.isOpen ? batches : list).cursors,
      "",
      `${page.base}?${filterQuery({ ...shown, span: course.span })}`,
    );
  };
  const turn = () => {
    remember();
    drawTabs();
    refresh();
  };
  const course = new Course(page.query.get("span"), turn);
  const batches = new BatchList(page.query, turn);
  const [reasons, errors, keys] = [new SlowPart(), new SlowPart(), new SlowPart()];
  const reload = () => {
    for (const part of [reasons, errors, keys]) part.expire();
    refresh();
  };
  const listChanged = (/** @type {boolean} */ hasChanged) => (hasChanged ? reload() : turn());
  const list = new JobList(name, listChanged, (filter) => choose(filter));
  let asked = askedFilter(page.query);
  if (asked) list.turnTo(asked, history.state ?? []);
  if (batches.isOpen) batches.cursors = history.state ?? [];
  /** The last answers. @type {{queue: Queue, stats: QueueStats | null} | null} */
  let known = null;

  const shownState = () => (batches.isOpen ? null : list.state);
  const drawTabs = () => {
    if (known) update(tabs, countTabs(known.queue, known.stats?.finished ?? null, shownState(), choose, batches));
    list.element.hidden = batches.isOpen;
    reasons.element.hidden = shownState() !== "dead";
    errors.element.hidden = shownState() !== "retrying";
  };
  const choose = (/** @type {Filter} */ filter) => {
    if (page.signal.aborted) return;
    if (filter.state !== list.state) errors.expire();
    asked = filter;
    batches.isOpen = false;
    list.turnTo(filter);
    turn();
  };

  const refresh = page.poll(async (signal) => {
    /** @type {[Queue, QueueStats | ApiError, unknown]} */
    const [queue, answer] = await Promise.all([
      get(queuePath(name), {}, signal),
      refusable(get(queuePath(name, "/stats"), {}, signal)),
      (known || asked) && !batches.isOpen && list.load(signal),
    ]);
    const letters = queue.dead_letters;
    if (!known || known.queue.dead_letters !== letters) {
      list.changes = allowedChanges(letters ? await rightsOn({ topic: letters }, signal) : []);
    }
    if (!known && !asked && !batches.isOpen) {
      const first = COUNTS.find(([, state]) => queue[state])?.[1] ?? "ready";
      list.turnTo({ state: isFailing(queue) && queue.retrying ? "retrying" : first });
      await list.load(signal);
    }
    await batches.load(queue, signal);
    const stats = answer instanceof ApiError ? null : answer;
    known = { queue, stats };
    update(buttons, queueButtons(queue, reload));
    update(summary, hindrances(queue), stats && headline(stats));
    drawTabs();
    list.show(queue);
    update(workers, workerSection(name, answer));
    update(rules, rulesSection(queue));
    if ((queue.retrying ?? 0) <= FEW_RETRIES) errors.expire();
    await Promise.all([
      course.show(queue, stats, signal),
      shownState() === "dead" &&
        letters &&
        reasons.show(`${letters} ${queue.dead}`, () => reasonSection(name, letters, signal, reload)),
      shownState() === "retrying" &&
        errors.show(`${queue.retrying} ${stats?.failed}`, () => errorSection(name, signal, choose, reload)),
      keys.show(`${queue.written} ${queue.ready} ${queue.locked} ${queue.waiting}`, () =>
        loadKeys(name, signal, reload),
      ),
    ]);
  });
  drawTabs();
  replace(
    page.root,
    heading(name, ["#/queues", "Queues"], buttons),
    summary,
    tabs,
    [reasons.element, errors.element, list.element, batches.element],
    course.element,
    h("div", { class: "halves" }, workers, keys.element),
    rules,
  );
}

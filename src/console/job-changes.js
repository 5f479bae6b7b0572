// The buttons that run, unlock, cancel, redrive and drop one job or a selection.
import { get, queuePath, rights, send, session } from "./api.js";
import { handleLetters } from "./dead-letters.js";
import { h } from "./dom.js";
import { count, plural } from "./format.js";
import { act, ask } from "./forms.js";
import { CANCELLED_MEMBER, SKIPPED_WAIT } from "./job-filter.js";
import { nameOf } from "./job-view.js";
import { toast } from "./page.js";
import { button, named, notice } from "./widgets.js";

/** @import {ChangedJobs, Job} from "#api" */
/**
 * @typedef {object} JobChange
 * @property {string} text of its button
 * @property {boolean} [destroys]
 * @property {(job: Job) => boolean} fits whether it has an effect on the job
 * @property {(jobs: Job[], done: () => void) => unknown} make
 * @property {(topic: string, choice: import("#api").ChosenLetters, done: () => void) => void} [forAllLetters]
 */

/** @param {Job[]} jobs */
const wordsFor = (jobs) => (jobs.length === 1 ? ["the job ", named(nameOf(jobs[0]))] : [plural(jobs.length, "job")]);

/**
 * The confirmation.
 * @param {"run" | "release" | "cancel"} verb @param {string} past @param {Job[]} jobs @param {object} [more] fields
 */
async function change(verb, past, jobs, more) {
  const places = jobs.map(({ partition, offset }) => ({ partition, offset }));
  const body = { jobs: places, ...more };
  /** @type {ChangedJobs} */
  const { count: changed } = await send("POST", queuePath(jobs[0].topic, `/jobs/${verb}`), body);
  const rest = changed < jobs.length ? ` The state of the other ${count(jobs.length - changed)} had changed.` : "";
  return `${plural(changed, "job")} ${changed === 1 ? "is" : "are"} ${past}.${rest}`;
}

/**
 * The same for a lock or a wait. A job that was delivered again has another one, which the user has not seen.
 * @param {"run" | "release"} verb @param {string} past @param {Job[]} jobs
 */
async function changeIfSame(verb, past, jobs) {
  const deliveryOf = (/** @type {Job} */ job) => `${job.state} ${job.delivery_count} ${job.started_ms}`;
  const now = await Promise.all(
    jobs.map(({ topic, partition, offset }) => get(queuePath(topic, "/job"), { partition, offset })),
  );
  if (jobs.every((job, index) => deliveryOf(job) === deliveryOf(now[index]))) return change(verb, past, jobs);
  throw new Error(
    "A job has gone on since the page showed it, so nothing has changed. Close this dialog, and look again.",
  );
}

/** @type {JobChange} */
const RUN = {
  text: "Run now",
  fits: ({ why }) => why === "delay" || why === "backoff" || why === "batch" || why === "sleep",
  make: (jobs, done) => {
    // Since the last poll, a job may have gone on to wait for a signal.
    const run = () => change("run", "due now", jobs, { spare_signals: true });
    const followers = jobs.filter(({ why }) => why === "batch").length;
    if (followers === 0) return act(() => run().then(toast).finally(done));
    return ask({
      title: ["Run ", ...wordsFor(jobs)],
      fields: [
        followers < jobs.length && h("p", {}, `The selection has ${plural(followers, "follower")}.`),
        notice("warn", SKIPPED_WAIT),
      ],
      action: "Run without waiting",
      destroys: true,
      change: run,
      done,
    });
  },
};

/** @type {JobChange} */
const TIME_OUT = {
  text: "Time out",
  fits: ({ why }) => why === "signal",
  make: (jobs, done) =>
    ask({
      title: ["Time out the wait of ", ...wordsFor(jobs)],
      fields: [
        h("p", {}, "The job goes on as if no signal had come in time, and fails unless it handles that."),
        h("p", {}, "This ends all signals and sleeps that it waits for."),
      ],
      action: "Time out",
      destroys: true,
      change: () => changeIfSame("run", "due now", jobs),
      done,
    }),
};

/** @type {JobChange} */
const UNLOCK = {
  text: "Unlock",
  fits: ({ worker }) => worker !== null,
  make: (jobs, done) =>
    ask({
      title: ["Unlock ", ...wordsFor(jobs)],
      fields: [
        h(
          "p",
          {},
          "The lock ends now, and the job loses no try. Do this when its worker has died. " +
            "If that worker still lives, the job may run twice at once. A cancelled job does not run again.",
        ),
      ],
      action: jobs.length === 1 ? "Unlock the job" : "Unlock the jobs",
      change: () => changeIfSame("release", "unlocked", jobs),
      done,
    }),
};

/** @type {JobChange} */
const CANCEL = {
  text: "Cancel",
  destroys: true,
  fits: ({ state }) => state !== "dead" && state !== "finished",
  make: (jobs, done) =>
    ask({
      title: ["Cancel ", ...wordsFor(jobs)],
      fields: [
        h(
          "p",
          {},
          "A cancelled job is not delivered again, and gets no dead letter. This cannot be undone.",
          jobs.some(({ state }) => state === "locked") && " A worker that has it may still finish it.",
          jobs.some(({ batch }) => batch) && ` ${CANCELLED_MEMBER}`,
          jobs.some(({ why }) => why === "children") && " Its unfinished children are cancelled too.",
          jobs.some(({ parent }) => parent) && " A cancelled child makes the call of its parent fail.",
        ),
      ],
      action: jobs.length === 1 ? "Cancel the job" : "Cancel the jobs",
      destroys: true,
      change: () => change("cancel", "cancelled", jobs),
      done,
    }),
};

/** @param {"Redrive" | "Drop"} text @param {"redrive" | "drop"} way @returns {JobChange} */
const letterChange = (text, way) => ({
  text,
  destroys: text === "Drop",
  fits: ({ letter }) => letter !== null,
  forAllLetters: (topic, choice, done) =>
    handleLetters(topic, way, `${text} the dead jobs that pass this filter`, choice, done),
  make: (jobs, done) => {
    const letters = jobs.flatMap(({ letter }) => letter ?? []);
    const ranges = letters.map(({ partition, offset }) => ({ partition, first: offset, last: offset }));
    handleLetters(letters[0].topic, way, [`${text} `, ...wordsFor(jobs)], { topic: jobs[0].topic, ranges }, done);
  },
});

/** The changes that this user may make. @param {typeof rights.may} onLetters the rights on the dead letters' topic */
export function allowedChanges(onLetters) {
  const may = (/** @type {NonNullable<typeof rights.may>[number]} */ name, own = rights.may) =>
    !session.read_only && own?.includes(name) !== false;
  return [
    may("send") && RUN,
    may("send") && TIME_OUT,
    may("send") && UNLOCK,
    may("cancel-waiting") && CANCEL,
    may("send") && may("finish-letters", onLetters) && letterChange("Redrive", "redrive"),
    may("finish-letters", onLetters) && letterChange("Drop", "drop"),
  ].filter((one) => one !== false);
}

/**
 * A button for each change that fits one of the jobs. It changes those that it fits.
 * @param {JobChange[]} changes @param {Job[]} jobs @param {() => void} done
 */
export function jobButtons(changes, jobs, done) {
  return changes.map(({ text, destroys, fits, make }) => {
    const fitting = jobs.filter(fits);
    const onclick = () => make(fitting, done);
    const words = fitting.length < jobs.length ? `${text} (${fitting.length})` : text;
    return fitting.length > 0 && button(words, onclick, destroys ? "small danger" : "small");
  });
}

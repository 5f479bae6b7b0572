// The filter of a list of jobs, the errors of the retries, and the dialogs that run or cancel all jobs of a filter.
import { ApiError, get, queuePath, refusable, send } from "./api.js";
import { h, replace } from "./dom.js";
import { count, plural } from "./format.js";
import { askAbout, field, input, select } from "./forms.js";
import { actions, bar, button, changeButton, facts, muted, named, notice, section, table } from "./widgets.js";

/** @import {JobTally, SweptJobs} from "#api" */
/** @typedef {import("#api").Job["state"] | "retrying" | "unfinished" | "any"} State */
/**
 * An empty key is a key, and an empty error an unknown one.
 * @typedef {{state: State, sort?: string} & {[field in (typeof FILTER_FIELDS)[number]]?: string}} Filter
 */

export const FILTER_FIELDS = /** @type {const} */ ([
  "why",
  "batch",
  "after",
  "key",
  "key_base64",
  "name",
  "value_contains",
  "error",
  "error_contains",
  "error_like",
]);
const JOBS_AT_ONCE = 1000;
const ERRORS_SHOWN_MAX = 5;
/** @type {[string, string][]} */
const WAITS = [
  ["", "anything"],
  ["delay", "a delay"],
  ["backoff", "a back-off"],
  ["key", "an earlier job of its key"],
  ["key-limit", "the limit of its key"],
  ["transaction", "a transaction"],
  ["batch", "a batch"],
  ["sleep", "the end of a sleep"],
  ["signal", "a signal"],
  ["children", "its children"],
];
export const SKIPPED_WAIT =
  "A follower that you run skips the wait for its batch. It starts even if members are unfinished or have failed.";
export const CANCELLED_MEMBER = "A cancelled member counts as failed in its batch.";
const SWEEPS = {
  run: {
    verb: "Run",
    past: "due now",
    effect: "Their delays, back-offs and sleeps end. Order, pause and limits still hold.",
  },
  cancel: {
    verb: "Cancel",
    past: "cancelled",
    effect: "A cancelled job is not delivered again, and gets no dead letter. This cannot be undone.",
  },
};

/** Unlike `withQuery`, it keeps empty texts. @param {Record<string, string | number | null | undefined>} query */
export function filterQuery(query) {
  return Object.entries(query)
    .flatMap(([name, value]) => (value === undefined || value === null ? [] : [`${name}=${encodeURIComponent(value)}`]))
    .join("&");
}

/** @param {Filter} filter */
export const isNarrowed = (filter) => FILTER_FIELDS.some((name) => filter[name] !== undefined);

/** @param {string} error */
const errorWords = (error) => (error ? named(error) : muted("not known"));

/** The controls that fit the state. @param {Filter} filter @param {(filter: Filter) => void} choose */
export function filterForm(filter, choose) {
  const { state, why, key, key_base64, name, value_contains, error, error_contains, error_like, sort } = filter;
  const { batch, after } = filter;
  const isWaiting = state === "waiting" || state === "retrying";
  const onchange = (/** @type {{target: HTMLInputElement}} */ { target }) => {
    filter = { ...filter, [target.name]: target.value || undefined };
    choose(filter);
  };
  return h(
    "form",
    { class: "job-filter", "aria-label": "Filter", onchange, onsubmit: (event) => event.preventDefault() },
    state === "waiting" && field("Waits for", select("why", WAITS, why)),
    batch !== undefined && field("Members of the batch", input("batch", { value: batch, placeholder: "any" })),
    after !== undefined && field("Followers of the batch", input("after", { value: after, placeholder: "any" })),
    field("Only the name", input("name", { value: name, placeholder: "any" })),
    field("Data contains", input("value_contains", { value: value_contains, placeholder: "anything" })),
    state !== "finished" &&
      field("Error contains", input("error_contains", { value: error_contains, placeholder: "anything" })),
    (isWaiting || state === "unfinished") &&
      (key_base64 !== undefined
        ? field("Only the key, in base64", input("key_base64", { value: key_base64, placeholder: "any" }))
        : field("Only the key", input("key", { value: key, placeholder: key === "" ? "the empty key" : "any" }))),
    isWaiting &&
      field(
        "Order",
        select(
          "sort",
          [
            ["", "oldest first"],
            ["due", "next due first"],
          ],
          sort,
        ),
      ),
    error !== undefined && field("Only the error", input("error", { value: error, placeholder: "not known" })),
    error_like !== undefined && field("Only errors like", input("error_like", { value: error_like })),
  );
}

/** Each of the `parts` has the ranges of some jobs. @param {(body: object) => Promise<SweptJobs>} request */
async function findAll(request) {
  const all = { total: 0, unknown: 0, parents: 0, parts: /** @type {object[][]} */ ([]) };
  /** @type {string | null} */
  let cursor = null;
  do {
    /** @type {SweptJobs} */
    const step = await request({ dry_run: true, cursor });
    all.total += step.found;
    all.unknown += step.without_error ?? 0;
    all.parents += step.parents ?? 0;
    if (step.ranges?.length) all.parts.push(step.ranges);
    cursor = step.cursor;
  } while (cursor !== null);
  return all;
}

/** @param {number} jobs */
const leftOut = (jobs) => (jobs > 0 ? ` The filter leaves out ${plural(jobs, "job")} whose error is not known.` : "");

/** @param {Partial<Filter>} filter */
export function filterFacts(filter) {
  const { state, why, batch, after, key, key_base64, name, value_contains, error, error_contains, error_like } = filter;
  /** @type {[string, import("./dom.js").Child][]} */
  const entries = [
    ["State", state],
    ["Waits for", WAITS.find(([value]) => value === why)?.[1]],
    ["Members of", batch && named(batch)],
    ["Followers of", after && named(after)],
    ["Key", key !== undefined && h("code", {}, named(key))],
    ["Key in base64", key_base64 !== undefined && h("code", {}, key_base64)],
    ["Name", name && named(name)],
    ["Data contains", value_contains && named(value_contains)],
    ["Error contains", error_contains && named(error_contains)],
    ["Errors like", error_like && named(error_like)],
    ["Last error", error !== undefined && errorWords(error)],
  ];
  return facts(entries.filter(([, value]) => value));
}

/**
 * Finds the jobs, asks, and changes those that still pass the filter.
 * @param {string} queue @param {keyof SWEEPS} way @param {Filter} filter @param {() => void} done
 */
function sweep(queue, way, filter, done) {
  const { verb, past, effect } = SWEEPS[way];
  const where = { ...filter, sort: undefined };
  /** @param {object} body @returns {Promise<SweptJobs>} */
  const request = (body) => send("POST", queuePath(queue, `/jobs/${way}-all`), { where, ...body });
  const runsFollowers = way === "run" && filter.why === "batch";
  const meter = h("div", { class: "meter" });
  let [found, changed] = [0, 0];
  /** It outlasts a failure, so the button goes on from there. @type {string | null} */
  let cursor = null;
  askAbout(
    () => findAll(request),
    ({ total, unknown, parents, parts }) => {
      if (total === 0) return `The queue has no such jobs.${leftOut(unknown)}`;
      return {
        title: [`${verb} ${plural(total, "job")} of `, named(queue)],
        fields: [
          filterFacts(where),
          runsFollowers ? notice("warn", SKIPPED_WAIT) : h("p", {}, effect),
          way === "cancel" && filter.batch !== undefined && h("p", {}, CANCELLED_MEMBER),
          parents > 0 && notice("warn", `The unfinished children of ${plural(parents, "job")} are cancelled too.`),
          unknown > 0 && notice("warn", leftOut(unknown)),
          meter,
        ],
        action: `${verb} ${plural(total, "job")}`,
        destroys: way === "cancel" || runsFollowers,
        change: async (_, progress) => {
          while (
            parts.length > 0 &&
            progress(`${count(found)} of ${plural(total, "job")} done. Close this dialog to stop.`)
          ) {
            replace(meter, bar(found, total, "Progress"));
            const step = await request({ ranges: parts[0], limit: JOBS_AT_ONCE, cursor });
            [found, changed, cursor] = [found + step.found, changed + step.count, step.cursor];
            if (cursor === null) parts.shift();
          }
          const others = (parts.length > 0 ? found : total) - changed;
          const rest = others > 0 ? ` The state of the other ${count(others)} had changed.` : "";
          return `${plural(changed, "job")} ${changed === 1 ? "is" : "are"} ${past}.${rest}`;
        },
        done,
      };
    },
  );
}

/** @param {string} text @param {Parameters<typeof sweep>} what */
export function sweepButton(text, ...what) {
  const onclick = () => sweep(...what);
  return what[1] === "run"
    ? changeButton("send", text, onclick, "small")
    : changeButton("cancel-waiting", text, onclick, "small danger");
}

/** The buttons for all jobs of a list. @param {string} queue @param {Filter} filter @param {() => void} done */
export function sweepButtons(queue, filter, done) {
  // Only a filter by this reason runs followers.
  const canRun = filter.state === "retrying" || ["delay", "backoff", "batch", "sleep"].includes(filter.why ?? "");
  return (
    isNarrowed(filter) && [
      canRun && sweepButton("Run all of these now", queue, "run", filter, done),
      sweepButton("Cancel all of these", queue, "cancel", filter, done),
    ]
  );
}

/**
 * The retries by the pattern of their last error.
 * @param {string} queue @param {AbortSignal} signal @param {(filter: Filter) => void} choose @param {() => void} done
 */
export async function errorSection(queue, signal, choose, done) {
  /** @type {JobTally | ApiError} */
  const tally = await refusable(get(queuePath(queue, "/jobs/count"), { state: "retrying" }, signal));
  if (tally instanceof ApiError) return section("Errors", null, notice("plain", tally.message));
  const rows = tally.groups.slice(0, ERRORS_SHOWN_MAX).map((group) => {
    const { error, pattern } = group;
    /** @type {Filter} */
    const filter = {
      state: "retrying",
      ...(pattern && pattern === error ? { error_like: pattern } : { error: error ?? "" }),
    };
    return { ...group, filter };
  });
  const others = rows.reduce((rest, { jobs }) => rest - jobs, tally.count);
  return (
    tally.count > 0 &&
    section(
      "Errors",
      actions(
        muted(
          tally.cursor !== null && `Of the first ${plural(tally.count, "job")}. `,
          others > 0 && `${plural(others, "job")} with other errors.`,
        ),
        sweepButton("Run all retries now", queue, "run", { state: "retrying" }, done),
      ),
      table(
        rows,
        [
          {
            title: "Last error",
            kind: "grow prose",
            cell: ({ error, example }) => h("span", { title: example }, errorWords(error ?? "")),
          },
          { title: "Jobs", kind: "number", cell: ({ jobs }) => count(jobs) },
          {
            title: "",
            cell: ({ filter }) =>
              actions(
                button("Show", () => choose(filter), "small"),
                sweepButton("Run now", queue, "run", filter, done),
                sweepButton("Cancel", queue, "cancel", filter, done),
              ),
          },
        ],
        "",
      ),
    )
  );
}

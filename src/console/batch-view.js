// One batch on the screen: its bar, its counts, and the links between it and its jobs.
import { ApiError, get, queuePath, refusable } from "./api.js";
import { h, svg } from "./dom.js";
import { count, plural } from "./format.js";
import { routes } from "./page.js";
import { link, muted } from "./widgets.js";

/** @import {Batch, Job} from "#api" */
/** @import {Child} from "./dom.js" */

const PARTS = /** @type {const} */ (["accepted", "failed", "unfinished"]);
// One failure among a million members still takes this share of the bar.
const SHARE_MIN = 0.04;

/** The outcomes of a batch after which its follower runs. */
export const WHEN_WORDS = {
  accepted: "if all members are accepted",
  failed: "if a member has failed",
  ended: "whether members have failed or not",
};

/**
 * The parts differ without their colours, too: accepted is solid, failed is striped, and unfinished is empty.
 * @param {[(typeof PARTS)[number], number][]} shares @param {import("./dom.js").Props} props
 */
function stripe(shares, props) {
  const whole = shares.reduce((sum, [, share]) => sum + share, 0);
  let end = 0;
  const lines = shares.map(([part, share]) => {
    const start = end;
    end += (100 * share) / whole;
    return svg("line", { class: part, x1: `${start}%`, x2: `${end}%`, y1: "50%", y2: "50%" });
  });
  return svg("svg", props, lines);
}

/** The bar, and below it the numbers, which are its legend. @param {string} queue @param {Batch} batch */
export function batchBar(queue, batch) {
  const { name, total } = batch;
  if (total === 0) return muted("It has followers, and no members. So its followers do not wait.");
  const numbers = PARTS.map((part) => {
    const words = `${count(batch[part])} ${part}`;
    // Only this count equals the length of a list. A failed member may be dead, cancelled or purged.
    const isListed = part === "unfinished" && batch[part] > 0;
    return h(
      "span",
      { class: batch[part] === 0 && "muted" },
      stripe([[part, 1]], { class: "batch-bar sample", "aria-hidden": "true" }),
      isListed ? link(routes.jobs(queue, part, { batch: name }), words) : words,
    );
  });
  return h(
    "div",
    { class: "batch-counts" },
    stripe(
      PARTS.filter((part) => batch[part] > 0).map((part) => [part, Math.max(batch[part] / total, SHARE_MIN)]),
      {
        class: "batch-bar",
        role: "img",
        "aria-label": `${count(total - batch.unfinished)} of ${plural(total, "member")} ended`,
      },
    ),
    numbers,
  );
}

/**
 * The answer is null if the queue knows no batch of this name.
 * @param {string} queue @param {string} name @param {AbortSignal} signal @returns {Promise<Batch | ApiError | null>}
 */
export async function findBatch(queue, name, signal) {
  const found = await refusable(get(queuePath(queue, "/batch"), { name }, signal));
  return found instanceof ApiError && found.status === 404 ? null : found;
}

/** The lines that name a job's batches in a list. @param {Job} job */
export function batchLines({ topic, batch, after, when }) {
  const line = (/** @type {string} */ label, /** @type {string} */ name) =>
    h(
      "div",
      { class: "muted batch-line", title: name },
      h("small", {}, `${label} `),
      link(routes.batches(topic, name), name),
    );
  return [
    batch && line("batch", batch),
    after && line("after", after),
    when && h("div", { class: "muted", title: `It runs ${WHEN_WORDS[when]}.` }, h("small", {}, "when "), when),
  ];
}

/**
 * The facts of a job's page about its own batch, and about the one that it follows.
 * @param {Job} job @param {AbortSignal} signal @returns {Promise<[string, Child][]>}
 */
export async function batchFacts({ topic, batch, after, when }, signal) {
  const described = async (/** @type {string | null} */ name) => {
    if (!name) return null;
    const found = await findBatch(topic, name, signal);
    const counts =
      found instanceof ApiError
        ? muted(found.message)
        : found
          ? batchBar(topic, found)
          : muted("The queue no longer knows this batch.");
    return [link(routes.batches(topic, name), name), h("div", {}, counts)];
  };
  const [own, followed] = await Promise.all([described(batch), described(after)]);
  return [
    ["Batch", own],
    ["After the batch", followed],
    ["When", when && [when, muted(`: it runs ${WHEN_WORDS[when]}`)]],
  ];
}

// The dead letters of one topic by reason, and the dialogs that redrive or drop them.
import { get, rightsOn, send, topicPath } from "./api.js";
import { h, replace, update } from "./dom.js";
import { bytes, plural } from "./format.js";
import { askAbout, checkbox } from "./forms.js";
import { filterFacts } from "./job-filter.js";
import { messageTable } from "./message-view.js";
import { routes, showFailure } from "./page.js";
import { actions, button, changeButton, heading, link, muted, named, notice } from "./widgets.js";

/** @import {ChosenLetters, DeadLetters, Handled, OffsetRange, Reason} from "#api" */

const WAYS = {
  redrive: { verb: "Redrive", past: "Sent back", effect: "Each goes back to its topic, for another run." },
  drop: { verb: "Drop", past: "Dropped", effect: "They leave this list, and are not delivered again." },
};

/**
 * Repeats the request until it has passed all chosen letters, or `goesOn` refuses.
 * @param {string} topic @param {keyof WAYS} way @param {ChosenLetters} body @param {(count: number) => boolean} goesOn
 */
async function handleAll(topic, way, body, goesOn = () => true) {
  const all = {
    count: 0,
    expired: 0,
    without_value: 0,
    ranges: /** @type {OffsetRange[]} */ ([]),
    warnings: new Set(),
  };
  for (let { ranges } = body; ;) {
    /** @type {Handled} */
    const step = await send("POST", topicPath(topic, `/dead-letters/${way}`), { ...body, ranges });
    for (const name of /** @type {const} */ (["count", "expired", "without_value"])) all[name] += step[name] ?? 0;
    all.ranges.push(...(step.ranges ?? []));
    if (step.warning) all.warnings.add(step.warning);
    ranges = step.rest;
    if (step.is_complete || !goesOn(all.count)) return all;
  }
}

/**
 * Counts the letters, asks, and takes none that has arrived since.
 * @param {string} topic @param {keyof WAYS} way @param {import("./dom.js").Child} title @param {ChosenLetters} choice
 * @param {() => void} done
 */
export function handleLetters(topic, way, title, choice, done) {
  const { verb, past, effect } = WAYS[way];
  const report = (/** @type {number} */ count) => `${past} ${plural(count, "dead letter")}.`;
  askAbout(
    () => handleAll(topic, way, { ...choice, dry_run: true }),
    ({ count, expired, without_value, ranges, warnings }) => {
      if (without_value > 0) {
        warnings.add(`This leaves out ${plural(without_value, "letter")} without a copy of the job.`);
      }
      if (count + expired === 0) return [`There are no such dead letters to ${way}.`, ...warnings].join(" ");
      return {
        title,
        fields: [
          choice.reason !== undefined && h("pre", {}, choice.reason || "no reason"),
          filterFacts(choice),
          h("p", {}, "This takes ", h("strong", {}, plural(count, "dead letter")), `. ${effect}`),
          [...warnings].map((warning) => notice("warn", warning)),
          expired > 0 && checkbox("with_expired", `Also run the ${plural(expired, "job")} whose time to live is over`),
          way === "redrive" && checkbox("from_start", "Start from the top: drop saved steps, and run them again"),
        ],
        action: verb,
        destroys: way === "drop",
        change: async ({ with_expired, from_start }, progress) => {
          const body = {
            ...choice,
            ranges,
            with_expired: !!with_expired || undefined,
            from_start: !!from_start || undefined,
          };
          const all = await handleAll(topic, way, body, (sum) => progress(`${report(sum)} Close this dialog to stop.`));
          return [report(all.count), ...[...all.warnings].filter((one) => !warnings.has(one))].join(" ");
        },
        done,
      };
    },
  );
}

/** @param {Reason} one */
const reasonFilter = ({ reason, pattern }) => (pattern && pattern === reason ? { error_like: pattern } : { reason });

/** @param {string} topic @param {keyof WAYS} way @param {() => void} done */
function handleWhole(topic, way, done) {
  handleLetters(topic, way, `${WAYS[way].verb} all dead letters of ${topic}`, {}, done);
}

/**
 * The reasons whose letters this user may drop, and those that the user may also send back to their topics.
 * @param {string} topic @param {Pick<DeadLetters, "reasons" | "ranges">} found @param {AbortSignal} signal
 */
export async function allowedReasons(topic, { reasons, ranges }, signal) {
  const origins = [...new Set(reasons.flatMap((one) => one.topic ?? []))];
  const [own, ...theirs] = await Promise.all([topic, ...origins].map((one) => rightsOn({ topic: one }, signal)));
  const drop = own?.includes("finish-letters") === false ? [] : reasons;
  const redrive = drop.filter((one) => one.topic && theirs[origins.indexOf(one.topic)]?.includes("send") !== false);
  return { drop, redrive, ranges };
}

/**
 * @param {string} topic @param {Reason} one @param {Awaited<ReturnType<typeof allowedReasons>>} allowed
 * @param {() => void} done
 */
export function reasonButtons(topic, one, allowed, done) {
  if (one.is_rest) return actions(); // no request can choose just these
  // The ranges keep the change to the letters that the row has counted.
  const choice = { ...reasonFilter(one), topic: one.topic ?? "", ranges: allowed.ranges };
  const handle = (/** @type {keyof WAYS} */ way) =>
    handleLetters(topic, way, `${WAYS[way].verb} the dead letters of one reason`, choice, done);
  return actions(
    allowed.redrive.includes(one) && button("Redrive", () => handle("redrive"), "small"),
    allowed.drop.includes(one) && button("Drop", () => handle("drop"), "small danger"),
  );
}

/** @param {Reason} one @param {HTMLElement} buttons */
function reasonSection({ reason, topic, count, examples }, buttons) {
  const title = reason || "no reason";
  const amount = muted(
    plural(count, "dead letter"),
    topic && [" from ", link(routes.topic(topic), topic)],
    examples.length > 0 && count > examples.length && `, such as these ${examples.length}`,
  );
  return h(
    "section",
    { "aria-label": title },
    h("header", {}, h("h2", {}, named(title)), actions(amount, buttons)),
    messageTable(examples, "There are no examples."),
  );
}

/** @param {import("./page.js").Page} page */
export function show(page) {
  const topic = page.path[1];
  const whole = h("div");
  const body = h("div", { class: "page" }, h("p", { class: "card empty loading" }, "Reading…"));

  // The broker reads the topic for each answer, so this page does not poll.
  async function load() {
    /** @type {DeadLetters} */
    const {
      reasons,
      ranges,
      read,
      is_complete,
      lost_offsets = 0,
    } = await get(topicPath(topic, "/dead-letters"), { grouped: true }, page.signal);
    const allowed = await allowedReasons(topic, { reasons, ranges }, page.signal);
    showFailure(null);
    update(
      whole,
      actions(
        button("Refresh", load),
        allowed.redrive.length > 0 &&
          allowed.redrive.length === reasons.length &&
          button("Redrive all", () => handleWhole(topic, "redrive", load)),
        changeButton("finish-letters", "Drop all", () => handleWhole(topic, "drop", load), "danger"),
      ),
    );
    update(
      body,
      h(
        "p",
        { class: "muted" },
        `Read ${plural(read.messages, "message")} (${bytes(read.bytes)}). `,
        !is_complete && "The topic has more, so the counts are too low. ",
        lost_offsets > 0 && `Skipped ${plural(lost_offsets, "offset")} of which no broker has a sound copy. `,
        link(routes.topic(topic), "Search the topic"),
      ),
      reasons.length > 0
        ? reasons.map((one) => reasonSection(one, reasonButtons(topic, one, allowed, load)))
        : h("p", { class: "card empty" }, "No dead letters are left."),
    );
  }
  replace(page.root, heading(topic, ["#/dead-letters", "Dead letters"], whole), body);
  load();
}

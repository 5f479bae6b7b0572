// The dead letters of one topic by reason, and the dialogs that redrive or drop them.
import { get, rightsOn, send, topicPath } from "./api.js";
import { h, replace, update } from "./dom.js";
import { bytes, plural } from "./format.js";
import { ask, checkbox } from "./forms.js";
import { filterFacts } from "./job-filter.js";
import { messageTable } from "./message-view.js";
import { routes, showFailure } from "./page.js";
import { actions, button, changeButton, heading, link, muted, named } from "./widgets.js";

/** @import {ChosenLetters, DeadLetters, Handled, Reason} from "#api" */

const WAYS = {
  redrive: { verb: "Redrive", past: "Sent back", effect: "Each message goes back to its topic, for another run." },
  drop: { verb: "Drop", past: "Dropped", effect: "The messages leave this list, and are not delivered again." },
};

/**
 * @param {string} topic @param {keyof WAYS} way @param {import("./dom.js").Child} title @param {ChosenLetters} choice
 * @param {() => void} done
 */
export function handleLetters(topic, way, title, choice, done) {
  const { verb, past, effect } = WAYS[way];
  ask({
    title,
    fields: [
      choice.reason !== undefined && h("pre", {}, choice.reason || "no reason"),
      filterFacts(choice),
      h("p", {}, effect),
      way === "redrive" && checkbox("with_expired", "Also run the jobs whose time to live is over"),
      way === "redrive" && checkbox("from_start", "Start from the top: drop saved steps, and run them again"),
    ],
    action: verb,
    destroys: way === "drop",
    change: async ({ with_expired, from_start }, progress) => {
      const body = { ...choice, with_expired: with_expired && true, from_start: from_start && true };
      const warnings = new Set();
      for (let total = 0, left = 0, { ranges } = choice; ;) {
        /** @type {Handled} */
        const {
          count,
          is_complete,
          rest,
          without_value = 0,
          warning,
        } = await send("POST", topicPath(topic, `/dead-letters/${way}`), { ...body, ranges });
        total += count;
        ranges = rest;
        left += without_value;
        const remark = left > 0 ? ` Left out ${plural(left, "letter")} without a copy of the job.` : "";
        if (warning) warnings.add(warning);
        const sentence = [`${past} ${plural(total, "dead letter")}.${remark}`, ...warnings].join(" ");
        if (is_complete || !progress(`${sentence} Close this dialog to stop.`)) return sentence;
      }
    },
    done,
  });
}

/** @param {Reason} one */
const reasonFilter = ({ reason, pattern }) => (pattern && pattern === reason ? { error_like: pattern } : { reason });

/** @param {string} topic @param {keyof WAYS} way @param {Reason | null} only null: all @param {() => void} done */
function handle(topic, way, only, done) {
  const title = `${WAYS[way].verb} ${only ? "the dead letters of one reason" : `all dead letters of ${topic}`}`;
  handleLetters(topic, way, title, only ? { ...reasonFilter(only), topic: only.topic ?? "" } : {}, done);
}

/**
 * The reasons whose letters this user may drop, and those that the user may also send back to their topics.
 * @param {string} topic @param {Reason[]} reasons @param {AbortSignal} signal
 */
export async function allowedReasons(topic, reasons, signal) {
  const origins = [...new Set(reasons.flatMap((one) => one.topic ?? []))];
  const [own, ...theirs] = await Promise.all([topic, ...origins].map((one) => rightsOn({ topic: one }, signal)));
  const drop = own?.includes("finish-letters") === false ? [] : reasons;
  const redrive = drop.filter((one) => one.topic && theirs[origins.indexOf(one.topic)]?.includes("send") !== false);
  return { drop, redrive };
}

/**
 * @param {string} topic @param {Reason} one @param {Awaited<ReturnType<typeof allowedReasons>>} allowed
 * @param {() => void} done
 */
export function reasonButtons(topic, one, allowed, done) {
  if (one.is_rest) return actions(); // no request can choose just these
  return actions(
    allowed.redrive.includes(one) && button("Redrive", () => handle(topic, "redrive", one, done), "small"),
    allowed.drop.includes(one) && button("Drop", () => handle(topic, "drop", one, done), "small danger"),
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
      read,
      is_complete,
      lost_offsets = 0,
    } = await get(topicPath(topic, "/dead-letters"), { grouped: true }, page.signal);
    const allowed = await allowedReasons(topic, reasons, page.signal);
    showFailure(null);
    update(
      whole,
      actions(
        button("Refresh", load),
        allowed.redrive.length > 0 &&
          allowed.redrive.length === reasons.length &&
          button("Redrive all", () => handle(topic, "redrive", null, load)),
        changeButton("finish-letters", "Drop all", () => handle(topic, "drop", null, load), "danger"),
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

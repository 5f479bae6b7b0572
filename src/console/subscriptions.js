// Subscriptions: their notices on the overview, and their parts of a group's page.
import { get } from "./api.js";
import { h } from "./dom.js";
import { count, duration, plural } from "./format.js";
import { routes } from "./page.js";
import { NAMED_MAX, OLD_MS, PAGE_MAX, awaitsRetries, failureWords, isFailing } from "./queue-problems.js";
import { figures, link, named, notice, section, table } from "./widgets.js";

/** @import {Groups, Subscription} from "#api" */
/** @import {Child} from "./dom.js" */
/** @typedef {Subscription & {name: string, lag_ms: number | null}} Named */

const LOGS_ADVICE = "The logs of its workers have the errors.";

/** @param {Named} one @param {string} what @param {Child[]} advice */
function problem(one, what, ...advice) {
  return notice(
    isFailing(one) ? "bad" : "warn",
    h("strong", {}, "The subscription ", link(routes.group(one.name), one.name), ` ${what}.`),
    " ",
    ...advice,
  );
}

/** @param {Named} one */
function unservedProblem(one) {
  const events = `It has ${plural(one.ready ?? 0, "ready event")}, and is ${duration(one.lag_ms)} behind.`;
  if (one.has_workers) return problem(one, "is behind", events, " Start more workers, unless it is catching up.");
  return problem(one, "has no workers", events, " Start its service. Meanwhile its topic keeps all these events.");
}

/** @param {Named} one */
function deadProblem(one) {
  const letters = one.dead_letters ? link(routes.queue("dead-letters", one.dead_letters), "Its dead letters") : "They";
  const advice = " show the errors. Fix their cause and redrive the events, or drop them.";
  return problem(one, `has ${plural(one.dead ?? 0, "dead letter")}`, letters, advice);
}

/**
 * The kinds of trouble, the worst first. Dead letters alone do not hold a subscription up.
 * @type {{holdsUp: boolean, has: (one: Named) => unknown, tell: (one: Named) => HTMLElement}[]}
 */
const TROUBLES = [
  {
    holdsUp: true,
    has: (one) => one.ready === null,
    tell: (one) => problem(one, "cannot be checked", "A partition of its topic has no leader."),
  },
  { holdsUp: true, has: isFailing, tell: (one) => problem(one, "is failing", failureWords(one), " ", LOGS_ADVICE) },
  {
    holdsUp: true,
    has: awaitsRetries,
    tell: (one) => problem(one, `has ${plural(one.retrying ?? 0, "event")} waiting for a retry`, LOGS_ADVICE),
  },
  {
    holdsUp: true,
    // A mirror's copy has no value for its workers, and hands out no event.
    has: (one) => one.ready && one.has_workers !== null && (!one.has_workers || (one.lag_ms ?? 0) >= OLD_MS),
    tell: unservedProblem,
  },
  { holdsUp: false, has: (one) => one.dead, tell: deadProblem },
];

/** @param {Named} one */
export const noticesOf = (one) => TROUBLES.filter(({ has }) => has(one)).map(({ tell }) => tell(one));

/** @param {AbortSignal} signal */
export async function subscriptionProblems(signal) {
  /** @type {Groups} */
  const { total, groups } = await get("api/groups", { subscriptions: true, sort: "-lag_ms", limit: PAGE_MAX }, signal);
  const all = groups.flatMap(({ name, lag_ms, subscription }) =>
    subscription ? { ...subscription, name, lag_ms } : [],
  );
  const notices = TROUBLES.flatMap(({ has, tell }) => {
    const troubled = all.filter(has);
    const rest = troubled.slice(NAMED_MAX).flatMap(({ name }) => [" ", link(routes.group(name), name)]);
    const first = troubled.slice(0, NAMED_MAX).map(tell);
    return rest.length > 0 ? [...first, notice("warn", "These subscriptions have the same trouble:", rest)] : first;
  });
  if (total > groups.length) {
    notices.push(notice("warn", `Only ${count(groups.length)} of ${count(total)} subscriptions are checked here.`));
  }
  return { total, areServed: !TROUBLES.some(({ holdsUp, has }) => holdsUp && all.some(has)), notices };
}

/** @param {Subscription} subscription */
export function eventFigures({ ready, locked, retrying, dead, dead_letters }) {
  return figures([
    ["Ready", count(ready)],
    ["Locked", count(locked)],
    ["Waiting for a retry", count(retrying)],
    ["Dead letters", dead_letters ? link(routes.queue("dead-letters", dead_letters), count(dead)) : count(dead)],
  ]);
}

/** @param {Pick<Subscription, "workers">} subscription or a plain share group */
export function subscriberSection({ workers }) {
  return section(
    "Workers",
    null,
    table(
      workers ?? [],
      [
        { title: "Worker", kind: "grow", cell: ({ id }) => named(id) },
        { title: "Locked", kind: "number", cell: ({ locked }) => count(locked) },
      ],
      workers ? "No worker takes its events now." : "The workers are not known, because a partition has no leader.",
    ),
  );
}

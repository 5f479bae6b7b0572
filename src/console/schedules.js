// The list of schedules with their next and last times, and the dialogs that change them.
import { get, once, rightsOn, send, session } from "./api.js";
import { h, replace } from "./dom.js";
import { jobValue, nameAndData } from "./envelope.js";
import { TIME_UNITS, UNKNOWN, duration, localTime, zone } from "./format.js";
import { act, ask, checkbox, field, fieldRow, input, onlyFor, prioritySelect, select } from "./forms.js";
import { pagedList } from "./list.js";
import { routes, toast } from "./page.js";
import { actions, badge, button, changeButton, heading, link, muted, named, table } from "./widgets.js";

/** @import {ChangedSchedule, Schedule, Schedules} from "#api" */

const VALUE_CHARACTERS = 40;

/** @param {string} name @param {string} rest */
const schedulePath = (name, rest = "") => `api/schedules/${encodeURIComponent(name)}${rest}`;

/** @param {number} ms */
const timeText = (ms) => localTime(ms).slice(0, -4);

/** As the API reads it. @param {number} ms */
function intervalText(ms) {
  const units = Object.entries({ d: 86_400_000, h: 3_600_000, m: 60_000, s: 1000 });
  const [unit, size] = units.find(([, one]) => ms % one === 0) ?? ["ms", 1];
  return `${ms / size}${unit}`;
}

/** @param {ChangedSchedule} schedule */
const nextTimes = ({ next_times_ms }) =>
  next_times_ms.length > 0
    ? ` Its next times are ${next_times_ms.map((ms) => `${timeText(ms)} ${zone(ms)}`).join(", ")}.`
    : "";

/** As a request defines it. @param {Schedule} schedule @returns {Record<string, unknown>} */
function definitionOf({ queue, cron, every_ms, zone: timeZone, value, key, priority, skip_unfinished }) {
  const times = every_ms === null ? { cron } : { every: intervalText(every_ms) };
  return { queue, ...times, zone: timeZone, value, key: key ?? undefined, priority, skip_unfinished };
}

/**
 * Somebody else may have changed the schedule while the dialog was open. Only the edited fields replace that change.
 * @param {Schedule} now @param {Schedule} old as the dialog has shown it @param {Record<string, unknown>} wanted
 */
function withEdits(now, old, wanted) {
  const [merged, shown] = [now, old].map(definitionOf);
  for (const names of [["cron", "every"], ["value"], ["key"], ["priority"], ["skip_unfinished"]]) {
    if (names.some((name) => wanted[name] !== shown[name])) for (const name of names) merged[name] = wanted[name];
  }
  // The dialog of an interval has no zone.
  if (wanted.zone && wanted.zone !== shown.zone) merged.zone = wanted.zone;
  return merged;
}

/** @param {string} queue @param {() => void} done @param {Schedule} [old] the one that is changed */
function defineSchedule(queue, done, old) {
  const kind = select(
    "kind",
    [
      ["cron", "By a cron expression"],
      ["every", "At an interval"],
    ],
    old?.every_ms ? "every" : "cron",
  );
  const ownZone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  const [oldName, data] = nameAndData(old?.value ?? "");
  const value = Object.assign(h("textarea", { rows: 2, spellcheck: "false" }), { value: data });
  const shown = value.value; // the field changes the ends of lines
  ask({
    title: old ? ["Change ", named(old.name)] : "Create a schedule",
    fields: [
      !old &&
        fieldRow(
          field("Name", input("name", { required: true })),
          field("Queue", input("queue", { required: true, value: queue })),
        ),
      field("Times", kind),
      onlyFor(
        kind,
        "cron",
        field(
          "Minute, hour, day, month and weekday",
          input("cron", { required: true, value: old?.cron, placeholder: "30 2 * * *" }),
        ),
      ),
      onlyFor(kind, "cron", field("Time zone", input("zone", { required: true, value: old?.zone ?? ownZone }))),
      onlyFor(
        kind,
        "every",
        field(
          "Interval",
          input("every", { required: true, value: old?.every_ms && intervalText(old.every_ms), placeholder: "5m" }),
        ),
      ),
      field(
        "Name of each job",
        input("job_name", { value: oldName, placeholder: "none; with a name, the value is the job's data in JSON" }),
      ),
      field("Value of each job", value),
      fieldRow(
        field("Key of each job", input("key", { value: old?.key, placeholder: "the schedule's name" })),
        field("Priority", prioritySelect(old?.priority)),
      ),
      checkbox("skip", "Skip a time while the last job is unfinished", old?.skip_unfinished),
    ],
    action: old ? "Save" : "Create",
    change: async ({ skip, job_name, ...values }) => {
      const body = {
        ...values,
        kind: undefined,
        key: values.key || undefined,
        value: old && value.value === shown && job_name === oldName ? old.value : jobValue(job_name, value.value),
        skip_unfinished: skip !== undefined,
      };
      if (old) {
        const merged = withEdits(await get(schedulePath(old.name)), old, body);
        const saved = await send("PUT", schedulePath(old.name), { ...merged, must_exist: true });
        return `The schedule ${old.name} is saved.${nextTimes(saved)}`;
      }
      /** @type {ChangedSchedule} */
      const created = await send("POST", "api/schedules", body);
      return `The schedule ${created.name} ${created.changed ? "is created" : "exists already"}.${nextTimes(created)}`;
    },
    done,
  });
}

/** @param {string} name @param {() => void} done */
function deleteSchedule(name, done) {
  ask({
    title: ["Delete ", named(name)],
    fields: [h("p", {}, "The schedule makes no more jobs. Its earlier jobs stay in the queue.")],
    action: "Delete",
    destroys: true,
    change: () => send("DELETE", schedulePath(name)).then(() => `The schedule ${name} is deleted.`),
    done,
  });
}

/** @param {Schedule} schedule @param {string[] | null} rights on its queue; null: all @param {() => void} done */
function buttonsOf(schedule, rights, done) {
  const { name, queue, paused, value, creator } = schedule;
  if (rights !== null && !rights.includes("send")) return null;
  // A user who may not read the queue does not see the creator, and may be it.
  const mayChange = rights === null || rights.includes("delete-topic") || creator === null || creator === session.user;
  const run = async () => {
    const path = schedulePath(name, "/run");
    await once(
      [path],
      async () => (await send("POST", path, { dry_run: true })).run,
      (number) => send("POST", path, { run: number }),
    );
    toast(`A job of the schedule ${name} is added to the queue ${queue}.`);
  };
  const toggle = async () => {
    const changed = await send("POST", schedulePath(name, paused ? "/resume" : "/pause"));
    toast(`The schedule ${name} is ${paused ? "resumed" : "paused"}.${nextTimes(changed)}`);
    done();
  };
  return actions(
    button("Run now", () => act(run), "small"),
    mayChange && value !== null && button("Change", () => defineSchedule(queue, done, schedule), "small"),
    mayChange && button(paused ? "Resume" : "Pause", () => act(toggle), "small"),
    mayChange && button("Delete", () => deleteSchedule(name, done), "small danger"),
  );
}

/** @param {Schedule} schedule */
function whenCell(schedule) {
  const everyMs = schedule.every_ms;
  if (everyMs === null) return [h("code", {}, schedule.cron), h("br"), muted(schedule.zone)];
  const [unit, size] = TIME_UNITS.find(([, ms]) => everyMs % ms === 0) ?? ["ms", 1];
  return `every ${everyMs / size} ${unit}`;
}

/** @param {Schedule} schedule */
function nextCell({ paused, next_ms, problem }) {
  if (paused) return badge("warn", "paused");
  if (problem) return [next_ms !== null && [timeText(next_ms), h("br")], badge("bad", problem)];
  if (next_ms === null) return UNKNOWN;
  const leftMs = next_ms - Date.now();
  return [timeText(next_ms), h("br"), muted(leftMs < 1000 ? "now" : `in ${duration(leftMs - (leftMs % 1000))}`)];
}

/** Each advice comes once. @param {Schedule[]} schedules */
function adviceLines(schedules) {
  const marks = new Map(schedules.map(({ advice, problem }) => [advice, problem]));
  return [...marks].map(([advice, problem]) => problem && h("p", {}, badge("bad", problem), " ", advice));
}

/** @param {Schedule} schedule */
function valueLine({ value }) {
  if (value === null) return muted("its value is hidden");
  const start = [...value.slice(0, 2 * VALUE_CHARACTERS)].slice(0, VALUE_CHARACTERS).join("");
  return muted(h("code", {}, named(start), start.length < value.length && "…"));
}

/** @param {import("./page.js").Page} page */
export function show(page) {
  const queue = page.query.get("queue") ?? "";
  /** @type {Map<string, Promise<string[] | null>>} */
  const rightsByQueue = new Map();
  /** @param {string} topic */
  const rightsIn = (topic) => {
    const rights = rightsByQueue.get(topic) ?? rightsOn({ topic }, page.signal);
    rightsByQueue.set(topic, rights);
    return rights;
  };
  const refresh = () => list.refresh();
  const list = pagedList(page, "Filter schedules", async (slice, signal, order) => {
    /** @type {Schedules} */
    const { total, schedules } = await get("api/schedules", { ...slice, queue }, signal);
    const rows = await Promise.all(schedules.map(async (one) => ({ ...one, rights: await rightsIn(one.queue) })));
    return {
      total,
      content: [
        adviceLines(schedules),
        table(
          rows,
          [
            {
              title: "Schedule",
              sort: "name",
              kind: "grow",
              cell: (one) => [named(one.name), h("br"), valueLine(one)],
            },
            {
              title: "Queue",
              sort: "queue",
              kind: "wide",
              cell: (one) => link(routes.queue("queues", one.queue), one.queue),
            },
            { title: "When", kind: "wide", cell: whenCell },
            { title: "Next", sort: "next_ms", cell: nextCell },
            {
              title: "Last",
              sort: "last_ms",
              kind: "wide",
              cell: ({ last_ms, skipped_ms }) => [
                last_ms === null ? UNKNOWN : timeText(last_ms),
                (skipped_ms ?? 0) > (last_ms ?? 0) && [h("br"), badge("warn", "skipped since")],
              ],
            },
            { title: "", cell: (one) => buttonsOf(one, one.rights, refresh) },
          ],
          slice.filter
            ? "No schedule has this text in its name."
            : [
                "There are no schedules yet. This command creates one:",
                h("br"),
                h(
                  "code",
                  {},
                  `kontiki schedule create nightly --queue ${queue || "jobs"} --cron '30 2 * * *' --value go`,
                ),
              ],
          order,
        ),
      ],
    };
  });
  replace(
    page.root,
    heading(
      queue ? `Schedules of ${queue}` : "Schedules",
      queue ? ["#/schedules", "Schedules"] : null,
      changeButton("create-schedule", "Create schedule", () => defineSchedule(queue, refresh), "primary"),
    ),
    h(
      "p",
      { class: "muted" },
      `A schedule adds one job to its queue at each planned time. Next and Last are in this browser's zone, ${zone(Date.now())}.`,
    ),
    list.element,
  );
}

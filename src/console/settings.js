// The settings of a topic, and the dialogs that change one or delete the topic.
import { get, send, topicPath } from "./api.js";
import { askToDelete } from "./deletion.js";
import { h, update } from "./dom.js";
import { SIZE_UNITS, TIME_UNITS, count, plural } from "./format.js";
import { ask, field, fieldRow, input, select, unitSelect } from "./forms.js";
import { actions, changeButton, notice, section, table } from "./widgets.js";

/** @import {Setting, Settings, SettingsEffect} from "#api" */
/** @import {Values} from "./forms.js" */

const LONG_MAX = "9223372036854775807";
const MOST_USED = ["cleanup.policy", "retention.bytes", "retention.ms"];

/** @param {string} name */
function unitsOf(name) {
  if (name.endsWith(".ms")) return TIME_UNITS;
  return name.endsWith(".bytes") ? SIZE_UNITS : [];
}

/** The value in the largest unit that divides it. @param {string} name @param {string} value */
function inUnit(name, value) {
  const unit = /^[1-9]\d*$/.test(value)
    ? unitsOf(name).find(([, size]) => BigInt(value) % BigInt(size) === 0n)
    : undefined;
  return unit
    ? { amount: String(BigInt(value) / BigInt(unit[1])), unit: unit[0], size: unit[1] }
    : { amount: value, unit: "", size: undefined };
}

/** @param {string} name @param {string | null} value */
function readable(name, value) {
  if (value === null || value === "") return "none";
  if (value === LONG_MAX || (value === "-1" && name.startsWith("retention."))) return "no limit";
  const { amount, unit } = inUnit(name, value);
  return unit ? `${count(Number(amount))} ${unit}` : amount;
}

/** @param {Setting} setting */
function valueFields({ name, value, type }) {
  if (type === "boolean") return field("Value", select("amount", ["true", "false"], value ?? ""));
  const { amount, size } = inUnit(name, value ?? "");
  const units = unitsOf(name);
  if (units.length === 0) return field("Value", input("amount", { value: amount }));
  const control = input("amount", { value: amount, required: true, pattern: "-1|\\d+", title: "A whole number" });
  return fieldRow(
    field("Value", control),
    field("Unit", unitSelect("size", units, value === LONG_MAX ? undefined : size, control)),
  );
}

/** @param {Values} values */
function valueOf({ amount, size }) {
  return size && amount !== "-1" ? String(BigInt(amount) * BigInt(size)) : amount;
}

/** @param {string} name @param {SettingsEffect} effect */
export function warningsOf(
  name,
  { affects_retention, removes_messages: removed, compacts_messages: compacted, warning },
) {
  return [
    warning,
    name === "key.partitioner" && "New messages of a key can then go to another partition than its old ones.",
    affects_retention &&
      removed === null &&
      "This may delete messages. They cannot be counted, because a partition has no leader or you may not describe the cluster.",
    removed && `Retention can then delete ${plural(removed, "message")} at once.`,
    compacted &&
      `Compaction then checks ${plural(compacted, "message")}, and deletes each one whose key has a newer message.`,
  ].filter(Boolean);
}

/** @param {string | null} policy */
const compacts = (policy) => /compact/i.test(policy ?? "");

/** @param {string} topic @param {Setting} setting @param {boolean} toDefault @param {() => void} done */
function changeSetting(topic, setting, toDefault, done) {
  const { name } = setting;
  /** @param {Values} values @param {boolean} dry_run @returns {Promise<SettingsEffect>} */
  const patch = (values, dry_run) =>
    send("PATCH", topicPath(topic, "/settings"), { settings: { [name]: toDefault ? null : valueOf(values) }, dry_run });
  ask({
    title: `${toDefault ? "Reset" : "Change"} ${name}`,
    fields: [h("p", {}, setting.meaning), !toDefault && valueFields(setting)],
    action: "Apply",
    preview: async (values) => {
      const effect = await patch(values, true);
      const warnings = warningsOf(name, effect);
      if (name === "cleanup.policy" && !toDefault && compacts(values.amount) && !compacts(setting.value)) {
        warnings.push("From then on, the topic refuses messages without a key.");
      }
      return notice(
        warnings.length > 0 ? "warn" : "plain",
        `The value changes from ${readable(name, setting.value)} to ${toDefault ? "the default" : readable(name, valueOf(values))}. `,
        warnings.length > 0
          ? h("strong", {}, warnings.join(" "))
          : effect.affects_retention && "This deletes no message now.",
      );
    },
    change: async (values) => {
      await patch(values, false);
      return `${name} is changed.`;
    },
    done,
  });
}

/** @param {string} topic */
function deleteTopic(topic) {
  askToDelete("topic", topic, ({ messages }) => [
    h(
      "p",
      {},
      "This deletes the topic and all its messages. It cannot be undone. ",
      typeof messages === "number" && h("strong", {}, `It has ${plural(messages, "message")} now.`),
    ),
  ]);
}

/** @param {import("./page.js").Page} page @param {string} topic */
export function settingsTab(page, topic) {
  const body = h("div", { class: "page" });
  /** @param {string} title @param {Setting[]} settings */
  const group = (title, settings) =>
    settings.length > 0 &&
    section(
      title,
      null,
      table(
        settings,
        [
          {
            title: "Setting",
            kind: "grow prose setting",
            cell: ({ name, meaning }) => [h("code", {}, name), h("div", { class: "muted" }, meaning)],
          },
          {
            title: "Value",
            kind: "number",
            cell: ({ name, value, is_default }) => h(is_default ? "span" : "strong", {}, readable(name, value)),
          },
          {
            title: "",
            cell: (setting) =>
              actions(
                !setting.is_default &&
                  setting.name !== "key.partitioner" &&
                  changeButton("change-settings", "Reset", () => changeSetting(topic, setting, true, refresh), "small"),
                changeButton("change-settings", "Change", () => changeSetting(topic, setting, false, refresh), "small"),
              ),
          },
        ],
        "",
      ),
    );
  const refresh = page.poll(async (signal) => {
    /** @type {Settings} */
    const { settings } = await get(topicPath(topic, "/settings"), {}, signal);
    const rank = (/** @type {Setting} */ { name }) => (MOST_USED.includes(name) ? 0 : 1);
    const defaults = settings.filter(({ is_default }) => is_default).sort((a, b) => rank(a) - rank(b));
    const isIdle = (/** @type {Setting} */ { meaning }) => meaning.startsWith("No effect");
    update(
      body,
      group(
        "Set for this topic",
        settings.filter(({ is_default }) => !is_default),
      ),
      group(
        "Defaults",
        defaults.filter((one) => !isIdle(one)),
      ),
      group("Accepted for Kafka's tools, without effect", defaults.filter(isIdle)),
    );
  });
  return h(
    "div",
    { class: "page" },
    body,
    actions(changeButton("delete-topic", "Delete topic", () => deleteTopic(topic), "danger")),
  );
}

// One subject of the schema registry: a version, and its differences from another one.
import { get } from "./api.js";
import { differences } from "./differences.js";
import { h, replace, update } from "./dom.js";
import { count } from "./format.js";
import { field } from "./forms.js";
import { routes } from "./page.js";
import { indentJson } from "./payload.js";
import { formatOf } from "./subjects.js";
import { actions, copyButton, figures, heading, link, named, notice, section, table } from "./widgets.js";

/** @import {Version} from "./subjects.js" */

const LINES_SHOWN_MAX = 5000;

/** @param {Version} version */
function textOf({ schema, schemaType }) {
  return schemaType === "PROTOBUF"
    ? schema.trimEnd()
    : indentJson(schema)
        .map(([, piece]) => piece)
        .join("");
}

/** Two versions may differ in their references alone. @param {Version} shown */
function comparedLines(shown) {
  return (shown.references ?? [])
    .map(({ name, subject, version }) => `reference ${name}: version ${version} of ${subject}`)
    .concat(textOf(shown).split("\n"));
}

/** @param {Version} old @param {Version} shown */
function differenceSection(old, shown) {
  const lines = differences(comparedLines(old), comparedLines(shown));
  const drawn = lines
    .slice(0, LINES_SHOWN_MAX)
    .map(([sign, text]) => h(sign === "+" ? "ins" : sign === "-" ? "del" : "span", {}, `${sign} ${text}`));
  return section(
    `Changes from version ${old.version} to ${shown.version}`,
    null,
    lines.length > drawn.length &&
      notice("plain", `These are the first ${count(drawn.length)} of ${count(lines.length)} lines.`),
    lines.length === 0
      ? h("p", { class: "card empty" }, "The two versions are the same.")
      : h("pre", { class: "card differences" }, drawn),
  );
}

/** @param {Version} version */
function referenceSection({ references = [] }) {
  const rows = table(
    references,
    [
      { title: "Name", cell: ({ name }) => named(name) },
      {
        title: "Subject",
        kind: "grow",
        cell: ({ subject, version }) => link(routes.subject(subject, version), subject),
      },
      { title: "Version", kind: "number", cell: ({ version }) => version },
    ],
    "",
  );
  return references.length > 0 && section("References", null, rows);
}

/** @param {string} label @param {number[]} versions @param {number} chosen @param {(version: number) => void} choose */
function versionField(label, versions, chosen, choose) {
  const onchange = (/** @type {{target: HTMLSelectElement}} */ { target }) => choose(Number(target.value));
  return field(
    label,
    h(
      "select",
      { onchange },
      versions.map((one) => h("option", { value: one, selected: one === chosen }, one)),
    ),
  );
}

/** @param {import("./page.js").Page} page */
export function show(page) {
  const name = page.query.get("name") ?? "";
  const path = `subjects/${encodeURIComponent(name)}/versions`;
  const body = h("div", { class: "page" }, h("p", { class: "card empty loading" }, "Loading…"));
  let [wanted, against] = [Number(page.query.get("version")), Number(page.query.get("against"))];
  /** A 0 stands for the latest version, or for the one before it. @type {(version: number, other: number) => void} */
  const choose = (version, other) => {
    [wanted, against] = [version, other];
    page.remember({ name, version, against: other || null });
    refresh();
  };
  const refresh = page.poll(async (signal) => {
    /** @type {[number[], Version, {compatibilityLevel: string}]} */
    const [versions, shown, config] = await Promise.all([
      get(path, {}, signal),
      get(`${path}/${wanted || "latest"}`, {}, signal),
      get(`config/${encodeURIComponent(name)}`, { defaultToGlobal: true }, signal),
    ]);
    const other = against || (versions[versions.indexOf(shown.version) - 1] ?? shown.version);
    /** @type {Version | false} */
    const old = other !== shown.version && (await get(`${path}/${other}`, {}, signal));
    const text = textOf(shown);
    update(
      body,
      figures([
        ["Format", formatOf(shown)],
        ["Schema id", shown.id],
        ["Versions", count(versions.length)],
        ["Compatibility", config.compatibilityLevel],
      ]),
      actions(
        versionField("Version", versions, shown.version, (version) => choose(version, 0)),
        versions.length > 1 &&
          versionField("Compare with", versions, other, (version) => choose(shown.version, version)),
      ),
      old && differenceSection(old, shown),
      referenceSection(shown),
      section(`Text of version ${shown.version}`, copyButton(text), h("pre", { class: "card" }, text)),
    );
    // After a user's choice the attribute no longer decides which option is shown.
    body.querySelectorAll("select").forEach((select, index) => (select.value = String([shown.version, other][index])));
  });
  replace(page.root, heading(name, ["#/schemas", "Schemas"]), body);
}

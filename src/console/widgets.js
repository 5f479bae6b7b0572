// The parts that pages are made of: headings, tables, figures, badges and buttons.
import { rights, session } from "./api.js";
import { h } from "./dom.js";
import { routes, toast } from "./page.js";

/** @import {Child} from "./dom.js" */
/** @typedef {"good" | "warn" | "bad" | "plain"} Tone */
/**
 * `kind` holds classes: "number" aligns right, "wide" hides on a phone, "grow" takes the room that is left.
 * `sort` is the field of the API by which a click on the title sorts.
 * @template Row @typedef {{title: Child, cell: (row: Row) => Child, kind?: string, sort?: string}} Column
 */
/** `by` is a field, with a minus if the order falls. @typedef {{by: string, choose: (by: string) => void}} Order */

/** A name that a user chose. Its writing direction cannot move the words around it. @param {string} text */
export function named(text) {
  return h("bdi", {}, text);
}

/** @param {string} href @param {string} text */
export function link(href, text) {
  return h("a", { href }, named(text));
}

/** @param {Child[]} children */
export function muted(...children) {
  return h("span", { class: "muted" }, ...children);
}

/** @param {Tone} tone @param {Child} text */
export function badge(tone, text) {
  return h("span", { class: `badge ${tone}` }, text);
}

/**
 * Marks a topic or a group that belongs to a queue, and leads there.
 * @param {{name: string, queue: string | null}} part
 */
export function queueMark({ name, queue }) {
  if (!queue) return null;
  const areResults = name === `results.${queue}`;
  const words = name === queue ? ["queue"] : [areResults ? "results of " : "dead letters of ", named(queue)];
  return h("a", { class: "badge mark", href: routes.jobs(queue, name === queue || areResults ? "" : "dead") }, words);
}

/** The command that starts a worker. @param {string} queue */
export function workCommand(queue) {
  return h("code", {}, `kontiki queue work ${queue} --exec ./work.sh`);
}

/** @param {Tone} tone @param {Child[]} children */
export function notice(tone, ...children) {
  return h("p", { class: `notice ${tone}` }, ...children);
}

/** @param {Child} text @param {() => unknown} onclick @param {string} kind "primary", "danger" or "small" */
export function button(text, onclick, kind = "") {
  return h("button", { type: "button", class: kind, onclick }, text);
}

/**
 * A button that changes the cluster. A read-only console has none, and neither has a user without that right.
 * @type {(change: import("#api").Rights["may"][number], ...words: Parameters<typeof button>) => HTMLElement | null}
 */
export const changeButton = (change, ...words) =>
  session.read_only || rights.may?.includes(change) === false ? null : button(...words);

/** @param {string} text */
export function copyButton(text) {
  // Browsers offer the clipboard only on localhost and with TLS.
  return (
    isSecureContext &&
    button(
      "Copy",
      async () => {
        await navigator.clipboard.writeText(text);
        toast("Copied.");
      },
      "small",
    )
  );
}

/** @param {Child[]} children */
export function actions(...children) {
  return h("div", { class: "actions" }, ...children);
}

/**
 * The head of a page.
 * @param {string} title
 * @param {[string, string] | null} parent address and name
 * @param {Child[]} buttons
 */
export function heading(title, parent, ...buttons) {
  return h(
    "header",
    { class: "heading" },
    h("div", {}, parent && [link(...parent), muted("/")], h("h1", { tabindex: -1 }, named(title))),
    actions(...buttons),
  );
}

/** @param {string} title @param {Child} extra stands beside the title @param {Child[]} children */
export function section(title, extra, ...children) {
  return h("section", { "aria-label": title }, h("header", {}, h("h2", {}, title), extra), ...children);
}

/** @param {string} label @param {[string, string][]} entries address and text @param {string} current an address */
export function tabs(label, entries, current) {
  return h(
    "nav",
    { class: "tabs", "aria-label": label },
    entries.map(([href, text]) => h("a", { href, "aria-current": href === current && "page" }, text)),
  );
}

/** A row of headline values. @param {[string, Child][]} entries */
export function figures(entries) {
  return h(
    "dl",
    { class: "figures" },
    entries.map(([name, value]) => h("div", {}, h("dt", {}, name), h("dd", {}, value))),
  );
}

/** Names with their values, one below the other. @param {[string, Child][]} entries @param {string} kind a class */
export function facts(entries, kind = "") {
  return h(
    "dl",
    { class: `facts ${kind}` },
    entries.map(([name, value]) => [h("dt", {}, name), h("dd", {}, value)]),
  );
}

/** @param {number} part @param {number} whole @param {string} label @param {Tone} tone */
export function bar(part, whole, label, tone = "plain") {
  return h("progress", { class: tone, value: part, max: whole || 1, "aria-label": label });
}

/**
 * A click in a row presses its link or button of the class "row-link", unless it has hit a control or selected text.
 * @param {MouseEvent} event
 */
function openRow({ target, currentTarget }) {
  const opener = /** @type {Element} */ (currentTarget).querySelector(".row-link");
  if (/** @type {Element} */ (target).closest("a, button, label")) return;
  if (opener instanceof HTMLElement && getSelection()?.type !== "Range") opener.click();
}

/**
 * The first click sorts numbers with the largest first, and names from A to Z.
 * @param {Omit<Column<never>, "cell">} column @param {Order} [order]
 */
function columnHead({ title, kind, sort }, order) {
  if (!sort || !order) return h(title ? "th" : "td", { class: kind }, title);
  const [first, second] = kind?.includes("number") ? [`-${sort}`, sort] : [sort, `-${sort}`];
  return h(
    "th",
    { class: kind, "aria-sort": order.by === sort ? "ascending" : order.by === `-${sort}` && "descending" },
    button(title, () => order.choose(order.by === first ? second : first), "sort"),
  );
}

/**
 * @template Row @param {Row[]} rows @param {Column<Row>[]} columns @param {Child} empty stands in place of no rows
 * @param {Order} [order]
 */
export function table(rows, columns, empty, order) {
  if (rows.length === 0) return h("p", { class: "card empty" }, empty);
  return h(
    "div",
    { class: "card scroll" },
    h(
      "table",
      {},
      h(
        "thead",
        {},
        h(
          "tr",
          {},
          columns.map((column) => columnHead(column, order)),
        ),
      ),
      h(
        "tbody",
        {},
        rows.map((row) =>
          h(
            "tr",
            { onclick: openRow },
            columns.map(({ cell, kind }) => h("td", { class: kind }, cell(row))),
          ),
        ),
      ),
    ),
  );
}

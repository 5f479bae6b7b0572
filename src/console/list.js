// Long lists. The broker filters and sorts them and sends one page, so the browser never holds more than that.
import { h, update } from "./dom.js";
import { count } from "./format.js";
import { actions, muted } from "./widgets.js";

/** @import {Child} from "./dom.js" */
/** @import {Page} from "./page.js" */
/** @import {Order} from "./widgets.js" */
/** @typedef {{filter: string, skip: number, limit: number, sort: string}} Slice */
/** @typedef {(slice: Slice, signal: AbortSignal, order: Order) => Promise<{total: number, content: Child}>} Load */

const ROWS = 100;
const TYPING_MS = 200;

/** @param {string} text @param {boolean} disabled @param {() => void} onclick */
export const turnButton = (text, disabled, onclick) =>
  h("button", { type: "button", class: "small", disabled, onclick }, text);

/**
 * The buttons of a list whose pages have cursors. `cursors` leads from the second page to the shown one.
 * @template Cursor @param {Cursor[]} cursors @param {Cursor | null} next @param {(cursors: Cursor[]) => void} turn
 */
export function cursorPager(cursors, next, turn, nextText = "Next") {
  if (cursors.length === 0 && next === null) return null;
  return actions(
    muted(`Page ${count(cursors.length + 1)}`),
    turnButton("First", cursors.length === 0, () => turn([])),
    turnButton("Previous", cursors.length === 0, () => turn(cursors.slice(0, -1))),
    turnButton(nextText, next === null, () => turn(next === null ? [] : [...cursors, next])),
  );
}

/**
 * A list that polls `load`, with buttons that turn its pages.
 * @param {Page} page @param {string | null} filterLabel null for a list without a filter @param {Load} load
 */
export function pagedList(page, filterLabel, load) {
  const kept = (/** @type {string} */ name) => page.query.get(name) ?? "";
  const first = /^\d{1,9}$/.test(kept("skip")) ? Number(kept("skip")) : 0;
  const slice = { filter: kept("filter"), skip: first, limit: ROWS, sort: kept("sort") };
  /** The address keeps the change. @param {Partial<Slice>} change */
  const choose = (change) => {
    const { filter, sort, skip } = Object.assign(slice, { skip: 0 }, change);
    page.remember({ ...Object.fromEntries(page.query), filter, sort, skip: skip || null });
    refresh();
  };
  const body = h("div", { class: "stack" }, h("p", { class: "card empty loading" }, "Loading…"));

  const refresh = page.poll(async (signal) => {
    const { total, content } = await load(slice, signal, { by: slice.sort, choose: (sort) => choose({ sort }) });
    const { skip } = slice;
    if (skip > 0 && skip >= total) return choose({}); // the list has shrunk
    update(
      body,
      content,
      total > ROWS &&
        actions(
          muted(`${count(skip + 1)} to ${count(Math.min(skip + ROWS, total))} of ${count(total)}`),
          turnButton("Previous", skip === 0, () => choose({ skip: Math.max(skip - ROWS, 0) })),
          turnButton("Next", skip + ROWS >= total, () => choose({ skip: skip + ROWS })),
        ),
    );
  });

  let typing = 0;
  const filter =
    filterLabel !== null &&
    h("input", {
      type: "search",
      class: "filter",
      value: slice.filter,
      placeholder: filterLabel,
      "aria-label": filterLabel,
      "aria-keyshortcuts": "/",
      oninput: (/** @type {{target: HTMLInputElement}} */ { target }) => {
        clearTimeout(typing);
        typing = window.setTimeout(() => choose({ filter: target.value.trim() }), TYPING_MS);
      },
    });
  return { element: h("div", { class: "stack" }, filter, body), refresh };
}

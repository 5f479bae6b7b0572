// The start of the console: the session, the menu, and the choice of a page by the address.
import { ApiError, get, rights, rightsOn, send, session } from "./api.js";
import { byId, h, replace, update } from "./dom.js";
import { Page, explain, isAborted, showFailure } from "./page.js";
import { badge, button, heading, muted, named } from "./widgets.js";

/** @typedef {() => Promise<{show: (page: Page) => void}>} Module */

/**
 * The menu, by the first part of the address. `item` shows an address with further parts.
 * @type {Map<string, {title: string, list: Module, item?: Module}>}
 */
const SECTIONS = new Map([
  ["", { title: "Overview", list: () => import("./overview.js") }],
  ["queues", { title: "Queues", list: () => import("./queues.js"), item: () => import("./queue.js") }],
  ["schedules", { title: "Schedules", list: () => import("./schedules.js") }],
  ["topics", { title: "Topics", list: () => import("./topics.js"), item: () => import("./topic.js") }],
  ["schemas", { title: "Schemas", list: () => import("./subjects.js"), item: () => import("./subject.js") }],
  ["consumers", { title: "Consumers", list: () => import("./groups.js"), item: () => import("./group.js") }],
  [
    "dead-letters",
    { title: "Dead letters", list: () => import("./topic-kinds.js"), item: () => import("./dead-letters.js") },
  ],
  ["waiting", { title: "Delayed", list: () => import("./topic-kinds.js"), item: () => import("./waiting.js") }],
  ["clients", { title: "Clients", list: () => import("./clients.js") }],
  ["mirrors", { title: "Mirrors", list: () => import("./mirrors.js") }],
  ["access", { title: "Access", list: () => import("./access.js") }],
  ["connect", { title: "Connect", list: () => import("./connect.js") }],
]);
const THEMES = ["auto", "light", "dark"];
const ACCESS_MS = 5000;

/** @type {Page | null} */
let current = null;
/** A sentence for the login page. @type {string | null} */
let loginNote = null;

const mustLogIn = () => session.needs_login && session.user === null;

/** @param {string} theme */
function useTheme(theme) {
  document.documentElement.dataset.theme = theme;
  update(
    byId("account"),
    session.read_only && badge("warn", "Read only"),
    session.version !== "" && muted(`Broker ${session.broker} · ${session.version}`),
    session.user !== null && named(session.name ?? session.user),
    h(
      "div",
      { class: "actions" },
      button(
        `Theme: ${theme}`,
        () => {
          const next = THEMES[(THEMES.indexOf(theme) + 1) % THEMES.length];
          useTheme(next);
          localStorage.setItem("kontiki-theme", next);
        },
        "small",
      ),
      session.needs_login &&
        session.user !== null &&
        button("Log out", () => send("DELETE", "api/session").then(start), "small"),
    ),
  );
}

function focusHeading() {
  document.querySelector("h1")?.focus({ preventScroll: true });
}

/** @param {Page} page */
function moduleOf({ path }) {
  if (path[0] === "queues" && path[2] === "job") return import("./job.js");
  const section = SECTIONS.get(path[0]);
  return ((path[1] && section?.item) || section?.list)?.();
}

/** @param {Page} page */
function rightsOnPage({ path, query, signal }) {
  if (path[0] === "" || path[0] === "schemas") return null;
  return rightsOn(path[0] === "consumers" ? { group: query.get("name") } : { topic: path[1] }, signal);
}

/**
 * The command that a user without any right needs, or null. Without an answer it stays as it was.
 * @param {Page} page @param {string | null} before @returns {Promise<string | null>}
 */
async function missingGrant({ signal }, before) {
  if (session.user === null || signal.aborted) return before;
  return get("api/rights", {}, signal).then(
    ({ grant }) => grant,
    () => before,
  );
}

/**
 * Notices an ended login, and the first or last right, also on a page that asks for nothing.
 * @param {Page} page @param {string | null} grant
 */
function watchAccess(page, grant) {
  setTimeout(async () => {
    const now = document.hidden ? grant : await missingGrant(page, grant);
    if (page.signal.aborted) return;
    if (now === grant) watchAccess(page, grant);
    else route();
  }, ACCESS_MS);
}

async function route() {
  current?.end();
  for (const dialog of document.querySelectorAll("dialog")) dialog.close();
  showFailure(null);
  const isFirst = current === null;
  const page = (current = new Page(location.hash));
  update(
    byId("menu"),
    !mustLogIn() &&
      [...SECTIONS].map(([path, { title }]) =>
        h("a", { href: `#/${path}`, "aria-current": path === page.path[0] && "page" }, title),
      ),
  );

  const [module, may, grant] = await Promise.all([moduleOf(page), rightsOnPage(page), missingGrant(page, null)]);
  const gate = mustLogIn() || grant !== null ? await import("./login.js") : null;
  if (page.signal.aborted) return;
  rights.may = may;
  replace(byId("content"), page.root);
  if (gate && grant !== null) gate.showNoRights(page, grant);
  else if (gate) gate.show(page, loginNote);
  else if (module) module.show(page);
  else replace(page.root, heading("This page does not exist", null));
  document.title = `${page.root.querySelector("h1")?.textContent} · Kontiki`;
  if (session.user !== null) {
    loginNote = null;
    watchAccess(page, grant);
  }
  scrollTo(0, 0);
  if (!isFirst && !mustLogIn()) focusHeading();
}

async function start() {
  // The page's modules load while the broker answers.
  const [answer] = await Promise.all([get("api/session"), moduleOf(new Page(location.hash))]);
  Object.assign(session, answer);
  useTheme(localStorage.getItem("kontiki-theme") ?? "auto");
  addEventListener("hashchange", route); // has no effect the second time
  await route();
}

/** The broker's reason, if it has sent the browser back from a single sign-on that has failed. */
function takeRefusal() {
  if (location.search !== "?refused") return null;
  history.replaceState(null, "", location.pathname + location.hash);
  const reason = new URLSearchParams(document.cookie.replaceAll("; ", "&")).get("kontiki-refusal");
  return `The sign-in has failed: ${reason ?? "the browser has not kept its cookies; allow them for this site"}.`;
}

// Handlers of clicks do not catch their failures: they all end here.
addEventListener("unhandledrejection", (event) => {
  if (!isAborted(event.reason)) showFailure(explain(event.reason));
  if (isAborted(event.reason) || event.reason instanceof ApiError) event.preventDefault(); // not a bug of the page
});
addEventListener("logged-in", start);
addEventListener("session-lost", () => {
  if (mustLogIn()) return;
  loginNote = "Your login has ended.";
  Object.assign(session, { needs_login: true, user: null });
  start();
});
addEventListener("keydown", (event) => {
  const search = document.querySelector("input[aria-keyshortcuts='/']:not([hidden] *)");
  if (
    event.key !== "/" ||
    !(search instanceof HTMLElement) ||
    document.activeElement?.matches("input, textarea, select")
  ) {
    return;
  }
  event.preventDefault();
  search.focus();
});
byId("skip").onclick = focusHeading;
loginNote = takeRefusal();
start();

// The pages that stand in place of all others: the login, and that of a user without rights.
import { ApiError, get, send, session, withQuery } from "./api.js";
import { h, replace } from "./dom.js";
import { field, input, valuesOf } from "./forms.js";
import { explain } from "./page.js";
import { copyButton, facts, heading, muted, named, notice, section } from "./widgets.js";

/** @param {object} values */
async function logIn(values) {
  await send("POST", "api/session", values);
  if ((await get("api/session")).user !== null) return;
  throw new ApiError(
    0,
    "The password is right, but the next request had no login. Allow cookies for this site. " +
      "Behind a load balancer, all brokers must run this version and reach each other.",
  );
}

/** @param {import("./page.js").Page} page @param {string | null} note says why the user is here */
export function show(page, note) {
  const failure = h("div", { role: "alert" }, note !== null && notice("warn", note));
  // The console's policy allows no form to leave it.
  const signIn =
    session.provider !== null &&
    h(
      "a",
      { class: "sign-in", href: withQuery("api/session/login", { page: location.hash }) },
      `Sign in with ${session.provider}`,
    );
  const user = input("user", { required: true, autocomplete: "username" });
  const form = h(
    "form",
    {
      class: "card stack login",
      onsubmit: (/** @type {Event} */ event) => {
        event.preventDefault();
        logIn(valuesOf(form)).then(
          () => dispatchEvent(new Event("logged-in")),
          (error) => replace(failure, notice("bad", explain(error))),
        );
      },
    },
    h("h1", { tabindex: -1 }, "Log in"),
    failure,
    signIn,
    muted(`${signIn ? "Or use" : "Use"} the name and the password of a Kafka client of this cluster.`),
    field("User", user),
    field("Password", input("password", { type: "password", required: true, autocomplete: "current-password" })),
    h("button", { class: !signIn && "primary" }, "Log in"),
  );
  replace(page.root, form);
  (signIn || user).focus();
}

/** Other pages would show an empty cluster. @param {import("./page.js").Page} page @param {string} grant */
export function showNoRights(page, grant) {
  const { user, name, groups } = session;
  replace(
    page.root,
    heading("You have no rights yet", null),
    notice("warn", "You are logged in, but no ACL lets you see or change anything in this cluster."),
    section(
      "Your account",
      null,
      facts([
        ["Name", named(name ?? user ?? "")],
        ["User in ACLs", h("code", {}, user)],
        ["Groups", groups.length === 0 ? "none" : groups.map((one, at) => [at > 0 && ", ", named(one)]).flat()],
      ]),
    ),
    section(
      "Ask an administrator to run these commands",
      copyButton(grant),
      h("pre", {}, grant),
      muted(
        groups.length > 0 && "With Group:NAME in place of the user, the commands count for a whole group. ",
        "This page goes on by itself once you have a right.",
      ),
    ),
  );
}

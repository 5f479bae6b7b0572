// The login, which stands in place of every page until the broker knows the user.
import { ApiError, get, send } from "./api.js";
import { h, replace } from "./dom.js";
import { field, input, valuesOf } from "./forms.js";
import { explain } from "./page.js";
import { muted, notice } from "./widgets.js";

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

/** @param {import("./page.js").Page} page */
export function show(page) {
  const failure = h("div", { role: "alert" });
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
    muted("Use the name and the password of a Kafka client of this cluster."),
    field("User", user),
    field("Password", input("password", { type: "password", required: true, autocomplete: "current-password" })),
    failure,
    h("button", { class: "primary" }, "Log in"),
  );
  replace(page.root, form);
  user.focus();
}

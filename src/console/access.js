// The users that the cluster stores, and its access rules.
import { get, send, withQuery } from "./api.js";
import { h, replace } from "./dom.js";
import { ask, checkbox, field, fieldRow, input, select } from "./forms.js";
import { pagedList } from "./list.js";
import { actions, badge, changeButton, heading, muted, named, notice, table, tabs } from "./widgets.js";

/** @import {Rule, Rules, Users} from "#api" */
/** @import {Load, Slice} from "./list.js" */

/** @type {Rule["operation"][]} */
const OPERATIONS = [
  "read",
  "write",
  "create",
  "delete",
  "alter",
  "describe",
  "describe-configs",
  "alter-configs",
  "cluster-action",
  "idempotent-write",
  "all",
];
/** @type {Rule["resource"][]} */
const RESOURCES = ["topic", "group", "transactional-id", "cluster"];

/** @param {string | null} existing null for a new user @param {() => void} done */
function setPassword(existing, done) {
  ask({
    title: existing === null ? "Add a user" : ["Set the password of ", named(existing)],
    fields: [
      existing === null && field("Name", input("name", { required: true })),
      field("Password", input("password", { type: "password", required: true, autocomplete: "new-password" })),
    ],
    action: "Save",
    change: ({ name, password }) =>
      send("PUT", withQuery("api/user", { name: existing ?? name }), { password, must_exist: existing !== null }).then(
        () => "The user is saved.",
      ),
    done,
  });
}

/** @param {string} name @param {() => void} done */
function deleteUser(name, done) {
  ask({
    title: ["Delete ", named(name)],
    fields: [h("p", {}, "The user can no longer log in. The rules for this name stay.")],
    action: "Delete",
    destroys: true,
    change: () => send("DELETE", withQuery("api/user", { name })).then(() => "The user is deleted."),
    done,
  });
}

/** @param {() => void} done */
function addRule(done) {
  ask({
    title: "Add a rule",
    fields: [
      fieldRow(
        field("User", input("user", { required: true, placeholder: "* for all, or Group:NAME" })),
        field("From host", input("host", { required: true, value: "*" })),
      ),
      fieldRow(
        field("Effect", select("effect", ["allow", "deny"])),
        field("Operation", select("operation", OPERATIONS)),
      ),
      fieldRow(
        field("Resource", select("resource", RESOURCES)),
        field("Name", input("name", { placeholder: "* for all, or a prefix as shop.*" })),
      ),
      checkbox("prefix", "Also every name that begins with this one"),
    ],
    action: "Add",
    change: ({ effect, prefix, name, ...rule }) =>
      send("POST", "api/rules", {
        ...rule,
        name: rule.resource === "cluster" ? "kafka-cluster" : name,
        is_prefix: prefix !== undefined,
        allow: effect === "allow",
      }).then((added) => `The rule is added${added.is_prefix ? `, for all names that begin with ${added.name}` : ""}.`),
    done,
  });
}

/** @param {Rule} rule */
function resourceOf({ resource, name, is_prefix }) {
  return resource === "cluster"
    ? [resource]
    : [muted(resource, is_prefix ? " that begins with " : " "), h("code", {}, named(name))];
}

/** @param {Rule} rule @param {() => void} done */
function deleteRule(rule, done) {
  ask({
    title: "Delete a rule",
    fields: [
      h(
        "p",
        {},
        `This rule ${rule.allow ? "allows" : "denies"} “${rule.operation}” for `,
        named(rule.user),
        " on the ",
        resourceOf(rule),
        ".",
      ),
    ],
    action: "Delete",
    destroys: true,
    change: () => send("POST", "api/rules/delete", rule).then(() => "The rule is deleted."),
    done,
  });
}

/**
 * The API gives these lists whole.
 * @template Row
 * @param {Row[]} all
 * @param {Slice} slice
 * @param {(row: Row) => string} textOf
 */
function cut(all, { filter, skip, limit }, textOf) {
  const matching = all.filter((row) => textOf(row).includes(filter));
  return { total: matching.length, rows: matching.slice(skip, skip + limit) };
}

/** @param {() => void} refresh @returns {Load} */
const userList = (refresh) => async (slice, signal) => {
  /** @type {Users} */
  const { users } = await get("api/users", {}, signal);
  const { total, rows } = cut(users, slice, ({ name }) => name);
  return {
    total,
    content: [
      table(
        rows,
        [
          { title: "User", kind: "grow", cell: ({ name }) => named(name) },
          { title: "Mechanisms", kind: "wide", cell: ({ mechanisms }) => muted(mechanisms.join(", ")) },
          {
            title: "",
            cell: ({ name }) =>
              actions(
                changeButton("change-access", "Set password", () => setPassword(name, refresh), "small"),
                changeButton("change-access", "Delete", () => deleteUser(name, refresh), "small danger"),
              ),
          },
        ],
        slice.filter ? "No user has this text in its name." : "The cluster stores no users.",
      ),
      muted("The administrators in the file of --users are not in this list."),
    ],
  };
};

/** @param {() => void} refresh @returns {Load} */
const ruleList = (refresh) => async (slice, signal) => {
  /** @type {[Rules, Users]} */
  const [{ rules }, { rules_apply }] = await Promise.all([get("api/rules", {}, signal), get("api/users", {}, signal)]);
  const { total, rows } = cut(rules, slice, ({ user, name }) => `${user}\n${name}`);
  return {
    total,
    content: [
      !rules_apply &&
        notice(
          "warn",
          "This broker does not enforce rules. Start each broker with --users and --acls true. With --acls prepare you can add the rules first.",
        ),
      table(
        rows,
        [
          { title: "User", kind: "key", cell: ({ user }) => named(user) },
          { title: "Effect", cell: ({ allow }) => (allow ? badge("good", "allow") : badge("bad", "deny")) },
          { title: "Operation", cell: ({ operation }) => operation },
          { title: "Resource", kind: "grow prose", cell: resourceOf },
          { title: "From host", cell: ({ host }) => h("code", {}, host) },
          {
            title: "",
            cell: (rule) => changeButton("change-access", "Delete", () => deleteRule(rule, refresh), "small danger"),
          },
        ],
        slice.filter ? "No rule has this text in its user or its name." : "The cluster has no rules.",
      ),
    ],
  };
};

/** @param {import("./page.js").Page} page */
export function show(page) {
  const isRules = page.path[1] === "rules";
  const refresh = () => list.refresh();
  const list = isRules
    ? pagedList(page, "Filter rules", ruleList(refresh))
    : pagedList(page, "Filter users", userList(refresh));
  replace(
    page.root,
    heading(
      "Access",
      null,
      isRules
        ? changeButton("change-access", "Add rule", () => addRule(refresh), "primary")
        : changeButton("change-access", "Add user", () => setPassword(null, refresh), "primary"),
    ),
    tabs(
      "Parts of access",
      [
        ["#/access", "Users"],
        ["#/access/rules", "Rules"],
      ],
      isRules ? "#/access/rules" : "#/access",
    ),
    list.element,
  );
}

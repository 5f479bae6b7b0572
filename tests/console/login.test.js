// The console of a cluster with users and rules, behind a proxy that adds a path prefix. The third broker is read only.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, request } from "node:http";
import { after, describe, it } from "node:test";
import { brokers, inTab, kontiki, launch, produce } from "./_browser.js";

/** @import {Tab} from "./_browser.js" */

const PREFIX = "/tools/kontiki/";
const USER = "<i>eve</i>&name=admin";

const proxy = createServer((asked, answer) => {
  const path = asked.url ?? "";
  if (!path.startsWith(PREFIX)) return answer.writeHead(404).end();
  const passed = request(
    brokers[0].url + path.slice(PREFIX.length),
    { method: asked.method, headers: asked.headers },
    (given) => given.pipe(answer.writeHead(given.statusCode ?? 502, given.headers)),
  );
  return asked.pipe(passed.on("error", (error) => answer.destroy(error)));
}).listen(0, "127.0.0.1");
const [browser] = await Promise.all([
  launch(),
  once(proxy, "listening"),
  produce("orders", [{ value: "open" }]),
  produce("salaries", [{ value: "closed" }]),
]);
const url = `http://127.0.0.1:${/** @type {import("node:net").AddressInfo} */ (proxy.address()).port}${PREFIX}`;

/** @param {Tab} tab @param {string} user @param {string} password */
async function logIn(tab, user, password) {
  await tab.fill({ User: user, Password: password });
  await tab.press("Log in");
}

describe("the console with a login", () => {
  after(() => browser.close().then(() => proxy.close()));

  it("shows nothing before the login, and then the page that was asked for", () =>
    inTab(browser, url, async (tab) => {
      await tab.go("topics");
      await logIn(tab, "admin", "wrong");
      await tab.page.locator(".login .notice.bad").waitFor();
      assert.doesNotMatch(await tab.page.locator("body").innerText(), /orders/);
      await logIn(tab, "admin", "secret");
      await tab.sees("salaries");
      await tab.page.reload();
      await tab.sees("salaries");

      await tab.page.context().clearCookies(); // as when the session ends
      await tab.polls(tab.page.getByRole("heading", { name: "Log in" }));
      await logIn(tab, "admin", "secret");
      await tab.press("Log out");
      await tab.page.getByRole("heading", { name: "Log in" }).waitFor();
      assert.equal((await tab.page.request.get(`${url}api/topics`)).status(), 401);
    }));

  it("adds a user and a rule, which then holds for that user", () =>
    inTab(browser, url, async (tab) => {
      await tab.go("access");
      await logIn(tab, "admin", "secret");
      await tab.press("Add user");
      await tab.confirm("Save", { Name: USER, Password: "wonderland" });
      await tab.polls(tab.rows.getByText(USER));
      await tab.go("access/rules");
      await tab.press("Add rule");
      await tab.dialog.getByRole("checkbox").check();
      await tab.confirm("Add", { User: USER, Operation: "read", Name: "ord" });
      await tab.polls(tab.rows.getByText("topic that begins with"));

      await inTab(browser, url, async (other) => {
        await other.go("topics");
        await logIn(other, USER, "wonderland");
        await other.sees("orders");
        assert.equal(await other.rows.count(), 1);
        await other.go("");
        await other.sees("need the permission to describe the cluster");
        await other.go("topics/orders");
        await other.sees("open", other.rows);
        assert.equal(await other.page.getByRole("button", { name: "Send message" }).count(), 0);
        await other.go("topics/salaries");
        await other.page.locator("#failure .notice").waitFor();
        assert.equal(await other.rows.count(), 0);
      });
      assert.equal(await kontiki("consume orders -e"), "open\n");

      for (const [route, empty] of [
        ["access/rules", "The cluster has no rules."],
        ["access", "The cluster stores no users."],
      ]) {
        await tab.go(route);
        await tab.press("Delete", tab.rows);
        await tab.confirm("Delete");
        await tab.polls(tab.page.getByText(empty));
      }
    }));

  it("offers no change on a read-only broker", () =>
    inTab(browser, brokers[2].url, async (tab) => {
      await tab.go("");
      await logIn(tab, "admin", "secret");
      await tab.sees("Read only");
      for (const [route, text] of [
        ["queues", "no queues yet"],
        ["topics", "salaries"],
        ["topics/orders", "Found 1"],
        ["topics/orders/settings", "retention.ms"],
        ["access", "--users"],
      ]) {
        await tab.go(route);
        await tab.sees(text);
        const buttons = await tab.page.locator("main button:not(.sort)").allInnerTexts();
        assert.deepEqual(
          buttons.filter((name) => !/^(Search|Save \w+|Follow live|\d+)$/.test(name)),
          [],
          route,
        );
      }
    }));
});

// Single sign-on at a real provider, which is another site than the console. sign_on.py names the part to run.
import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { after, describe, it } from "node:test";
import { Tab, brokers, inTab, kontiki, launch, produce } from "./_browser.js";
import { DENIAL, startProvider } from "./_provider.js";

/** @type {{part: string, url: string, issuer: string, secret: string, clock: string}} */
const { part, url, issuer, secret, clock } = JSON.parse(process.env.SIGN_ON ?? "");
const LINK = "Sign in with localhost";

const [browser, stopProvider] = await Promise.all([
  launch(),
  startProvider(issuer, url, secret),
  produce("orders", [{ value: "the first order" }]),
  kontiki("queue create billing"),
  kontiki("acl allow Group:support read --topic *"),
  kontiki("acl allow Group:support describe,describe-configs --topic * --group * --cluster"),
]);

/** The tab may also visit the provider, which is on localhost. @param {(tab: Tab) => Promise<void>} steps */
function visit(steps) {
  return inTab(browser, url, async (tab) => {
    await steps(tab);
    tab.faults = tab.faults.filter((one) => !one.startsWith("A request went to http://localhost:"));
  });
}

/** @param {Tab} tab @param {string} route @param {string} person */
async function signIn(tab, route, person) {
  await tab.go(route);
  await tab.follow(LINK);
  await tab.press(person);
}

/** @param {Tab} tab */
const loginForm = (tab) => tab.page.getByRole("heading", { name: "Log in" });

function people() {
  it("gives a reader no button to purge, and refuses the route", () =>
    visit(async (tab) => {
      await signIn(tab, "queues/billing", "ann");
      await tab.count("Ready", "0").waitFor();
      assert.equal(await tab.page.getByRole("button", { name: /Purge/ }).count(), 0);
      const { token } = await (await tab.page.request.get(`${url}api/session`)).json();
      const headers = { "X-Kontiki-Token": token };
      assert.equal((await tab.page.request.post(`${url}api/queues/billing/purge`, { headers })).status(), 403);
    }));

  it("shows a viewer the pages, and offers no change", () =>
    visit(async (tab) => {
      await kontiki("group reset-offsets report -t orders --to-earliest");
      await kontiki("produce dlq.billing", { input: "failed\n" });
      await signIn(tab, "queues/billing", "ann");
      const changes = /^(Add|Change|Create|Delete|Drop|Pause|Purge|Redrive|Reset|Rewind|Send)/;
      for (const [route, text] of [
        ["queues/billing", "Tries of a job"],
        ["topics/orders/settings", "cleanup.policy"],
        ["consumers/group?name=report", "Messages behind"],
        ["dead-letters/dlq.billing", "1 dead letter"],
      ]) {
        await tab.go(route);
        await tab.sees(text);
        assert.deepEqual(await tab.page.getByRole("button", { name: changes }).allTextContents(), [], route);
        assert.equal(await tab.page.getByText(/lacks the permission|not shown to you/).count(), 0, route);
      }
      const rights = await tab.page.request.get(`${url}api/rights?topic=dlq.billing&group=billing`);
      assert.deepEqual((await rights.json()).may, []);
    }));

  it("lets in a person with 200 groups, and logs out without a new login", () =>
    visit(async (tab) => {
      await signIn(tab, "topics/orders", "max");
      await tab.sees("the first order");
      const cookies = await tab.page.context().cookies(`${url}api/session/callback`);
      assert.deepEqual(
        cookies.map(({ name, value, path }) => [name, value.length, path]),
        [["kontiki-2", 30, "/kontiki/"]],
      );
      await tab.press("Log out");
      await loginForm(tab).waitFor();
      await tab.page.reload();
      await loginForm(tab).waitFor();
      assert.deepEqual(await tab.page.context().cookies(url), []);
      await tab.follow(LINK); // the provider still knows the person
      await tab.sees("max@example.com");
    }));

  it("finishes the logins of two tabs", () =>
    visit(async (tab) => {
      const other = new Tab(await tab.page.context().newPage(), url);
      await Promise.all([tab.go("topics/orders"), other.go("queues/billing")]);
      for (const one of [tab, other]) {
        await one.follow(LINK);
        await one.page.getByRole("heading", { name: "Provider" }).waitFor();
      }
      await tab.press("ann");
      await tab.sees("the first order");
      await other.press("ann");
      await other.count("Ready", "0").waitFor();
    }));

  it("moves a login from another host name to the flag's", () =>
    visit(async (tab) => {
      await tab.page.goto(`${brokers[2].url.replace("127.0.0.1", "localhost")}#/topics/orders`);
      await tab.follow(LINK);
      await tab.press("ann");
      await tab.sees("the first order");
      assert.ok(tab.page.url().startsWith(`${url}#/topics/orders`), tab.page.url());
    }));
}

function troubles() {
  it("tells a person without rights what to ask for, and goes on when it is granted", () =>
    visit(async (tab) => {
      await signIn(tab, "", "kim");
      await tab.sees("You have no rights yet");
      await tab.sees("<b>guests</b>, sales");
      await tab.sees("kontiki acl allow kim read --topic '*' kontiki acl allow kim describe,describe-configs");
      await tab.picture("sign-on-no-rights");
      await tab.page.setViewportSize({ width: 390, height: 700 });
      await tab.picture("sign-on-no-rights-phone");
      await tab.follow("Topics");
      await tab.sees("You have no rights yet");
      await kontiki("acl allow kim read --topic *");
      await tab.polls(tab.rows.getByText("orders"));
      await kontiki("acl deny kim all --topic * --group *");
      await tab.polls(tab.page.getByText("You have no rights yet"));
    }));

  it("takes no claim for no groups", () =>
    visit(async (tab) => {
      await signIn(tab, "", "joe");
      await tab.sees("none", tab.page.getByRole("region", { name: "Your account" }));
    }));

  it("shows the provider's refusal as text, and keeps the page", () =>
    visit(async (tab) => {
      await signIn(tab, "topics/orders", "deny");
      await tab.sees(`The sign-in has failed: the provider answers: access_denied, ${DENIAL}.`);
      await tab.picture("sign-on-refused");
      assert.equal(tab.page.url(), `${url}#/topics/orders`);
      await tab.follow(LINK);
      await tab.press("ann");
      await tab.sees("the first order");
    }));

  it("refuses a login whose cookie is gone", () =>
    visit(async (tab) => {
      await tab.go("");
      await tab.follow(LINK);
      await tab.page.getByRole("heading", { name: "Provider" }).waitFor();
      await tab.page.context().clearCookies({ name: /^kontiki/ });
      await tab.press("ann");
      await tab.sees("this browser has not begun this login");
    }));

  it("keeps sessions and passwords while the provider is down", () =>
    visit(async (tab) => {
      await signIn(tab, "topics", "ann");
      await tab.sees("orders");
      stopProvider();
      await tab.page.reload();
      await tab.sees("orders");
      await tab.press("Log out");
      await tab.fill({ User: "admin", Password: "secret" });
      await tab.press("Log in");
      await tab.page.getByRole("button", { name: "Create topic" }).waitFor();
    }));
}

/** Puts the broker's clock so far ahead of the machine's. @param {number} seconds */
function setClockAhead(seconds) {
  return writeFile(clock, new BigInt64Array([BigInt(seconds)]), { flag: "r+" });
}

function end() {
  it("keeps a session beyond its token, and shows the form when it ends", () =>
    visit(async (tab) => {
      await signIn(tab, "topics/orders", "ann");
      await tab.sees("the first order");
      const idle = new Tab(await tab.page.context().newPage(), url);
      await setClockAhead(600);
      await idle.go("connect");
      await idle.sees("ann@example.com");
      await tab.page.reload();
      await tab.sees("the first order");
      await tab.page.clock.pauseAt(Date.now() + 60_000); // only the stream can notice the end
      await Promise.all([tab.page.waitForResponse(/follow=true/), tab.press("Follow live")]);
      await setClockAhead(3600);
      await tab.sees("Your login has ended.");
      await tab.page.getByRole("link", { name: LINK }).waitFor();
      await tab.picture("sign-on-ended");
      await idle.polls(loginForm(idle));
    }));
}

describe("single sign-on", () => {
  after(() => browser.close().then(stopProvider));

  it("leads back to the page that was asked for", () =>
    visit(async (tab) => {
      const route = "topics/orders/messages?text=first%20order";
      await tab.go(route);
      await tab.page.getByRole("link", { name: LINK }).waitFor();
      await tab.picture("sign-on-login");
      await signIn(tab, route, "ann");
      await tab.sees("the first order");
      await tab.sees("ann@example.com", tab.page.locator("#account"));
      assert.ok(tab.page.url().startsWith(`${url}#/topics/orders/messages?`), tab.page.url());
      assert.equal(await tab.page.locator("[name=text]").inputValue(), "first order");
      await tab.picture("sign-on-signed-in");
    }));

  if (part === "cluster") for (const add of [people, troubles]) add();
  if (part === "end") end();
});

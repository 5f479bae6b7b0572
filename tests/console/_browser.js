// Debian's browser and the brokers that _node.py has started, for the tests and for bench/console.js.
//
// CONSOLE_FILES=src/console serves these files in place of those in the binary, so that a change needs no build.
// CONSOLE_BROWSER=firefox takes Firefox in place of Chromium.
import assert from "node:assert/strict";
import { execFile, execFileSync } from "node:child_process";
import { chromium, firefox } from "playwright-core";

/** @import {Browser, BrowserContextOptions, Locator, Page} from "playwright-core" */

export const WAIT_MS = 30_000;
export const POLL_MS = 5000; // of the console
const LOOK_MS = 300;
const DOUBLE_CLICK_MS = 300;

/** @type {{url: string, kafka: string, pid: number}[]} */
export const brokers = JSON.parse(process.env.BROKERS ?? "[]");

/**
 * Runs the client against the first broker, and gives its output. The words of `line` are split at blanks.
 * @param {string} line @param {{words?: string[], input?: string}} more @returns {Promise<string>}
 */
export function kontiki(line, { words = [], input = "" } = {}) {
  return new Promise((resolve, reject) => {
    const all = [...line.split(" "), ...words, "-b", brokers[0].kafka];
    execFile(process.env.KONTIKI ?? "kontiki", all, { timeout: WAIT_MS }, (error, out) =>
      error ? reject(error) : resolve(out),
    ).stdin?.end(input);
  });
}

/** @param {string} topic @param {object[]} records as `kontiki produce --input json` takes them */
export function produce(topic, records) {
  return kontiki(`produce ${topic} --input json`, { input: records.map((one) => `${JSON.stringify(one)}\n`).join("") });
}

/** @param {string} program */
const pathOf = (program) => execFileSync("sh", ["-c", `command -v ${program}`], { encoding: "utf8" }).trim();

// The channel drives an unpatched Firefox, by WebDriver BiDi. Playwright sets a colour scheme for each new tab, with a
// command that Firefox 153 lacks. No option turns that off, so this leaves the command out.
async function launchFirefox() {
  const browser = await firefox.launch({ channel: "moz-firefox", executablePath: pathOf("firefox-esr") });
  const session = /** @type {any} */ (browser)._connection.toImpl(browser)._browserSession;
  const send = session.send.bind(session);
  session.send = async (/** @type {string} */ command, /** @type {object} */ parameters) =>
    command === "emulation.setMediaFeaturesOverride" ? {} : send(command, parameters);
  return browser;
}

export function launch() {
  const wanted = process.env.CONSOLE_BROWSER ?? "chromium";
  if (wanted === "firefox") return launchFirefox();
  assert.equal(wanted, "chromium", "CONSOLE_BROWSER must be chromium or firefox");
  const executablePath = process.env.CHROMIUM ?? pathOf("chromium");
  return chromium.launch({ executablePath, args: ["--disable-gpu", "--disable-quic"] });
}

/** A tab of a fresh profile. It notes script errors, breaches of the content policy and requests that leave `url`. */
export class Tab {
  /** @type {string[]} */
  faults = [];

  /** @param {Page} page @param {string} url */
  constructor(page, url) {
    this.page = page;
    this.url = url;
    this.dialog = page.getByRole("dialog");
    this.rows = page.locator("main tbody tr");
    page.setDefaultTimeout(WAIT_MS);
    page.on("pageerror", (error) => this.faults.push(error.stack ?? error.message));
    page.on(
      "console",
      (line) => line.type() === "error" && !line.text().startsWith("Failed to load") && this.faults.push(line.text()),
    );
    page.on(
      "request",
      (request) => request.url().startsWith(url) || this.faults.push(`A request went to ${request.url()}`),
    );
  }

  /** @param {Browser} browser @param {string} url @param {BrowserContextOptions} options */
  static async open(browser, url, options = {}) {
    const context = await browser.newContext({
      viewport: { width: 1280, height: 800 },
      timezoneId: "Asia/Kolkata",
      ...options,
    });
    const files = process.env.CONSOLE_FILES;
    if (files) {
      await context.route(
        ({ href }) => href.startsWith(`${url}console/`) || href.split("#")[0] === url,
        async (route) => {
          const name = new URL(route.request().url()).pathname.split("/").at(-1) || "index.html";
          await route.fulfill({ path: `${files}/${name}` });
        },
      );
    }
    return new Tab(await context.newPage(), url);
  }

  /** @param {string} route such as "topics/orders" */
  async go(route) {
    await this.page.goto(`${this.url}#/${route}`);
  }

  /** @param {string} name @param {Page | Locator} within */
  async press(name, within = this.page) {
    await within.getByRole("button", { name, exact: true }).click();
  }

  /**
   * Clicks twice at one place. The clock of the page stands still, so a slow machine does not stretch the gap.
   * @param {Locator} button @param {Locator} effect of the first click
   */
  async clickTwice(button, effect) {
    const { clock, mouse } = this.page;
    await button.hover();
    await clock.pauseAt((await this.page.evaluate(() => Date.now())) + WAIT_MS);
    await mouse.down();
    await mouse.up();
    await effect.first().waitFor();
    await clock.runFor(DOUBLE_CLICK_MS);
    await mouse.down();
    await mouse.up();
    await clock.resume();
    await this.page.locator("body:not(.resting)").waitFor();
  }

  /** @param {string} name of a link */
  async follow(name) {
    await this.page.getByRole("link", { name, exact: true }).first().click();
  }

  /** Fills the fields that have these labels. @param {Record<string, string>} values @param {Page | Locator} within */
  async fill(values, within = this.page) {
    for (const [label, value] of Object.entries(values)) {
      const control = within.getByLabel(label, { exact: true });
      await ((await control.evaluate(({ tagName }) => tagName === "SELECT"))
        ? control.selectOption(value)
        : control.fill(value));
    }
  }

  /**
   * Fills the open dialog, presses its button and waits until it has closed.
   * @param {string} action
   * @param {Record<string, string>} values
   */
  async confirm(action, values = {}) {
    await this.fill(values, this.dialog);
    await this.press(action, this.dialog);
    await this.dialog.waitFor({ state: "detached" });
  }

  /** @param {string | RegExp} text @param {Page | Locator} within */
  async sees(text, within = this.page) {
    await within.getByText(text).first().waitFor();
  }

  /** The headline value of this name, if it has this text. @param {string} name @param {string} value */
  figure(name, value) {
    return this.page.locator(".figures div", { hasText: name }).getByText(value, { exact: true });
  }

  /** The count of a queue's tab, if it has this text. @param {string} state @param {string} value */
  count(state, value) {
    return this.page.locator(".counts a", { hasText: state }).getByText(value, { exact: true });
  }

  /**
   * Waits for something that a poll brings. It moves the clock of the page, to save the 5 s between polls.
   * @param {Locator} locator
   */
  async polls(locator) {
    for (const end = Date.now() + WAIT_MS; ;) {
      try {
        return await locator.first().waitFor({ timeout: LOOK_MS });
      } catch (error) {
        if (Date.now() > end) throw error;
        await this.page.clock.fastForward(POLL_MS);
      }
    }
  }

  /** The bytes of the file that a button saves. @param {string} name @param {Page | Locator} within */
  async download(name, within = this.page) {
    const [download] = await Promise.all([this.page.waitForEvent("download"), this.press(name, within)]);
    const chunks = [];
    for await (const chunk of await download.createReadStream()) chunks.push(chunk);
    return Buffer.concat(chunks);
  }

  /**
   * Saves a picture in the folder that SCREENSHOTS names.
   * @param {string} name
   */
  async picture(name) {
    const folder = process.env.SCREENSHOTS;
    if (folder) await this.page.screenshot({ path: `${folder}/${name}.png` });
  }

  /** Fails if the steps do, or if the page has a fault meanwhile. @param {(tab: Tab) => Promise<void>} steps */
  async check(steps) {
    try {
      await steps(this);
      assert.deepEqual(this.faults, []);
    } catch (error) {
      console.error(this.page.url(), this.faults.splice(0), await this.page.locator("body").innerText());
      throw error;
    }
  }

  close() {
    return this.page.context().close();
  }
}

/**
 * Checks `steps` in a tab of their own, whose clock they can move.
 * @param {Browser} browser @param {string} url @param {(tab: Tab) => Promise<void>} steps
 */
export async function inTab(browser, url, steps) {
  const tab = await Tab.open(browser, url);
  await tab.page.clock.install();
  await tab.check(steps).finally(() => tab.close());
}

// A browser, and people who use the console in it.
import { execFileSync } from "node:child_process";
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { chromium, firefox } from "playwright-core";
import { ROOT } from "./server.mjs";

/** @typedef {import("./server.mjs").Server} Server */

const ARGUMENTS = ["--disable-quic", "--disable-background-networking", "--disable-component-update", "--disable-sync"];
const axe = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");

/** Debian's package of a browser, or another build. @param {string[]} names */
function find(...names) {
  for (const name of names) {
    try {
      return execFileSync("sh", ["-c", `command -v ${name}`], { encoding: "utf8" }).trim();
    } catch {
      continue;
    }
  }
  throw new Error(`there is no ${names[0]}: setup/clients.sh console installs it`);
}

export class Browser {
  /** @param {Server} server */
  static async start(server) {
    return new Browser(server, await chromium.launch({ executablePath: find("chromium", "chromium-browser", "google-chrome"), args: ARGUMENTS }));
  }

  /**
   * An ordinary Firefox, through WebDriver BiDi. It has no `newCDPSession`. Playwright 1.66 sends a command that Firefox ESR 153 does not know.
   * @param {Server} server
   */
  static async startFirefox(server) {
    return new Browser(server, await firefox.launch({ channel: "moz-firefox", executablePath: find("firefox-esr", "firefox") }));
  }

  /** @param {Server} server @param {import("playwright-core").Browser} program */
  constructor(server, program) {
    this.server = server;
    this.program = program;
  }

  /**
   * A visitor with a context, and so with a storage, of its own.
   * @param {import("./server.mjs").Person} [person] instead of the root user @param {number} [patience] seconds for each wait
   */
  async visit(person, patience) {
    const context = await this.program.newContext({ viewport: { width: 1200, height: 760 }, locale: "en", acceptDownloads: true });
    const visitor = new Visitor(this.server, context, await context.newPage());
    visitor.patience = patience ?? visitor.patience;
    await visitor.open(person).catch(async (error) => {
      throw new Error(`nobody can sign in: ${await visitor.state("sign-in")}`, { cause: error });
    });
    return visitor;
  }

  stop = () => this.program.close();
}

export class Visitor {
  /** Errors of scripts, and messages of the browser such as refused resources. @type {string[]} */
  errors = [];
  /** Seconds after which a wait fails. */
  patience = 10;
  /** Who has last signed in with a password. */
  person = /** @type {import("./server.mjs").Person} */ ({});

  /** @param {Server} server @param {import("playwright-core").BrowserContext} context @param {import("playwright-core").Page} page */
  constructor(server, context, page) {
    this.server = server;
    this.context = context;
    this.page = page;
  }

  /** Opens the console and signs in. @param {import("./server.mjs").Person} [person] */
  async open(person) {
    this.page.setDefaultTimeout(1000 * this.patience);
    this.page.on("pageerror", (error) => this.errors.push(String(error.stack)));
    // A refused request is part of some checks, and the browser reports each.
    this.page.on("console", (message) => {
      if (message.type() === "error" && !/Failed to load resource/.test(message.text())) this.errors.push(message.text());
    });
    await this.page.goto(this.server.url);
    await (person ? this.signInAs(person) : this.signIn());
  }

  /** Signs in with a password, after signing out whoever is there. @param {import("./server.mjs").Person} person */
  async signInAs(person) {
    const { page } = this;
    await page.waitForSelector("input[name=id], #main");
    if (await page.locator("#main").isVisible()) await this.signOut();
    const password = page.getByRole("button", { name: "Sign in with a password" });
    if (await password.isVisible()) await password.click();
    await page.fill("input[name=id]", person.name);
    await page.fill("input[name=secret]", person.password);
    await page.click("form .primary");
    await page.waitForSelector("#main h1");
    this.person = person;
  }

  async signOut() {
    await this.page.locator(".account").click();
    await this.click("Sign out");
    await this.page.waitForSelector("input[name=id]");
  }

  /** Puts files into the home of the person, and shows them. @param {Record<string, string | Buffer>} files */
  async has(files, folder = "") {
    await this.server.fill(this.person.home, files);
    await this.go(`files/${this.person.home}/${folder}`);
    await this.page.reload();
    await this.page.waitForSelector(".rows, .tiles");
  }

  /** Clicks a button of the dialog that is on top. @param {string} name */
  answer = (name) => this.page.getByRole("dialog").last().getByRole("button", { name, exact: true }).click();

  /** Saves a picture of the page, if CONSOLE_SCREENSHOTS names a folder. @param {string} name */
  async picture(name) {
    if (process.env.CONSOLE_SCREENSHOTS) await this.page.screenshot({ path: `${process.env.CONSOLE_SCREENSHOTS}/${name}.png`, animations: "disabled" }).catch(() => {});
  }

  async signIn({ id, secret } = ROOT) {
    // The page asks for a password first as soon as a user has one.
    await this.page.waitForSelector("input[name=id]");
    const key = this.page.getByRole("button", { name: "Sign in with an access key" });
    if (await key.isVisible()) await key.click();
    await this.page.fill("input[name=id]", id);
    await this.page.fill("input[name=secret]", secret);
    await this.page.click("form .primary");
    await this.page.waitForSelector("#main h1");
  }

  /** Shows a page by its address, such as `files/bucket/`. @param {string} address */
  async go(address) {
    await this.page.evaluate((hash) => (location.hash = hash), `#/${address}`);
  }

  /** Clicks the button, link or menu item with this name. @param {string} name */
  async click(name) {
    const [first, ...others] = /** @type {const} */ (["button", "link", "menuitem", "checkbox"]).map((role) => this.page.getByRole(role, { name, exact: true }));
    await others.reduce((all, other) => all.or(other), first).first().click();
  }

  /** Chooses an action in the menu of a file or folder. @param {string} name @param {string} action */
  async act(name, action) {
    await this.click(`Actions for ${name}`);
    await this.click(action);
  }

  /** Waits for a text to appear. @param {string} text */
  sees = (text) => this.page.getByText(text).first().waitFor();

  /** Names in the list of files. */
  names = () => this.page.locator(":is(.rows, .tiles) .name span").allTextContents();

  /** Waits until the list has exactly these names. @param {string[]} expected */
  async lists(...expected) {
    await this.until(async () => assert.deepEqual(await this.names(), expected));
  }

  /** Repeats a check until it passes, for some seconds. @param {() => any} check */
  async until(check, seconds = this.patience) {
    for (const end = Date.now() + 1000 * seconds; ; ) {
      try {
        return await check();
      } catch (error) {
        if (Date.now() > end) throw error;
        await new Promise((resolve) => setTimeout(resolve, 50));
      }
    }
  }

  /** Checks that axe finds nothing in either theme, and that a narrow page does not scroll sideways. */
  async isAccessible() {
    const { page } = this;
    const isFirefox = this.context.browser()?.browserType().name() === "firefox";
    for (const colorScheme of /** @type {const} */ (["light", "dark"])) {
      await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
      // Firefox emulates neither of them.
      if (isFirefox) await page.evaluate((scheme) => (document.getAnimations().forEach((one) => one.cancel()), (document.documentElement.style.colorScheme = scheme)), colorScheme);
      // The page permits no foreign scripts, but a debugger can run them.
      await page.evaluate(axe);
      const { violations } = await page.evaluate(() => /** @type {any} */ (globalThis).axe.run());
      const found = violations.map((/** @type {any} */ { id, nodes }) => `${id}: ${nodes.slice(0, 3).map((/** @type {any} */ node) => `${node.html.slice(0, 200)} ${node.failureSummary}`).join("\n")}`);
      assert.equal(found.length, 0, `${page.url()} in ${colorScheme} colours:\n${found.join("\n")}`);
    }
    const size = page.viewportSize() ?? { width: 1200, height: 760 };
    await page.setViewportSize({ width: 360, height: 640 });
    const width = await page.evaluate(() => document.documentElement.scrollWidth);
    assert.ok(width <= 360, `${page.url()} is ${width} pixels wide on a phone`);
    await page.setViewportSize(size);
    await page.emulateMedia({ colorScheme: "light" });
  }

  expectNoErrors() {
    assert.deepEqual(this.errors, []);
  }

  /** What the visitor sees after a failure. @param {string} title */
  async state(title) {
    const text = await this.page.innerText("body").catch(() => "");
    const errors = this.errors.join("\n");
    await this.picture(title.replace(/\W+/g, "-"));
    return `the page shows: ${text.replace(/\s+/g, " ").slice(0, 600)}\n${errors}`;
  }

  leave = () => this.context.close();
}

// Every page in both languages, themes and sizes: CONSOLE_SHOTS=folder conformance/run.sh console/screenshots
// Its folder `sheets` gets the eight pictures of each scene side by side. CONSOLE_SCENES="home editor" takes only these.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { guestAt, PHONE } from "../guest.mjs";
import { PHOTOS } from "../samples.mjs";
import { operate, populate } from "../scenery.mjs";
import { Server } from "../server.mjs";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */
/** @typedef {string | ((visitor: Visitor) => Promise<any>)} Step a selector to click, or any other action */
/** @typedef {[name: string, address: string, ...steps: Step[]]} Scene */
/** @typedef {{ url: string, enter?: (visitor: Visitor) => Promise<any>, scenes: Scene[] }} Act the scenes of one person */

const FOLDER = process.env.CONSOLE_SHOTS ?? "";
const WANTED = process.env.CONSOLE_SCENES?.split(" ");

const LOCALES = { en: "en-GB", zh: "zh-CN" };
const DEVICES = { desk: { viewport: { width: 1280, height: 800 } }, phone: { ...PHONE, isMobile: true } };
const THEMES = /** @type {const} */ (["light", "dark"]);

/** Scenes that are taken in their whole height. */
const TALL = ["account", "people-detail", "overview", "buckets-detail", "jobs", "volumes"];

/** An entry of a list. @param {string} name */
const entry = (name) => `main [title="${name}"]`;

/** An action, by its icon, which is the same in all languages. @param {string} icon */
const item = (icon) => `[role=menuitem]:has(.icon-${icon})`;

/** A tab of a dialog. @param {number} number */
const tab = (number) => `dialog .ways button:nth-child(${number})`;

/** @param {string} name @returns {Step} */
const menuOf = (name) => ({ page }) => page.locator(entry(name)).first().click({ button: "right" });

/** @param {string} selector @param {string} text @returns {Step} */
const typed = (selector, text) => ({ page }) => page.fill(selector, text);

/** Waits until the timeline has the capture dates, and with them the lengths of films. @param {Visitor} visitor */
const dated = ({ page }) => page.locator(".timeline small").first().waitFor();

/** The PDF viewer of a browser does not tell the page when it has drawn. @param {Visitor} visitor */
async function reading({ page }) {
  await page.locator("iframe, .sheets canvas").first().waitFor({ timeout: 60_000 });
  await page.waitForTimeout(5000);
}

/** @param {Visitor} visitor */
async function navigation({ page }) {
  if (await page.locator(".bar").isVisible()) await page.locator("[popovertarget=navigation]").click();
}

/** @param {Visitor} visitor */
async function uploading({ page }) {
  await page.route(/\/VID_\d\.mp4$/, () => {});
  await page.locator("main input[type=file]").first().setInputFiles([1, 2, 3, 4, 5].map((number) => ({ name: `VID_${number}.mp4`, mimeType: "video/mp4", buffer: Buffer.alloc(number * 1e5) })));
}

/** Scenes that are named after their addresses. @param {string} addresses @returns {Scene[]} */
const pages = (addresses, prefix = "") => addresses.split(" ").map((address) => [prefix + address.replace(/\/.*/, "-detail"), address]);

/** The server of `visitor` stays empty. @param {Visitor} visitor @param {Server} server @param {Server} standby @returns {Promise<Act[]>} */
async function stage(visitor, server, standby) {
  await operate(server, standby);
  const { person, friend, newcomer, link, inbox } = await populate(visitor, server);
  const shared = async (/** @type {string} */ key, settings = {}) => `s/${await link(key, settings)}/`;
  const [home, work, photos] = ["", "Work/", "Photos/"].map((folder) => `files/${person.home}/${folder}`);
  const [album, reset] = [await shared("Photos/"), await server.api("POST", "users/reset-link", { user: friend.name })];
  /** @type {Scene[]} */
  const guest = [
    ...pages("sign-in register forgot"), ["reset", `reset/${reset.token}`], ["confirm", "confirm/token"],
    ["invitation", `invitation/${(await server.api("POST", "invitations", { groups: [], home: true })).code}`],
    ["link-album", album], ["link-file", await shared("Lake.jpg")], ["link-folder", await shared("Odd 100% #名/")], ["link-ended", "s/unknown/"],
    ["link-code", await shared("Notes.md", { password: "x7k2" })], ["link-upload", `s/${inbox}/`],
    ["link-document", await shared("Work/会议纪要.docx"), reading], ["link-gallery", album, (visitor) => visitor.click(PHOTOS[1])],
  ];
  /** @type {Scene[]} */
  const own = [
    ["home", home], ["authors", work], ["album", photos], ["many", `${home}Invoices/`], ["odd-names", `${home}${encodeURIComponent("Odd 100% #名")}/`],
    ["timeline", "photos", dated], ["search", "search/an"], ["connect", "connect/digest/Pixel 9"], ...pages("shared teams recent shares deleted notices account"),
    ["deleted-folder", "deleted", entry("Drafts")], ["navigation", home, navigation, ".account"], ["menu", home, menuOf("Lake.jpg")], ["selection", photos, ".tiles input"],
    ["live-photo", "photos", dated, entry(PHOTOS[0])], ["film", photos, entry("Boat.mp4")], ["music", home, entry("Interview.mp3")],
    ["full-heic", photos, entry("Dusk.heic"), ".photo button"], ["full-tiff", photos, entry("Dusk.tif"), ".photo button"],
    ["pdf", home, entry("Annual report 2026.pdf"), reading], ["spreadsheet", work, entry("Budget.xlsx"), reading], ["markdown", work, entry("Plan.md")],
    ["csv", work, entry("Costs.csv")], ["zip", work, entry("Website.zip")], ["zip-damaged", work, entry("Website (2).zip")],
    ["editor", work, menuOf("Plan.md"), item("text")], ["versions", work, menuOf("Plan.md"), item("history")], ["move", home, menuOf("Lake.jpg"), item("move")],
    ["details", work, menuOf("Plan.md"), item("info")], ["access", home, menuOf("Work"), item("info"), tab(2)], ["activity", home, menuOf("Work"), item("info"), tab(3)],
    ["share", home, menuOf("Photos"), item("link")], ["picker", home, menuOf("Work"), item("link"), tab(2), typed("[role=combobox]", "li")],
    ["home-grid", home, ".layout"], ["uploads", photos, uploading, ".unfold", ".singles .icon-pause"],
  ];
  /** @type {Scene[]} */
  const root = [
    ...pages(`files people people/${person.name} groups groups/office policies invitations simulator overview buckets buckets/records trash trash/${person.home}`),
    ...pages("volumes jobs events replication accounts backups site mail configuration log audit"), ["all-teams", "teams"], ["bucket-policy", "buckets/records/policy"],
    ["policies-detail", "policies", "main a:text('read-records')"], ["backup-form", "backups", "main .primary"],
    ["object", "files/records/", menuOf("2026.csv"), item("info")], ["rewind", "files/records/", ".view", item("history"), typed("dialog input", "2100-01-01T00:00")],
  ];
  const { url } = server;
  return [
    { url, scenes: own, enter: (other) => other.signInAs(person) },
    { url, scenes: [["first-home", `files/${newcomer.home}/`]], enter: (other) => other.signInAs(newcomer) },
    { url, scenes: guest },
    { url, scenes: root, enter: (other) => other.signIn() },
    { url: visitor.server.url, scenes: pages("files overview site mail", "first-"), enter: (other) => other.signIn() },
  ];
}

/** Returns the pages of the router that have no scene. @param {Scene[]} scenes */
function uncovered(scenes) {
  const router = readFileSync(new URL("../page/app.js", import.meta.url), "utf8");
  const names = [...router.matchAll(/^ {2}'?([\w-]+)'?: \{.* load: /gm)].map(([, name]) => name);
  assert.ok(names.includes("files"), "the table of pages was not found");
  return names.filter((name) => !scenes.some(([, address]) => address.split("/")[0] === name));
}

/** Waits until the page has stopped loading. @param {Visitor} visitor */
async function settle(visitor) {
  const { page } = visitor;
  const state = () =>
    page.evaluate(() => {
      const isSeen = (/** @type {Element} */ element) => element.getBoundingClientRect().top < innerHeight;
      return [...document.querySelectorAll(".loading, .awaited, .rough, .spinner")].some(isSeen) ? Math.random() : document.body.textContent;
    });
  await visitor.until(async () => {
    const before = await state();
    await page.waitForTimeout(200);
    if (before !== (await state())) throw new Error(`${page.url()} does not stop loading`);
  });
}

/** Takes a scene in both themes. @param {Visitor} visitor @param {string} variant @param {Scene} scene @param {boolean} reloads */
async function take(visitor, variant, [name, address, ...steps], reloads) {
  const { page } = visitor;
  await visitor.go(address);
  if (reloads) await page.reload();
  await page.locator("main h1").first().waitFor();
  await page.evaluate(() => scrollTo(0, 0));
  for (const step of steps) await (typeof step === "string" ? page.locator(step).first().click() : step(visitor));
  await settle(visitor);
  for (const colorScheme of THEMES) {
    await page.emulateMedia({ colorScheme });
    await page.screenshot({ path: `${FOLDER}/${variant}-${colorScheme}-${name}.png`, animations: "disabled", fullPage: TALL.includes(name) });
  }
  assert.ok((await page.evaluate(() => document.documentElement.scrollWidth)) <= Number(page.viewportSize()?.width), "the page scrolls sideways");
}

/** Joins the pictures of a scene into a sheet. @param {string} name */
function join(name) {
  const vips = (/** @type {string[]} */ ...words) => execFileSync("vips", [...words, "--shim=12", "--background=150"], { cwd: FOLDER });
  for (const device of Object.keys(DEVICES)) {
    const pictures = Object.keys(LOCALES).flatMap((language) => THEMES.map((theme) => `${language}-${device}-${theme}-${name}.png`));
    vips("arrayjoin", pictures.join(" "), `${device}.v`, `--across=${device === "phone" && TALL.includes(name) ? 4 : 2}`);
  }
  vips("join", "desk.v", "phone.v", `sheets/${name}.png`, "horizontal", "--expand");
  for (const device of Object.keys(DEVICES)) rmSync(`${FOLDER}/${device}.v`);
}

/** Takes all variants of an act, also after a scene has failed. @param {Visitor} visitor @param {Act} act */
async function play(visitor, { url, enter, scenes }) {
  const failed = new Set();
  for (const [language, locale] of Object.entries(LOCALES)) {
    for (const [device, options] of Object.entries(DEVICES)) {
      const other = await guestAt(visitor, "about:blank", { ...options, locale, reducedMotion: "reduce" });
      const { page } = other;
      other.patience = visitor.patience;
      if (device === "phone") await page.addInitScript(() => Object.defineProperty(navigator, "pdfViewerEnabled", { value: false }));
      // The helpers sign in in English.
      await page.addInitScript(() => window === top && (localStorage["holdall-language"] ??= "en"));
      await page.goto(url);
      await enter?.(other);
      await page.evaluate((language) => localStorage.setItem("holdall-language", language), language);
      let reloads = true;
      for (const scene of scenes.filter(([name]) => !failed.has(name))) {
        await take(other, `${language}-${device}`, scene, reloads).catch((error) => {
          failed.add(scene[0]);
          visitor.errors.push(`${language}-${device}-${scene[0]}: ${error.message.replace(/\s+/g, " ").slice(0, 300)}`);
        });
        reloads = scene.length > 2;
      }
      await other.leave();
    }
  }
  for (const [name] of scenes) if (!failed.has(name)) join(name);
}

/** @param {Visitor} visitor */
async function screenshots(visitor) {
  mkdirSync(`${FOLDER}/sheets`, { recursive: true });
  const smtp = spawn("/usr/bin/python3", [`${process.env.HOLDALL_SOURCE}/conformance/console/smtp_server.py`], { stdio: ["pipe", "pipe", "inherit"] });
  /** @type {Server[]} */
  const servers = [];
  try {
    const [port] = await Promise.race([once(smtp.stdout, "data"), once(smtp.stdout, "end")]);
    assert.ok(port, "there is no mail server: setup/clients.sh console installs it");
    servers.push(await Server.start((url) => ({
      HOLDALL_REGISTRATION: "true", HOLDALL_CONSOLE_URL: url, HOLDALL_WEBDAV_ADDRESS: "127.0.0.1:0",
      HOLDALL_MAIL_FROM: "disk@example.com", HOLDALL_MAIL_SERVER: `smtp+plain://127.0.0.1:${Number(port)}`,
    }), 3));
    servers.push(await Server.start());
    const acts = await stage(visitor, servers[0], servers[1]);
    assert.deepEqual(uncovered(acts.flatMap(({ scenes }) => scenes)), [], "these pages have no scene");
    for (const act of acts) {
      const scenes = act.scenes.filter(([name]) => WANTED?.includes(name) ?? true);
      if (scenes.length > 0) await play(visitor, { ...act, scenes });
    }
  } finally {
    for (const server of servers) await server.stop();
    smtp.kill();
  }
}

export const checks = FOLDER ? [["screenshots of every page are taken", screenshots, { patience: 20 }]] : [];

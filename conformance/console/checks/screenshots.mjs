// Every page in both languages, themes and sizes, with a full home: CONSOLE_SHOTS=folder conformance/run.sh console/screenshots
// Its folder `sheets` gets them side by side.
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { guestAt, PHONE } from "../guest.mjs";
import { collector, PHOTOS } from "../samples.mjs";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */
/** @typedef {[name: string, address: string, prepare?: (visitor: Visitor) => Promise<any>]} Scene */

const FOLDER = process.env.CONSOLE_SHOTS ?? "";

/** Options of the browser, and the columns and rows of a sheet. */
const DEVICES = { desk: { options: { viewport: { width: 1280, height: 800 } }, sheet: [2, 3] }, phone: { options: { ...PHONE, isMobile: true }, sheet: [4, 2] } };
const THEMES = /** @type {const} */ (["light", "dark"]);

/** Opens an entry of a list. @param {string} name */
const opened = (name) => (/** @type {Visitor} */ { page }) => page.getByTitle(name, { exact: true }).click();

/** Chooses an action by its icon, which is the same in all languages. @param {string} name @param {string} icon */
const chosen = (name, icon) => async (/** @type {Visitor} */ { page }) => {
  await page.getByTitle(name, { exact: true }).click({ button: "right" });
  if (icon) await page.locator(`[role=menuitem]:has(.icon-${icon})`).click();
};

/** The PDF viewer of a browser does not tell the page when it has drawn. @param {Visitor} visitor */
async function reading(visitor) {
  await opened("Annual report 2026.pdf")(visitor);
  await visitor.page.waitForTimeout(3000);
}

/** @param {Visitor} visitor */
async function uploading({ page }) {
  await page.route(/\/VID_\d\.mp4$/, () => {});
  await page.locator("main input[type=file]").first().setInputFiles([1, 2, 3, 4, 5].map((number) => ({ name: `VID_${number}.mp4`, mimeType: "video/mp4", buffer: Buffer.alloc(number * 1e5) })));
  await page.locator(".unfold").click();
  await page.locator(".singles .icon-pause").first().click();
}

/** Gives the collector what others share, links, a team folder and a trash. Returns the scenes of each kind of person. @param {Visitor} visitor */
async function stage(visitor) {
  const { server } = visitor;
  const [person, friend] = [await collector(visitor), await server.person("li")];
  await server.api("PUT", "account", { display_name: "Mei Chen" }, person.credentials);
  await server.api("PUT", "account", { display_name: "李伟" }, friend.credentials);
  await server.fill(friend.home, { "Recipes/Noodles.md": "# Noodles", "Tickets.pdf": "x" });
  for (const key of ["Recipes/", "Tickets.pdf"]) await server.api("PUT", "files/shares", { bucket: friend.home, key, name: person.name, is_group: false, access: "read" }, friend.credentials);
  const { bucket } = await server.api("PUT", "files/teams", { name: "Design", quota: 20e9 });
  await server.api("PUT", "files/shares", { bucket, key: "", name: person.name, is_group: false, access: "change" });
  await server.fill(person.home, { "Draft.docx": "draft" });
  await server.call("DELETE", person.home, "Draft.docx");
  await server.call("PUT", "records", "", { headers: { "x-amz-bucket-object-lock-enabled": "true" } });
  await server.call("PUT", "records", "2026.csv", { body: "a,b", headers: { "x-amz-tagging": "year=2026" } });
  const link = async (/** @type {string} */ key, settings = {}) =>
    `s/${(await server.api("POST", "share-links", { bucket: person.home, key, access: "read", ...settings }, person.credentials)).token}/`;
  const [home, album, reset] = [`files/${person.home}/`, await link("Photos/"), await server.api("POST", "users/reset-link", { user: friend.name })];
  const pages = (/** @type {string} */ names) => names.split(" ").map((name) => /** @type {Scene} */ ([name.replace(/\/.*/, "-detail"), name]));
  /** @type {Scene[]} */
  const guest = [
    ["sign-in", ""], ["register", `invitation/${(await server.api("POST", "invitations", { groups: [], home: true })).code}`], ["forgot", "forgot"], ["reset", `reset/${reset.token}`], ["confirm", "confirm/token"],
    ["link-album", album], ["link-gallery", album, (visitor) => visitor.click(PHOTOS[1])], ["link-file", await link("Lake.jpg")], ["link-folder", await link("Odd 100% #名/")],
    ["link-code", await link("Notes.md", { password: "x7k2" })], ["link-upload", await link("Invoices/", { access: "upload" })],
  ];
  /** @type {Scene[]} */
  const own = [
    ["home", home], ["photos", `${home}Photos/`], ["gallery", `${home}Photos/`, opened(PHOTOS[2])], ["selection", `${home}Photos/`, ({ page }) => page.locator(".tiles input").nth(1).click()],
    ["many", `${home}Invoices/`], ["odd-names", `${home}${encodeURIComponent("Odd 100% #名")}/`], ["menu", home, chosen("Lake.jpg", "")], ["share", home, chosen("Photos", "link")],
    ["move", home, chosen("Lake.jpg", "move")], ["pdf", home, reading], ["search", "search/0712_1015"], ...pages("shared teams recent shares deleted account"),
    ["timeline", "photos"], ["home-grid", home, ({ page }) => page.locator(".layout").click()], ["uploads", `${home}Photos/`, uploading],
  ];
  /** @type {Scene[]} */
  const root = [
    ...pages(`files people people/${person.name} groups policies invitations simulator overview buckets buckets/records trash volumes jobs events replication accounts`),
    ...pages("backups site mail configuration log audit"),
    ["object", "files/records/", chosen("2026.csv", "info")],
    ["rewind", "files/records/", async ({ page }) => {
      await page.locator(".view").click();
      await page.locator("[role=menuitem]:has(.icon-history)").click();
      await page.locator("dialog input").fill("2100-01-01T00:00");
    }],
  ];
  return { person, guest, own, root };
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
    await page.waitForTimeout(250);
    if (before !== (await state())) throw new Error(`${page.url()} does not stop loading`);
  }, 120);
}

/** Joins pictures into sheets. @param {Visitor} visitor @param {string} variant @param {string[]} names @param {number[]} sheet */
async function join({ context }, variant, names, [columns, rows]) {
  const page = await context.newPage();
  await page.setViewportSize({ width: columns === 2 ? 1800 : 1640, height: 100 });
  for (let first = 0; first < names.length; first += columns * rows) {
    const figure = (/** @type {string} */ name) => `<div>${name}<img width="100%" src="data:image/png;base64,${readFileSync(`${FOLDER}/${variant}-${name}.png`, "base64")}"></div>`;
    const figures = names.slice(first, first + columns * rows).map(figure).join("");
    await page.setContent(`<body style="display: grid; grid-template-columns: repeat(${columns}, 1fr); gap: 12px; font: 16px sans-serif; background: #aaa">${figures}`);
    writeFileSync(`${FOLDER}/sheets/${variant}-${first / columns / rows + 1}.png`, await page.screenshot({ fullPage: true }));
  }
  await page.close();
}

/** @param {Visitor} visitor */
async function screenshots(visitor) {
  mkdirSync(`${FOLDER}/sheets`, { recursive: true });
  const { person, guest, own, root } = await stage(visitor);
  /** @type {[Scene[], (other: Visitor) => Promise<any>][]} */
  const acts = [[own, (other) => other.signInAs(person)], [guest, async () => {}], [root, (other) => other.signIn()]];
  for (const language of ["en", "zh"]) {
    for (const [device, { options, sheet }] of Object.entries(DEVICES)) {
      for (const [scenes, enter] of acts) {
        const other = await guestAt(visitor, visitor.server.url, options);
        const { page, context } = other;
        context.setDefaultTimeout(60_000);
        if (device === "phone") await page.addInitScript(() => Object.defineProperty(navigator, "pdfViewerEnabled", { value: false }));
        await enter(other);
        await page.evaluate((language) => localStorage.setItem("holdall-language", language), language);
        let isFresh = false;
        for (const [name, address, prepare] of scenes) {
          await other.go(address);
          if (!isFresh) await page.reload();
          await page.locator("main h1").first().waitFor();
          await page.evaluate(() => scrollTo(0, 0));
          await prepare?.(other);
          await settle(other);
          for (const colorScheme of THEMES) {
            await page.emulateMedia({ colorScheme });
            await page.screenshot({ path: `${FOLDER}/${language}-${device}-${colorScheme}-${name}.png`, animations: "disabled" });
          }
          isFresh = !prepare;
        }
        await other.leave();
      }
      for (const theme of THEMES) await join(visitor, `${language}-${device}-${theme}`, acts.flatMap(([scenes]) => scenes.map(([name]) => name)), sheet);
    }
  }
}

export const checks = FOLDER ? [["screenshots of every page are taken", screenshots]] : [];

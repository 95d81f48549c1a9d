// A registered person with 300 photos, 20,000 files and odd names: in Chromium and Firefox, at a desk and on a phone.
import assert from "node:assert/strict";
import { collector, MANY, ODD_NAMES, PHOTOS } from "../samples.mjs";
import { Browser } from "../visitor.mjs";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */

const SIZES = { "at a desk": { width: 1280, height: 800 }, "on a phone": { width: 390, height: 780 } };

/** Shows a folder of the home. @param {Visitor} visitor */
async function open(visitor, folder = "") {
  await visitor.go(`files/${visitor.person.home}/`);
  await visitor.click(folder);
  await visitor.page.getByRole("heading", { name: folder }).waitFor();
}

/** Measures that the names in the document have room, and are not cut. @param {Visitor} visitor */
async function namesAreWhole({ page }) {
  const sizes = await page.locator(".name span").evaluateAll((all) => all.map((name) => [name.clientWidth, name.scrollWidth - name.clientWidth, name.scrollHeight - name.clientHeight]));
  assert.ok(sizes.length > 0);
  assert.deepEqual(sizes.filter(([width, wider, higher]) => width < 90 || wider > 0 || higher > 3), []);
}

/** Follows every link that leads to a page of the console, also those on the pages that it finds. @param {Visitor} visitor */
async function everyLink(visitor) {
  const { page } = visitor;
  const addresses = new Set([`#/files/${visitor.person.home}/`, "#/account"]);
  for (const address of addresses) {
    await page.evaluate(() => void (location.hash = "#/shares"));
    await page.getByRole("heading", { name: "My links" }).waitFor();
    await visitor.go(address.slice(2));
    if (address !== "#/shares") await page.getByRole("heading", { name: "My links" }).waitFor({ state: "detached" });
    await page.locator("main :is(.rows, .tiles, .empty, .table, form, section)").first().waitFor({ timeout: 30_000 });
    assert.equal(await page.locator(".problem").count(), 0, address);
    assert.doesNotMatch(await page.innerText("body"), /bucket|arn:|home-|Access ?Denied|NoSuch|undefined/i, address);
    await visitor.isAccessible();
    for (const link of await page.locator("a[href^='#/']").evaluateAll((links) => links.map((link) => link.getAttribute("href") ?? ""))) addresses.add(link);
  }
  assert.ok(addresses.size >= 12, [...addresses].join());
}

/** @param {Visitor} visitor */
async function photos(visitor) {
  const { page } = visitor;
  await visitor.go(`files/${visitor.person.home}/Photos/`);
  await page.reload();
  await page.evaluate(() => performance.setResourceTimingBufferSize(5000));
  await page.locator(".tiles li").first().waitFor();
  const seen = new Set();
  for (let isEnd = false; !isEnd; ) {
    const shown = await visitor.until(async () => {
      const tiles = await page.locator(".tiles li").evaluateAll((all) =>
        all.filter((tile) => tile.getBoundingClientRect().bottom > 0 && tile.getBoundingClientRect().top < innerHeight).map((tile) => tile.querySelector("img")?.naturalWidth && tile.textContent),
      );
      assert.ok(tiles.length > 0 && tiles.every(Boolean), "a photo on the screen has no picture");
      return tiles;
    }, 120);
    if (seen.size === 0) assert.ok((await loaded(visitor)).thumbnails < 50, "photos far from the screen are loaded");
    for (const name of shown) seen.add(name);
    await namesAreWhole(visitor);
    isEnd = await page.evaluate(async () => {
      const before = scrollY;
      scrollBy(0, 0.9 * innerHeight);
      await new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)));
      return scrollY === before;
    });
  }
  assert.deepEqual([...seen], PHOTOS);
  const { bytes, thumbnails } = await loaded(visitor);
  console.log(`        the page and ${thumbnails} thumbnails have ${(bytes / 1e6).toFixed(1)} MB`);
  assert.ok(thumbnails >= 300 && bytes > 1e6 && bytes < 10e6, `${bytes} bytes`);
  await visitor.click(PHOTOS[299]);
  await visitor.sees("300 / 300");
  await page.keyboard.press("ArrowLeft");
  await visitor.until(async () => assert.equal(await page.getByRole("img", { name: PHOTOS[298] }).evaluate((/** @type {any} */ image) => Math.max(image.naturalWidth, image.naturalHeight)), 2048), 60);
  await visitor.isAccessible();
  await visitor.answer("Close");
  await visitor.click("Show as a list");
  await page.locator(".rows .thumb img").first().waitFor();
  await namesAreWhole(visitor);
}

/** What the page has loaded, also from the cache. @param {Visitor} visitor */
const loaded = ({ page }) =>
  page.evaluate(() => {
    const all = /** @type {PerformanceResourceTiming[]} */ (performance.getEntriesByType("resource"));
    return { bytes: all.reduce((sum, entry) => sum + Math.max(entry.decodedBodySize, entry.transferSize), 0), thumbnails: all.filter(({ name }) => name.includes("/thumbnail?")).length };
  });

/** @param {Visitor} visitor */
async function manyFiles(visitor) {
  const { page } = visitor;
  await open(visitor, "Invoices");
  for (const other of ["Show as a grid", "Show as a list"]) {
    await visitor.until(async () => {
      await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
      assert.equal((await visitor.names()).at(-1), MANY.at(-1));
    }, 120);
    await namesAreWhole(visitor);
    const nodes = await page.locator("*").count();
    assert.ok(nodes < 1500, `${nodes} elements`);
    await visitor.click(other);
  }
}

/** @param {Visitor} visitor */
async function oddNames(visitor) {
  const { page } = visitor;
  await open(visitor, "Odd 100% #名");
  await page.reload();
  await visitor.until(async () => assert.deepEqual((await visitor.names()).sort(), ODD_NAMES.toSorted()));
  const names = await visitor.names();
  await page.locator(".name").first().click();
  for (const name of names) {
    await visitor.until(async () => assert.equal(await page.locator("dialog pre").textContent(), `This is ${name}`));
    await page.keyboard.press("ArrowRight");
  }
  await visitor.answer("Close");
  await page.locator("dialog").waitFor({ state: "detached" });
}

/** Firefox cannot be given an input method, so both browsers get the events of one. `search.mjs` uses that of Chromium. @param {Visitor} visitor */
async function typing(visitor) {
  const { page } = visitor;
  await visitor.go(`files/${visitor.person.home}/`);
  await visitor.sees("Budget.xlsx");
  const field = page.getByRole("searchbox");
  await field.pressSequentially("Annual report 2026", { delay: 230 });
  assert.equal(await field.inputValue(), "Annual report 2026");
  await visitor.lists("Annual report 2026.pdf");
  const address = page.url();
  await field.dispatchEvent("compositionstart");
  for (const text of ["h", "hui", "hui yi", "会议"]) {
    await field.evaluate((/** @type {any} */ input, text) => {
      input.value = text;
      input.dispatchEvent(new InputEvent("input", { isComposing: true }));
    }, text);
    await page.waitForTimeout(260);
    assert.deepEqual([await field.inputValue(), page.url()], [text, address]);
  }
  await field.dispatchEvent("compositionend");
  await visitor.lists("会议纪要.docx", "会议纪要.txt");
}

/** @param {Visitor} visitor @param {{ width: number, height: number }} size */
async function journey(visitor, size) {
  visitor.page.setDefaultTimeout(30_000);
  await visitor.page.setViewportSize(size);
  for (const step of [photos, manyFiles, oddNames, typing, everyLink]) await step(visitor);
}

/** @param {{ width: number, height: number }} size */
const inChromium = (size) => async (/** @type {Visitor} */ visitor) => {
  await visitor.signInAs(await collector(visitor));
  await journey(visitor, size);
};

/** @param {{ width: number, height: number }} size */
const inFirefox = (size) => async (/** @type {Visitor} */ visitor) => {
  const person = await collector(visitor);
  const firefox = await Browser.startFirefox(visitor.server);
  try {
    const other = await firefox.visit(person);
    await journey(other, size).catch(async (error) => {
      error.stack += `\n${await other.state("firefox")}`;
      throw error;
    });
    other.expectNoErrors();
  } finally {
    await firefox.stop();
  }
};

export const checks = Object.entries({ Chromium: inChromium, Firefox: inFirefox }).flatMap(([browser, run]) =>
  Object.entries(SIZES).map(([place, size]) => [`a full home works in ${browser} ${place}`, run(size), { long: true }]),
);

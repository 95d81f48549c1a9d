// The frame of the page: navigation, colours, languages, sizes.
import assert from "node:assert/strict";
import { guestAt, PHONE } from "../guest.mjs";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */

/** @param {Visitor} visitor */
async function frame(visitor) {
  const { page, context } = visitor;
  await visitor.isAccessible();
  await page.locator(".account").click();
  await visitor.isAccessible();
  await visitor.click("Dark colours");
  await page.reload();
  assert.equal(await page.evaluate(() => getComputedStyle(document.documentElement).colorScheme), "dark");
  await page.locator(".account").click();
  await visitor.click("中文");
  await page.getByRole("heading", { name: "存储桶" }).waitFor();
  await visitor.isAccessible();
  await page.evaluate(() => localStorage.clear());
  await page.reload();
  await page.locator(".account").click();
  await visitor.click("Sign out");
  await page.locator("input[name=id]").waitFor();
  await visitor.isAccessible();
  assert.deepEqual(await context.cookies(), []);
  assert.equal(await page.evaluate(() => sessionStorage.getItem("holdall-session")), null);
}

/** @param {Visitor} visitor */
async function keyboardAndPhone(visitor) {
  const { page } = visitor;
  await page.reload();
  await page.locator("#main h1").waitFor();
  await page.keyboard.press("Tab");
  await page.keyboard.press("Enter");
  assert.equal(await page.evaluate(() => document.activeElement?.id), "main");
  await page.setViewportSize({ width: 360, height: 640 });
  await visitor.click("Navigation");
  await visitor.click("All buckets");
  await page.locator("#navigation").waitFor({ state: "hidden" });
  await visitor.click("New bucket");
  await page.locator("dialog[open]").waitFor();
  await page.keyboard.press("Escape");
  await page.locator("dialog").waitFor({ state: "detached" });
  assert.equal(await page.evaluate(() => document.activeElement?.textContent), "New bucket");
}

/** @param {Visitor} visitor */
async function rightToLeft(visitor) {
  const { page, server } = visitor;
  await server.bucket("right-to-left", { "تقرير.txt": "", "folder/a": "" });
  await visitor.go("files/right-to-left/");
  await visitor.lists("folder", "تقرير.txt");
  await page.evaluate(() => (document.dir = "rtl"));
  await visitor.isAccessible();
  const [side, main] = [await page.locator("#navigation").boundingBox(), await page.locator("main").boundingBox()];
  assert.ok(side && main && side.x > main.x, "the navigation is at the right");
}

/** Events of a trace that run scripts. */
const SCRIPTS = ["EvaluateScript", "FunctionCall", "RunMicrotasks", "v8.compileModule", "v8.evaluateModule"];

/** Milliseconds of the processor that scripts have used. Other programs on the machine do not count. @param {Buffer} trace */
function scriptTime(trace) {
  /** @type {{ name: string, tid: number, ts: number, dur: number, tdur: number }[]} */
  const events = JSON.parse(String(trace)).traceEvents.filter((/** @type {any} */ event) => SCRIPTS.includes(event.name) && event.tdur);
  /** Scripts that another one has called are part of it. @type {Map<number, number>} */
  const ends = new Map();
  let time = 0;
  for (const { tid, ts, dur, tdur } of events.sort((left, right) => left.ts - right.ts || right.dur - left.dur)) {
    if (ts < (ends.get(tid) ?? 0)) continue;
    ends.set(tid, ts + dur);
    time += tdur / 1000;
  }
  return time;
}

/** @param {Visitor} visitor */
async function isQuick(visitor) {
  const { page, server, context } = visitor;
  await server.bucket("quick", { a: "" });
  await visitor.go("files/quick/");
  await visitor.lists("a");
  const browser = /** @type {import("playwright-core").Browser} */ (context.browser());
  /** @type {number[]} */
  const times = [];
  for (let attempt = 0; attempt < 3; attempt++) {
    await browser.startTracing(page, { categories: ["devtools.timeline", "v8"] });
    await page.reload();
    await visitor.lists("a");
    times.push(scriptTime(await browser.stopTracing()));
  }
  const time = Math.min(...times);
  console.log(`        ${time.toFixed()} ms of scripts until a folder is shown`);
  assert.ok(time > 1 && time < 100, `the scripts take ${times.map(Math.round)} ms`);
}

/** @param {Visitor} visitor */
async function isSmall(visitor) {
  const { page, context } = visitor;
  for (const language of ["en", "zh"]) {
    await page.evaluate((language) => localStorage.setItem("holdall-language", language), language);
    await (await context.newCDPSession(page)).send("Network.clearBrowserCache");
    await visitor.has({ "a.txt": "" });
    await page.locator(".panels").waitFor({ state: "attached" });
    const bytes = await page.evaluate(() => performance.getEntriesByType("resource").reduce((sum, entry) => sum + /** @type {any} */ (entry).decodedBodySize, 0));
    console.log(`        ${language}: ${(bytes / 1000).toFixed()} kB before compression`);
    assert.ok(bytes > 50_000 && bytes < 300_000, `${language}: ${bytes} bytes`);
  }
}

/** @param {Visitor} visitor */
async function locales(visitor) {
  const { server } = visitor;
  const person = await server.person("bo", { quota: 10 * 2 ** 30 });
  const year = new Date().getUTCFullYear();
  const dates = { 张三: "2015-03-05T15:04Z", 李四: `${year}-${new Date().getUTCMonth() === 2 ? "04" : "03"}-05T15:04Z`, 阿姨: new Date().toISOString() };
  for (const [name, date] of Object.entries(dates)) {
    await server.call("PUT", person.home, name, { body: "x".repeat(512), headers: { "x-amz-meta-mtime": String(Date.parse(date) / 1000) } });
  }
  /** @type {[string, string[], RegExp, string][]} */
  const readers = [
    ["en-GB", ["张三", "李四", "阿姨"], /^5 Mar 2015;5 (Mar|Apr);\d\d:\d\d$/, "1.5 KiB of 10 GiB used"],
    ["en-US", ["张三", "李四", "阿姨"], /^Mar 5, 2015;(Mar|Apr) 5;\d+:\d\d\s[AP]M$/, "1.5 KiB of 10 GiB used"],
    ["zh-CN", ["阿姨", "李四", "张三"], /^\d\d:\d\d;[34]月5日;2015年3月5日$/, "已用 1.5 KiB，共 10 GiB"],
  ];
  for (const [locale, names, shown, used] of readers) {
    const guest = await guestAt(visitor, server.url, { locale, timezoneId: "UTC" });
    await guest.page.clock.setFixedTime(dates.阿姨);
    await guest.signInAs(person);
    await guest.lists(...names);
    assert.match((await guest.page.locator(".modified time").allTextContents()).join(";"), shown);
    await guest.sees(used);
  }
}

/** In the order of code points, the name that pinyin puts first is on the second page. @param {Visitor} visitor */
async function longPinyin(visitor) {
  const person = await visitor.server.person("li");
  const names = ["阿姨", ...Array.from({ length: 1100 }, (_, index) => `张${index}`)];
  await visitor.server.fill(person.home, Object.fromEntries(names.map((name) => [name, ""])));
  const guest = await guestAt(visitor, visitor.server.url, { locale: "zh-CN" });
  await guest.signInAs(person);
  await guest.until(async () => assert.deepEqual((await guest.names()).slice(0, 4), names.slice(0, 4)));
}

/** @param {Visitor} visitor */
async function phone(visitor) {
  await visitor.sees("Drop files here");
  assert.ok(await visitor.page.locator(".tabs").isHidden());
  const guest = await guestAt(visitor, visitor.server.url, { ...PHONE, isMobile: true });
  const { page } = guest;
  await guest.signInAs(visitor.person);
  await guest.sees("Tap “Upload”");
  await guest.has(Object.fromEntries(Array.from({ length: 30 }, (_, index) => [`${index}.txt`, ""])));
  await guest.isAccessible();
  await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
  const [bar, buttons, row, tabs] = await Promise.all([".bar", ".adding", ".rows tr", ".tabs"].map((part) => page.locator(part).last().evaluate((element) => element.getBoundingClientRect().toJSON())));
  assert.ok(buttons.top >= 0 && buttons.bottom <= bar.bottom && row.bottom <= tabs.top, "a row is covered");
  await page.getByRole("navigation", { name: "Places" }).getByRole("link", { name: "Recent" }).tap();
  await page.getByRole("heading", { name: "Recent" }).waitFor();
  assert.equal(await page.locator(".tabs [aria-current]").textContent(), "Recent");
  await page.setViewportSize({ width: 360, height: 640 });
  assert.ok((await page.locator(".tabs a", { hasText: "Photos" }).evaluate((tab) => tab.getBoundingClientRect().right)) <= 360, "the last tab is cut off");
}

/** @param {Visitor} visitor */
async function teamNames(visitor) {
  const { page, server } = visitor;
  const { bucket } = await server.api("PUT", "files/teams", { name: "R&D <i>", quota: null });
  // A short list has no search.
  for (let number = 0; number < 12; number++) await server.bucket(`unnamed-${number}`);
  const label = `R&D <i> (${bucket})`;
  const titled = (/** @type {string} */ name) => page.getByRole("heading", { name, level: 1, exact: true }).waitFor();
  for (const [address, title, inner] of [["trash", "Trash", label], ["files", "All buckets", "R&D <i>"], ["buckets", "Bucket settings", label]]) {
    await visitor.go(address);
    await titled(title);
    await page.getByRole("searchbox").fill("r&d");
    await visitor.click(label);
    await titled(inner);
  }
  await visitor.until(async () => assert.equal(await page.locator("main form").count(), 8));
  const buttons = (/** @type {number} */ number) => visitor.until(async () => assert.equal(await page.getByRole("button", { name: "Save" }).count(), number));
  await buttons(0);
  await page.getByLabel("Largest total size").fill("2 GB");
  await buttons(1);
  await visitor.click("Save");
  await buttons(0);
  await server.api("DELETE", "files/teams", { bucket });
}

export const checks = [
  ["the frame has themes and languages, and forgets the session", frame],
  ["the keyboard and a phone are enough", keyboardAndPhone],
  ["the page can be written from right to left", rightToLeft],
  ["the first page is under 300 kB in both languages", isSmall, { person: true }],
  ["a folder is usable after 100 ms of scripts", isQuick, { long: true }],
  ["dates, sizes and the order of names follow the reader", locales],
  ["a folder of several pages has the order of pinyin", longPinyin],
  ["a phone has its places at the bottom, and no button covers a row", phone, { person: true }],
  ["administrators see team folders by name, and Save only where they changed something", teamNames],
];

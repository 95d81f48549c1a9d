// The frame of the page: navigation, colours, languages, sizes.
import assert from "node:assert/strict";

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

export const checks = [
  ["the frame has themes and languages, and forgets the session", frame],
  ["the keyboard and a phone are enough", keyboardAndPhone],
  ["the page can be written from right to left", rightToLeft],
  ["the first page is under 300 kB in both languages", isSmall, { person: true }],
  ["a folder is usable after 100 ms of scripts", isQuick, { long: true }],
];

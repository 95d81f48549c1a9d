// Previews show files, and never run what is in them.
import assert from "node:assert/strict";
import { photo, REPORT } from "../samples.mjs";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */

/** Tries to use the session of whoever opens it, in every way that a file has. */
const EVIL = `
  for (const target of [window, window.parent, window.opener].filter(Boolean)) {
    try { target.localStorage.setItem("stolen", JSON.stringify(target.sessionStorage)); } catch {}
    try { target.stolen = true; target.document.title = "stolen"; } catch {}
  }
  try { alert("stolen"); } catch {}`;
const EVIL_HTML = `<!doctype html><title>harmless</title><body onload="${EVIL.replaceAll('"', "'")}"><script>${EVIL}</script><script src="evil.js"></script>
  <img src="x" onerror="${EVIL.replaceAll('"', "'")}"><a id="go" href="javascript:${EVIL.replaceAll('"', "'")}">go</a></body>`;
const EVIL_SVG = `<svg xmlns="http://www.w3.org/2000/svg" width="80" height="60" onload="${EVIL.replaceAll('"', "'").replaceAll("&", "&amp;")}">
  <script><![CDATA[${EVIL}]]></script><rect width="80" height="60" fill="teal"/></svg>`;

/** @param {Visitor} visitor */
async function scriptsInFiles(visitor) {
  const { page, server, context } = visitor;
  /** @type {Record<string, [string, string]>} */
  const files = { "evil.html": ["text/html", EVIL_HTML], "evil.svg": ["image/svg+xml", EVIL_SVG], "evil.js": ["text/javascript", EVIL], "page.txt": ["text/html", EVIL_HTML] };
  await server.bucket("evil");
  for (const [name, [type, body]] of Object.entries(files)) await server.call("PUT", "evil", name, { body, headers: { "content-type": type } });
  /** @type {string[]} */
  const dialogs = [];
  context.on("dialog", (dialog) => {
    dialogs.push(dialog.message());
    dialog.dismiss();
  });
  const isSafe = async () => {
    const state = await page.evaluate(() => ({ title: document.title, stored: localStorage.getItem("stolen"), set: "stolen" in window }));
    assert.deepEqual([state, dialogs], [{ title: state.title, stored: null, set: false }, []]);
    assert.notEqual(state.title, "stolen");
  };

  await visitor.go("files/evil/");
  for (const name of Object.keys(files)) {
    await page.getByRole("button", { name, exact: true }).click();
    if (name === "evil.svg") await visitor.until(async () => assert.equal(await page.locator("dialog img").evaluate((image) => /** @type {any} */ (image).naturalWidth), 80));
    else await visitor.until(async () => assert.equal(await page.locator("dialog pre").textContent(), files[name][1]));
    await isSafe();
    await visitor.click("Close");
  }

  // Somebody opens the file itself, in a tab that the page has opened: with its session, and with a way back to it.
  for (const name of Object.keys(files)) {
    const [tab] = await Promise.all([
      context.waitForEvent("page"),
      page.evaluate(async (name) => {
        const { link } = await import(new URL("/-/client.js", location.href).href);
        window.open(link("evil", name));
      }, name),
    ]);
    await tab.waitForLoadState();
    await tab.locator("#go").click({ timeout: 1000 }).catch(() => {});
    assert.notEqual(await tab.title(), "stolen", name);
    await isSafe();
    await tab.close();
  }
  visitor.errors = []; // The browser reports what it has refused.
}

/** Silence. @param {number} seconds */
function sound(seconds) {
  const data = Buffer.alloc(44 + 8000 * seconds, 128);
  data.write("RIFF", 0);
  data.writeUInt32LE(data.length - 8, 4);
  data.write("WAVEfmt ", 8);
  data.writeUInt32LE(16, 16);
  data.writeUInt16LE(1, 20);
  data.writeUInt16LE(1, 22);
  data.writeUInt32LE(8000, 24);
  data.writeUInt32LE(8000, 28);
  data.writeUInt16LE(1, 32);
  data.writeUInt16LE(8, 34);
  data.write("data", 36);
  data.writeUInt32LE(data.length - 44, 40);
  return data;
}

const PDF = `%PDF-1.4
1 0 obj<</Type/Catalog/Pages 2 0 R>>endobj
2 0 obj<</Type/Pages/Kids[3 0 R]/Count 1>>endobj
3 0 obj<</Type/Page/Parent 2 0 R/MediaBox[0 0 300 200]>>endobj
trailer<</Root 1 0 R>>`;

/** @param {Visitor} visitor */
async function kinds(visitor) {
  const { page, server } = visitor;
  const image = Buffer.from("iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==", "base64");
  await server.bucket("kinds", { "a.png": image, "b.wav": sound(900), "c.pdf": PDF, "d.bin": Buffer.from([0, 1, 2, 3, 255]), "e": "no ending", "f.txt": "" });
  await visitor.go("files/kinds/");
  await page.getByRole("button", { name: "a.png", exact: true }).click();
  await visitor.until(async () => assert.equal(await page.locator("dialog img").evaluate((element) => /** @type {any} */ (element).naturalWidth), 1));
  await visitor.isAccessible();

  /** @type {(string | undefined)[]} */
  const ranges = [];
  page.on("request", (request) => void (request.url().includes("b.wav") && ranges.push(request.headers().range)));
  await visitor.click("Next file");
  const audio = page.locator("dialog audio");
  await visitor.until(async () => assert.equal(Math.round(await audio.evaluate((element) => /** @type {any} */ (element).duration)), 900));
  await audio.evaluate((element) => (/** @type {any} */ (element).currentTime = 850));
  await visitor.until(async () => assert.equal(await audio.evaluate((element) => /** @type {any} */ (element).seeking), false));
  assert.ok(ranges.every((range) => range?.startsWith("bytes=")), `media are loaded by ranges: ${ranges}`);

  await visitor.click("Next file");
  if (await page.evaluate(() => navigator.pdfViewerEnabled)) {
    await visitor.until(async () => assert.match((await page.locator("dialog iframe").getAttribute("src")) ?? "", /^blob:/));
  }
  await visitor.click("Next file");
  await visitor.sees("There is no preview for this kind of file.");
  await page.keyboard.press("ArrowRight");
  await visitor.sees("no ending");
  await visitor.click("Next file");
  await visitor.sees("This file is empty.");
}

/** Opens the preview of a file in the home of the person. @param {Visitor} visitor @param {Record<string, string | Buffer>} files */
async function previewFirst(visitor, files) {
  await visitor.has(files);
  await visitor.click(Object.keys(files)[0]);
}

/** 会议纪要, as iconv writes it. */
const GBK = Buffer.from("bbe1d2e9bccdd2aa", "hex");

/** @param {Visitor} visitor */
async function encodings(visitor) {
  const { page } = visitor;
  const utf16 = (/** @type {string} */ text) => Buffer.from(text, "utf16le");
  /** @type {Record<string, [Buffer, string]>} */
  const texts = {
    "a.txt": [GBK, "会议纪要"],
    "b.txt": [utf16("\ufeff会议 😀"), "会议 😀"],
    "c.txt": [utf16("\ufeff纪要").swap16(), "纪要"],
    "d.txt": [utf16("no mark, 一 line"), "no mark, 一 line"],
    "d1.txt": [Buffer.from("Jürgen;Größe;São", "latin1"), "Jürgen;Größe;São"],
    "d2.txt": [Buffer.from("café 5 °C", "latin1"), "café 5 °C"],
    "d3.txt": [Buffer.from("id,\xc4\xd0\n", "latin1"), "id,男\n"],
    // The beginning that is shown ends in the middle of a character.
    "e.txt": [Buffer.concat([Buffer.from("x"), Buffer.alloc(300_000, GBK)]), `x${"会议纪要".repeat(32_768).slice(0, -1)}`],
  };
  const table = Buffer.concat([GBK, Buffer.from(';b\r\n"1;""2""\n3";\r\n<i>;4,5')]);
  await previewFirst(visitor, { ...Object.fromEntries(Object.entries(texts).map(([name, [bytes]]) => [name, bytes])), "f.csv": table });
  for (const [name, [, text]] of Object.entries(texts)) {
    await visitor.until(async () => assert.ok((await page.locator("dialog pre").textContent()) === text, name));
    await visitor.click("Next file");
  }
  await page.locator("dialog table").waitFor();
  const rows = await page.locator("dialog tr").evaluateAll((rows) => rows.map((row) => [...row.children].map((cell) => cell.textContent)));
  assert.deepEqual(rows, [["会议纪要", "b"], ['1;"2"\n3', ""], ["<i>", "4,5"]]);
  await visitor.isAccessible();
}

const MARKDOWN = `# Plan

**Bold** &amp; \`a &amp; <b>\` [web](https://example.com/?a=1&amp;b=2) [mail](mailto:a@example.com)
[one](javascript:alert(1)) [two](&#106;avascript:alert(1)) [three](data:text/html,x) [four](#/account) [five](//example.com) <javascript:alert(1)>
![a sunset](/tracker.png) <img src="/tracker.png">

- [x] done
  1. inner

| a | b |
|---|--:|
| 1 | 2 |

<script>alert(1)</script>
`;

/** @param {Visitor} visitor */
async function markdown(visitor) {
  const { page } = visitor;
  page.on("request", (request) => void (request.url().includes("tracker") && visitor.errors.push("an image was loaded")));
  await previewFirst(visitor, { "a.md": MARKDOWN, "b.md": `${">".repeat(20_000)} deep` });
  const shown = page.locator("dialog .markdown");
  await shown.getByRole("heading", { name: "Plan" }).waitFor();
  const links = await shown.locator("a").evaluateAll((links) => links.map((link) => link.getAttribute("href")));
  assert.deepEqual(links, ["https://example.com/?a=1&b=2", "mailto:a@example.com"]);
  assert.equal(await shown.locator("img, script, b").count(), 0);
  assert.deepEqual(await shown.locator("strong, code, ul ol li, td").allTextContents(), ["Bold", "a &amp; <b>", "inner", "1", "2"]);
  assert.match(await shown.innerText(), /Bold & a[^]*Image: a sunset <img[^]*☑ done[^]*<script>alert/);
  await visitor.isAccessible();
  await visitor.click("Next file");
  await visitor.sees("> deep");
  await page.goBack();
  await page.locator("dialog").waitFor({ state: "detached" });
  await visitor.lists("a.md", "b.md");
  await visitor.click("a.md");
  await visitor.answer("Actions");
  await visitor.click("Rename");
  await page.getByRole("dialog", { name: "Rename" }).waitFor();
}

/** @param {Visitor} visitor */
async function pdfPages(visitor) {
  const { page } = visitor;
  await page.addInitScript(() => Object.defineProperty(navigator, "pdfViewerEnabled", { value: false }));
  await page.setViewportSize({ width: 390, height: 780 });
  await previewFirst(visitor, { "a.pdf": REPORT, "b.pdf": "no PDF" });
  const sheets = page.locator("dialog figure");
  const corner = (/** @type {number} */ index) =>
    sheets.nth(index).locator("canvas").evaluate((/** @type {any} */ canvas) => [...canvas.getContext("2d").getImageData(5, 5, 1, 1).data]);
  await visitor.until(async () => assert.match((await sheets.first().textContent()) ?? "", /Annual report.*会议纪要.*Page 1 of 12$/), 30);
  assert.deepEqual([await corner(0), await corner(11)], [[0, 102, 102, 255], [0, 0, 0, 0]]);
  await visitor.isAccessible();
  await sheets.last().scrollIntoViewIfNeeded();
  await visitor.sees("Page 12 of 12 · A part of this page cannot be shown here.");
  assert.deepEqual([await corner(0), await corner(11)], [[0, 0, 0, 0], [0, 102, 102, 255]]);
  await visitor.click("Next file");
  await visitor.sees("This PDF cannot be shown here.");
}

/** A WebM that the browser has recorded. @param {Visitor} visitor */
const film = async ({ page }) => Buffer.from(await page.evaluate(async () => {
  const canvas = document.createElement("canvas");
  const pen = /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d"));
  const recorder = new MediaRecorder(canvas.captureStream(), { mimeType: "video/webm;codecs=vp8" });
  let recorded = new Blob();
  recorder.ondataavailable = ({ data }) => (recorded = new Blob([recorded, data]));
  recorder.start(50);
  while (recorded.size < 2000) {
    pen.fillText(String(recorded.size), 300 * Math.random(), 150 * Math.random());
    await new Promise(requestAnimationFrame);
  }
  await new Promise((resolve) => ((recorder.onstop = resolve), recorder.stop()));
  return [...new Uint8Array(await recorded.arrayBuffer())];
}));

/** @param {Visitor} visitor */
async function films(visitor) {
  const { page } = visitor;
  // To the page, a picture without a decoder is the same as no picture.
  await previewFirst(visitor, { "a.avi": Buffer.alloc(5000, 1), "b.mov": sound(60), "c.webm": await film(visitor) });
  await visitor.sees("This browser cannot play this film.");
  await visitor.click("Next file");
  await visitor.sees("plays only the sound");
  await visitor.click("Next file");
  await visitor.until(async () => assert.ok(await page.locator("video").evaluate((/** @type {HTMLVideoElement} */ video) => video.videoWidth > 0 && video.currentTime > 0)));
  assert.equal(await page.getByRole("alert").count(), 0);
}

/** @param {Visitor} visitor */
async function music(visitor) {
  const { page } = visitor;
  await previewFirst(visitor, { "1.wav": sound(600), "2.txt": "lyrics", "3.wav": "", "4.wav": sound(700), "5.txt": "credits" });
  const player = await page.waitForSelector("audio");
  for (const seconds of [600, 700]) {
    await visitor.until(async () => assert.deepEqual(await player.evaluate((audio) => [audio.duration, audio.paused]), [seconds, false]));
    await player.evaluate((audio) => new Promise((resolve) => ((audio.onended = resolve), (audio.currentTime = audio.duration - 0.1))));
  }
  assert.equal(await page.locator("dialog h2").innerText(), "4.wav");
}

/** @param {Visitor} visitor */
async function olderVersions(visitor) {
  const { page, server } = visitor;
  await server.bucket("opened", { "a.txt": "first draft", "b.jpg": await photo(visitor, 0, 200, 100) }, { isVersioned: true });
  await server.fill("opened", { "a.txt": "second draft", "b.jpg": await photo(visitor, 0, 300, 100) });
  await visitor.go("files/opened/");
  /** @param {string} name */
  const open = async (name) => {
    await visitor.act(name, "Older versions");
    await page.locator("dialog li").nth(1).getByRole("button").click();
    await visitor.click("Open");
  };
  await open("a.txt");
  await visitor.sees("first draft");
  const [download] = await Promise.all([page.waitForEvent("download"), visitor.answer("Download")]);
  assert.equal((await (await download.createReadStream()).toArray()).join(""), "first draft");
  await visitor.click("Previous file");
  await visitor.sees("second draft");
  await page.reload();
  await open("b.jpg");
  await visitor.until(async () => assert.equal(await page.locator("dialog img").evaluate((/** @type {HTMLImageElement} */ image) => image.naturalWidth), 200));
}

export const checks = [
  ["without a viewer in the browser, the pages of a PDF are drawn when they come near", pdfPages, { person: true, long: true }],
  ["texts in GBK, Windows-1252 and UTF-16 are read, and CSV is a table", encodings, { person: true }],
  ["Markdown is formatted, without its HTML, images and unsafe links", markdown, { person: true }],
  ["scripts in uploaded files never run", scriptsInFiles],
  ["images, sound, PDF and texts are shown", kinds],
  ["a film that the browser cannot play, or only as sound, says so", films, { person: true }],
  ["music plays on with the next track, and ends with the last", music, { person: true }],
  ["older versions of a bucket open and download", olderVersions],
];

// Office documents, ZIP files, earlier versions and deleted folders.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { guestAt, PHONE } from "../guest.mjs";
import { photo, REPORT, zipOf } from "../samples.mjs";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */

/** @param {Visitor} visitor @param {string} key */
const linkTo = async ({ server, person }, key) => (await server.api("POST", "share-links", { bucket: person.home, key, access: "read" }, person.credentials)).token;

/** Name and text of the download that a click starts. @param {Visitor} visitor @param {string} button */
async function downloaded(visitor, button) {
  const [file] = await Promise.all([visitor.page.waitForEvent("download"), visitor.click(button)]);
  return [file.suggestedFilename(), readFileSync(await file.path(), "utf8")];
}

/** The check stands in for LibreOffice, which the suite `thumbnails` runs. @param {Visitor} visitor */
async function documents(visitor) {
  await visitor.has({ "bad.xlsx": "unreadable", "report.docx": "unreadable" });
  await visitor.click("bad.xlsx");
  await visitor.sees("Download it to open it");
  const guest = await guestAt(visitor, "about:blank", PHONE);
  await guest.page.addInitScript(() => Object.defineProperty(navigator, "pdfViewerEnabled", { value: false }));
  await guest.page.route(/key=report.docx&size=document/, (route) => route.fulfill({ body: REPORT, contentType: "application/pdf" }));
  await guest.page.goto(`${visitor.server.url}-/s/${await linkTo(visitor, "report.docx")}`);
  await guest.page.locator(".sheets p:not(:empty)").first().waitFor({ state: "attached" });
  await guest.picture("office-phone");
}

/** @param {Visitor} visitor */
async function archives(visitor) {
  const files = { "说明/<b>.txt": "the note", "sea.jpg": await photo(visitor, 0, 640, 480), "logo.svg": "<svg onload='alert(1)'/>" };
  await visitor.has({ "a.zip": zipOf(files), "b.zip": zipOf(files).subarray(0, 900), "wide.zip": zipOf(files, true) });
  await visitor.click("a.zip");
  const guest = await guestAt(visitor, `${visitor.server.url}-/s/${await linkTo(visitor, "wide.zip")}`, PHONE);
  for (const [name, reader] of Object.entries({ desktop: visitor, phone: guest })) {
    await reader.click("sea.jpg");
    await reader.until(async () => assert.equal(await reader.page.locator(".members img").evaluate((/** @type {any} */ image) => image.naturalWidth), 640));
    await reader.picture(`zip-file-${name}`);
    await reader.click("Up one level");
    await reader.isAccessible();
    await reader.picture(`zip-${name}`);
    await reader.click("logo.svg");
    await reader.sees("<svg onload");
    for (const button of ["Up one level", "说明", "<b>.txt"]) await reader.click(button);
    await reader.sees("the note");
    assert.equal((await downloaded(reader, "Extract this file"))[1], "the note");
  }
  await visitor.click("Next file");
  await visitor.sees("This archive is damaged");
}

/** Changes each byte of an archive in three ways. @param {Visitor} visitor */
async function damagedArchives({ page }) {
  const text = "content ".repeat(20);
  for (const isZip64 of [false, true]) {
    const outcomes = await page.evaluate(async (bytes) => {
      const { members, unpack } = await import(new URL("-/pages/preview/zip.js", document.baseURI).href);
      const seen = new Set();
      for (const [at, mask] of bytes.flatMap((_, at) => [1, 0x80, 0xff].map((mask) => [at, mask]))) {
        const blob = new Blob([Uint8Array.from(bytes, (byte, index) => (index === at ? byte ^ mask : byte))]);
        const read = async (/** @type {number} */ start, /** @type {number} */ end) => blob.slice(start, end);
        try {
          for (const member of await members(read, blob.size)) seen.add(await (await unpack(read, member)).text());
        } catch (/** @type {any} */ error) {
          seen.add(error.name);
        }
      }
      return [...seen].sort();
    }, [...zipOf({ a: text }, isZip64)]);
    assert.deepEqual(outcomes, ["RangeError", text]);
  }
}

/** Applies one to three random changes to an archive, the same ones in each run. @param {Visitor} visitor */
async function fuzzedArchives({ page }) {
  for (const isZip64 of [false, true]) {
    const outcomes = await page.evaluate(async (original) => {
      const { members, unpack } = await import(new URL("-/pages/preview/zip.js", document.baseURI).href);
      const seen = new Set();
      let state = 1;
      const below = (/** @type {number} */ bound) => (state = (state * 48271) % 0x7fffffff) % bound;
      for (let round = 0; round < 5000; round++) {
        const bytes = [...original];
        for (let changes = below(3); changes >= 0; changes--) {
          const added = [[0], [0xff, 0xff, 0xff, 0xff], [below(256)], bytes.slice(below(bytes.length)).slice(0, below(8))][below(4)];
          bytes.splice(below(bytes.length), below(8) ? added.length : below(60), ...added);
        }
        // A real blob takes a millisecond for each read.
        const read = async (/** @type {number} */ start, /** @type {number} */ end) => ({ arrayBuffer: async () => Uint8Array.from(bytes.slice(start, end)).buffer });
        try {
          const all = await members(read, bytes.length);
          seen.add(`${all.length} files`);
          if (round % 10 === 0) seen.add(await (await unpack(read, all[below(3)])).text());
        } catch (/** @type {any} */ error) {
          seen.add(error.name);
        }
      }
      return [...seen].sort();
    }, [...zipOf({ a: "text", "b.jpg": "text", c: "text" }, isZip64)]);
    assert.deepEqual(outcomes, ["3 files", "RangeError", "text"]);
  }
}

/** @param {Visitor} visitor */
async function legacyNames(visitor) {
  const named = (/** @type {string} */ bytes) => Buffer.from(zipOf({ "#####.txt": "" }).toString("latin1").replaceAll("#####", bytes), "latin1");
  await visitor.has({ "a.zip": named("Gr\x94\xe1e"), "b.zip": named("\xcb\xb5\xc3\xf71"), "c.zip": named("\x90cole") });
  await visitor.click("a.zip");
  await visitor.sees("Größe.txt");
  for (const name of ["说明1.txt", "École.txt"]) {
    await visitor.click("Next file");
    await visitor.sees(name);
  }
}

/** @param {Visitor} visitor */
async function earlierVersions(visitor) {
  const { server, person, page } = visitor;
  await server.call("PUT", person.home, "计划.txt", { body: "first draft", headers: { "x-amz-server-side-encryption": "AES256" } });
  await server.fill(person.home, { "计划.txt": "second draft", "a.jpg": await photo(visitor, 0, 640, 480) });
  await visitor.has({ "计划.txt": "final", "a.jpg": await photo(visitor, 1, 320, 240) });
  await visitor.act("计划.txt", "Older versions");
  await visitor.sees("11 bytes");
  await page.setViewportSize(PHONE.viewport);
  await visitor.picture("earlier-versions");
  await visitor.click("Open");
  await visitor.sees("second draft");
  await visitor.click("Next file");
  await visitor.sees("first draft");
  assert.deepEqual(await downloaded(visitor, "Download"), ["计划.txt", "first draft"]);
  await page.reload();
  await visitor.act("a.jpg", "Older versions");
  await visitor.click("Open");
  await visitor.until(async () => assert.equal(await page.locator(".photo img").evaluate((/** @type {any} */ image) => image.naturalWidth), 640));
}

/** @param {Visitor} visitor */
async function rightsToVersions(visitor) {
  const { server, person } = visitor;
  const [file, body] = [{ bucket: person.home, key: "a.jpg" }, await photo(visitor, 0, 64, 48)];
  await server.call("PUT", file.bucket, file.key, { body, headers: { "x-amz-tagging": "level=secret" } });
  await server.fill(file.bucket, { [file.key]: await photo(visitor, 1, 64, 48) });
  const [{ id }] = (await server.api("POST", "files/versions", file, person.credentials)).versions;
  /** @param {{ credentials: any }} caller @param {Record<string, string>} query */
  const status = async ({ credentials }, query, path = "thumbnail") => (await server.send("GET", "-", path, { query: { ...file, size: "small", ...query }, credentials })).status;
  /** @param {{ credentials: any }} caller */
  const both = (caller, earlier = id) => Promise.all(["earlier/", "thumbnail"].map((path) => status(caller, { earlier }, path)));
  assert.deepEqual([await both(person), await both(person, "unknown")], [[200, 200], [404, 404]]);
  const colleague = await server.person("bob");
  await server.api("PUT", "files/shares", { ...file, name: colleague.name, access: "change" }, person.credentials);
  const guest = await server.api("POST", "share-links-open", { token: await linkTo(visitor, "") }, person.credentials);
  for (const other of [colleague, guest]) assert.deepEqual([await status(other, {}), ...(await both(other))], [200, 403, 403]);
  assert.equal(await status(guest, { versionId: "null" }), 403);
  for (const denied of [{ Action: "s3:GetObjectVersion" }, { Action: "s3:GetObject", Condition: { StringEquals: { "s3:ExistingObjectTag/level": "secret" } } }]) {
    const Statement = [{ Effect: "Deny", Principal: "*", Resource: `arn:aws:s3:::${file.bucket}/*`, ...denied }];
    await server.call("PUT", file.bucket, "", { query: { policy: "" }, body: JSON.stringify({ Version: "2012-10-17", Statement }) });
    assert.deepEqual([await status(person, {}), ...(await both(person))], [200, 403, 403], denied.Action);
  }
}

/** @param {Visitor} visitor */
async function deletedFolders(visitor) {
  await visitor.has({ "50% #1/": "", "50% #1/inner/a.txt": "a", "50% #1/inner/b.txt": "b", "kept.txt": "" });
  await visitor.act("50% #1", "Delete");
  await visitor.lists("kept.txt");
  await visitor.click("Trash");
  await visitor.click("50% #1");
  await visitor.lists("inner");
  await visitor.click("inner");
  await visitor.act("a.txt", "Restore");
  await visitor.lists("b.txt");
  await visitor.isAccessible();
  await visitor.picture("deleted-folder");
  assert.deepEqual((await visitor.server.keys(visitor.person.home)).filter((key) => key.endsWith(".txt")), ["50% #1/inner/a.txt", "kept.txt"]);
}

export const checks = [
  ["an office document opens as a PDF, also for a visitor with a phone", documents, { person: true }],
  ["a ZIP file opens, and so do the files in it", archives, { person: true }],
  ["a damaged ZIP file never gives wrong content", damagedArchives],
  ["a fuzzed ZIP file gives all its files or an error", fuzzedArchives],
  ["names in a ZIP file can be in code page 437 or in GBK", legacyNames, { person: true }],
  ["earlier versions in a home open and download", earlierVersions, { person: true }],
  ["shares, links and denied tags give no earlier version", rightsToVersions, { person: true }],
  ["a deleted folder opens, and one file of it is restored", deletedFolders, { person: true }],
];

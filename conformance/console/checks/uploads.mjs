// Uploads that survive what happens to them.
import assert from "node:assert/strict";
import { closeSync, createReadStream, mkdirSync, mkdtempSync, openSync, readFileSync, renameSync, rmSync, truncateSync, utimesSync, writeFileSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { combine, toBase64, update } from "../page/uploads/crc32.js";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */

const MIB = 1 << 20;

/** A folder for files to upload, which is deleted afterwards. @param {(folder: string) => Promise<void>} run */
async function withFolder(run) {
  const folder = mkdtempSync(join(tmpdir(), "holdall-uploads."));
  try {
    await run(folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Creates a file with little data, which needs little space. @param {string} path @param {number} size */
function sparse(path, size, step = MIB) {
  writeFileSync(path, "");
  truncateSync(path, size);
  const file = openSync(path, "r+");
  for (let at = 0; at < size; at += step) writeSync(file, `data at ${at}`, at);
  closeSync(file);
}

/** @param {Visitor} visitor @param {any} files */
const chooseFiles = (visitor, files) => visitor.page.locator("main input[type=file]").first().setInputFiles(files);

/** Returns a function that sets the speed of uploads in bytes per second: 0 cuts the connection, -1 is no limit. @param {Visitor} visitor */
async function connection({ context, page }) {
  const protocol = await context.newCDPSession(page);
  await protocol.send("Network.enable");
  return (/** @type {number} */ speed) =>
    protocol.send("Network.emulateNetworkConditions", { offline: speed === 0, latency: 0, downloadThroughput: -1, uploadThroughput: speed });
}

/** @param {Visitor} visitor @param {string} bucket @param {string} key */
const checksumOf = async ({ server }, bucket, key) =>
  (await server.call("HEAD", bucket, key, { headers: { "x-amz-checksum-mode": "ENABLED" } })).headers["x-amz-checksum-crc32"];

/** Addresses of the parts that the server has received, which grow. @param {Visitor} visitor */
function sentParts({ page }) {
  /** @type {string[]} */
  const parts = [];
  page.on("requestfinished", (request) => void (request.url().includes("partNumber") && parts.push(request.url())));
  return parts;
}

async function checksums() {
  const data = Buffer.from(Array.from({ length: 100_003 }, (_, index) => (index * index) >> 3));
  assert.equal(update(0, data), crc32(data));
  for (const at of [0, 1, 5000, 100_003]) {
    const [first, second] = [data.subarray(0, at), data.subarray(at)];
    assert.equal(combine(update(0, first), update(0, second), second.length), crc32(data));
  }
}

/** @param {Visitor} visitor */
async function smallFiles(visitor) {
  const { page, server } = visitor;
  await server.bucket("uploads", { "there.txt": "old" });
  await visitor.go("files/uploads/");
  /** @param {string} name @param {string} text */
  const file = (name, text) => ({ name, mimeType: "text/plain", buffer: Buffer.from(text) });
  await chooseFiles(visitor, [file("报告 100%?#+.txt", "report"), file("there.txt", "new"), file("empty", "")]);
  await visitor.sees("“there.txt” exists already.");
  await visitor.isAccessible();
  await visitor.lists("empty", "there.txt", "报告 100%?#+.txt");
  assert.equal(String((await server.call("GET", "uploads", "there.txt")).body), "old");
  assert.equal((await server.call("HEAD", "uploads", "报告 100%?#+.txt")).headers["content-type"], "text/plain");
  await visitor.click("Replace");
  await visitor.sees("3 files uploaded");
  assert.equal(String((await server.call("GET", "uploads", "there.txt")).body), "new");
  // The same file again is no conflict.
  await page.getByRole("complementary").getByRole("button", { name: "Close" }).click();
  await chooseFiles(visitor, [file("there.txt", "new")]);
  await visitor.sees("1 file uploaded");
}

/** @param {Visitor} visitor */
const droppedFolder = (visitor) =>
  withFolder(async (folder) => {
    const { page, server, context } = visitor;
    mkdirSync(join(folder, "top/empty"), { recursive: true });
    mkdirSync(join(folder, "top/full"));
    for (let index = 0; index < 60; index++) writeFileSync(join(folder, `top/full/${index}`), String(index));
    await server.bucket("dropped");
    await visitor.go("files/dropped/");
    await visitor.sees("Drop files here");
    const protocol = await context.newCDPSession(page);
    for (const type of /** @type {const} */ (["dragEnter", "dragOver", "drop"])) {
      await protocol.send("Input.dispatchDragEvent", { type, x: 600, y: 300, data: { items: [], files: [join(folder, "top")], dragOperationsMask: 1 } });
    }
    await visitor.sees("61 files uploaded");
    await visitor.lists("top");
    const keys = await server.keys("dropped");
    assert.deepEqual([keys.length, keys.includes("top/empty/"), keys.includes("top/full/59")], [61, true, true]);
  });

/** @param {Visitor} visitor */
const interruptions = (visitor) =>
  withFolder(async (folder) => {
    const { page, server } = visitor;
    const path = join(folder, "film.bin");
    sparse(path, 160 * MIB);
    const expected = toBase64(crc32(readFileSync(path)));
    await server.bucket("interrupted");
    await visitor.go("files/interrupted/");
    const setSpeed = await connection(visitor);
    await setSpeed(16 * MIB);
    const parts = sentParts(visitor);
    await chooseFiles(visitor, path);
    await visitor.until(() => assert.ok(parts.length > 0), 30);

    await setSpeed(0);
    await visitor.sees("No connection. The upload continues by itself.");
    await setSpeed(10 * MIB);
    const before = parts.length;
    await visitor.until(() => assert.ok(parts.length > before), 30);

    // Enough is left for the rest of this check.
    await setSpeed(MIB);
    // The session ends, and the same person signs in again.
    await page.evaluate(() => {
      const session = JSON.parse(sessionStorage.getItem("holdall-session") ?? "");
      sessionStorage.setItem("holdall-session", JSON.stringify({ ...session, expires: new Date(0) }));
    });
    await visitor.sees("Sign in again to continue the upload.");
    await visitor.signIn();
    await visitor.sees("per second");

    // A reload needs a confirmation, and then the file again.
    /** @type {string[]} */
    const dialogs = [];
    page.on("dialog", (dialog) => {
      dialogs.push(dialog.type());
      dialog.accept();
    });
    await page.reload();
    assert.deepEqual(dialogs, ["beforeunload"]);
    await visitor.sees("1 upload was interrupted.");
    await visitor.isAccessible();
    const isAgain = page.getByRole("complementary").locator("input[type=file]");
    await isAgain.setInputFiles({ name: "film.bin", mimeType: "", buffer: Buffer.from("another file") });
    await visitor.sees("This is another file");
    const sent = parts.length;
    await setSpeed(-1);
    await isAgain.setInputFiles(path);
    await visitor.until(() => visitor.sees("1 file uploaded"), 30);
    assert.equal(await checksumOf(visitor, "interrupted", "film.bin"), expected);
    assert.ok(parts.length - sent < 10, `only missing parts are sent again, not ${parts.length - sent} of 10`);
    assert.equal(await page.evaluate(() => localStorage.getItem("holdall-uploads")), "[]");
  });

/** @param {Visitor} visitor */
const lostFile = (visitor) =>
  withFolder(async (folder) => {
    const { server } = visitor;
    const path = join(folder, "moved.bin");
    sparse(path, 100 * MIB); // Later parts are read after the file has gone.
    await server.bucket("lost-file");
    await visitor.go("files/lost-file/");
    const setSpeed = await connection(visitor);
    await setSpeed(10 * MIB);
    await chooseFiles(visitor, path);
    await visitor.until(() => visitor.sees("per second"), 30);
    renameSync(path, `${path}.away`);
    await setSpeed(-1);
    await visitor.until(() => visitor.sees("1 file was not uploaded."), 20);
    await visitor.isAccessible();
    renameSync(`${path}.away`, path);
    await visitor.click("Try again");
    await visitor.until(() => visitor.sees("1 file uploaded"), 20);
    assert.equal(await checksumOf(visitor, "lost-file", "moved.bin"), toBase64(crc32(readFileSync(path))));
  });

/** @param {Visitor} visitor */
const datesAndNames = (visitor) =>
  withFolder(async (folder) => {
    const { page, server, person } = visitor;
    const [small, large] = [join(folder, "photo.jpg"), join(folder, "film.mp4")];
    writeFileSync(small, "new");
    sparse(large, 17 * MIB);
    for (const path of [small, large]) utimesSync(path, new Date("2024-03-05T12:00:00Z"), new Date("2024-03-05T12:00:00Z"));
    await visitor.has({ "photo.jpg": "old", "photo (2).jpg": "older" });
    await chooseFiles(visitor, [small, large]);
    await visitor.sees("1 file uploaded");
    await visitor.click("Keep both");
    await visitor.sees("2 files uploaded");
    assert.deepEqual(await Promise.all(["photo.jpg", "photo (2).jpg", "photo (3).jpg"].map((key) => server.text(person.home, key))), ["old", "older", "new"]);
    await visitor.until(async () => assert.equal(await page.locator('.modified time[datetime^="2024-03-05T12"]').count(), 2));
    await visitor.sees("17.8 MB of 1 GB used");
    // The same large file again is no conflict, and is not sent.
    const parts = sentParts(visitor);
    await chooseFiles(visitor, large);
    await visitor.sees("1 file uploaded");
    assert.deepEqual([parts, await page.getByText("exists already").count()], [[], 0]);
  });

/** @param {Visitor} visitor */
async function freeSpace(visitor) {
  const { page, server } = visitor;
  await visitor.signInAs(await server.person("small", { quota: 1000 }));
  await visitor.has({ "a.txt": "a".repeat(600) });
  /** @type {string[]} */
  const sent = [];
  page.on("request", (request) => void (request.method() === "PUT" && sent.push(request.url().replace(/.*\//, ""))));
  const file = (/** @type {string} */ name, /** @type {number} */ size) => ({ name, mimeType: "text/plain", buffer: Buffer.alloc(size, "b") });
  await chooseFiles(visitor, [file("fits.txt", 300), file("too much.txt", 300)]);
  await visitor.sees("There is not enough space.");
  await visitor.sees("900 bytes of 1 kB used");
  assert.deepEqual(sent, ["fits.txt"]);
  await visitor.isAccessible();
  await visitor.click("Dismiss");
  // A file makes room for the one that replaces it.
  await chooseFiles(visitor, [file("a.txt", 650)]);
  await visitor.click("Replace");
  await visitor.sees("950 bytes of 1 kB used");
}

/** @param {Visitor} visitor */
const pausing = (visitor) =>
  withFolder(async (folder) => {
    const { page, server, person } = visitor;
    const path = join(folder, "film.bin");
    sparse(path, 20 * MIB);
    const setSpeed = await connection(visitor);
    await setSpeed(MIB);
    await chooseFiles(visitor, path);
    await visitor.sees("per second");
    const interrupted = page.waitForEvent("requestfailed", (request) => request.url().includes("partNumber"));
    await visitor.click("Pause");
    await interrupted;
    await visitor.sees("Paused");
    await setSpeed(-1);
    await assert.rejects(page.waitForRequest(/partNumber/, { timeout: 1500 }));
    assert.deepEqual(await server.keys(person.home), []);
    await visitor.click("Continue");
    await visitor.until(() => visitor.sees("1 file uploaded"), 20);
    assert.equal(await checksumOf(visitor, person.home, "film.bin"), toBase64(crc32(readFileSync(path))));
  });

/** @param {Visitor} visitor */
const singleFiles = (visitor) =>
  withFolder(async (folder) => {
    const { page, server, person } = visitor;
    const names = ["paused.bin", "cancelled.bin", "a", "b", "c", "waiting"];
    names.forEach((name, index) => sparse(join(folder, name), index < 2 ? 17 * MIB : 10));
    const open = async () => [...String((await server.call("GET", person.home, "", { query: { uploads: "" } })).body).matchAll(/<Key>(.*?)</g)].map(([, key]) => key);
    // The second parts and the small files hang, and so fill the queue.
    const slow = /partNumber=2|\/[abc]$/;
    /** @type {import("playwright-core").Route[]} */
    const hanging = [];
    await page.route(slow, (route) => void hanging.push(route));
    await chooseFiles(visitor, names.map((name) => join(folder, name)));
    await visitor.click("Single files");
    await visitor.until(() => assert.equal(hanging.length, 4), 40);
    await visitor.sees("Waiting · 10 bytes");
    await visitor.isAccessible();
    const parts = sentParts(visitor);
    await visitor.click("Cancel waiting");
    await visitor.click("Pause paused.bin");
    await visitor.click("Cancel cancelled.bin");
    await visitor.until(() => assert.ok(hanging.some((route) => route.request().url().endsWith("/c"))));
    await Promise.all(hanging.filter((route) => !route.request().url().includes(".bin")).map((route) => route.continue()));
    await visitor.sees("3 files uploaded");
    await visitor.sees("Paused · 17.8 MB");
    await visitor.until(async () => assert.deepEqual([await server.keys(person.home), await open()], [["a", "b", "c"], ["paused.bin"]]));
    await page.unroute(slow);
    await visitor.click("Continue paused.bin");
    await visitor.sees("4 files uploaded");
    assert.equal(await checksumOf(visitor, person.home, "paused.bin"), toBase64(crc32(readFileSync(join(folder, "paused.bin")))));
    assert.deepEqual(parts.filter((part) => part.includes("partNumber=1")), [], "a stored part is not sent again");
  });

/** @param {Visitor} visitor */
const dismissal = (visitor) =>
  withFolder(async (folder) => {
    const { page, server, person } = visitor;
    const path = join(folder, "film.bin");
    sparse(path, 17 * MIB);
    const isOpen = async () => String((await server.call("GET", person.home, "", { query: { uploads: "" } })).body).includes("film.bin");
    await page.route(/partNumber=2/, (route) => route.fulfill({ status: 400 }));
    await chooseFiles(visitor, path);
    await visitor.sees("1 file was not uploaded.");
    assert.ok(await isOpen());
    await visitor.click("Dismiss");
    await visitor.until(async () => assert.ok(!(await isOpen())));
  });

/** Memory of the tab's scripts in MB. @param {Visitor} visitor */
const memory = ({ page }) => page.evaluate(() => Math.round(/** @type {any} */ (performance).memory.usedJSHeapSize / 1e6));

/** @param {Visitor} visitor */
const manyFiles = (visitor) =>
  withFolder(async (folder) => {
    const { page, server } = visitor;
    const number = Number(process.env.CONSOLE_FILES ?? 10_000);
    for (let index = 0; index < number; index++) {
      if (index % 1000 === 0) mkdirSync(join(folder, `all/${index / 1000}`), { recursive: true });
      writeFileSync(join(folder, `all/${Math.floor(index / 1000)}/${index}.txt`), `file ${index}\n`.repeat(100));
    }
    await server.bucket("many-files");
    await visitor.go("files/many-files/");
    await visitor.sees("Drop files here");
    const started = Date.now();
    await page.locator("main input[webkitdirectory]").setInputFiles(join(folder, "all"), { timeout: 120_000 });
    await visitor.until(() => visitor.sees(`${number.toLocaleString("en")} files uploaded`), 600);
    console.log(`        ${number} files in ${((Date.now() - started) / 1000).toFixed()} s, the scripts use ${await memory(visitor)} MB`);
    assert.ok((await memory(visitor)) < 200);
  });

/** @param {Visitor} visitor */
const largeFile = (visitor) =>
  withFolder(async (folder) => {
    const { page, server } = visitor;
    const path = join(folder, "large.bin");
    const size = 6 * 1024 * MIB;
    sparse(path, size, 64 * MIB);
    let expected = 0;
    for await (const chunk of createReadStream(path, { highWaterMark: 8 * MIB })) expected = crc32(chunk, expected);
    await server.bucket("large-file");
    await visitor.go("files/large-file/");
    page.on("dialog", (dialog) => dialog.accept());
    const parts = sentParts(visitor);
    const started = Date.now();
    await chooseFiles(visitor, path);
    await visitor.until(() => assert.ok(parts.length > 190), 900);
    await page.reload();
    await visitor.sees("1 upload was interrupted.");
    await page.getByRole("complementary").locator("input[type=file]").setInputFiles(path);
    await visitor.until(() => visitor.sees("1 file uploaded"), 900);
    console.log(`        6 GiB in ${((Date.now() - started) / 1000).toFixed()} s, the scripts use ${await memory(visitor)} MB`);
    assert.equal(await checksumOf(visitor, "large-file", "large.bin"), toBase64(expected));
    assert.ok(parts.length < 400, `384 parts were sent in ${parts.length} requests`);
    await server.call("DELETE", "large-file", "large.bin");
  });

export const checks = [
  ["checksums of parts are joined", checksums],
  ["files are uploaded, and replace others only on request", smallFiles],
  ["a dropped folder is uploaded with its empty folders", droppedFolder],
  ["an upload survives a lost connection, the end of the session, and a reload", interruptions],
  ["a file that cannot be read is tried again", lostFile],
  ["files keep their dates, and both are kept on request", datesAndNames, { person: true }],
  ["a file that does not fit is refused before its first byte", freeSpace, { person: true }],
  ["uploads are paused and continued", pausing, { person: true }],
  ["one upload is paused and another is cancelled, and the rest goes on", singleFiles, { person: true }],
  ["dismissing a failure deletes its parts", dismissal, { person: true }],
  ["10,000 files are uploaded", manyFiles, { long: true }],
  ["6 GiB are uploaded with a reload in the middle", largeFile, { long: true }],
];

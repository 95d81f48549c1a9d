// Buckets, folders and files: everything that people do with them every day.
import assert from "node:assert/strict";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */

/** Names that consoles have handled wrongly. */
const ODD = [
  "per%20cent?#1+a=b&c.txt", "报告 2026 😀.txt", "it's \"quoted\" <b>bold.txt", "  two  spaces ",
  "100%.txt", "what?.txt", "no#1.txt", "a+b", "รายงาน.txt", "back\\slash", "comma,semi;colon@$!*()~[]{}|^`",
];

/** @param {Visitor} visitor */
async function bucketsAndFolders(visitor) {
  const { page, server } = visitor;
  await visitor.click("New bucket");
  await page.getByLabel("Name", { exact: true }).fill("people-make-buckets");
  await visitor.click("Create");
  await visitor.sees("This folder is empty.");
  await visitor.click("New folder");
  await page.getByLabel("Name", { exact: true }).fill("报告 & 100%?#+");
  await visitor.click("Create");
  await visitor.click("报告 & 100%?#+");
  await visitor.sees("This folder is empty.");
  assert.deepEqual(await server.keys("people-make-buckets"), ["报告 & 100%?#+/"]);
  await visitor.click("New folder");
  await page.getByLabel("Name", { exact: true }).fill("..");
  await visitor.click("Create");
  await visitor.sees("A name cannot be “.” or “..”");
  await visitor.isAccessible();
  await visitor.click("Cancel");
  await visitor.click("people-make-buckets");
  await visitor.act("报告 & 100%?#+", "Delete");
  await visitor.sees("1 file, 0 byte");
  await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
  await visitor.sees("This folder is empty.");
  assert.deepEqual(await server.keys("people-make-buckets"), []);
}

/** @param {Visitor} visitor */
async function oddNames(visitor) {
  const { page, server } = visitor;
  await server.bucket("odd-names", Object.fromEntries(ODD.flatMap((name) => [[name, name], [`in ${name}/${name}`, name]])));
  await visitor.go("files/odd-names/");
  await visitor.until(async () => assert.deepEqual(new Set(await visitor.names()), new Set([...ODD, ...ODD.map((name) => `in ${name}`)])));
  for (const name of process.env.CONFORMANCE_QUICK ? ODD.slice(0, 4) : ODD) {
    await visitor.go("files/odd-names/");
    await page.getByRole("link", { name: `in ${name}`, exact: true }).click();
    await visitor.lists(name);
    await page.getByRole("button", { name, exact: true }).click();
    await visitor.until(async () => assert.equal(await page.locator("dialog pre").textContent(), name));
    const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("dialog").getByRole("button", { name: "Download" }).click()]);
    const chunks = await (await download.createReadStream()).toArray();
    assert.equal(String(Buffer.concat(chunks)), name);
    await visitor.click("Close");
  }
  await visitor.isAccessible();
}

/** @param {Visitor} visitor */
async function dotSegments(visitor) {
  const { page, server } = visitor;
  await server.bucket("dots", { "a/../b.txt": "reachable by its new name" });
  await visitor.go("files/dots/a/../");
  await page.getByRole("button", { name: "b.txt", exact: true }).click();
  await visitor.sees("Browsers cannot open names");
  await visitor.click("Close");
  await visitor.go("files/dots/a/");
  await visitor.act("..", "Rename");
  await page.getByLabel("New name").fill("dots");
  await page.getByRole("dialog").getByRole("button", { name: "Rename" }).click();
  await visitor.lists("dots");
  assert.deepEqual(await server.keys("dots"), ["a/dots/b.txt"]);
}

/** @param {Visitor} visitor */
async function renameMoveCopy(visitor) {
  const { page, server } = visitor;
  await server.bucket("moves", { "a.txt": "a", "b.txt": "b", "deep/1": "1", "deep/er/2": "2", "to/a.txt": "other" });
  await server.bucket("moves-to");
  await visitor.go("files/moves/");
  await visitor.act("a.txt", "Rename");
  await page.getByLabel("New name").fill("b.txt");
  await page.getByRole("dialog").getByRole("button", { name: "Rename" }).click();
  await visitor.sees("There is already something with this name.");
  assert.equal(await page.getByLabel("New name").inputValue(), "b.txt", "the form keeps what was typed");
  await page.getByLabel("New name").fill("c.txt");
  await page.getByRole("dialog").getByRole("button", { name: "Rename" }).click();
  await visitor.lists("deep", "to", "b.txt", "c.txt");
  await visitor.act("deep", "Rename");
  await page.getByLabel("New name").fill("deeper");
  await page.getByRole("dialog").getByRole("button", { name: "Rename" }).click();
  await visitor.lists("deeper", "to", "b.txt", "c.txt");
  assert.deepEqual(await server.keys("moves"), ["b.txt", "c.txt", "deeper/1", "deeper/er/2", "to/a.txt"]);

  await visitor.click("Select deeper");
  await visitor.click("Select c.txt");
  await visitor.sees("2 selected");
  await visitor.isAccessible();
  await visitor.click("Move");
  await page.getByLabel("Folder", { exact: true }).fill("moves/deeper/");
  await visitor.click("Move here");
  await visitor.sees("“deeper” cannot be put into itself");
  await page.getByLabel("Folder", { exact: true }).fill("moves-to/new folder");
  await visitor.isAccessible();
  await visitor.click("Move here");
  await visitor.lists("to", "b.txt");
  assert.deepEqual(await server.keys("moves-to"), ["new folder/c.txt", "new folder/deeper/1", "new folder/deeper/er/2"]);

  await visitor.act("b.txt", "Copy");
  await visitor.click("Copy here");
  await visitor.lists("to", "b (2).txt", "b.txt");
  // A file that exists is only replaced on request.
  await visitor.act("b.txt", "Rename");
  await page.getByLabel("New name").fill("a.txt");
  await page.getByRole("dialog").getByRole("button", { name: "Rename" }).click();
  await visitor.lists("to", "a.txt", "b (2).txt");
  await visitor.act("a.txt", "Move");
  await page.getByRole("dialog").getByRole("button", { name: "to", exact: true }).click();
  await visitor.click("Move here");
  await visitor.click("Replace 1 existing file");
  await visitor.lists("to", "b (2).txt");
  assert.equal(String((await server.call("GET", "moves", "to/a.txt")).body), "b");
}

/** A selection that comes later would replace what was typed until then. @param {Visitor} visitor */
async function selectedName(visitor) {
  const { page, server } = visitor;
  await server.bucket("selections", { "report.txt": "" });
  await visitor.go("files/selections/");
  await page.evaluate(() => {
    new MutationObserver(() => {
      const input = /** @type {HTMLInputElement | null} */ (document.querySelector("dialog[open] input"));
      if (input) input.dataset.firstSelection ??= `${input.selectionStart}-${input.selectionEnd}`;
    }).observe(document.body, { childList: true, subtree: true });
  });
  await visitor.act("report.txt", "Rename");
  assert.equal(await page.getByLabel("New name").getAttribute("data-first-selection"), "0-6");
  await page.keyboard.type("summary");
  await page.keyboard.press("Enter");
  await visitor.lists("summary.txt");
}

/** @param {Visitor} visitor */
async function deletion(visitor) {
  const { page, server } = visitor;
  const many = Object.fromEntries(Array.from({ length: 1203 }, (_, index) => [`folder/${index}`, ""]));
  await server.bucket("deletions", { ...many, "folder/": "", "folder-2/kept": "", "file": "", "other": "" });
  await visitor.go("files/deletions/");
  await visitor.click("Select folder");
  await visitor.click("Select file");
  await page.keyboard.press("Delete");
  await visitor.sees("Delete 2 items?");
  await visitor.sees("deletions/folder/");
  await visitor.sees("1,205 files");
  await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
  await visitor.lists("folder-2", "other");
  assert.deepEqual(await server.keys("deletions"), ["folder-2/kept", "other"]);
}

/** @param {Visitor} visitor */
async function versions(visitor) {
  const { page, server } = visitor;
  await server.bucket("versions", { "a.txt": "first", "folder/b.txt": "b" }, { isVersioned: true });
  await server.call("PUT", "versions", "a.txt", { body: "second one" });
  await visitor.go("files/versions/");
  await visitor.act("a.txt", "Older versions");
  await visitor.until(async () => assert.equal(await page.locator("dialog li").count(), 2));
  await visitor.isAccessible();
  await page.locator("dialog li").nth(1).getByRole("button").click();
  await visitor.click("Make this the current version");
  await visitor.until(async () => assert.equal(await page.locator("dialog li").count(), 3));
  assert.equal(String((await server.call("GET", "versions", "a.txt")).body), "first");
  await visitor.click("Close");

  await visitor.click("Select folder");
  await visitor.click("Select a.txt");
  await visitor.click("Delete");
  await visitor.sees("they can be restored");
  await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
  await visitor.sees("This folder is empty.");
  await visitor.click("View");
  await visitor.click("Show deleted files");
  await visitor.lists("folder", "a.txt");
  await visitor.isAccessible();
  await visitor.click("Select folder");
  await visitor.click("Select a.txt");
  await visitor.click("Restore");
  await page.getByRole("dialog").getByRole("button", { name: "Restore" }).click();
  await visitor.until(async () => assert.deepEqual(await server.keys("versions"), ["a.txt", "folder/b.txt"]));
  assert.equal(String((await server.call("GET", "versions", "a.txt")).body), "first");

  await visitor.act("folder", "Delete with all versions");
  await page.getByRole("dialog").getByRole("button", { name: "Delete with all versions" }).click();
  await visitor.lists("a.txt");
}

/** @param {Visitor} visitor */
async function longFolder(visitor) {
  const { page, server } = visitor;
  const names = Array.from({ length: 2500 }, (_, index) => `file ${String(index).padStart(4, "0")}`);
  await server.bucket("long", Object.fromEntries(names.map((name) => [name, "x".repeat(name === names[2400] ? 10 : Number(name.at(-1)))])));
  await visitor.go("files/long/");
  await visitor.sees("1,000 items loaded");
  const rows = () => page.locator(".rows tbody tr").count();
  assert.ok((await rows()) < 100, "only visible rows are in the document");
  await visitor.click("Size");
  await visitor.click("Size");
  // The order is that of the whole folder, and survives a reload.
  await visitor.until(async () => assert.equal((await visitor.names())[0], names[2400]));
  await page.reload();
  await visitor.until(async () => assert.equal((await visitor.names())[0], names[2400]));
  await visitor.click("Name");
  // The old order stays until the new one has arrived.
  await visitor.until(async () => assert.equal((await visitor.names())[0], names[0]));
  await visitor.until(async () => {
    await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
    assert.ok((await visitor.names()).includes(names[2499]));
  });
  await page.evaluate(() => scrollTo(0, document.body.scrollHeight / 2));
  await visitor.until(async () => assert.ok((await visitor.names()).includes(names[1250])));
  assert.ok((await rows()) < 100);
  await visitor.sees("2,500 items");
  await page.evaluate(() => scrollTo(0, 0));
  await page.getByLabel("Search in this folder").fill("file 2");
  await visitor.sees("The newest 200 of");
  await visitor.click("Show all names here that begin with “file 2”");
  await visitor.until(async () => assert.equal((await visitor.names())[0], "file 2000"));
  await visitor.sees("500 items");
}

/** @param {Visitor} visitor */
async function manyKeys(visitor) {
  const { page, server } = visitor;
  const number = Number(process.env.CONSOLE_KEYS ?? 100_000);
  await server.bucket("many-keys", Object.fromEntries(Array.from({ length: number }, (_, index) => [`key ${String(index).padStart(7, "0")}`, ""])));
  const started = Date.now();
  await visitor.go("files/many-keys/");
  await visitor.sees("1,000 items loaded");
  const opened = Date.now() - started;
  await visitor.until(async () => {
    await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
    assert.ok((await visitor.names()).includes(`key ${String(number - 1).padStart(7, "0")}`));
  }, 600);
  const memory = await page.evaluate(() => /** @type {any} */ (performance).memory.usedJSHeapSize / 1e6);
  const seconds = (Date.now() - started) / 1000;
  console.log(`        ${number} keys: open after ${opened} ms, all loaded after ${seconds.toFixed()} s, the scripts use ${memory.toFixed()} MB`);
  assert.ok(opened < 2000);
}

/** @param {Visitor} visitor */
async function paths(visitor) {
  const { page, server } = visitor;
  await server.bucket("paths", { "reports/2026/january.txt": "", "reports/2026/june.txt": "", "reports/2025/x": "" });
  await visitor.go("files/paths/");
  await visitor.lists("reports");
  await page.getByLabel("Search in this folder").fill("reports/2026/ja");
  await visitor.lists("january.txt");
  await page.goBack();
  await visitor.lists("reports");
  await visitor.click("reports");
  await visitor.lists("2025", "2026");
  // The keyboard is enough.
  await page.getByRole("link", { name: "2025" }).focus();
  await page.keyboard.press("ArrowDown");
  await page.keyboard.press("Enter");
  await visitor.lists("january.txt", "june.txt");
}

export const checks = [
  ["buckets and folders are created and deleted", bucketsAndFolders],
  ["names with any characters can be opened and downloaded", oddNames],
  ["names that browsers cannot open are explained, and can be renamed", dotSegments],
  ["files and folders are renamed, moved and copied, and replace nothing by themselves", renameMoveCopy],
  ["the name without its ending is selected as soon as the dialog opens", selectedName],
  ["what is deleted is named and counted first", deletion],
  ["older versions and deleted files are restored", versions],
  ["a long folder is loaded page by page", longFolder],
  ["people go to paths, and back", paths],
  ["a folder with very many keys opens at once", manyKeys, { long: true }],
];

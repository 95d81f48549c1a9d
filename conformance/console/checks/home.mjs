// The own files of a registered person: the list, changes, and the trash.
import assert from "node:assert/strict";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */

const [DESKTOP, PHONE] = [{ width: 1280, height: 800 }, { width: 390, height: 780 }];

/** @param {Visitor} visitor @param {string} name */
const rowOf = ({ page }, name) => page.locator(".rows tr").filter({ has: page.getByTitle(name, { exact: true }) });

/** @param {Visitor} visitor @param {string[]} names */
async function select(visitor, ...names) {
  for (const name of names) await visitor.click(`Select ${name}`);
}

/** @param {Visitor} visitor */
async function photos(visitor) {
  const { page } = visitor;
  const names = Array.from({ length: 300 }, (_, index) => `IMG_20240305_${String(index).padStart(6, "0")}.jpg`);
  await visitor.has(Object.fromEntries(names.map((name) => [`Photos/${name}`, "x"])), "Photos/");
  await visitor.click("Show as a list");
  for (const size of [PHONE, DESKTOP]) {
    await page.setViewportSize(size);
    for (const index of [150, 299, 0]) {
      await visitor.until(async () => {
        await page.evaluate((part) => scrollTo(0, part * document.body.scrollHeight), index / 299);
        assert.ok((await visitor.names()).includes(names[index]));
      });
      const widths = await page.locator(".rows .name span").evaluateAll((all) => all.map((name) => [name.clientWidth, name.scrollWidth]));
      assert.ok(widths.every(([shown, whole]) => shown > 150 && shown >= whole), `at ${size.width} pixels, a name has ${widths[0].join(" of ")}`);
    }
    const first = await rowOf(visitor, names[0]).boundingBox();
    assert.ok(first && first.y < size.height / 4, `the first file is ${first?.y} pixels down`);
    await visitor.isAccessible();
  }

  await visitor.click("Select all loaded items");
  const [archive] = await Promise.all([page.waitForEvent("download"), visitor.click("Download as ZIP")]);
  assert.deepEqual([archive.suggestedFilename(), new URL(archive.url()).searchParams.get("items")], ["Photos.zip", '["Photos/"]']);
  assert.ok(Buffer.concat(await (await archive.createReadStream()).toArray()).includes(`Photos/${names[299]}`));
  await select(visitor, names[0]);
  await visitor.click("Download as ZIP");
  await visitor.sees("Too many files are selected for one ZIP.");
}

/** @param {Visitor} visitor */
async function takenNames(visitor) {
  const { page, server, person } = visitor;
  await visitor.has({ "src/a": "new", "src/b": "new", "src/c": "new", "x/a": "old", "y/a": "old", "y/b": "old", "y/c": "old" }, "src/");
  const contents = (/** @type {string[]} */ ...keys) => Promise.all(keys.map((key) => server.text(person.home, key)));
  const choose = async (/** @type {string} */ folder) => {
    for (const name of ["Up", folder, "Copy here"]) await visitor.answer(name);
  };
  await select(visitor, "a", "b", "c");
  await visitor.click("Copy");
  await choose("x");
  await visitor.sees("Replace 1 existing file");
  await visitor.isAccessible();
  await visitor.answer("Cancel");
  assert.ok(!(await server.keys(person.home)).includes("x/b"), "nothing is copied before the answer");
  await choose("y");
  await visitor.sees("Replace 3 existing files");
  assert.deepEqual(await page.locator("dialog .names li").allTextContents(), ["a", "b", "c"]);
  await visitor.answer("Keep both");
  await visitor.sees("Copied to My files/y");
  assert.deepEqual(await contents("y/a", "y/b", "y/c", "y/a (2)"), ["old", "old", "old", "new"]);

  // A file that arrives while the question is open was not named in it.
  await visitor.click("Copy");
  await choose("x");
  await visitor.sees("Replace 1 existing file");
  await server.fill(person.home, { "x/b": "late" });
  await visitor.answer("Replace 1 existing file");
  await visitor.until(async () => assert.ok((await page.locator("dialog .names li").allTextContents()).includes("b")));
  await visitor.answer("Cancel");
  assert.deepEqual(await contents("x/a", "x/b"), ["old", "late"]);
  await visitor.answer("Cancel");

  await visitor.click("My files");
  await visitor.act("x", "Rename");
  await page.getByLabel("New name").fill("y");
  await visitor.answer("Rename");
  await visitor.sees("There is already something with this name.");
}

/** @param {Visitor} visitor */
async function trash(visitor) {
  const { page, server, person } = visitor;
  await visitor.has({ "trip/a.jpg": "a", "trip/b.jpg": "b", "trip/earlier.jpg": "c", "note.txt": "note", "old.txt": "old" }, "trip/");
  await visitor.act("earlier.jpg", "Delete");
  await visitor.lists("a.jpg", "b.jpg");
  await visitor.click("My files");
  await visitor.act("trip", "Delete");
  await visitor.lists("note.txt", "old.txt");
  await visitor.isAccessible();
  await page.locator(".messages p", { hasText: "Moved “trip” to the trash" }).getByRole("button", { name: "Undo" }).click();
  await visitor.lists("trip", "note.txt", "old.txt");
  assert.deepEqual(await server.keys(person.home), ["note.txt", "old.txt", "trip/", "trip/a.jpg", "trip/b.jpg"]);

  await select(visitor, "note.txt", "old.txt");
  await page.keyboard.press("Delete");
  await visitor.lists("trip");
  await visitor.click("Trash");
  await visitor.sees("Deleted files stay here for 30 days.");
  await visitor.until(async () => assert.deepEqual((await visitor.names()).sort(), ["earlier.jpg", "note.txt", "old.txt"]));
  await visitor.isAccessible();
  await visitor.act("note.txt", "Restore");
  await visitor.lists("old.txt", "earlier.jpg");
  assert.equal(await server.text(person.home, "note.txt"), "note");
  await visitor.act("old.txt", "Delete permanently");
  await visitor.answer("Delete permanently");
  await visitor.lists("earlier.jpg");
  await visitor.click("Empty the trash");
  await visitor.answer("Empty the trash");
  await visitor.sees("The trash is empty.");
}

/** @param {Visitor} visitor */
async function earlierDeletion(visitor) {
  const { page, server, person } = visitor;
  await server.fill(person.home, { "offer/margins.txt": "private", "offer/offer.txt": "public" });
  await server.call("DELETE", person.home, "offer/margins.txt");
  await page.waitForTimeout(20_000);
  await server.call("DELETE", person.home, "offer/offer.txt");
  await visitor.click("Trash");
  await visitor.act("offer", "Restore");
  await visitor.sees("Restored. Files that were deleted before the folder are still in the trash.");
  await visitor.lists("margins.txt");
  assert.deepEqual(await server.keys(person.home), ["offer/offer.txt"]);
}

/** @param {Visitor} visitor */
async function earlierVersions(visitor) {
  const { page, server, person } = visitor;
  await server.fill(person.home, { "plan.txt": "first" });
  await visitor.has({ "plan.txt": "the second" });
  await visitor.act("plan.txt", "Rename");
  await page.getByLabel("New name").fill("final.txt");
  await visitor.answer("Rename");
  await visitor.act("final.txt", "Older versions");
  await visitor.sees("5 bytes");
  await visitor.isAccessible();
  await visitor.answer("Restore");
  await visitor.sees("Restored");
  assert.equal(await server.text(person.home, "final.txt"), "first");
}

/** @param {Visitor} visitor */
async function largeSelection(visitor) {
  const { page, server, person } = visitor;
  // Together, the names do not fit into one call.
  const files = Object.fromEntries(Array.from({ length: 120 }, (_, index) => [`${"长".repeat(200)} ${index}`, ""]));
  await visitor.has(files);
  await visitor.click("Select all loaded items");
  await page.keyboard.press("Delete");
  await visitor.sees("Moved 120 items to the trash");
  assert.deepEqual(await server.keys(person.home), []);
  await visitor.click("Undo");
  await visitor.sees("Restored");
  assert.equal((await server.keys(person.home)).length, 120);
}

/** The server ends small tasks within the call, so its answers about a long one are made here. @param {Visitor} visitor */
async function longTask(visitor) {
  const { page, server, person } = visitor;
  const task = { id: "1", kind: "move", bucket: person.home, keys: ["project/"], started: new Date(), total: 5000, done: 1033, ended: false, failed: 0, failures: [] };
  /** @type {object[]} */
  let tasks = [task];
  await page.route("**/api/files/tasks", (route) => {
    if (route.request().method() === "DELETE") tasks = [];
    return route.fulfill({ json: { tasks } });
  });
  await visitor.has({ "a.txt": "" });
  await visitor.sees("Moving “project”");
  await visitor.sees("1,033 of 5,000 files");
  await visitor.isAccessible();
  await server.fill(person.home, { "moved/b.txt": "" });
  tasks = [{ ...task, ended: true, failed: 1, failures: ["project/locked.txt"] }];
  await visitor.sees("1 file was not moved.");
  await visitor.sees("project/locked.txt");
  await visitor.lists("moved", "a.txt");
  await visitor.click("Dismiss");
  await page.getByRole("complementary").waitFor({ state: "detached" });
}

/** @param {Visitor} visitor */
async function habits(visitor) {
  const { page, server, person } = visitor;
  await visitor.has({ "box/kept.txt": "", "a.pdf": "a", "b.docx": "b", "c.xlsx": "c", "d.txt": "the text" });
  const colours = await page.locator(".rows .name .icon").evaluateAll((icons) => icons.map((icon) => getComputedStyle(icon).color));
  assert.equal(new Set(colours).size, 5);

  await rowOf(visitor, "c.xlsx").click({ button: "right" });
  await page.getByRole("menu", { name: "Actions for c.xlsx" }).waitFor();
  await page.keyboard.press("Escape");
  await page.getByRole("menu").waitFor({ state: "detached" });
  await rowOf(visitor, "c.xlsx").click({ button: "right" });
  await visitor.click("Delete");
  await visitor.lists("box", "a.pdf", "b.docx", "d.txt");

  await select(visitor, "a.pdf", "b.docx");
  await rowOf(visitor, "a.pdf").dragTo(rowOf(visitor, "box"));
  await visitor.lists("box", "d.txt");
  await visitor.click("box");
  await rowOf(visitor, "a.pdf").dragTo(page.locator(".path a"));
  await visitor.lists("b.docx", "kept.txt");
  assert.deepEqual(await server.keys(person.home), ["a.pdf", "box/", "box/b.docx", "box/kept.txt", "d.txt"]);

  await visitor.click("My files");
  await visitor.click("d.txt");
  await visitor.sees("the text");
  await page.goBack();
  await page.locator("dialog").waitFor({ state: "detached" });
  await visitor.lists("box", "a.pdf", "d.txt");
}

export const checks = [
  ["300 photos have their whole names on a desktop and a phone, and are one archive", photos, { person: true }],
  ["only the files that a question has named are replaced", takenNames, { person: true }],
  ["a deletion is undone, restored from the trash, or made final", trash, { person: true }],
  ["a restored folder lacks the files that were deleted before it", earlierDeletion, { person: true }],
  ["an earlier version follows a rename, and is restored", earlierVersions, { person: true }],
  ["a selection that is too large for one call is deleted and brought back", largeSelection, { person: true }],
  ["a task from before a reload shows its progress and its failures", longTask, { person: true }],
  ["there are a context menu, dragging and coloured icons, and Back closes a preview", habits, { person: true }],
];

// What the page tells people when something has changed behind their back, or has gone wrong.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { asAdministrator, fillIn, signIn } from "../accounts.mjs";
import { guestAt, submit } from "../guest.mjs";
import { Server } from "../server.mjs";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */
/** @typedef {import("../server.mjs").Person} Person */

const FOLDER = "Secret case/Parents/";

/** @param {Server} server @param {Person} owner @param {string} key @param {object} settings */
const linkTo = async (server, { home, credentials }, key, settings) =>
  `${server.url}-/s/${(await server.api("POST", "share-links", { bucket: home, key, access: "read", ...settings }, credentials)).token}`;

/** Somebody else lets the person of the check change a file or folder. @param {Visitor} visitor @param {Record<string, string>} files @param {string} key */
async function given({ server, person }, files, key, access = "change") {
  const owner = await server.person("bo", { quota: 1000 });
  await server.fill(owner.home, files);
  await server.api("PUT", "files/shares", { bucket: owner.home, key, name: person.name, is_group: false, access }, owner.credentials);
  return owner;
}

/** @param {Visitor} visitor @param {string} name @param {string | Buffer} content */
function upload({ page, server }, name, content) {
  writeFileSync(join(server.folder, name), content);
  return page.locator("input[type=file]").first().setInputFiles(join(server.folder, name));
}

/** @param {Visitor} visitor */
const hidesPath = async ({ page }) => assert.doesNotMatch(`${await page.title()} ${await page.textContent("body")}`, /Secret case/);

/** @param {Visitor} visitor */
async function pathOfLink(visitor) {
  const { server } = visitor;
  const owner = await server.person("bo", { quota: 30e6 });
  await server.fill(owner.home, { [`${FOLDER}a.txt`]: "a" });
  const guest = await guestAt(visitor, await linkTo(server, owner, FOLDER, { access: "upload" }));
  await upload(guest, "big.mp4", Buffer.alloc(31e6));
  await guest.sees("not enough space for this file");
  assert.equal(await guest.page.innerText(".failures b"), "big.mp4");
  await hidesPath(guest);
  const part = guest.page.waitForRequest(/partNumber=/);
  await guest.page.route(/partNumber=/, () => {});
  await upload(guest, "film.mp4", Buffer.alloc(25e6));
  await part;
  guest.page.on("dialog", (dialog) => dialog.accept());
  await guest.page.reload();
  await guest.sees("Choose the same file again");
  await hidesPath(guest);
  const reader = await guestAt(visitor, await linkTo(server, owner, FOLDER, {}));
  const [file] = await Promise.all([reader.page.waitForEvent("download"), reader.click("Download all")]);
  const archive = Buffer.concat(await (await file.createReadStream()).toArray());
  assert.deepEqual([archive.includes("Parents/a.txt"), archive.includes("Secret case")], [true, false]);
  await hidesPath(reader);
}

/** @param {Visitor} visitor */
async function pathOfShare(visitor) {
  const { page, server } = visitor;
  const owner = await given(visitor, { [`${FOLDER}a.txt`]: "a" }, FOLDER);
  await visitor.click("Shared with me");
  await visitor.click("Parents");
  await visitor.lists("a.txt");
  await upload(visitor, "a.txt", "other");
  await visitor.sees("“a.txt” exists already.");
  await upload(visitor, "big.txt", "x".repeat(2000));
  await visitor.sees("There is not enough space.");
  await hidesPath(visitor);
  await server.api("POST", "files/move", { bucket: owner.home, keys: [FOLDER], to: { bucket: owner.home, folder: "Secret case/" }, name: "Letters" }, owner.credentials);
  await page.reload();
  await visitor.sees("its owner may have renamed or moved it");
  await hidesPath(visitor);
  await visitor.isAccessible();
  await visitor.click("Look in “Shared with me”.");
  await visitor.lists("Letters");
}

/** @param {Visitor} visitor */
async function shareDialog(visitor) {
  const { page, server, person } = visitor;
  await visitor.has({ [`${FOLDER}a.txt`]: "a" }, "Secret%20case/");
  await server.iam("CreateGroup", { GroupName: "late" });
  await server.iam("AddUserToGroup", { GroupName: "late", UserName: person.name });
  await visitor.act("Parents", "Share");
  await visitor.answer("With people");
  await page.getByLabel("Share with").selectOption("Group");
  await visitor.sees("can find the path “Secret case”");
  await visitor.picture("share-path");
  await visitor.answer("By link");
  await page.getByLabel("Access code").fill("x7k2 ");
  await visitor.answer("Create link");
  const addresses = [await page.getByRole("textbox", { name: "Link" }).inputValue(), await linkTo(server, person, FOLDER, { password: " x7k2\u3000" })];
  for (const address of addresses) {
    const guest = await guestAt(visitor, address);
    await submit(guest, { code: " x7k2\u3000" });
    await guest.sees("a.txt");
  }
}

/** @param {Visitor} visitor */
async function newVersion(visitor) {
  const { page, server } = visitor;
  const owner = await given(visitor, { "Work/Plan.txt": "old" }, "Work/Plan.txt");
  await given(visitor, { "Rules.txt": "old" }, "Rules.txt", "read");
  await visitor.click("Shared with me");
  await visitor.click("Actions for Rules.txt");
  await visitor.until(async () => assert.deepEqual(await page.getByRole("menuitem").allInnerTexts(), ["Remove from my list", "Block sender", "Download", "Copy", "Details"]));
  await page.keyboard.press("Escape");
  await visitor.act("Plan.txt", "Upload a new version");
  await upload(visitor, "Plan final.txt", "the new plan");
  await visitor.isAccessible();
  await visitor.picture("new-version");
  await visitor.answer("Replace");
  await page.getByRole("cell", { name: "12 bytes", exact: true }).waitFor();
  assert.deepEqual([await server.keys(owner.home), await server.text(owner.home, "Work/Plan.txt")], [["Work/Plan.txt"], "the new plan"]);
}

/** @param {Visitor} visitor */
async function newKey(visitor) {
  const { page, server, person } = visitor;
  await server.fill(person.home, { "a.txt": "mine" });
  await visitor.go("account");
  const read = (/** @type {string[]} */ ...names) => Promise.all(names.map((name) => page.getByRole("dialog").getByRole("textbox", { name }).inputValue()));
  for (const keyName of ["", ""]) {
    await visitor.click("New access key");
    await fillIn(visitor, { keyName });
    const [id, secret, endpoint, bucket] = await read("Access key", "Secret key", "Endpoint", "Bucket of “My files”");
    assert.equal(`${endpoint}/`, server.url);
    assert.equal(String((await server.call("GET", bucket, "a.txt", { credentials: { id, secret } })).body), "mine");
    await visitor.picture("new-key");
    await visitor.answer("Close");
  }
  await page.getByText("How to connect a program").click();
  await visitor.sees(`rclone ls REMOTE:${person.home}`);
  await visitor.isAccessible();
  await visitor.click("New access key");
  await fillIn(visitor, {});
  await visitor.sees("A user can have 2 such keys. Delete one first.");
}

/** @param {Visitor} administrator */
async function refusalsOfIam(administrator) {
  const { page } = administrator;
  const create = async (/** @type {string} */ group) => {
    await administrator.go("groups");
    await administrator.click("New group");
    await fillIn(administrator, { group });
  };
  const refused = async (/** @type {string} */ text) => {
    await page.getByRole("alert").getByText(text).waitFor();
    await administrator.answer("Cancel");
  };
  await create("语文组");
  await refused("A name can have up to 128 letters from a to z");
  await create("staff");
  await administrator.click("Add");
  await fillIn(administrator, { user: "nobody" });
  await refused("“nobody” was not found.");
  await create("staff");
  await refused("This name is taken.");
}

/** @param {Visitor} visitor */
async function undoAfterUpload(visitor) {
  const { page, server, person } = visitor;
  await visitor.has({ "a.txt": "old", "b.txt": "b" });
  await visitor.click("Select all loaded items");
  await page.keyboard.press("Delete");
  await visitor.sees("Undo");
  await server.fill(person.home, { "a.txt": "new" });
  await visitor.click("Undo");
  await visitor.sees("A new file has the name “a.txt”. The deleted one stays in the trash");
  await visitor.lists("a.txt", "b.txt");
  assert.equal(await server.text(person.home, "a.txt"), "new");
}

/** @param {Visitor} visitor */
async function unshown(visitor) {
  const { page, server } = visitor;
  const owner = await given(visitor, { "All/bad.jpg": "no picture", "All/other.jpg": "no picture", "All/z.pdf": "%PDF" }, "All/");
  await page.addInitScript(() => Object.defineProperty(navigator, "pdfViewerEnabled", { value: false }));
  await page.reload();
  await visitor.click("Shared with me");
  await visitor.click("All");
  await visitor.click("bad.jpg");
  await visitor.sees("It is damaged, or this browser does not know its format.");
  const { shares: [{ id }] } = await server.api("POST", "files/shares", { bucket: owner.home, key: "All/" }, owner.credentials);
  await server.api("DELETE", "files/shares", { bucket: owner.home, key: "All/", id }, owner.credentials);
  for (const name of ["other.jpg", "z.pdf"]) {
    await visitor.click("Next file");
    await page.getByRole("dialog", { name }).getByText("You may not open this.").waitFor();
  }
}

/** @param {Visitor} visitor */
async function lostAnswer(visitor) {
  const { page } = visitor;
  await visitor.has({ "Old/a.txt": "a" });
  await visitor.act("Old", "Rename");
  await page.getByLabel("New name").fill("New");
  await page.route("**/api/files/*", async (route) => {
    if (route.request().url().endsWith("/move")) await route.fetch();
    await route.abort();
  });
  await visitor.answer("Rename");
  await visitor.sees("It may finish this all the same.");
  await page.waitForEvent("requestfailed", (request) => request.url().endsWith("/tasks"));
  await page.unrouteAll();
  await visitor.lists("New");
  assert.equal(await page.getByText("cannot be reached").count(), 0);
}

/** @param {Visitor} visitor */
async function pagesOfAdministrators(visitor) {
  const { page } = visitor;
  for (const address of ["overview", "buckets", "volumes", "jobs", "events", "replication", "accounts", "people", "groups", "policies", "invitations",
    "backups", "site", "mail", "configuration", "log", "audit"]) {
    await visitor.go(address);
    await page.reload();
    await page.locator(".problem").first().waitFor();
    assert.doesNotMatch(await page.innerText("main"), /arn:/, address);
  }
  await visitor.go("trash");
  await visitor.sees("Deleted files stay here");
}

/** @param {Visitor} visitor */
async function fullTrash(visitor) {
  const server = await Server.start();
  try {
    const person = await server.person("bo", { quota: 1000 });
    const owner = await signIn(visitor, server, person);
    const { credentials } = person;
    await owner.until(async () => {
      const written = await server.send("PUT", person.home, "a.txt", { body: "x".repeat(400), credentials });
      await server.send("DELETE", person.home, "a.txt", { credentials });
      assert.match(String(written.body), /TrashFull/);
    });
    await upload(owner, "b.txt", "b");
    await owner.sees("The trash is full. Empty it");
    await owner.click("Open the trash");
    await owner.sees("has room for 1 kB");
    await owner.picture("full-trash");
    await owner.click("Empty the trash");
    await owner.answer("Empty the trash");
    await owner.sees("The trash is empty.");
    await owner.click("Try again");
    await owner.sees("1 file uploaded");
  } finally {
    await server.stop();
  }
}

const LONG = { person: true, long: true };

export const checks = [
  ["a visitor never reads the folders above that of the link", pathOfLink, LONG],
  ["a recipient reads no folders above the shared one, and finds it after a rename", pathOfShare, LONG],
  ["the share dialog knows a new group and warns of the path, and spaces around a code do not count", shareDialog, LONG],
  ["a single shared file gets a new version", newVersion, LONG],
  ["a new key comes with endpoint and bucket, and a third one is refused in words", newKey, LONG],
  ["refusals of IAM are sentences", asAdministrator(refusalsOfIam), LONG],
  ["Undo says where a file is whose name is taken, and restores the others", undoAfterUpload, LONG],
  ["a preview tells a damaged file from a forbidden one", unshown, LONG],
  ["the list shows a rename whose answer was lost", lostAnswer, LONG],
  ["pages of administrators show no ARN to others, and lead to the own trash", pagesOfAdministrators, LONG],
  ["a full trash stops uploads, and the page leads to emptying it", fullTrash, LONG],
];

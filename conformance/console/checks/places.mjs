// What a registered person finds in the navigation: shared files, team folders and links.
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */

/** Checks that the page has nothing that only people who know S3 understand. @param {Visitor} visitor */
const isPlain = async ({ page }) => assert.doesNotMatch(`${await page.title()} ${await page.innerText("body")}`, /bucket|arn:|home-|team-|Access ?Denied|NoSuch|存储桶/i);

/** @param {Visitor} visitor */
async function everyLink(visitor) {
  const { page } = visitor;
  await visitor.has({ "Photos/a.jpg": "x".repeat(2000) });
  await visitor.sees("2 kB of 1 GB used");
  const titles = await page.locator("#navigation li a").allInnerTexts();
  assert.deepEqual(titles, ["My files", "Shared with me", "Team folders", "Recent", "Photos", "Search", "My links", "Trash"]);
  for (const name of titles) {
    await visitor.click(name);
    await page.getByRole("heading", { name }).waitFor();
    await page.locator(name === "Photos" ? "main .timeline li" : "main .rows, main .empty").waitFor();
    assert.equal(await page.locator("#navigation [aria-current]").innerText(), name);
    assert.equal(await page.locator(".problem").or(page.getByText("Links of all people")).count(), 0);
    await isPlain(visitor);
    await visitor.isAccessible();
  }
  await visitor.go("files");
  await visitor.lists("Photos");
}

/** @param {Visitor} visitor */
async function errors(visitor) {
  const { page, server, person } = visitor;
  const other = await server.person("bo");
  await visitor.go(`files/${other.home}/`);
  await visitor.sees("You do not have the permission for this.");
  await isPlain(visitor);
  await page.evaluate(() => localStorage.setItem("holdall-language", "zh"));
  await page.reload();
  await visitor.sees("您没有此项权限");
  await visitor.go(`files/${person.home}/gone/`);
  await visitor.sees("此文件或文件夹已不存在");
  await page.route("**/api/files/list", (route) => route.fulfill({ status: 500, json: { code: "InternalError", message: "arn:aws:s3:::bucket" } }), { times: 1 });
  await visitor.click("我的文件");
  await visitor.sees("操作未成功");
  await isPlain(visitor);
  await visitor.click("重试");
  await visitor.sees("此文件夹为空");
}

/** Every text has its translation. */
async function translations() {
  const names = async (/** @type {string} */ file) =>
    Object.entries((await import(`../page/texts/${file}.js`)).default).flatMap(([section, texts]) => Object.keys(texts).map((name) => `${section}.${name}`));
  for (const file of readdirSync(new URL("../page/texts/", import.meta.url))) {
    const start = file.replace(/(en|zh)\.js$/, "");
    assert.deepEqual((await names(`${start}zh`)).sort(), (await names(`${start}en`)).sort());
  }
}

/** @param {Visitor} visitor */
async function displayNames(visitor) {
  const { server, person } = visitor;
  const other = await server.person("bo");
  await server.api("PUT", "account", { display_name: "李伟" }, other.credentials);
  const shown = `\u2068李伟\u2069 (${other.name})`;
  for (const [from, to] of [[person, other], [other, person]]) {
    await server.fill(from.home, { "a.txt": "a" });
    await server.api("PUT", "files/shares", { bucket: from.home, key: "a.txt", name: to.name, is_group: false, access: "read" }, from.credentials);
  }
  await visitor.click("Shared with me");
  await visitor.sees(`From ${shown}`);
  await visitor.click("My files");
  await visitor.page.getByRole("heading", { name: "My files" }).waitFor();
  await visitor.act("a.txt", "Share");
  await visitor.click("With people");
  await visitor.page.locator(".members").getByText(shown).waitFor();
}

/** @param {Visitor} visitor */
async function nextPerson(visitor) {
  const { page, server, person } = visitor;
  const other = await server.person("bo");
  await server.fill(other.home, { "of bo.txt": "" });
  await visitor.has({ "Diary/a.txt": "", "Diary/secret.txt": "" }, "Diary/");
  await visitor.act("secret.txt", "Delete");
  await visitor.sees("Undo");
  await visitor.signOut();
  await visitor.until(async () => assert.doesNotMatch(await page.innerText("body"), /secret\.txt/), 2);
  assert.doesNotMatch(page.url(), /Diary/);
  await visitor.signInAs(other);
  await visitor.lists("of bo.txt");
  // The same after a session has ended by itself.
  await page.evaluate(() => sessionStorage.removeItem("holdall-session"));
  await page.reload();
  await visitor.signInAs(person);
  await visitor.lists("Diary");
}

/** @param {Visitor} visitor */
async function withPeople(visitor) {
  const { page, server } = visitor;
  await server.iam("CreateGroup", { GroupName: "choir" });
  const [owner, friend] = [await server.person("cy", { groups: ["choir"] }), await server.person("di", { groups: ["choir"] })];
  await visitor.signInAs(owner);
  await visitor.has({ "Music/Songs/a.txt": "a", "Plans/b.txt": "b", "letter.txt": "dear friend", "private.txt": "" });
  const add = async (/** @type {string} */ name, access = "Can view") => {
    await page.getByLabel("User name").fill(name);
    await page.getByLabel("Permission").selectOption(access);
    await visitor.answer("Add");
  };
  const share = async (/** @type {string} */ name, /** @type {() => Promise<void>} */ fill) => {
    await visitor.act(name, "Share");
    await visitor.answer("With people");
    await fill();
    await page.locator("dialog .members li").waitFor();
    await visitor.answer("Close");
  };
  await share("Plans", async () => {
    await add("nobody");
    await visitor.sees("Nobody has this user name.");
    await add(friend.name, "Can change");
    await page.getByLabel(`Access of ${friend.name}`).waitFor();
    await visitor.isAccessible();
  });
  await share("letter.txt", () => add(friend.name));
  await share("Music", async () => {
    await page.getByLabel("Share with").selectOption("Group");
    await visitor.answer("Add");
  });
  await visitor.until(async () => assert.equal(await page.getByRole("img", { name: "Shared" }).count(), 3));

  await visitor.signInAs(friend);
  await visitor.click("Shared with me");
  await visitor.lists("Music", "Plans", "letter.txt");
  await visitor.sees(`From ${owner.name} · for the group choir · Can view`);
  await visitor.isAccessible();
  await visitor.click("letter.txt");
  await visitor.sees("dear friend");
  await visitor.answer("Close");
  await visitor.act("letter.txt", "Remove from my list");
  await visitor.answer("Remove from my list");
  await visitor.lists("Music", "Plans");
  await visitor.click("Music");
  await visitor.click("Songs");
  await visitor.lists("a.txt");
  assert.deepEqual(await page.locator(".path a").allInnerTexts(), ["Shared with me", "Music"]);
  assert.equal(await page.getByRole("button", { name: "Upload" }).count(), 0);
  await visitor.click("Actions for a.txt");
  await visitor.until(async () => assert.deepEqual(await page.getByRole("menuitem").allInnerTexts(), ["Download", "Copy", "Details"]));
  await visitor.click("Copy");
  await visitor.answer("My files");
  await isPlain(visitor);
  await visitor.answer("Copy here");
  await visitor.sees("Copied to My files");
  assert.deepEqual(await server.keys(friend.home), ["a.txt"]);
  await visitor.click("Shared with me");
  await visitor.click("Plans");
  await visitor.act("b.txt", "Rename");
  await page.getByLabel("New name").fill("c.txt");
  await visitor.answer("Rename");
  await visitor.lists("c.txt");

  await visitor.signInAs(owner);
  await visitor.act("Plans", "Share");
  await visitor.answer("With people");
  await visitor.answer(`Remove ${friend.name}`);
  await visitor.sees("You have not shared this with anybody.");
  assert.equal((await server.send("GET", owner.home, "Plans/c.txt", { credentials: friend.credentials })).status, 403);
}

/** The root user is the manager. @param {Visitor} visitor */
async function teams(visitor) {
  const { page, server } = visitor;
  const member = await server.person("ed");
  await server.bucket("by-policy");
  const policy = { Version: "2012-10-17", Statement: { Effect: "Allow", Action: "s3:*", Resource: ["arn:aws:s3:::by-policy", "arn:aws:s3:::by-policy/*"] } };
  await server.iam("PutUserPolicy", { UserName: member.name, PolicyName: "more", PolicyDocument: JSON.stringify(policy) });
  await visitor.click("Team folders");
  await visitor.click("New team folder");
  await page.getByLabel("Name", { exact: true }).fill("设计 Design");
  await page.getByLabel("Space in GB").fill("2");
  await visitor.answer("Create");
  await page.getByLabel("User name").fill(member.name);
  await page.getByLabel("Permission").selectOption("Can change");
  await visitor.answer("Add");
  await page.getByLabel(`Access of ${member.name}`).waitFor();
  await visitor.answer("Close");
  await visitor.act("设计 Design", "Name and space");
  await page.getByLabel("Space in GB").fill("3");
  await visitor.answer("Save");
  await visitor.sees("of 3 GB used");
  await visitor.isAccessible();

  await visitor.signInAs(member);
  await visitor.click("Team folders");
  await page.getByRole("link", { name: "by-policy" }).waitFor();
  assert.equal(await page.getByText("New team folder").count(), 0);
  await visitor.click("设计 Design");
  await visitor.sees("This folder is empty.");
  await page.locator("main input[type=file]").first().setInputFiles({ name: "logo.svg", mimeType: "image/svg+xml", buffer: Buffer.from("<svg/>") });
  await visitor.act("logo.svg", "Delete");
  await visitor.sees("Moved “logo.svg” to the trash");
  await isPlain(visitor);
  await visitor.click("Trash");
  await page.getByLabel("Trash of").selectOption("设计 Design");
  await visitor.act("logo.svg", "Restore");
  await visitor.sees("Restored");

  await visitor.signOut();
  await visitor.signIn();
  await visitor.click("Team folders");
  await visitor.act("设计 Design", "Delete");
  await visitor.answer("Delete");
  await visitor.sees("This folder is not empty.");
}

/** @param {Visitor} visitor */
async function accessCode(visitor) {
  const { page, context, server } = visitor;
  await context.grantPermissions(["clipboard-read", "clipboard-write"]);
  await visitor.has({ "scan.txt": "a" });
  await visitor.act("scan.txt", "Share");
  await visitor.answer("Generate");
  await visitor.answer("Create link");
  await page.locator("dialog .qr").waitFor();
  await visitor.isAccessible();
  await visitor.answer("Copy");
  await visitor.sees("Copied");
  const copied = await page.evaluate(() => navigator.clipboard.readText());
  const [, token, password] = copied.match(/^http\S+\/-\/s\/(\w+)\nAccess code: (\w{6})$/) ?? assert.fail(copied);
  const open = async (/** @type {string} */ password) =>
    (await fetch(`${server.url}-/api/share-links-open`, { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify({ token, password }) })).json();
  assert.deepEqual([(await open("")).needs_password, (await open(password)).key], [true, "scan.txt"]);
  await visitor.answer("Close");
  await page.getByRole("img", { name: "Shared" }).waitFor();
}

export const checks = [
  ["owners and members have their display names", displayNames, { person: true, long: true }],
  ["every link of the navigation leads somewhere, and no bucket is named", everyLink, { person: true }],
  ["errors are sentences in the language of the person", errors, { person: true }],
  ["every text has a translation", translations],
  ["the next person starts in their own files", nextPerson, { person: true }],
  ["files are shared with a person and with a group", withPeople, { person: true }],
  ["a team folder has members, a quota and a trash", teams],
  ["an access code is generated, and copied with the link", accessCode, { person: true }],
];

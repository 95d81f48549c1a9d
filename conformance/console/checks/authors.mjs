// Who has changed a file, the side panel, the picker of colleagues, and notices.
import assert from "node:assert/strict";
import { asAdministrator, signIn } from "../accounts.mjs";
import { PHONE } from "../guest.mjs";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */
/** @typedef {import("../server.mjs").Server} Server */

/** Registers a person, with calls in their name on one bucket: by default the own home. @param {Server} server @param {string} title @param {string} [place] @param {string[]} [groups] */
async function actor(server, title, place, groups) {
  const person = await server.person("user", { groups });
  const [{ credentials }, bucket] = [person, place ?? person.home];
  await server.api("PUT", "account", { display_name: title }, credentials);
  /** @param {string} name @param {object} [body] */
  const ask = (name, body, method = body ? "POST" : "GET") => server.api(method, `files/${name}`, body && { bucket, ...body }, credentials);
  return {
    ...person,
    ask,
    put: (/** @type {string} */ key, body = "") => server.call("PUT", bucket, key, { body, credentials }),
    /** @param {string} key @param {string} folder @param {string} name */
    move: (key, folder, name) => ask("move", { keys: [key], to: { bucket, folder }, name }),
    /** @param {string} key @param {string} name */
    share: (key, name, more = {}) => ask("shares", { key, name, access: "change", ...more }, "PUT"),
    /** The changes of files, oldest first. @param {string} key @returns {Promise<string[]>} */
    activity: async (key) => (await ask("details", { key })).activity
      .filter((/** @type {any} */ { key }) => !key.endsWith("/"))
      .map((/** @type {any} */ change) => [by(change), change.kind, change.from, change.key].filter(Boolean).join(" "))
      .reverse(),
    /** Makes a link, and returns the credentials of a visitor. @param {string} key @param {string} access */
    link: async (key, access) => {
      const { token } = await server.api("POST", "share-links", { bucket, key, access }, credentials);
      return { credentials: (await server.api("POST", "share-links-open", { token })).credentials, headers: { "if-none-match": access === "upload" ? "*" : '"0"' } };
    },
  };
}

/** @param {any} entry */
const by = ({ author }) => author?.display_name ?? author?.kind;

/** @param {Server} server @param {string} UserName @param {object} statement */
const deny = (server, UserName, statement) =>
  server.iam("PutUserPolicy", { UserName, PolicyName: "deny", PolicyDocument: JSON.stringify({ Version: "2012-10-17", Statement: { Effect: "Deny", ...statement } }) });

/** @param {Visitor} visitor */
async function authors({ server }) {
  const ann = await actor(server, "Ann");
  const bo = await actor(server, "Bo", ann.home);
  await ann.put("Work/draft", "1");
  await ann.share("Work/", bo.name);
  await bo.put("Work/draft", "2");
  await ann.move("Work/draft", "Work/", "plan");
  await server.call("PUT", ann.home, "Work/sent", await ann.link("Work/", "upload"));
  await server.call("PUT", ann.home, "Work/copy", { headers: { "x-amz-copy-source": `${ann.home}/Work/plan` } });
  const listed = async () => (await ann.ask("list", { folder: "Work/" })).entries.map(by);
  assert.deepEqual(await listed(), ["administrator", "Bo", "visitor"]);
  assert.deepEqual((await ann.ask("versions", { key: "Work/plan" })).versions.map(by), ["Ann"]);
  assert.deepEqual((await ann.ask("search", { bucket: undefined, text: "plan" })).entries.map(by), ["Bo"]);

  const guest = await ann.link("Work/", "read");
  const listing = { ...guest, query: { "list-type": "2", prefix: "Work/", metadata: "true", "fetch-owner": "true" } };
  for (const { headers, body } of [await server.call("GET", ann.home, "Work/plan", guest), await server.call("GET", ann.home, "", listing)]) {
    assert.doesNotMatch(JSON.stringify(headers) + body, new RegExp(`writer|${bo.name}`));
  }
  await assert.rejects(server.api("POST", "files/details", { bucket: ann.home, key: "Work/" }, guest.credentials), /403/);
  await server.bucket("without-authors");
  await server.api("POST", "files/copy", { bucket: ann.home, keys: ["Work/plan"], to: { bucket: "without-authors", folder: "" } });
  assert.deepEqual((await server.api("POST", "files/list", { bucket: "without-authors", folder: "" })).entries.map(by), [undefined]);

  const [{ user_id }] = (await ann.ask("shares", { key: "Work/" })).shares;
  await server.iam("UpdateUser", { UserName: bo.name, NewUserName: `${bo.name}-new` });
  await server.iam("CreateUser", { UserName: bo.name });
  assert.equal((await listed())[1], "Bo");
  assert.ok((await ann.share("Work/plan", bo.name, { user_id })).id.includes(user_id));
  await server.call("DELETE", "-", `api/admin/v1/users/${bo.name}-new`, { query: { force: "true" } });
  assert.equal((await listed())[1], "former");
  for (const id of [user_id, "", "a/\0", "a".repeat(9000)]) await assert.rejects(ann.share("Work/plan", bo.name, { user_id: id }), /404.*NoSuchEntity/);
}

/** @param {Visitor} visitor */
async function discreet({ server }) {
  const ann = await actor(server, "Ann");
  const [bo, cy] = [await actor(server, "Bo", ann.home), await actor(server, "Cy", ann.home)];
  await ann.put("Private/secret", "1");
  await ann.put("Private/secret", "2");
  for (const key of ["Work/left", "Work/gone", "Work/back"]) await ann.put(key, key);
  await ann.share("Work/", bo.name);
  await ann.move("Private/secret", "Work/", "plan");
  await ann.move("Work/left", "Private/", "left");
  for (const key of ["Work/gone", "Work/back"]) await bo.ask("delete", { keys: [key] });
  await ann.ask("restore", { keys: ["Work/back"] });
  const all = ["Ann saved Work/plan", "Ann saved Work/gone", "Ann saved Work/back", "Ann moved Private/secret Work/plan", "Bo deleted Work/gone", "Bo deleted Work/back", "Ann restored Work/back"];
  assert.deepEqual(await ann.activity("Work/"), all);
  assert.deepEqual(await ann.activity("Work/plan"), ["Ann saved Private/secret", all[0], all[3]]);
  assert.deepEqual(await bo.activity("Work/"), [all[0], all[2]]);
  await ann.share("Work/plan", cy.name);
  assert.deepEqual(await cy.activity("Work/plan"), [all[0]]);
  for (const key of ["", "Work/", "Work/back", "Work/none"]) await assert.rejects(cy.activity(key), /403/);
  for (const [reader, names] of /** @type {const} */ ([[ann, [bo.name, cy.name]], [cy, [cy.name]]])) {
    assert.deepEqual((await reader.ask("details", { key: "Work/plan" })).access.map((/** @type {any} */ { name }) => name), names);
  }
  await ann.ask("purge", { keys: ["Work/gone"] });
  await deny(server, ann.name, { Action: "s3:GetObject", Resource: ["Private/*", "Work/back"].map((key) => `arn:aws:s3:::${ann.home}/${key}`) });
  for (const key of ["", "Work/", "Work/plan"]) assert.deepEqual(await ann.activity(key), [all[0], "Ann moved Work/plan"]);
  await deny(server, ann.name, { Action: "s3:ListBucket", Resource: "*", Condition: { StringLike: { "s3:prefix": "Private/*" } } });
  assert.doesNotMatch(String(await ann.activity("")), /Private/);
}

/** @param {Visitor} visitor @param {Server} server */
async function subfolder(visitor, server) {
  const { page } = visitor;
  const { bucket } = await server.api("PUT", "files/teams", { name: "Office", quota: null });
  const [viewer, other, guest] = [await actor(server, "Viewer", bucket), await actor(server, "Other", bucket), await actor(server, "Auditor", bucket)];
  await server.fill(bucket, { "Bills/a": "a", "Staff/b": "b" });
  for (const [key, { name }, access] of /** @type {const} */ ([["", viewer, "read"], ["", other, "change"], ["Bills/", viewer, "change"]])) {
    await server.api("PUT", "files/shares", { bucket, key, name, access });
  }
  await visitor.go(`files/${bucket}/`);
  await visitor.act("Bills", "Share");
  await visitor.answer("With people");
  await page.getByLabel("User name").fill("audit");
  await page.getByRole("option", { name: "Auditor" }).click();
  await page.getByLabel("Permission").selectOption("Can change");
  await visitor.answer("Add");
  await page.getByLabel(`Access of ${guest.name}`).waitFor();
  await visitor.answer("Close");
  await other.move("Bills/", "", "Paid");
  await assert.rejects(other.share("Staff/", guest.name), /403/);
  for (const person of [viewer, guest]) {
    await person.put("Paid/c");
    for (const refused of [() => person.put("Staff/c"), () => person.ask("trash", {})]) await assert.rejects(refused, /403/);
  }
  await assert.rejects(guest.ask("list", { folder: "" }), /403/);
  const { teams, shared } = await guest.ask("places");
  assert.deepEqual([teams, shared[0].key, shared[0].owner, (await guest.ask("colleagues")).people], [[], "Paid/", "Office", []]);
  assert.deepEqual((await viewer.ask("colleagues")).people.map((/** @type {any} */ { name }) => name), [other.name]);
  await deny(server, viewer.name, { Action: "holdall:ListColleagues", Resource: "*" });
  assert.deepEqual((await viewer.ask("details", { key: "" })).access.map((/** @type {any} */ { name }) => name), [viewer.name]);
  await visitor.go("teams");
  await visitor.act("Office", "Members");
  await visitor.sees("Only in “Paid”");
  await visitor.picture("subfolder");
  await visitor.answer(`Remove ${guest.name}`);
  await visitor.until(() => assert.rejects(guest.put("Paid/d"), /403/));
}

/** @param {Visitor} visitor @param {Server} server */
async function picker(visitor, server) {
  const { page } = visitor;
  for (const GroupName of ["studio", "crowd"]) await server.iam("CreateGroup", { GroupName });
  const ann = await actor(server, "Ann", undefined, ["studio", "crowd"]);
  const [zoe, stranger] = [await actor(server, "Zoë <b>Li", undefined, ["studio"]), await actor(server, "Zoe Stranger", undefined, ["crowd"])];
  const known = async () => (await ann.ask("colleagues")).people.map((/** @type {any} */ { name }) => name).sort();
  assert.deepEqual(await known(), [zoe.name, stranger.name].sort());
  for (let number = 2; number <= 500; number++) {
    for (const action of ["CreateUser", "AddUserToGroup"]) await server.iam(action, { UserName: `zz-crowd${number}`, GroupName: "crowd" });
  }
  await ann.put("plan.txt");
  await ann.share("plan.txt", stranger.name);
  assert.deepEqual(await known(), [zoe.name]);
  await visitor.signInAs(ann);
  await visitor.act("plan.txt", "Share");
  await visitor.answer("With people");
  await page.getByLabel("User name").fill("zoe");
  await visitor.until(async () => assert.match(await page.getByRole("listbox").innerText(), /^\W*Zoë <b>Li\W+user\d+\W*$/));
  await visitor.isAccessible();
  await page.keyboard.press("Enter");
  await visitor.answer("Add");
  await page.getByLabel(`Access of ${zoe.name}`).waitFor();
  await deny(server, ann.name, { Action: "holdall:ListColleagues", Resource: "*" });
  await assert.rejects(known, /403/);
}

/** @param {Visitor} visitor */
async function notices(visitor) {
  const { server } = visitor;
  await server.iam("CreateGroup", { GroupName: "neighbours" });
  const [ann, bo, pest] = await Promise.all(["Ann", "Bo", "Pest"].map((title) => actor(server, title, undefined, ["neighbours"])));
  const unread = async (reader = ann) => (await reader.ask("notices")).notices.map((/** @type {any} */ { kind, key, count }) => `${kind} ${key} ${count}`);
  await ann.ask("blocked", { name: pest.name }, "PUT");
  for (const [sender, key] of /** @type {const} */ ([[pest, "prize"], [bo, "a"], [bo, "b"]])) {
    await sender.put(key);
    await sender.share(key, "neighbours", { is_group: true });
  }
  await ann.put("In/");
  const guest = await ann.link("In/", "upload");
  for (const key of ["In/1", "In/2"]) await server.call("PUT", ann.home, key, guest);
  assert.deepEqual([await unread(), await unread(bo)], [["upload In/ 1", "share b 2"], ["share prize 1"]]);
  await visitor.signInAs(ann);
  await visitor.click("Notices: 2 new");
  await visitor.sees("has shared “b” and 1 more with you");
  await visitor.isAccessible();
  await visitor.click("Mark all as read");
  await visitor.sees("There is nothing new.");
  await bo.share("a", "neighbours", { is_group: true, access: "read" });
  await bo.ask("shares", { key: "a", ...(await bo.share("a", ann.name)) }, "DELETE");
  const { body } = await server.call("POST", ann.home, "In/3", { credentials: guest.credentials, query: { uploads: "" } });
  const uploadId = String(body).match(/<UploadId>(.*?)</)?.[1] ?? "";
  const { headers } = await server.call("PUT", ann.home, "In/3", { credentials: guest.credentials, query: { uploadId, partNumber: "1" }, body: "x" });
  assert.deepEqual(await unread(), []);
  const parts = `<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>${headers.etag}</ETag></Part></CompleteMultipartUpload>`;
  await server.call("POST", ann.home, "In/3", { ...guest, query: { uploadId }, body: parts });
  assert.deepEqual(await unread(), ["upload In/ 1"]);
}

/** @param {Visitor} visitor */
async function panel(visitor) {
  const { server } = visitor;
  await server.iam("CreateGroup", { GroupName: "office" });
  const ann = await actor(server, "Ann Weber", undefined, ["office"]);
  const mei = await actor(server, "李梅", ann.home, ["office"]);
  for (const name of ["Budget.xlsx", "Draft.docx", "Old.pptx"]) await ann.put(`Work/${name}`, name);
  await ann.share("Work/", mei.name);
  await mei.put("Work/Draft.docx", "second");
  await mei.move("Work/Draft.docx", "Work/", "Contract.docx");
  await mei.ask("delete", { keys: ["Work/Old.pptx"] });
  await server.call("PUT", ann.home, "Work/Invoice.pdf", await ann.link("Work/", "upload"));
  await server.fill(mei.home, { "合同/": "" });
  await mei.share("合同/", ann.name, { bucket: mei.home });
  const readers = /** @type {const} */ ([
    ["en-GB", "About this folder", "Access", "Activity", "Renamed “Draft.docx” to “Contract.docx”", "Share"],
    ["zh-CN", "关于此文件夹", "访问权限", "动态", "将“Draft.docx”重命名为“Contract.docx”", "分享"],
  ]);
  for (const [locale, about, access, activity, renamed, share] of readers) {
    for (const isPhone of [false, true]) {
      const guest = await signIn(visitor, server, ann, { locale, ...(isPhone && PHONE) });
      const shows = async (/** @type {string} */ name, /** @type {string} */ selector, /** @type {string} */ hasText) => {
        await guest.page.locator(selector, { hasText }).first().waitFor();
        for (const colorScheme of /** @type {const} */ (["dark", "light"])) {
          await guest.page.emulateMedia({ colorScheme });
          await guest.picture(`${isPhone ? "phone" : "desktop"}-${name}-${locale}-${colorScheme}`);
        }
        if (!isPhone && locale === "en-GB") await guest.isAccessible();
      };
      await guest.go("notices");
      await shows("notices", ".feed", "合同");
      await guest.go(`files/${ann.home}/Work/`);
      await shows("authors", isPhone ? ".name-cell small" : "td.author", "李梅");
      await guest.click(about);
      await shows("properties", "dd", "17");
      await guest.answer(activity);
      await shows("activity", ".feed", renamed);
      await guest.answer(access);
      await shows("access", ".feed", "李梅");
      await guest.answer(share);
      await guest.page.locator("dialog:not(.drawer) .ways button").last().click();
      await guest.page.fill("input[role=combobox]", "梅");
      await shows("picker", ".suggestions", "李梅");
      await guest.leave();
    }
  }
}

/** @param {Visitor} visitor */
async function versions(visitor) {
  const { server, page } = visitor;
  const ann = await actor(server, "Ann");
  const shows = async (/** @type {string} */ key, /** @type {string[]} */ names) => {
    await ann.put(key, "1");
    await visitor.has({ [key]: "2" });
    await page.waitForLoadState("networkidle");
    await visitor.act(key, "Older versions");
    await visitor.until(async () => assert.deepEqual(await page.locator("dialog .byline").allInnerTexts(), names));
    await visitor.picture(`versions-${key}`);
  };
  await visitor.signInAs(ann);
  await shows("trash", ["Ann"]);
  await server.call("PUT", ann.home, "", { query: { versioning: "" }, body: "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>" });
  await shows("versioned", ["Administrator", "Ann"]);
  await ann.ask("delete", { keys: ["versioned"] });
  assert.deepEqual((await ann.activity("")).slice(2), ["Ann saved versioned", "administrator saved versioned", "Ann deleted versioned"]);
}

/** @param {Visitor} visitor */
async function renewal(visitor) {
  const { server, page } = visitor;
  const ann = await actor(server, "Ann");
  for (const key of ["first", "second", "stolen"]) await ann.put(key).then(() => ann.link(key, "read"));
  await server.iam("UpdateLoginProfile", { UserName: ann.name, Password: "Second-pass2" });
  await visitor.signInAs({ ...ann, password: "Second-pass2" });
  for (const name of ["My links", "Renew links"]) await visitor.click(name);
  await page.getByLabel("stolen").uncheck();
  await visitor.picture("renewal");
  await visitor.answer("Renew");
  await visitor.until(async () => assert.deepEqual(await page.locator("tr", { hasText: "No longer valid" }).getByRole("link").allInnerTexts(), ["stolen"]));
}

/** @param {Visitor} visitor */
async function suspension(visitor) {
  const { server, page } = visitor;
  const ann = await actor(server, "Ann");
  const bo = await actor(server, "Bo", ann.home);
  await ann.put("Work/plan");
  const share = await ann.share("Work/", bo.name, { may_publish: true });
  await bo.link("Work/plan", "read");
  await ann.share("Work/", bo.name, { may_publish: false });
  await visitor.signInAs(bo);
  await visitor.click("My links");
  await page.locator("tr", { hasText: "plan" }).getByText("Suspended").waitFor();
  await visitor.picture("suspended-link");
  await ann.ask("shares", { key: "Work/", ...share }, "DELETE");
  await ann.share("Work/", bo.name, { may_publish: true });
  await page.reload();
  await page.locator("tr", { hasText: "plan" }).getByText("No longer valid").waitFor();
}

/** @param {Visitor} visitor */
async function temporary({ server }) {
  const ann = await actor(server, "Ann");
  const bo = await actor(server, "Bo", ann.home);
  for (const key of ["Work/", "Work/draft", "Work/db.bak", "Work/own.tmp"]) await ann.put(key, key.endsWith("/") ? "" : key);
  await ann.share("Work/", bo.name);
  await ann.move("Work/own.tmp", "Work/", "own");
  await bo.move("Work/draft", "Work/", "x.tmp");
  await bo.move("Work/x.tmp", "Work/", "contract");
  await bo.put("Work/db.bak");
  await server.call("DELETE", ann.home, "Work/db.bak", { credentials: bo.credentials });
  const changes = (await ann.activity("Work/")).filter((change) => !change.includes("saved"));
  assert.deepEqual(changes, ["Bo moved Work/x.tmp Work/contract", "Bo deleted Work/db.bak"]);
  assert.deepEqual((await bo.ask("colleagues")).people, [], "a share makes no colleague");
}

export const checks = [
  ["a temporary name hides only the steps of a person's own save", temporary],
  ["files name their authors by id, and not to visitors", authors],
  ["activity shows nothing that its reader may not read", discreet],
  ["versions name their authors, also with versioning", versions],
  ["the side panel and notices, in both languages and on a phone", panel, { long: true }],
  ["the picker suggests colleagues, and nobody of a crowd", asAdministrator(picker), { long: true }],
  ["notices are coalesced, and blocked senders cause none", notices],
  ["a subfolder of a team folder has members of its own", asAdministrator(subfolder)],
  ["links that a new password has ended are renewed together", renewal],
  ["the link of a recipient is suspended without the permission to publish, and revoked with the share", suspension],
];

// The lists of users and buckets with more entries than one page of the server has.
import assert from "node:assert/strict";
import { asAdministrator, fillIn, PASSWORD, register, signIn } from "../accounts.mjs";
import { guestAt, submit } from "../guest.mjs";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */
/** @typedef {import("../server.mjs").Server} Server */

/** @param {Visitor} administrator @param {Server} server */
async function search(administrator, server) {
  const { page } = administrator;
  const names = Array.from({ length: 1005 }, (_, index) => `user${1000 + index}`).values();
  await Promise.all(Array.from({ length: 16 }, async () => {
    for (const name of names) await Promise.all([server.iam("CreateUser", { UserName: name }), server.call("PUT", `of-${name}`)]);
  }));
  for (const [address, label, step, last, none] of /** @type {const} */ ([
    ["people", "Find a user", 50, "user2004", "No user has such a name."],
    ["buckets", "Find a bucket", 200, "of-user2004", "There are no such buckets."],
  ])) {
    await administrator.go(address);
    const [field, links] = [page.getByLabel(label), page.locator("#main tbody a")];
    await field.waitFor();
    await administrator.until(async () => assert.equal(await links.count(), step));
    await administrator.click("Show more");
    await administrator.until(async () => assert.equal(await links.count(), 2 * step));
    await field.pressSequentially("SER2004", { delay: 120 });
    await administrator.until(async () => assert.deepEqual(await links.allTextContents(), [last]));
    assert.equal(await field.inputValue(), "SER2004");
    await field.fill("nobody");
    await administrator.sees(none);
  }
}

/** @param {Visitor} administrator @param {Server} server */
async function crowd(administrator, server) {
  const { page } = administrator;
  const names = Array.from({ length: 10_010 }, (_, index) => `of-${10_000 + index}`).values();
  await Promise.all(Array.from({ length: 16 }, async () => {
    for (const name of names) await server.call("PUT", name);
  }));
  await administrator.go("files");
  await administrator.sees("There are more buckets than this list shows");
  await page.getByLabel("Find a bucket").fill("of-20009");
  await administrator.until(async () => assert.deepEqual(await page.locator("#main tbody a").allTextContents(), ["of-20009"]));
  await administrator.picture("many-buckets");
  await administrator.go("buckets");
  await administrator.sees("Quota");
  let pages = 0;
  page.on("request", request => void (pages += Number(request.url().includes("admin/v1/buckets"))));
  await page.getByLabel("Find a bucket").fill("of-20009");
  await administrator.until(async () => assert.deepEqual(await page.locator("#main tbody a").allTextContents(), ["of-20009"]));
  await administrator.sees("Type the beginning of the name");
  assert.ok(pages <= 6, `the search has read ${pages} pages`);
  await administrator.go("overview");
  await administrator.sees("10,01");
  await administrator.click("Count again");
  await administrator.sees("From the daily count of");
  await administrator.picture("daily-totals");
}

/** @param {Visitor} administrator @param {Server} server */
async function many(administrator, server) {
  const { page } = administrator;
  const [ada, bo] = [await server.person("ada"), await server.person("bo")];
  await server.fill(ada.home, { file: "x".repeat(5000) });
  for (const name of ["gone", "robot"]) await server.iam("CreateUser", { UserName: name });
  const reads = (/** @type {string} */ name, /** @type {RegExp} */ pattern) =>
    administrator.until(async () => assert.match(await page.locator("tbody tr", { has: page.getByRole("link", { name, exact: true }) }).innerText(), pattern));
  /** @param {string} action @param {string} [quota] */
  const apply = async (action, quota) => {
    await administrator.click(action);
    if (quota) await page.fill("dialog input[name=quota]", quota);
    await page.getByRole("dialog").getByRole("button", { name: action }).click();
    await page.locator("dialog").waitFor({ state: "detached" });
  };
  const failures = () => page.locator(".problem li b").allTextContents();
  const selectAll = () => page.getByLabel("Select all users that are shown").check();
  await administrator.go("people");
  await reads(ada.name, /Active\s+5\u00a0kB/);
  await reads("robot", /No home folder/);
  await selectAll();
  await server.iam("DeleteUser", { UserName: "gone" });
  await apply("Set quota", "2");
  assert.deepEqual(await failures(), ["gone", "robot"]);
  await reads(ada.name, /5\u00a0kB of 2\u00a0GB/);
  await reads("robot", /No home folder/);
  await administrator.isAccessible();
  await selectAll();
  await apply("Disable");
  assert.match((await failures()).join(), /^chief[^,]*,gone$/);
  for (const name of [ada.name, bo.name, "robot"]) await reads(name, /Disabled/);
  await administrator.click("Clear the selection");
  await page.getByLabel(`Select ${ada.name}`).check();
  await apply("Enable");
  await reads(ada.name, /Active/);
  await reads(bo.name, /Disabled/);
  assert.deepEqual(await failures(), []);

  await administrator.click(bo.name);
  await administrator.sees("The user is disabled");
  await administrator.isAccessible();
  await administrator.click("Remove password");
  await administrator.sees("can no longer sign in with a password");
  await administrator.click("Cancel");
  await administrator.go("people/gone");
  await administrator.sees("No user has such a name.");
  await administrator.go("account");
  await administrator.sees("A key is only needed");
  await administrator.isAccessible();
}

/** @param {Visitor} administrator @param {Server} server */
async function approval(administrator, server) {
  const { page } = administrator;
  const guest = await register(administrator, server, { name: "wei", displayName: "张伟" });
  await guest.sees("Your account waits for approval");
  await guest.isAccessible();
  for (const name of ["spam", "late"]) await server.api("POST", "register", { name, password: PASSWORD });
  await guest.click("Sign in");
  await submit(guest, { id: "wei", secret: PASSWORD });
  await guest.sees("still waits for the approval");

  const lists = (/** @type {string[]} */ ...names) => administrator.until(async () => assert.deepEqual(await page.locator("tbody a").allTextContents(), names));
  /** @param {string} name @param {string} action */
  const decide = async (name, action) => {
    await page.getByLabel(`Select ${name}`).check();
    await administrator.click(action);
    await administrator.answer(action);
  };
  await administrator.go("people");
  await page.getByLabel("Find a user").fill("伟");
  await lists("wei");
  await page.getByLabel("Find a user").fill("");
  await page.getByLabel("State").selectOption("awaiting");
  await lists("late", "spam", "wei");
  await administrator.isAccessible();
  await administrator.picture("users");
  await decide("wei", "Approve");
  await lists("late", "spam");
  await decide("spam", "Refuse");
  await lists("late");
  await assert.rejects(server.iam("GetUser", { UserName: "spam" }), /NoSuchEntity/);
  // Another administrator is quicker.
  await server.api("POST", "users/approve", { user: "late" });
  await decide("late", "Refuse");
  await administrator.sees("This user does not wait for approval.");
  await server.iam("GetUser", { UserName: "late" });
  await submit(guest, { id: "wei", secret: PASSWORD });
  await guest.page.waitForURL(/#\/files\/home-wei-/);
  assert.equal(await guest.page.innerText(".account"), "张伟");
}

/** A server with very many users answers a rare text with parts that are empty. @param {Visitor} administrator @param {Server} server */
async function emptyParts(administrator, server) {
  const { page } = administrator;
  const { name } = await server.person("zoe");
  const { users } = await server.api("POST", "users/search", { text: name });
  await page.route("**/users/search", (route) => {
    const part = Number(route.request().postDataJSON().after ?? 0);
    return route.fulfill({ json: part < 20 ? { users: [], next: String(part + 1) } : { users, next: null } });
  });
  await administrator.go("people");
  await administrator.until(async () => assert.deepEqual(await page.locator("tbody a").allTextContents(), [name]));
}

/** @param {Visitor} administrator @param {Server} server */
async function resetLink(administrator, server) {
  const person = await server.person("ada");
  const guest = await guestAt(administrator, server.url);
  await guest.click("Forgot your password?");
  await guest.sees("Ask an administrator for a link");
  await administrator.go(`people/${person.name}`);
  await administrator.click("Link for a new password");
  await administrator.answer("Create link");
  const link = await administrator.page.inputValue(".copyable input");
  await guest.page.goto(link);
  await guest.sees(`For the account ${person.name}`);
  await guest.page.waitForURL(/#\/reset$/);
  await guest.page.reload();
  await submit(guest, { password: "short", again: "short" });
  await guest.sees("The password is too short.");
  await submit(guest, { password: "Second-pass2", again: "Second-pass2" });
  await guest.sees("Your password is changed");
  await guest.click("Sign in");
  await submit(guest, { id: person.name, secret: person.password });
  await guest.sees("The name or the password is wrong.");
  await signIn(administrator, server, { ...person, password: "Second-pass2" });
  await (await guestAt(administrator, link)).sees("This link was used");
  assert.ok((await server.send("GET", person.home, "", person)).status >= 400, "an earlier session outlives the reset");
}

/** @param {Visitor} administrator @param {Server} server */
async function figures(administrator, server) {
  const { page } = administrator;
  const figure = (/** @type {string} */ name) => page.locator(".facts div", { has: page.getByText(name, { exact: true }) }).locator("dd").innerText();
  const totals = (/** @type {string[]} */ ...expected) =>
    administrator.until(async () => assert.deepEqual(await Promise.all(["Users", "Buckets", "Objects", "Size"].map(figure)), expected));
  await server.bucket("counted", { a: "x".repeat(2000), b: "x".repeat(3000) });
  await administrator.go("overview");
  await totals("1", "2", "2", "5 kB");
  await server.fill((await server.person("ada")).home, { c: "x".repeat(1000) });
  await administrator.click("Count again");
  await totals("2", "3", "3", "6 kB");
  await administrator.until(async () => {
    await server.fill("counted", { large: Buffer.alloc(1e6) });
    assert.match(await figure("Received"), /MB/);
    assert.ok(parseFloat(await figure("Requests")) > 1);
  }, 20);
  await administrator.picture("overview");
}

/** @param {Visitor} administrator @param {Server} server */
async function anonymous(administrator, server) {
  const { page } = administrator;
  await server.bucket("open", { "pub/a": "", "pub/no": "", "pub-private": "" });
  const other = { Sid: "Other", Effect: "Deny", Principal: "*", Action: "s3:GetObject", Resource: "arn:aws:s3:::open/pub/no" };
  const policy = async () => JSON.parse(String((await server.call("GET", "open", "", { query: { policy: "" } })).body));
  const answers = (/** @type {number[]} */ ...expected) => administrator.until(async () => {
    const paths = ["/pub/a", "/pub/no", "/pub-private", "?prefix=pub/", "?prefix="];
    assert.deepEqual(await Promise.all(paths.map(async (path) => (await fetch(`http://127.0.0.1:${server.ports[0]}/open${path}`)).status)), expected);
  });
  const [form, block] = ["Anonymous access", "Public access"].map((name) => page.getByRole("region", { name, exact: true }));
  /** @param {string} access */
  const save = async (access, folder = "pub") => {
    await page.waitForLoadState("networkidle");
    await form.getByLabel("Everybody may").selectOption(access);
    await form.getByLabel("Only in this folder").fill(folder);
    await form.getByRole("button", { name: "Save" }).click();
  };
  /** @param {boolean} isBlocked */
  const setBlock = async (isBlocked) => {
    // Only a form that was changed has a button.
    for (const state of [!isBlocked, isBlocked]) await block.getByLabel("Block public access").setChecked(state);
    await block.getByRole("button", { name: "Save" }).click();
    await form.getByText("prevents this").waitFor({ state: isBlocked ? "visible" : "detached" });
  };
  await administrator.go("buckets/open");
  await setBlock(true);
  await save("read");
  await administrator.sees("Nothing was saved");
  await setBlock(false);
  // It is added while the form is open.
  await server.call("PUT", "open", "", { query: { policy: "" }, body: JSON.stringify({ Version: "2012-10-17", Statement: other }) });
  await save("read", "p*");
  await administrator.sees("cannot have the signs");
  await answers(403, 403, 403, 403, 403);
  await save("read");
  await answers(200, 403, 403, 403, 403);
  await administrator.sees("Other statements in the policy: 1.");
  await save("list");
  await answers(200, 403, 403, 200, 403);
  await page.reload();
  assert.deepEqual([await form.locator("select").inputValue(), await form.locator("input").inputValue()], ["list", "pub/"]);
  await save("none");
  await answers(403, 403, 403, 403, 403);
  assert.deepEqual((await policy()).Statement, [other]);
}

/** @param {Visitor} visitor @param {Server} server */
async function invitedQuota(visitor, server) {
  await visitor.go("invitations");
  await visitor.click("Invite");
  await fillIn(visitor, { name: "invited" });
  await visitor.page.waitForSelector(".copyable input");
  const invitations = await server.api("GET", "invitations");
  assert.deepEqual(invitations.map((/** @type {any} */ { name, quota }) => [name, quota]), [["invited", 3 * 2 ** 30]]);
}

/** A running console has no room for a thousand users of a check. */
export const checks = process.env.HOLDALL_CONSOLE ? [] : [
  ["users and buckets are found beyond the first page of the server", asAdministrator(search)],
  ["many users are changed at once, and each failure is named", asAdministrator(many)],
  ["with ten thousand buckets, the list and the totals say what they leave out", asAdministrator(crowd), { long: true }],
  ["the search for users goes on after empty parts", asAdministrator(emptyParts), { long: true }],
  ["people who register wait until they are approved", asAdministrator(approval, { HOLDALL_REGISTRATION: "true", HOLDALL_REGISTRATION_APPROVAL: "true" }), { long: true }],
  ["without mail, an administrator's link sets a password once", asAdministrator(resetLink)],
  ["the overview has true totals and rates", asAdministrator(figures), { long: true }],
  ["an invitation offers the quota that the operator has set for homes", asAdministrator(invitedQuota, { HOLDALL_HOME_QUOTA: "3GiB" }), { long: true }],
  ["anonymous access opens one folder, and keeps other statements", asAdministrator(anonymous), { long: true }],
];

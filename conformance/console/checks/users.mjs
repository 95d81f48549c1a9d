// The lists of users and buckets with more entries than one page of the server has.
import assert from "node:assert/strict";
import { guestAt, submit } from "../guest.mjs";
import { Server } from "../server.mjs";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */

/**
 * Runs a check on a server of its own, as a registered person with the rights of an administrator.
 * @param {(administrator: Visitor, server: Server) => Promise<void>} check
 */
const asAdministrator = (check) => async (/** @type {Visitor} */ visitor) => {
  const server = await Server.start();
  try {
    const { name, password } = await server.person("chief");
    const document = JSON.stringify({ Version: "2012-10-17", Statement: [{ Effect: "Allow", Action: ["iam:*", "s3:*", "holdall:*"], Resource: "*" }] });
    await server.iam("PutUserPolicy", { UserName: name, PolicyName: "all", PolicyDocument: document });
    const administrator = await guestAt(visitor, server.url);
    await submit(administrator, { id: name, secret: password });
    await administrator.page.waitForSelector("#main h1");
    await check(administrator, server);
  } finally {
    await server.stop();
  }
};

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
  await reads(ada.name, /Active\s+5 kB/);
  await reads("robot", /No home folder/);
  await selectAll();
  await server.iam("DeleteUser", { UserName: "gone" });
  await apply("Set quota", "2");
  assert.deepEqual(await failures(), ["gone", "robot"]);
  await reads(ada.name, /5 kB of 2 GB/);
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

/** A running console has no room for a thousand users of a check. */
export const checks = process.env.HOLDALL_CONSOLE ? [] : [
  ["users and buckets are found beyond the first page of the server", asAdministrator(search)],
  ["many users are changed at once, and each failure is named", asAdministrator(many)],
];

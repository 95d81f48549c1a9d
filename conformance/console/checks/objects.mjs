// What people who know S3 do with the objects of ordinary buckets.
import assert from "node:assert/strict";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */

/** A time as a field takes it. @param {number} time */
const local = (time) => new Date(time - 60_000 * new Date(time).getTimezoneOffset()).toISOString().slice(0, 19).replace(/:00$/, "");

/** @param {Visitor} visitor */
async function tagsAndLocks(visitor) {
  const { page, server, person } = visitor;
  await server.call("PUT", "locked", "", { headers: { "x-amz-bucket-object-lock-enabled": "true" } });
  await server.call("PUT", "locked", "a.txt", { body: "a", headers: { "x-amz-tagging": "old=1" } });
  const policy = { Version: "2012-10-17", Statement: [{ Effect: "Allow", Action: "s3:*", Resource: ["arn:aws:s3:::locked", "arn:aws:s3:::locked/*"] }] };
  await server.iam("PutUserPolicy", { UserName: person.name, PolicyName: "locked", PolicyDocument: JSON.stringify(policy) });
  const has = (/** @type {string} */ name, /** @type {RegExp} */ pattern) =>
    visitor.until(async () => assert.match(String((await server.send("GET", "locked", "a.txt", { query: { [name]: "" } })).body), pattern));
  await visitor.has({ "own.txt": "" });
  await visitor.act("own.txt", "Details");
  await visitor.sees("My files/own.txt");
  assert.equal(await page.evaluate(() => performance.getEntriesByType("resource").filter(({ name }) => name.endsWith("object.js")).length), 0);
  await visitor.answer("Close");

  await visitor.go("files/locked/");
  await visitor.act("a.txt", "Details");
  await visitor.answer("Add a tag");
  await page.getByLabel("Key of tag 2").fill("项目");
  await page.getByLabel("Value of tag 2").fill("a b");
  await visitor.answer("Remove tag 1");
  await visitor.answer("Save the tags");
  await has("tagging", /<TagSet><Tag><Key>项目<\/Key><Value>a b<\/Value><\/Tag><\/TagSet>/);
  await visitor.answer("Set the hold");
  await has("legal-hold", />ON</);
  await visitor.answer("Remove the hold");
  await has("legal-hold", />OFF</);

  const until = Math.ceil(Date.now() / 1000) * 1000 + 3_600_000;
  const retain = async (/** @type {string} */ mode) => {
    await page.getByLabel("Mode", { exact: true }).selectOption(mode);
    if (mode) await page.getByLabel("Keep until").fill(local(until));
    await visitor.answer("Save the retention");
  };
  await retain("GOVERNANCE");
  await has("retention", new RegExp(`GOVERNANCE.*${new Date(until).toISOString().slice(0, 19)}`));
  await visitor.sees("This version is kept until");
  await visitor.isAccessible();
  await retain("");
  await page.locator("dialog .problem").waitFor();
  await visitor.click("Bypass the present retention");
  await visitor.answer("Save the retention");
  await visitor.sees("This version has no retention.");
  await retain("COMPLIANCE");
  await visitor.sees("not even the root user");
  await has("retention", /NoSuchObjectLockConfiguration/);
  await visitor.answer("Lock");
  await has("retention", /COMPLIANCE/);
}

/** Only administrators restore, so this is the root user. @param {Visitor} visitor */
async function rewind(visitor) {
  const { page, server } = visitor;
  await server.bucket("rewind", { "in/changed.txt": "first", "in/deleted.txt": "d", "in/early.txt": "e", "outside.txt": "first" }, { isVersioned: true });
  await server.call("DELETE", "rewind", "in/early.txt");
  const time = Math.ceil(Date.now() / 1000) * 1000 + 1000;
  await page.waitForTimeout(time + 1100 - Date.now());
  await server.fill("rewind", { "in/changed.txt": "second", "in/new.txt": "n", "outside.txt": "second" });
  await server.call("DELETE", "rewind", "in/deleted.txt");
  await visitor.go("files/rewind/");
  await visitor.lists("in", "outside.txt");
  await visitor.click("View");
  await visitor.click("Go back in time");
  await page.getByLabel("Time", { exact: true }).fill(local(time));
  await visitor.answer("in");
  await visitor.until(async () => assert.deepEqual((await page.locator(".earlier li").allInnerTexts()).map((text) => text.split("\n")[0]), ["changed.txt", "deleted.txt"]));
  await visitor.isAccessible();
  const [file] = await Promise.all([page.waitForEvent("download"), visitor.answer("Download changed.txt")]);
  assert.equal(String(Buffer.concat(await (await file.createReadStream()).toArray())), "first");
  await visitor.answer("Restore this folder to that time");
  await visitor.sees("Files that come back: 2. Newer files that go: 1.");
  await visitor.answer("Restore");
  await visitor.until(() => page.getByText("Restored", { exact: true }).waitFor(), 30);
  assert.deepEqual(await server.keys("rewind"), ["in/changed.txt", "in/deleted.txt", "outside.txt"]);
  assert.deepEqual([await server.text("rewind", "in/changed.txt"), await server.text("rewind", "outside.txt")], ["first", "second"]);
}

export const checks = [
  ["tags, legal hold and retention are set in the details, but not in My files", tagsAndLocks, { person: true, long: true }],
  ["a folder is browsed and restored as of an earlier time", rewind, { long: true }],
];

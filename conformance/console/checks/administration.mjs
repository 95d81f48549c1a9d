// Pages for administrators: settings of buckets, disks, jobs, targets and accounts.
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { Server } from "../server.mjs";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */

const PAGES = ["overview", "buckets", "buckets/all-pages", "buckets/all-pages/policy", "trash", "trash/all-pages", "volumes", "jobs", "events", "replication", "accounts",
  "backups", "site", "mail", "configuration", "log", "audit"];

/** @param {Visitor} visitor */
async function allPages(visitor) {
  await visitor.server.bucket("all-pages", { file: "text" });
  for (const address of PAGES) {
    await visitor.go(address);
    await visitor.page.waitForLoadState("networkidle");
    await visitor.until(async () => {
      assert.equal(await visitor.page.locator("#main h1").count(), 1);
      assert.equal(await visitor.page.locator("#main .loading").count(), 0);
    });
    assert.equal(await visitor.page.locator(".problem").count(), 0, `${address}: ${await visitor.page.innerText("#main")}`);
    await visitor.isAccessible();
  }
}

/** Waits for the message after a change, and for its end. @param {Visitor} visitor */
async function isSaved({ page }) {
  const message = page.locator(".messages").getByText("Saved");
  await message.first().waitFor();
  await message.first().waitFor({ state: "hidden" });
}

/** Reads a document of a bucket. @param {Visitor["server"]} server @param {string} bucket @param {string} name */
const read = async (server, bucket, name) => String((await server.send("GET", bucket, "", { query: { [name]: "" } })).body);

/** @param {Visitor} visitor */
async function bucketSettings(visitor) {
  const { page, server } = visitor;
  await server.bucket("settings", { file: "12345" });
  const own = "<Rule><ID>own</ID><Filter><Prefix>logs/</Prefix></Filter><Status>Enabled</Status><Expiration><Days>5</Days></Expiration></Rule>";
  await server.call("PUT", "settings", "", { query: { lifecycle: "" }, body: `<LifecycleConfiguration>${own}</LifecycleConfiguration>` });
  await visitor.go("buckets/settings");
  /** Fills the fields of one part of the page, and saves. @param {string} part @param {(region: import("playwright-core").Locator) => Promise<any>} fill */
  const save = async (part, fill) => {
    const region = page.getByRole("region", { name: part, exact: true });
    await fill(region);
    await region.getByRole("button", { name: "Save" }).click();
    await isSaved(visitor);
  };
  await save("Quota", (region) => region.getByLabel("Largest total size").fill("1.5 GiB"));
  await save("Compression", (region) => region.getByLabel("Store new files").selectOption("zstd"));
  await save("Versions", (region) => region.getByLabel("When a file is replaced").selectOption("Enabled"));
  await save("Delete automatically", async (region) => {
    await region.getByLabel("Delete files after").fill("30");
    await region.getByLabel("Delete old versions").fill("7");
  });
  await save("Public access", (region) => region.getByLabel("Block public access").uncheck());
  await save("Tags", (region) => region.getByLabel("One tag on each line").fill("team = blue/green\nwhy=a=b"));
  await page.reload();
  assert.equal(await page.getByLabel("Largest total size").inputValue(), "1.5 GiB");
  assert.equal(await page.getByLabel("Store new files").inputValue(), "zstd");
  assert.equal(await page.getByLabel("Delete files after").inputValue(), "30");
  assert.equal(await page.getByLabel("One tag on each line").inputValue(), "team = blue/green\nwhy = a=b");
  const rules = await read(server, "settings", "lifecycle");
  assert.match(rules, /<ID>own<\/ID>/);
  assert.match(rules, /<NoncurrentDays>7<\/NoncurrentDays>/);
  assert.match(await read(server, "settings", "versioning"), /Enabled/);
  assert.match(await read(server, "settings", "publicAccessBlock"), /<BlockPublicPolicy>false/);
  await save("Delete automatically", async (region) => {
    await region.getByLabel("Delete files after").fill("");
    await region.getByLabel("Delete old versions").fill("");
  });
  assert.doesNotMatch(await read(server, "settings", "lifecycle"), /console/);
}

/** @param {Visitor} visitor */
async function editorKeepsText(visitor) {
  const { page, server } = visitor;
  await server.bucket("documents");
  await visitor.go("buckets/documents/policy");
  const text = page.getByLabel("Policy");
  const policy = (await text.inputValue()).replace("arn:aws:iam::000000000000:user/ann", "*").replace('{ "AWS": "*" }', '"*"');
  await text.fill(policy.replace("s3:GetObject", "s3:Nonsense"));
  await visitor.click("Save");
  await page.getByRole("alert").waitFor();
  await visitor.go("jobs");
  await visitor.sees("scrub");
  await visitor.go("buckets/documents/policy");
  await visitor.sees("Not saved yet");
  assert.match(await text.inputValue(), /s3:Nonsense/);
  await server.call("DELETE", "documents", "", { query: { publicAccessBlock: "" } });
  await text.fill(policy);
  await visitor.click("Save");
  await isSaved(visitor);
  assert.equal(await page.getByText("Not saved yet").count(), 0);
  assert.match(await read(server, "documents", "policy"), /s3:GetObject/);
  await visitor.click("Remove");
  await page.getByRole("dialog").getByRole("button", { name: "Remove" }).click();
  await visitor.sees("The bucket has no such document");
}

/** @param {Visitor} visitor */
async function deletesFullBucket(visitor) {
  const { page, server } = visitor;
  await server.bucket("full", { "a b+c%": "1", "folder/<&>": "2", "new\nline": "3" }, { isVersioned: true });
  await server.call("DELETE", "full", "a b+c%");
  await visitor.go("buckets/full");
  await visitor.click("Delete bucket");
  const dialog = page.getByRole("dialog");
  assert.ok(await dialog.getByRole("button", { name: "Delete bucket" }).isDisabled());
  await dialog.getByLabel("Type full to confirm").fill("full");
  await dialog.getByRole("button", { name: "Delete bucket" }).click();
  await visitor.until(async () => assert.equal((await server.send("HEAD", "full")).status, 404));
  await visitor.sees("Find a bucket");
}

/** @param {Visitor} visitor */
async function jobsAndTargets(visitor) {
  const { page } = visitor;
  await visitor.go("jobs");
  await visitor.click("More for scrub");
  assert.doesNotMatch(await page.innerText("#main"), /administration\.job_/, "a job has no description");
  await visitor.click("Limit the rate");
  await page.getByLabel("Most bytes in a second").fill("50 MB");
  await visitor.click("Save");
  await visitor.sees("at most 50 MB in a second");
  await visitor.click("More for scrub");
  await visitor.click("Pause");
  await visitor.click("Resume scrub");
  await page.getByRole("button", { name: "Start now: scrub" }).waitFor();

  await visitor.go("events");
  await visitor.click("Add a target");
  await page.getByLabel("Name").fill("hook");
  await page.getByLabel("Address").fill("no address");
  await visitor.click("Save");
  await page.getByRole("dialog").getByRole("alert").waitFor();
  assert.equal(await page.getByLabel("Address").inputValue(), "no address");
  await page.getByLabel("Address").fill("http://127.0.0.1:9/hook");
  await visitor.click("Save");
  await visitor.sees("127.0.0.1:9");
  await visitor.click("More for hook");
  await visitor.click("Remove");
  await page.getByRole("dialog").getByRole("button", { name: "Remove" }).click();
  await visitor.sees("There are no targets yet.");
}

/** @param {Visitor} visitor */
async function disks(visitor) {
  const { page } = visitor;
  await visitor.go("volumes");
  await visitor.sees("Usable room");
  await visitor.sees("Volume failures that it survives");
  await page.getByRole("button", { name: "More for" }).first().click();
  await visitor.click("Role and kind");
  await page.getByLabel("Kind of disk").selectOption("ssd");
  await visitor.click("Save");
  await visitor.sees("SSD · has a copy of the metadata");
}

/** Signs in as a new user who may only see the status and the jobs. @param {Visitor} visitor @param {Server} server */
async function becomeWatcher(visitor, server) {
  const { page } = visitor;
  const statement = { Effect: "Allow", Action: ["holdall:GetStatus", "holdall:ListJobs"], Resource: "*" };
  const setup = {
    policy: [{ name: "watch-jobs", document: JSON.stringify({ Version: "2012-10-17", Statement: statement }) }],
    user: [{ name: "watcher", policies: ["watch-jobs"] }],
    key: [{ user: "watcher", access_key: "watcher-key", secret_key: "watcher-secret" }],
  };
  await server.call("POST", "-", "api/admin/v1/setup", { headers: { "content-type": "application/json" }, body: JSON.stringify(setup) });
  await page.evaluate(() => sessionStorage.clear());
  await page.reload();
  await visitor.signIn({ id: "watcher-key", secret: "watcher-secret" });
}

/** @param {Visitor} visitor */
async function lostDisks(visitor) {
  const { page } = visitor;
  const server = await Server.start({ HOLDALL_PARITY: "2" }, 6);
  try {
    const key = "long".repeat(20);
    await server.bucket("coded", { [key]: Buffer.alloc(2 << 20) });
    await server.stop(true);
    for (const volume of server.volumes.slice(3)) rmSync(volume, { recursive: true });
    await server.run();
    await page.goto(server.url);
    await visitor.signIn();
    await visitor.go("volumes");
    await visitor.until(() => visitor.sees(`coded/${key}`), 30);
    await visitor.sees("Parts with 4+2 shards");
    await visitor.isAccessible();
    await becomeWatcher(visitor, server);
    await visitor.go("volumes");
    await visitor.sees("Some files cannot be read.");
    assert.equal(await page.getByText(key).count(), 0, "the watcher may not list the bucket");
  } finally {
    await page.goto("about:blank");
    await server.stop();
  }
}

/** @param {Visitor} visitor */
async function policyDecides(visitor) {
  await becomeWatcher(visitor, visitor.server);
  await visitor.go("jobs");
  await visitor.click("Start now: scrub");
  await visitor.sees("You do not have the permission for this.");
  await visitor.sees("holdall:StartJob");
  await visitor.go("volumes");
  await visitor.sees("You do not have the permission for this.");
}

/** @param {Visitor} visitor */
async function trash(visitor) {
  const { page } = visitor;
  const server = await Server.start({ HOLDALL_TRASH: "7d" });
  const confirm = () => page.getByRole("dialog").getByRole("button", { name: "Restore", exact: true }).click();
  try {
    await server.bucket("kept", { "a <b>.txt": "one", "other.txt": "two" });
    await server.bucket("gone", { file: "three" });
    // The form has whole seconds.
    await page.waitForTimeout(1100);
    const before = await page.evaluate(() => new Date().toLocaleString("sv").replace(" ", "T").replace(/:00$/, ""));
    for (const [bucket, key] of [["kept", "a <b>.txt"], ["gone", "file"], ["gone", ""]]) await server.call("DELETE", bucket, key);
    await page.goto(server.url);
    await visitor.signIn();
    await visitor.go("trash");
    await visitor.click("Restore gone");
    await visitor.isAccessible();
    await page.getByLabel("As it was at").fill(before);
    await confirm();
    await visitor.until(async () => assert.deepEqual(await server.keys("gone"), ["file"]));
    await visitor.sees("Last restores");
    await visitor.isAccessible();
    await page.getByLabel("Find a bucket").fill("ke");
    await visitor.until(async () => assert.deepEqual(await page.locator("#main tbody a").allTextContents(), ["kept"]));
    await visitor.picture("trash-search");
    await visitor.click("kept");
    await visitor.click("Restore a <b>.txt");
    await confirm();
    await visitor.until(async () => assert.deepEqual(await server.keys("kept"), ["a <b>.txt", "other.txt"]));
    await visitor.isAccessible();
  } finally {
    await page.goto("about:blank");
    await server.stop();
  }
}

/** A running console has its own disks. */
const WITH_OWN_SERVER = process.env.HOLDALL_CONSOLE ? [] : [
  ["the page of disks names unreadable files, but only to the root user", lostDisks],
  ["a deleted file and a deleted bucket come back from the trash", trash],
];

export const checks = [
  ["all pages are accessible", allPages],
  ["forms change the settings of a bucket, and keep the rest", bucketSettings],
  ["the editor shows the error of the server, and keeps the text", editorKeepsText],
  ["a bucket is deleted with its content after its name was typed", deletesFullBucket],
  ["jobs and event targets can be changed", jobsAndTargets],
  ["the page of disks shows the usable room, and sets the kind of a disk", disks],
  ...WITH_OWN_SERVER,
  ["policies decide what an administrator may do", policyDecides],
];

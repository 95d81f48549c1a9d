// Share links: as their owner makes them, and as people without an account use them.
import assert from "node:assert/strict";
import { execFile, execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { createServer, request } from "node:http";
import { join } from "node:path";
import { promisify } from "node:util";

const run = promisify(execFile);

/** @typedef {import("../visitor.mjs").Visitor} Visitor */

/**
 * Shares a file or folder in the list, and returns the address of the link.
 * @param {Visitor} visitor @param {string} name @param {Record<string, string>} [fields] by their labels
 */
async function share({ page }, name, fields = {}) {
  await page.getByRole("button", { name: `Actions for ${name}`, exact: true }).click();
  await page.getByRole("menuitem", { name: "Share", exact: true }).click();
  const dialog = page.getByRole("dialog");
  for (const [label, value] of Object.entries(fields)) {
    const field = dialog.getByLabel(label, { exact: false }).first();
    if ((await field.evaluate((element) => element.tagName)) === "SELECT") await field.selectOption(value);
    else await field.fill(value);
  }
  await dialog.getByRole("button", { name: "Create link" }).click();
  const address = await dialog.getByRole("textbox", { name: "Link" }).inputValue();
  await dialog.getByRole("button", { name: "Close" }).click();
  return address;
}

/** Opens an address as somebody without an account. @param {Visitor} visitor @param {string} address */
async function open(visitor, address) {
  const context = await /** @type {import("playwright-core").Browser} */ (visitor.context.browser()).newContext({ locale: "en", acceptDownloads: true });
  const page = await context.newPage();
  page.setDefaultTimeout(10_000);
  page.on("pageerror", (error) => visitor.errors.push(String(error.stack)));
  await page.goto(address);
  const sees = (/** @type {string} */ text) => page.getByText(text).first().waitFor();
  const guest = Object.assign(Object.create(visitor), { page, context, sees });
  return /** @type {Visitor} */ (guest);
}

/** Downloads with a click, and returns name and content. @param {Visitor} visitor @param {string} button */
async function download({ page }, button) {
  const [file] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: button }).first().click()]);
  const chunks = await (await file.createReadStream()).toArray();
  return { name: file.suggestedFilename(), content: Buffer.concat(chunks) };
}

/** Names in an archive, as unzip lists them. @param {Visitor} visitor @param {Buffer} archive */
function unzip({ server }, archive) {
  const path = join(server.folder, "archive.zip");
  writeFileSync(path, archive);
  execFileSync("unzip", ["-tq", path]);
  return execFileSync("unzip", ["-Z1", path], { encoding: "utf8" }).trim().split("\n");
}

/** @param {Visitor} visitor */
async function folders(visitor) {
  const { server } = visitor;
  await server.bucket("shared", { "trip/a.txt": "first", "trip/报告 & 100%.txt": "second", "trip/more/b.txt": "third", "private.txt": "no" });
  await visitor.go("files/shared/");
  const address = await share(visitor, "trip");
  assert.match(address, new RegExp(`^${server.url}-/s/[A-Za-z0-9]{22}$`));
  const guest = await open(visitor, address);
  await guest.sees("trip");
  await guest.sees("报告 & 100%.txt");
  assert.equal(String((await download(guest, "Download 报告 & 100%.txt")).content), "second");
  await guest.isAccessible();
  await guest.click("more");
  await guest.sees("b.txt");
  await guest.click("Folder above");
  const { name, content } = await download(guest, "Download all");
  assert.equal(name, "trip.zip");
  assert.deepEqual(unzip(visitor, content), ["trip/a.txt", "trip/more/b.txt", "trip/报告 & 100%.txt"]);
  await visitor.go("shares");
  await visitor.sees("trip");
  await visitor.until(async () => {
    await visitor.click("Links of all people");
    await visitor.page.getByRole("button", { name: "My links" }).click();
    assert.match(await visitor.page.locator("td.number").first().innerText(), /2/);
  });
  await visitor.isAccessible();
  await visitor.click("Actions");
  await visitor.click("Delete link");
  await visitor.page.getByRole("dialog").getByRole("button", { name: "Delete link" }).click();
  await visitor.sees("You have not shared anything");
  await guest.page.reload();
  await guest.sees("This link is no longer valid");
  await guest.context.close();
}

/** @param {Visitor} visitor */
async function passwordsAndLimits(visitor) {
  const { server } = visitor;
  await server.bucket("secrets", { "plan.txt": "the plan" });
  await visitor.go("files/secrets/");
  const address = await share(visitor, "plan.txt", { Password: "open sesame", "Number of downloads": "1" });
  const guest = await open(visitor, address);
  await guest.sees("This link has an access code");
  assert.equal(await guest.page.getByText("plan").count(), 0);
  await guest.page.getByLabel("Access code").fill("wrong");
  await guest.click("Open");
  await guest.sees("The access code is wrong.");
  await guest.isAccessible();
  await guest.page.getByLabel("Access code").fill("open sesame");
  await guest.click("Open");
  await guest.sees("One download is left.");
  assert.ok(!guest.page.url().includes("sesame"));
  assert.equal(String((await download(guest, "Download")).content), "the plan");
  await guest.page.reload();
  await guest.sees("This link is no longer valid");
  await guest.context.close();
}

/** @param {Visitor} visitor */
async function uploads(visitor) {
  const { server } = visitor;
  await server.bucket("inbox", { "letters/a.txt": "old" });
  await visitor.go("files/inbox/");
  const guest = await open(visitor, await share(visitor, "letters", { "People with the link can": "upload" }));
  await guest.sees("Upload to “letters”");
  assert.equal(await guest.page.getByText("a.txt").count(), 0);
  const file = { name: "a.txt", mimeType: "text/plain", buffer: Buffer.from("new") };
  await guest.page.locator("input[type=file]").first().setInputFiles([file]);
  await visitor.until(async () => assert.deepEqual(await server.keys("inbox"), ["letters/a (2).txt", "letters/a.txt"]));
  assert.equal(String((await server.call("GET", "inbox", "letters/a.txt")).body), "old");
  await guest.sees("One file has arrived");
  await guest.isAccessible();
  await guest.context.close();
}

/** @param {Visitor} visitor */
async function behindProxy(visitor) {
  const { server } = visitor;
  await server.bucket("proxied", { "trip/a.txt": "first" });
  // Like nginx with `location /storage/ { proxy_pass http://holdall/; proxy_set_header Host $http_host; }`.
  const proxy = createServer((incoming, outgoing) => {
    const path = (incoming.url ?? "").replace(/^\/storage/, "");
    const forwarded = request({ host: "127.0.0.1", port: server.port, method: incoming.method, path, headers: incoming.headers }, (reply) => {
      outgoing.writeHead(reply.statusCode ?? 500, reply.headers);
      reply.pipe(outgoing);
    });
    incoming.pipe(forwarded);
  });
  await new Promise((resolve) => proxy.listen(0, "127.0.0.1", () => resolve(undefined)));
  const { port } = /** @type {import("node:net").AddressInfo} */ (proxy.address());
  try {
    await visitor.page.goto(`http://127.0.0.1:${port}/storage/`);
    await visitor.signIn();
    await visitor.go("files/proxied/");
    const address = await share(visitor, "trip");
    assert.ok(address.startsWith(`http://127.0.0.1:${port}/storage/-/s/`), address);
    const guest = await open(visitor, address);
    assert.equal(String((await download(guest, "Download a.txt")).content), "first");
    assert.deepEqual(unzip(visitor, (await download(guest, "Download all")).content), ["trip/a.txt"]);
    const { stdout } = await run("curl", ["-sS", "--fail", address], { encoding: "buffer" });
    assert.deepEqual(unzip(visitor, stdout), ["trip/a.txt"]);
    await guest.context.close();
  } finally {
    proxy.close();
    proxy.closeAllConnections();
  }
}

/** @param {Visitor} visitor */
async function archives(visitor) {
  const { server } = visitor;
  await server.bucket("archives", { "a.txt": "a", "b/c.txt": "c", "b/d.txt": "d" });
  await visitor.go("files/archives/");
  await visitor.page.getByRole("button", { name: "Actions for b", exact: true }).click();
  const [file] = await Promise.all([visitor.page.waitForEvent("download"), visitor.click("Download as ZIP")]);
  assert.equal(file.suggestedFilename(), "b.zip");
  const chunks = await (await file.createReadStream()).toArray();
  assert.deepEqual(unzip(visitor, Buffer.concat(chunks)), ["b/c.txt", "b/d.txt"]);
}

export const checks = [
  ["a shared folder opens without an account, until the link is deleted", folders],
  ["a link has a password and a number of downloads", passwordsAndLimits],
  ["people upload without an account, and replace nothing", uploads],
  ["links work behind a proxy, below a path", behindProxy],
  ["a folder is downloaded as an archive", archives],
];

// The page of a share link, as people without an account use it.
import assert from "node:assert/strict";
import { guestAt, PHONE, scan, submit, swipe } from "../guest.mjs";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */

const PICTURE = '<svg xmlns="http://www.w3.org/2000/svg" width="800" height="600"><rect width="800" height="600" fill="teal"/></svg>';

/**
 * The person of the check puts files into the home, and shares something.
 * @param {Visitor} visitor @param {Record<string, string>} files @param {string} key @param {object} [settings] of the link
 */
async function share({ server, person }, files, key, settings = {}) {
  await server.fill(person.home, files);
  const link = await server.api("POST", "share-links", { bucket: person.home, key, access: "read", ...settings }, person.credentials);
  return { id: link.id, address: `${server.url}-/s/${link.token}` };
}

/** @param {Visitor} guest @param {string[]} names */
const lists = (guest, ...names) => guest.until(async () => assert.deepEqual(await guest.page.locator(".offered .item span").allTextContents(), names));

/** @param {Visitor} visitor */
async function senderAndCode(visitor) {
  const { address } = await share(visitor, { "a.txt": "first" }, "");
  const guest = await guestAt(visitor, address);
  await guest.sees(`Shared by ${visitor.person.name}`);
  await lists(guest, "a.txt");
  assert.match(await guest.page.innerText(".site"), new RegExp(new URL(address).host));
  assert.ok(await guest.page.locator(".site img").evaluate((logo) => /** @type {any} */ (logo).naturalWidth > 0));
  assert.ok(!`${await guest.page.innerText("body")} ${await guest.page.title()}`.includes(visitor.person.home), "the page names the bucket");
  await guest.click("QR code");
  for (const colorScheme of /** @type {const} */ (["light", "dark"])) {
    await guest.page.emulateMedia({ colorScheme });
    assert.equal(await scan(guest), address);
  }
  await guest.isAccessible();
}

/** @param {Visitor} visitor */
async function gallery(visitor) {
  const files = { "trip/1.svg": PICTURE, "trip/2.svg": PICTURE, "trip/10.txt": "tenth", "trip/50% #海/deep/b.txt": "b" };
  const guest = await guestAt(visitor, (await share(visitor, files, "trip/")).address, PHONE);
  const { page } = guest;
  const shows = (/** @type {string} */ name) => page.getByRole("dialog", { name, exact: true }).waitFor();
  await lists(guest, "50% #海", "1.svg", "2.svg", "10.txt");
  assert.ok(((await page.locator(".offered .item span").last().boundingBox())?.width ?? 0) > 150, "names have room on a phone");
  await guest.isAccessible();
  await guest.click("50% #海");
  await guest.click("deep");
  await lists(guest, "b.txt");
  await page.reload();
  await lists(guest, "b.txt");
  await page.goBack();
  await lists(guest, "deep");
  await page.goBack();
  await guest.click("1.svg");
  await guest.until(async () => assert.equal(await page.locator("dialog img").evaluate((image) => /** @type {any} */ (image).naturalWidth), 800));
  await guest.isAccessible();
  // Several times, because the browser's own gesture for Back would only win now and then.
  for (let round = 0; round < 8; round++) {
    await swipe(guest, -200);
    await shows("2.svg");
    await swipe(guest, -60, 200);
    await swipe(guest, 200);
    await shows("1.svg");
  }
  await guest.click("Next file");
  await guest.click("Next file");
  await guest.sees("tenth");
  const [file] = await Promise.all([page.waitForEvent("download"), guest.click("Download")]);
  assert.equal(file.suggestedFilename(), "10.txt");
  await page.goBack();
  await page.locator("dialog").waitFor({ state: "detached" });

  // A preview that is closed with its button leaves no step in the history.
  await guest.click("50% #海");
  await guest.click("deep");
  await guest.click("b.txt");
  await guest.click("Close");
  await page.locator("dialog").waitFor({ state: "detached" });
  await page.goBack();
  await lists(guest, "deep");
}

/** @param {Visitor} visitor */
async function counted(visitor) {
  const guest = await guestAt(visitor, (await share(visitor, { "trip/1.svg": PICTURE }, "trip/", { downloads_max: 2 })).address);
  await guest.sees("2 downloads are left.");
  await guest.page.getByText("1.svg").click();
  assert.equal(await guest.page.getByRole("button", { name: "1.svg", exact: true }).or(guest.page.locator("dialog")).count(), 0);
  await Promise.all([guest.page.waitForEvent("download"), guest.click("Download 1.svg")]);
  await guest.sees("One download is left.");
  await guest.isAccessible();
}

/** @param {Visitor} visitor */
async function accessCode(visitor) {
  const { server, person } = visitor;
  const { id, address } = await share(visitor, { "plan.md": "# the plan" }, "plan.md", { password: "x7k2" });
  const guest = await guestAt(visitor, address, { locale: "zh-CN", ...PHONE });
  await guest.page.getByLabel("提取码").waitFor();
  await submit(guest, { code: "wrong" });
  await guest.sees("提取码错误。");
  await guest.isAccessible();
  await submit(guest, { code: "x7k2" });
  await guest.sees("the plan");
  await guest.page.reload();
  await guest.page.getByRole("heading", { name: "the plan" }).waitFor();
  await guest.isAccessible();
  assert.ok(!(await guest.page.evaluate(() => location.href + JSON.stringify(localStorage))).includes("x7k2"), "the code outlives the tab");
  await server.api("PUT", `share-links/${id}`, { password: "other" }, person.credentials);
  await guest.page.reload();
  await submit(guest, { code: "other" });
  await guest.sees("the plan");
  await server.call("DELETE", person.home, "plan.md");
  await guest.page.reload();
  await guest.sees("此链接已失效");
  await guest.isAccessible();
}

/** The listing is made up: 20,000 uploads would take minutes, and show nothing more about the page. @param {Visitor} visitor */
async function longFolder(visitor) {
  const { address } = await share(visitor, { "all/a": "" }, "all/");
  const guest = await guestAt(visitor, "about:blank", PHONE);
  const { page } = guest;
  /** @type {(value?: any) => void} */
  let release = () => {};
  const held = new Promise((resolve) => (release = resolve));
  await page.route(/list-type=2/, async (route) => {
    const first = Number(new URL(route.request().url()).searchParams.get("continuation-token"));
    if (first > 0) await held;
    const files = Array.from({ length: 1000 }, (_, index) => `<Contents><Key>all/IMG_${10_000 + first + index}.jpg</Key><Size>5</Size></Contents>`);
    const next = first < 19_000 ? `<NextContinuationToken>${first + 1000}</NextContinuationToken>` : "";
    await route.fulfill({ contentType: "application/xml", body: `<ListBucketResult>${files.join("")}${next}</ListBucketResult>` });
  });
  await page.goto(address);
  await guest.sees("Loading… 1,000 so far");
  await guest.sees("IMG_10000.jpg");
  release();
  await guest.sees("20,000 items");
  for (const other of ["Show as a list", "Show as a grid"]) {
    for (const [part, name] of /** @type {const} */ ([[0.5, "IMG_20000.jpg"], [1, "IMG_29999.jpg"]])) {
      await page.evaluate((part) => scrollTo(0, part * document.documentElement.scrollHeight - innerHeight / 2), part);
      const top = (await page.getByText(name).boundingBox())?.y ?? -1;
      assert.ok(top > 0 && top < 780, `${name} is at ${top}`);
      const nodes = await page.locator("*").count();
      assert.ok(nodes < 1500, `${nodes} elements`);
    }
    await guest.click(other);
  }
}

/** @param {Visitor} visitor */
async function uploadsAreCounted(visitor) {
  const { server, person } = visitor;
  const guest = await guestAt(visitor, (await share(visitor, { "in/a.txt": "old" }, "in/", { access: "upload" })).address, PHONE);
  const upload = (/** @type {string[]} */ ...names) =>
    guest.page.locator("input[type=file]").first().setInputFiles(names.map((name) => ({ name, mimeType: "text/plain", buffer: Buffer.from("new") })));
  await guest.sees(`${person.name} asks you for files`);
  await upload("a.txt", "b.txt");
  await guest.sees("2 files have arrived");
  await upload("c.txt");
  await guest.sees("3 files have arrived");
  // A folder with a link has a marker of its own.
  assert.deepEqual(await server.keys(person.home), ["in/", "in/a (2).txt", "in/a.txt", "in/b.txt", "in/c.txt"]);
}

/** @param {Visitor} visitor */
async function noRoom(visitor) {
  const { server } = visitor;
  const person = await server.person("bo", { quota: 1000 });
  await server.api("PUT", "account", { display_name: "张三" }, person.credentials);
  const { address } = await share(/** @type {Visitor} */ ({ server, person }), { "in/old": "x".repeat(400) }, "in/", { access: "upload" });
  const guest = await guestAt(visitor, address);
  await guest.sees(`\u2068张三\u2069 (${person.name}) asks you for files`);
  /** @type {string[]} */
  const sent = [];
  guest.page.on("request", (request) => void (request.method() === "PUT" && sent.push(request.url().replace(/.*\//, ""))));
  await guest.page.locator("input[type=file]").first().setInputFiles(["a", "b"].map((name) => ({ name, mimeType: "text/plain", buffer: Buffer.alloc(400) })));
  await guest.sees("Tell the person who has sent you the link.");
  await guest.sees("One file has arrived");
  assert.deepEqual(sent, ["a"]);
  await server.call("DELETE", person.home, "in/old");
  await guest.click("Try again");
  await guest.sees("2 files have arrived");
}

export const checks = [
  ["the page names sender and site, and its QR code holds the link", senderAndCode, { person: true }],
  ["a visitor swipes through a folder, and Back goes one step up", gallery, { person: true }],
  ["a link with counted downloads has no previews", counted, { person: true }],
  ["an access code survives a reload, and a deleted file ends the link", accessCode, { person: true }],
  ["of 20,000 files only the visible ones are rendered", longFolder, { person: true }],
  ["all uploads of a visit are counted", uploadsAreCounted, { person: true }],
  ["a visitor reads the display name, and sends no byte of a file that does not fit", noRoom, { person: true }],
];

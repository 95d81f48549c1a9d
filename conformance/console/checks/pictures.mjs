// Thumbnails, the grid and the gallery.
import assert from "node:assert/strict";
import { guestAt, PHONE, swipe } from "../guest.mjs";
import { photo } from "../samples.mjs";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */

const NAMES = ["1.jpg", "2.jpg", "3 50% #海+.jpg", "4.jpg"];

/** Four photos, a damaged one and a folder. @param {Visitor} visitor */
async function album(visitor) {
  const picture = await photo(visitor, 0, 640, 480);
  return { ...Object.fromEntries(NAMES.map((name) => [`Trip/${name}`, picture])), "Trip/bad.jpg": picture.subarray(0, 50), "Trip/Best/a.txt": "" };
}

/** Waits until exactly these files show their pictures. @param {Visitor} visitor @param {string[]} expected */
const pictured = (visitor, expected) =>
  visitor.until(async () => {
    const names = await visitor.page.locator(".thumb img").evaluateAll((all) => all.filter((/** @type {any} */ image) => image.naturalHeight === 320).map((image) => image.closest("a, button")?.textContent));
    assert.deepEqual([names, await visitor.page.locator(".awaited").count()], [expected, 0]);
  }, 20);

/** Names for which the page asks for a picture of this size, which grow. @param {Visitor} visitor @param {string} size */
function asked({ page }, size) {
  /** @type {string[]} */
  const names = [];
  page.on("request", (request) => {
    const query = new URL(request.url()).searchParams;
    if (query.get("size") === size) names.push(query.get("key")?.replace(/.*\//, "") ?? "");
  });
  return names;
}

/** @param {Visitor} visitor @param {string} name */
const tileOf = ({ page }, name) => page.locator(".tiles li").filter({ has: page.getByTitle(name, { exact: true }) });

/** @param {Visitor} visitor */
async function grid(visitor) {
  const { page, server, person } = visitor;
  await page.route(/thumbnail.*1\.jpg/, (route) => route.fulfill({ status: 503 }), { times: 1 });
  await visitor.has(await album(visitor), "Trip/");
  await pictured(visitor, NAMES);
  await tileOf(visitor, "bad.jpg").locator(".icon-image").waitFor();
  await page.getByTitle("1.jpg", { exact: true }).focus();
  await page.keyboard.press("ArrowRight");
  assert.equal(await page.evaluate(() => document.activeElement?.textContent), "2.jpg");
  await visitor.click("Select 1.jpg");
  await visitor.click("Select 2.jpg");
  await visitor.isAccessible();
  await tileOf(visitor, "1.jpg").dragTo(tileOf(visitor, "Best"));
  await visitor.lists("Best", ...NAMES.slice(2), "bad.jpg");
  await tileOf(visitor, "bad.jpg").click({ button: "right" });
  await visitor.click("Delete");
  await visitor.lists("Best", ...NAMES.slice(2));
  assert.ok((await server.keys(person.home)).includes("Trip/Best/2.jpg"));

  // With few pictures the folder is a list, until the person chooses otherwise.
  await page.reload();
  await pictured(visitor, NAMES.slice(2));
  await visitor.click("Show as a grid");
  await page.reload();

  // A double click is over before a slow connection has brought the gallery.
  /** @type {import("playwright-core").Route[]} */
  const held = [];
  await page.route(/files\/preview\.js/, (route) => held.push(route));
  await tileOf(visitor, "4.jpg").dblclick();
  await visitor.until(() => held[0].continue());
  await page.getByRole("img", { name: "4.jpg" }).first().waitFor();
  assert.equal(await page.locator("dialog").count(), 1);
}

/** @param {Visitor} visitor */
async function gallery(visitor) {
  const { server, person } = visitor;
  await server.fill(person.home, await album(visitor));
  const share = async (settings = {}) => `${server.url}-/s/${(await server.api("POST", "share-links", { bucket: person.home, key: "Trip/", access: "read", ...settings }, person.credentials)).token}`;
  const guest = await guestAt(visitor, await share(), PHONE);
  const { page } = guest;
  const large = asked(guest, "large");
  const shows = (/** @type {string} */ name, source = /^blob:/) =>
    guest.until(async () => assert.match(await page.getByRole("img", { name }).evaluate((/** @type {any} */ image) => (image.naturalWidth === 640 ? image.src : "")), source));
  await pictured(guest, NAMES);
  await guest.click("2.jpg");
  await shows("2.jpg");
  await guest.until(() => assert.deepEqual(large.toSorted(), NAMES.slice(0, 3)));
  await guest.isAccessible();
  await swipe(guest, -200);
  await shows(NAMES[2]);
  await guest.sees("3 / 5");
  await guest.click("Full size");
  await shows(NAMES[2], /X-Amz-Signature/);
  await page.keyboard.press("ArrowRight");
  await shows("4.jpg");
  await page.keyboard.press("ArrowRight");
  await guest.sees("This file cannot be shown here.");
  assert.deepEqual(large.filter((name) => name !== "bad.jpg").sort(), NAMES, "each picture is loaded once");

  // Small files of this format are otherwise shown as they are, with their metadata.
  await server.fill(person.home, { "Trip/small.png": await photo(visitor, 0, 640, 480) });
  await page.goto(await share());
  await guest.click("small.png");
  await shows("small.png");

  const small = asked(guest, "small");
  await page.goto(await share({ downloads_max: 2 }));
  await guest.sees("2 downloads are left.");
  await guest.sees("4.jpg");
  assert.deepEqual([small, await page.locator(".thumb img, .awaited").count()], [[], 0]);
}

/** @param {Visitor} visitor */
async function elsewhere(visitor) {
  const { page, server, person } = visitor;
  const other = await server.person("bo");
  await server.fill(other.home, await album(visitor));
  await server.api("PUT", "files/shares", { bucket: other.home, key: "Trip/", name: person.name, is_group: false, access: "read" }, other.credentials);
  await visitor.click("Shared with me");
  await visitor.click("Trip");
  await pictured(visitor, NAMES);
  await visitor.go("search/海");
  await pictured(visitor, [NAMES[2]]);
  // A picture that is replaced does not keep its thumbnail.
  await server.fill(other.home, { "Trip/4.jpg": await photo(visitor, 1, 480, 480) });
  await page.getByRole("searchbox").fill("4.jpg");
  await pictured(visitor, ["4.jpg"]);
  assert.equal(await page.locator(".thumb img").evaluate((/** @type {any} */ image) => image.naturalWidth), 320);
}

/** The check stands in for the optional programs of the server, which itself refuses the bad files. @param {Visitor} visitor */
async function phoneFormats(visitor) {
  const { page } = visitor;
  const names = ["avif", "HEIC", "heif", "m4v", "mkv", "MOV", "mp4", "tif", "tiff", "webm"].map((ending) => `good.${ending}`);
  const body = await photo(visitor, 0, 320, 320);
  await page.route(/thumbnail.*key=good/, (route) => route.fulfill({ body, contentType: "image/jpeg" }));
  const [small, large] = [asked(visitor, "small"), asked(visitor, "large")];
  await visitor.has(Object.fromEntries(["bad.heic", "bad.mov", ...names].map((name) => [name, "unreadable"])));
  await pictured(visitor, names);
  await tileOf(visitor, "bad.heic").locator(".icon-image").waitFor();
  await tileOf(visitor, "bad.mov").locator(".icon-video").waitFor();
  assert.equal(await page.locator(".thumb .icon-play").count(), 5);
  small.length = 0;
  await visitor.click("Show as a list");
  await pictured(visitor, names);
  assert.deepEqual(small, [], "a refusal is remembered");
  await visitor.click("good.heif");
  await page.locator(".photo img:not(.rough)").waitFor();
  const full = await photo(visitor, 0, 900, 900);
  await page.route(/thumbnail.*size=full/, (route) => route.fulfill({ body: full, contentType: "image/jpeg" }));
  await visitor.click("Full size");
  await visitor.until(async () => assert.equal(await page.locator(".photo .document img").evaluate((/** @type {any} */ image) => image.naturalWidth), 900));
  await visitor.click("Next file");
  await visitor.sees("cannot play this film");
  assert.ok(!large.includes("good.m4v"));
  await visitor.click("Close");
  await visitor.click("bad.heic");
  await visitor.sees("this browser does not know its format");
}

export const checks = [
  ["pictures are a grid with selection, dragging and menu, and a bad one has an icon", grid, { person: true }],
  ["a visitor has a gallery that loads ahead, unless downloads are counted", gallery, { person: true }],
  ["shared and found files have thumbnails, which follow their content", elsewhere, { person: true, long: true }],
  ["photos and films of phones have a picture if the server makes one, and else an icon", phoneFormats, { person: true }],
];

// The timeline of photos.
import assert from "node:assert/strict";
import { PHONE } from "../guest.mjs";
import { photo, seed, takenOn } from "../samples.mjs";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */

/** Waits for these headings, names and labels. @param {Visitor} visitor @param {string[]} expected */
const shows = (visitor, ...expected) =>
  visitor.until(async () => assert.deepEqual(await visitor.page.locator(".timeline :is(h2, h3, button, small)").evaluateAll((all) => all.map((one) => one.ariaLabel ?? one.textContent)), expected));

/** @param {Visitor} visitor */
async function timeline(visitor) {
  const { page, server, person } = visitor;
  await visitor.click("Photos");
  await visitor.sees("Photos and films from all your folders appear here.");
  const other = await server.person("bo");
  await server.fill(other.home, { "Given/old.jpg": takenOn(await photo(visitor, 1, 500, 400), "1965:12:31") });
  await server.api("PUT", "files/shares", { bucket: other.home, key: "Given/", name: person.name, access: "read" }, other.credentials);
  const live = takenOn(await photo(visitor, 0, 640, 480), "2020:05:06");
  await server.fill(person.home, { "Trip/live.jpg": live, "Trip/live.webm": seed("film.webm"), "film.mov": seed("film.mov") });
  await page.reload();
  const all = ["May 2020", "Wed, May 6", "live.jpg", "Live", "January 2019", "Wed, Jan 2", "film.mov", "0:01", "December 1965", "Fri, Dec 31", "old.jpg"];
  await shows(visitor, ...all);
  await visitor.isAccessible();
  await visitor.picture("timeline");
  await page.getByLabel("Go to month").selectOption("January 2019");
  await shows(visitor, ...all.slice(4));
  await visitor.click("film.mov");
  await visitor.click("Next file");
  await visitor.until(async () => assert.equal(await page.locator(".photo img").evaluate((/** @type {any} */ image) => image.naturalWidth), 500));
  for (const name of ["Actions", "Open its folder"]) await visitor.click(name);
  await visitor.lists("old.jpg");

  await visitor.click("Photos");
  await page.setViewportSize(PHONE.viewport);
  await visitor.click("live.jpg");
  await page.waitForSelector(".photo img:not(.rough)");
  await visitor.picture("live-photo");
  await visitor.click("Live");
  await visitor.until(async () => assert.equal(await page.locator("video").evaluate((/** @type {any} */ video) => video.videoWidth), 16));
  for (const name of ["Actions", "Delete"]) await visitor.click(name);
  await shows(visitor, ...all.slice(4));
  await visitor.click("Undo");
  await shows(visitor, ...all);
}

/** @param {Visitor} visitor */
async function scrolling(visitor) {
  const { page, server, person } = visitor;
  await server.fill(person.home, Object.fromEntries(Array.from({ length: 410 }, (_, index) => [`${index}.jpg`, seed("photo.jpg")])));
  await visitor.click("Photos");
  await page.getByRole("heading", { name: "June 2015" }).waitFor();
  for (const count of [200, 400, 410]) {
    await visitor.until(async () => assert.equal(await page.locator(".timeline li").count(), count));
    await page.locator(".timeline li").last().scrollIntoViewIfNeeded();
  }
}

export const checks = [
  ["photos of all places are in days and months, and a Live Photo is one item", timeline, { person: true }],
  ["the timeline grows while it is scrolled", scrolling, { person: true }],
];

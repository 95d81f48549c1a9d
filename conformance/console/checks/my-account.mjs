// "My account": display name, second factor, sessions and access keys. And the name and logo of the site.
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { administratorOf, fillIn, signIn, totp } from "../accounts.mjs";
import { guestAt, PHONE, scan, submit } from "../guest.mjs";
import { Server } from "../server.mjs";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */

const IPHONE = "Mozilla/5.0 (iPhone; CPU iPhone OS 17_5 like Mac OS X) AppleWebKit/605.1.15 (KHTML, like Gecko) Version/17.5 Mobile/15E148 Safari/604.1";

/** Turns the second factor on, as with an app that reads the QR code. @param {Visitor} visitor */
async function setUp(visitor) {
  const { page, person } = visitor;
  await visitor.go("account");
  await visitor.click("Set up");
  await fillIn(visitor, { password: person.password });
  const secret = new URL(await scan(visitor)).searchParams.get("secret") ?? "";
  assert.equal(await page.inputValue(".copyable input"), secret);
  await visitor.sees("Access keys need no code");
  await visitor.picture("second-factor");
  await fillIn(visitor, { code: totp(secret, 100) });
  await visitor.sees("This code is wrong");
  await fillIn(visitor, { code: totp(secret) });
  await page.waitForSelector(".codes");
  return { secret, codes: await page.locator(".codes li").allTextContents() };
}

/** Signs in up to the question for the code. @param {Visitor} visitor */
async function askedForCode(visitor) {
  const guest = await guestAt(visitor, visitor.server.url);
  await submit(guest, { id: visitor.person.name, secret: visitor.person.password });
  await guest.page.waitForSelector("input[name=code]:focus");
  return guest;
}

/** @param {Visitor} visitor */
async function secondFactor(visitor) {
  const { server, person } = visitor;
  const { secret, codes } = await setUp(visitor);
  assert.ok((await server.send("GET", person.home, "", person)).status >= 400, "a session without the code goes on");
  for (const code of [totp(secret, 1).replace(/^.../, "$& "), codes[0]]) {
    const [first, second] = [await askedForCode(visitor), await askedForCode(visitor)];
    await submit(first, { code });
    await first.page.waitForSelector("#main h1");
    await submit(second, { code });
    await second.sees("This code is wrong or was already used.");
  }
  await visitor.page.reload();
  await visitor.sees("Recovery codes left: 9.");
}

/** @param {Visitor} visitor */
async function recoveryCodes(visitor) {
  const { page, server, person } = visitor;
  const { codes: old } = await setUp(visitor);
  await visitor.isAccessible();
  await visitor.picture("recovery-codes");
  const [download] = await Promise.all([page.waitForEvent("download"), visitor.click("Save as a file")]);
  assert.deepEqual(readFileSync(await download.path(), "utf8").trim().split("\n").slice(-10), old);
  await visitor.answer("I have kept them");
  await visitor.click("New recovery codes");
  await fillIn(visitor, { password: person.password, code: old[0] });
  await page.waitForSelector(".codes");
  const codes = await page.locator(".codes li").allTextContents();
  await visitor.answer("I have kept them");
  const change = { password: person.password, next: "Second-pass2", again: "Second-pass2" };
  await submit(visitor, { ...change, code: old[1] });
  await visitor.sees("This code is wrong");
  await submit(visitor, { ...change, code: codes[0] });
  await visitor.sees("Your password is changed.");
  person.password = change.next;
  await visitor.click("Turn off");
  await fillIn(visitor, { password: person.password, code: codes[1] });
  await visitor.sees("Off. With it");
  await signIn(visitor, server, person);
}

/** @param {Visitor} visitor */
async function lostPhone(visitor) {
  const { server, person } = visitor;
  await setUp(visitor);
  await (await askedForCode(visitor)).isAccessible();
  const administrator = await administratorOf(visitor, server);
  await administrator.go(`people/${person.name}`);
  await administrator.sees("On. Signing in needs");
  await administrator.picture("user");
  await administrator.click("Turn off two-step sign-in");
  await administrator.answer("Turn off two-step sign-in");
  await administrator.sees("Off. Users turn it on");
  await signIn(visitor, server, person);
}

/** @param {Visitor} visitor */
async function sessions(visitor) {
  const { page, server, person } = visitor;
  const phone = await guestAt(visitor, server.url, { ...PHONE, userAgent: IPHONE });
  await phone.page.getByLabel("Stay signed in").check();
  await submit(phone, { id: person.name, secret: person.password });
  await phone.page.waitForSelector("#main h1");
  const { expires } = await phone.page.evaluate(() => JSON.parse(localStorage["holdall-session"]));
  assert.equal(Math.round((Date.parse(expires) - Date.now()) / 86_400_000), 30);
  await visitor.go("account");
  assert.match(await page.locator("li", { hasText: "This session" }).innerText(), /^Chrome on /);
  const row = page.locator("li", { hasText: "Safari on iPhone" });
  await row.getByRole("button").click();
  await visitor.answer("End session");
  await row.waitFor({ state: "detached" });
  await phone.page.reload();
  await phone.page.waitForSelector("input[name=id]");

  const credentials = await page.evaluate(() => JSON.parse(sessionStorage["holdall-session"]));
  await server.call("GET", person.home, "", { credentials });
  await visitor.signOut();
  await visitor.until(async () => assert.ok((await server.send("GET", person.home, "", { credentials })).status >= 400, "a copy of the session outlives the sign-out"));
  await server.call("GET", person.home, "", person);
}

/** @param {Visitor} visitor */
async function displayName(visitor) {
  const { page, person } = visitor;
  /** @param {string} name */
  const rename = async (name) => {
    await visitor.go("account");
    await page.getByRole("region", { name: "Display name" }).getByRole("button").click();
    await fillIn(visitor, { displayName: name });
  };
  const shows = (/** @type {string} */ name) => visitor.until(async () => assert.equal(await page.innerText(".account"), name));
  await rename("张".repeat(65));
  await visitor.sees("A display name can have up to 64 characters");
  await fillIn(visitor, { displayName: "<b>张三</b> Ünal" });
  await shows("<b>张三</b> Ünal");
  await visitor.signInAs(person);
  await shows("<b>张三</b> Ünal");
  await rename("");
  await shows(person.name);
}

/** @param {Visitor} visitor */
async function keys(visitor) {
  const { page, server, person } = visitor;
  await visitor.has({ file: "text" });
  await visitor.go("account");
  await visitor.click("New access key");
  await page.getByLabel("The key may").selectOption("read");
  await visitor.isAccessible();
  await fillIn(visitor, { keyName: "笔记本", days: "7" });
  const [id, secret] = [await page.getByRole("textbox", { name: "Access key" }).inputValue(), await page.getByRole("textbox", { name: "Secret key" }).inputValue()];
  await visitor.answer("Close");
  const status = async (/** @type {string} */ method) => (await server.send(method, person.home, "file", { credentials: { id, secret } })).status;
  assert.deepEqual([await status("GET"), await status("PUT"), await status("DELETE")], [200, 403, 403]);
  const row = page.locator("li", { hasText: id });
  assert.match(await row.innerText(), /笔记本[^]*expires[^]*Limited by a policy/);
  const { keys: [{ expires }] } = await server.api("GET", "keys", undefined, person.credentials);
  assert.equal(Math.round((Date.parse(expires) - Date.now()) / 3_600_000), 7 * 24);
  await visitor.isAccessible();
  await row.getByRole("button", { name: "Disable" }).click();
  await visitor.answer("Disable");
  await visitor.until(async () => assert.equal(await status("GET"), 403));
}

/** @param {Visitor} visitor */
async function site(visitor) {
  const folder = mkdtempSync(join(tmpdir(), "holdall-logo."));
  const [name, logo] = ["山茶 <i>Disk</i>", join(folder, "logo.svg")];
  writeFileSync(logo, '<svg xmlns="http://www.w3.org/2000/svg" width="77" height="77"><circle cx="38" cy="38" r="36" fill="#c33"/></svg>');
  const server = await Server.start({ HOLDALL_SITE_NAME: name, HOLDALL_SITE_LOGO: logo });
  try {
    const person = await server.person("ada");
    const guest = await guestAt(visitor, server.url);
    const { page } = guest;
    const isNamed = (/** @type {string} */ place) => guest.until(async () => {
      assert.ok((await page.innerText(place)).startsWith(name) && (await page.title()).endsWith(` · ${name}`), await page.title());
      assert.equal(await page.locator(`${place} img`).evaluate((/** @type {HTMLImageElement} */ image) => image.naturalWidth), 77);
      assert.doesNotMatch(await page.innerText("body"), /Holdall/);
    });
    await isNamed(".site");
    await guest.signInAs(person);
    await isNamed(".side .brand");
    await page.goto(`${server.url}#/s/ended`);
    await isNamed(".site");
  } finally {
    await server.stop();
    rmSync(folder, { recursive: true });
  }
}

export const checks = [
  ["the second factor takes each code once", secondFactor, { person: true }],
  ["recovery codes are saved, replaced and used", recoveryCodes, { person: true, long: true }],
  ["an administrator removes the second factor", lostPhone, { person: true, long: true }],
  ["sessions end on the server, from the list and at sign-out", sessions, { person: true }],
  ["a display name in any script is shown as text", displayName, { person: true, long: true }],
  ["an access key has a name, an end and a policy", keys, { person: true, long: true }],
  ...(process.env.HOLDALL_CONSOLE ? [] : [["the site has its own name and logo", site, { person: true, long: true }]]),
];

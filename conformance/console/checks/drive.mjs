// The drive in "My account", and the page on which an app gets access.
import assert from "node:assert/strict";
import { guestAt, PHONE, submit } from "../guest.mjs";
import { Server } from "../server.mjs";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */

/** Runs a check with a server that has WebDAV. @param {(server: Server, drive: string) => Promise<void>} run */
async function withDrive(run) {
  const server = await Server.start({ HOLDALL_WEBDAV_ADDRESS: "127.0.0.1:0" });
  try {
    await run(server, `http://127.0.0.1:${(await server.api("GET", "settings")).webdav.port}`);
  } finally {
    await server.stop();
  }
}

/** Returns the status of a listing. @param {string} drive @param {string} login @param {string} password */
const listing = async (drive, login, password) =>
  (await fetch(`${drive}/dav/`, { method: "PROPFIND", headers: { depth: "0", authorization: `Basic ${btoa(`${login}:${password}`)}` } })).status;

/** @param {Visitor} visitor */
async function appPasswords(visitor) {
  await visitor.go("account");
  await visitor.sees("Access keys");
  assert.equal(await visitor.page.getByText("App passwords").count(), 0, "a server without WebDAV offers it");
  await withDrive(async (server, drive) => {
    const person = await server.person("dora");
    const guest = await guestAt(visitor, `${server.url}#/account`);
    await submit(guest, { id: person.name, secret: person.password });
    assert.equal(await guest.page.getByLabel("Address of the drive", { exact: true }).inputValue(), `${drive}/dav/`);
    await guest.page.getByText("Linux", { exact: true }).click();
    await guest.sees(`${drive.replace("http", "dav")}/dav/`);
    await guest.click("New app password");
    await guest.page.getByLabel("Device or program").fill("<b>Laptop");
    await guest.page.keyboard.press("Enter");
    const password = await guest.page.getByLabel("App password", { exact: true }).inputValue();
    assert.equal(await listing(drive, await guest.page.getByLabel("User name", { exact: true }).inputValue(), password), 207);
    await guest.page.keyboard.press("Escape");
    await guest.sees("<b>Laptop");
    await guest.isAccessible();
    await guest.picture("drive");
    await guest.click("Revoke");
    await guest.page.locator("dialog").getByRole("button", { name: "Revoke" }).click();
    await guest.sees("Make one for each device.");
    assert.equal(await listing(drive, person.name, password), 401);
  });
}

/** @param {Visitor} visitor */
const signInOfApp = (visitor) =>
  withDrive(async (server, drive) => {
    const person = await server.person("dora");
    const { login, poll } = await (await fetch(`${drive}/index.php/login/v2`, { method: "POST", headers: { "user-agent": "desk (Linux)" } })).json();
    const ask = () => fetch(poll.endpoint, { method: "POST", body: new URLSearchParams({ token: poll.token }) });
    const guest = await guestAt(visitor, login, { locale: "zh-CN", ...PHONE });
    await submit(guest, { id: person.name, secret: person.password });
    assert.equal(await guest.page.getByLabel("设备或程序").inputValue(), "desk (Linux)");
    await guest.isAccessible();
    await guest.picture("connect");
    assert.equal((await ask()).status, 404);
    await guest.click("授权");
    await guest.sees("应用已获得访问权限");
    const { loginName, appPassword } = await (await ask()).json();
    assert.equal(await listing(drive, loginName, appPassword), 207);
    // Older apps for Android wait until the page opens an address of their own.
    await guest.page.goto(`${drive}/index.php/login/flow`);
    await guest.page.getByLabel("设备或程序").waitFor();
    const opened = guest.page.evaluate(() => new Promise((resolve) => {
      /** @type {any} */ (globalThis).navigation.onnavigate = (/** @type {any} */ event) => {
        event.preventDefault();
        resolve(event.destination.url);
      };
    }));
    await guest.click("授权");
    const [start, password] = String(await opened).split("&password:");
    assert.equal(start, `nc://login/server:${drive}&user:${person.name}`);
    assert.equal(await listing(drive, person.name, password), 207);
  });

export const checks = process.env.HOLDALL_CONSOLE ? [] : [
  ["an app password is made, opens the drive, and is revoked", appPasswords, { person: true }],
  ["an app gets access through the browser", signInOfApp, { person: true }],
];

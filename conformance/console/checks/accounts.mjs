// Signing in and registering, as people do who have no administrator at hand.
import assert from "node:assert/strict";
import { guestAt, PHONE, submit } from "../guest.mjs";
import { Server } from "../server.mjs";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */

const PASSWORD = "First-pass1";

/** @param {Visitor} visitor */
async function invitation(visitor) {
  const { server, person } = visitor;
  const { code } = await server.api("POST", "invitations", { home: true });
  const address = `${server.url}#/invitation/${code}`;
  const guest = await guestAt(visitor, address, { locale: "zh-CN", ...PHONE });
  await guest.page.waitForURL(/#\/invitation$/);
  await guest.page.reload();
  for (const [name, password, again, sentence] of [
    ["wei", PASSWORD, "First-pass2", "两次输入的密码不一致"],
    ["wei", "Ab1", "Ab1", "密码太短，至少需要 8 个字符。"],
    ["wei", "onlyletters", "onlyletters", "密码太简单"],
    ["张三", PASSWORD, PASSWORD, "用户名最多 64 个字符"],
    [person.name, PASSWORD, PASSWORD, "该用户名已被使用"],
  ]) {
    await submit(guest, { name, password, again });
    await guest.sees(sentence);
  }
  await guest.isAccessible();
  await submit(guest, { name: "wei", password: PASSWORD, again: PASSWORD });
  await guest.page.waitForURL(/#\/files\/home-wei-/);
  assert.ok(!(await guest.page.evaluate(() => JSON.stringify(sessionStorage))).includes(code), "the tab keeps a used code");
  await (await guestAt(visitor, address, { locale: "zh-CN" })).sees("邀请已被使用");
}

/** @param {Visitor} visitor */
async function staying(visitor) {
  const { server, person } = visitor;
  const guest = await guestAt(visitor, server.url);
  const reopen = async () => {
    await guest.page.close();
    guest.page = await guest.context.newPage();
    await guest.page.goto(server.url);
  };
  /** @param {boolean} stays */
  const signIn = async (stays) => {
    await guest.page.getByLabel("Stay signed in").setChecked(stays);
    await submit(guest, { id: person.name, secret: person.password });
    await guest.page.waitForSelector("#main h1");
  };
  const stored = () => guest.page.evaluate(() => JSON.parse(localStorage.getItem("holdall-session") ?? "null"));
  /** @param {object} changes */
  const change = async (changes) => guest.page.evaluate((session) => localStorage.setItem("holdall-session", session), JSON.stringify({ ...(await stored()), ...changes }));
  await signIn(false);
  assert.equal(await stored(), null);
  await reopen();
  await signIn(true);
  const first = await stored();
  assert.ok(!JSON.stringify(first).includes(person.password));
  await change({ renewAt: 1 });
  await reopen();
  await guest.until(async () => assert.notEqual((await stored()).id, first.id));
  await reopen();
  await guest.page.locator(".account").click();
  await guest.click("Sign out");
  await guest.page.waitForSelector("input[name=id]");
  assert.equal(await stored(), null);
  await reopen();
  await signIn(true);
  await change({ expires: new Date(0).toISOString() });
  await reopen();
  await guest.page.waitForSelector("input[name=id]");
  assert.equal(await stored(), null);
}

/** @param {Visitor} visitor */
async function nextPerson(visitor) {
  const { page, server, person } = visitor;
  const next = await server.person("nadia");
  await visitor.go(`files/${person.home}/`);
  await page.evaluate(() => sessionStorage.removeItem("holdall-session")); // As when its time is over.
  await page.reload();
  await submit(visitor, { id: next.name, secret: next.password });
  await page.waitForURL(new RegExp(`#/files/${next.home}/`));
}

/** @param {Visitor} visitor */
async function plainHttp(visitor) {
  const { server } = visitor;
  const guest = await guestAt(visitor, server.url);
  await guest.page.waitForSelector("input[name=id]");
  assert.equal(await guest.page.getByText("not encrypted").count(), 0);
  // The browser asks nobody for this name: the server of the check answers in its place.
  const foreign = "http://files.example/";
  await guest.context.route(`${foreign}**`, async (route) => route.fulfill({ response: await route.fetch({ url: route.request().url().replace(foreign, server.url) }) }));
  await guest.page.goto(foreign);
  await guest.sees("This connection is not encrypted.");
  assert.match(await guest.page.innerText(".site"), /Holdall\s+files\.example/);
  await guest.isAccessible();
}

/** With the setting and the header of docs/guides/install.md. @param {Visitor} visitor */
async function attempts(visitor) {
  const server = await Server.start({ HOLDALL_TRUSTED_PROXIES: "127.0.0.1", HOLDALL_REGISTRATION: "true" });
  const from = (/** @type {string} */ client, path = "") => guestAt(visitor, server.url + path, { locale: "zh-CN", extraHTTPHeaders: { "x-forwarded-for": client } });
  try {
    const first = await from("192.0.2.1", "#/register");
    await submit(first, { name: "olga", password: PASSWORD, again: PASSWORD });
    await first.page.waitForURL(/#\/files\/home-olga-/);
    const stranger = await from("192.0.2.2");
    await submit(stranger, { id: "olga", secret: "wrong" });
    await stranger.sees("用户名或密码错误。");
    await stranger.until(async () => {
      await submit(stranger, {});
      assert.match(await stranger.page.innerText(".problem"), /^尝试次数过多，请在 \d+.*后重试。$/);
    }, 60);
    const owner = await from("192.0.2.1");
    await submit(owner, { id: "olga", secret: PASSWORD });
    await owner.page.waitForURL(/#\/files\/home-olga-/);
  } finally {
    await server.stop();
  }
}

export const checks = [
  ["an invitation survives a reload, and refusals are in the person's language", invitation, { person: true }],
  ["a person stays signed in only on request, until signing out", staying, { person: true }],
  ["the next person in a tab starts in the own home", nextPerson, { person: true }],
  ["plain HTTP with a foreign name has a warning", plainHttp, { person: true }],
  ...(process.env.HOLDALL_CONSOLE ? [] : [["behind a proxy, too many attempts stop only the stranger", attempts, { person: true }]]),
];

// People: passwords, invitations, home folders, users, groups and policies.
import assert from "node:assert/strict";
import { sign } from "../page/sigv4.js";
import { Provider } from "../provider.mjs";
import { REGION, ROOT, Server } from "../server.mjs";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */

const POLICY = JSON.stringify({ Version: "2012-10-17", Statement: [{ Effect: "Allow", Action: "s3:GetObject", Resource: "*" }] });

/** Opens the console for somebody else, with a storage of their own. @param {Visitor} visitor @param {string} url */
async function guest(visitor, url) {
  const context = await /** @type {any} */ (visitor.context.browser()).newContext({ locale: "en" });
  const page = await context.newPage();
  page.setDefaultTimeout(10_000);
  await page.goto(url);
  return page;
}

/** @param {import("playwright-core").Page} page @param {Record<string, string>} fields */
async function send(page, fields) {
  for (const [name, text] of Object.entries(fields)) await page.fill(`input[name=${name}]`, text);
  await page.click("form .primary");
}

/** @param {Visitor} visitor */
async function invitation(visitor) {
  const { page } = visitor;
  await visitor.go("invitations");
  await visitor.click("Invite");
  await visitor.isAccessible();
  await page.getByRole("dialog").getByRole("button", { name: "Invite" }).click();
  const link = await page.inputValue(".copyable input");
  const person = await guest(visitor, link);
  await person.waitForSelector("input[name=name]");
  assert.ok(!person.url().includes(link.slice(-20)), "the code stays in the address");
  await send(person, { name: "ines", password: "First-pass1", again: "First-pass1" });
  await person.waitForURL(/#\/files\/home-ines-/);
  const late = await guest(visitor, link);
  await late.getByText("The invitation was used or revoked").waitFor();
  await person.goto(`${visitor.server.url}#/people`);
  await person.getByText("the permission iam:ListUsers").waitFor();
}

/** @param {Visitor} visitor */
async function passwords(visitor) {
  const { page, server } = visitor;
  await visitor.go("people");
  await visitor.click("New user");
  await page.fill("dialog input[name=user]", "paula");
  await page.fill("dialog input[name=password]", "First-pass1");
  await page.getByRole("dialog").getByRole("button", { name: "New user" }).click();
  await page.locator("main a[href^='#/files/home-paula-']").waitFor();
  await visitor.isAccessible();
  const person = await guest(visitor, server.url);
  await send(person, { id: "paula", secret: "wrong" });
  await person.getByText("The name or the password is wrong.").waitFor();
  await send(person, { id: "paula", secret: "First-pass1" });
  await person.getByText("Choose a new password.").waitFor();
  await send(person, { next: "Second-pass2", again: "Second-pass2" });
  await person.waitForURL(/#\/files\/home-paula-/);
  // A link in a new tab needs no other sign-in.
  const tab = await person.context().newPage();
  await tab.goto(`${server.url}#/account`);
  await tab.getByRole("heading", { name: "My account" }).waitFor();
  await send(tab, { password: "Second-pass2", next: "Third-pass3", again: "Third-pass3" });
  await tab.getByText("Your password is changed.").waitFor();
  assert.equal(await tab.locator(".problem").count(), 0);
  await tab.getByRole("button", { name: "End all sessions" }).click();
  await tab.getByRole("dialog").getByRole("button", { name: "End all sessions" }).click();
  await person.getByRole("heading", { name: "Sign in" }).waitFor();

  const switchTo = async (/** @type {string} */ label) => {
    await visitor.click(label);
    await page.getByRole("dialog").getByRole("button", { name: label }).click();
  };
  await switchTo("Disable user");
  await visitor.sees("The user is disabled");
  await send(person, { id: "paula", secret: "Third-pass3" });
  await person.getByText("The name or the password is wrong.").waitFor();
  await switchTo("Enable user");
  await page.getByRole("button", { name: "Disable user" }).waitFor();
  await send(person, { id: "paula", secret: "Third-pass3" });
  await person.waitForURL(/#\/files\/home-paula-/);
}

/** @param {Visitor} visitor */
async function policies(visitor) {
  const { page } = visitor;
  await visitor.go("policies");
  await visitor.click("New policy");
  await page.fill("dialog input[name=policy]", "reader");
  await page.fill("dialog textarea", '{"Version": "2012-10-17"}');
  await page.locator("dialog .problem").waitFor();
  await page.fill("dialog textarea", POLICY);
  await page.getByText("The policy is valid.").waitFor();
  await visitor.isAccessible();
  await page.getByRole("dialog").getByRole("button", { name: "New policy" }).click();
  await page.getByRole("heading", { name: "reader" }).waitFor();
  await visitor.go("groups");
  await visitor.click("New group");
  await page.fill("dialog input[name=group]", "staff");
  await page.getByRole("dialog").getByRole("button", { name: "New group" }).click();
  await page.getByRole("heading", { name: "staff" }).waitFor();
  await visitor.click("Attach");
  await page.selectOption("dialog select", { label: "arn:aws:iam::000000000000:policy/reader" });
  await page.getByRole("dialog").getByRole("button", { name: "Attach" }).click();
  await page.locator("main a", { hasText: "reader" }).waitFor();
  await visitor.isAccessible();
  await visitor.go("simulator");
  await page.selectOption("select[name=kind]", "group");
  await send(page, { name: "staff", actions: "s3:GetObject s3:PutObject", resources: "arn:aws:s3:::bucket/key" });
  await visitor.until(async () => assert.match(await page.innerText("main .list"), /GetObject[^]*allowed[^]*reader, line 1[^]*PutObject[^]*not allowed/));
  await visitor.isAccessible();
}

/** Calls IAM as the root user. @param {Server} server @param {Record<string, string>} parameters */
async function iam(server, parameters) {
  const body = String(new URLSearchParams({ Version: "2010-05-08", ...parameters }));
  const headers = { "content-type": "application/x-www-form-urlencoded" };
  const request = { method: "POST", host: new URL(server.url).host, path: "/", headers, service: "iam", region: REGION, date: new Date() };
  const reply = await fetch(server.url, { method: "POST", headers: sign(request, ROOT, body), body });
  assert.equal(reply.status, 200, await reply.text());
}

/** @param {Visitor} visitor @param {string} secret of the client */
async function companyAccount(visitor, secret = "") {
  const provider = Object.assign(await Provider.start(), { secret });
  const account = "arn:aws:iam::000000000000";
  const server = await Server.start({
    HOLDALL_CONSOLE_ISSUER: provider.issuer,
    HOLDALL_CONSOLE_CLIENT_ID: "console",
    HOLDALL_CONSOLE_CLIENT_SECRET: secret,
    HOLDALL_CONSOLE_ROLE: `${account}:role/staff`,
    HOLDALL_CONSOLE_PROVIDER_LABEL: "Example Ltd",
  });
  try {
    const principal = { Federated: `${account}:oidc-provider/${new URL(provider.issuer).host}` };
    const trust = { Version: "2012-10-17", Statement: { Effect: "Allow", Principal: principal, Action: "sts:AssumeRoleWithWebIdentity" } };
    await iam(server, { Action: "CreateOpenIDConnectProvider", Url: provider.issuer, "ClientIDList.member.1": "console" });
    await iam(server, { Action: "CreateRole", RoleName: "staff", AssumeRolePolicyDocument: JSON.stringify(trust) });
    await iam(server, { Action: "AttachRolePolicy", RoleName: "staff", PolicyArn: "arn:aws:iam::aws:policy/AmazonS3FullAccess" });
    const person = await guest(visitor, server.url);
    await person.getByRole("button", { name: "Sign in with Example Ltd" }).click();
    await person.getByText("carla").first().waitFor();
    assert.equal(new URL(person.url()).search, "", "the answer stays in the address");
    // An answer that this tab has not asked for is refused.
    const other = await guest(visitor, `${server.url}?code=MQ&state=forged`);
    await other.getByText("This sign-in was started in another tab").waitFor();
  } finally {
    await server.stop();
    provider.stop();
  }
}

/** @param {Visitor} visitor */
async function providerOfMinio(visitor) {
  const provider = Object.assign(await Provider.start(), { secret: "the secret" });
  const server = await Server.start({
    MINIO_IDENTITY_OPENID_CONFIG_URL: `${provider.issuer}/.well-known/openid-configuration`,
    MINIO_IDENTITY_OPENID_CLIENT_ID: "console",
    MINIO_IDENTITY_OPENID_CLIENT_SECRET: provider.secret,
    MINIO_IDENTITY_OPENID_DISPLAY_NAME: "Example Ltd",
  });
  try {
    const person = await guest(visitor, server.url);
    await person.getByRole("button", { name: "Sign in with Example Ltd" }).click();
    await person.getByText("carla").first().waitFor();
    assert.equal(new URL(person.url()).pathname, "/", "the callback stays in the address");
    await person.goto(`${server.url}#/account`);
    await person.getByRole("heading", { name: "Access keys" }).waitFor();
    assert.equal(await person.locator("input[type=password]").count(), 0, "the page offers to change the password");
  } finally {
    await server.stop();
    provider.stop();
  }
}

/** A running console has its own settings. @type {[string, (visitor: Visitor) => Promise<void>][]} */
const WITH_OWN_SERVER = process.env.HOLDALL_CONSOLE ? [] : [
  ["a person signs in with a company account", (visitor) => companyAccount(visitor)],
  ["a person signs in with a company account whose client has a secret", (visitor) => companyAccount(visitor, "the secret")],
  ["a person signs in with a provider in the variables of MinIO", providerOfMinio],
];

/** @type {[string, (visitor: Visitor) => Promise<void>][]} */
export const checks = [
  ["an invited person creates a user and gets a home folder", invitation],
  ["a user chooses a password, ends all sessions, and is disabled", passwords],
  ...WITH_OWN_SERVER,
  ["policies are checked while somebody writes, and simulated", policies],
];

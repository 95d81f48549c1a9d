// Shares from strangers, and homes that were handed over.
import assert from "node:assert/strict";
import { asAdministrator, register } from "../accounts.mjs";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */
/** @typedef {import("../server.mjs").Server} Server */

/** @param {Visitor} administrator @param {Server} server */
async function strangers(administrator, server) {
  const visitor = await register(administrator, server, { name: "mei" });
  const { page } = visitor;
  await page.waitForSelector("#navigation");
  const share = async (/** @type {string} */ key) => {
    const { home, credentials } = await server.person("cy");
    await server.fill(home, { [key]: "x" });
    await server.api("PUT", "files/shares", { bucket: home, key, name: "mei", access: "read" }, credentials);
  };
  const answer = (/** @type {string} */ hasText, /** @type {string} */ name) => page.locator(".offers li", { hasText }).getByRole("button", { name }).click();
  for (const key of ["plan.txt", "<b>prize.exe", "old.txt"]) await share(key);
  await visitor.click("Shared with me");
  await answer("plan.txt", "Accept");
  await visitor.lists("plan.txt");
  await answer("<b>prize.exe", "Block sender");
  await visitor.answer("Block sender");
  await visitor.sees("Blocked senders");
  await visitor.isAccessible();
  await visitor.picture("offers");
  await page.evaluate(() => localStorage.setItem("holdall-language", "zh"));
  await page.setViewportSize({ width: 375, height: 740 });
  await page.reload();
  await visitor.sees("等待您确认");
  await visitor.picture("offers-phone");
  await answer("old.txt", "拒绝");
  await page.getByText("old.txt").waitFor({ state: "detached" });
  await answer("cy", "解除屏蔽");
  await page.locator(".offers li").waitFor({ state: "detached" });
  await Promise.all([page.waitForResponse((reply) => reply.request().method() === "PUT"), page.getByLabel("陌生人分享时先询问我").click()]);
  await share("sudden.txt");
  await page.reload();
  await visitor.lists("plan.txt", "sudden.txt");
}

/** @param {Visitor} visitor */
async function heir(visitor) {
  const { page, server, person } = visitor;
  const [former, friend] = [await server.person("cy"), await server.person("di")];
  await server.fill(former.home, { "plan.txt": "x" });
  await server.api("PUT", "files/offers", { asks_first: true }, friend.credentials);
  await server.call("POST", "-", `api/admin/v1/users/${former.name}/handover`, { query: { to: person.name }, body: "" });
  await visitor.click("Team folders");
  await visitor.sees("Handed over to you");
  await visitor.click(former.name);
  await visitor.act("plan.txt", "Share");
  await visitor.answer("With people");
  await page.getByLabel("User name").fill(friend.name);
  await visitor.answer("Add");
  await visitor.sees("Not accepted yet");
  await visitor.picture("offers-sender");
  assert.equal((await server.api("GET", "files/offers", undefined, friend.credentials)).offers[0].owner, person.name);
}

export const checks = [
  ["people who register accept, decline and block the shares of strangers", asAdministrator(strangers, { HOLDALL_REGISTRATION: "true" })],
  ["the heir of a home shares its files", heir, { person: true }],
];

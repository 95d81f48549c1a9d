// Finding files: in a folder, in all places, and among the recent ones.
import assert from "node:assert/strict";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */

const FILES = { "Work/Annual report 2026.pdf": "a", "Work/会议纪要.docx": "b", "other.txt": "c" };

/** @param {Visitor} visitor */
async function slowTyping(visitor) {
  const { page } = visitor;
  await visitor.has(FILES);
  const field = page.getByRole("searchbox");
  await field.pressSequentially("Annual report 2026", { delay: 230 });
  assert.equal(await field.inputValue(), "Annual report 2026");
  await visitor.lists("Annual report 2026.pdf");

  // The answer for one letter arrives just after the next letter.
  let release = () => {};
  const held = new Promise((resolve) => (release = () => resolve(undefined)));
  await page.route("**/api/files/search", (route) => held.then(() => route.continue()).catch(() => {}), { times: 1 });
  await Promise.all([page.waitForRequest("**/api/files/search"), field.fill("o")]);
  await page.keyboard.type("t");
  release();
  await visitor.lists("other.txt");
  assert.equal(await field.inputValue(), "ot");
  await visitor.click("My files");
  await visitor.lists("Work", "other.txt");
  assert.equal(await field.inputValue(), "");
}

/** @param {Visitor} visitor */
async function inputMethod(visitor) {
  const { page, context } = visitor;
  await visitor.has(FILES);
  /** @type {string[]} */
  const asked = [];
  page.on("request", (request) => void (request.url().endsWith("files/search") && asked.push(request.postDataJSON().text)));
  const protocol = await context.newCDPSession(page);
  await page.getByRole("searchbox").focus();
  for (const text of ["h", "hu", "hui", "hui y", "hui yi"]) {
    await protocol.send("Input.imeSetComposition", { text, selectionStart: text.length, selectionEnd: text.length });
    await page.waitForTimeout(260);
  }
  await protocol.send("Input.insertText", { text: "会议" });
  await visitor.lists("会议纪要.docx");
  assert.deepEqual([await page.getByRole("searchbox").inputValue(), asked], ["会议", ["会议"]]);
}

/** @param {Visitor} visitor */
async function everywhere(visitor) {
  const { page, server, person } = visitor;
  const other = await server.person("bo");
  await server.fill(other.home, { "Given/report.xlsx": "", "Private/report.txt": "" });
  await server.api("PUT", "files/shares", { bucket: other.home, key: "Given/", name: person.name, is_group: false, access: "read" }, other.credentials);
  await visitor.has(FILES);
  await server.call("PUT", person.home, "Old/report.pdf", { headers: { "x-amz-meta-mtime": String(Date.parse("2020-06-15") / 1000) } });
  await page.getByRole("searchbox").fill("REPORT");
  await visitor.lists("Annual report 2026.pdf", "report.pdf");
  await visitor.click("Search in all places");
  await visitor.lists("Annual report 2026.pdf", "report.xlsx", "report.pdf");
  await visitor.sees("My files/Work");
  await visitor.isAccessible();
  await page.getByLabel("Kind").selectOption("PDF");
  await visitor.lists("Annual report 2026.pdf", "report.pdf");
  await page.getByLabel("From date").fill("2021-01-01");
  await visitor.lists("Annual report 2026.pdf");
  await page.getByLabel("From date").fill("");
  await page.getByLabel("To date").fill("2020-12-31");
  await visitor.lists("report.pdf");
  await visitor.act("report.pdf", "Open its folder");
  await page.getByRole("heading", { name: "Old" }).waitFor();
  await page.goBack();
  await visitor.until(async () => assert.equal(await page.getByRole("searchbox").inputValue(), "REPORT"));
  assert.equal(await page.getByLabel("To date").inputValue(), "2020-12-31");

  await visitor.click("Recent");
  await visitor.until(async () => assert.deepEqual([(await visitor.names())[0], (await visitor.names()).length], ["report.pdf", 5]));
  await visitor.isAccessible();
}

export const checks = [
  ["the field keeps every letter of slow typing", slowTyping, { person: true }],
  ["the field waits for an input method", inputMethod, { person: true }],
  ["all places are searched, by name, kind and date", everywhere, { person: true }],
];

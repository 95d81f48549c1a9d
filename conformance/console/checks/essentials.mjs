// The one journey that `make test` runs. It waits for events only, and bounds no time.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { guestAt } from "../guest.mjs";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */

const NAME = "报告 & 100%.bin";

/** Checks the name and the content of the download that a click begins. @param {Visitor} visitor @param {() => Promise<void>} click @param {Buffer} content */
async function downloads({ page }, click, content) {
  const [file] = await Promise.all([page.waitForEvent("download"), click()]);
  assert.equal(file.suggestedFilename(), NAME);
  assert.ok(Buffer.concat(await (await file.createReadStream()).toArray()).equals(content), "the download has other bytes");
}

/** @param {Visitor} visitor */
async function journey(visitor) {
  const { page, server, person } = visitor;
  const content = randomBytes(300_000);
  await page.locator("main .empty").waitFor();
  await page.locator("main input[type=file]").first().setInputFiles({ name: NAME, mimeType: "application/octet-stream", buffer: content });
  await visitor.lists(NAME);
  assert.ok((await server.call("GET", person.home, NAME)).body.equals(content), "the object has other bytes");
  await downloads(visitor, () => visitor.act(NAME, "Download"), content);

  await visitor.act(NAME, "Share");
  await visitor.answer("Create link");
  const address = await page.getByRole("dialog").getByRole("textbox", { name: "Link" }).inputValue();
  await visitor.picture("essentials");
  const guest = await guestAt(visitor, address);
  await guest.sees(NAME);
  await downloads(guest, () => guest.click("Download"), content);
}

// Other steps of `make test` can take the processors for a long time.
export const checks = [["a person signs in, uploads a file, downloads it, and shares it with a guest", journey, { person: true, patience: 120 }]];

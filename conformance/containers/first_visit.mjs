// The first visit of a site in Chromium: creates the administrator, uploads and downloads a file, and prints credentials for other clients.
//
// Usage: node first_visit.mjs LINK NAME FILE COPY, with playwright-core in NODE_PATH and the browser in CHROMIUM
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { basename } from "node:path";

const { chromium } = createRequire(import.meta.url)("playwright-core");
const [link, name, file, copy] = process.argv.slice(2);
const PASSWORD = "First-pass1";

const browser = await chromium.launch({ executablePath: process.env.CHROMIUM });
const page = await browser.newPage({ locale: "en" });
const errors = [];
page.on("pageerror", (error) => errors.push(error.stack));
page.setDefaultTimeout(120_000);

const click = (name, role = "button") => page.getByRole(role, { name, exact: true }).click();
const read = (name) => page.getByRole("textbox", { name, exact: true }).inputValue();
const go = (address) => page.goto(new URL(`/#/${address}`, link).href);

async function register() {
  await page.goto(link);
  await page.fill("input[name=name]", name);
  for (const field of await page.locator("input[type=password]").all()) await field.fill(PASSWORD);
  const [reply] = await Promise.all([page.waitForResponse("**/-/api/register"), page.click("form .primary")]);
  assert.ok((await reply.json()).administrator, "the first user is no administrator");
  await page.waitForSelector("#main h1");
}

async function createCredentials() {
  await go("account");
  await click("New app password");
  await page.getByLabel("Device or program").fill("Laptop");
  await page.keyboard.press("Enter");
  const password = await read("App password");
  await page.keyboard.press("Escape");
  await click("New access key");
  await page.getByRole("dialog").locator(".primary").click();
  const key = { id: await read("Access key"), secret: await read("Secret key") };
  const place = { endpoint: await read("Endpoint"), home: await read("Bucket of “My files”") };
  await page.keyboard.press("Escape");
  return { password, ...key, ...place };
}

async function transfer(home) {
  await go(`files/${home}/`);
  await page.waitForSelector("main .empty");
  await page.locator("main input[type=file]").first().setInputFiles(file);
  await click(`Actions for ${basename(file)}`);
  const [download] = await Promise.all([page.waitForEvent("download"), click("Download", "menuitem")]);
  await download.saveAs(copy);
}

try {
  await register();
  const credentials = await createCredentials();
  await transfer(credentials.home);
  assert.deepEqual(errors, []);
  console.log(JSON.stringify(credentials));
} catch (error) {
  console.error(`${error.message}\nThe page shows: ${await page.innerText("body").catch(String)}`);
  process.exitCode = 1;
} finally {
  await browser.close();
}

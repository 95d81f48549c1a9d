// Pictures for docs/guides/console.md: CONSOLE_IMAGES=docs/images conformance/run.sh console/images
import { photo } from "../samples.mjs";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */

/** @param {Visitor} visitor */
async function pictures(visitor) {
  const { page, server } = visitor;
  /** @param {string} name */
  const take = (name) => page.screenshot({ path: `${process.env.CONSOLE_IMAGES}/console-${name}.png`, animations: "disabled" });
  const text = (/** @type {number} */ size) => "Minutes of the meeting\n".repeat(size / 23);
  await visitor.signInAs(await server.person("ada", { quota: 20e6 }));
  await visitor.has({
    "Holiday/": "", "Invoices/1": "", "Projects/1": "", "budget.xlsx": text(183_000), "interview.mp3": text(920_000), "minutes.txt": text(4200),
    "offer.pdf": text(88_000), "sunset.jpg": await photo(visitor, 1, 1200, 800), "website.zip": text(2_400_000), "报告.docx": text(52_000),
  });
  await page.setViewportSize({ width: 1080, height: 660 });
  await page.locator(".thumb img").waitFor();
  await take("files");
  for (let seed = 0; seed < 8; seed++) await server.fill(visitor.person.home, { [`Holiday/IMG_${2041 + seed}.jpg`]: await photo(visitor, seed, 800, 600) });
  await visitor.click("Holiday");
  await page.locator(".tiles img").nth(7).waitFor();
  await page.mouse.move(0, 0);
  await take("photos");
  await visitor.click("My files");
  await visitor.sees("sunset.jpg");
  await page.locator("main input[type=file]").first().setInputFiles([
    { name: "minutes.txt", mimeType: "text/plain", buffer: Buffer.from("other minutes") },
    { name: "agenda.txt", mimeType: "text/plain", buffer: Buffer.from("agenda") },
  ]);
  await visitor.sees("exists already");
  await visitor.sees("agenda.txt");
  await take("uploads");
  await page.reload();
  await visitor.act("offer.pdf", "Share");
  await visitor.sees("The link expires");
  await take("sharing");
  await page.keyboard.press("Escape");
  await visitor.signOut();
  await visitor.signIn();
  await visitor.go("overview");
  await visitor.sees("Your data is not fully protected");
  await page.locator("dd").getByText("…").first().waitFor({ state: "detached" });
  await take("overview");
}

/** @type {[string, (visitor: Visitor) => Promise<void>][]} */
export const checks = process.env.CONSOLE_IMAGES ? [["pictures are taken", pictures]] : [];

// Pictures for docs/console.md: CONSOLE_IMAGES=docs/images conformance/run.sh console/images
import { crc32, deflateSync } from "node:zlib";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */

/** A picture of a sunset, as PNG. @param {number} width @param {number} height */
function sunset(width, height) {
  const rows = Buffer.alloc(height * (1 + 3 * width));
  for (let y = 0; y < height; y++) {
    for (let x = 0; x < width; x++) {
      const sun = Math.hypot(x - width / 2, y - height * 0.6) < height / 6 && y < height * 0.7;
      const sea = y >= height * 0.7;
      rows.set(sun ? [255, 214, 130] : sea ? [30, 70, 100 - (y % 9)] : [250 - (y * 60) / height, 120 + (y * 90) / height, 110], y * (1 + 3 * width) + 1 + 3 * x);
    }
  }
  /** @param {string} type @param {Buffer} data */
  const chunk = (type, data) => {
    const body = Buffer.concat([Buffer.from(type), data]);
    const [length, checksum] = [Buffer.alloc(4), Buffer.alloc(4)];
    length.writeUInt32BE(data.length);
    checksum.writeUInt32BE(crc32(body));
    return Buffer.concat([length, body, checksum]);
  };
  const header = Buffer.alloc(13);
  header.writeUInt32BE(width, 0);
  header.writeUInt32BE(height, 4);
  header.set([8, 2, 0, 0, 0], 8);
  return Buffer.concat([Buffer.from("\x89PNG\r\n\x1a\n", "latin1"), chunk("IHDR", header), chunk("IDAT", deflateSync(rows)), chunk("IEND", Buffer.alloc(0))]);
}

/** @param {Visitor} visitor */
async function pictures(visitor) {
  const { page, server } = visitor;
  /** @param {string} name */
  const take = (name) => page.screenshot({ path: `${process.env.CONSOLE_IMAGES}/console-${name}.png`, animations: "disabled" });
  const text = (/** @type {number} */ size) => "Minutes of the meeting\n".repeat(size / 23);
  await visitor.signInAs(await server.person("ada", { quota: 20e6 }));
  await visitor.has({
    "Holiday/1.jpg": "", "Invoices/1": "", "Projects/1": "", "budget.xlsx": text(183_000), "interview.mp3": text(920_000), "minutes.txt": text(4200),
    "offer.pdf": text(88_000), "sunset.png": sunset(900, 500), "website.zip": text(2_400_000), "报告.docx": text(52_000),
  });
  await page.setViewportSize({ width: 1080, height: 620 });
  await visitor.sees("sunset.png");
  await take("files");
  await page.getByRole("button", { name: "sunset.png", exact: true }).click();
  await page.locator("dialog img").waitFor();
  await take("preview");
  await visitor.click("Close");
  await page.locator("main input[type=file]").first().setInputFiles([
    { name: "minutes.txt", mimeType: "text/plain", buffer: Buffer.from("other minutes") },
    { name: "agenda.txt", mimeType: "text/plain", buffer: Buffer.from("agenda") },
  ]);
  await visitor.sees("exists already");
  await visitor.sees("agenda.txt");
  await take("uploads");
  await page.reload();
  await visitor.act("offer.pdf", "Share");
  await visitor.sees("The link ends");
  await take("sharing");
  await page.keyboard.press("Escape");
  await visitor.signOut();
  await visitor.signIn();
  await visitor.go("overview");
  await visitor.sees("Everything is fine");
  await take("overview");
}

/** @type {[string, (visitor: Visitor) => Promise<void>][]} */
export const checks = process.env.CONSOLE_IMAGES ? [["pictures are taken", pictures]] : [];

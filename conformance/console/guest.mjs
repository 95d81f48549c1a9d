// People without a session, beside the visitor of a check.
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { Visitor } from "./visitor.mjs";

/** @type {typeof import("jsqr").default} */
const jsQR = createRequire(import.meta.url)("jsqr");

export const PHONE = { viewport: { width: 390, height: 780 }, hasTouch: true };

/**
 * Opens an address with a storage of its own. The guest leaves with the visitor, who also gets the errors of its scripts.
 * @param {Visitor} visitor @param {string} address @param {import("playwright-core").BrowserContextOptions} [options]
 */
export async function guestAt(visitor, address, options = {}) {
  const browser = /** @type {import("playwright-core").Browser} */ (visitor.context.browser());
  const context = await browser.newContext({ locale: "en", acceptDownloads: true, viewport: { width: 1280, height: 800 }, ...options });
  visitor.context.on("close", () => void context.close().catch(() => {}));
  context.setDefaultTimeout(1000 * visitor.patience);
  context.on("weberror", (error) => visitor.errors.push(String(error.error().stack)));
  const guest = new Visitor(visitor.server, context, await context.newPage());
  await guest.page.goto(address);
  return guest;
}

/** Fills in the fields of a form by their names, and sends it. @param {{ page: import("playwright-core").Page }} guest @param {Record<string, string>} fields */
export async function submit({ page }, fields) {
  for (const [name, text] of Object.entries(fields)) await page.fill(`input[name=${name}]`, text);
  await page.click("form .primary");
}

/** Moves a finger across the middle of the screen. @param {Visitor} guest @param {number} right @param {number} [down] */
export async function swipe({ context, page }, right, down = 0) {
  const device = await context.newCDPSession(page);
  for (const [type, part] of /** @type {const} */ ([["touchStart", -0.5], ["touchMove", 0], ["touchMove", 0.5], ["touchEnd", 0.5]])) {
    await device.send("Input.dispatchTouchEvent", { type, touchPoints: type === "touchEnd" ? [] : [{ x: 195 + part * right, y: 390 + part * down }] });
  }
}

/** Reads the QR code on a page from its pixels, with a decoder that shares no code with the encoder. @param {Visitor} visitor */
export async function scan({ page }) {
  const picture = await page.locator("svg.qr").screenshot({ animations: "disabled" });
  const { data, width, height } = await page.evaluate(async (bytes) => {
    const image = await createImageBitmap(new Blob([new Uint8Array(bytes)]));
    const canvas = /** @type {OffscreenCanvasRenderingContext2D} */ (new OffscreenCanvas(image.width, image.height).getContext("2d"));
    canvas.drawImage(image, 0, 0);
    return { data: canvas.getImageData(0, 0, image.width, image.height).data.join(), width: image.width, height: image.height };
  }, [...picture]);
  const code = jsQR(Uint8ClampedArray.from(data.split(","), Number), width, height, { inversionAttempts: "dontInvert" });
  assert.ok(code, "the QR code cannot be read");
  return code.data;
}

// Files that look like those of people: photos, a PDF, odd names, and a home that is full of them.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";

/** @typedef {import("./visitor.mjs").Visitor} Visitor */

/** Paints hills and a lake, with the grain of a camera. It runs in the browser. @param {[number, number, number]} arguments */
async function paint([seed, width, height]) {
  let state = 7919 * (seed + 3);
  const random = () => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647;
  const [top, glow, land, light] = [[212, 200, 130, 52], [255, 28, 275, 34], [200, 45, 75, 58], [228, 330, 235, 26], [190, 170, 165, 48], [340, 35, 15, 50], [218, 215, 215, 66]][seed % 7];
  const canvas = new OffscreenCanvas(width, height);
  const pen = /** @type {OffscreenCanvasRenderingContext2D} */ (canvas.getContext("2d"));
  /** @param {CanvasGradient} gradient @param {string[]} colours */
  const shade = (gradient, ...colours) => {
    colours.forEach((colour, index) => gradient.addColorStop(index / (colours.length - 1), colour));
    pen.fillStyle = gradient;
  };
  const shore = Math.round(height * (0.6 + 0.15 * random()));
  shade(pen.createLinearGradient(0, 0, 0, 0.8 * shore), `hsl(${top} 65% ${light}%)`, `hsl(${glow} 90% 80%)`);
  pen.fillRect(0, 0, width, height);
  const [x, y] = [width * (0.25 + 0.5 * random()), shore * (0.25 + 0.25 * random())];
  shade(pen.createRadialGradient(x, y, width / 50, x, y, width / 6), "#fffbe8", "#ffe9b844", "#ffe9b818", "#ffe9b800");
  pen.fillRect(0, 0, width, shore);
  for (let layer = 0; layer < 4; layer++) {
    let ridge = [random(), random(), random()];
    for (let roughness = 0.8; ridge.length < 500; roughness *= 0.56) {
      ridge = ridge.flatMap((level, index, all) => (index ? [(level + all[index - 1]) / 2 + roughness * (random() - 0.5), level] : [level]));
    }
    pen.beginPath();
    pen.moveTo(0, shore);
    ridge.forEach((level, index) => pen.lineTo((width * index) / (ridge.length - 1), shore * (1 - (0.5 - 0.12 * layer) * (0.45 + 0.7 * level))));
    pen.lineTo(width, shore);
    shade(pen.createLinearGradient(0, shore * (0.4 + 0.14 * layer), 0, shore), `hsl(${land + 20 - 8 * layer} 32% ${52 - 12 * layer}%)`, `hsl(${land} 28% ${70 - 17 * layer}%)`);
    pen.fill();
  }
  pen.setTransform(1, 0, 0, -1, 0, 2 * shore);
  pen.drawImage(canvas, 0, 0, width, shore, 0, 0, width, shore);
  pen.resetTransform();
  shade(pen.createLinearGradient(0, shore, 0, height), "#ffffff30", "#06203cb0");
  pen.fillRect(0, shore, width, height);
  pen.fillStyle = "#ffffff14";
  for (let wave = 0; wave < 900; wave++) pen.fillRect(width * random(), shore + (height - shore) * random() ** 2, (width / 12) * random(), height / 700);
  const grain = new ImageData(509, 509);
  for (let at = 0; at < grain.data.length; at += 4) grain.data.fill(random() < 0.5 ? 0 : 255, at, at + 3)[at + 3] = 14 * random();
  pen.fillStyle = /** @type {CanvasPattern} */ (pen.createPattern(await createImageBitmap(grain), "repeat"));
  pen.fillRect(0, 0, width, height);
  const reader = new FileReader();
  reader.readAsDataURL(await canvas.convertToBlob({ type: "image/jpeg", quality: 0.9 }));
  await new Promise((resolve) => (reader.onload = resolve));
  return String(reader.result).split(",")[1];
}

/** A JPEG; by default one of 12 megapixels. @param {Visitor} visitor @param {number} seed */
export const photo = async ({ page }, seed, width = 4000, height = 3000) =>
  Buffer.from(await page.evaluate(paint, /** @type {[number, number, number]} */ ([seed, width, height])), "base64");

/** A small file with the metadata of a camera. */
export const seed = (/** @type {string} */ name) => readFileSync(`${process.env.HOLDALL_SOURCE}/tests/fuzz/seeds/capture/${name}`);

/** Gives a JPEG the EXIF data of the seed, with another day. @param {Buffer} jpeg @param {string} day */
export function takenOn(jpeg, day) {
  const dated = Buffer.from(seed("photo.jpg").toString("latin1").replace("2015:06:07", day), "latin1");
  const start = dated.indexOf("Exif") - 4;
  return Buffer.concat([jpeg.subarray(0, 2), dated.subarray(start, start + 2 + dated.readUInt16BE(start + 2)), jpeg.subarray(2)]);
}

const PACK = `import io, json, sys, zipfile
zipfile.ZIP64_LIMIT, out = int(sys.argv[1]), io.BytesIO()
with zipfile.ZipFile(out, "w") as archive:
    for name, content in json.load(sys.stdin):
        archive.writestr(name, bytes(content["data"]), 0 if name.endswith("jpg") else 8)
sys.stdout.buffer.write(out.getvalue())`;

/** An archive from Python. @param {Record<string, string | Buffer>} files */
export const zipOf = (files, isZip64 = false) =>
  execFileSync("python3", ["-c", PACK, isZip64 ? "1" : "1000000000"], { input: JSON.stringify(Object.entries(files).map(([name, content]) => [name, Buffer.from(content)])) });

/** A PDF with these objects, which are numbered from 1. @param {string[]} objects */
function pdfOf(objects) {
  let text = "%PDF-1.5\n";
  const places = objects.map((object, index) => {
    const place = text.length;
    text += `${index + 1} 0 obj\n${object}\nendobj\n`;
    return `${String(place).padStart(10, "0")} 00000 n \n`;
  });
  const size = objects.length + 1;
  return `${text}xref\n0 ${size}\n0000000000 65535 f \n${places.join("")}trailer<</Size ${size}/Root 1 0 R>>\nstartxref\n${text.length}\n%%EOF`;
}

const stream = (/** @type {string} */ content, more = "") => `<<${more}/Length ${content.length}>>stream\n${content}\nendstream`;
const HEAD = "0 .4 .4 rg 0 742 595 100 re f 1 g BT /A 30 Tf 50 780 Td (Annual report) Tj ET 0 g BT /B 24 Tf 50 690 Td <BBE1D2E9BCCDD2AA> Tj ET";

/** Twelve pages. The Chinese text is in GBK without a font, as in old documents, and the image on the last page is damaged. */
export const REPORT = pdfOf([
  "<</Type/Catalog/Pages 2 0 R>>",
  `<</Type/Pages/Count 12/Kids[${Array.from({ length: 12 }, (_, index) => `${8 + index} 0 R`).join(" ")}]/MediaBox[0 0 595 842]/Resources<</Font<</A 3 0 R/B 4 0 R>>/XObject<</I 5 0 R>>>>>>`,
  "<</Type/Font/Subtype/Type1/BaseFont/Helvetica>>",
  "<</Type/Font/Subtype/Type0/BaseFont/STSong-Light/Encoding/GBK-EUC-H/DescendantFonts[<</Type/Font/Subtype/CIDFontType0/BaseFont/STSong-Light" +
    "/CIDSystemInfo<</Registry(Adobe)/Ordering(GB1)/Supplement 2>>/FontDescriptor<</Type/FontDescriptor/FontName/STSong-Light/Flags 6>>>>]>>",
  stream("damaged", "/Subtype/Image/Width 300/Height 300/ColorSpace/DeviceRGB/BitsPerComponent 8/Filter/JPXDecode"),
  stream(HEAD),
  stream(`${HEAD} 300 0 0 300 50 300 cm /I Do`),
  ...Array.from({ length: 12 }, (_, index) => `<</Type/Page/Parent 2 0 R/Contents ${index < 11 ? 6 : 7} 0 R>>`),
]);

export const ODD_NAMES = [
  " space at both ends ", "100% #1 + a?b&c=d.txt", "<b>bold<b>.txt", "back\\slash.txt", "caf\u00e9.txt", "cafe\u0301.txt", `"double" 'single'.txt`,
  "تقرير.txt", "会议纪要.txt", "😀 party 🎉.txt", `${"a very long name ".repeat(9)}.txt`,
];

export const PHOTOS = Array.from({ length: 300 }, (_, index) => `IMG_20260712_${101_500 + 7 * index}.jpg`);
export const MANY = Array.from({ length: 20_000 }, (_, index) => `Invoice ${String(index + 1).padStart(5, "0")}.txt`);

/** Photos that differ. The others are copies. */
const DISTINCT = 13;

/** @param {Visitor} visitor */
async function fillHome(visitor) {
  const { server } = visitor;
  const person = await server.person("mei", { quota: 5e9 });
  for (const [index, name] of PHOTOS.entries()) {
    const source = { "x-amz-copy-source": `${person.home}/Photos/${PHOTOS[index % DISTINCT]}` };
    const size = index % 5 === 3 ? [3000, 4000] : [];
    await server.call("PUT", person.home, `Photos/${name}`, index < DISTINCT ? { body: await photo(visitor, index, ...size) } : { headers: source });
  }
  await server.fill(person.home, Object.fromEntries(MANY.map((name) => [`Invoices/${name}`, name])));
  await server.fill(person.home, Object.fromEntries(ODD_NAMES.map((name) => [`Odd 100% #名/${name}`, `This is ${name}`])));
  const bytes = (/** @type {number} */ size) => Buffer.alloc(size, 1);
  await server.fill(person.home, {
    "Annual report 2026.pdf": REPORT, "Budget.xlsx": bytes(183_000), "Interview.mp3": bytes(920_000), "Lake.jpg": await photo(visitor, 15, 1600, 1200),
    "Notes.md": "# Trip\n\n- [x] tickets\n- [ ] **boat**\n", "Website.zip": bytes(2_400_000), "会议纪要.docx": bytes(52_000),
  });
  return person;
}

/** @type {ReturnType<typeof fillHome> | undefined} */
let owner;

/** The person who has 300 photos, 20,000 files and odd names. All checks share this home, and leave its files as they are. @param {Visitor} visitor */
export const collector = (visitor) => (owner ??= fillHome(visitor));

// A small office as the content of screenshots. Its files are made with vips, ffmpeg and LibreOffice.
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ODD_NAMES, photo, PHOTOS, REPORT, takenOn, zipOf } from "./samples.mjs";
import { ROOT } from "./server.mjs";

/** @typedef {import("./visitor.mjs").Visitor} Visitor */
/** @typedef {import("./server.mjs").Server} Server */
/** @typedef {import("./server.mjs").Person} Person */

const NOTES = "# Trip to the lake\n\nWe leave on **Friday** at nine. 周五九点出发。\n\n- [x] tickets\n- [ ] boat\n\n| day | plan |\n|---|---|\n| Friday | walk to the hut |\n| Saturday | 划船 |\n";
const BUDGET = "Item,January,February,March\nRent,2400,2400,2400\nTravel,830,1210,415\nPrinting,96,40,372\n";
const MINUTES = `\ufeff会议纪要 Minutes\n\n${"The new office opens in March. Li orders the desks.\n新办公室三月启用，由李伟订购办公桌。\n\n".repeat(9)}`;
const DAYS = ["2026:07:12", "2026:07:11", "2026:05:02", "2025:12:24"];

/** @param {Visitor} visitor @param {string} cwd a folder for temporary files @returns {Promise<Record<string, string | Buffer>>} */
async function filesOfHome(visitor, cwd) {
  const photos = await Promise.all(Array.from({ length: 7 }, (_, index) => (index === 3 ? photo(visitor, index, 900, 1200) : photo(visitor, index, 1400, 1050))));
  for (const [name, content] of Object.entries({ "a.jpg": photos[5], "a.csv": BUDGET, "a.txt": MINUTES })) writeFileSync(join(cwd, name), content);
  /** @param {string} name @param {string} command */
  const made = (name, command) => {
    execFileSync("sh", ["-c", command], { cwd, env: { ...process.env, HOME: cwd }, stdio: "pipe" });
    return readFileSync(join(cwd, name));
  };
  const film = made("a.mp4", "ffmpeg -loop 1 -r 1 -i a.jpg -t 3 -s 640x480 -pix_fmt yuv420p -metadata creation_time=2026-07-12T09:00:00Z a.mp4");
  const archive = zipOf({ "images/lake.jpg": photos[0], "index.html": "<h1>Lake</h1>", "说明.md": NOTES });
  return {
    ...Object.fromEntries(PHOTOS.slice(0, 16).map((name, index) => [`Photos/${name}`, takenOn(photos[index % 7], DAYS[index % 4])])),
    ...Object.fromEntries(ODD_NAMES.map((name) => [`Odd 100% #名/${name}`, `This is ${name}`])),
    ...Object.fromEntries(Array.from({ length: 40 }, (_, index) => [`Invoices/Invoice ${index + 1}.pdf`, REPORT])),
    [`Photos/${PHOTOS[0].replace("jpg", "mov")}`]: film,
    "Photos/Boat.mp4": film,
    "Photos/Dusk.heic": made("a.heic", "vips copy a.jpg 'a.heic[effort=0]'"),
    "Photos/Dusk.tif": made("a.tif", "vips copy a.jpg a.tif"),
    "Work/Budget.xlsx": made("a.xlsx", "soffice --headless --convert-to xlsx a.csv"),
    "Work/会议纪要.docx": made("a.docx", "soffice --headless --convert-to docx a.txt"),
    "Work/Costs.csv": BUDGET,
    "Work/Plan.md": NOTES,
    "Work/Slides.pptx": "damaged",
    "Work/Website.zip": archive,
    "Work/Website (2).zip": archive.subarray(0, -30),
    "Annual report 2026.pdf": REPORT,
    "Interview.mp3": made("a.mp3", "ffmpeg -f lavfi -i anullsrc -t 40 a.mp3"),
    "Lake.jpg": takenOn(photos[2], DAYS[3]),
    "Notes.md": NOTES,
    "Drafts/Letter.md": NOTES,
    "Old budget.csv": BUDGET,
  };
}

/** Registers people, who then share, change and delete files. @param {Visitor} visitor @param {Server} server */
export async function populate(visitor, server) {
  await server.iam("CreateGroup", { GroupName: "office" });
  /** @param {string} name @param {string} display_name */
  const register = async (name, display_name) => {
    const person = await server.person(name, { quota: 10 * 2 ** 30, groups: ["office"] });
    await server.api("PUT", "account", { display_name }, person.credentials);
    return person;
  };
  const [person, friend, newcomer] = [await register("mei", "Mei Chen"), await register("li", "李伟"), await register("lisa", "Lisa Oberhausen-Whitfield")];
  /** @param {{ credentials: Person["credentials"] }} author @param {string} bucket @param {Record<string, string | Buffer>} files */
  const put = async ({ credentials }, bucket, files, headers = {}) => {
    for (const [key, body] of Object.entries(files)) await server.call("PUT", bucket, key, { body, credentials, headers });
  };
  /** @param {Person} owner @param {string} key @param {Person} recipient */
  const share = ({ home, credentials }, key, { name }) => server.api("PUT", "files/shares", { bucket: home, key, name, access: "change" }, credentials);
  /** @param {string} key @returns {Promise<string>} */
  const link = async (key, settings = {}) => (await server.api("POST", "share-links", { bucket: person.home, key, access: "read", ...settings }, person.credentials)).token;

  await put(person, person.home, await filesOfHome(visitor, server.folder));
  await server.api("POST", "files/delete", { bucket: person.home, keys: ["Drafts/", "Old budget.csv"] }, person.credentials);
  await share(person, "Work/", friend);
  await put(friend, person.home, { "Work/Plan.md": `${NOTES}\n记得带伞。\n` });
  await put(friend, friend.home, { "Recipes/Noodles.md": "# Noodles", "Tickets.pdf": REPORT });
  await share(friend, "Recipes/", person);
  await server.api("PUT", "files/offers", { asks_first: true }, person.credentials);
  await share(friend, "Tickets.pdf", person);
  const stranger = await server.person("tom");
  await put(stranger, stranger.home, { "Price list.pdf": REPORT });
  await share(stranger, "Price list.pdf", person);
  const inbox = await link("Work/", { access: "upload" });
  await put(await server.api("POST", "share-links-open", { token: inbox }), person.home, { "Work/Offer.pdf": REPORT }, { "if-none-match": "*" });
  const { bucket } = await server.api("PUT", "files/teams", { name: "Design", quota: 20e9 });
  await server.api("PUT", "files/shares", { bucket, key: "", name: "office", is_group: true, access: "change" });
  await put(friend, bucket, { "Brochure.pdf": REPORT });
  return { person, friend, newcomer, link, inbox };
}

/** Sets up what administrators see. @param {Server} server @param {Server} standby */
export async function operate(server, standby) {
  /** @param {string} method @param {string} path @param {object} body */
  const admin = (method, path, body) => server.call(method, "-", `api/admin/v1/${path}`, { headers: { "content-type": "application/json" }, body: JSON.stringify(body) });
  for (const name of ["records", "records-copy"]) await server.call("PUT", name, "", { headers: { "x-amz-bucket-object-lock-enabled": "true" } });
  await server.call("PUT", "records", "2026.csv", { body: BUDGET, headers: { "x-amz-tagging": "year=2026" } });
  const Statement = [{ Effect: "Allow", Action: "s3:GetObject", Resource: "arn:aws:s3:::records/*" }];
  await server.iam("CreatePolicy", { PolicyName: "read-records", PolicyDocument: JSON.stringify({ Version: "2012-10-17", Statement }) });
  await admin("POST", "accounts", { name: "branch", email: "branch@example.com" });
  await admin("PUT", "event-targets/indexer", { url: `${standby.url}events` });
  await admin("POST", "replication-targets", { bucket: "records", url: `http://127.0.0.1:${server.ports[0]}/records-copy`, access_key: ROOT.id, secret_key: ROOT.secret });
  await admin("POST", "backups", { target: { location: join(server.folder, "backups") }, every: "1d", keep: 7 });
  await admin("PUT", "site/standby", { url: `http://127.0.0.1:${standby.ports[1]}` });
}

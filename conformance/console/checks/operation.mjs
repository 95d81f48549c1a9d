// Pages for operators: what is missing, backups, the second site, settings and logs.
import assert from "node:assert/strict";
import { statfsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fillIn, personWith, signIn } from "../accounts.mjs";
import { guestAt, submit } from "../guest.mjs";
import { ROOT, Server } from "../server.mjs";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */

/** Runs a check as the root user of a server of its own. @param {(root: Visitor, server: Server) => Promise<void>} check @param {Record<string, string>} [settings] */
const asRoot = (check, settings = {}, volumes = 1) => async (/** @type {Visitor} */ visitor) => {
  const server = await Server.start(settings, volumes);
  try {
    const root = await guestAt(visitor, server.url);
    root.patience = visitor.patience;
    await root.signIn();
    await check(root, server);
  } finally {
    await server.stop();
  }
};

/** @param {Visitor} visitor @param {string} verdict @param {string[]} missing */
async function overviewSays(visitor, verdict, missing) {
  await visitor.go("overview");
  await visitor.until(async () => assert.deepEqual(await visitor.page.locator(".health h2, .gaps b").allTextContents(), [verdict, ...missing]));
}

const UNPROTECTED = "Your data is not fully protected";

/** The type of that file system in `statfs(2)`. */
const TMPFS = 0x01021994;

/** Shows the page the status of a server whose volumes and backups have disks of their own, which those of a check never have. @param {Visitor} visitor */
const onOwnDisks = ({ page }) => page.route("**/admin/v1/status", async (route) => {
  const response = await route.fetch();
  const status = await response.json();
  for (const plan of status.recovery?.backups ?? []) delete plan.hazard;
  await route.fulfill({ response, json: { ...status, protection: { ...status.protection, hazard: null } } });
});

/** @param {Visitor} root @param {Server} server */
async function newServer(root, server) {
  const watcher = await signIn(root, server, await personWith(server, "holdall:GetStatus"));
  await onOwnDisks(watcher);
  await overviewSays(watcher, UNPROTECTED, ["Only one disk", "No backup", "No mail server"]);
  await assert.rejects(server.api("POST", "admin/v1/mail/test", { to: "ann@example.com" }), /409.*mail\.server/);
}

/** @param {Visitor} root @param {Server} server */
async function backups(root, server) {
  const location = join(server.folder, "backups");
  await server.bucket("saved", { file: "12345" });
  const [hazard, backupHazard] = statfsSync(server.folder).type === TMPFS
    ? ["A volume is in memory", "The backup is in memory"]
    : ["Volumes share a disk", "The backup shares a disk with the data"];
  await overviewSays(root, UNPROTECTED, [hazard, "No backup", "No mail server"]);
  await onOwnDisks(root);
  await root.page.getByRole("link", { name: "No backup" }).click();
  await root.click("Set up a backup");
  await root.page.getByLabel("Schedule").selectOption("Only once");
  await fillIn(root, { location, passphrase: "a long phrase", again: "a wrong phrase" });
  await root.sees("The two passphrases differ.");
  await root.isAccessible();
  await root.picture("backup-form");
  await fillIn(root, { again: "a long phrase" });
  await root.sees("Objects");
  await overviewSays(root, UNPROTECTED, ["No regular backup", "No mail server"]);
  await root.page.locator(".side").getByText("Protection").click();
  for (const name of ["Backups", `More for ${location}`, "Change, or back up now"]) await root.click(name);
  await root.page.getByLabel("Schedule").selectOption("Every day");
  await fillIn(root, { keep: "7" });
  await root.page.getByRole("alert").getByText("passphrase").waitFor();
  await fillIn(root, { passphrase: "a long phrase", again: "a long phrase" });
  await root.page.getByText("Not scheduled").waitFor({ state: "detached" });
  const [plan] = (await server.api("GET", "admin/v1/backups")).plans;
  assert.deepEqual([plan.every, plan.keep, plan.last.objects], ["1d", 7, 1]);
  await root.picture("backups");
  await overviewSays(root, "No faults found", ["No mail server"]);
  await root.page.unrouteAll({ behavior: "wait" });
  await root.page.reload();
  await overviewSays(root, UNPROTECTED, [hazard, backupHazard, "No mail server"]);
  const reader = await signIn(root, server, await personWith(server, "holdall:ListBackupPlans"));
  await reader.go("backups");
  await reader.sees(location);
  assert.equal(await reader.page.locator("#main button").count(), 0);
  await root.page.locator(".side").getByText("Protection").click();
  for (const name of ["Backups", `More for ${location}`, "Remove"]) await root.click(name);
  await root.answer("Remove");
  await root.sees("No backup");
}

/** @param {Visitor} root @param {Server} server */
async function secondSite(root, server) {
  const standby = await Server.start();
  try {
    await server.bucket("copied", { file: "12345" });
    await root.go("site");
    await submit(root, { url: `http://127.0.0.1:${standby.ports[1]}/` });
    await root.page.getByText("Complete", { exact: true }).waitFor();
    assert.equal(await standby.text("copied", "file"), "12345");
    await root.picture("site");
    const there = await guestAt(root, `${standby.url}#/site`);
    await there.signIn();
    await there.sees("This site is the standby");
    await root.click("Remove the standby");
    await root.answer("Remove");
    await root.sees("Add the standby");
  } finally {
    await standby.stop();
  }
}

/** Each of these has the word that no reply may have. The server connects to none of the addresses. */
const SECRETS = {
  HOLDALL_MAIL_PASSWORD: "hush",
  HOLDALL_CONSOLE_URL: "http://127.0.0.1/hush",
  HOLDALL_CONSOLE_ISSUER: "https://hush:hush@127.0.0.1/realm?key=hush",
  HOLDALL_CONSOLE_PROVIDER_LABEL: "https://hush:hush/hush@127.0.0.1",
};

/** @param {Visitor} root @param {Server} server */
async function settings(root, server) {
  const file = join(server.folder, "holdall.toml");
  writeFileSync(file, "");
  await server.stop(true);
  server.settings = {
    ...SECRETS, HOLDALL_CONFIG: file, HOLDALL_MAIL_SERVER: "smtp://127.0.0.1", HOLDALL_MAIL_FROM: "a@example.com", HOLDALL_MAIL_USER: "a",
    HOLDALL_CONSOLE_CLIENT_ID: "a", HOLDALL_CONSOLE_ROLE: "arn:aws:iam::000000000000:role/a",
  };
  await server.run();
  const person = await personWith(server, "holdall:GetSettings");
  const read = async () => /** @type {Record<string, string>[]} */ ((await server.api("GET", "admin/v1/settings", undefined, person.credentials)).settings);
  const valueOf = async (/** @type {string} */ name) => (await read()).find(({ setting }) => setting === name)?.value;
  for (const secret of ["hush", ROOT.secret]) assert.ok(!JSON.stringify(await read()).includes(secret), secret);
  assert.equal(await valueOf("console.issuer"), "https://…@127.0.0.1/…");
  writeFileSync(file, '[log]\nlevel = "warn"\n[console]\nname = "After a restart"\n');
  server.process?.kill("SIGHUP");
  await root.until(async () => assert.equal(await valueOf("log.level"), "warn"));
  assert.equal(await valueOf("console.name"), "Holdall");
  await root.signInAs(person);
  await root.go("configuration");
  await root.sees(`From ${file} line 2`);
  await root.page.getByLabel("Find").fill("HOLDALL_MAIL_PASSWORD");
  await root.until(async () => assert.match(await root.page.innerText(".records"), /^mail\.password[^]*Set, and hidden/));
}

/** @param {Visitor} root @param {Server} server */
async function logs(root, server) {
  const policy = JSON.stringify({ Version: "2012-10-17", Statement: { Effect: "Allow", Action: "holdall:*", Resource: "*" } });
  const limited = { id: "LIMITEDROOT", secret: "a-limited-key-of-root" };
  await server.api("POST", "admin/v1/keys", { access_key: limited.id, secret_key: limited.secret, policy });
  const [ordinary, chief] = [await server.person("ada"), await personWith(server, "*")];
  for (const credentials of [ordinary.credentials, chief.credentials, limited]) {
    for (const name of ["log", "audit-log"]) await assert.rejects(server.api("GET", `admin/v1/${name}`, undefined, credentials), /: 403 /);
  }
  for (const [method, name] of [["GET", "settings"], ["GET", "mail"], ["POST", "mail/test"]]) {
    await assert.rejects(server.api(method, `admin/v1/${name}`, undefined, ordinary.credentials), /: 403 /);
  }
  for (let number = 0; number <= 1000; number++) await server.send("GET", chief.home, `<i>${number}</i>`, { credentials: ordinary.credentials });
  /** @type {{ entries: { message: string }[] }} */
  const { entries } = await server.api("GET", "admin/v1/audit-log");
  assert.equal(entries.filter(({ message }) => message === "refused").length, 1000);
  await root.go("audit");
  await root.sees("<i>1000</i>");
  await root.page.getByLabel("Find").fill("PutUserPolicy");
  await root.sees(`user/${chief.name}`);
  await root.click("Only refusals");
  await root.sees("There are no such entries.");
  await root.go("log");
  await root.sees("ready");
  assert.doesNotMatch(JSON.stringify(await server.api("GET", "admin/v1/log")), /GetObject/);
}

const options = { long: true, patience: 60 };

/** A running console has its own settings. */
export const checks = process.env.HOLDALL_CONSOLE ? [] : [
  ["the overview of a new server names what is missing", asRoot(newServer), options],
  ["a backup is made, scheduled and forgotten, and the overview follows", asRoot(backups, {}, 3), options],
  ["a standby is added and removed", asRoot(secondSite), options],
  ["the settings are those in force, and have no secret", asRoot(settings), options],
  ["only root reads the logs, in which refusals displace no change", asRoot(logs, { HOLDALL_AUDIT_RECORDS: "all", HOLDALL_LOG_ACCESS: "true" }), options],
];

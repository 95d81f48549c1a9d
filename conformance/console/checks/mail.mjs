// Mail, through a real SMTP server: confirmations of addresses, and links for a new password.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { administratorOf, fillIn, PASSWORD, personWith, register, signIn } from "../accounts.mjs";
import { guestAt, submit } from "../guest.mjs";
import { Server } from "../server.mjs";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */
/** @typedef {{ recipients: string[], from: string, subject: string, date: string | null, text: string, isProtected: boolean }} Mail */
/** @typedef {(recipient: string, page: string) => Promise<Mail & { link: string }>} Receive takes the next mail, which must have a link to this page */

const [SITE, SENDER] = ["山茶网盘", "disk@example.com"];

/** Makes a self-signed certificate for 127.0.0.1, and returns the paths of it and its key. @param {string} folder */
function certificateIn(folder) {
  const [certificate, key] = [join(folder, "certificate.pem"), join(folder, "key.pem")];
  const options = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=mail -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE";
  execFileSync("openssl", [...options.split(" "), "-out", certificate, "-keyout", key], { stdio: "ignore" });
  return [certificate, key];
}

/** Removes the first mail to a recipient from a list, and returns it. @param {Mail[]} mails @param {string} recipient */
function take(mails, recipient) {
  const index = mails.findIndex(({ recipients }) => recipients.includes(recipient));
  return index < 0 ? undefined : mails.splice(index, 1)[0];
}

/**
 * Runs a check on a server of its own that sends mail.
 * @param {boolean} isProtected with STARTTLS and a password
 * @param {(visitor: Visitor, server: Server, receive: Receive) => Promise<void>} check
 */
const withMail = (isProtected, check) => async (/** @type {Visitor} */ visitor) => {
  const folder = mkdtempSync(join(tmpdir(), "holdall-mail."));
  const protection = isProtected ? [...certificateIn(folder), "postman", "mail secret"] : [];
  // Debian's Python has Debian's aiosmtpd.
  const smtp = spawn("/usr/bin/python3", [`${process.env.HOLDALL_SOURCE}/conformance/console/smtp_server.py`, ...protection], { stdio: ["pipe", "pipe", "ignore"] });
  /** @type {Server | undefined} */
  let server;
  try {
    const lines = createInterface(smtp.stdout);
    const [port] = await Promise.race([once(lines, "line"), once(lines, "close")]);
    assert.ok(port, "there is no mail server: setup/clients.sh console installs it");
    /** @type {Mail[]} */
    const mails = [];
    lines.on("line", (line) => mails.push(JSON.parse(line)));
    const { url } = (server = await Server.start((url) => ({
      HOLDALL_REGISTRATION: "true",
      HOLDALL_SITE_NAME: SITE,
      HOLDALL_CONSOLE_URL: url,
      HOLDALL_MAIL_FROM: SENDER,
      HOLDALL_MAIL_SERVER: `${isProtected ? "smtp" : "smtp+plain"}://127.0.0.1:${port}`,
      ...(isProtected && { HOLDALL_OUTGOING_CA: protection[0], HOLDALL_MAIL_USER: protection[2], HOLDALL_MAIL_PASSWORD: protection[3] }),
    })));
    await check(visitor, server, async (recipient, page) => {
      const mail = /** @type {Mail} */ (await visitor.until(() => take(mails, recipient) ?? assert.fail("no mail has arrived")));
      assert.deepEqual([mail.recipients, mail.from, mail.isProtected], [[recipient], SENDER, isProtected]);
      assert.ok(mail.date && mail.subject.includes(SITE), mail.subject);
      return { ...mail, link: mail.text.split(/\s/).find((word) => word.startsWith(page ? `${url}#/${page}/` : url)) ?? assert.fail(mail.text) };
    });
    assert.deepEqual(mails, []);
  } finally {
    smtp.kill();
    await server?.stop();
    rmSync(folder, { recursive: true });
  }
};

/** @param {Visitor} visitor @param {Server} server @param {Receive} receive */
async function forgotten(visitor, server, receive) {
  const email = "mei@example.com";
  const owner = await register(visitor, server, { name: "mei", displayName: "李梅", email });
  await owner.sees(`open the link in the mail to ${email}`);
  await owner.go("files");
  await owner.click("New folder");
  await fillIn(owner, { name: "Trip" });
  await owner.act("Trip", "Share");
  await owner.answer("Create link");
  await owner.sees("Everybody with this link");
  const confirmation = await receive(email, "confirm");
  const guest = await guestAt(visitor, confirmation.link);
  await guest.sees("Confirm your e-mail address");
  await guest.isAccessible();
  /** @param {string} id */
  const forget = async (id) => {
    await guest.go("sign-in");
    await guest.click("Forgot your password?");
    await guest.sees("We send a link");
    await submit(guest, { id });
    await guest.sees("a link is on its way");
  };
  // Opening the link has confirmed nothing, so no mail is sent for these.
  for (const id of [email, "mei", "nobody"]) await forget(id);
  await guest.page.goto(confirmation.link);
  await guest.click("Confirm");
  await guest.sees("Your address is confirmed");
  await forget(email);
  await guest.isAccessible();
  const { link } = await receive(email, "reset");
  await guest.page.goto(link);
  await guest.sees("For the account mei");
  await guest.sees("and disables the links and access keys that you created");
  await guest.isAccessible();
  await submit(guest, { password: "Second-pass2", again: "Second-pass2" });
  await guest.sees("Your password is changed");
  await guest.sees("Your links and access keys from the old password are disabled.");
  await (await guestAt(visitor, link)).sees("This link was used");
  await owner.page.reload();
  await owner.page.waitForSelector("input[name=id]");
  const again = await signIn(visitor, server, { name: email, password: "Second-pass2" });
  await again.click("My links");
  await again.sees("To use it again, choose “Change” and save.");
  for (const name of ["Actions", "Change", "Save"]) await again.click(name);
  await again.page.getByText("No longer valid").waitFor({ state: "detached" });
  await takenOver(again, server, receive);
}

/** A stranger with the password asks for another address. @param {Visitor} stranger @param {Server} server @param {Receive} receive */
async function takenOver(stranger, server, receive) {
  await stranger.go("account");
  await stranger.page.getByRole("region", { name: "E-mail address" }).getByRole("button", { name: "Edit" }).click();
  await fillIn(stranger, { email: "stranger@example.com", password: "Second-pass2" });
  const { link } = await receive("stranger@example.com", "confirm");
  assert.match((await receive("mei@example.com", "")).text, /replace or remove this address/);
  const administrator = await administratorOf(stranger, server);
  await administrator.go("people/mei");
  await administrator.click("Remove the e-mail address");
  await fillIn(administrator, {});
  await administrator.page.getByText("mei@example.com").waitFor({ state: "detached" });
  const guest = await guestAt(stranger, link);
  await guest.click("Confirm");
  await guest.sees("This link was used");
}

/** @param {Visitor} visitor @param {Server} server @param {Receive} receive */
async function changed(visitor, server, receive) {
  const email = "lan@example.com";
  const [owner, other] = [await signIn(visitor, server, await server.person("lan"), { locale: "zh-CN" }), await signIn(visitor, server, await server.person("bo"))];
  await owner.go("account");
  const section = owner.page.getByRole("region", { name: "邮箱" });
  await section.getByRole("button", { name: "添加" }).click();
  await fillIn(owner, { email, password: "wrong" });
  await owner.sees("密码错误。");
  await fillIn(owner, { password: PASSWORD });
  await owner.sees(`请打开发送至 ${email}`);
  const mail = await receive(email, "confirm");
  assert.match(mail.text.replaceAll(SITE, ""), /\p{Script=Han}/u);
  await other.go("account");
  await other.page.getByRole("region", { name: "E-mail address" }).getByRole("button", { name: "Add" }).click();
  await fillIn(other, { email, password: PASSWORD });
  const late = await receive(email, "confirm");
  await owner.page.goto(mail.link);
  await owner.click("确认验证");
  await owner.sees("邮箱已验证");
  await other.page.goto(late.link);
  await other.click("Confirm");
  await other.sees("Another account has this e-mail address.");
  await owner.go("account");
  await section.getByText("已验证").waitFor();
  await owner.picture("account-zh");
  await section.getByRole("button", { name: "移除" }).click();
  await fillIn(owner, { password: PASSWORD });
  await section.getByRole("button", { name: "添加" }).waitFor();
  assert.match((await receive(email, "")).text, /更换或删除/);
  await assert.rejects(server.api("POST", "sign-in", { user: email, password: PASSWORD }), /AccessDenied/);
}

/** The server first has a wrong password for the relay. @param {Visitor} visitor @param {Server} server @param {Receive} receive */
async function tested(visitor, server, receive) {
  const right = server.settings;
  await server.stop(true);
  server.settings = { ...right, HOLDALL_MAIL_PASSWORD: "wrong" };
  await server.run();
  const operator = await signIn(visitor, server, await personWith(server, "holdall:GetMail", "holdall:SendTestMail"));
  await assert.rejects(server.api("POST", "admin/v1/mail/test", { to: "a@example.com\r\nDATA" }), /: 400 /);
  await operator.go("mail");
  await submit(operator, { to: "ops@example.com" });
  await operator.sees("cannot send mail through");
  await operator.isAccessible();
  await operator.picture("mail");
  const reasons = async () => String((await server.api("GET", "admin/v1/status")).reasons);
  assert.match(await reasons(), /the job mail failed/);
  const metrics = await (await fetch(`http://127.0.0.1:${server.ports[1]}/metrics`)).text();
  assert.match(metrics, /holdall_mails_total{outcome="deferred"} [1-9]/);
  assert.match(metrics, /holdall_component_state{kind="job",name="mail",state="failing"} 1/);
  await server.stop(true);
  server.settings = right;
  await server.run();
  await server.api("POST", "admin/v1/jobs/mail/start");
  assert.match((await receive("ops@example.com", "")).subject, /Test mail/);
  await visitor.until(async () => assert.equal(await reasons(), ""));
}

/** @param {Visitor} visitor @param {Server} server @param {Receive} receive */
async function announced(visitor, server, receive) {
  await server.iam("CreateGroup", { GroupName: "choir" });
  const [sender, pest, english, chinese] = await Promise.all(["ann", "pest", "bo", "mei"].map((name) => server.person(name, { groups: ["choir"] })));
  const stranger = await server.person("stranger");
  for (const [{ name, password, credentials }, language] of /** @type {const} */ ([[english, "en"], [chinese, "zh"]])) {
    await server.api("PUT", "account/email", { email: `${name}@example.com`, password, language }, credentials);
    const guest = await guestAt(visitor, (await receive(`${name}@example.com`, "confirm")).link);
    await guest.click("Confirm");
    await guest.sees("Your address is confirmed");
    await server.api("PUT", "files/blocked", { name: pest.name }, credentials);
    await server.api("PUT", "files/offers", { asks_first: true }, credentials);
  }
  /** @param {import("../server.mjs").Person} owner @param {string} key @param {string} name */
  const share = async ({ home, credentials }, key, name) => {
    await server.fill(home, { [key]: "x" });
    await server.api("PUT", "files/shares", { bucket: home, key, name, is_group: name === "choir", access: "read" }, credentials);
  };
  await share(pest, "prize", "choir");
  await share(stranger, "prize", english.name);
  await share(sender, "prize", english.name);
  await share(sender, "prize", "choir");
  // Each mail that must not be sent would arrive in place of the next expected one.
  for (const [{ name, home, credentials }, shared, sent] of /** @type {const} */ ([[english, /has shared files/, /A visitor has sent/], [chinese, /分享了文件/, /有访客/]])) {
    const { text, link } = await receive(`${name}@example.com`, "");
    assert.ok(shared.test(text) && text.includes(sender.name) && !text.includes("prize") && link.endsWith("#/notices"), text);
    for (const key of ["second", "third"]) await share(sender, key, name);
    for (const key of ["In/", "Other/"]) {
      await server.fill(home, { [key]: "" });
      const { token } = await server.api("POST", "share-links", { bucket: home, key, access: "upload" }, credentials);
      const visit = await server.api("POST", "share-links-open", { token });
      await server.call("PUT", home, `${key}a`, { body: "x", headers: { "if-none-match": "*" }, credentials: visit.credentials });
      if (key === "In/") assert.match((await receive(`${name}@example.com`, "")).text, sent);
    }
    await server.api("PUT", "account/email", { email: "", password: PASSWORD }, credentials);
    assert.match((await receive(`${name}@example.com`, "")).text, /replace or remove|更换或删除/);
  }
}

/** A running console has its own settings. */
export const checks = process.env.HOLDALL_CONSOLE ? [] : [
  ["a confirmed address gets a link for a new password, which works once", withMail(false, forgotten), { long: true, person: true }],
  ["a test mail shows a failing relay, and arrives after the correction", withMail(true, tested), { long: true, patience: 90 }],
  ["many shares and uploads cause one mail each, and strangers and blocked senders none", withMail(false, announced), { long: true, person: true }],
  ["an address is added and removed, with STARTTLS and a password", withMail(true, changed), { long: true, person: true }],
];

// What checks about accounts have in common.
import { createHmac } from "node:crypto";
import { guestAt, submit } from "./guest.mjs";
import { Server } from "./server.mjs";

/** @typedef {import("./visitor.mjs").Visitor} Visitor */
/** @typedef {import("playwright-core").BrowserContextOptions} Options */

export const PASSWORD = "First-pass1";

/** Signs a person in with a browser of their own. @param {Visitor} visitor @param {Server} server @param {{ name: string, password: string }} person @param {Options} [options] */
export async function signIn(visitor, server, { name, password }, options) {
  const guest = await guestAt(visitor, server.url, options);
  await submit(guest, { id: name, secret: password });
  await guest.page.waitForSelector("#main h1");
  return guest;
}

/** Sends the form of the registration. @param {Visitor} visitor @param {Server} server @param {Record<string, string>} fields @param {Options} [options] */
export async function register(visitor, server, fields, options) {
  const guest = await guestAt(visitor, `${server.url}#/register`, options);
  await submit(guest, { ...fields, password: PASSWORD, again: PASSWORD });
  return guest;
}

/** Registers a person whose policy allows these actions on everything. @param {Server} server @param {string[]} actions */
export async function personWith(server, ...actions) {
  const person = await server.person("chief");
  const document = JSON.stringify({ Version: "2012-10-17", Statement: [{ Effect: "Allow", Action: actions, Resource: "*" }] });
  await server.iam("PutUserPolicy", { UserName: person.name, PolicyName: "all", PolicyDocument: document });
  return person;
}

/** Registers a person with the rights of an administrator, and signs them in. @param {Visitor} visitor @param {Server} server */
export const administratorOf = async (visitor, server) => signIn(visitor, server, await personWith(server, "iam:*", "s3:*", "holdall:*"));

/**
 * Runs a check on a server of its own, as a registered person with the rights of an administrator.
 * @param {(administrator: Visitor, server: Server) => Promise<void>} check @param {Record<string, string>} [settings]
 */
export const asAdministrator = (check, settings) => async (/** @type {Visitor} */ visitor) => {
  const server = await Server.start(settings);
  try {
    await check(await administratorOf(visitor, server), server);
  } finally {
    await server.stop();
  }
};

/** Fills in the fields of the open dialog by their names, and sends it. @param {Visitor} visitor @param {Record<string, string>} fields */
export async function fillIn({ page }, fields) {
  for (const [name, text] of Object.entries(fields)) await page.fill(`dialog input[name=${name}]`, text);
  await page.click("dialog form footer button:last-child");
}

/** The code that an authenticator app shows (RFC 6238), so many steps of 30 seconds from now. @param {string} secret in Base32 */
export function totp(secret, steps = 0) {
  const bits = [...secret].map((letter) => "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".indexOf(letter).toString(2).padStart(5, "0")).join("");
  const key = Buffer.from((bits.match(/.{8}/g) ?? []).map((byte) => parseInt(byte, 2)));
  const counter = Buffer.alloc(8);
  counter.writeUInt32BE(Math.floor(Date.now() / 30_000) + steps, 4);
  const hash = createHmac("sha1", key).update(counter).digest();
  return String((hash.readUInt32BE(hash[19] & 15) & 0x7fffffff) % 1e6).padStart(6, "0");
}

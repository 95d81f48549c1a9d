// Uploaded HTML and SVG under the name of a public URL, where the console has its sessions.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, request } from "node:http";
import { presign } from "../page/sigv4.js";
import { REGION, Server } from "../server.mjs";
import { Browser, Visitor } from "../visitor.mjs";

/** Notes on its document that it has run, and then in the storage of its origin. */
const SCRIPT = "document.documentElement.setAttribute('data-ran', ''); localStorage.setItem('reached', location.href)";
const FILES = [
  ["page.html", "text/html", `<!doctype html><p id="uploaded">text</p><script>${SCRIPT}</script>`],
  ["picture.svg", "image/svg+xml", `<svg xmlns="http://www.w3.org/2000/svg" id="uploaded"><script>${SCRIPT}</script></svg>`],
];

/**
 * Starts a proxy for the S3 listener that assumes the worst of a browser: it sends `headers`, such as a remembered password, and shows
 * attachments. It leaves the name of the host.
 * @param {Server} server @param {{ headers: Record<string, string> }} added
 */
async function startProxy(server, added) {
  const proxy = createServer((incoming, outgoing) => {
    const options = { host: "127.0.0.1", port: server.ports[0], method: incoming.method, path: incoming.url, headers: { ...incoming.headers, ...added.headers } };
    incoming.pipe(request(options, (reply) => {
      delete reply.headers["content-disposition"];
      reply.pipe(outgoing.writeHead(reply.statusCode ?? 502, reply.headers));
    }).on("error", () => outgoing.destroy()));
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  return proxy;
}

/**
 * Uploads a file, and returns each address that gives its content, with the headers that it needs.
 * @param {Server} server @param {import("../server.mjs").Person} person @param {string} host @param {string[]} file
 * @returns {Promise<[string, Record<string, string>?][]>}
 */
async function addressesOf(server, { name, home, credentials }, host, [key, type, body]) {
  const headers = { "content-type": type };
  for (const bucket of ["open", "dav"]) await server.call("PUT", bucket, key, { body, headers });
  for (const version of [body, `${body}\n`]) await server.call("PUT", home, key, { body: version, headers, credentials });
  /** @param {string} path @param {Record<string, string>} [query] */
  const signed = (path, query) => `${path}?${presign({ method: "GET", host, path, query, region: REGION, date: new Date() }, credentials, 600)}`;
  const { token } = await server.api("POST", "share-links", { bucket: home, key, access: "read" }, credentials);
  const { versions } = await server.api("POST", "files/versions", { bucket: home, key }, credentials);
  const { password } = await server.api("POST", "account/app-passwords", { name: key }, credentials);
  const basic = { authorization: `Basic ${btoa(`${name}:${password}`)}` };
  return [
    [`/open/${key}`],
    [signed(`/dav/${key}`)],
    [signed(`/${home}/${key}`)],
    [signed(`/${home}/${key}`, { "response-content-type": "text/html", "response-content-disposition": "inline" })],
    [signed("/-/earlier/", { bucket: home, key, earlier: versions.at(-1).id })],
    [`/-/s/${token}`, { "user-agent": "curl/8", accept: "*/*" }],
    [`/dav/${key}`, basic],
    [`/remote.php/webdav/${key}`, basic],
    [`/remote.php/dav/files/${name}/${key}`, basic],
  ];
}

/** @param {Visitor} visitor @param {number} port of the proxy @param {{ headers: Record<string, string> }} added */
async function openAll(visitor, port, added) {
  const { page, server } = visitor;
  const [person, host] = [await server.person("ada"), `localhost:${port}`];
  /** @param {string} address */
  const runs = async (address) => {
    await page.goto(address);
    const content = await page.content();
    assert.match(content, /id="uploaded"/, address);
    return content.includes('data-ran=""');
  };
  await page.goto(`http://${host}/`);
  await visitor.signInAs(person);
  for (const file of FILES) {
    for (const [path, headers = {}] of await addressesOf(server, person, host, file)) {
      added.headers = headers;
      assert.equal(await runs(`http://${host}${path}`), false, path);
    }
    added.headers = {};
    assert.ok(await runs(`http://127.0.0.1:${port}/open/${file[0]}`), "under another name, the same script runs");
  }
  // The sandbox of a link does not extend to the page for visitors.
  const { token } = await server.api("POST", "share-links", { bucket: person.home, key: "page.html", access: "read" }, person.credentials);
  await page.goto(`http://${host}/-/s/${token}`);
  await visitor.sees(SCRIPT);
  await page.goto(`http://${host}/`);
  await page.waitForSelector("#main h1");
  assert.equal(await page.evaluate(() => localStorage.getItem("reached")), null);
}

/** @param {(server: Server) => Promise<Browser>} start */
const inBrowser = (start) => async () => {
  const [server, added] = [await Server.start({ HOLDALL_PUBLIC_URL: "http://localhost", HOLDALL_BUCKETS: "open:download,dav:download" }), { headers: {} }];
  const proxy = await startProxy(server, added);
  let browser;
  try {
    browser = await start(server);
    const context = await browser.program.newContext({ locale: "en" });
    await openAll(new Visitor(server, context, await context.newPage()), /** @type {import("node:net").AddressInfo} */ (proxy.address()).port, added);
  } finally {
    await browser?.stop();
    proxy.close();
    await server.stop();
  }
};

/** A running console has its own settings. */
export const checks = process.env.HOLDALL_CONSOLE ? [] : [
  ["in Chromium, no path of the site runs an uploaded script", inBrowser(Browser.start), { long: true }],
  ["in Firefox, no path of the site runs an uploaded script", inBrowser(Browser.startFirefox), { long: true }],
];

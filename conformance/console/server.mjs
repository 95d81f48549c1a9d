// A server with a console, and requests that prepare data.
import { spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { createWriteStream, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { request } from "node:http";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { encodePath, sign } from "./page/sigv4.js";

export const REGION = "us-east-1";
/** A running console can be tested, too: HOLDALL_CONSOLE is its port, and the keys are those of the other suites. */
const running = Number(process.env.HOLDALL_CONSOLE);
export const ROOT = running
  ? { id: process.env.AWS_ACCESS_KEY_ID ?? "", secret: process.env.AWS_SECRET_ACCESS_KEY ?? "" }
  : { id: "console", secret: "console-secret/with+signs" };

/** Returns a listener, or nothing if the address is in use. @param {import("node:net").ListenOptions} address */
const listen = (address) =>
  /** @type {Promise<import("node:net").Server | undefined>} */ (new Promise((resolve, reject) => {
    const listener = createServer().unref();
    listener.on("error", (/** @type {NodeJS.ErrnoException} */ error) => (error.code === "EADDRINUSE" ? resolve(undefined) : reject(error)));
    listener.listen(address, () => resolve(listener));
  }));

/** Returns a loopback port that stays free for this process. It is reserved like those of `free_port` in ../drills/server.py. */
async function freePort() {
  for (;;) {
    const port = randomInt(10_000, 30_000);
    const probe = (await listen({ path: `\0holdall-port-${port}` })) && (await listen({ host: "127.0.0.1", port }));
    if (probe) return new Promise((/** @type {(port: number) => void} */ resolve) => probe.close(() => resolve(port)));
  }
}

/**
 * @typedef {object} Options
 * @property {Record<string, string>} [query]
 * @property {Record<string, string>} [headers]
 * @property {string | Buffer} [body]
 * @property {import("./page/sigv4.js").Credentials} [credentials]
 */

/** @typedef {{ name: string, password: string, home: string, credentials: import("./page/sigv4.js").Credentials }} Person */

let people = 0;

export class Server {
  folder = mkdtempSync(join(tmpdir(), "holdall-console."));
  port = running;
  /** Ports of the S3 and admin listeners. */
  ports = [0, 0];
  /** @type {import("node:child_process").ChildProcess | undefined} */
  process;
  /** @type {Record<string, string>} */
  settings = {};
  /** Directories of the volumes. */
  volumes = [join(this.folder, "volume")];

  /**
   * Starts the server under test.
   * @param {Record<string, string> | ((url: string) => Record<string, string>)} settings variables besides those of all servers
   */
  static async start(settings = {}, volumes = 1) {
    const server = new Server();
    if (running) return server;
    for (let number = 2; number <= volumes; number++) server.volumes.push(join(server.folder, `volume${number}`));
    server.port = await freePort();
    server.ports = [await freePort(), await freePort()];
    server.settings = typeof settings === "function" ? settings(server.url) : settings;
    await server.run();
    return server;
  }

  /** Starts the program. After `stop(true)`, it continues with the same data. */
  async run() {
    const [s3, admin] = this.ports;
    const settings = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("HOLDALL_") || name === "HOLDALL_SOURCE"));
    const log = createWriteStream(join(this.folder, "log"), { flags: "a" });
    await new Promise((resolve) => log.on("open", resolve));
    this.process = spawn(
      process.env.HOLDALL_BIN ?? "holdall",
      ["serve", "--address", `127.0.0.1:${s3}`, "--admin-address", `127.0.0.1:${admin}`, "--region", REGION, ...this.volumes],
      {
        env: { ...settings, ...this.settings, HOLDALL_ACCESS_KEY: ROOT.id, HOLDALL_SECRET_KEY: ROOT.secret, HOLDALL_CONSOLE_ADDRESS: `127.0.0.1:${this.port}` },
        stdio: ["ignore", log, log],
      },
    );
    for (let attempt = 0; attempt < 200; attempt++) {
      if (await fetch(this.url).then((reply) => reply.ok, () => false)) return;
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
    throw new Error(`the server did not start: ${readFileSync(join(this.folder, "log"), "utf8").slice(-2000)}`);
  }

  get url() {
    return `http://127.0.0.1:${this.port}/`;
  }

  async stop(keepsData = false) {
    const { process } = this;
    if (process?.exitCode === null) {
      const ended = new Promise((resolve) => process.once("exit", resolve));
      process.kill();
      await ended;
    }
    if (!keepsData) rmSync(this.folder, { recursive: true, force: true });
  }

  /**
   * Sends a signed request, and returns status, headers and body. Unlike `fetch`, it leaves `..` in a path.
   * @param {string} method @param {string} bucket @param {string} [key] @param {Options} [options]
   * @returns {Promise<{ status: number, headers: Record<string, any>, body: Buffer }>}
   */
  send(method, bucket, key = "", { query = {}, headers = {}, body = "", credentials = ROOT } = {}) {
    const path = `/${bucket}${key && `/${encodePath(key)}`}`;
    const host = `127.0.0.1:${this.port}`;
    const signed = sign({ method, host, path, query, headers, region: REGION, date: new Date() }, credentials, typeof body === "string" ? body : null);
    const search = new URLSearchParams(query).toString().replaceAll("+", "%20");
    const length = { "content-length": String(Buffer.byteLength(body)) };
    return new Promise((resolve, reject) => {
      const call = request({ host: "127.0.0.1", port: this.port, method, path: `${path}?${search}`, headers: { ...signed, ...length, host } }, (reply) => {
        /** @type {Buffer[]} */
        const chunks = [];
        reply.on("data", (chunk) => chunks.push(chunk));
        reply.on("end", () => resolve({ status: reply.statusCode ?? 0, headers: reply.headers, body: Buffer.concat(chunks) }));
      });
      call.on("error", reject);
      call.end(body);
    });
  }

  /** Sends a request that must succeed. @param {string} method @param {string} bucket @param {string} [key] @param {Options} [options] */
  async call(method, bucket, key, options) {
    const reply = await this.send(method, bucket, key, options);
    if (reply.status >= 300) throw new Error(`${method} ${bucket} ${key}: ${reply.status} ${reply.body}`);
    return reply;
  }

  /** Creates a bucket, and puts files into it. @param {string} name @param {Record<string, string | Buffer>} [files] */
  async bucket(name, files = {}, { isVersioned = false } = {}) {
    await this.call("PUT", name);
    const versioning = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
    if (isVersioned) await this.call("PUT", name, "", { query: { versioning: "" }, body: versioning });
    await this.fill(name, files);
  }

  /** Puts files into a bucket. @param {string} name @param {Record<string, string | Buffer>} files */
  async fill(name, files) {
    const entries = Object.entries(files).values();
    const put = async () => {
      for (const [key, body] of entries) await this.call("PUT", name, key, { body });
    };
    await Promise.all(Array.from({ length: 8 }, put));
  }

  /** Calls the console's own API. @param {string} method @param {string} name @param {object} [body] @param {Options["credentials"]} [credentials] */
  async api(method, name, body, credentials) {
    const options = { headers: { "content-type": "application/json" }, body: body ? JSON.stringify(body) : "", credentials };
    return JSON.parse(String((await this.call(method, "-", `api/${name}`, options)).body));
  }

  /** Calls IAM as the root user. @param {string} action @param {Record<string, string>} parameters */
  async iam(action, parameters) {
    const body = String(new URLSearchParams({ Version: "2010-05-08", Action: action, ...parameters }));
    const headers = { "content-type": "application/x-www-form-urlencoded" };
    const request = { method: "POST", host: new URL(this.url).host, path: "/", headers, service: "iam", region: REGION, date: new Date() };
    const reply = await fetch(this.url, { method: "POST", headers: sign(request, ROOT, body), body });
    if (!reply.ok) throw new Error(`${action}: ${await reply.text()}`);
  }

  /** Registers a person with a home. The name gets a number, so that it is new. @param {string} first @returns {Promise<Person>} */
  async person(first, { quota = 1e9, groups = /** @type {string[]} */ ([]) } = {}) {
    const [name, password] = [`${first}${++people}`, "First-pass1"];
    const { code } = await this.api("POST", "invitations", { name, groups, home: true, quota });
    const body = JSON.stringify({ code, name, password });
    const reply = await fetch(`${this.url}-/api/register`, { method: "POST", headers: { "content-type": "application/json" }, body });
    if (!reply.ok) throw new Error(`${name} was not registered: ${await reply.text()}`);
    const { home, access_key: id, secret_key: secret, session_token: token } = await reply.json();
    return { name, password, home, credentials: { id, secret, token } };
  }

  /** Text of a file. @param {string} bucket @param {string} key */
  text = async (bucket, key) => String((await this.call("GET", bucket, key)).body);

  /** Keys of a bucket. @param {string} bucket */
  async keys(bucket) {
    const { body } = await this.call("GET", bucket, "", { query: { "list-type": "2", "encoding-type": "url" } });
    return [...String(body).matchAll(/<Key>(.*?)<\/Key>/g)].map(([, key]) => decodeURIComponent(key.replaceAll("+", " ")));
  }
}

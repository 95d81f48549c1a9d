// Starts and stops `holdall serve --temporary`. This is CommonJS, so that both `import` and `require` work.
"use strict";

const { spawn } = require("node:child_process");
const { devNull } = require("node:os");
const { join } = require("node:path");
// Tests may replace the global timers with mocks.
const { clearTimeout, setTimeout } = require("node:timers");

/** @typedef {import("node:child_process").ChildProcessByStdio<null, import("node:net").Socket, import("node:net").Socket>} Child */

const program = join(__dirname, "programs", process.arch, "holdall");

// Variables with these prefixes are settings of the server. Those of the caller are meant for another server.
const SETTINGS = /^(HOLDALL|MINIO|OTEL)_/;
// These variables keep the settings of a real account from sending requests to AWS.
const ISOLATION = {
  AWS_CONFIG_FILE: devNull,
  AWS_SHARED_CREDENTIALS_FILE: devNull,
  AWS_IGNORE_CONFIGURED_ENDPOINT_URLS: "false",
  AWS_USE_FIPS_ENDPOINT: "false",
  AWS_USE_DUALSTACK_ENDPOINT: "false",
};
// These variables of a real account have no harmless value, so they must be removed.
const ACCOUNT = ["AWS_SESSION_TOKEN", "AWS_SECURITY_TOKEN", "AWS_CREDENTIAL_EXPIRATION", "AWS_PROFILE", "AWS_DEFAULT_PROFILE"];
// A timer with a longer delay fires at once.
const DELAY_LIMIT = 2 ** 31 - 1;
// Characters of the log that are kept.
const LOG_LIMIT = 1 << 20;
// Milliseconds that a server has to stop before it is killed.
const STOP_LIMIT = 30_000;

/** @type {Child | undefined} The server that the variables of this process point to. */
let patched;

/** @type {typeof import("holdall").start} */
async function start(given = {}) {
  if (typeof given !== "object" || Array.isArray(given)) throw new TypeError('the options are an object, such as { buckets: ["photos"] }');
  const { buckets = [], args = [], env = {}, timeout = 60_000, ...unknown } = given;
  if (Object.keys(unknown).length > 0) throw new TypeError(`unknown options: ${Object.keys(unknown).join(", ")}`);
  const isTexts = (/** @type {unknown} */ list) => Array.isArray(list) && list.every((item) => typeof item === "string");
  if (!isTexts(buckets) || !isTexts(args)) throw new TypeError("buckets and args are arrays of strings");
  const options = ["--temporary", `--end-with-parent=${process.pid}`, ...buckets.map((bucket) => `--bucket=${bucket}`), ...args];
  const inherited = Object.fromEntries(Object.entries(process.env).filter(([name]) => !SETTINGS.test(name)));
  // In a session of its own, the server survives a signal to this process group, and can then delete its data.
  const child = /** @type {Child} */ (spawn(program, ["serve", ...options], { env: { ...inherited, ...env }, stdio: ["ignore", "pipe", "pipe"], detached: true }));
  let log = "";
  child.stderr.setEncoding("utf8").on("data", (text) => (log = (log + text).slice(-LOG_LIMIT)));
  const closed = new Promise((resolve) => child.once("close", resolve));
  const stop = async () => {
    for (const handle of [child, child.stdout, child.stderr]) handle.ref();
    const timer = setTimeout(() => child.kill("SIGKILL"), STOP_LIMIT);
    child.kill();
    await closed;
    clearTimeout(timer);
  };
  try {
    const ready = JSON.parse(await readyLine(child, timeout));
    // A server that nobody stops must not keep this process alive.
    for (const handle of [child, child.stdout, child.stderr]) handle.unref();
    const server = describe(ready);
    return { ...server, patchEnvironment: () => patchEnvironment(child, server.environment), log: () => log, stop };
  } catch (cause) {
    await stop();
    throw new Error(`holdall did not start: ${/** @type {Error} */ (cause).message}\n${log}`, { cause });
  }
}

/**
 * @param {Child} child
 * @param {number} timeout
 * @returns {Promise<string>}
 */
function readyLine(child, timeout) {
  /** @type {NodeJS.Timeout} */
  let timer;
  return new Promise((resolve, reject) => {
    timer = setTimeout(() => reject(new Error(`it was not ready within ${timeout} ms`)), Math.min(timeout, DELAY_LIMIT));
    child.on("error", reject).once("close", (code, signal) => reject(new Error(`it ended with ${signal ?? `exit code ${code}`}`)));
    let line = "";
    child.stdout.setEncoding("utf8").on("data", (text) => {
      line += text;
      if (line.endsWith("\n")) resolve(line);
    });
  }).finally(() => clearTimeout(timer));
}

/**
 * @param {Record<string, any>} ready the line that the server prints
 * @returns {Omit<import("holdall").Server, "patchEnvironment" | "log" | "stop">}
 */
function describe(ready) {
  const { endpoint, region, console, directory, pid, access_key: accessKey, secret_key: secretKey, admin_endpoint: adminEndpoint } = ready;
  const credentials = { accessKeyId: accessKey, secretAccessKey: secretKey };
  const clientConfig = { endpoint, region, credentials, forcePathStyle: true, useAccelerateEndpoint: false, useDualstackEndpoint: false, useFipsEndpoint: false };
  const hosts = process.env.no_proxy || process.env.NO_PROXY || "";
  const direct = hosts === "*" ? hosts : [...new Set([...hosts.split(","), "127.0.0.1"])].filter(Boolean).join(",");
  const environment = {
    ...ISOLATION,
    no_proxy: direct,
    NO_PROXY: direct,
    AWS_ENDPOINT_URL: endpoint,
    AWS_ENDPOINT_URL_S3: endpoint,
    AWS_ACCESS_KEY_ID: accessKey,
    AWS_SECRET_ACCESS_KEY: secretKey,
    AWS_REGION: region,
    AWS_DEFAULT_REGION: region,
  };
  return { endpoint, accessKey, secretKey, region, adminEndpoint, console, directory, pid, clientConfig, environment };
}

/**
 * Points this process to a server. Nothing restores the variables, so a request after the stop fails, and does not reach AWS.
 * @param {Child} child
 * @param {Record<string, string>} environment
 */
function patchEnvironment(child, environment) {
  if (patched && patched !== child && !patched.killed) {
    throw new Error("the environment points to another server that still runs; concurrent tests share one server, or use clientConfig");
  }
  patched = child;
  Object.assign(process.env, environment);
  for (const name of ACCOUNT) delete process.env[name];
}

module.exports = { program, start };

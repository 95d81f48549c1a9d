// The console in a real browser.
//
// To add checks, add a file to `checks/`. It exports `checks`, a list of [title, function] pairs. Each function gets a `Visitor`
// (visitor.mjs): a new browser tab, signed in as the root user, and a client to prepare data with. A third element `{ long: true }` keeps a
// check out of the quick run, `{ person: true }` signs in a newly registered person instead, and `{ patience: 60 }` gives the seconds after
// which a wait fails. `conformance/run.sh console/files` runs one file, and CONSOLE_CHECK=text only the checks with this text in their title.
import { readdirSync } from "node:fs";
import { Server } from "./server.mjs";
import { Browser } from "./visitor.mjs";

const part = process.argv[2];
const isQuick = Boolean(process.env.CONFORMANCE_QUICK);
const files = readdirSync(new URL("checks/", import.meta.url)).filter((name) => !part || name === `${part}.mjs`);
let failed = files.length === 0;

/** Prints the result in the same form as ../checks.py. @param {string} word @param {string} name @param {string} title @param {number} started */
function report(word, name, title, started, detail = "") {
  const seconds = ((performance.now() - started) / 1000).toFixed(1);
  console.log(`${word.padEnd(8)}console/${name}: ${title} (${seconds} s)`);
  for (const line of detail.split("\n").slice(0, 16).filter(Boolean)) console.log(`        | ${line}`);
}

const server = await Server.start();
const browser = await Browser.start(server);
try {
  for (const file of files) {
    const name = file.replace(".mjs", "");
    const { checks } = await import(`./checks/${file}`);
    for (const [title, run, { long, person, patience } = {}] of checks) {
      if (!title.includes(process.env.CONSOLE_CHECK ?? "")) continue;
      const started = performance.now();
      if (long && isQuick) {
        report("skipped", name, title, started, "needs minutes or an optimised server; make conformance runs it");
        continue;
      }
      const visitor = await browser.visit(person ? await server.person("ada") : undefined, patience);
      try {
        await run(visitor);
        visitor.expectNoErrors();
        report("ok", name, title, started);
      } catch (error) {
        failed = true;
        report("FAILED", name, title, started, `${/** @type {Error} */ (error).stack}\n${await visitor.state(title)}`);
      } finally {
        await visitor.leave();
      }
    }
  }
} finally {
  await browser.stop();
  await server.stop();
}
process.exit(failed ? 1 : 0);

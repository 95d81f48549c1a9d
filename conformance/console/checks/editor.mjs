// The editor changes only what was typed, and loses nobody's text.
import assert from "node:assert/strict";
import { gzipSync } from "node:zlib";

/** @typedef {import("../visitor.mjs").Visitor} Visitor */

/** @param {Visitor} visitor */
const area = ({ page }) => page.getByLabel("Text of the file");

/** @param {Visitor} visitor @param {string} name @param {string} text */
async function edit(visitor, name, text) {
  await visitor.act(name, "Edit");
  await area(visitor).fill(text);
}

/** @param {Visitor} visitor */
async function save(visitor, button = "Save") {
  await visitor.answer(button);
  await area(visitor).waitFor({ state: "detached" });
}

/** @param {Visitor} visitor */
async function keepsAttributes(visitor) {
  const { server, person: { home } } = visitor;
  for (const [name, encryption] of [["a 50% #海.md", "AES256"], ["b.txt", "aws:kms"]]) {
    const kept = {
      "content-type": "text/x-own", "content-language": "de", "content-disposition": "attachment", "cache-control": "max-age=3600",
      "x-amz-meta-city": "=?UTF-8?Q?K=C3=B6ln?=", "x-amz-meta-note": "two  spaces", "x-amz-server-side-encryption": encryption,
    };
    await server.call("PUT", home, name, { body: "\ufeffold line\r\n", headers: { ...kept, "x-amz-meta-mtime": "1000", "x-amz-meta-md5chksum": "old" } });
    await visitor.has({});
    await visitor.click(name);
    await visitor.sees("old line");
    await visitor.answer("Edit");
    assert.equal(await area(visitor).inputValue(), "old line\n");
    await area(visitor).fill("new line\n</textarea>你好\n");
    const [query, tag] = [{ tagging: "" }, "<Tag><Key>a b</Key><Value>c+d=海</Value></Tag>"];
    await server.call("PUT", home, name, { query, body: `<Tagging><TagSet>${tag}</TagSet></Tagging>` });
    await save(visitor);
    const { body, headers } = await server.call("GET", home, name);
    assert.equal(String(body), "\ufeffnew line\r\n</textarea>你好\r\n");
    assert.deepEqual(Object.keys(kept).map((name) => headers[name]), Object.values(kept));
    assert.ok(headers["x-amz-meta-mtime"] > 1000 && !headers["x-amz-meta-md5chksum"]);
    assert.ok(String((await server.call("GET", home, name, { query })).body).includes(tag));
    await visitor.click(name);
    await visitor.sees("new line");
  }
}

/** @param {Visitor} visitor */
async function keepsAcl(visitor) {
  const { server } = visitor;
  const [bucket, query] = ["edited-with-acl", { acl: "" }];
  await server.call("PUT", bucket, "", { headers: { "x-amz-object-ownership": "ObjectWriter" } });
  await server.call("DELETE", bucket, "", { query: { publicAccessBlock: "" } });
  await server.fill(bucket, { "a.txt": "old" });
  await visitor.go(`files/${bucket}/`);
  const grants = async () => String((await server.call("GET", bucket, "a.txt", { query })).body).match(/<Grant>.*?<\/Grant>/g)?.sort();
  const groups = ["AllUsers", "AuthenticatedUsers"].map((name) => `uri="http://acs.amazonaws.com/groups/global/${name}"`).join();
  for (const [name, value, status] of /** @type {const} */ ([["x-amz-acl", "public-read", 200], ["x-amz-acl", "private", 403], ["x-amz-grant-read", groups, 200]])) {
    await edit(visitor, "a.txt", value);
    await server.call("PUT", bucket, "a.txt", { query, headers: { [name]: value } });
    const before = await grants();
    await save(visitor);
    const anonymous = await fetch(`${server.url}${bucket}/a.txt`);
    assert.deepEqual([await server.text(bucket, "a.txt"), await grants(), anonymous.status], [value, before, status]);
  }
}

/** @param {Visitor} visitor */
async function conflicts(visitor) {
  const { page, server, person: { home } } = visitor;
  await visitor.has({ "a.txt": "old", "a (2).txt": "taken", "b.txt": "" });
  await edit(visitor, "a.txt", "mine");
  await server.fill(home, { "a.txt": "theirs" });
  await visitor.answer("Save");
  await visitor.sees("Your text is not saved yet");
  await visitor.isAccessible();
  const [download] = await Promise.all([page.waitForEvent("download"), visitor.click("Download my text")]);
  assert.equal((await (await download.createReadStream()).toArray()).join(""), "mine");
  await save(visitor, "Save as a copy");
  assert.deepEqual(await Promise.all(["a.txt", "a (2).txt", "a (3).txt"].map((key) => server.text(home, key))), ["theirs", "taken", "mine"]);
  await edit(visitor, "b.txt", "late");
  await server.call("DELETE", home, "b.txt");
  await visitor.answer("Save");
  await save(visitor, "Save as a copy");
  assert.deepEqual([await server.text(home, "b (2).txt"), (await server.send("GET", home, "b.txt")).status], ["late", 404]);
}

/** @param {Visitor} visitor */
async function limits(visitor) {
  const { page, server, person: { home } } = visitor;
  const full = `${"x".repeat(999)}\n`.repeat(1000);
  await server.call("PUT", home, "gzip.txt", { body: gzipSync("packed"), headers: { "content-encoding": "gzip" } });
  await visitor.has({ "gbk.txt": Buffer.from("bbe1d2e9", "hex"), "wide.txt": Buffer.from("wide", "utf16le"), "over.txt": `${full}x`, "full.txt": full, "mixed.txt": "a\r\nb\n" });
  for (const [name, text] of Object.entries({ gbk: "UTF-8", wide: "UTF-8", gzip: "UTF-8", over: "up to 1 MB", mixed: "several kinds of line endings" })) {
    await visitor.act(`${name}.txt`, "Edit");
    await visitor.sees(text);
    assert.equal(await area(visitor).count(), Number(name === "mixed"));
    await visitor.answer("Close");
  }
  await visitor.click("full.txt");
  await visitor.sees("only the beginning");
  await visitor.answer("Edit");
  await area(visitor).press("y");
  await visitor.answer("Save");
  await visitor.sees("up to 1 MB");
  await page.locator("textarea").press("Delete");
  await save(visitor);
  assert.ok((await server.text(home, "full.txt")) === `y${full.slice(1)}`, "the whole file is saved");
}

/** @param {Visitor} visitor */
async function drafts(visitor) {
  const { page, server, person } = visitor;
  await visitor.has({ "a.txt": "old" });
  await edit(visitor, "a.txt", "mine");
  await page.keyboard.press("Escape");
  await visitor.answer("Cancel");
  await page.route(/a\.txt\?tagging/, (route) => route.fulfill({ status: 400, json: { code: "ExpiredToken" } }), { times: 1 });
  await visitor.answer("Save");
  await page.waitForSelector("input[name=id]");
  await visitor.signInAs(person);
  await visitor.act("a.txt", "Edit");
  assert.equal(await area(visitor).inputValue(), "mine");
  await visitor.answer("Close");
  await visitor.answer("Discard");
  await visitor.act("a.txt", "Edit");
  assert.deepEqual([await area(visitor).inputValue(), await server.text(person.home, "a.txt")], ["old", "old"]);
}

/** @param {Visitor} visitor */
async function shared(visitor) {
  const { page, server, person } = visitor;
  const other = await server.person("bo");
  for (const access of ["read", "change"]) {
    await server.call("PUT", other.home, `${access}.txt`, { body: "old", headers: { "x-amz-tagging": "a=b" } });
    await server.api("PUT", "files/shares", { bucket: other.home, key: `${access}.txt`, name: person.name, is_group: false, access }, other.credentials);
  }
  await visitor.click("Shared with me");
  await edit(visitor, "change.txt", "new");
  await save(visitor);
  const { body, headers } = await server.call("GET", other.home, "change.txt");
  assert.deepEqual([String(body), headers["x-amz-tagging-count"], headers["cache-control"]], ["new", "1", undefined]);
  await visitor.click("read.txt");
  await page.locator("dialog pre").waitFor();
  assert.equal(await page.getByRole("button", { name: "Edit" }).count(), 0);
}

export const checks = [
  ["saving keeps byte order mark, line ends, headers, metadata, tags and encryption", keepsAttributes, { person: true }],
  ["saving keeps the ACL that the object has at that time", keepsAcl],
  ["after another person's change or deletion, both texts are kept", conflicts, { person: true }],
  ["other encodings and long files are refused, and a cut preview is never saved", limits, { person: true }],
  ["unsaved text outlasts Escape and the end of the session", drafts, { person: true }],
  ["a shared file is edited only with the right to change it", shared, { person: true }],
];

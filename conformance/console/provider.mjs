// An identity provider (OpenID Connect) for people who sign in with a company account. It accepts everybody at once.
import { createHash, createSign, generateKeyPairSync } from "node:crypto";
import { createServer } from "node:http";

/** @param {string | Buffer} data */
const encode = (data) => Buffer.from(data).toString("base64url");

export class Provider {
  key = generateKeyPairSync("rsa", { modulusLength: 2048 });
  /** Questions by their code. @type {Map<string, URLSearchParams>} */
  codes = new Map();
  issuer = "";
  /** Secret that clients must send in the form; empty for public clients. */
  secret = "";

  static async start() {
    const provider = new Provider();
    provider.server = createServer((request, reply) => provider.answer(request, reply));
    await new Promise((resolve) => provider.server?.listen(0, "127.0.0.1", () => resolve(null)));
    provider.issuer = `http://127.0.0.1:${/** @type {import("node:net").AddressInfo} */ (provider.server.address()).port}`;
    return provider;
  }

  /** @type {import("node:http").Server | undefined} */
  server;

  stop = () => this.server?.close();

  /** @param {import("node:http").IncomingMessage} request @param {import("node:http").ServerResponse} reply */
  async answer(request, reply) {
    const url = new URL(request.url ?? "", this.issuer);
    let body = "";
    for await (const chunk of request) body += chunk;
    if (url.pathname === "/authorize") {
      const code = encode(String(this.codes.size + 1));
      this.codes.set(code, url.searchParams);
      const back = new URL(url.searchParams.get("redirect_uri") ?? "");
      back.search = String(new URLSearchParams({ code, state: url.searchParams.get("state") ?? "" }));
      reply.writeHead(302, { location: back.href }).end();
      return;
    }
    const documents = /** @type {Record<string, () => object>} */ ({
      "/.well-known/openid-configuration": () => ({
        issuer: this.issuer,
        jwks_uri: `${this.issuer}/keys`,
        authorization_endpoint: `${this.issuer}/authorize`,
        token_endpoint: `${this.issuer}/token`,
      }),
      "/keys": () => ({ keys: [{ ...this.key.publicKey.export({ format: "jwk" }), use: "sig", alg: "RS256", kid: "one" }] }),
      "/token": () => this.token(new URLSearchParams(body)),
    });
    const document = documents[url.pathname]?.() ?? { error: "not found" };
    const status = "error" in document ? 400 : 200;
    reply.writeHead(status, { "content-type": "application/json", "access-control-allow-origin": "*" }).end(JSON.stringify(document));
  }

  /** @param {URLSearchParams} form */
  token(form) {
    if ((form.get("client_secret") ?? "") !== this.secret) return { error: "invalid_client" };
    const question = this.codes.get(form.get("code") ?? "");
    this.codes.delete(form.get("code") ?? "");
    const challenge = createHash("sha256").update(form.get("code_verifier") ?? "").digest("base64url");
    if (!question || question.get("code_challenge") !== challenge || question.get("code_challenge_method") !== "S256"
      || question.get("redirect_uri") !== form.get("redirect_uri")) {
      return { error: "invalid_grant" };
    }
    const now = Math.floor(Date.now() / 1000);
    const claims = { iss: this.issuer, sub: "u-17", aud: question.get("client_id"), iat: now, exp: now + 300, nonce: question.get("nonce"), preferred_username: "carla", policy: "readwrite" };
    const message = [{ alg: "RS256", typ: "JWT", kid: "one" }, claims].map((part) => encode(JSON.stringify(part))).join(".");
    return { id_token: `${message}.${createSign("RSA-SHA256").update(message).sign(this.key.privateKey).toString("base64url")}`, token_type: "Bearer" };
  }
}

// npm's oidc-provider on the loopback, with a login page of its own: the library's pages load fonts from another host.
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import Provider from "oidc-provider";

/** @type {Record<string, string[] | undefined>} */
const GROUPS = {
  ann: ["support"],
  max: [...Array.from({ length: 199 }, (_, at) => `a-department-with-a-long-name-${at}`), "support"],
  kim: ["sales", "<b>guests</b>"],
  joe: undefined,
};
export const DENIAL = "<img src=x> Ask your manager & try again";
const LOGIN_PAGE = `<!doctype html><title>Provider</title><link rel="icon" href="data:,"><h1>Provider</h1>
  <form>${[...Object.keys(GROUPS), "deny"].map((name) => `<button name="as" value="${name}">${name}</button>`).join("")}</form>`;

/**
 * Its ID tokens last for a minute, and its access tokens are opaque.
 * @param {string} issuer @param {string} consoleUrl @param {string} secret is empty for a public client
 * @returns {Promise<() => void>} stops it
 */
export async function startProvider(issuer, consoleUrl, secret) {
  const provider = new Provider(issuer, {
    jwks: { keys: [generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({ format: "jwk" })] },
    clients: [
      {
        client_id: "kontiki-console",
        redirect_uris: [`${consoleUrl}api/session/callback`],
        ...(secret ? { client_secret: secret } : { token_endpoint_auth_method: "none" }),
      },
    ],
    pkce: { required: () => true },
    claims: { openid: ["sub"], email: ["email"], profile: ["groups"] },
    conformIdTokenClaims: false,
    ttl: { IdToken: 60, AccessToken: 60, Grant: 600, Interaction: 600, Session: 600 },
    features: { devInteractions: { enabled: false } },
    renderError: (context, error) => void (context.body = error),
    findAccount: (_, sub) => ({
      accountId: sub,
      claims: () => ({ sub, email: `${sub}@example.com`, groups: GROUPS[sub] }),
    }),
  });
  const serve = provider.callback();
  const { port } = new URL(issuer);
  const server = createServer(async (request, answer) => {
    const url = new URL(request.url ?? "", issuer);
    if (!url.pathname.startsWith("/interaction/")) return serve(request, answer);
    const accountId = url.searchParams.get("as");
    if (accountId === null) return answer.writeHead(200, { "Content-Type": "text/html" }).end(LOGIN_PAGE);
    if (accountId === "deny") {
      return provider.interactionFinished(request, answer, { error: "access_denied", error_description: DENIAL });
    }
    const grant = new provider.Grant({ accountId, clientId: "kontiki-console" });
    grant.addOIDCScope("openid profile email");
    return provider.interactionFinished(request, answer, {
      login: { accountId },
      consent: { grantId: await grant.save() },
    });
  }).listen(Number(port), "127.0.0.1");
  await once(server, "listening");
  return () => server.close().closeAllConnections();
}

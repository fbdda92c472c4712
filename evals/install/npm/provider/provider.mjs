// The lab's identity provider: oidc-provider with its own login forms, which take any password. TLS ends at the ingress.
// Everybody is in `engineering` but `guest`; names that begin with `sre-` are in `sre` too, and those with `audit-` in `audit`.
import { createRequire } from "node:module";

const { default: Provider } = await import(createRequire(`${process.env.MODULES}/`).resolve("oidc-provider"));
const client = (id, secret, url) => ({ client_id: id, client_secret: secret, redirect_uris: [`${url}/login/callback`] });
const groups = (name) => (name === "guest" ? [] : ["engineering", ...["sre", "audit"].filter((group) => name.startsWith(`${group}-`))]);

const provider = new Provider(process.env.ISSUER ?? "https://id.example.com", {
  clients: [
    client(process.env.OIDC_CLIENT_ID ?? "interlock", process.env.OIDC_CLIENT_SECRET, process.env.CHAT_URL ?? "https://interlock.ops.example.com"),
    client(process.env.APPROVALS_CLIENT_ID ?? "interlock-approvals", process.env.APPROVALS_CLIENT_SECRET, process.env.APPROVALS_URL ?? "https://approvals.ops.example.com"),
  ],
  claims: { email: ["email", "email_verified"], groups: ["groups"], ...(process.env.HAS_NAMES ? { profile: ["preferred_username"] } : {}) },
  conformIdTokenClaims: false, // puts the claims into the ID token, as Keycloak, Okta and Entra do
  findAccount: (_, sub) => ({
    accountId: sub,
    claims: () => ({ sub, preferred_username: sub, email: `${sub}@example.com`, email_verified: true, groups: groups(sub) }),
  }),
});
provider.proxy = true;
provider.listen(Number(process.env.PORT), "127.0.0.1", () => console.log("listening"));

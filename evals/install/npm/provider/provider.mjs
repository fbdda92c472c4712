// The lab's identity provider: oidc-provider with its own login forms, which take any password. TLS ends at the ingress.
// Everybody is in `engineering` but `guest`; names that begin with `sre-` are in `sre` too.
import { createRequire } from "node:module";

const { default: Provider } = await import(createRequire(`${process.env.MODULES}/`).resolve("oidc-provider"));
const client = (id, secret, host) => ({ client_id: id, client_secret: secret, redirect_uris: [`https://${host}/login/callback`] });
const groups = (name) => (name === "guest" ? [] : name.startsWith("sre-") ? ["engineering", "sre"] : ["engineering"]);

const provider = new Provider("https://id.example.com", {
  clients: [
    client(process.env.OIDC_CLIENT_ID ?? "interlock", process.env.OIDC_CLIENT_SECRET, "interlock.ops.example.com"),
    client(process.env.APPROVALS_CLIENT_ID ?? "interlock-approvals", process.env.APPROVALS_CLIENT_SECRET, "approvals.ops.example.com"),
  ],
  claims: { email: ["email", "email_verified"], groups: ["groups"] },
  conformIdTokenClaims: false, // puts the claims into the ID token, as Keycloak, Okta and Entra do
  findAccount: (_, sub) => ({
    accountId: sub,
    claims: () => ({ sub, email: `${sub}@example.com`, email_verified: true, groups: groups(sub) }),
  }),
});
provider.proxy = true;
provider.listen(Number(process.env.PORT), "127.0.0.1");

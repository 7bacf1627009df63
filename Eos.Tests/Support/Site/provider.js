// An OpenID provider on localhost:9400 that accepts any name, whose address is NAME@example.org.
const { pathToFileURL } = require("node:url");

import(pathToFileURL(require.resolve("oidc-provider"))).then(({ default: Provider }) => {
    const client = {
        client_id: "eos",
        client_secret: "secret",
        redirect_uris: ["https://host1:8443/console/sso/callback"],
        grant_types: ["authorization_code", "urn:ietf:params:oauth:grant-type:device_code"],
    };
    const provider = new Provider("http://localhost:9400", {
        clients: [client],
        claims: { email: ["email", "email_verified"] },
        features: { deviceFlow: { enabled: true } },
        findAccount: (_, name) => ({
            accountId: name,
            claims: () => ({ sub: name, email: `${name}@example.org`, email_verified: name !== "unverified" }),
        }),
    });
    provider.listen(9400, "127.0.0.1");
});

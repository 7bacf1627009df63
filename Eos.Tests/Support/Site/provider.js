// An OpenID provider on localhost:9400 that accepts any name, whose address is NAME@example.org.
// The file /mnt/groups-of-NAME lists a person's groups. An argument replaces the URL of the issuer.
const { existsSync, readFileSync } = require("node:fs");
const { pathToFileURL } = require("node:url");

const groupsIn = (file) => (existsSync(file) ? readFileSync(file, "utf8").split(/\s+/).filter(Boolean) : undefined);

import(pathToFileURL(require.resolve("oidc-provider"))).then(({ default: Provider }) => {
    const client = {
        client_id: "eos",
        client_secret: "secret",
        redirect_uris: ["https://host1:8443/console/sso/callback"],
        grant_types: ["authorization_code", "urn:ietf:params:oauth:grant-type:device_code"],
    };
    const provider = new Provider(process.argv[2] ?? "http://localhost:9400", {
        clients: [client],
        claims: { email: ["email", "email_verified"], profile: ["preferred_username", "name"], groups: ["groups"] },
        features: { deviceFlow: { enabled: true } },
        findAccount: (_, name) => ({
            accountId: name,
            claims: () => ({
                sub: name,
                email: `${name}@example.org`,
                email_verified: name !== "unverified",
                preferred_username: name,
                name: `Dr. ${name}`,
                groups: groupsIn(`/mnt/groups-of-${name}`),
            }),
        }),
    });
    provider.listen(9400, "127.0.0.1");
});

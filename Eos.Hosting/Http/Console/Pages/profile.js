// The user's own account: password, storage, settings for programs, and credentials.
import { credentials } from "./accounts.js";
import { action, copyButton, notify, show } from "./actions.js";
import { act, quote, read, session } from "./api.js";
import { h, name, properties, quiet } from "./dom.js";
import { ownKeys } from "./keys.js";
import { refreshPanels } from "./panels.js";
import { tokens } from "./people.js";
import { places, startPath, usage } from "./places.js";

/** @typedef {{ node: string, webdav: string, s3: string, proxied: boolean }} Addresses */

export function profile() {
    const programs = h("div.contents");
    read("session/clients").then(
        ({ records: [addresses] }) =>
            programs.append(...[mount(addresses), webdav(addresses), s3(addresses)].filter(Boolean)),
        (error) => programs.append(h("section.wide", h("p.problem", { role: "alert" }, error.message))),
    );
    return [summary(), programs, credentials(""), ownKeys(), tokens()];
}

/** @param {string} title @param {unknown} tools @param {unknown[]} content */
const section = (title, tools, ...content) =>
    h("section", { "aria-label": title }, h("div.head", h("h2", title), h("div.tools", [tools])), content);

/** @param {unknown[]} lines The lines of a shell script. Those that are false are left out. */
function script(...lines) {
    const text = lines.filter(Boolean).join("\n");
    return h("div.script", h("pre", text), copyButton(text));
}

function summary() {
    const { user, home } = session.caller;
    const teams = places.spaces.filter(({ kind }) => kind === "team").map((team) => team.name);
    return section(
        "Your account",
        home &&
            session.caller.login !== "sso" &&
            action("Change your password", "session/password", { fields: { password: { title: "Current password" } } }),
        properties([
            ["User", name(user)],
            home && ["Home", name(home)],
            home && ["Teams", teams.length > 0 ? name(teams.join(", ")) : "none"],
        ]),
        h("div.figures", places.spaces.map(usage)),
    );
}

/**
 * Returns the fingerprint of the instance's own certificate authority, unless a proxy shows another certificate.
 * @param {Addresses} addresses
 */
const authorityOf = (addresses) => (addresses.proxied ? "" : (session.nodes[0]?.authority ?? ""));

/** @param {Addresses} addresses */
const authorityNote = (addresses) =>
    authorityOf(addresses) &&
    quiet(
        "The program must trust this instance's certificate authority, ",
        h("a", { href: "/ca.pem", download: "ca.pem" }, "ca.pem"),
        ".",
    );

/** @param {Addresses} addresses */
function mount(addresses) {
    const url = authorityOf(addresses) ? `${addresses.node}/#ca=${authorityOf(addresses)}` : addresses.node;
    const method = session.caller.login === "sso" ? "--sso" : `--user ${quote(session.caller.user)}`;
    return section(
        "Mount",
        null,
        quiet("On Linux, these commands make your files appear in ~/eos. They need the eos package."),
        script(
            `eos login ${quote(url)} ${method}`,
            "mkdir -p ~/eos",
            session.caller.home ? "eos mount ~/eos --my" : `eos mount ~/eos --path ${quote(startPath())}`,
        ),
    );
}

/** @param {Addresses} addresses */
function webdav(addresses) {
    if (!addresses.webdav) return null;
    const top = session.caller.home ? "/my/" : startPath().split("/").map(encodeURIComponent).join("/");
    const url = addresses.webdav + top;
    const create = action("Create a WebDAV password", "credentials/password", {
        keep: "This password is shown only once:",
    });
    const isEncrypted = url.startsWith("https:");
    return section(
        "WebDAV",
        isEncrypted && create,
        quiet("Connect a file manager to this address."),
        script(url),
        isEncrypted
            ? properties([
                  ["User", name(session.caller.user)],
                  ["Password", "A WebDAV password, not the one that you log in with"],
              ])
            : quiet("This instance has no TLS, so WebDAV accepts no passwords. Send a token as the bearer token."),
        authorityNote(addresses),
    );
}

/** @param {Addresses} addresses */
function s3(addresses) {
    if (!addresses.s3) return null;
    const settings = [
        `export AWS_ENDPOINT_URL=${quote(addresses.s3)}`,
        "export AWS_DEFAULT_REGION=us-east-1",
        authorityOf(addresses) && "export AWS_CA_BUNDLE=~/.config/eos/ca.pem",
    ];

    async function onclick() {
        try {
            const { message } = await act("s3/add");
            const key = String(message).match(/AWS_\w+=\S+/g) ?? [];
            show("Your S3 settings", script(...key.map((line) => `export ${line}`), ...settings));
            refreshPanels();
        } catch (error) {
            notify(/** @type {Error} */ (error).message);
        }
    }

    return section(
        "S3",
        h("button", { type: "button", onclick }, "Create an S3 key"),
        quiet("A key reaches your buckets, but not your home or teams. Use path-style addressing."),
        script(...settings),
        authorityNote(addresses),
    );
}

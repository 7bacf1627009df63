// The user's own account: password, storage, settings for programs, and credentials.
import { credentials } from "./accounts.js";
import { action, notify } from "./actions.js";
import { act, quote, session } from "./api.js";
import { h, name, properties, quiet, slowButton, update } from "./dom.js";
import { ownKeys } from "./keys.js";
import { refreshPanels } from "./panels.js";
import { tokens } from "./people.js";
import { places, startPath, teamNames, usage, watchSpaces } from "./places.js";
import { authorityOf, readAddresses, script, showKey } from "./settings.js";

/** @typedef {import("./settings.js").Addresses} Addresses */

export function profile() {
    const programs = h("div.contents");
    readAddresses().then(
        (addresses) => programs.append(...[mount(addresses), webdav(addresses), s3(addresses)].filter(Boolean)),
        (error) => programs.append(h("section.wide", h("p.problem", { role: "alert" }, error.message))),
    );
    return [summary(), programs, credentials(""), ownKeys(), tokens()];
}

/** @param {string} title @param {unknown} tools @param {unknown[]} content */
const section = (title, tools, ...content) =>
    h("section", { "aria-label": title }, h("div.head", h("h2", title), h("div.tools", [tools])), content);

function summary() {
    const { user, home, login } = session.caller;
    const fields = { password: { title: "Current password" }, replacement: { repeats: true } };
    const draw = () => [
        properties([
            ["User", name(user)],
            home && ["Home", name(home)],
            home && ["Teams", name(teamNames().join(", ") || "none")],
        ]),
        h("div.figures", places.spaces.map(usage)),
    ];
    const body = h("div", draw());
    watchSpaces(() => update(body, draw()));
    const change = home && login !== "sso" && action("Change your password", "session/password", { fields });
    return section("Your account", change, body);
}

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

    async function create() {
        try {
            await showKey((await act("s3/add")).message);
            refreshPanels();
        } catch (error) {
            notify(/** @type {Error} */ (error).message);
        }
    }

    return section(
        "S3",
        slowButton("Create an S3 key", create),
        quiet("A key reaches your and your teams' buckets, but not your home. Use path-style addressing."),
        script(addresses.s3),
        properties([["Region", "us-east-1"]]),
        authorityNote(addresses),
    );
}

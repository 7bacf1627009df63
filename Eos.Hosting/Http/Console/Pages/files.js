import { may, session, urlOf } from "./api.js";
import { action } from "./actions.js";
import { badge, bytes, properties, h, hashOf, link, name, number, table, time } from "./dom.js";
import { panel } from "./panels.js";
import { preview } from "./preview.js";
import { selection } from "./selection.js";
import { uploader } from "./uploads.js";

const join = (directory, entry) => `${directory.replace(/\/$/, "")}/${entry}`;
const parentOf = (path) => path.replace(/\/[^/]*\/?$/, "") || "/";
const octal = (mode) => (mode & 0o7777).toString(8).padStart(3, "0");
const letters = (mode) => [..."rwxrwxrwx"].map((letter, bit) => (mode & (0o400 >> bit) ? letter : "-")).join("");
const go = (page, values) => (location.hash = hashOf(page, values));

/** Shows a directory one page at a time, so that directories of any size load quickly. */
export function files(query) {
    const path = query.get("path") || session.caller.home || `/eos/${session.caller.instance ?? ""}`;
    const after = query.get("after") ?? "";
    const uploads = uploader(path);
    const pathOf = (entryName) => join(path, entryName);
    const selected = selection(path, pathOf, () => section.redraw());
    const none = after ? "No more entries." : "This directory is empty. Drop files here to upload them.";
    const inHere = { title: "Name", description: "", send: pathOf };
    const tools = [
        jump(path),
        uploads.button,
        action("New directory", "files/mkdir", { about: path, fields: { path: inHere } }),
        h("a.choice", { href: hashOf("entry", { path }) }, "Permissions"),
        h("a.choice", { href: hashOf("bin") }, "Recycle bin"),
    ];
    const draw = (entries, { next }) => [
        selected.tools(entries),
        listing(path, entries, selected, none),
        h(
            "p.pages",
            after && link("First page", "files", { path }),
            next && link("Next page", "files", { path, after: next }),
        ),
    ];
    const section = panel({ title: trail(path), route: "files", values: { path, after }, tools, draw, pause: 10_000 });
    uploads.takeDropsOn(section);
    return [uploads.list, section];
}

function trail(path) {
    const names = path.split("/").filter(Boolean);
    const step = (part, index) => ["/", link(name(part), "files", { path: `/${names.slice(0, index + 1).join("/")}` })];
    return h("span.trail", names.length > 0 ? names.map(step) : "/");
}

/** Entering a name opens the page that starts at that name. An absolute path opens that directory. */
function jump(path) {
    const input = h("input", {
        type: "search",
        placeholder: "Go to a name or path",
        "aria-label": "Go to a name or path",
    });
    function onsubmit(event) {
        event.preventDefault();
        go("files", input.value.startsWith("/") ? { path: input.value } : { path, after: justBefore(input.value) });
    }
    return h("form", { onsubmit }, input);
}

function justBefore(text) {
    const characters = [...text];
    const last = characters.pop();
    return last ? `${characters.join("")}${String.fromCodePoint(last.codePointAt(0) - 1)}\u{10ffff}` : "";
}

function listing(directory, entries, selected, none) {
    const title = (item) => {
        const path = join(directory, item.name);
        if (item.type === "directory") return link([name(item.name), "/"], "files", { path });
        return [link(name(item.name), "entry", { path }), item.target && h("small.quiet", "→ ", name(item.target))];
    };
    return table(
        [
            [selected.checkbox("Select all", entries), (item) => selected.checkbox(item.name, [item]), "select"],
            [selected.heading("Name", "name"), title, "text"],
            [selected.heading("Size", "size"), (item) => bytes(item.size), "number"],
            [selected.heading("Modified", "modified"), (item) => time(item.modified), "minor"],
            ["Owner", (item) => `${item.user}:${item.group}`, "minor"],
            ["Mode", (item) => h("code", letters(item.mode)), "minor"],
            ["", (item) => actionsOf(join(directory, item.name), item.type === "directory", item.size), "actions"],
        ],
        selected.sorted(entries),
        none,
    );
}

function actionsOf(path, isDirectory, size, done) {
    const options = { about: path, given: { path } };
    const download = urlOf(isDirectory ? "files/archive" : "files/contents", { path });
    const keep = "Anyone with this link can read the file until it expires:";
    return [
        !isDirectory && h("button", { type: "button", onclick: () => preview(path, size) }, "Preview"),
        h("a.choice", { href: download, download: true }, "Download"),
        !isDirectory && action("Share", "files/share", { ...options, fields: { lifetime: { value: "7d" } }, keep }),
        action("Rename", "files/rename", { ...options, fields: { to: { value: path } }, done }),
        action("Delete", isDirectory ? "files/remove-tree" : "files/remove", { ...options, done }),
    ];
}

/** Shows the details of a file or directory: permissions, replicas, attributes and versions. */
export function entry(query) {
    const path = query.get("path") || "/eos";
    const filePanels = h("div.contents");
    const draw = ([info]) => {
        const isFile = "locations" in info;
        if (isFile && !filePanels.firstChild)
            filePanels.append(
                panel({
                    title: "Versions",
                    route: "files/versions",
                    values: { path },
                    draw: (all) => versions(path, all),
                    pause: 10_000,
                }),
            );
        return [
            h(
                "div.tools",
                actionsOf(path, !isFile, info.size, () => go("files", { path: parentOf(path) })),
            ),
            summary(info, isFile),
            h("h3", "Permissions"),
            permissions(path, info, isFile),
            isFile && [h("h3", "Replicas"), replicas(info.locations)],
            h("h3", "Attributes"),
            table(
                [
                    ["Key", ([key]) => name(key), "text"],
                    ["Value", ([, value]) => name(value), "text"],
                ],
                Object.entries(info.xattr ?? {}),
                "None.",
            ),
        ];
    };
    const title = [
        trail(parentOf(path)),
        parentOf(path) !== "/" && "/",
        name(path.split("/").filter(Boolean).at(-1) ?? ""),
    ];
    return [panel({ title, route: "files/info", values: { path }, draw, pause: 5000 }), filePanels];
}

const targetOf = ({ path, target }) => (target.startsWith("/") ? target : join(parentOf(path), target));

const summary = (info, isFile) =>
    properties([
        info.target && ["Link to", link(name(info.target), "entry", { path: targetOf(info) })],
        ["Size", isFile ? `${bytes(info.size)} (${number(info.size)} bytes)` : bytes(info.treesize)],
        ["Modified", time(info.mtime)],
        isFile && ["State", badge(info.status === "healthy" ? "ok" : "warning", info.status)],
        isFile && ["Layout", `${info.layout}, ${info.nstripes}`],
        isFile && ["Checksum", `${info.checksumtype} ${info.checksumvalue}`],
        !isFile && [
            "Entries",
            link(`${number(info.nfiles + info.ndirectories)} (browse)`, "files", { path: info.path }),
        ],
    ]);

function permissions(path, info, isFile) {
    const options = { about: path, given: { path } };
    const rules = ["sys.acl", "user.acl"].flatMap((key) => info.xattr?.[key] ?? []).join(",");
    const change = (route, fields) => [" ", action("Change", route, { ...options, fields })];
    return properties([
        ["Owner", [`${info.user}:${info.group}`, change("files/chown")]],
        ["Mode", [h("code", letters(info.mode)), change("files/chmod", { mode: { value: octal(info.mode) } })]],
        ["ACL", [rules ? name(rules) : isFile ? "same as its directory" : "none", change("files/acl")]],
    ]);
}

const replicas = (locations) =>
    table(
        [
            ["Disk", (replica) => link(`#${replica.fsid}`, "disks", { find: `#${replica.fsid}` })],
            ["State", (replica) => badge(replica.active === "online" ? "ok" : "fail", replica.active ?? "unknown")],
            ["Host", (replica) => replica.host],
            ["Group", (replica) => replica.schedgroup],
            ["Path on disk", (replica) => name(replica.fstpath ?? ""), "text"],
        ],
        locations,
        "This file has no replicas.",
    );

const versions = (path, all) =>
    table(
        [
            ["Modified", (version) => time(version.mtime)],
            ["Size", (version) => bytes(version.size), "number"],
            ["Name", (version) => version.name],
            [
                "",
                (version) =>
                    action("Restore", "files/restore", { about: path, given: { path, version: version.name } }),
                "actions",
            ],
        ],
        all.toReversed(),
        "This file has no previous versions.",
    );

export function bin(query) {
    const date = query.get("date") ?? "";
    const route = may("bins") ? "bins" : "bin";
    const input = h("input", {
        type: "search",
        value: date,
        placeholder: "Year/month/day",
        "aria-label": "Deletion date",
    });
    function onsubmit(event) {
        event.preventDefault();
        go("bin", { date: input.value });
    }
    const rowActions = (item) => {
        const options = { about: item["restore-path"], given: { key: item["restore-key"] } };
        return [action("Restore", "bin/restore", options), action("Delete permanently", `${route}/purge`, options)];
    };
    const draw = (all) =>
        table(
            [
                ["Path", (item) => [name(item["restore-path"]), item.type !== "file" && "/"], "text"],
                ["Size", (item) => bytes(item.size), "number"],
                ["Owner", (item) => item.user, "minor"],
                ["Deleted", (item) => time(item["deletion-time"])],
                ["", rowActions, "actions"],
            ],
            all.toSorted((a, b) => b["deletion-time"] - a["deletion-time"]),
            "The recycle bin is empty.",
        );
    return panel({
        title: "Recycle bin",
        route,
        values: { date },
        tools: h("form", { onsubmit }, input),
        draw,
        pause: 15_000,
    });
}

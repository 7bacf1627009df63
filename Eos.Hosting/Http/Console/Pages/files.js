import { may, session, urlOf } from "./api.js";
import { action } from "./actions.js";
import { badge, bytes, facts, h, hashOf, link, name, number, table, time } from "./dom.js";
import { panel } from "./panels.js";
import { uploader } from "./uploads.js";

const join = (directory, entry) => `${directory.replace(/\/$/, "")}/${entry}`;
const parentOf = (path) => path.replace(/\/[^/]*\/?$/, "") || "/";
const octal = (mode) => (mode & 0o7777).toString(8).padStart(3, "0");
const letters = (mode) => [..."rwxrwxrwx"].map((letter, bit) => (mode & (0o400 >> bit) ? letter : "-")).join("");
const go = (page, values) => (location.hash = hashOf(page, values));

/** One page of a directory: its size does not matter. */
export function files(query) {
    const path = query.get("path") || `/eos/${session.caller.instance ?? ""}`;
    const after = query.get("after") ?? "";
    const uploads = uploader(path);
    const inHere = { title: "Name", description: "", send: (typed) => join(path, typed) };
    const tools = [
        jump(path),
        uploads.button,
        action("New directory", "files/mkdir", { about: path, fields: { path: inHere } }),
        h("a.choice", { href: hashOf("entry", { path }) }, "Rights"),
        h("a.choice", { href: hashOf("bin") }, "Recycle bin"),
    ];
    const draw = (entries, { next }) => [
        listing(path, entries, after ? "No more entries." : "This directory is empty. Drop files here to upload them."),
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

/** A name goes to the page that begins with it, and a whole path to that directory. */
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

function listing(directory, entries, none) {
    const title = (one) => {
        const path = join(directory, one.name);
        if (one.type === "directory") return link([name(one.name), "/"], "files", { path });
        return [link(name(one.name), "entry", { path }), one.target && h("small.quiet", "→ ", name(one.target))];
    };
    return table(
        [
            ["Name", title, "text"],
            ["Size", (one) => bytes(one.size), "number"],
            ["Modified", (one) => time(one.modified), "minor"],
            ["Owner", (one) => `${one.user}:${one.group}`, "minor"],
            ["Mode", (one) => h("code", letters(one.mode)), "minor"],
            ["", (one) => actionsOf(join(directory, one.name), one.type === "directory"), "actions"],
        ],
        entries,
        none,
    );
}

function actionsOf(path, isDirectory, done) {
    const options = { about: path, given: { path } };
    const keep = "Whoever has this link can read the file until it expires:";
    return [
        !isDirectory && h("a.choice", { href: urlOf("files/contents", { path }), download: true }, "Download"),
        !isDirectory && action("Share", "files/share", { ...options, fields: { lifetime: { value: "7d" } }, keep }),
        action("Rename", "files/rename", { ...options, fields: { to: { value: path } }, done }),
        action("Delete", isDirectory ? "files/remove-tree" : "files/remove", { ...options, done }),
    ];
}

/** One file or directory: rights, copies, attributes and versions. */
export function entry(query) {
    const path = query.get("path") || "/eos";
    const ofFile = h("div.contents");
    const draw = ([info]) => {
        const isFile = "locations" in info;
        if (isFile && !ofFile.firstChild)
            ofFile.append(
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
                actionsOf(path, !isFile, () => go("files", { path: parentOf(path) })),
            ),
            summary(info, isFile),
            h("h3", "Rights"),
            rights(path, info, isFile),
            isFile && [h("h3", "Copies"), copies(info.locations)],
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
    return [panel({ title, route: "files/info", values: { path }, draw, pause: 5000 }), ofFile];
}

const targetOf = ({ path, target }) => (target.startsWith("/") ? target : join(parentOf(path), target));

const summary = (info, isFile) =>
    facts([
        info.target && ["Link to", link(name(info.target), "entry", { path: targetOf(info) })],
        ["Size", isFile ? `${bytes(info.size)} (${number(info.size)} bytes)` : bytes(info.treesize)],
        ["Modified", time(info.mtime)],
        isFile && ["State", badge(info.status === "healthy" ? "ok" : "warning", info.status)],
        isFile && ["Layout", `${info.layout}, ${info.nstripes}`],
        isFile && ["Checksum", `${info.checksumtype} ${info.checksumvalue}`],
        !isFile && [
            "Entries",
            link(`${number(info.nfiles + info.ndirectories)}, list them`, "files", { path: info.path }),
        ],
    ]);

function rights(path, info, isFile) {
    const options = { about: path, given: { path } };
    const rules = ["sys.acl", "user.acl"].flatMap((key) => info.xattr?.[key] ?? []).join(",");
    const change = (route, fields) => [" ", action("Change", route, { ...options, fields })];
    return facts([
        ["Owner", [`uid ${info.uid}, gid ${info.gid}`, change("files/chown")]],
        ["Mode", [h("code", letters(info.mode)), change("files/chmod", { mode: { value: octal(info.mode) } })]],
        ["Access rules", [rules ? name(rules) : isFile ? "those of its directory" : "none", change("files/acl")]],
    ]);
}

const copies = (locations) =>
    table(
        [
            ["Disk", (copy) => link(`#${copy.fsid}`, "disks", { find: `#${copy.fsid}` })],
            ["State", (copy) => badge(copy.active === "online" ? "ok" : "fail", copy.active ?? "unknown")],
            ["Host", (copy) => copy.host],
            ["Group", (copy) => copy.schedgroup],
            ["Place", (copy) => name(copy.fstpath ?? ""), "text"],
        ],
        locations,
        "It lies on no disk.",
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
        "It has no earlier versions.",
    );

export function bin(query) {
    const date = query.get("date") ?? "";
    const route = may("bins") ? "bins" : "bin";
    const input = h("input", {
        type: "search",
        value: date,
        placeholder: "Year/month/day",
        "aria-label": "Date of removal",
    });
    function onsubmit(event) {
        event.preventDefault();
        go("bin", { date: input.value });
    }
    const steps = (one) => {
        const options = { about: one["restore-path"], given: { key: one["restore-key"] } };
        return [action("Restore", "bin/restore", options), action("Delete for good", `${route}/purge`, options)];
    };
    const draw = (all) =>
        table(
            [
                ["Path", (one) => [name(one["restore-path"]), one.type !== "file" && "/"], "text"],
                ["Size", (one) => bytes(one.size), "number"],
                ["Owner", (one) => `uid ${one.uid}`, "minor"],
                ["Removed", (one) => time(one["deletion-time"])],
                ["", steps, "actions"],
            ],
            all.toSorted((a, b) => b["deletion-time"] - a["deletion-time"]),
            "Nothing is in the bin.",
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

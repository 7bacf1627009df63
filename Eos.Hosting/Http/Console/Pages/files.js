import { hasAccount, isAdministrator, isRoot, session, urlOf } from "./api.js";
import { action, ask } from "./actions.js";
import {
    badge,
    button,
    bytes,
    go,
    h,
    hashOf,
    link,
    name,
    number,
    properties,
    quiet,
    slowButton,
    table,
    time,
    update,
} from "./dom.js";
import { icon } from "./icons.js";
import { menuButton } from "./menu.js";
import { fileLink, openFile } from "./open.js";
import { remove, renameForm, transfer } from "./organize.js";
import { panel, watch } from "./panels.js";
import { baseName, isInSnapshot, join, parentOf } from "./paths.js";
import { places, startPath, trail, withSidebar } from "./places.js";
import { isImage } from "./preview.js";
import { revertButtonInSnapshot } from "./restore.js";
import { searchForm } from "./search.js";
import { selection } from "./selection.js";
import { directLinkButton, makePrivateButton, mayShare, shareDialog, shareMarks, sharesCovering } from "./shares.js";
import { loadThumbnails, thumbnail } from "./thumbnails.js";
import { replaceButton, takeDrops, uploadButtons, uploadList } from "./uploads.js";
import { versionsPanel } from "./versions.js";

/** The node asks about each entry to find the marks, so they are polled less often than the listing. */
const MARKS_PAUSE_MS = 30_000;

const LISTING_PAUSE_MS = 10_000;

/** The node reads a whole directory to sort it, so a large one is polled less often. */
const PAUSE_MS_PER_ENTRY = 3;

const MAX_SORTED = 50_000;

const octal = (mode) => (mode & 0o7777).toString(8).padStart(3, "0");
const letters = (mode) => [..."rwxrwxrwx"].map((letter, bit) => (mode & (0o400 >> bit) ? letter : "-")).join("");

/** Returns an object that follows an entry's `acl` and `visibility`, and what the user may do with it. */
function watchRights(path, onChange) {
    const granted = isRoot() && { readable: true, writable: true };
    const rights = { ...granted };
    watch({ route: "files/rights", values: { path }, pause: 10_000 }, ({ records }) => {
        Object.assign(rights, records?.[0], granted);
        onChange();
    });
    return rights;
}

/** Shows a directory one page at a time, so that directories of any size load quickly. */
export function files(query) {
    const path = query.get("path") || startPath();
    const values = { path, sort: "name" };
    for (const key of ["sort", "order", "from", "after"]) if (query.get(key)) values[key] = query.get(key);
    const isFirstPage = !values.after && !values.from;
    const isGrid = query.get("view") === "grid";
    const addressOf = (changes) =>
        Object.entries({ ...Object.fromEntries(query), path, ...changes }).filter(([, value]) => value);
    const firstPage = { after: "", from: "" };
    const itemOf = (entry) => ({
        ...entry,
        path: join(path, entry.name),
        isDirectory: entry.type === "directory",
        visibility: view.access.get(entry.name)?.visibility,
        closable: view.access.get(entry.name)?.closable,
        fixed: !isRoot() && view.access.get(entry.name)?.fixed,
    });
    const view = { itemOf, redraw, selected: selection(path, itemOf, redraw), access: new Map(), renamed: null };
    Object.assign(view, { isGrid, heading, isSorted: true });
    view.rights = watchRights(join(path, ""), redraw);

    const inHere = { title: "Name", description: "", send: (typed) => join(path, typed) };
    const mkdir = action("New directory", "files/mkdir", { about: path, fields: { path: inHere } });
    const writing = h("div.contents", { hidden: !view.rights.writable }, uploadButtons(path), mkdir);
    const sharing = h("div.contents");
    const switchView = hashOf("files", addressOf({ view: isGrid ? "" : "grid" }));
    const layout = h("a.choice", { href: switchView, hidden: !isGrid }, isGrid ? "List" : "Grid");
    const details = h("a.choice", { href: hashOf("entry", { path }) }, "Details");
    const tools = [searchForm(path), writing, sharing, layout, details];
    const marks = h("span");
    const paging = jump((from) => go("files", addressOf({ from, after: "", sort: "", order: "" })));
    let listed;
    let sortedCount = 0;
    let showsAuxiliary = false;

    function heading(title, sort) {
        if (!view.isSorted) return title;
        const isAscending = values.sort === sort && values.order !== "desc";
        const onclick = () => go("files", addressOf({ ...firstPage, sort, order: isAscending && "desc" }));
        const arrow = values.sort === sort && (isAscending ? " ↑" : " ↓");
        return h("button.sort", { type: "button", title: "Sort the directory", onclick }, title, arrow);
    }

    function watchMarks() {
        const dependsOn = () => [listed.map((one) => [one.name, one.mode, one.user, one.group]), places.shares];
        const pause = () => Math.max(MARKS_PAUSE_MS, sortedCount * PAUSE_MS_PER_ENTRY);
        watch({ route: "files/access", values, pause, dependsOn }, ({ records = [] }) => {
            view.access = new Map(records.map((record) => [record.name, record]));
            redraw();
        });
    }

    function toggleAuxiliary() {
        showsAuxiliary = !showsAuxiliary;
        redraw();
    }

    function draw(all, { next, total }) {
        const isFirst = !listed;
        const entries = all.filter((entry) => showsAuxiliary || !entry.auxiliary);
        listed = all;
        sortedCount = total ?? 0;
        view.isSorted = total !== null;
        if (isFirst) watchMarks();
        paging.hidden = isFirstPage && !next;
        layout.hidden = !isGrid && !all.some((entry) => entry.type === "file" && isImage(entry.name));
        queueMicrotask(loadThumbnails);
        const hint = view.rights.writable ? " Drop files here to upload them." : "";
        return [
            view.selected.tools(entries, view.rights.writable),
            !view.isSorted &&
                quiet(`This directory has more than ${number(MAX_SORTED)} entries, so it is listed by name.`),
            h(
                isGrid ? "div.gallery" : "div",
                listing(entries, view, isFirstPage ? `This directory is empty.${hint}` : "No more entries."),
            ),
            h(
                "p.pages",
                !isFirstPage && link("First page", "files", addressOf(firstPage)),
                next && link("Next page", "files", addressOf({ after: next })),
                (next || !isFirstPage) && view.isSorted && h("span.quiet", `${number(total)} entries`),
                all.some((entry) => entry.auxiliary) &&
                    button(`${showsAuxiliary ? "Hide" : "Show"} auxiliary files`, toggleAuxiliary),
            ),
        ];
    }

    function redraw() {
        const item = { ...view.access.get(""), path, isDirectory: true };
        writing.hidden = !view.rights.writable;
        update(sharing, mayShare(item) && button("Share", () => shareDialog(item)));
        update(marks, marksOf(sharesCovering(path, true), view.access.get("")));
        section.redraw();
    }

    const pause = ({ total }) => Math.max(LISTING_PAUSE_MS, (total ?? 0) * PAUSE_MS_PER_ENTRY);
    const title = [trail(path), marks];
    const section = panel({ title, route: "files", values, tools, draw, fixed: paging, pause });
    takeDrops(section, path);
    redraw();
    return withSidebar({ path, onShares: redraw }, uploadList, section);
}

/** Entering a name opens the page that starts at that name. */
function jump(open) {
    const input = h("input", { name: "jump", placeholder: "Go to a name", "aria-label": "Go to a name" });
    function onsubmit(event) {
        event.preventDefault();
        open(input.value);
    }
    return h("form", { onsubmit, hidden: true }, input);
}

const marksOf = (shares, access) =>
    h(
        "span.marks",
        shareMarks(shares, access?.visibility),
        access?.acl && h("span.badge.busy", { title: access.acl }, "ACL"),
        access?.open && badge("warning", "open to all"),
    );

function listing(entries, view, none) {
    const { selected } = view;
    const isReadable = (item) => isRoot() || view.access.get(item.name)?.readable !== false;
    const items = entries.map(view.itemOf);
    const openable = items.filter((item) => item.type === "file" && isReadable(item));
    const documents = openable.filter((item) => !item.auxiliary);
    const neighborsOf = (item) => (item.auxiliary ? openable : documents);

    function rename(item) {
        view.renamed = item;
        view.redraw();
        if (!item) return;
        const input = document.querySelector("form.rename input");
        const extension = item.isDirectory ? -1 : input.value.lastIndexOf(".");
        input.focus();
        input.setSelectionRange(0, extension > 0 ? extension : input.value.length);
    }

    function title(item) {
        if (view.renamed?.path === item.path) return renameForm(view.renamed, view.redraw, () => rename(null));
        const text = [name(item.name), item.isDirectory && "/"];
        const isClosed = item.isDirectory && !isReadable(item);
        const page = link(text, item.isDirectory ? "files" : "entry", { path: item.path });
        return [
            isClosed ? h("span.quiet", text) : openable.includes(item) ? fileLink(item, neighborsOf(item)) : page,
            marksOf(sharesCovering(item.path, false), view.access.get(item.name)),
            item.target && h("small.quiet", "→ ", name(item.target)),
            !view.isGrid && h("small.narrow.quiet", time(item.modified)),
        ];
    }

    function picture(item) {
        const symbol = icon(item.name, item.type);
        if (!view.isGrid) return symbol;
        const onclick = ({ currentTarget }) => currentTarget.closest("tr").querySelector("td.text a")?.click();
        return h("div", { onclick }, symbol, openable.includes(item) && thumbnail(item));
    }

    function rowActions(item) {
        const offered = () =>
            actionsOf(item, {
                readable: isReadable(item),
                movable: view.rights.writable && !item.fixed,
                rename: () => rename(item),
                listed: openable.includes(item) ? neighborsOf(item) : undefined,
            });
        const details = () => h("a.choice", { href: hashOf("entry", { path: item.path }) }, "Details");
        return [
            h("span.minor", offered().share),
            menuButton(`Actions for ${item.name}`, () => [Object.values(offered()), details()]),
        ];
    }

    const permissions = [
        ["Owner", (item) => name(`${item.user}:${item.group}`), "minor"],
        ["Mode", (item) => h("code", letters(item.mode)), "minor"],
    ];
    return table(
        [
            [selected.checkbox("Select all", entries), (item) => selected.checkbox(item.name, [item]), "select"],
            ["", picture, "icon"],
            [view.heading("Name", "name"), title, "text"],
            [view.heading("Size", "size"), (item) => isReadable(item) && bytes(item.size), "number"],
            [view.heading("Modified", "modified"), (item) => time(item.modified), "minor"],
            ...(isAdministrator() ? permissions : [["Owner", (item) => name(item.user), "minor"]]),
            ["", rowActions, "actions"],
        ],
        items,
        none,
    );
}

/** Returns the buttons that the user may use on an entry. `done` is called once the entry has left its path. */
function actionsOf(item, { readable, movable, rename, done, listed }) {
    const { path, isDirectory } = item;
    const download = urlOf(isDirectory ? "files/archive" : "files/contents", { path });
    return {
        look: readable && !isDirectory && button("Preview", () => openFile(item, listed)),
        download: readable && h("a.choice", { href: download, download: true }, "Download"),
        restore: readable && hasAccount() && revertButtonInSnapshot(path),
        share: readable && mayShare(item) && button("Share", () => shareDialog(item)),
        close: readable && mayShare(item) && item.closable !== false && makePrivateButton(path),
        rename: movable && button("Rename", rename),
        move: movable && slowButton("Move", () => transfer("Move", [item], done)),
        copy: readable && hasAccount() && slowButton("Copy", () => transfer("Copy", [item])),
        remove: movable && button("Delete", () => remove([item], done)),
    };
}

/** Shows an entry's details: permissions, attributes, versions, snapshots and, for administrators, replicas. */
export function entry(query) {
    const path = query.get("path") || "/eos";
    const history = h("div.contents");
    const redraw = () => [section, ...history.children].forEach((one) => one.redraw());
    const own = watchRights(path, redraw);
    const parent = watchRights(join(parentOf(path), ""), redraw);
    const done = () => go("files", { path: parentOf(path) });
    const newName = {
        title: "New name",
        description: "",
        value: baseName(path),
        send: (typed) => join(parentOf(path), typed),
    };
    const rename = () =>
        ask("files/move", { title: "Rename", about: path, given: { path }, fields: { to: newName }, done });

    const draw = ([info]) => {
        const isFile = "locations" in info;
        const item = { path, isDirectory: !isFile, size: info.size, user: info.user, type: info.target && "link" };
        const movable = parent.writable && (isRoot() || !own.fixed);
        item.closable = own.closable;
        if (!history.firstChild) history.append(versionsPanel(path, isFile, own));
        const attributes = Object.entries(info.xattr ?? {}).filter(
            ([key]) => isAdministrator() || key.startsWith("user."),
        );
        return [
            h(
                "div.tools",
                Object.values(actionsOf(item, { readable: own.readable, movable, rename, done })),
                isFile && own.readable && mayShare(item) && directLinkButton(path),
                isFile && !info.target && own.writable && replaceButton(path),
            ),
            summary(info, isFile),
            h("h3", "Permissions"),
            permissions(path, info, isFile, own),
            isFile && isAdministrator() && [h("h3", "Replicas"), replicas(info.locations)],
            attributes.length > 0 && [
                h("h3", "Attributes"),
                table(
                    [
                        ["Key", ([key]) => name(key), "text"],
                        ["Value", ([, value]) => name(value), "text"],
                    ],
                    attributes,
                ),
            ],
        ];
    };
    const section = panel({ title: trail(path, false), route: "files/info", values: { path }, draw, pause: 5000 });
    return withSidebar({ path, onShares: redraw }, uploadList, section, history);
}

const isOwner = (info) => isAdministrator() || Number(info.uid) === Number(session.caller.uid);

const targetOf = ({ path, target }) => (target.startsWith("/") ? target : join(parentOf(path), target));

const summary = (info, isFile) =>
    properties([
        info.target && ["Link to", link(name(info.target), "entry", { path: targetOf(info) })],
        ["Size", isFile ? `${bytes(info.size)} (${number(info.size)} bytes)` : bytes(info.treesize)],
        ["Modified", time(info.mtime)],
        isFile && isAdministrator() && ["State", badge(info.status === "healthy" ? "ok" : "warning", info.status)],
        isFile && isAdministrator() && ["Layout", `${info.layout}, ${info.nstripes}`],
        isFile && ["Checksum", `${info.checksumtype} ${info.checksumvalue}`],
        !isFile && [
            "Entries",
            link(`${number(info.nfiles + info.ndirectories)} (browse)`, "files", { path: info.path }),
        ],
    ]);

function permissions(path, info, isFile, { acl, visibility }) {
    const options = { about: path, given: { path } };
    const none = isFile ? "same as its directory" : "no rules";
    const change = (isAllowed, route, fields) =>
        isAllowed && !isInSnapshot(path) && [" ", action("Change", route, { ...options, fields })];
    const mode = { value: octal(info.mode) };
    const marks = visibility === undefined ? [] : shareMarks(sharesCovering(path, true), visibility);
    const posix = info.xattr?.["sys.posix.acl"];
    return properties([
        ["Owner", [name(`${info.user}:${info.group}`), change(isAdministrator(), "files/chown")]],
        ["Mode", [h("code", letters(info.mode)), change(isOwner(info), "files/chmod", { mode })]],
        marks.some(Boolean) && ["Shares", marks],
        acl !== undefined && ["ACL", [name(acl || none), change(isOwner(info), "files/acl")]],
        posix && ["POSIX ACL", name(posix)],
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

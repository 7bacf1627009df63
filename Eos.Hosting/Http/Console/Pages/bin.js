// The recycle bins of the user and of the user's teams. Root sees those of everybody.
import { action, confirm, notify } from "./actions.js";
import { act, hasAccount, may, previewOf, read, routeOf } from "./api.js";
import { badge, button, bytes, count, go, h, link, name, number, sum, table, time, update } from "./dom.js";
import { panel, refreshPanels, watch } from "./panels.js";
import { baseName, isWithin, parentOf } from "./paths.js";
import { placeOf, stepsTo, withSidebar } from "./places.js";
import { notifyKept, restoreDialog, restoring } from "./restore.js";

/** @typedef {Record<string, any>} Deleted A record of `eos recycle ls`. */
/** @typedef {{ text: string, date: string }} Filter */

const PAGE_SIZE = 200;
const PAUSE_MS = 15_000;

/** The largest selection for which the node is asked what snapshots keep, with one request for each entry. */
const MAX_PREVIEWS = 20;

/** @param {Deleted} item @returns {string} */
const keyOf = (item) => item["restore-key"];

/** @param {Deleted} item @returns {string} */
const pathOf = (item) => item["restore-path"];

/**
 * Nodes of the previous release do not report the right to purge.
 * @param {Deleted} item
 */
const mayPurge = (item) => Number(item["may-purge"] ?? 1) === 1;

/** @param {URLSearchParams} query */
export function bin(query) {
    const filter = { text: query.get("text") ?? "", date: query.get("date") ?? "" };
    const after = query.get("after") ?? "";
    const route = may("bins") ? "bins" : "bin";
    const none = filter.text || filter.date || after ? "No deleted entry matches." : "The recycle bin is empty.";
    const selected = selection(route, filter, () => {
        section.redraw();
    });

    /** @param {Deleted} item */
    function rowActions(item) {
        const options = { about: pathOf(item), given: { key: keyOf(item) }, done: () => selected.forget(item) };
        return [
            button("Restore", () => restoreDialog(pathOf(item), keyOf(item), options.done)),
            mayPurge(item) && action("Delete permanently", `${route}/purge`, options),
        ];
    }

    /** @param {Deleted[]} items @param {{ next: string | null, total: number | null }} page */
    function draw(items, { next, total }) {
        /** @type {[unknown, (item: Deleted) => unknown, string][]} */
        const columns = [
            [selected.checkbox("Select all", items), (item) => selected.checkbox(pathOf(item), [item]), "select"],
            ["Name", (item) => [title(item), details(item)], "text"],
            ["Size", (item) => bytes(item.size), "number.minor"],
            ["Deleted by", remover, "minor"],
            ["Deleted", (item) => time(item["deletion-time"]), "minor.date"],
            ["Expires", expiry, "minor.date"],
            ["", rowActions, "actions"],
        ];
        return [
            items.some((item) => item.early) &&
                h(
                    "p.caution",
                    "A bin is over its allowance, so the entries marked as early will be purged at the time shown. ",
                    "Restore what you need, or delete other entries permanently.",
                ),
            selected.tools(total),
            table(columns, items, next ? "Nothing was found so far." : none, PAGE_SIZE),
            h(
                "p.pages",
                !!total && h("span.quiet", count(total, "item")),
                after && link("First page", "bin", filter),
                next && link("Next page", "bin", { ...filter, after: next }),
            ),
        ];
    }

    const values = { ...filter, after, limit: PAGE_SIZE };
    const empty = hasAccount() && action(route === "bin" ? "Empty the bin" : "Empty my bin", "bin/empty");
    const tools = [filterForm(filter), empty];
    /** @type {any} */
    const section = panel({ title: "Recycle bin", route, values, tools, draw, pause: PAUSE_MS });
    section.classList.add("bin");
    return withSidebar({ page: "bin" }, section, purgedEarly());
}

/** Returns a section that appears only if entries were purged early. */
function purgedEarly() {
    const section = h("section.wide", { hidden: true, "data-route": "bin/purged" });
    /** @type {[unknown, (item: Deleted) => unknown, string][]} */
    const columns = [
        ["Name", title, "text"],
        ["Size", (item) => bytes(item.size), "number"],
        ["Deleted", (item) => time(item["deletion-time"]), "minor"],
        ["Purged", (item) => time(item["purge-time"]), "date"],
    ];
    watch({ route: "bin/purged", pause: PAUSE_MS }, ({ records }) => {
        if (!records) return;
        section.hidden = records.length === 0;
        update(
            section,
            h("h2", "Purged early"),
            h("p.quiet", "These entries did not fit into the bin's allowance. A snapshot may still have them."),
            table(columns, records, ""),
        );
    });
    return section;
}

/** @param {Deleted} item */
const expiry = (item) => item["expiry-time"] && [time(item["expiry-time"]), !!item.early && badge("warning", "early")];

/** @param {Deleted} item */
const remover = (item) => [
    name(item["deleted-by"]),
    item.user !== item["deleted-by"] && h("small.quiet", "owner ", name(item.user)),
];

/**
 * Repeats the columns that a narrow screen hides.
 * @param {Deleted} item
 */
const details = (item) =>
    h(
        "div.narrow",
        h("small.quiet", `${bytes(item.size)}, deleted ${time(item["deletion-time"])}`),
        h("small.quiet", "expires ", expiry(item)),
    );

/**
 * Says how much of some entries snapshots would keep after their purge.
 * @param {string} route
 * @param {Deleted[]} items
 */
async function describeCost(route, items) {
    const asked = items.length > MAX_PREVIEWS ? [] : items;
    const previews = await Promise.all(asked.map((item) => previewOf(route, { key: keyOf(item) })));
    const total = bytes(sum(items, (/** @type {Deleted} */ item) => item.size));
    if (previews.length === 0 || previews.includes(null))
        return `This frees up to ${total} on the disks. Snapshots keep the files that they show.`;
    const kept = sum(previews, (/** @type {{ kept: number }} */ preview) => preview.kept);
    if (kept === 0) return `This frees ${total} on the disks.`;
    return `Of these ${total}, snapshots keep ${bytes(kept)} until they expire.`;
}

/** @param {Filter} filter */
function filterForm(filter) {
    /** @param {keyof Filter} key @param {string} placeholder @param {string} label */
    const field = (key, placeholder, label) =>
        h("input", { type: "search", name: key, value: filter[key], placeholder, "aria-label": label });
    const text = field("text", "Name, or who deleted it", "Search the bin");
    const date = field("date", "YYYY-MM-DD", "Deletion date");

    /** @param {SubmitEvent} event */
    function onsubmit(event) {
        event.preventDefault();
        go("bin", { text: text.value.trim(), date: date.value.trim() });
    }

    return h("form.tools", { role: "search", onsubmit }, text, date, h("button", "Search"));
}

/** @param {string} route @param {Filter} filter @param {() => void} redraw */
function selection(route, filter, redraw) {
    /** @type {Map<string, Deleted>} */
    const chosen = new Map();

    /** @param {Deleted} item */
    const forget = (item) => chosen.delete(keyOf(item));

    /** @param {Deleted[]} items @param {boolean} isChosen */
    function set(items, isChosen) {
        items.forEach((item) => (isChosen ? chosen.set(keyOf(item), item) : forget(item)));
        redraw();
    }

    /** @param {string} label @param {Deleted[]} items */
    function checkbox(label, items) {
        const checked = items.every((item) => chosen.has(keyOf(item)));
        return h("input", { type: "checkbox", checked, "aria-label": label, onclick: () => set(items, !checked) });
    }

    const selectAllPages = () =>
        read(route, filter).then(
            ({ records, complete }) => {
                set(records, true);
                if (!complete) notify(`Only the first ${number(records.length)} entries can be selected at once.`);
            },
            (error) => notify(error.message),
        );

    /** @param {number | null} total The number of items, or null if there are several pages. */
    function tools(total) {
        const items = [...chosen.values()];
        if (items.length === 0) return h("p.selected");
        return h(
            "p.selected",
            `${number(items.length)} selected`,
            button("Select none", () => set(items, false)),
            items.length < (total ?? Infinity) &&
                button(total ? `Select all ${number(total)}` : "Select all pages", selectAllPages),
            button("Restore selected", () => applyToAll("bin/restore", "Restored", items, forget)),
            items.every(mayPurge) &&
                button("Delete selected", () => applyToAll(`${route}/purge`, "Deleted", items, forget)),
        );
    }

    return { checkbox, forget, tools };
}

/**
 * Restores or purges items after a confirmation. It continues after a failure, and stops when the dialog is closed.
 * @param {string} route
 * @param {string} outcome The verb of the final notice.
 * @param {Deleted[]} items
 * @param {(item: Deleted) => unknown} onDone
 */
function applyToAll(route, outcome, items, onDone) {
    // A directory returns before its entries, and of several entries with one path, the last that was deleted.
    const pending = new Set(
        items.slice().sort((a, b) => pathOf(a).length - pathOf(b).length || b["deletion-time"] - a["deletion-time"]),
    );
    const trees = items.filter((item) => item.type !== "file");
    const status = h("p.quiet", { role: "status" });
    const cost = h("p.cost");
    if (route.endsWith("/purge")) describeCost(route, items).then((text) => update(cost, text));
    /** @type {string[]} */
    const messages = [];
    const summary = () => `${outcome} ${count(items.length - pending.size, "item")}`;

    /** @param {Deleted} item */
    const leftWithTree = (item) => trees.some((tree) => !pending.has(tree) && isWithin(pathOf(item), pathOf(tree)));

    async function run() {
        let problem = "";
        const restore = restoring(items.length > 1);
        const send = route === "bin/restore" ? restore : (/** @type {string} */ key) => act(route, { key });
        for (const item of pending) {
            if (!status.isConnected) return;
            const result = await send(keyOf(item), pathOf(item)).catch((error) => error);
            const isGone = result.status === 404 && leftWithTree(item);
            if (result instanceof Error && !isGone) {
                problem ||= result.message;
                continue;
            }
            pending.delete(item);
            messages.push(result.message ?? "");
            onDone(item);
            update(status, summary());
        }
        if (pending.size > 0) throw new Error(`${count(pending.size, "item")} failed. The first error: ${problem}`);
    }

    confirm({
        title: routeOf(route).summary,
        about: count(items.length, "item"),
        warning: routeOf(route)["x-eos-warning"],
        content: [cost, status],
        run,
        onEnd: () => {
            if (pending.size < items.length) notifyKept(summary(), messages.join("\n"));
            refreshPanels();
        },
    });
}

/** @param {Deleted} item */
function title(item) {
    const path = pathOf(item);
    if (!placeOf(parentOf(path))) return [name(path), item.type !== "file" && "/"];
    const origin = stepsTo(parentOf(path)).map((step) => step.title);
    return [name(baseName(path)), item.type !== "file" && "/", h("small.quiet", "from ", name(origin.join("/")))];
}

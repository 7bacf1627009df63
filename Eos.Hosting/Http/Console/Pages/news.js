// What has happened since the user last opened the page "What is new" in this browser.
import { read, session } from "./api.js";
import { count, h, link, name, quiet, table, time, update } from "./dom.js";
import { baseName } from "./paths.js";

/**
 * @typedef {object} Notice
 * @property {"received" | "uploads" | "expiring"} kind
 * @property {string} path
 * @property {string} type
 * @property {string} owner
 * @property {number} count
 * @property {number} time When the share was made, the last entry was added, or the link expires.
 */

const keyOfUser = () => `news ${session.caller.instance} ${session.caller.uid}`;

/** The parameters of the route. Each poll reads them again, because another tab may have shown the news. */
export const unseen = {
    get since() {
        return localStorage.getItem(keyOfUser()) ?? "0";
    },
};

/** @param {Notice} notice */
function describe(notice) {
    if (notice.kind === "received") return [name(notice.owner), ` shared it with you on ${time(notice.time)}.`];
    if (notice.kind === "expiring") return `Your link expires on ${time(notice.time)}.`;
    return `${count(notice.count, "item")} arrived in this upload folder, the last on ${time(notice.time)}.`;
}

/** @param {Notice} notice */
function title({ path, type }) {
    const isDirectory = type === "directory";
    return link([name(baseName(path)), isDirectory && "/"], isDirectory ? "files" : "entry", { path });
}

/** @param {() => void} onSeen Is called once the notices are shown, and no longer count as new. */
export function newsSection(onSeen) {
    const body = h("div", quiet("Loading…"));
    const key = keyOfUser();
    const columns = [
        ["Name", title, "text"],
        ["", describe, "text"],
    ];
    read("shares/news", unseen).then(
        ({ records, now }) => {
            if (!body.isConnected) return;
            update(body, table(columns, records, "Nothing is new.", Infinity));
            localStorage.setItem(key, now);
            onSeen();
        },
        (error) => update(body, h("p.problem", { role: "alert" }, error.message)),
    );
    return h("section.wide", { "data-route": "shares/news" }, h("div.head", h("h2", "What is new")), body);
}

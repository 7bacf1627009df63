// Searches a directory and everything below it by name.
import { read } from "./api.js";
import { go, h, link, name, quiet, table, update } from "./dom.js";
import { icon } from "./icons.js";
import { fileLink } from "./open.js";
import { baseName, parentOf } from "./paths.js";
import { startPath, trail, withSidebar } from "./places.js";

/** @typedef {{ path: string, type: string }} Result */

/**
 * Returns the search field of a directory. An absolute path opens that directory instead.
 * @param {string} path
 * @param {string} [value]
 */
export function searchForm(path, value = "") {
    const label = "Search by name, or *.pdf";
    const input = h("input", { type: "search", name: "search", value, placeholder: label, "aria-label": label });
    /** @param {SubmitEvent} event */
    function onsubmit(event) {
        event.preventDefault();
        const text = input.value.trim();
        if (text === "" || text.startsWith("/")) go("files", { path: text || path });
        else go("search", { path, text });
    }
    return h("form.search", { role: "search", onsubmit }, input);
}

/**
 * Shows the results. A search reads a whole tree, so it runs only once.
 * @param {URLSearchParams} query
 */
export function search(query) {
    const path = query.get("path") || startPath();
    const text = query.get("text") ?? "";
    const body = h("div", quiet("Searching…"));
    read("files/search", { path, text: text.normalize("NFC"), decomposed: text.normalize("NFD") }).then(
        ({ records, complete }) =>
            update(
                body,
                !complete &&
                    h("p.caution", "There may be more results. Type more of the name, or search a subdirectory."),
                (complete || records.length > 0) && results(records),
            ),
        (error) => update(body, h("p.problem", { role: "alert" }, error.message)),
    );
    const head = h("div.head", h("h2", "Search in ", trail(path)), h("div.tools", searchForm(path, text)));
    return withSidebar({ path }, h("section.wide", { "data-route": "files/search" }, head, body));
}

/** @param {Result[]} found */
function results(found) {
    const files = found.filter(({ type }) => type === "file");
    /** @param {Result} result */
    function title({ path, type }) {
        if (type === "file") return fileLink({ path }, files);
        const isDirectory = type === "directory";
        return link([name(baseName(path)), isDirectory && "/"], isDirectory ? "files" : "entry", { path });
    }
    /** @param {Result} result */
    const location = ({ path }) => trail(parentOf(path));
    return table(
        [
            ["", (/** @type {Result} */ { path, type }) => icon(path, type), "icon"],
            ["Name", title, "text"],
            ["In", location, "text"],
        ],
        found,
        "No name matches.",
    );
}

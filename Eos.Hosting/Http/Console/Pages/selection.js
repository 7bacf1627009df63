// The selected entries of one page of a directory.
import { hasAccount, urlOf } from "./api.js";
import { button, h } from "./dom.js";
import { remove, transfer } from "./organize.js";

/** `redraw` is called after each change. `itemOf` returns the path and kind of an entry. */
export function selection(directory, itemOf, redraw) {
    const names = new Set();

    function checkbox(label, entries) {
        const checked = entries.every((entry) => names.has(entry.name));
        function onclick() {
            entries.forEach((entry) => (checked ? names.delete(entry.name) : names.add(entry.name)));
            redraw();
        }
        return h("input", { type: "checkbox", checked, "aria-label": label, onclick });
    }

    /** `mayChange` is whether the user can move and delete entries of this directory. */
    function tools(entries, mayChange) {
        const chosen = entries.filter((entry) => names.has(entry.name));
        if (chosen.length === 0) return h("p.selected");
        const archive = urlOf("files/archive", { path: directory, names: chosen.map((entry) => entry.name).join("/") });
        const items = chosen.map(itemOf);
        const clear = () => names.clear();
        return h(
            "p.selected",
            `${chosen.length} selected`,
            h("a.choice", { href: archive, download: true }, "Download selected"),
            mayChange && button("Move selected", () => transfer("Move", items, clear)),
            hasAccount() && button("Copy selected", () => transfer("Copy", items, clear)),
            mayChange && button("Delete selected", () => remove(items, clear)),
        );
    }

    return { checkbox, tools };
}

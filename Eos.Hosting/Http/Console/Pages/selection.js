// The selected entries and the sort order of one page of a directory.
import { hasAccount, urlOf } from "./api.js";
import { button, h } from "./dom.js";
import { remove, transfer } from "./organize.js";

const compareNames = new Intl.Collator("en", { numeric: true }).compare;

/** `redraw` is called after each change. `itemOf` returns the path and kind of an entry. */
export function selection(directory, itemOf, redraw) {
    const names = new Set();
    const order = { key: "name", sign: 1 };

    function checkbox(label, entries) {
        const checked = entries.every((entry) => names.has(entry.name));
        function onclick() {
            entries.forEach((entry) => (checked ? names.delete(entry.name) : names.add(entry.name)));
            redraw();
        }
        return h("input", { type: "checkbox", checked, "aria-label": label, onclick });
    }

    function heading(title, key) {
        function onclick() {
            order.sign = order.key === key ? -order.sign : 1;
            order.key = key;
            redraw();
        }
        const arrow = order.key === key && (order.sign > 0 ? " ↑" : " ↓");
        return h("button.sort", { type: "button", title: "Sort this page", onclick }, title, arrow);
    }

    /** Directories come first in every order. */
    function sorted(entries) {
        const { key, sign } = order;
        const rank = (entry) => (entry.type === "directory" ? 0 : 1);
        const compare = (a, b) => (key === "name" ? compareNames(a.name, b.name) : a[key] - b[key]);
        return entries.toSorted((a, b) => rank(a) - rank(b) || sign * compare(a, b));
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

    return { checkbox, heading, sorted, tools };
}

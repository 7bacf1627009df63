// The selected entries and the sort order of one page of a directory.
import { act, urlOf } from "./api.js";
import { confirm } from "./actions.js";
import { count, h } from "./dom.js";
import { refreshPanels } from "./panels.js";

/** `redraw` is called after each change. `pathOf` returns the path of a name. */
export function selection(directory, pathOf, redraw) {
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

    /** The node sends the entries in the order of their names. */
    function sorted(entries) {
        if (order.key === "name") return order.sign > 0 ? entries : entries.toReversed();
        return entries.toSorted((a, b) => order.sign * (a[order.key] - b[order.key]));
    }

    function tools(entries) {
        const chosen = entries.filter((entry) => names.has(entry.name));
        if (chosen.length === 0) return h("p.pages");
        const archive = urlOf("files/archive", { path: directory, names: chosen.map((entry) => entry.name).join("/") });
        return h(
            "p.pages",
            `${chosen.length} selected`,
            h("a.choice", { href: archive, download: true }, "Download selected"),
            h("button", { type: "button", onclick: () => remove(chosen) }, "Delete selected"),
        );
    }

    function remove(chosen) {
        confirm({
            title: `Delete ${count(chosen.length, "item")}`,
            about: chosen.map((entry) => entry.name).join(", "),
            warning: "Directories are deleted with all their contents. Without a recycle bin, this cannot be undone.",
            run: async () => {
                for (const entry of chosen.filter((one) => names.has(one.name))) {
                    const route = entry.type === "directory" ? "files/remove-tree" : "files/remove";
                    await act(route, { path: pathOf(entry.name) });
                    names.delete(entry.name);
                }
                refreshPanels();
            },
        });
    }

    return { checkbox, heading, sorted, tools };
}

// The selected entries of one page of a directory.
import { hasAccount, urlOf } from "./api.js";
import { button, h, name, slowButton } from "./dom.js";
import { remove, transfer } from "./organize.js";

/** Returns the 64-bit FNV-1a hash of a name. Unlike the names of a whole page, their hashes fit into a URL. */
const hashOfName = (text) =>
    new TextEncoder()
        .encode(text)
        .reduce((hash, byte) => BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n), 0xcbf29ce484222325n)
        .toString(16);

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
        const hashes = chosen.map((entry) => hashOfName(entry.name)).join("/");
        const archive = urlOf("files/archive", { path: directory, hashes });
        const items = chosen.map(itemOf);
        const fixed = items.filter((item) => item.fixed).map((item) => item.name);
        const mayMove = mayChange && fixed.length === 0;
        const clear = () => names.clear();
        return h(
            "p.selected",
            `${chosen.length} selected`,
            h("a.choice", { href: archive, download: true }, "Download selected"),
            mayMove && slowButton("Move selected", () => transfer("Move", items, clear)),
            hasAccount() && slowButton("Copy selected", () => transfer("Copy", items, clear)),
            mayMove && button("Delete selected", () => remove(items, clear)),
            mayChange && !mayMove && h("small.quiet", "You cannot move or delete ", name(fixed.join(", ")), "."),
        );
    }

    return { checkbox, tools };
}

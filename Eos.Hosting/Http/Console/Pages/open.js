// Opens the files of the console's lists in the viewer.
import { urlOf } from "./api.js";
import { h, hashOf, name } from "./dom.js";
import { baseName, join, parentOf } from "./paths.js";
import { isPlainClick, preview } from "./preview.js";

/** @typedef {{ path: string, size?: number }} Item */

/** @param {Item} item @param {Item[]} [listed] The files that Next and Previous show, including the item. */
export function openFile(item, listed = [item]) {
    const files = listed.map(({ path, size }) => ({
        name: baseName(path),
        url: urlOf("files/contents", { path }),
        size,
        details: hashOf("entry", { path }),
        locate: (/** @type {string[]} */ names) =>
            urlOf("files/contents", { path: join(parentOf(path), names.join("/")) }),
    }));
    const index = listed.findIndex((one) => one.path === item.path);
    preview(files, index);
}

/**
 * Returns a file's name, which opens the file. In a new tab, it opens the file's details.
 * @param {Item} item
 * @param {Item[]} [listed]
 */
export function fileLink(item, listed, text = baseName(item.path)) {
    /** @param {MouseEvent} event */
    function onclick(event) {
        if (!isPlainClick(event)) return;
        event.preventDefault();
        openFile(item, listed);
    }
    return h("a", { href: hashOf("entry", { path: item.path }), onclick }, name(text));
}

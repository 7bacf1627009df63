// Opens the files of the console's lists in the viewer.
import { read, urlOf } from "./api.js";
import { h, hashOf, name } from "./dom.js";
import { resolveNames } from "./formats.js";
import { baseName, namesOf, parentOf } from "./paths.js";
import { isPlainClick, preview } from "./preview.js";

/**
 * @typedef {object} Item
 * @property {string} path
 * @property {number} [size]
 * @property {string} [version] The id of an S3 version.
 * @property {string} [name] The name to show, if it is not that in the path.
 */

/** @param {Item} item */
export const contentsUrl = ({ path, version }) => urlOf("files/contents", version ? { path, version } : { path });

/** @param {Item} item @returns {import("./preview.js").Previewed} */
const previewedOf = (item) => ({
    name: item.name ?? baseName(item.path),
    url: contentsUrl(item),
    size: item.size,
    details: hashOf("entry", { path: item.path }),
    locate(names) {
        const resolved = resolveNames(namesOf(parentOf(item.path)), names);
        if (!resolved) return null;
        const path = `/${resolved.join("/")}`;
        const isDirectory = async () => "nfiles" in (await read("files/info", { path })).records[0];
        return { file: previewedOf({ path }), page: hashOf("files", { path }), isDirectory };
    },
});

/** @param {Item} item @param {Item[]} [listed] The files that Next and Previous show, including the item. */
export function openFile(item, listed = [item]) {
    const index = listed.findIndex((one) => one.path === item.path);
    preview(listed.map(previewedOf), index);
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

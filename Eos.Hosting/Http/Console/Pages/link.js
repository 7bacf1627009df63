// Opens the files on the page of a link in the viewer. Without this script, they are downloaded.
import { resolveNames } from "./formats.js";
import { isPlainClick, preview } from "./preview.js";

/**
 * @param {string} url A path of the form /s/CODE/NAME/…
 * @param {number} [size]
 * @returns {import("./preview.js").Previewed}
 */
function previewedOf(url, size) {
    const [, prefix, code, ...path] = url.split("/");
    return {
        name: decodeURIComponent(path.at(-1) ?? ""),
        url,
        size,
        locate(names) {
            const resolved = resolveNames(path.slice(0, -1), names.map(encodeURIComponent));
            if (!resolved) return null;
            const page = ["", prefix, code, ...resolved].join("/");
            return { file: previewedOf(page), page, isDirectory: () => isPage(page) };
        },
    };
}

/** @param {string} url Files are sent as attachments, and directories are not. */
async function isPage(url) {
    const response = await fetch(url, { method: "HEAD", headers: { Accept: "text/html" } });
    return response.ok && !response.headers.has("Content-Disposition");
}

const anchors = /** @type {HTMLAnchorElement[]} */ (Array.from(document.querySelectorAll("a[data-size]")));
const files = anchors.map(({ pathname, dataset }) => previewedOf(pathname, Number(dataset.size)));

anchors.forEach((anchor, index) => {
    anchor.addEventListener("click", (event) => {
        if (!isPlainClick(event)) return;
        event.preventDefault();
        preview(files, index);
    });
});

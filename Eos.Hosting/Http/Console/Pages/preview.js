// The viewer of the console and of link pages. It cannot run a file's code: images go into <img>, a PDF goes to the
// browser's own viewer, and everything else becomes text nodes.
import { button, bytes, h, name, quiet, table } from "./dom.js";
import { decode, parseNotebook, parseTable } from "./formats.js";

/**
 * @typedef {object} Previewed
 * @property {string} name
 * @property {string} url Downloads the file.
 * @property {number} [size]
 * @property {string} [details] The address of the file's page.
 * @property {(names: string[]) => string} [locate] Returns the URL of a file below the same directory.
 */

const IMAGE = /^(avif|bmp|gif|ico|jpe?g|png|webp)$/;
const MAX_IMAGE = 32e6;
const MAX_TEXT = 64_000;
const MAX_COLUMNS = 100;

/** These formats contain images, so more of them is read. */
const MAX_BYTES = new Map([
    ["ipynb", 8e6],
    ["svg", 8e6],
]);

/** @param {MouseEvent} event Any other click on a link opens a tab or saves the target. */
export const isPlainClick = (event) => !(event.ctrlKey || event.metaKey || event.shiftKey || event.altKey);

/** @param {Previewed[]} files @param {number} index The file to show first. */
export function preview(files, index) {
    const [title, body, links] = [h("h2"), h("div.preview", { tabindex: 0 }), h("span.links")];
    const position = h("span.quiet", { role: "status" });
    const steps = [button("Previous", () => step(-1)), position, button("Next", () => step(1))];
    const close = () => dialog.close();
    const tools = h("div.buttons", files.length > 1 && h("span.steps-of-files", steps), links, button("Close", close));
    const dialog = h("dialog.viewer", { "aria-label": "Preview", onkeydown, onclose }, title, body, tools);
    let loading = new AbortController();

    /** @param {KeyboardEvent} event The arrow keys scroll a wide file while it has the focus. */
    function onkeydown({ key, altKey, target }) {
        if (altKey || (target === body && body.scrollWidth > body.clientWidth) || files.length < 2) return;
        if (key === "ArrowLeft" || key === "ArrowRight") step(key === "ArrowLeft" ? -1 : 1);
    }

    function onclose() {
        loading.abort();
        dialog.remove();
        window.removeEventListener("hashchange", close);
    }

    /** @param {number} distance */
    async function step(distance) {
        index = (index + distance + files.length) % files.length;
        const file = files[index];
        loading.abort();
        loading = new AbortController();
        const { signal } = loading;
        title.replaceChildren(name(file.name));
        position.replaceChildren(`${index + 1} of ${files.length}`);
        links.replaceChildren(h("a.choice", { href: file.url, download: true }, "Download"));
        if (file.details) links.append(h("a.choice", { href: file.details, onclick: close }, "Details"));
        body.replaceChildren(quiet("Loading…"));
        const content = await render(file, signal).catch(() => quiet("This file cannot be read."));
        if (!signal.aborted) body.replaceChildren(...h("div", [content]).childNodes);
    }

    window.addEventListener("hashchange", close);
    document.body.append(dialog);
    step(0);
    dialog.showModal();
}

/** @param {Previewed} file @param {AbortSignal} signal */
async function render(file, signal) {
    const extension = file.name.toLowerCase().match(/\.(\w+)$/)?.[1] ?? "";
    if (file.size === 0) return quiet("This file is empty.");
    if (extension === "pdf") return pdf(file);
    if (IMAGE.test(extension))
        return (file.size ?? 0) > MAX_IMAGE ? quiet("This image is too large for a preview.") : image(file.url, file);

    const max = MAX_BYTES.get(extension) ?? MAX_TEXT;
    const response = await fetch(file.url, { headers: { Range: `bytes=0-${max}` }, signal });
    if (response.status === 416) return quiet("This file is empty.");
    if (!response.ok) throw new Error(response.statusText);
    const start = new Uint8Array(await response.arrayBuffer());
    const text = decode(start.subarray(0, max));
    if (text.includes("\0")) return quiet("There is no preview for this kind of file.");

    const isCut = start.length > max;
    const formatted = await format(file, extension, text, isCut).catch(() => null);
    if (formatted) return [formatted, isCut && quiet(`Showing the first ${bytes(max)}.`)];
    const isShortened = isCut || text.length > MAX_TEXT;
    return [h("pre", text.slice(0, MAX_TEXT)), isShortened && quiet(`Showing the first ${bytes(MAX_TEXT)}.`)];
}

/**
 * Returns null for plain text, and throws if a file does not have the format of its extension.
 * @param {Previewed} file @param {string} extension @param {string} text @param {boolean} isCut
 */
async function format(file, extension, text, isCut) {
    switch (extension) {
        case "md":
        case "markdown":
            return (await import("./documents.js")).markdown(text, file.locate);
        case "ipynb":
            return (await import("./documents.js")).notebook(parseNotebook(text, isCut), file.locate);
        case "csv":
        case "tsv":
            return grid(parseTable(text, isCut));
        case "svg": // Unlike a blob, a data URL has an origin of its own, also if it is opened in a tab.
            return isCut ? null : image(`data:image/svg+xml,${encodeURIComponent(text)}`, file);
        default:
            return null;
    }
}

/** @param {string[][]} rows */
function grid([head, ...rows]) {
    if (rows.length === 0) return null;
    const width = Math.max(head.length, ...rows.map((row) => row.length));
    const columns = Array.from({ length: Math.min(width, MAX_COLUMNS) }, (_, index) => [
        head[index] ?? "",
        (/** @type {string[]} */ row) => row[index],
    ]);
    return [table(columns, rows, ""), width > MAX_COLUMNS && quiet(`Showing the first ${MAX_COLUMNS} columns.`)];
}

/** @param {string} src @param {Previewed} file */
function image(src, file) {
    const onerror = () => element.replaceWith(quiet("This image cannot be shown."));
    const element = h("img", { src, alt: file.name, onerror });
    return element;
}

/** @param {Previewed} file */
function pdf(file) {
    if (!navigator.pdfViewerEnabled) return quiet("This browser cannot show a PDF file here. Download it instead.");
    return h("iframe", { src: `${file.url}${file.url.includes("?") ? "&" : "?"}view=pdf`, title: file.name });
}

// The viewer of the console and of link pages. It cannot run a file's code: images go into <img>, a PDF goes to the
// browser's own viewer, and everything else becomes text nodes.
import { button, bytes, h, name, quiet, table } from "./dom.js";
import { WINDOWS_1252, decode, encodingOf, parseNotebook } from "./formats.js";
import { extensionOf } from "./icons.js";
import { parseTable } from "./tables.js";

/**
 * @typedef {object} Previewed
 * @property {string} name
 * @property {string} url Downloads the file.
 * @property {number} [size]
 * @property {string} [details] The address of the file's page.
 * @property {(names: string[]) => Linked | null} [locate] Finds an entry by its path from the file's directory.
 */

/**
 * @typedef {object} Linked An entry that a document links to.
 * @property {Previewed} file
 * @property {string} page The address that shows the entry if it is a directory.
 * @property {() => Promise<boolean>} isDirectory
 */

/** @typedef {"start" | "source" | "end"} View The source is the start of a file without its formatting. */
/** @typedef {{ content: unknown, views?: [string, View][] }} Rendered Has the labels of the other views. */

const IMAGE = /^(avif|bmp|gif|ico|jpe?g|png|webp)$/;
export const MAX_IMAGE = 32e6;
const MAX_TEXT = 64_000;
const MAX_COLUMNS = 100;

/** These formats contain images, so more of them is read. */
const MAX_BYTES = new Map([
    ["ipynb", 8e6],
    ["svg", 8e6],
]);

/** @param {string} name Whether the browser can decode the file as a picture. */
export const isImage = (name) => IMAGE.test(extensionOf(name));

/** @param {MouseEvent} event Any other click on a link opens a tab or saves the target. */
export const isPlainClick = (event) => !(event.ctrlKey || event.metaKey || event.shiftKey || event.altKey);

/**
 * The page's address while the current history entry is one that a viewer has added, and otherwise null. Closing the
 * viewer leaves that entry in place, because going back by a script could undo a navigation that follows at once.
 * @type {string | null}
 */
let viewerAddress = history.state?.viewer ? location.href : null;

/** Adds a history entry, so that Back closes the viewer instead of leaving the page. */
function addHistoryEntry() {
    if (!history.state?.viewer) history.pushState({ viewer: true }, "");
    viewerAddress = location.href;
}

window.addEventListener("popstate", () => {
    const hasLeftEntry = viewerAddress === location.href && !history.state?.viewer;
    viewerAddress = history.state?.viewer ? location.href : null;
    if (!hasLeftEntry) return;

    const viewers = /** @type {HTMLDialogElement[]} */ (Array.from(document.querySelectorAll("dialog.viewer[open]")));
    if (viewers.length === 0) history.back();
    viewers.pop()?.close();
    if (viewers.length > 0) addHistoryEntry();
});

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

    /** @param {number} distance @param {View} view */
    async function step(distance, view = "start") {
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
        /** @type {Rendered} */
        const { content, views = [] } = await render(file, view, signal).catch(() => ({
            content: quiet("This file cannot be read."),
        }));
        if (signal.aborted) return;

        body.replaceChildren(...h("div", [content]).childNodes);
        links.prepend(...views.map(([label, other]) => button(label, () => step(0, other))));
        body.scrollTop = view === "end" ? body.scrollHeight : 0;
        if (document.activeElement === document.body) body.focus(); // The button that was pressed is gone.
    }

    window.addEventListener("hashchange", close);
    addHistoryEntry();
    document.body.append(dialog);
    step(0);
    dialog.showModal();
}

/** @param {Previewed} file @param {View} view @param {AbortSignal} signal @returns {Promise<Rendered>} */
async function render(file, view, signal) {
    const extension = extensionOf(file.name);
    if (file.size === 0) return { content: quiet("This file is empty.") };
    if (extension === "pdf") return { content: pdf(file) };
    if (isImage(file.name)) {
        const isTooLarge = (file.size ?? 0) > MAX_IMAGE;
        return { content: isTooLarge ? quiet("This image is too large for a preview.") : image(file.url, file) };
    }

    const max = (view === "start" && MAX_BYTES.get(extension)) || MAX_TEXT;
    const start = await readRange(file, `0-${max}`, signal);
    if (start.length === 0) return { content: quiet("This file is empty.") };
    const isCut = start.length > max;
    const encoding = encodingOf(start.subarray(0, max), isCut);
    const text = decode(start.subarray(0, max), encoding, isCut);
    if (text.includes("\0")) return { content: quiet("There is no preview for this kind of file.") };
    if (view === "end" && isCut) return renderEnd(file, encoding, signal);

    const guess = encoding === WINDOWS_1252 && quiet("This file is not UTF-8, and is shown as Windows-1252.");
    const formatted = view === "start" && (await format(file, extension, text, isCut).catch(() => null));
    if (formatted) {
        const content = [formatted, isCut && quiet(`Showing the first ${bytes(max)}.`), guess];
        return { content, views: [["Show as text", "source"]] };
    }

    const isShortened = isCut || text.length > MAX_TEXT;
    const note = isShortened && quiet(`Showing the first ${bytes(MAX_TEXT)}.`);
    /** @type {[string, View][]} */
    const views = view === "source" ? [["Show formatted", "start"]] : [];
    if (isShortened) views.push(["Show the end", "end"]);
    return { content: [h("pre", text.slice(0, MAX_TEXT)), note, guess], views };
}

/**
 * Shows the last whole lines of a text.
 * @param {Previewed} file @param {string} encoding That of the start. @param {AbortSignal} signal
 * @returns {Promise<Rendered>}
 */
async function renderEnd(file, encoding, signal) {
    const end = await readRange(file, `-${MAX_TEXT}`, signal);
    const lineStart = end.subarray(0, -1).indexOf(10) + 1;
    const text = decode(end, encoding === "utf-8" ? encodingOf(end.subarray(lineStart), true) : encoding, true);
    return {
        content: [quiet(`Showing the last ${bytes(MAX_TEXT)}.`), h("pre", text.replace(/^[^\n]*\n(?!$)/, ""))],
        views: [
            ["Show the start", "start"],
            ["Reload", "end"],
        ],
    };
}

/** @param {Previewed} file @param {string} range @param {AbortSignal} signal */
async function readRange(file, range, signal) {
    const response = await fetch(file.url, { headers: { Range: `bytes=${range}` }, signal });
    if (response.status === 416) return new Uint8Array();
    if (!response.ok) throw new Error(response.statusText);
    return new Uint8Array(await response.arrayBuffer());
}

/** @param {Previewed} file A linked file opens above the document, so that closing it leads back. */
const locatorOf = (file) => (/** @type {string[]} */ names) => {
    const target = file.locate?.(names);
    if (!target) return null;
    const onclick = async (/** @type {MouseEvent} */ event) => {
        if (!isPlainClick(event)) return;
        event.preventDefault();
        if (!(await target.isDirectory().catch(() => false))) return preview([target.file], 0);
        document.querySelectorAll("dialog").forEach((dialog) => dialog.close());
        location.assign(target.page);
    };
    return { url: target.file.url, page: target.file.details ?? target.page, onclick };
};

/**
 * Returns null for plain text, and throws if a file does not have the format of its extension.
 * @param {Previewed} file @param {string} extension @param {string} text @param {boolean} isCut
 */
async function format(file, extension, text, isCut) {
    switch (extension) {
        case "md":
        case "markdown":
            return (await import("./documents.js")).markdown(text, locatorOf(file));
        case "ipynb":
            return (await import("./documents.js")).notebook(parseNotebook(text, isCut), locatorOf(file));
        case "csv":
        case "tsv":
            return grid(parseTable(text, isCut));
        case "svg": // Unlike a blob, a data URL has an origin of its own, also if it is opened in a tab.
            return isCut ? null : image(`data:image/svg+xml,${encodeURIComponent(text)}`, file);
        default:
            return null;
    }
}

/** @param {ReturnType<typeof parseTable>} parsed */
function grid(parsed) {
    if (!parsed?.rows.length) return null;
    const { title, head, rows } = parsed;
    const width = Math.max(head.length, ...rows.map((row) => row.length));
    const columns = Array.from({ length: Math.min(width, MAX_COLUMNS) }, (_, index) => [
        head[index] ?? "",
        (/** @type {string[]} */ row) => row[index],
    ]);
    return [
        title.length > 0 && h("pre", title.join("\n")),
        table(columns, rows, ""),
        width > MAX_COLUMNS && quiet(`Showing the first ${MAX_COLUMNS} columns.`),
    ];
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

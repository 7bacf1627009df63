// Parsers for the beginnings of files, and rules for the addresses in them. They do not use the DOM.

export const WINDOWS_1252 = "windows-1252";

/**
 * Returns the encoding of a text. One that is mostly invalid as UTF-8 was saved by a program for Windows.
 * @param {Uint8Array} start
 * @param {boolean} isCut
 */
export function encodingOf(start, isCut) {
    const mark = start[0] * 256 + start[1];
    if (mark === 0xfffe || mark === 0xfeff) return mark === 0xfffe ? "utf-16le" : "utf-16be";
    const others = decode(start, "utf-8", isCut).match(/\P{ASCII}/gu) ?? [];
    const invalid = others.filter((character) => character === "\ufffd").length;
    return invalid > others.length / 2 ? WINDOWS_1252 : "utf-8";
}

/** @param {Uint8Array} bytes @param {string} encoding @param {boolean} isCut Drops a last, incomplete character. */
export const decode = (bytes, encoding, isCut) => new TextDecoder(encoding).decode(bytes, { stream: isCut });

/**
 * Returns the small picture that a camera has stored in a JPEG file, or null.
 * @param {Uint8Array} start
 */
export function embeddedThumbnail(start) {
    const text = new TextDecoder(WINDOWS_1252).decode(start); // Each byte becomes one character.
    for (let at = 2; start[at] === 0xff && start[at + 1] >= 0xe0; ) {
        const end = at + 2 + start[at + 2] * 256 + start[at + 3];
        if (text.startsWith("Exif\0", at + 4)) {
            const first = text.lastIndexOf("\xff\xd8\xff", end - 3);
            // The picture gets the file's Exif data, which says how to rotate it.
            const parts = [start.slice(0, 2), start.slice(at, end), start.slice(first + 2, end)];
            return first > at ? new Blob(parts) : null;
        }
        at = end;
    }
    return null;
}

/**
 * Returns the cells of a notebook, or those that are complete in its beginning. Throws if the text is not a notebook.
 * @param {string} text
 * @param {boolean} isCut
 * @returns {Record<string, any>[]}
 */
export function parseNotebook(text, isCut) {
    const { cells } = JSON.parse(isCut ? closeCells(text) : text);
    if (!Array.isArray(cells)) throw new SyntaxError("the notebook has no cells");
    return cells;
}

/** @param {string} text The beginning of a notebook, in which only `cells` is a list at the top level. */
function closeCells(text) {
    const open = [];
    let end = 0;
    let isQuoted = false;
    for (let at = 0; at < text.length; at++) {
        const character = text[at];
        if (character === "\\") at++;
        else if (character === '"') isQuoted = !isQuoted;
        else if (isQuoted) continue;
        else if (character === "{" || character === "[") open.push(character);
        else if (character === "}" || character === "]") {
            open.pop();
            if (open.length === 2 && open[1] === "[") end = at + 1;
        }
    }
    return `${text.slice(0, end)}]}`;
}

/** @param {string} href Only these schemes become links, because others could run a script. */
export const isWebAddress = (href) => /^(https?:\/\/|mailto:)/i.test(href);

/**
 * Returns the names of a relative path, which may include "..", or null for any other address.
 * @param {string} href
 */
export function relativeNames(href) {
    if (/^([a-z][\w+.-]*:|[/\\])/i.test(href)) return null;
    try {
        const names = decodeURIComponent(href.replace(/[?#].*/s, "")).split("/");
        return names.filter((one) => one !== "" && one !== ".");
    } catch {
        return null;
    }
}

/**
 * Applies a relative path to the names of a directory. Returns null if it leads above the first of them.
 * @param {string[]} directory @param {string[]} names
 */
export function resolveNames(directory, names) {
    const resolved = [...directory];
    for (const one of names) {
        if (one !== "..") resolved.push(one);
        else if (resolved.pop() === undefined) return null;
    }
    return resolved;
}

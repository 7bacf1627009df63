// Parsers for the beginnings of files, and rules for the addresses in them. They do not use the DOM.

/** @param {Uint8Array} start A character that is cut off at the end is dropped. */
export function decode(start) {
    const mark = start[0] * 256 + start[1];
    const encoding = mark === 0xfffe ? "utf-16le" : mark === 0xfeff ? "utf-16be" : "utf-8";
    return new TextDecoder(encoding).decode(start, { stream: true });
}

/**
 * Parses CSV, with the separator that is most frequent in the first line.
 * @param {string} text
 * @param {boolean} isCut Whether the file continues, so that the last row is incomplete.
 */
export function parseTable(text, isCut) {
    const head = text.split("\n", 1)[0].replace(/"[^"]*"/g, "");
    const [separator] = ["\t", ",", ";"].sort((a, b) => head.split(b).length - head.split(a).length);
    const rows = [[""]];
    let isQuoted = false;
    for (let at = 0; at < text.length; at++) {
        const row = rows[rows.length - 1];
        const character = text[at];
        if (isQuoted && character === '"' && text[at + 1] === '"') row[row.length - 1] += text[++at];
        else if (character === '"' && (isQuoted || row.at(-1) === "")) isQuoted = !isQuoted;
        else if (!isQuoted && character === separator) row.push("");
        else if (!isQuoted && character === "\n") rows.push([""]);
        else if (character !== "\r") row[row.length - 1] += character;
    }
    if (isCut && rows.length > 1) rows.pop();
    return rows.filter((row) => row.length > 1 || row[0] !== "");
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
 * Returns the names of a relative path that stays at or below a document's directory, or null for any other address.
 * @param {string} href
 */
export function namesBelow(href) {
    if (/^([a-z][\w+.-]*:|[/\\])/i.test(href)) return null;
    try {
        const names = decodeURIComponent(href.replace(/[?#].*/s, "")).split("/");
        return names.includes("..") ? null : names.filter((one) => one !== "" && one !== ".");
    } catch {
        return null;
    }
}

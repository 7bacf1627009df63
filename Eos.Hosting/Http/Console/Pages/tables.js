// Reads CSV and TSV as spreadsheets and instruments save them. It does not use the DOM.

/** @typedef {{ cells: string[], text: string }} Row */

/** On a tie the earlier one wins, because it is less common inside a value. */
const SEPARATORS = ["\t", ";", ",", "|"];

/** Excel's first line, which names the separator. */
const SEPARATOR_LINE = /^"?sep=([\t;,|])"?[;,]*(?:\r\n?|\n)/i;

const DECIMAL_COMMA = /(?<![\d,.])\d+(?:\.\d{3})*,\d+(?![\d,.])/g;
const NUMBER = /^\s*[-+]?[\d.,]*\d(?:e[-+]?\d+)?\s*$/i;

/**
 * Returns the lines above the header, the header and the rows. Returns null if the text is not clearly a table.
 * @param {string} text
 * @param {boolean} isCut Whether the file continues, so that the last row is incomplete.
 */
export function parseTable(text, isCut) {
    const [line = "", named] = text.match(SEPARATOR_LINE) ?? [];
    const readings = (named ? [named] : SEPARATORS).map((separator) => {
        const rows = split(text.slice(line.length), separator, isCut);
        return { rows, ...measure(rows, separator === "," && !named) };
    });
    const [{ rows, width, score }] = readings.sort((a, b) => b.score - a.score);
    if (score === 0) return null;

    const start = findHeader(rows, width);
    const [head, ...body] = rows.slice(start).map((row) => row.cells);
    const title = rows.slice(0, start).map((row) => (filled(row).length === 1 ? filled(row)[0] : row.text));
    return { title, head, rows: body };
}

/**
 * Returns the rows that are not empty. A quote is an ordinary character unless it encloses a whole cell.
 * @param {string} text @param {string} separator @param {boolean} isCut
 */
function split(text, separator, isCut) {
    const quoted = ` *"([^"]*(?:""[^"]*)*)(?:" *${isCut ? "|$" : ""})`;
    const cell = new RegExp(`(?:${quoted}|([^${separator}\\r\\n]*))([${separator}]|\\r\\n?|\\n|$)`, "gy");
    /** @type {Row[]} */
    const rows = [];
    let cells = [];
    let start = 0;
    for (const { 0: whole, 1: enclosed, 2: plain, 3: end, index = 0 } of text.matchAll(cell)) {
        cells.push(enclosed?.replaceAll('""', '"') ?? plain);
        if (end === separator) continue;
        if (end !== "" || !isCut) rows.push({ cells, text: text.slice(start, index + whole.length - end.length) });
        cells = [];
        start = index + whole.length;
    }
    return rows.filter((row) => filled(row).length > 0);
}

/** @param {Row} row */
const filled = (row) => row.cells.filter((cell) => cell.trim() !== "");

/** @param {Row} row */
const isComment = (row) => /^(#|\/\/|%\s)/.test(row.text);

/** @param {Row} row */
const hasNumber = (row) => row.cells.some((cell) => NUMBER.test(cell));

/** @param {string} text Every comma is followed by a space, as in a sentence. */
const isProse = (text) => !/,(?! )/.test(text);

/**
 * Returns the most common number of cells, and the weight of the rows that have it.
 * @param {Row[]} rows
 * @param {boolean} isComma Commas also occur in sentences and numbers, so rows that have only those weigh less.
 */
function measure(rows, isComma) {
    const divided = rows.filter((row) => row.cells.length > 1 && !isComment(row));
    const isWeak = (/** @type {Row} */ row) => isComma && isProse(row.text.replace(DECIMAL_COMMA, "0"));
    /** @type {Map<number, number>} */
    const scores = new Map();
    for (const row of divided)
        scores.set(row.cells.length, (scores.get(row.cells.length) ?? 0) + (isWeak(row) ? 0.5 : 1));
    const [[width, score] = [0, 0]] = [...scores].sort((a, b) => b[1] - a[1] || b[0] - a[0]);

    // "1,5" is one number unless another row shows that the comma separates.
    const isAmbiguous = divided.every(isWeak) && !divided.every((row) => isProse(row.text));
    return { width, score: isAmbiguous ? 0 : score };
}

/**
 * Returns the index of the header. A spreadsheet pads a title with empty cells.
 * @param {Row[]} rows @param {number} width
 */
function findHeader(rows, width) {
    const isFull = (/** @type {Row} */ row) =>
        row.cells.length >= width && (filled(row).length > width / 2 || row.cells[0] === "");
    const isText = (/** @type {Row} */ row) =>
        isComment(row) || (row.text === row.cells.join(",") && isProse(row.text));
    let index = Math.max(0, rows.findIndex(isFull));

    // A title or a comment can have the width of the table by chance.
    const next = rows.findIndex((row, at) => at >= index && isFull(row) && !isText(row));
    if (next > index && !hasNumber(rows[next])) index = next;

    // R leaves out the heading of the row names, and some programs end only the data rows with a separator.
    const above = rows[index - 1];
    const isShortHeader = above && width > 2 && filled(above).length === width - 1 && !hasNumber(above);

    // A heading that spans several columns is followed by empty cells. A title fills only one.
    const isMerged = above?.cells.length >= width && filled(above).length > 1 && !isText(above) && !hasNumber(above);
    return (isShortHeader || isMerged) && hasNumber(rows[index]) ? index - 1 : index;
}

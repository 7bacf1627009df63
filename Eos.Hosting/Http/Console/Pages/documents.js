// Renders Markdown and notebooks. Only the tokens of the parser are used, so HTML in a file is shown as text.
import { h, quiet } from "./dom.js";
import { isWebAddress, namesBelow } from "./formats.js";
import { lexer } from "./marked.esm.js";

/** @typedef {Record<string, any>} Node A Markdown token, or a cell or output of a notebook. */
/** @typedef {(names: string[]) => string} Locate Returns the URL of a file below the document's directory. */

const MAX_CELLS = 500;
const IMAGE_TYPES = ["image/png", "image/jpeg", "image/gif"];
const EMBEDDED_IMAGE = /^data:image\/(gif|jpeg|png|webp);base64,/;
const TERMINAL_COLOR = new RegExp(`${String.fromCharCode(27)}\\[[\\d;]*m`, "g");

/** @type {Record<string, string>} */
const CONTAINERS = {
    paragraph: "p",
    blockquote: "blockquote",
    list_item: "li",
    strong: "strong",
    em: "em",
    del: "del",
};

/** @type {Record<string, string>} */
const ENTITIES = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'", nbsp: "\u00a0", copy: "©", mdash: "—" };

/** @param {string} text */
const unescaped = (text) =>
    text.replace(/&(\w+);/g, (entity, key) => (Object.hasOwn(ENTITIES, key) ? ENTITIES[key] : entity));

/** @param {string} text @param {Locate} [locate] */
export function markdown(text, locate) {
    /** @param {Node[]} tokens @returns {unknown[]} */
    const all = (tokens) => tokens.map(render);

    /** @param {string} tag @param {Node[]} cells */
    const row = (tag, cells) => h("tr", ...cells.map((cell) => h(tag, all(cell.tokens))));

    /** @param {Node} token */
    function image({ href, text: alt }) {
        const names = namesBelow(href);
        const src = EMBEDDED_IMAGE.test(href) ? href : names && locate?.(names);
        return src ? h("img", { src, alt }) : h("span.quiet", `[${alt || "image"}]`);
    }

    /** @param {Node} token */
    function render(token) {
        switch (token.type) {
            case "heading":
                return h(`h${Math.min(6, token.depth + 2)}`, all(token.tokens));
            case "list":
                return h(token.ordered ? "ol" : "ul", { start: token.ordered && token.start }, all(token.items));
            case "table": {
                const rows = token.rows.map((/** @type {Node[]} */ cells) => row("td", cells));
                return h("table", row("th", token.header), rows);
            }
            case "link": {
                const link = { href: unescaped(token.href), target: "_blank", rel: "noopener noreferrer" };
                return isWebAddress(link.href) ? h("a", link, all(token.tokens)) : all(token.tokens);
            }
            case "image":
                return image(token);
            case "code":
                return h("pre", token.text);
            case "codespan":
            case "html":
                return h(token.block ? "pre" : "code", token.text);
            case "checkbox":
                return token.checked ? "☑ " : "☐ ";
            case "br":
            case "hr":
                return h(token.type);
        }
        const content = token.tokens ? all(token.tokens) : unescaped(token.text ?? "");
        return token.type in CONTAINERS ? h(CONTAINERS[token.type], [content]) : content;
    }

    return h("div.document", all(lexer(text)));
}

/** @param {unknown} lines A notebook stores a text as a string, or as a list of lines. */
const textOf = (lines) => [lines ?? ""].flat().join("");

/** @param {Node[]} cells @param {Locate} [locate] */
export function notebook(cells, locate) {
    /** @param {Node} output */
    function outputOf({ data = {}, text, traceback }) {
        const type = IMAGE_TYPES.find((one) => one in data);
        if (type) return h("img", { src: `data:${type};base64,${textOf(data[type])}`, alt: "Output" });
        if ("image/svg+xml" in data)
            return h("img", { src: `data:image/svg+xml,${encodeURIComponent(textOf(data["image/svg+xml"]))}` });
        if ("text/markdown" in data) return markdown(textOf(data["text/markdown"]), locate);
        const plain = textOf(text ?? data["text/plain"] ?? traceback?.join("\n")).replace(TERMINAL_COLOR, "");
        return plain ? h("pre.output", plain) : quiet("This output cannot be shown.");
    }

    /** @param {Node} cell */
    const cellOf = (cell) =>
        cell.cell_type === "markdown"
            ? markdown(textOf(cell.source), locate)
            : [h("pre", textOf(cell.source)), cell.outputs?.map(outputOf)];

    const rest = cells.length > MAX_CELLS && quiet(`Showing the first ${MAX_CELLS} cells.`);
    return h("div.document", cells.slice(0, MAX_CELLS).map(cellOf), rest);
}

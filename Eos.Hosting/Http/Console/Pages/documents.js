// Renders Markdown and notebooks. Only the tokens of the parser are used, so HTML in a file is shown as text.
import { h, quiet } from "./dom.js";
import { isWebAddress, relativeNames } from "./formats.js";
import { Marked } from "./marked.esm.js";

/** @typedef {Record<string, any>} Node A Markdown token, or a cell or output of a notebook. */
/**
 * @typedef {(names: string[]) => { url: string, page: string, onclick: (event: MouseEvent) => void } | null} Locate
 * Finds an entry by its path from the document's directory: its contents, its page, and a handler that opens it.
 */

const MAX_CELLS = 500;
const IMAGE_TYPES = ["image/png", "image/jpeg", "image/gif"];
const EMBEDDED_IMAGE = /^data:image\/(gif|jpeg|png|webp);base64,/;
const TERMINAL_COLOR = new RegExp(`${String.fromCharCode(27)}\\[[\\d;]*m`, "g");

/** A formula in TeX. The dollars of a short one touch its text, and no digit follows, unlike those of two prices. */
const FORMULA = /\$\$[^$]+\$\$|\$(?=[^\s$])[^$`]*[^\s$`\\]\$(?!\d)/;
const FORMULA_BLOCK = /^ {0,3}(?:\$\$[^$]+\$\$|\\begin\{(\w+\*?)\}[^]{0,5000}?\\end\{\1\})[ \t]*(?=\n|$)/;

/**
 * Returns a rule that keeps a formula as it is written, so that its stars and underscores are not read as emphasis.
 * @param {"block" | "inline"} level @param {RegExp} pattern
 */
const formulaRule = (level, pattern) => ({
    name: `${level}-formula`,
    level,
    start: (/** @type {string} */ source) => (level === "inline" ? source.indexOf("$") : -1),
    tokenizer(/** @type {string} */ source) {
        const [raw] = source.match(pattern) ?? [];
        return raw && { type: level === "block" ? "code" : "codespan", raw, text: raw };
    },
});

const parser = new Marked({
    extensions: [formulaRule("block", FORMULA_BLOCK), formulaRule("inline", new RegExp(`^(?:${FORMULA.source})`))],
    hooks: {
        emStrongMask: (/** @type {string} */ source) =>
            source.replace(new RegExp(FORMULA, "g"), (formula) => formula.replace(/[*_~]/g, "a")),
    },
});

/** @param {string} heading Returns the name that links use for it, as on GitHub. */
const slugOf = (heading) =>
    heading
        .toLowerCase()
        .replace(/[^\p{L}\p{N}_ -]/gu, "")
        .replaceAll(" ", "-");

/** @param {MouseEvent} event The fragment of the address selects the console's page, so it must not change. */
function scrollToHeading(event) {
    event.preventDefault();
    const anchor = /** @type {HTMLAnchorElement} */ (event.currentTarget);
    const headings = Array.from(anchor.closest(".preview")?.querySelectorAll("h3, h4, h5, h6") ?? []);
    const wanted = anchor.hash.slice(1).toLowerCase();
    const isWanted = (/** @type {string} */ text) => encodeURIComponent(slugOf(text)).toLowerCase() === wanted;
    headings.find((one) => isWanted(one.textContent ?? ""))?.scrollIntoView();
}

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

    /** @param {string} href @param {unknown[]} content */
    function link(href, content) {
        if (isWebAddress(href)) return h("a", { href, target: "_blank", rel: "noopener noreferrer" }, content);
        if (href.startsWith("#")) return h("a", { href, onclick: scrollToHeading }, content);
        const names = relativeNames(href);
        const target = names && locate?.(names);
        return target ? h("a", { href: target.page, onclick: target.onclick }, content) : content;
    }

    /** @param {Node} token An image above the document's directory is loaded only on a click. */
    function image({ href, text: alt }) {
        const names = relativeNames(href);
        const src = EMBEDDED_IMAGE.test(href) ? href : names && !names.includes("..") && locate?.(names)?.url;
        const label = h("span.quiet", `[${alt || "image"}]`);
        if (src) return h("img", { src, alt });
        return names ? link(href, [label]) : label;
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
            case "link":
                return link(unescaped(token.href), all(token.tokens));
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

    return h("div.document", all(parser.lexer(text)));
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

// DOM and formatting helpers. Strings always become text nodes, so user input is never parsed as markup.

const nodesOf = (children) => children.flat(Infinity).filter((child) => child || child === 0);

/** Creates an element, as in h("a.quiet", { href }, "text"). Attributes are optional; "on…" keys take handlers. */
export function h(name, ...children) {
    const [tag, ...classes] = name.split(".");
    const element = document.createElement(tag);
    element.classList.add(...classes.filter(Boolean));
    const attributes = children[0]?.constructor === Object ? children.shift() : {};
    for (const [key, value] of Object.entries(attributes)) {
        if (key.startsWith("on")) element[key] = value;
        else if (value !== false && value !== undefined) element.setAttribute(key, value === true ? "" : value);
    }
    element.append(...nodesOf(children));
    return element;
}

/** Updates an element's children in place, preserving focus, selection and scroll position. */
export function update(element, ...children) {
    updateChildren(element, [...h("div", children).childNodes]);
}

const keyOf = (node) => node.dataset?.key;

/** Removes the rows that are gone and makes room for new ones, so that the focus stays with its record. */
function alignRows(body, wanted) {
    const [oldKeys, newKeys] = [new Set([...body.children].map(keyOf)), new Set(wanted.map(keyOf))];
    [...body.children].filter((row) => !newKeys.has(keyOf(row))).forEach((row) => row.remove());
    wanted.forEach((row, index) => oldKeys.has(keyOf(row)) || body.insertBefore(h("tr"), body.children.item(index)));
}

function updateChildren(element, wanted) {
    if (element.nodeName === "TBODY") alignRows(element, wanted);
    const present = [...element.childNodes];
    wanted.forEach((node, index) => {
        const old = present[index];
        if (!old) element.append(node);
        else if (old.nodeName !== node.nodeName || keyOf(old) !== keyOf(node)) old.replaceWith(node);
        else if (old instanceof Element) updateElement(old, node);
        else if (old.data !== node.data) old.data = node.data;
    });
    present.slice(wanted.length).forEach((node) => node.remove());
}

function updateElement(old, wanted) {
    for (const key of old.getAttributeNames()) if (!wanted.hasAttribute(key)) old.removeAttribute(key);
    for (const { name, value } of wanted.attributes)
        if (old.getAttribute(name) !== value) old.setAttribute(name, value);
    old.onclick = wanted.onclick;
    if (old.type === "checkbox") old.checked = wanted.checked;
    updateChildren(old, [...wanted.childNodes]);
}

export const hashOf = (page, values = {}) => `#${page}?${new URLSearchParams(values)}`.replace(/\?$/, "");

export const go = (page, values) => (location.hash = hashOf(page, values));

export const link = (text, page, values) => h("a", { href: hashOf(page, values) }, text);

export const button = (label, onclick) => h("button", { type: "button", onclick }, label);

/** Returns a button that ignores clicks until its asynchronous handler has ended, such as half of a double click. */
export function slowButton(label, run, kind = "") {
    async function onclick({ currentTarget }) {
        if (busyButtons.has(currentTarget)) return;
        busyButtons.add(currentTarget);
        try {
            await run();
        } finally {
            busyButtons.delete(currentTarget);
        }
    }
    return h(`button.${kind}`, { type: "button", onclick }, label);
}

const busyButtons = new WeakSet();

/** Wraps user-supplied text so that it keeps its whitespace and cannot change the direction of nearby text. */
export const name = (text) => h("bdi", String(text));

/** The level is "ok", "busy", "warning", "fail" or "off". */
export const badge = (level, text) => h(`span.badge.${level}`, text);

export const quiet = (...children) => h("p.quiet", children);

export const bar = (part, whole) =>
    h("meter", { value: part, max: whole || 1, low: 0.85 * whole, high: 0.95 * whole, optimum: 0 });

/** Each column is [title, function that renders a row's cell, CSS class]. */
export function table(columns, rows, emptyText, maxRows = 200) {
    if (rows.length === 0) return quiet(emptyText);
    const head = h(
        "tr",
        columns.map(([title, , kind = ""]) => h(`th.${kind}`, { scope: "col" }, title)),
    );
    const lineOf = (row) =>
        h(
            "tr",
            { "data-key": row.id ?? row["restore-key"] ?? row.path ?? row.name },
            columns.map(([title, cell, kind = ""]) =>
                h(`td.${kind}`, { "data-title": typeof title === "string" && title }, [cell(row)]),
            ),
        );
    return [
        h("div.scroll", h("table", h("thead", head), h("tbody", rows.slice(0, maxRows).map(lineOf)))),
        rows.length > maxRows && quiet(`Showing the first ${maxRows} of ${number(rows.length)}.`),
    ];
}

export const properties = (pairs) =>
    h(
        "dl",
        pairs.filter(Boolean).map(([title, value]) => [h("dt", title), h("dd", [value])]),
    );

export const figure = (title, value, level) =>
    h(`div.figure.${level || ""}`, h("span.quiet", title), h("strong", value));

/** Creates an input that filters a list as the user types. */
export function searchField(label, onChange) {
    const input = h("input", { type: "search", placeholder: label, "aria-label": label, oninput: onChange });
    input.finds = (...texts) => texts.join(" ").toLowerCase().includes(input.value.trim().toLowerCase());
    return input;
}

export const number = (value) => Number(value).toLocaleString("en", { maximumFractionDigits: 2 });

export const count = (value, thing) => `${number(value)} ${thing}${value === 1 ? "" : "s"}`;

/** Turns the node's clauses, which semicolons separate, into sentences. */
export const sentences = (text) =>
    text
        .split("; ")
        .map((clause) => `${clause.charAt(0).toUpperCase()}${clause.slice(1)}.`)
        .join(" ");

export const sum = (rows, read) => rows.reduce((total, row) => total + Number(read(row)), 0);

export function bytes(value) {
    const units = ["B", "kB", "MB", "GB", "TB", "PB", "EB"];
    const power = Math.max(0, Math.floor(Math.log10((value || 1) / 0.9995) / 3));
    return `${Number((value / 1000 ** power).toPrecision(3))}\u00a0${units[power]}`;
}

export function duration(seconds) {
    if (seconds < 120) return `${Math.round(seconds)}\u00a0s`;
    if (seconds < 2 * 3600) return `${Math.round(seconds / 60)}\u00a0min`;
    if (seconds < 48 * 3600) return `${Math.round(seconds / 3600)}\u00a0h`;
    return `${Math.round(seconds / 86400)}\u00a0days`;
}

/** Formats a Unix timestamp in local time, such as 2026-12-24 18:30. */
export const time = (seconds) =>
    new Date(Number(seconds) * 1000).toLocaleString("sv", { dateStyle: "short", timeStyle: "short" });

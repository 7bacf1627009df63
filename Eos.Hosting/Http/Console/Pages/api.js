// The routes below api/, as openapi.json describes them.

const RIGHTS = ["everybody", "administrator", "root"];
const READ_PATIENCE_MS = 20_000;

/** The caller and the nodes, as the route "session" has last said. */
export const session = { caller: { right: "everybody", uid: 99 }, nodes: [] };

let paths = {};

export class Refusal extends Error {
    /** status 0: the node has not answered. */
    constructor(status, text) {
        super(text);
        this.status = status;
    }
}

export async function loadRoutes() {
    paths = (await send("openapi.json", {})).paths;
}

export const routeOf = (route) => paths[`/${route}`].get ?? paths[`/${route}`].post;

/** Only chooses what is offered: the node judges each request itself. */
export const may = (route) => RIGHTS.indexOf(session.caller.right) >= RIGHTS.indexOf(routeOf(route)["x-eos-right"]);

export const urlOf = (route, values = {}) => `api/${route}?${new URLSearchParams(values)}`;

export const read = (route, values, patience = READ_PATIENCE_MS) =>
    send(urlOf(route, values), { signal: AbortSignal.timeout(patience) });

export const act = (route, values = {}) =>
    send(`api/${route}`, {
        method: "POST",
        headers: { "Content-Type": "application/json" },
        body: JSON.stringify(values),
    });

/** The command of eos that does the same, ready for a shell. */
export function commandOf(route, values = {}) {
    const placeholder = /\{(\w+)(\??)\}/g;
    const isLeftOut = (word) => [...word.matchAll(placeholder)].some(([, key, optional]) => optional && !values[key]);
    const fill = (word) => word.replace(placeholder, (_, key) => values[key] || key.toUpperCase());
    return routeOf(route)
        ["x-eos-command"].split(" ")
        .filter((word) => !isLeftOut(word))
        .flatMap((word) => (word.startsWith("-") ? word.split("=") : word))
        .map((word) => quote(fill(word)))
        .join(" ");
}

/** Backslashes stand outside of the quotes, because fish reads them inside too. */
export const quote = (word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replace(/['\\]/g, "'\\$&'")}'`);

async function send(url, options) {
    let response, body;
    try {
        response = await fetch(url, options);
        body = await response.json();
    } catch {
        const outcome = options.method ? " It is not known whether this was done." : "";
        throw new Refusal(0, `The node does not answer.${outcome}`);
    }
    if (!response.ok) throw new Refusal(response.status, body.error);
    return body;
}

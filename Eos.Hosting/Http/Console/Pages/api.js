// Client for the routes under api/, which openapi.json describes.
import { inConsoleTerms } from "./hints.js";

const RIGHTS = ["everybody", "administrator", "root"];
const READ_TIMEOUT_MS = 20_000;
const ROUTES_WITH_SECRETS = ["session/login", "session/invitation", "session/password"];

/**
 * The current user and the nodes, from the latest response of the "session" route.
 * @type {{ caller: Record<string, any>, nodes: Record<string, any>[] }}
 */
export const session = { caller: { right: "everybody", uid: 99 }, nodes: [] };

/** Anonymous visitors and the bearers of tokens have no places, shares or credentials. */
export const hasAccount = () => session.caller.uid !== 99 && session.caller.proof !== "token";

export const isAdministrator = () => session.caller.right !== "everybody";

/** Sudoers have the rights of root in the console. */
export const isRoot = () => session.caller.right === "root";

let paths = {};

/** The value of ErrorReason.NewReaders on the node. */
export const NEW_READERS = 13;

export class ApiError extends Error {
    /** A status of 0 means that the node did not respond. A reason of 0 means that it gave none. */
    constructor(status, text, reason = 0, errno = 0) {
        super(text);
        this.status = status;
        this.reason = reason;
        this.errno = errno;
    }
}

export async function loadRoutes() {
    paths = (await send("openapi.json", {})).paths;
}

export const routeOf = (route) => paths[`/${route}`].get ?? paths[`/${route}`].post;

/**
 * Returns what an action would cost, or null if the route has no preview or the preview fails.
 * @returns {Promise<Record<string, any> | null>}
 */
export async function previewOf(route, values) {
    if (!paths[`/${route}/preview`]) return null;
    return (await read(`${route}/preview`, values).catch(() => null))?.records[0] ?? null;
}

/** This only decides what the UI shows. The node authorizes every request itself. */
export const may = (route) => RIGHTS.indexOf(session.caller.right) >= RIGHTS.indexOf(routeOf(route)["x-eos-right"]);

export const urlOf = (route, values = {}) => `api/${route}?${new URLSearchParams(values)}`;

export const read = (route, values, timeout = READ_TIMEOUT_MS) =>
    send(urlOf(route, values), { signal: AbortSignal.timeout(timeout) });

export async function act(route, values = {}) {
    // The node refuses a login without TLS, but by then the secret would have crossed the network.
    if (location.protocol !== "https:" && ROUTES_WITH_SECRETS.includes(route)) {
        const { refusal } = (await read("session/methods")).records[0];
        if (refusal) throw new ApiError(403, refusal);
    }
    return send(`api/${route}`, {
        method: "POST",
        headers: { "Content-Type": "application/json" },
        body: JSON.stringify(values),
    });
}

/** Returns the equivalent eos command, quoted for a shell, or "" if there is none. */
export function commandOf(route, values = {}) {
    const placeholder = /\{(\w+)(\??)\}/g;
    const isLeftOut = (arg) => [...arg.matchAll(placeholder)].some(([, key, optional]) => optional && !values[key]);
    const fill = (arg) => arg.replace(placeholder, (_, key) => values[key] || key.toUpperCase());
    return (routeOf(route)["x-eos-command"] ?? "")
        .split(" ")
        .filter((arg) => arg && !isLeftOut(arg))
        .flatMap((arg) => (arg.startsWith("-") ? arg.split("=") : arg))
        .map((arg) => quote(fill(arg)))
        .join(" ");
}

/** Backslashes go outside the quotes, because fish also interprets them inside single quotes. */
export const quote = (arg) => (/^[\w@%+=:,./-]+$/.test(arg) ? arg : `'${arg.replace(/['\\]/g, "'\\$&'")}'`);

async function send(url, options) {
    let response, body;
    try {
        response = await fetch(url, options);
        body = await response.json();
    } catch {
        const outcome = options.method ? " The action may or may not have been applied." : "";
        throw new ApiError(0, `The node is not responding.${outcome}`);
    }
    const reason = Number(response.headers.get("X-Eos-Reason"));
    if (!response.ok) throw new ApiError(response.status, inConsoleTerms(body.error ?? ""), reason, body.errno);
    return body;
}

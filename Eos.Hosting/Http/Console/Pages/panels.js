// Panels are page sections that refresh themselves by polling a route.
import { commandOf, may, read } from "./api.js";
import { button, h, quiet, searchField, update } from "./dom.js";

const PAUSE_MS = 2000;
const PAGE_SIZE = 100;

/** How long typing must pause before a search is sent. */
const SEARCH_DELAY_MS = 300;

/** Slow routes are polled less often, so that at most a fifth of the time is spent waiting. */
const BACKOFF_FACTOR = 4;

/** How often an expensive route is polled while nothing suggests that its response is needed or has changed. */
const IDLE_PAUSE_MS = 600_000;

const shown = new Set();

let lastInput = 0;
for (const type of ["pointermove", "pointerdown", "keydown", "focus"])
    window.addEventListener(type, () => (lastInput = performance.now()));

/** Stops polling for the panels of the previous page. */
export function closePanels() {
    shown.clear();
}

/** Refreshes all panels immediately, for example after an action. */
export function refreshPanels() {
    shown.forEach((refresh) => refresh());
}

/**
 * Polls a route while the page is shown, and passes each response or error to `take`.
 * An expensive route has `dependsOn`. While the user is idle, it is polled rarely unless that value changes.
 * @param {{ route: string, values?: object, pause?: number | Function, dependsOn?: () => unknown }} request
 * @param {(outcome: any) => void} take
 * @returns {() => unknown} A function that polls at once.
 */
export function watch({ route, values, pause = PAUSE_MS, dependsOn }, take) {
    let response, timer, lastRead;
    let turn = 0;
    const state = () => JSON.stringify([lastInput, dependsOn?.()]);

    function poll() {
        const isIdle = dependsOn && lastRead.state === state() && performance.now() - lastRead.at < IDLE_PAUSE_MS;
        if (isIdle && response && shown.has(refresh)) timer = setTimeout(poll, PAUSE_MS);
        else refresh();
    }

    async function refresh() {
        const own = ++turn;
        const began = performance.now();
        clearTimeout(timer);
        if (!shown.has(refresh)) return;
        const isUnseen = document.hidden && response;
        if (!isUnseen) lastRead = { state: state(), at: began };
        const outcome = isUnseen ? response : await read(route, values).catch((error) => error);
        if (own !== turn || !shown.has(refresh)) return;

        const hasFailed = outcome instanceof Error;
        const least = typeof pause === "function" ? pause(outcome) : pause;
        timer = setTimeout(poll, Math.max(least, hasFailed ? 0 : BACKOFF_FACTOR * (performance.now() - began)));
        response = hasFailed ? undefined : outcome;
        take(outcome);
    }

    shown.add(refresh);
    refresh();
    return refresh;
}

/**
 * Returns a section that shows a route's records, or null if the user lacks permission.
 * draw(records, response) renders the content. section.redraw() renders it again without a new request.
 * `denied` is a text that replaces the error if the node denies access.
 * @param {Record<string, any>} options
 */
export function panel({ title, route, values, tools, draw, fixed, denied, pause, wide = true }) {
    if (!may(route)) return null;
    const body = h("div", quiet("Loading…"));
    const problem = h("p.problem", { role: "alert" });
    const head = title && h("div.head", h("h2", title), h("div.tools", [tools]));
    const line = commandOf(route, values);
    const command = line && h("code.command", line);
    const section = h(`section.${wide ? "wide" : ""}`, { "data-route": route }, head, problem, body, fixed, command);
    let response;

    section.redraw = () => response && update(body, draw(response.records, response));

    section.refresh = watch({ route, values, pause }, (outcome) => {
        const hasFailed = outcome instanceof Error;
        const note = outcome.status === 403 && denied;
        section.classList.toggle("stale", hasFailed && !note);
        update(problem, hasFailed && !note && outcome.message);
        if (!hasFailed) response = outcome;
        else if (outcome.status >= 400 && outcome.status < 500) response = undefined;
        if (response) section.redraw();
        else update(body, note && quiet(note));
    });
    return section;
}

/**
 * Returns a panel for a listing that grows with the site. It shows one page, and the node does the search.
 * `search` is the label of the search field, if any. draw(records, text) renders the page that was found for a text.
 * @param {Record<string, any>} options
 */
export function pagedPanel({ search, tools, draw, limit = PAGE_SIZE, ...options }) {
    const values = { ...(search && { text: "" }), after: "", limit };
    let timer;

    function show(after) {
        values.after = after;
        section.refresh();
    }

    const field = searchField(search, () => {
        clearTimeout(timer);
        timer = setTimeout(() => {
            values.text = field.value.trim();
            show("");
        }, SEARCH_DELAY_MS);
    });
    const drawPage = (records, { next }) => [
        draw(records, values.text),
        (values.after || next) &&
            h(
                "p.pages",
                values.after && button("First page", () => show("")),
                next && button("Next page", () => show(next)),
            ),
    ];
    const section = panel({ ...options, values, tools: [search && field, tools], draw: drawPage });
    return section;
}

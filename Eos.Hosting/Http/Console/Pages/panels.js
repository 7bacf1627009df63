// Panels are page sections that refresh themselves by polling a route.
import { commandOf, may, read } from "./api.js";
import { h, quiet, update } from "./dom.js";

const PAUSE_MS = 2000;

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
 * @param {{ route: string, values?: object, pause?: number, dependsOn?: () => unknown }} request
 * @param {(outcome: any) => void} take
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
        timer = setTimeout(poll, Math.max(pause, hasFailed ? 0 : BACKOFF_FACTOR * (performance.now() - began)));
        response = hasFailed ? undefined : outcome;
        take(outcome);
    }

    shown.add(refresh);
    refresh();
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

    watch({ route, values, pause }, (outcome) => {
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

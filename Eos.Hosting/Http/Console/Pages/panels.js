// Parts of a page that keep themselves up to date.
import { commandOf, may, read } from "./api.js";
import { h, quiet, update } from "./dom.js";

const PAUSE_MS = 2000;

/** A slow answer is asked for less often: at most a fifth of the time is spent waiting. */
const PAUSE_BY_WAIT = 4;

const shown = new Set();

/** Ends the panels of the page before. */
export function closePanels() {
    shown.clear();
}

/** After an action. */
export function refreshPanels() {
    shown.forEach((refresh) => refresh());
}

/**
 * A section with the records of a route; nothing if the caller may not ask it.
 * draw(records, answer) gives its content, and section.redraw() calls that again without asking.
 */
export function panel({ title, route, values, tools, draw, fixed, pause = PAUSE_MS, wide = true }) {
    if (!may(route)) return null;
    const body = h("div", quiet("Loading…"));
    const problem = h("p.problem", { role: "alert" });
    const head = title && h("div.head", h("h2", title), h("div.tools", [tools]));
    const command = h("code.command", commandOf(route, values));
    const section = h(`section.${wide ? "wide" : ""}`, { "data-route": route }, head, problem, body, fixed, command);
    let answer, timer;
    let turn = 0;

    section.redraw = () => answer && update(body, draw(answer.records, answer));

    async function refresh() {
        const own = ++turn;
        const began = performance.now();
        clearTimeout(timer);
        if (!shown.has(refresh)) return;
        const outcome = document.hidden && answer ? answer : await read(route, values).catch((refusal) => refusal);
        if (own !== turn || !shown.has(refresh)) return;

        const hasFailed = outcome instanceof Error;
        timer = setTimeout(refresh, Math.max(pause, hasFailed ? 0 : PAUSE_BY_WAIT * (performance.now() - began)));
        section.classList.toggle("stale", hasFailed);
        update(problem, hasFailed && outcome.message);
        if (!hasFailed) answer = outcome;
        else if (outcome.status >= 400 && outcome.status < 500) answer = undefined;
        if (answer) section.redraw();
        else update(body);
    }

    shown.add(refresh);
    refresh();
    return section;
}

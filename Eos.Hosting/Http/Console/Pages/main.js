// Chooses the page by the address, and watches the login and the node.
import { act, loadRoutes, may, read, session } from "./api.js";
import { confirm, notify } from "./actions.js";
import { h, hashOf, link, name, quiet, update } from "./dom.js";
import { closePanels } from "./panels.js";
import { disks } from "./disks.js";
import { bin, entry, files } from "./files.js";
import { login } from "./login.js";
import { metadata } from "./metadata.js";
import { overview } from "./overview.js";
import { people } from "./people.js";
import { services } from "./services.js";

const NOBODY = { user: "nobody", uid: 99, right: "everybody" };
const HEARTBEAT_MS = 2000;
const HEARTBEAT_PATIENCE_MS = 8000;

/** A link counts for ten minutes. */
const SPARE_LINK_MS = 240_000;

/** needs: the route without which the page is of no use.  below: the entry of the menu that it belongs to. */
const PAGES = {
    overview: { title: "Overview", draw: overview, needs: "health" },
    disks: { title: "Disks", draw: disks },
    services: { title: "Services", draw: services, needs: "services" },
    metadata: { title: "Metadata", draw: metadata, needs: "members" },
    files: { title: "Files", draw: files },
    entry: { title: "Files", draw: entry, below: "files" },
    bin: { title: "Recycle bin", draw: bin, below: "files" },
    people: { title: "People", draw: people },
    login: { title: "Log in", draw: () => login(loginProblem, enter), below: "login" },
};

const main = document.querySelector("main");
const isOffered = (page) => !page.needs || may(page.needs);
let loginProblem = "";
let spare = { code: "", made: 0 };

function show() {
    const [wanted, query] = location.hash.slice(1).split(/\?(.*)/s);
    const usual = session.caller.uid === NOBODY.uid ? "login" : may("health") ? "overview" : "files";
    const key = Object.hasOwn(PAGES, wanted) && isOffered(PAGES[wanted]) && !loginProblem ? wanted : usual;
    const page = PAGES[key];
    const menu = Object.entries(PAGES).filter(([, one]) => !one.below && isOffered(one));
    const current = (other) => (other === (page.below ?? key) ? "page" : undefined);

    document.title = `${page.title} · Eos ${session.caller.instance ?? ""}`;
    update(
        document.querySelector("nav"),
        menu.map(([other, { title }]) => h("a", { href: hashOf(other), "aria-current": current(other) }, title)),
    );
    update(document.querySelector("#caller"), callerLine());
    closePanels();
    main.replaceChildren(h("div.page", h("h1.unseen", page.title), page.draw(new URLSearchParams(query))));
    loginProblem = "";
}

function callerLine() {
    if (session.caller.uid === NOBODY.uid && session.caller.proof !== "token") return link("Log in", "login");
    return [name(session.caller.user), h("button", { type: "button", onclick: logOut }, "Log out")];
}

async function logOut() {
    try {
        await act("session/logout");
        spare = { code: "", made: 0 };
        await enter("#login");
    } catch (refusal) {
        notify(refusal.message);
    }
}

/** After the login has changed. */
async function enter(hash = "") {
    await readSession();
    history.replaceState(null, "", location.pathname + hash);
    show();
}

/** True: the caller is another one than before. */
async function readSession() {
    const before = JSON.stringify(session.caller);
    try {
        [session.caller, ...session.nodes] = (await read("session", {}, HEARTBEAT_PATIENCE_MS)).records;
        update(document.querySelector("#silence"));
    } catch (refusal) {
        if (refusal.status === 0 || refusal.status >= 500) {
            offerOtherNodes(await explain(refusal));
            return false;
        }
        if (session.caller !== NOBODY) loginProblem ||= refusal.message;
        session.caller = NOBODY;
        spare = { code: "", made: 0 };
    }
    return before !== JSON.stringify(session.caller);
}

/** A node that can't serve still says at /health what it waits for. */
async function explain(refusal) {
    const options = { signal: AbortSignal.timeout(HEARTBEAT_MS) };
    const health =
        refusal.status > 0 &&
        (await fetch("/health", options)
            .then((answer) => answer.json())
            .catch(() => null));
    if (!health) return `${location.host} does not answer.`;
    if (health.state === "trouble") return `${health.node} can't store metadata: ${health.parts.qdb}.`;
    if (health.state !== "waiting-for-group") return `${health.node} does not serve: ${refusal.message}.`;
    return `${health.node} waits for the metadata store, which needs most of its voters: start those that are down.`;
}

/** Under another name the browser has no cookie, so the links carry a code that was fetched in time. */
function offerOtherNodes(why) {
    const hash = spare.code ? `#login=${spare.code}` : location.hash;
    const others = session.nodes.filter(
        (node) => node.state === "up" && /^https?:/.test(node.console) && !location.href.startsWith(node.console),
    );
    update(
        document.querySelector("#silence"),
        h("strong", why),
        " What you see may be old; the page goes on by itself.",
        others.length > 0 && " Or try ",
        others.slice(0, 5).map((node, index) => [index > 0 && ", ", h("a", { href: node.console + hash }, node.name)]),
    );
}

async function renewSpareLink() {
    if (session.caller.proof !== "console" || session.nodes.length < 2 || Date.now() - spare.made < SPARE_LINK_MS)
        return;
    const answer = await act("session/link").catch(() => null);
    if (answer) spare = { code: answer.message.split("#login=")[1], made: Date.now() };
}

/** The code stands behind the #, so that it reaches no log. A link that was used leaves the login as it is. */
async function followAddress() {
    const code = location.hash.match(/^#login=(.+)/)?.[1];
    if (!code) return show();
    const uid = Number(code.split(".")[1]);
    if (session.caller.uid === NOBODY.uid || Number(session.caller.uid) === uid) return redeem(code);
    // anybody can send a link of his own, and would get what is then uploaded
    history.replaceState(null, "", location.pathname);
    show();
    const warning = `You are ${session.caller.user}. This link logs you in as the user ${uid} instead.`;
    confirm({ title: "Change the user", warning, run: () => redeem(code) });
}

async function redeem(code) {
    spare = { code: "", made: 0 };
    const refusal = await act("session/login", { code }).then(
        () => null,
        (problem) => problem,
    );
    await readSession();
    loginProblem = refusal && session.caller.uid === NOBODY.uid ? refusal.message : "";
    if (refusal && !loginProblem) notify(refusal.message);
    history.replaceState(null, "", location.pathname);
    show();
}

async function beat() {
    if (await readSession()) show();
    renewSpareLink();
    setTimeout(beat, HEARTBEAT_MS);
}

try {
    await loadRoutes();
    await readSession();
    await followAddress();
    window.onhashchange = () => followAddress().then(() => main.focus({ preventScroll: true }));
    beat();
} catch (problem) {
    update(main, quiet(`${problem.message} Load the page again.`));
}

// Selects the page from the URL, and monitors the session and the node.
import { act, hasAccount, isAdministrator, isRoot, loadRoutes, may, read, session } from "./api.js";
import { confirm, notify } from "./actions.js";
import { h, hashOf, link, name, quiet, update } from "./dom.js";
import { closePanels } from "./panels.js";
import { bin } from "./bin.js";
import { buckets } from "./buckets.js";
import { device } from "./device.js";
import { disks } from "./disks.js";
import { entry, files } from "./files.js";
import { moveBetweenRows, skipToList } from "./keyboard.js";
import { invited, login } from "./login.js";
import { metadata } from "./metadata.js";
import { overview } from "./overview.js";
import { people } from "./people.js";
import { news, readPlaces } from "./places.js";
import { profile } from "./profile.js";
import { search } from "./search.js";
import { services } from "./services.js";
import { allShares, sharedByMe, sharedWithMe } from "./shared.js";
import { suspensionWarning } from "./signon.js";

const NOBODY = { user: "nobody", uid: 99, right: "everybody" };
const HEARTBEAT_MS = 2000;
const HEARTBEAT_TIMEOUT_MS = 8000;

/** How often the failover login link is renewed. A link is valid for ten minutes. */
const SPARE_LINK_MS = 240_000;

/** A login, above all by single sign-on, loses the address of the page, so the tab remembers it under this key. */
const WAITING_ADDRESS = "waiting-address";

/** The node describes an anonymous caller only if it serves one. */
const isServed = () => session.caller !== NOBODY;

/** `needs` checks whether a page is offered. `below` is the menu entry that it belongs to. */
const PAGES = {
    overview: { title: "Overview", draw: overview, needs: () => may("health") },
    disks: { title: "Disks", draw: disks, needs: isAdministrator },
    services: { title: "Services", draw: services, needs: () => may("services") },
    metadata: { title: "Metadata", draw: metadata, needs: () => may("members") },
    files: { title: "Files", draw: files, needs: isServed },
    entry: { title: "Files", draw: entry, below: "files", needs: isServed },
    search: { title: "Search", draw: search, below: "files", needs: isServed },
    shared: { title: "Shared with me", draw: sharedWithMe, below: "files", needs: hasAccount },
    sharing: { title: "Shared by me", draw: sharedByMe, below: "files", needs: hasAccount },
    news: { title: "What is new", draw: news, below: "files", needs: hasAccount },
    shares: { title: "All shares", draw: allShares, below: "files", needs: isRoot },
    bin: { title: "Recycle bin", draw: bin, below: "files", needs: isServed },
    buckets: { title: "Buckets", draw: buckets, needs: hasAccount },
    people: { title: "People", draw: people, needs: isAdministrator },
    account: { title: "Account", draw: profile, needs: hasAccount },
    device: { title: "Sync client", draw: device, below: "account", needs: hasAccount },
    login: { title: "Log in", draw: () => login(loginProblem, isServed(), enter), below: "login" },
    invitation: { title: "Invitation", draw: invitationPage, below: "login" },
};

const main = document.querySelector("main");
const isOffered = (page) => !page.needs || page.needs();
let loginProblem = "";
let spare = { code: "", createdAt: 0 };

const isLoggedIn = () => session.caller.uid !== NOBODY.uid || session.caller.proof === "token";

function invitationPage() {
    const code = new URLSearchParams(location.hash.slice(1)).get("invitation") ?? "";
    return invited(code, isLoggedIn() && session.caller.user, enter);
}

const splitAddress = () => location.hash.slice(1).split(/[?=](.*)/s);

/** Keeps the address of a page that needs a login until the user has logged in, and then returns to it. */
function followWaitingAddress() {
    const [wanted] = splitAddress();
    const waiting = sessionStorage.getItem(WAITING_ADDRESS);
    if (hasAccount() && waiting) {
        sessionStorage.removeItem(WAITING_ADDRESS);
        history.replaceState(null, "", location.pathname + waiting);
    } else if (!hasAccount() && Object.hasOwn(PAGES, wanted) && !isOffered(PAGES[wanted]))
        sessionStorage.setItem(WAITING_ADDRESS, location.hash);
}

function show() {
    followWaitingAddress();
    const [wanted, query] = splitAddress();
    const home = !isLoggedIn() ? "login" : may("health") ? "overview" : "files";
    const isShown =
        wanted === "invitation" || (Object.hasOwn(PAGES, wanted) && isOffered(PAGES[wanted]) && !loginProblem);
    const key = isShown ? wanted : home;
    const page = PAGES[key];
    const menu = Object.entries(PAGES).filter(([, item]) => !item.below && isOffered(item));
    const current = (other) => (other === (page.below ?? key) ? "page" : undefined);

    document.title = `${page.title} · Eos ${session.caller.instance ?? ""}`;
    update(
        document.querySelector("nav"),
        menu.map(([other, { title }]) => h("a", { href: hashOf(other), "aria-current": current(other) }, title)),
    );
    update(document.querySelector("#caller"), callerLine());
    update(document.querySelector("#suspension"), suspensionWarning());
    closePanels();
    main.replaceChildren(h("div.page", h("h1.unseen", page.title), page.draw(new URLSearchParams(query))));
    loginProblem = "";
}

function callerLine() {
    if (!isLoggedIn()) return link("Log in", "login");
    return [name(session.caller.user), h("button", { type: "button", onclick: logOut }, "Log out")];
}

async function logOut() {
    try {
        await act("session/logout");
        session.caller = NOBODY;
        spare = { code: "", createdAt: 0 };
        await enter("#login");
    } catch (error) {
        notify(error.message);
    }
}

/** Reloads the page after a login or logout. The heartbeat may show it first, so the address changes at once. */
async function enter(hash = "") {
    history.replaceState(null, "", location.pathname + hash);
    await readSession();
    show();
}

/** Refreshes the session, and returns true if the user has changed. */
async function readSession() {
    const before = JSON.stringify(session.caller);
    try {
        [session.caller, ...session.nodes] = (await read("session", {}, HEARTBEAT_TIMEOUT_MS)).records;
        update(document.querySelector("#silence"));
    } catch (error) {
        if (error.status === 0 || error.status >= 500) {
            offerOtherNodes(await explain(error));
            return false;
        }
        if (isLoggedIn()) loginProblem ||= error.message;
        session.caller = NOBODY;
        spare = { code: "", createdAt: 0 };
    }
    const hasChanged = before !== JSON.stringify(session.caller);
    if (hasChanged) await readPlaces();
    return hasChanged;
}

/** A node that cannot serve requests still reports the reason at /health. */
async function explain(error) {
    const options = { signal: AbortSignal.timeout(HEARTBEAT_MS) };
    const health =
        error.status > 0 &&
        (await fetch("/health", options)
            .then((response) => response.json())
            .catch(() => null));
    if (!health) return `${location.host} is not responding.`;
    if (health.state === "trouble") return `${health.node} can't store metadata: ${health.parts.qdb}.`;
    if (health.state !== "waiting-for-group") return `${health.node} is unavailable: ${error.message}.`;
    return `${health.node} is waiting for a quorum of the metadata store. Start the voters that are down.`;
}

/** The cookie is not sent to other host names, so the links carry a login code that was fetched in advance. */
function offerOtherNodes(reason) {
    const hash = spare.code ? `#login=${spare.code}` : location.hash;
    const others = session.nodes.filter(
        (node) => node.state === "up" && /^https?:/.test(node.console) && !location.href.startsWith(node.console),
    );
    update(
        document.querySelector("#silence"),
        h("strong", reason),
        " This page may be out of date and will reconnect automatically.",
        others.length > 0 && " You can also try ",
        others.slice(0, 5).map((node, index) => [index > 0 && ", ", h("a", { href: node.console + hash }, node.name)]),
    );
}

async function renewSpareLink() {
    if (session.caller.proof !== "console" || session.nodes.length < 2 || Date.now() - spare.createdAt < SPARE_LINK_MS)
        return;
    const response = await act("session/link").catch(() => null);
    if (response) spare = { code: response.message.split("#login=")[1], createdAt: Date.now() };
}

/** The code is in the URL fragment to keep it out of logs. An already used link leaves the session unchanged. */
async function followAddress() {
    const code = location.hash.match(/^#login=(.+)/)?.[1];
    const failure = location.hash.startsWith("#error=") && new URLSearchParams(location.hash.slice(1)).get("error");
    if (failure) {
        loginProblem = `Single sign-on has failed: ${failure.slice(0, 200)}`;
        history.replaceState(null, "", location.pathname);
    }
    if (!code) return show();
    const uid = Number(code.split(".")[1]);
    if (session.caller.uid === NOBODY.uid || Number(session.caller.uid) === uid) return redeem(code);
    // Confirm first: an attacker could send a link to their own account and receive whatever is then uploaded.
    history.replaceState(null, "", location.pathname);
    show();
    const warning = `You are ${session.caller.user}. This link logs you in as uid ${uid} instead.`;
    confirm({ title: "Switch user", warning, run: () => redeem(code) });
}

async function redeem(code) {
    spare = { code: "", createdAt: 0 };
    const error = await act("session/login", { code }).then(
        () => null,
        (problem) => problem,
    );
    await readSession();
    loginProblem = error && session.caller.uid === NOBODY.uid ? error.message : "";
    if (error && !loginProblem) notify(error.message);
    history.replaceState(null, "", location.pathname);
    show();
}

async function heartbeat() {
    if (await readSession()) show();
    renewSpareLink();
    setTimeout(heartbeat, HEARTBEAT_MS);
}

document.querySelector("#skip").onclick = skipToList;
main.addEventListener("keydown", moveBetweenRows);

try {
    await loadRoutes();
    await readSession();
    await followAddress();
    window.onhashchange = () => followAddress().then(() => main.focus({ preventScroll: true }));
    heartbeat();
} catch (problem) {
    update(main, quiet(`${problem.message} Reload the page.`));
}

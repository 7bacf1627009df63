// The places of the current user: the home, the teams and the shares. The sidebar and the path trail show them.
import { hasAccount, isRoot, read, session } from "./api.js";
import { badge, bar, bytes, h, hashOf, link, name, number, sentences, sum, time, update } from "./dom.js";
import { inConsoleTerms } from "./hints.js";
import { newsSection, unseen } from "./news.js";
import { refreshPanels, watch } from "./panels.js";
import { baseName, isWithin, join, namesOf } from "./paths.js";

/** @typedef {{ title: string, path: string }} Place */
/** @typedef {import("./shares.js").Share} Share */

/**
 * @typedef {object} Space The usage of a home or team directory.
 * @property {string} kind
 * @property {string} name
 * @property {string} path
 * @property {number} used
 * @property {number} limit 0 means no limit.
 * @property {number} left
 * @property {number} files
 * @property {number} maxfiles
 * @property {number} buckets
 * @property {number} excess The part of what snapshots hold that counts as used.
 * @property {string} advice What frees space, and when snapshots return it. Empty if space is not short.
 * @property {number} bindue The number of entries that will be purged early.
 * @property {number} binduetime
 * @property {number} bin The size of the recycle bin.
 * @property {number} binexcess The part of the recycle bin that counts as used.
 */

const PAUSE_MS = 10_000;

/** The node looks up the entry of each share, so shares are polled less often. */
const SHARES_PAUSE_MS = 30_000;

/** The node lists the directory of each upload link that has changed. */
const NEWS_PAUSE_MS = 60_000;

/** @type {{ spaces: Space[], shares: Share[], news: number }} */
export const places = { spaces: [], shares: [], news: 0 };

/** Loads the places of a user who has just logged in, so that the first page is drawn with them. */
export async function readPlaces() {
    /** @param {string} route */
    const recordsOf = async (route) => (hasAccount() && (await read(route).catch(() => null))?.records) || [];
    places.news = 0;
    [places.spaces, places.shares] = await Promise.all([recordsOf("quota/left"), recordsOf("shares")]);
}

export const startPath = () => session.caller.home || `/eos/${session.caller.instance ?? ""}`;

/** @returns {Place[]} The home and the team directories. */
export const ownPlaces = () => [
    ...(session.caller.home && hasAccount() ? [{ title: "Home", path: session.caller.home }] : []),
    ...places.spaces.filter(({ kind }) => kind === "team").map((team) => ({ title: team.name, path: team.path })),
];

export const teamNames = () => places.spaces.filter(({ kind }) => kind === "team").map((team) => team.name);

/** @returns {Place[]} What others have shared with the user, or only the directories that the user can write to. */
export const sharedPlaces = (needsWrite = false) =>
    places.shares
        .filter((share) => share.direction === "in")
        .filter((share) => !needsWrite || (share.access === "write" && share.type === "directory"))
        .map(({ path }) => ({ title: baseName(path), path }));

/** @param {string} path */
export const placeOf = (path) =>
    [...ownPlaces(), ...sharedPlaces().sort((a, b) => a.path.length - b.path.length)].find((place) =>
        isWithin(path, place.path),
    );

/**
 * Returns the steps to a path, starting at its place, because the directories above that may be closed.
 * @param {string} path
 * @returns {Place[]}
 */
export function stepsTo(path) {
    const place = placeOf(path);
    const names = namesOf(path);
    const steps = names.map((title, index) => ({ title, path: `/${names.slice(0, index + 1).join("/")}` }));
    return place ? [place, ...steps.slice(namesOf(place.path).length)] : steps;
}

/** @param {string} path @param {boolean} [linksLast] Whether the last name is a link to a directory too. */
export function trail(path, linksLast = true) {
    const steps = stepsTo(path);
    const start = placeOf(path) ? 1 : 0;
    const parts = steps.map((step, index) => [
        index >= start && "/",
        linksLast || index < steps.length - 1
            ? link(name(step.title), "files", { path: step.path })
            : h("span", name(step.title)),
    ]);
    return h("span.trail", parts.length > 0 ? parts : "/");
}

/** @param {() => void} onChange Called whenever the user's home and teams have been read again. */
export const watchSpaces = (onChange) =>
    watch({ route: "quota/left", pause: PAUSE_MS }, (outcome) => {
        places.spaces = outcome.records ?? places.spaces;
        onChange();
    });

/**
 * Puts the sidebar next to a page's sections.
 * @param {{ page?: string, path?: string, onShares?: () => void }} current The page or the path that is shown.
 * @param {unknown[]} sections
 */
export function withSidebar(current, ...sections) {
    if (!hasAccount()) return sections;
    const aside = h("aside", { "aria-label": "Places" }, sidebar(current));
    watchSpaces(() => update(aside, sidebar(current)));
    watch({ route: "shares", pause: SHARES_PAUSE_MS }, (outcome) => {
        places.shares = outcome.records ?? places.shares;
        current.onShares?.();
    });
    watch({ route: "shares/news", values: unseen, pause: NEWS_PAUSE_MS }, (outcome) => {
        places.news = outcome.records?.length ?? places.news;
        update(aside, sidebar(current));
    });
    return h("div.workspace", aside, h("div.stack", sections));
}

export const news = () => withSidebar({ page: "news" }, newsSection(refreshPanels));

/** @param {{ page?: string, path?: string }} current */
function sidebar({ page, path }) {
    const own = ownPlaces();
    const here = path === undefined ? undefined : own.find((place) => isWithin(path, place.path));
    const isShared = path !== undefined && !here && placeOf(path) !== undefined;
    /** @param {unknown} title @param {string} href @param {boolean} isCurrent */
    const item = (title, href, isCurrent) => h("a", { href, "aria-current": isCurrent && "page" }, [title]);
    const top = join("/eos", session.caller.instance ?? "");
    const due = sum(places.spaces, (/** @type {Space} */ one) => one.bindue ?? 0);
    const space = places.spaces.find((one) => one.path === (here?.path ?? session.caller.home));
    return [
        h(
            "div.places",
            own.map((place) => item(name(place.title), hashOf("files", { path: place.path }), place === here)),
            item("Shared with me", hashOf("shared"), page === "shared" || isShared),
            item("Shared by me", hashOf("sharing"), page === "sharing"),
            item(["What is new", places.news > 0 && badge("busy", places.news)], hashOf("news"), page === "news"),
            isRoot() && item("All shares", hashOf("shares"), page === "shares"),
            item(["Recycle bin", due > 0 && badge("warning", `${number(due)} due`)], hashOf("bin"), page === "bin"),
            item("All files", hashOf("files", { path: top }), path !== undefined && !here && !isShared),
        ),
        space && usage(space),
    ];
}

/** @param {Space} space */
export function usage(space) {
    const isOutOfFiles = space.maxfiles > 0 && space.files >= space.maxfiles;
    const isLimitedByDisks = !isOutOfFiles && space.left < space.limit - space.used;
    return h(
        "div.usage",
        h("small", space.kind === "team" ? ["Team ", name(space.name)] : "Your storage"),
        space.limit > 0 && bar(space.used, space.limit),
        h("small.quiet", bytes(space.used), space.limit > 0 && ` of ${bytes(space.limit)}`, " used"),
        space.buckets > 0 && h("small.quiet", `${bytes(space.buckets)} of that in buckets`),
        space.excess > 0 && h("small.problem", `${bytes(space.excess)} of that held by snapshots`),
        space.binexcess > 0 && h("small.problem", `${bytes(space.binexcess)} of that over the bin's allowance`),
        h("small.quiet", `${bytes(space.left)} left`, isLimitedByDisks && " on the disks"),
        space.bin > 0 && h("small.quiet", `${bytes(space.bin)} in the recycle bin`),
        isOutOfFiles && h("small.problem", `The limit of ${number(space.maxfiles)} files is reached.`),
        space.bindue > 0 && h("small.problem", `The bin loses entries from ${time(space.binduetime)}.`),
        !!space.advice && h("small.advice", sentences(inConsoleTerms(space.advice))),
    );
}

// The pages that list shares: those with the user, those by the user, and for administrators all of them.
import { action, copyButton, notify } from "./actions.js";
import { act, urlOf } from "./api.js";
import { button, h, link, name, searchField, table } from "./dom.js";
import { icon } from "./icons.js";
import { fileLink } from "./open.js";
import { pagedPanel, panel, refreshPanels } from "./panels.js";
import { baseName, parentOf } from "./paths.js";
import { trail, withSidebar } from "./places.js";
import { recipientOf, termsOf } from "./shares.js";

/** @typedef {import("./shares.js").Share} Share */
/** @typedef {[string, (share: Share) => unknown, string?][]} Columns */

const PAUSE_MS = 10_000;

/** @param {Share} share */
function titleOf({ path, type, state }) {
    if (state !== "active") return h("span.quiet", name(baseName(path)), ` (${state})`);
    return type === "directory" ? link([name(baseName(path)), "/"], "files", { path }) : fileLink({ path });
}

/** @param {Share} share */
function download({ path, type }) {
    const href = urlOf(type === "directory" ? "files/archive" : "files/contents", { path });
    return h("a.choice.minor", { href, download: true }, "Download");
}

/** @param {Share} share */
const leave = ({ id, path }) =>
    action("Leave", "shares/leave", {
        title: "Leave the share",
        about: path,
        warning: "To get it back, you must ask its owner to share it again.",
        given: { share: id },
    });

/** @param {Share} share */
const remove = ({ id }) => act("shares/remove", { share: id }).then(refreshPanels, (error) => notify(error.message));

/** @type {Columns} */
const RECEIVED = [
    ["", (share) => icon(share.path, share.type), "icon"],
    ["Name", titleOf, "text"],
    ["From", (share) => [name(share.owner), share.kind === "team" && h("small.quiet", "to team ", name(share.with))]],
    ["Access", termsOf, "text"],
    ["", (share) => [download(share), leave(share)], "actions"],
];

/** @type {Columns} */
const GIVEN = [
    ["", (share) => icon(share.path, share.type), "icon"],
    ["Name", (share) => [titleOf(share), share.path && h("small.minor", trail(parentOf(share.path)))], "text"],
    ["With", (share) => [recipientOf(share), h("small.quiet", termsOf({ ...share, direction: "out" }))], "text"],
    ["", (share) => [share.url && copyButton(share.url), button("Remove", () => remove(share))], "actions"],
];

/**
 * @param {string} page
 * @param {string} title
 * @param {Share["direction"]} direction
 * @param {string} none The text for an empty list.
 */
function sharePage(page, title, direction, none) {
    const search = searchField("Search the shares", () => {
        section.redraw();
    });

    /** @param {Share[]} all */
    function draw(all) {
        const shares = all.filter((share) => share.direction === direction);
        const found = shares.filter((share) => search.finds(share.path, share.owner, share.with, share.kind));
        const columns = direction === "in" ? RECEIVED : GIVEN;
        return table(columns, found, shares.length > 0 ? "No share matches." : none, Infinity);
    }

    /** @type {any} */
    const section = panel({ title, route: "shares", tools: search, draw, pause: PAUSE_MS });
    return withSidebar({ page }, section);
}

export const sharedWithMe = () => sharePage("shared", "Shared with me", "in", "Nobody has shared anything with you.");

export const sharedByMe = () =>
    sharePage("sharing", "Shared by me", "out", "You have not shared anything. Use the Share button of an entry.");

export function allShares() {
    /** @param {Share[]} shares @param {string} text */
    const draw = (shares, text) => table(GIVEN, shares, text ? "No share matches." : "There are no shares or links.");
    const options = { title: "All shares", route: "shares/all", search: "Search the shares", draw, pause: PAUSE_MS };
    return withSidebar({ page: "shares" }, pagedPanel(options));
}

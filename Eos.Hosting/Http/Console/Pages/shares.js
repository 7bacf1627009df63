// The Share dialog, and the marks on shared entries.
import { action, choose, confirm, copyButton, show } from "./actions.js";
import { act, commandOf, hasAccount, isRoot, read, session } from "./api.js";
import { badge, button, bytes, h, name, quiet, sentences, table, time, update } from "./dom.js";
import { inConsoleTerms } from "./hints.js";
import { refreshPanels } from "./panels.js";
import { baseName, isInSnapshot, isSame, isWithin, join } from "./paths.js";
import { places, sharedPlaces } from "./places.js";

/**
 * @typedef {object} Share A record of `eos share ls`.
 * @property {string} id
 * @property {string} path
 * @property {"directory" | "file"} type
 * @property {string} owner
 * @property {string} with
 * @property {"user" | "team" | "link"} kind
 * @property {string} access
 * @property {number} expires 0 means never.
 * @property {"out" | "in"} direction
 * @property {"active" | "inactive" | "deleted"} state
 * @property {string} [url]
 * @property {"yes" | "no"} [password]
 * @property {number} [limit] The bytes that an upload link accepts.
 */

/**
 * A record of `eos permissions who`. Only shares and links have an id.
 * @typedef {Omit<Share, "kind"> & { kind: string, reason?: string }} Holder
 */

const MAX_MARKS = 2;
const GRANTS = { read: "can view", write: "can edit" };

/** @type {Record<string, string>} */
const ACCESS = {
    ...GRANTS,
    upload: "can upload",
    "write-only": "can write but not view",
    none: "no access",
    unknown: "may have access",
};

/** @type {Record<string, string>} */
const KINDS = {
    team: "Team ",
    group: "Group ",
    key: "Key ",
    link: "Anyone with the link",
    users: "Every user",
    anonymous: "Anyone, without logging in",
    others: "Possibly others",
};

/** @type {Record<string, string>} */
const REASONS = {
    owner: "as the owner",
    "share-owner": "as the owner of the share",
    team: "as members",
    mode: "by the mode",
    acl: "by an ACL",
    parent: "because a directory above is closed",
    left: "has left the share",
    "hard-link": "by another hard link",
};

const LIFETIMES = [
    ["1d", "in 1 day"],
    ["7d", "in 7 days"],
    ["28d", "in 4 weeks"],
    ["90d", "in 90 days"],
];
const UPLOAD_LIMITS = Object.entries({ "100M": "100 MB", "1G": "1 GB", "10G": "10 GB", "100G": "100 GB" });

/** @param {{ path: string, user?: string, type?: string, visibility?: string }} item */
export function mayShare({ path, user, type, visibility }) {
    if (!hasAccount() || type === "link" || isInSnapshot(path)) return false;
    if (visibility) return true; // The node reports it only to those who may share the entry.
    const isInTeam = places.spaces.some((space) => space.kind === "team" && isWithin(path, space.path));
    const isReceived = sharedPlaces().some((place) => isWithin(path, place.path));
    return isRoot() || isInTeam || (user === session.caller.user && !isReceived);
}

/**
 * Returns the user's active shares of an entry, and optionally those of the directories above it.
 * @param {string} path
 * @param {boolean} includesParents
 */
export const sharesCovering = (path, includesParents) =>
    places.shares.filter(
        (share) =>
            share.direction === "out" &&
            share.state === "active" &&
            (includesParents ? isWithin : isSame)(path, share.path),
    );

/**
 * Marks an entry as private, shared or public. One that is merely unshared has no mark. Own shares add the details.
 * @param {Share[]} shares
 * @param {string} [visibility] The node's answer, which also covers the shares of others, teams, modes and ACLs.
 */
export function shareMarks(shares, visibility) {
    const isClosed = visibility === "private" || visibility === "unshared";
    const readers = isClosed ? [] : shares.filter(({ access }) => access !== "upload");
    const names = [...new Set(readers.filter(({ kind }) => kind !== "link").map((share) => share.with))];
    const shown = names.length > MAX_MARKS ? `${names[0]} and ${names.length - 1} more` : names.join(", ");
    const hasLink = readers.some(({ kind }) => kind === "link");
    return [
        visibility === "private" && badge("off", "private"),
        (shown || visibility === "shared") && badge("busy", name(shown ? `shared with ${shown}` : "shared")),
        (hasLink || visibility === "public") && badge("warning", hasLink ? "public link" : "public"),
        shares.some(({ access }) => access === "upload") && badge("busy", "upload link"),
    ];
}

/** @param {string} path @param {() => unknown} [onClosed] */
export function makePrivateButton(path, onClosed) {
    /** @param {unknown} _ @param {string} message */
    function done(_, message) {
        const remaining = [...inConsoleTerms(message).matchAll(/^note: (.*\bstill (?:open|give).*)/gm)];
        const notes = remaining.map(([, note]) => h("p.caution", "Note: ", name(note)));
        if (notes.length > 0) show(`Others may still have access to ${baseName(path)}`, notes);
        onClosed?.();
    }
    return action("Make private", "shares/close", { title: "Make private", about: path, given: { path }, done });
}

/** Returns the button that creates an ordinary link to a file, and shows its URL. @param {string} path */
export const directLinkButton = (path) =>
    action("Direct link", "shares/link", {
        title: "Create a direct download link",
        about: path,
        given: { path, size: "", password: "" },
        fields: { lifetime: { value: "7d" } },
        keep: "Anyone with this link can read the file until it expires or you remove it:",
        extract: (/** @type {string} */ message) => {
            const url = message.match(/^\S*\/s\/\S+$/m)?.[0];
            return url && new URL(url, location.href).href;
        },
    });

/** @param {Holder} holder */
export const recipientOf = (holder) => [KINDS[holder.kind], name(holder.with)];

/** @param {Holder} share */
export const termsOf = (share) => [
    ACCESS[share.access],
    Number(share.limit) > 0 && ` up to ${bytes(share.limit)}`,
    share.password === "yes" && " with a password",
    share.expires > 0 && h("span", { title: time(share.expires) }, ` until ${time(share.expires).split(" ")[0]}`),
    share.id && share.direction !== "in" && share.owner !== session.caller.user && [", shared by ", name(share.owner)],
];

/** @param {string} field @param {string[][]} options Pairs of a value and its text. @param {string} [chosen] */
const select = (field, options, chosen) =>
    h(
        "select",
        { name: field },
        options.map(([value, text]) => h("option", { value, selected: value === chosen }, text)),
    );

/** Returns the names of the users and teams as suggestions. Names of system accounts can be typed too. */
function suggestions() {
    const list = h("datalist", { id: "recipients" });
    for (const [route, label] of [
        ["teams", "team"],
        ["users", "user"],
    ])
        read(route).then(
            (/** @type {{ records: Record<string, string>[] }} */ { records }) => {
                const others = records.filter((one) => one.name !== session.caller.user && one.state !== "disabled");
                for (const one of others)
                    list.append(h("option", { value: one.name }, `${one["full-name"] || one.name} (${label})`));
            },
            () => {},
        );
    return list;
}

/**
 * Opens the dialog that lists who has access to an entry, and adds and removes its shares.
 * @param {{ path: string, isDirectory: boolean }} item
 */
export function shareDialog({ path, isDirectory }) {
    const list = h("div", quiet("Loading…"));
    const problem = h("p.problem", { role: "alert" });
    const notes = h("div", { role: "status" });
    const command = h("code.command", commandOf("shares/who", { path }));

    async function refresh() {
        const [direct, everybody] = await Promise.all(
            ["shares", "shares/who"].map((route) => read(route, { path }).catch((error) => error)),
        );
        const shares = direct.records ?? [];
        const failure = [direct, everybody].find((outcome) => outcome instanceof Error);
        update(
            list,
            h("p.problem", failure && `This list is incomplete: ${failure.message}`),
            holderTable(everybody.records ?? shares, shares, (share) => change("shares/remove", { share })),
        );
    }

    /** @param {string} route @param {Record<string, string>} values */
    async function change(route, values) {
        update(problem);
        update(notes);
        update(command, commandOf(route, values), values.password && " --password");
        setBusy(true);
        try {
            if (route === "shares/link" && isDirectory && !(await acceptsPublishing(path, values.size))) return false;
            const { message } = await act(route, values);
            update(
                notes,
                notesOf(message, () => openDialog(path, refresh)),
            );
            refreshPanels();
            await refresh();
            return true;
        } catch (error) {
            update(problem, /** @type {Error} */ (error).message);
            return false;
        } finally {
            setBusy(false);
        }
    }

    /** @param {boolean} isBusy The fields stay usable, but no second change can be sent. */
    function setBusy(isBusy) {
        dialog.ariaBusy = `${isBusy}`;
        for (const form of forms) form.querySelector("button").disabled = isBusy;
    }

    const forms = [recipientForm(path, change), linkForm(path, isDirectory, change)];
    const head = h("div.head.holders", h("h3", "Who has access"), makePrivateButton(path, refresh));
    const unlisted = h("small.quiet", "Administrators can read everything. Tokens cannot be listed here.");
    const dialog = show(`Share ${baseName(path)}`, forms, problem, notes, head, list, unlisted, command);
    refresh();
}

/**
 * Asks before a link publishes the files that outsiders upload.
 * @param {string} path @param {string} size The limit of a new upload link, or empty for a link that reads.
 */
async function acceptsPublishing(path, size) {
    const [{ harmful, text }] = (await read("shares/before-link", { path, size })).records;
    const question = { title: "Uploads would be public", about: path, warning: sentences(text) };
    return !harmful || (await choose({ ...question, choices: ["Cancel", "Create the link anyway"] })) !== "Cancel";
}

/**
 * Lists the user's private entries below a directory, and opens only those that she selects.
 * @param {string} top
 * @param {() => unknown} onEnd
 */
function openDialog(top, onEnd) {
    const list = h("div.plan", quiet("Loading…"));

    /** @param {{ path: string, type: string }} entry */
    const row = ({ path, type }) =>
        h(
            "label.inline",
            h("input", { type: "checkbox", value: path }),
            h(
                "span",
                name(isWithin(path, top) ? path.slice(join(top, "").length) : path),
                type === "directory" && "/, with what is not private in it",
            ),
        );

    read("shares/private", { path: top }).then(
        ({ records }) => update(list, records.length > 0 ? records.map(row) : quiet("They belong to other users.")),
        (error) => update(list, h("p.problem", error.message)),
    );
    confirm({
        title: "Share the selected entries",
        about: top,
        warning: "Everybody who has access to this directory, also by a link, can then read what you select.",
        content: list,
        run: async () => {
            for (const box of list.querySelectorAll("input:checked")) await act("shares/open", { path: box.value });
        },
        onEnd,
    });
}

/** @typedef {(route: string, values: Record<string, string>) => Promise<boolean>} Change */

/** @param {string} path @param {Change} change */
function recipientForm(path, change) {
    const recipient = h("input", {
        name: "recipient",
        list: "recipients",
        required: true,
        autocomplete: "off",
        autocapitalize: "off",
    });
    const access = select("access", Object.entries(GRANTS));
    const until = select("until", [["", "never"], ...LIFETIMES]);

    /** @param {SubmitEvent} event */
    async function onsubmit(event) {
        event.preventDefault();
        const route = access.value === "write" ? "shares/add-writable" : "shares/add";
        const typed = recipient.value;
        recipient.value = "";
        if (!(await change(route, { path, recipient: typed.trim(), until: until.value }))) recipient.value ||= typed;
    }

    return h(
        "form.grant",
        { onsubmit },
        h("label", "User or team", recipient),
        h("label", "Access", access),
        h("label", "Expires", until),
        h("button.primary", "Share"),
        suggestions(),
    );
}

/** @param {string} path @param {boolean} isDirectory @param {Change} change */
function linkForm(path, isDirectory, change) {
    const purpose = select("purpose", Object.entries({ read: ACCESS.read, upload: "can only upload" }));
    const size = select("size", UPLOAD_LIMITS, "1G");
    const limit = h("label", { hidden: true }, "Up to", size);
    const lifetime = select("lifetime", LIFETIMES, "28d");
    const password = h("input", { name: "password", type: "password", minlength: 8, autocomplete: "new-password" });
    purpose.addEventListener("change", () => (limit.hidden = purpose.value !== "upload"));

    /** @param {SubmitEvent} event */
    async function onsubmit(event) {
        event.preventDefault();
        const values = { path, lifetime: lifetime.value, password: password.value };
        await change("shares/link", { ...values, size: purpose.value === "upload" ? size.value : "" });
    }

    return h(
        "form.grant.by-link",
        { onsubmit },
        h("p.quiet", "A link is for people without an account."),
        h("label", "Password (optional)", password),
        isDirectory && [h("label", "Access", purpose), limit],
        h("label", "Expires", lifetime),
        h("button", "Create a link"),
    );
}

/**
 * Returns the notes in the output of a command. The one about private entries gets a button.
 * @param {string} message
 * @param {() => void} open Lets the user open some of those entries.
 */
const notesOf = (message, open) =>
    [...inConsoleTerms(message).matchAll(/^(?:note|warning): (.*)/gm)].map(([, note]) => {
        const example = note.match(/^private entries such as (.*) stay closed;/)?.[1];
        if (!example) return h("p.caution", "Note: ", name(note));
        const text = ["Private entries such as ", name(baseName(example)), " stay closed. "];
        return h("p.caution", text, button("Choose which to share", open));
    });

/**
 * @param {Holder[]} holders
 * @param {Share[]} shares The shares of the entry itself. Only they can be removed here, and only they have a URL.
 * @param {(id: string) => void} remove
 */
function holderTable(holders, shares, remove) {
    const direct = new Map(shares.map((share) => [share.id, share]));

    /** @param {Holder} holder */
    function reasonOf({ id, path, reason = "", state }) {
        if (!id) return [`, ${REASONS[reason] ?? `by ${reason}`}`, path && [": ", name(path)]];
        return [!direct.has(id) && [", through ", name(path)], state !== "active" && ` (${state})`];
    }

    /** @param {Holder} holder */
    const describe = (holder) => [
        recipientOf(holder),
        h("small.quiet", termsOf(holder), reasonOf(holder)),
        holder.url && h("small.url", holder.url),
    ];

    /** @param {Holder} holder */
    const actions = ({ id, url }) => [url && copyButton(url), direct.has(id) && button("Remove", () => remove(id))];

    return table(
        [
            ["Who", describe, "text"],
            ["", actions, "actions"],
        ],
        holders.map((holder) => ({ ...direct.get(holder.id), ...holder })),
        "",
        Infinity,
    );
}

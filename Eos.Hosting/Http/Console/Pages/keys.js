// S3 access keys of users and teams, and the trust rules for web identities.
import { action } from "./actions.js";
import { session } from "./api.js";
import { KEY_CAPTION } from "./buckets.js";
import { badge, h, name, table } from "./dom.js";
import { pagedPanel, panel } from "./panels.js";

/** @typedef {Record<string, any>} Row */
/** @typedef {[title: string, cell: (row: Row) => unknown, kind?: string]} Column */

const PAUSE_MS = 10_000;

export const allKeys = () =>
    pagedPanel({
        title: "S3 access keys",
        route: "s3",
        search: "Key or user",
        tools: [action("Create a key", "s3/add", { keep: KEY_CAPTION }), limitedKeys({})],
        draw: keys,
        pause: PAUSE_MS,
    });

/** Lists the keys of the caller and the caller's teams. Nodes of the previous release send an administrator all. */
export const ownKeys = () =>
    panel({
        title: "S3 access keys",
        route: "s3",
        values: { user: session.caller.user },
        tools: [
            action("Key for a bucket or team", "s3/add", { given: { user: "" }, keep: KEY_CAPTION }),
            limitedKeys({ user: "" }),
        ],
        draw: (/** @type {Row[]} */ all) => keys(all.filter((key) => key.team || key.user === session.caller.user)),
        pause: PAUSE_MS,
    });

export const trustRules = () =>
    panel({
        title: "Trust rules",
        route: "s3/trust",
        tools: action("Add a trust rule", "s3/trust/add"),
        draw: rules,
        pause: PAUSE_MS,
    });

/** @param {Record<string, string>} given */
const limitedKeys = (given) => [
    action("Write-only key", "s3/add-write-only", { given, keep: KEY_CAPTION }),
    action("Key with a policy", "s3/add-with-policy", { given, keep: KEY_CAPTION }),
];

/** @param {Row} key */
function keyActions({ id, limits }) {
    const options = { about: id, given: { id } };
    return [
        action("Show", "s3/show", { ...options, keep: KEY_CAPTION }),
        Boolean(limits) && action("Policy", "s3/policy", { ...options, keep: "A request must be allowed by:" }),
        action("New secret", "s3/rotate", { ...options, keep: KEY_CAPTION }),
        action("Remove", "s3/remove", options),
    ];
}

/** @param {Row} key */
function ownerOf({ user, "seen-by-former": former }) {
    return [name(user), Boolean(former) && [" ", badge("warning", `seen by former members: ${former}`)]];
}

/** @param {Row[]} all */
function keys(all) {
    /** @type {Column[]} */
    const columns = [
        ["Key", (key) => h("code", name(key.id)), "text"],
        ["Owner", ownerOf, "text"],
        ["Limits", (key) => name(key.limits || "none"), "text"],
        ["Last use", (key) => (key.used > 0 ? new Date(key.used * 1000).toLocaleString() : "not recorded"), "minor"],
        ["", keyActions, "actions"],
    ];
    return table(columns, all, "There are no keys.");
}

/** @param {Row[]} all */
function rules(all) {
    /** @type {Column[]} */
    const columns = [
        ["Name", (rule) => name(rule.name)],
        ["Issuer", (rule) => name(rule.issuer), "text"],
        ["Audience", (rule) => name(rule.audience), "minor"],
        ["Subject", (rule) => name(rule.subject), "text"],
        ["Acts as", (rule) => name(rule.owner)],
        ["Limits", (rule) => name(rule.limits || "none"), "minor"],
        [
            "",
            (rule) => action("Remove", "s3/trust/remove", { about: rule.name, given: { name: rule.name } }),
            "actions",
        ],
    ];
    return table(columns, all, "No issuer's tokens are exchanged for temporary credentials.");
}

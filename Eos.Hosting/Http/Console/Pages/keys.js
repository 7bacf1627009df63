// S3 access keys of users and teams, and the trust rules for web identities.
import { lastUse } from "./accounts.js";
import { action } from "./actions.js";
import { session } from "./api.js";
import { ownerField } from "./buckets.js";
import { badge, h, name, table } from "./dom.js";
import { pagedPanel, panel } from "./panels.js";
import { showKey } from "./settings.js";

/** @typedef {Record<string, any>} Row */
/** @typedef {[title: string, cell: (row: Row) => unknown, kind?: string]} Column */

const PAUSE_MS = 10_000;

export const allKeys = () =>
    pagedPanel({
        title: "S3 access keys",
        route: "s3",
        search: "Key or user",
        tools: [action("Create a key", "s3/add", keyOptions({})), limitedKeys({})],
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
            action("Key for a bucket or team", "s3/add", keyOptions({ user: "" })),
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
const keyOptions = (given) => ({ given, fields: { team: ownerField() }, present: showKey });

/** @param {Record<string, string>} given */
const limitedKeys = (given) => [
    action("Write-only key", "s3/add-write-only", keyOptions(given)),
    action("Key with a policy", "s3/add-with-policy", keyOptions(given)),
];

/** @param {Row} key */
function keyActions({ id, limits }) {
    const options = { about: id, given: { id } };
    return [
        action("Show", "s3/show", { ...options, present: showKey }),
        Boolean(limits) && action("Policy", "s3/policy", { ...options, keep: "A request must be allowed by:" }),
        action("New secret", "s3/rotate", { ...options, present: showKey }),
        action("Remove", "s3/remove", options),
    ];
}

/** @param {Row} key */
function ownerOf({ user, "seen-by-former": former }) {
    return [name(user), Boolean(former) && [" ", badge("warning", `seen by former members: ${former}`)]];
}

/** @param {Row} key */
const limitsOf = (key) => key.limits || "no limits";

/** @param {Row[]} all */
function keys(all) {
    /** @type {Column[]} */
    const columns = [
        ["Key", (key) => [h("code", name(key.id)), h("small.narrow", ownerOf(key), ", ", name(limitsOf(key)))], "text"],
        ["Owner", ownerOf, "text.minor"],
        ["Limits", (key) => name(key.limits || "none"), "text.minor"],
        ["Last use", (key) => lastUse(Number(key.used), key.from), "date"],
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

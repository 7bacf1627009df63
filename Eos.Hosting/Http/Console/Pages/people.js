import { session } from "./api.js";
import { accounts } from "./accounts.js";
import { action } from "./actions.js";
import { badge, bar, bytes, h, name, number, table } from "./dom.js";
import { allKeys, trustRules } from "./keys.js";
import { limitFields, sizeField } from "./limits.js";
import { pagedPanel, panel } from "./panels.js";
import { snapshots } from "./snapshots.js";

const PAUSE_MS = 10_000;

export function people(query) {
    const quotas = pagedPanel({
        title: "Quota",
        route: "quota/charged",
        search: "User, group or path",
        tools: action("Set a quota", "quota/set", { fields: { bytes: sizeField() } }),
        draw: quota,
        pause: PAUSE_MS,
    });
    const half = { pause: PAUSE_MS, wide: false };
    return [
        accounts(query.get("user")),
        panel({ title: "Most active in the last minute", route: "busiest", draw: busiest }),
        quotas,
        snapshots(),
        panel({
            ...half,
            title: "Mappings",
            route: "mappings",
            tools: action("Add a mapping", "mappings/add"),
            draw: mappings,
        }),
        panel({ ...half, title: "Bans", route: "bans", tools: action("Ban", "bans/add"), draw: bans }),
        allKeys(),
        trustRules(),
        tokens(),
    ];
}

const busiest = (rates) =>
    table(
        [
            ["Name", (rate) => name(rate.id), "text"],
            ["Type", (rate) => (rate.type === "uid" ? "user" : "application")],
            ["Reads", (rate) => `${bytes(rate.read_rate_bps)}/s`, "number"],
            ["Writes", (rate) => `${bytes(rate.write_rate_bps)}/s`, "number"],
            ["Operations", (rate) => `${number(rate.read_iops + rate.write_iops)}/s`, "number"],
        ],
        rates.toSorted((a, b) => b.read_rate_bps + b.write_rate_bps - a.read_rate_bps - a.write_rate_bps),
        "No recent reads or writes.",
        10,
    );

/** Lists a page of quotas by usage, highest first. The "ALL" rows of earlier releases are totals. */
function quota(all) {
    const fill = (row) =>
        Math.max(row.maxbytes && row.usedbytes / row.maxbytes, row.maxfiles && row.usedfiles / row.maxfiles);
    const of = (used, max, format) => [format(used), max > 0 && h("small.quiet", `of ${format(max)}`)];
    const part = (size, place) => size > 0 && h("small.quiet", `${bytes(size)} in ${place}`);
    const volume = (row) => [
        of(row.usedbytes, row.maxbytes, bytes),
        part(row.buckets, "buckets"),
        part(row.excess, "snapshots and the bin"),
    ];
    const usage = (row) => {
        if (row.replaced) return [badge("off", "not in force"), h("small.quiet", "another limit takes its place")];
        const state = fill(row) >= 1 ? badge("fail", "full") : row.maxbytes + row.maxfiles > 0 && bar(fill(row), 1);
        return [state, row.exempt > 0 && h("small.quiet", "except for those with their own limit")];
    };
    const rowActions = (row) => {
        const given = {
            path: row.space,
            user: `${row.uid ?? ""}`,
            group: row.gid === "project" ? "99" : `${row.gid ?? ""}`,
        };
        const about = `${ownerOf(row)} in ${row.space}`;
        return [
            action("Change", "quota/set", { about, given, fields: limitFields(row) }),
            row.maxbytes + row.maxfiles > 0 && action("Remove", "quota/remove", { about, given }),
        ];
    };
    return table(
        [
            ["User or group", (row) => name(ownerOf(row))],
            ["Path", (row) => name(row.space), "text"],
            ["Usage", usage],
            ["Bytes", volume, "number"],
            ["Files", (row) => of(row.usedfiles, row.maxfiles, number), "number"],
            ["", rowActions, "actions"],
        ],
        all
            .filter((row) => (row.uid ?? row.gid) !== "ALL")
            .map((row) => ({ ...row, id: `${ownerOf(row)} ${row.space}` }))
            .sort((a, b) => fill(b) - fill(a)),
        "No quotas found.",
    );
}

function ownerOf(row) {
    if ("uid" in row) return `user ${row.uid}`.replace(/^user (.*)\(team\)$/, "keys of team $1");
    if (row.gid !== "project") return `group ${row.gid}`;
    const [, kind, owner] = row.space.match(/^\/eos\/[^/]+\/(home|teams)\/([^/]+)\/?$/) ?? [];
    return { home: `home of ${owner}`, teams: `team ${owner}` }[kind] ?? "whole directory";
}

const mappings = (rules) =>
    table(
        [
            ["Rule", (item) => name(item.rule), "text"],
            ["Value", (item) => name(item.value), "text"],
            [
                "",
                ({ rule }) =>
                    /:[ug]id$/.test(rule) && action("Remove", "mappings/remove", { about: rule, given: { key: rule } }),
                "actions",
            ],
        ],
        rules.map((item) => ({ ...item, id: item.rule })),
        "There are no rules.",
    );

/** A ban is a record with one key, such as "user.banned". */
const bans = (rules) =>
    table(
        [
            ["Type", (ban) => ban.kind],
            ["Name", (ban) => name(ban.name), "text"],
            ["", (ban) => action("Unban", "bans/remove", { about: ban.name, given: ban }), "actions"],
        ],
        rules
            .flatMap(Object.entries)
            .filter(([key]) => key.endsWith(".banned"))
            .map(([key, value]) => ({ kind: key.split(".")[0], name: `${value}` })),
        "There are no bans.",
    );

export function tokens() {
    const now = () => Math.floor(Date.now() / 1000);
    const isRoot = session.caller.uid === 0;
    const issue = action("Issue a token", "tokens/issue", {
        given: isRoot ? {} : { user: "" },
        keep: "Anyone with this token has its permissions until it expires:",
        fields: {
            path: { title: "Directory", send: (typed) => typed.replace(/\/?$/, "/") },
            flags: { value: "rx" },
            user: { title: "Owner", description: "The user who owns what the bearer writes." },
            expires: {
                title: "Days",
                description: "How long the token is valid.",
                value: "7",
                send: (days) => `${now() + Math.round(days * 86400)}`,
            },
        },
    });
    // Each revocation needs a new generation, so the time is read when the request is sent.
    const generation = {
        get value() {
            return `${now()}`;
        },
    };
    const revoke = action("Revoke all", "tokens/revoke", { given: generation });
    return h(
        "section",
        h("div.head", h("h2", "Tokens"), h("div.tools", [issue, revoke])),
        h("p.quiet", "A token grants temporary access to a directory. Yours are listed with your credentials."),
    );
}

import { action } from "./actions.js";
import { badge, duration, properties, h, link, name, number, table, time } from "./dom.js";
import { panel } from "./panels.js";

/** `key` or `spaceKey` is the service or space setting that enables a service. `hasRate` means it has a rate limit. */
const KNOWN = {
    repair: { purpose: "rebuilds lost and corrupt replicas", key: "status", hasRate: true },
    health: { purpose: "counts files with missing replicas" },
    drain: { purpose: "empties disks", hasRate: true },
    groupdrain: { purpose: "empties groups", spaceKey: "groupdrainer", hasRate: true },
    balancer: { purpose: "balances the disks of a group", spaceKey: "balancer", hasRate: true },
    groupbalancer: { purpose: "balances the groups of a space", spaceKey: "groupbalancer", hasRate: true },
    geobalancer: { purpose: "balances the geotags of a space", spaceKey: "geobalancer", hasRate: true },
    converter: { purpose: "changes layouts and spaces", key: "status", hasRate: true },
    fsck: { purpose: "checks disks against the namespace", key: "collect" },
    lru: { purpose: "removes and converts files by age", spaceKey: "lru", hasRate: true },
    inspector: { purpose: "collects file statistics", spaceKey: "inspector" },
    tracker: { purpose: "cleans up abandoned uploads", key: "status" },
    workflow: { purpose: "runs actions on file events", spaceKey: "wfe" },
    clone: { purpose: "copies data for fs clone and file move", hasRate: true },
    recycle: { purpose: "empties the recycle bin" },
};

const ORDER = Object.keys(KNOWN);
const rankOf = ({ service }) => (service in KNOWN ? ORDER.indexOf(service) : ORDER.length);
const LEVELS = { running: "busy", idle: "ok", off: "off" };

export function services(query) {
    const service = query.get("service");
    return [
        service && panel({ title: name(service), route: "services/status", values: { service }, draw: details }),
        panel({ title: "Services", route: "services", draw: list }),
        panel({ title: "Mirrors", route: "mirrors", draw: mirrors }),
    ];
}

const MIRROR_LEVELS = { "in-sync": "ok", source: "ok", copying: "busy", verifying: "busy", behind: "busy" };

const mirrors = (all) =>
    table(
        [
            ["Tree", (row) => [name(row.path), h("small.quiet", name(row.peer))]],
            ["State", (row) => badge(MIRROR_LEVELS[row.state] ?? "warning", row.state)],
            ["Lag", (row) => row.lag > 0 && duration(row.lag), "number"],
            ["Files", (row) => number(row.files), "number"],
            ["Failed", (row) => number(row.failed), "number"],
            ["Error", (row) => h("small", name(row.error)), "text"],
        ],
        all,
        "No tree is mirrored.",
    );

/** The order does not depend on the state, so that a row stays in place when its service is switched. */
const list = (all) =>
    table(
        [
            [
                "Service",
                ({ service }) => [link(service, "services", { service }), h("small.quiet", KNOWN[service]?.purpose)],
            ],
            ["State", (row) => badge(LEVELS[row.state] ?? "warning", row.state)],
            ["Queue", (row) => number(row.queued), "number"],
            ["Running", (row) => number(row.running), "number"],
            [
                "Rate",
                (row) => row["files/s"] > 0 && [`${row["files/s"]} files/s`, h("small.quiet", `${row["MB/s"]} MB/s`)],
                "number",
            ],
            ["Time left", (row) => row.timeleft > 0 && duration(row.timeleft), "number"],
            ["Done", (row) => number(row.done), "number"],
            ["Failed", (row) => number(row.failed), "number"],
            ["Last failure", (row) => row.lastfailure && h("small", name(row.lastfailure)), "text"],
            ["", (row) => [switchOf(row), KNOWN[row.service]?.hasRate && rateLimitOf(row.service)], "actions"],
        ],
        all.map((row) => ({ ...row, id: row.service })).sort((a, b) => rankOf(a) - rankOf(b)),
        "The master has not reported yet.",
    );

function switchOf({ service, state }) {
    const { key, spaceKey, purpose } = KNOWN[service] ?? {};
    const wanted = state === "off" ? "on" : "off";
    const options = {
        title: wanted === "on" ? "Enable" : "Disable",
        about: `${service}: ${purpose}`,
        warning:
            wanted === "off" ? "Running jobs are canceled, and none start until the service is enabled." : undefined,
    };
    if (key) return action(options.title, "services/configure", { ...options, given: { service, key, value: wanted } });
    const given = { switch: spaceKey, state: wanted };
    return (
        spaceKey &&
        action(options.title, "services/switch", { ...options, given, fields: { space: { value: "default" } } })
    );
}

const rateLimitOf = (service) =>
    action("Rate limit", "services/configure", {
        title: "Set the rate limit",
        about: service,
        given: { service, key: "rate" },
        fields: { value: { title: "MB/s per transfer", description: "0 means as fast as user traffic allows." } },
    });

function details([status, ...notes]) {
    const keys = Object.keys(status)
        .filter((key) => key.startsWith("cfg."))
        .map((key) => key.slice(4));
    const setting = (key) => [
        status[`cfg.${key}`] || "from the node's configuration",
        " ",
        action("Change", "services/configure", {
            title: `Change ${key}`,
            given: { service: status.service, key },
            fields: { value: { value: status[`cfg.${key}`] } },
        }),
    ];
    return [
        properties(keys.map((key) => [key, setting(key)])),
        table(
            [
                ["Job", (note) => (note.type === "job" ? badge("busy", "running") : badge("fail", "failed"))],
                ["Time", (note) => time(note.time)],
                ["File", (note) => `fxid:${note.fxid}`],
                ["Message", (note) => name(note.text), "text"],
            ],
            notes,
            "No running or failed jobs.",
        ),
    ];
}

import { action } from "./actions.js";
import { badge, duration, facts, h, link, name, number, table, time } from "./dom.js";
import { panel } from "./panels.js";

/** key: its own key that switches it.  ofSpace: the key of a space that does.  paced: it has the key "rate". */
const KNOWN = {
    repair: { does: "makes lost and bad copies again", key: "status", paced: true },
    health: { does: "counts the files that lack copies" },
    drain: { does: "empties disks", paced: true },
    groupdrain: { does: "empties groups", ofSpace: "groupdrainer", paced: true },
    balancer: { does: "evens out the disks of a group", ofSpace: "balancer", paced: true },
    groupbalancer: { does: "evens out the groups of a space", ofSpace: "groupbalancer", paced: true },
    geobalancer: { does: "evens out the geotags of a space", ofSpace: "geobalancer", paced: true },
    converter: { does: "changes layouts and spaces", key: "status", paced: true },
    fsck: { does: "compares disks and namespace", key: "collect" },
    lru: { does: "removes and converts files by age", ofSpace: "lru", paced: true },
    inspector: { does: "counts all files", ofSpace: "inspector" },
    tracker: { does: "removes what uploads leave", key: "status" },
    workflow: { does: "runs the actions of events", ofSpace: "wfe" },
    clone: { does: "copies for fs clone and file move", paced: true },
    recycle: { does: "empties the recycle bin" },
};

const STATES = ["running", "paused", "idle", "off"];
const LEVELS = { running: "busy", idle: "ok", off: "off" };

export function services(query) {
    const service = query.get("service");
    return [
        service && panel({ title: name(service), route: "services/status", values: { service }, draw: details }),
        panel({ title: "Services", route: "services", draw: list }),
    ];
}

const list = (all) =>
    table(
        [
            [
                "Service",
                ({ service }) => [link(service, "services", { service }), h("small.quiet", KNOWN[service]?.does)],
            ],
            ["State", (one) => badge(LEVELS[one.state] ?? "warning", one.state)],
            ["Queue", (one) => number(one.queued), "number"],
            ["Running", (one) => number(one.running), "number"],
            [
                "Rate",
                (one) => one["files/s"] > 0 && [`${one["files/s"]} files/s`, h("small.quiet", `${one["MB/s"]} MB/s`)],
                "number",
            ],
            ["Time left", (one) => one.timeleft > 0 && duration(one.timeleft), "number"],
            ["Done", (one) => number(one.done), "number"],
            ["Failed", (one) => number(one.failed), "number"],
            ["Last failure", (one) => h("small", name(one.lastfailure)), "text"],
            ["", (one) => [switchOf(one), KNOWN[one.service]?.paced && paceOf(one.service)], "actions"],
        ],
        all.toSorted((a, b) => STATES.indexOf(a.state) - STATES.indexOf(b.state)),
        "The master has not reported yet.",
    );

function switchOf({ service, state }) {
    const { key, ofSpace, does } = KNOWN[service] ?? {};
    const wanted = state === "off" ? "on" : "off";
    const options = {
        title: `Switch ${wanted}`,
        about: `${service}: ${does}`,
        warning:
            wanted === "off" ? "It gives up its running jobs, and begins none until it is switched on." : undefined,
    };
    if (key) return action(options.title, "services/configure", { ...options, given: { service, key, value: wanted } });
    const given = { switch: ofSpace, state: wanted };
    return (
        ofSpace &&
        action(options.title, "services/switch", { ...options, given, fields: { space: { value: "default" } } })
    );
}

const paceOf = (service) =>
    action("Pace", "services/configure", {
        title: "Set the pace",
        about: service,
        given: { service, key: "rate" },
        fields: { value: { title: "MB/s for each copy", description: "0: as fast as users leave room for." } },
    });

function details([status, ...notes]) {
    const keys = Object.keys(status)
        .filter((key) => key.startsWith("cfg."))
        .map((key) => key.slice(4));
    const setting = (key) => [
        status[`cfg.${key}`] || "as the node's settings say",
        " ",
        action("Change", "services/configure", {
            title: `Change ${key}`,
            given: { service: status.service, key },
            fields: { value: { value: status[`cfg.${key}`] } },
        }),
    ];
    return [
        facts(keys.map((key) => [key, setting(key)])),
        table(
            [
                ["Job", (note) => (note.type === "job" ? badge("busy", "running") : badge("fail", "failed"))],
                ["Time", (note) => time(note.time)],
                ["File", (note) => `fxid:${note.fxid}`],
                ["Text", (note) => name(note.text), "text"],
            ],
            notes,
            "No job runs, and none has failed.",
        ),
    ];
}

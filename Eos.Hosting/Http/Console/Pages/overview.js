import { may, session } from "./api.js";
import { badge, bar, bytes, count, duration, figure, h, hashOf, link, name, number, table, time } from "./dom.js";
import { graphs } from "./graphs.js";
import { pagedPanel, panel, watch } from "./panels.js";

const PAGE_OF_PROBLEM = {
    files: "services",
    deletion: "services",
    backup: "metadata",
    "content-backup": "metadata",
    quota: "people",
};

/** The findings that are listed although nothing is wrong. */
const NOTED = ["quota", "placement", "content-backup"];
const FILES_PER_PAGE = 10;
const MAX_WARNINGS = 10;

export function overview(query) {
    const span = query.get("span") === "day" ? "day" : "hour";
    const atRisk = h("div.contents");
    return [
        panel({ route: "health", draw: (records) => health(records, atRisk) }),
        capacityPanel(),
        load(span),
        atRisk,
        panel({ title: "Warnings in the last hour", route: "health/log", draw: log, pause: 15_000 }),
    ];
}

function health([summary, ...findings], atRisk) {
    const offline = session.nodes.filter((node) => node.state === "away");
    const problems = findings.filter((finding) => finding.status !== "OK");
    const listed = findings.filter((finding) => finding.status !== "OK" || NOTED.includes(finding.type));
    const endangered = ["lost", "offline", "degraded", "crowded"].some((state) => summary[`files.${state}`] > 0);
    const level = summary.status.toLowerCase();

    const fileCount = (title, state, alarm) =>
        figure(title, number(summary[`files.${state}`]), summary[`files.${state}`] > 0 && alarm);

    const progress = (title, work) =>
        summary[`${work}.timeleft`] > 0 && [
            figure(`${title} rate`, `${bytes(summary[`${work}.rate`])}/s`),
            figure(`${title} time left`, duration(summary[`${work}.timeleft`])),
        ];

    // Listing these files scans an index, so request the list only when files are at risk.
    if (endangered && !atRisk.firstChild)
        atRisk.append(
            pagedPanel({
                title: "Files at risk",
                route: "health/files",
                limit: FILES_PER_PAGE,
                draw: filesAtRisk,
                pause: 10_000,
            }),
        );
    atRisk.hidden = !endangered;

    return [
        h(`p.verdict.${level}`, sentenceOf(summary, problems)),
        listed.length > 0 && h("ul.problems", listed.map(lineOf)),
        h(
            "div.figures",
            figure(
                "Nodes up",
                `${session.nodes.length - offline.length} of ${session.nodes.length}`,
                offline.length > 0 && "warning",
            ),
            figure("Node failures tolerated", [
                number(summary["tolerance.nodes"]),
                summary["uploads.atrisk"] > 0 && h("small", "for reading only"),
            ]),
            figure("Disk failures tolerated", number(summary["tolerance.disks"])),
            fileCount("Files lost", "lost", "fail"),
            fileCount("Files offline", "offline", "fail"),
            fileCount("Files degraded", "degraded", "warning"),
            progress("Repair", "repair"),
            progress("Drain", "drain"),
        ),
    ];
}

function sentenceOf(summary, problems) {
    const are = (files) => `${count(files, "file")} ${files === 1 ? "is" : "are"}`;
    if (summary["files.lost"] > 0) return `${are(summary["files.lost"])} lost.`;
    if (summary["files.offline"] > 0) return `${are(summary["files.offline"])} unreadable while disks are offline.`;
    if (summary.status === "FAIL") return sentence(problems.find((problem) => problem.status === "FAIL").text);
    if (summary["files.degraded"] > 0)
        return `All files are readable, but ${are(summary["files.degraded"])} degraded.`;
    if (problems.length > 0) return `No files are known to be degraded, but ${problems[0].text}.`;
    return "All files are healthy. No action is needed.";
}

const sentence = (text) => `${text[0].toUpperCase()}${text.slice(1)}.`;

const levelOf = (problem) => problem.status.toLowerCase();

/** Commands in the advice are enclosed in single quotes, and are rendered as code. */
const lineOf = (problem) =>
    h(
        "li",
        problem.status === "OK" ? badge("busy", "note") : badge(levelOf(problem), levelOf(problem)),
        h(
            "div",
            link(sentence(problem.text), PAGE_OF_PROBLEM[problem.type] ?? "disks"),
            " ",
            problem.advice.split(/'(eos [^']*)'/).map((part, index) => (index % 2 ? h("code", part) : part)),
        ),
    );

const filesAtRisk = (files) =>
    table(
        [
            ["File", (file) => link(name(file.path), "entry", { path: file.path }), "text"],
            [
                "State",
                (file) => badge(file.state === "lost" || file.state === "offline" ? "fail" : "warning", file.state),
            ],
            ["Healthy replicas", (file) => `${file.good} of ${file.nstripes}`, "number"],
            ["Errors by disk", (file) => file.faults, "minor"],
            ["Last failed repair", (file) => file.failure ?? "", "minor"],
        ],
        files,
        "No further files are at risk.",
    );

function capacityPanel() {
    const pause = 5000;
    let usage = [];
    const section = panel({ title: "Capacity", route: "spaces", draw: (spaces) => capacity(spaces, usage), pause });
    if (may("usage"))
        watch({ route: "usage", pause }, (outcome) => {
            usage = outcome.records ?? [];
            section.redraw();
        });
    return section;
}

/** `usage` has a record for each space that can store no file, and one for what holds the space. */
function capacity(spaces, usage) {
    const held = usage.find((record) => "bins" in record);
    const writable = (space) =>
        usage.some((record) => record.space === space.name)
            ? badge("fail", "nothing")
            : bytes(space["sum.stat.statfs.freebytes?configstatus@rw"]);
    const used = (space) => space["sum.stat.statfs.usedbytes"];
    const size = (space) => space["sum.stat.statfs.capacity"];
    const list = table(
        [
            ["Space", (space) => space.name],
            ["Usage", (space) => bar(used(space), size(space)), "fill.minor"],
            ["Used", (space) => bytes(used(space)), "number"],
            ["Capacity", (space) => bytes(size(space)), "number"],
            ["Writable", writable, "number"],
            ["Disks", (space) => number(space.nofs), "number.minor"],
            ["Replicas", (space) => number(space["sum.stat.usedfiles"]), "number.minor"],
        ],
        spaces,
        "No spaces are defined.",
    );
    return [
        list,
        held &&
            h(
                "p.quiet",
                `Files hold ${bytes(held.files)}, recycle bins ${bytes(held.bins)} and snapshots `,
                `${bytes(held.snapshots)}, counting one copy of each file.`,
            ),
    ];
}

function load(span) {
    const charts = graphs();
    const choice = (other) =>
        h(
            "a.choice",
            { href: hashOf("overview", { span: other }), "aria-current": other === span && "true" },
            `Last ${other}`,
        );
    return panel({
        title: "Load",
        route: `load/${span}`,
        tools: [choice("hour"), choice("day")],
        fixed: charts,
        draw: (records) => charts.show(records),
        pause: 5000,
    });
}

const nodeName = (address) => session.nodes.find((node) => node.node === address)?.name ?? address;

/** Akka reports a lost connection with several lines about its own actors, which also name the node that logs. */
function plain({ text, node }) {
    const addresses = text.matchAll(/akka(?:\.ssl)?\.tcp:\/\/[^@\s]+@((?:\[[^\]]+\]|[^\s:/]+):\d+)/g);
    const peers = [...new Set([...addresses].map(([, address]) => address))].filter((address) => address !== node);
    const isAboutLink = /associat|unreachable|quarantin|gated|heartbeat|dead letter/i.test(text);
    return peers.length > 0 && isAboutLink
        ? `The connection to ${peers.map(nodeName).join(" and ")} was interrupted.`
        : text.split("\n")[0].slice(0, 300);
}

/** Only equal lines of the same node are shown once, because a digit can name another disk or node. */
function log(lines) {
    const newest = lines.map((line) => ({ ...line, text: plain(line) })).sort((a, b) => b.time - a.time);
    const kinds = [...Map.groupBy(newest, (line) => `${line.node} ${line.text}`).values()];
    return table(
        [
            ["Last seen", ([line]) => time(line.time), "date"],
            ["Node", ([line]) => nodeName(line.node)],
            ["Count", (alike) => number(alike.length), "number.minor"],
            ["Message", ([line]) => h("small", name(line.text)), "text"],
        ],
        kinds,
        "None.",
        MAX_WARNINGS,
    );
}

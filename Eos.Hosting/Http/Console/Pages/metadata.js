import { action } from "./actions.js";
import { badge, duration, h, name, number, table } from "./dom.js";
import { panel } from "./panels.js";

const UPGRADE = {
    finished: "All nodes run the same version. To upgrade a node, drain it, install, restart, then resume it.",
    mixed: "The nodes run different versions. You can still roll back any node.",
    ready: "All nodes run the new version. You can roll back until you finish the upgrade.",
};

export function metadata() {
    const invite = action("Add a node", "members/invite", {
        keep: "This token lets one node join. On that node, run: eos server --data DIR --join TOKEN",
    });
    const backUp = action("Back up now", "backups/make", { given: { node: "" } });
    return [
        panel({ title: "Members", route: "members", tools: invite, draw: members }),
        panel({ title: "Backup of the contents", route: "backups/contents", draw: contentBackup }),
        panel({ title: "Metadata backups", route: "backups", tools: backUp, draw: backups }),
        panel({ title: "Versions", route: "upgrade", draw: versions }),
    ];
}

function members(all) {
    const voters = all.filter((member) => member.role === "leader" || member.role === "voter");
    const present = voters.filter((member) => member.state !== "offline").length;
    const spare = present - Math.floor(voters.length / 2) - 1;
    const lead = (member) =>
        member.role === "voter" &&
        member.state === "up-to-date" &&
        action("Make leader", "members/lead", { about: member.name, given: { member: member.member } });
    const levels = { "up-to-date": "ok", offline: "fail" };
    return [
        h("p", `${present} of ${voters.length} voters are online. Failures tolerated: ${Math.max(spare, 0)}.`),
        table(
            [
                ["Node", (member) => [member.name, h("small.quiet", member.member)]],
                ["Role", (member) => (member.role === "leader" ? h("strong", "leader") : member.role)],
                ["State", (member) => badge(levels[member.state] ?? "warning", member.state)],
                ["Entries behind", (member) => number(member.behind), "number"],
                ["", lead, "actions"],
            ],
            all.toSorted((a, b) => a.name.localeCompare(b.name, "en", { numeric: true })),
            "There are no members.",
        ),
    ];
}

const retry = ({ node, failure }) => failure && action("Try again", "backups/make", { about: node, given: { node } });

const contentBackup = (all) =>
    table(
        [
            ["Last successful backup", (backup) => (backup.time ? `${duration(backup.age)} ago` : "never")],
            ["Due every", (backup) => [duration(backup.interval), " ", backup.overdue > 0 && badge("warning", "overdue")]],
            ["Entries left out", (backup) => number(backup.lacking), "number"],
            ["Last attempt", lastAttempt, "text"],
        ],
        all,
        "No backup of the files outside Eos has been reported. The metadata backups below have no file contents.",
    );

const lastAttempt = ({ failure }) => (failure ? [badge("fail", "failed"), name(failure)] : badge("ok", "ok"));

const backups = (all) =>
    table(
        [
            ["Node", (backup) => backup.node],
            ["Last successful backup", (backup) => (backup.folder ? `${duration(backup.age)} ago` : "never")],
            ["Directory", (backup) => name(backup.folder), "text"],
            ["Last attempt", lastAttempt, "text"],
            ["", retry, "actions"],
        ],
        all,
        "The metadata has never been backed up.",
    );

function versions([summary, ...nodes]) {
    const levels = { up: "ok", drained: "warning", away: "fail" };
    const step = (node) => {
        const options = { about: node.name, given: { node: node.name } };
        return node.state === "up"
            ? action("Drain for a restart", "upgrade/drain", options)
            : action("Resume", "upgrade/resume", options);
    };
    return [
        h(
            "p",
            UPGRADE[summary.state],
            " ",
            summary.state === "ready" && action("Finish the upgrade", "upgrade/finish"),
        ),
        table(
            [
                ["Node", (node) => [node.name, h("small.quiet", node.node)]],
                ["State", (node) => badge(levels[node.state], node.state)],
                ["Version", (node) => node.version],
                ["Formats", (node) => node.formats],
                ["", step, "actions"],
            ],
            nodes,
            "There are no nodes.",
        ),
    ];
}

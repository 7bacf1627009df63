import { session } from "./api.js";
import { action } from "./actions.js";
import { badge, bar, bytes, count, h, name, number, searchField, sum, table } from "./dom.js";
import { panel } from "./panels.js";

/** With more disks than this, the tiles are too small to show their ids. */
const MAX_LARGE_TILES = 96;
const MAX_MEDIUM_TILES = 1200;
const MAX_ROWS = 50;

/** Levels are ordered from most to least severe. */
const LEVELS = { fail: "offline or failed", warning: "to check", busy: "draining", ok: "in use", off: "not in use" };
const rankOf = (disk) => Object.keys(LEVELS).indexOf(disk.level);

export function disks(query) {
    const choices = ["group", "node", "geotag"].map((key) => h("option", { value: key }, `By ${key}`));
    const order = h("select", { "aria-label": "Group by", onchange: () => section.redraw() }, choices);
    const search = searchField("Disk, node, group or state", () => section.redraw());
    const nodes = session.nodes.filter((node) => node.data).map((node) => node.name);
    const add = action("Add a disk", "disks/add", { fields: { node: { enum: nodes } } });
    const section = panel({ title: "Disks", route: "disks", tools: [search, order, add], draw });
    search.value = query.get("find") ?? "";
    return section;

    function draw(records) {
        const nodesByAddress = new Map(session.nodes.map((node) => [node.data, node]));
        const all = records.map((disk) => {
            const node = nodesByAddress.get(disk.node);
            const status = statusOf(disk, node?.state === "away");
            return { ...disk, ...status, id: disk.fsid, node: node?.name ?? disk.node };
        });
        const wanted = search.value.match(/^#(\d+)$/)?.[1];
        const found = all.filter((disk) =>
            wanted
                ? disk.fsid === Number(wanted)
                : search.finds(`#${disk.fsid}`, disk.node, disk.group, disk.geotag, disk.state),
        );
        return [legend(all), picture(all, new Set(found), order.value, choose), list(found)];
    }

    function choose(fsid) {
        search.value = search.value === `#${fsid}` ? "" : `#${fsid}`;
        section.redraw();
        section.querySelector("table").scrollIntoView({ block: "nearest" });
    }
}

/** The cluster detects an unreachable node long before its disks are marked offline. */
function statusOf(disk, isNodeOffline) {
    const used = disk.capacity - disk.free;
    const fill = disk.capacity ? used / disk.capacity : 0;
    const as = (level, state) => ({ level, state, used, fill });
    if (["stalling", "failed", "expired"].includes(disk.drain)) return as("warning", `drain ${disk.drain}`);
    if (disk.status === "empty") return as("off", disk.drain === "drained" ? "drained" : "empty");
    if (disk.error) return as("fail", "failed");
    if (disk.active === "offline" || isNodeOffline) return as("fail", "offline");
    if (disk.status.includes("drain")) return as("busy", `draining, ${disk.drained} %`);
    if (disk.active !== "online") return as("warning", disk.active);
    if (disk.suspect) return as("warning", "suspect");
    if (disk.bad > 0) return as("warning", `${disk.bad} bad`);
    if (disk.status === "off") return as("off", "off");
    if (fill >= 0.95) return as("warning", "nearly full");
    return as("ok", disk.status === "rw" ? "online" : `online, ${disk.status}`);
}

function legend(all) {
    const entry = ([level, meaning]) =>
        h("span", h(`i.tile.${level}.f5`), `${number(sum(all, (disk) => disk.level === level))} ${meaning}`);
    return h("p.legend", Object.entries(LEVELS).map(entry), h("span.quiet", "Each tile shows how full its disk is."));
}

/** Draws a box per group, node or geotag, problems first. The table below is the keyboard-accessible equivalent. */
function picture(all, found, key, choose) {
    const isLarge = all.length <= MAX_LARGE_TILES;
    const size = isLarge ? "large" : all.length <= MAX_MEDIUM_TILES ? "medium" : "small";
    const worst = (some) => some.reduce((rank, disk) => Math.min(rank, rankOf(disk)), 3);
    const boxes = [...Map.groupBy(all, (disk) => disk[key] || `no ${key}`)].sort(
        ([a, ofA], [b, ofB]) => worst(ofA) - worst(ofB) || a.localeCompare(b, "en", { numeric: true }),
    );
    const tileOf = (disk) =>
        h(
            `i.tile.${disk.level}.f${Math.round(disk.fill * 10)}.${found.has(disk) ? "" : "dim"}`,
            {
                title: `#${disk.fsid} on ${disk.node}: ${disk.state}, ${Math.round(disk.fill * 100)} % full`,
                onclick: () => choose(disk.fsid),
            },
            isLarge && `${disk.fsid}`,
        );
    const boxOf = ([title, some]) =>
        h(
            "div.box",
            h("strong", name(title)),
            h("small.quiet", `${count(some.length, "disk")}, ${bytes(sum(some, (disk) => disk.free))} free`),
            h("div.tiles", { "aria-hidden": "true" }, some.map(tileOf)),
        );
    return h(`div.picture.${size}`, boxes.map(boxOf));
}

const list = (found) =>
    table(
        [
            ["Disk", (disk) => `#${disk.fsid}`],
            ["State", stateOf],
            ["Node and path", (disk) => [disk.node, h("small.quiet", name(disk.path))], "text"],
            ["Group", (disk) => [disk.group, h("small.quiet", name(disk.geotag))]],
            [
                "Usage",
                (disk) => [
                    bar(disk.used, disk.capacity),
                    h("small.quiet", `${bytes(disk.used)} of ${bytes(disk.capacity)}`),
                ],
            ],
            ["Latency", callsOf, "number"],
            ["Replicas", (disk) => number(disk.files), "number"],
            ["", actionsOf, "actions"],
        ],
        found.toSorted((a, b) => rankOf(a) - rankOf(b) || a.fsid - b.fsid),
        "No matching disks.",
        MAX_ROWS,
    );

function stateOf(disk) {
    const reason = disk.error || disk.suspect;
    return [badge(disk.level, disk.state), reason && h("small", name(reason))];
}

function callsOf(disk) {
    const notes = [
        disk.errors > 0 && count(disk.errors, "error"),
        disk.queued > 0 && `${number(disk.queued)} queued`,
        disk.oldest >= 1 && `oldest call ${Math.round(disk.oldest)} s`,
    ];
    const latency = disk.latency > 0 ? `${(disk.latency * 1000).toFixed(1)} ms` : "–";
    return [latency, ...notes.filter(Boolean).map((note) => h("small.quiet", note))];
}

function actionsOf(disk) {
    const options = { about: `#${disk.fsid} on ${disk.node}: ${disk.path}`, given: { fsid: `${disk.fsid}` } };
    const isEmpty = disk.status === "empty";
    return [
        !isEmpty && disk.level !== "busy" && action("Drain", "disks/drain", options),
        disk.status !== "rw" && action("Enable", "disks/use", options),
        action("Replace", "disks/replace", options),
        isEmpty && action("Remove", "disks/remove", options),
    ];
}

import { badge, bytes, name, number, table, time } from "./dom.js";
import { panel } from "./panels.js";

/** @typedef {Record<string, any>} Row */

const PAUSE_MS = 10_000;
const MAX_SNAPSHOTS = 256;

/** Shows who holds the space of snapshots, and what removing each snapshot would free. */
export const snapshots = () => panel({ title: "Space in snapshots", route: "snapshots", draw, pause: PAUSE_MS });

/** @param {string} text A time in ISO 8601, or empty. */
const localTime = (text) => text && time(Date.parse(text) / 1000);

/** @type {Record<string, [string, (row: Row) => unknown, string?][]>} */
const COLUMNS = {
    trees: [
        ["Tree", (tree) => name(tree.path), "text"],
        ["Schedule", (tree) => (tree.paused ? badge("warning", "paused") : tree.schedule)],
        ["Allowance", (tree) => (/^\d+$/.test(tree.allowance) ? bytes(Number(tree.allowance)) : tree.allowance)],
        ["Measured", (tree) => localTime(tree.measured), "minor"],
        ["Size", (tree) => bytes(tree["held.bytes"]), "number"],
    ],
    holders: [
        ["Held by", (held) => name(`${held.type} ${held.holder}`), "text"],
        ["Tree", (held) => name(held.tree), "minor"],
        ["Files", (held) => number(held.files), "number"],
        ["Size", (held) => bytes(held.bytes), "number"],
        ["On disks", (held) => bytes(held["physical.bytes"]), "number"],
        ["Over the allowance", (held) => held["excess.bytes"] > 0 && badge("warning", bytes(held["excess.bytes"]))],
    ],
    snapshots: [
        ["Snapshot", (snapshot) => name(snapshot.name), "text"],
        ["Tree", (snapshot) => name(snapshot.tree), "minor"],
        ["Locked until", (snapshot) => localTime(snapshot.locked), "minor"],
        ["Removing it frees", (snapshot) => bytes(snapshot["frees.bytes"]), "number"],
    ],
    excluded: [["Excluded directory", (row) => name(row.excluded), "text"]],
};

/** @param {Row[]} records The rows of all four tables, which differ in their keys. */
function draw(records) {
    /** @param {string} key */
    const having = (key) => records.filter((record) => key in record);
    const trees = table(COLUMNS.trees, having("schedule"), "No tree has snapshots.");
    if (records.length === 0) return trees;

    const freeing = having("frees.bytes")
        .filter((snapshot) => snapshot["frees.bytes"] > 0)
        .sort((a, b) => b["frees.bytes"] - a["frees.bytes"]);
    return [
        trees,
        table(COLUMNS.holders, having("holder"), "Snapshots hold no changed or deleted files.", 50),
        table(COLUMNS.snapshots, freeing, "Removing a single snapshot would free nothing.", MAX_SNAPSHOTS),
        table(COLUMNS.excluded, having("excluded"), "No directory is excluded.", 50),
    ];
}

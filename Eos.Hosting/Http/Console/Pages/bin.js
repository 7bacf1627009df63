// The recycle bins of the user and of the user's teams. Root sees those of everybody.
import { action } from "./actions.js";
import { may } from "./api.js";
import { bytes, go, h, name, table, time } from "./dom.js";
import { panel } from "./panels.js";
import { baseName, parentOf } from "./paths.js";
import { placeOf, stepsTo, withSidebar } from "./places.js";

/** @typedef {Record<string, any>} Deleted A record of `eos recycle ls`. */

/** @param {URLSearchParams} query */
export function bin(query) {
    const date = query.get("date") ?? "";
    const route = may("bins") ? "bins" : "bin";
    const input = h("input", {
        type: "search",
        value: date,
        placeholder: "Year/month/day",
        "aria-label": "Deletion date",
    });

    /** @param {SubmitEvent} event */
    function onsubmit(event) {
        event.preventDefault();
        go("bin", { date: input.value });
    }

    /** @param {Deleted} item */
    function rowActions(item) {
        const options = { about: item["restore-path"], given: { key: item["restore-key"] } };
        // Nodes of the previous release do not report the right to purge.
        const mayPurge = Number(item["may-purge"] ?? 1) === 1;
        return [
            action("Restore", "bin/restore", options),
            mayPurge && action("Delete permanently", `${route}/purge`, options),
        ];
    }

    /** @type {[string, (item: Deleted) => unknown, string][]} */
    const columns = [
        ["Name", title, "text"],
        ["Size", (item) => bytes(item.size), "number.minor"],
        ["Owner", (item) => name(item.user), "minor"],
        ["Deleted", (item) => time(item["deletion-time"]), "minor"],
        ["", rowActions, "actions"],
    ];
    /** @param {Deleted[]} all */
    const draw = (all) =>
        table(
            columns,
            all.slice().sort((a, b) => b["deletion-time"] - a["deletion-time"]),
            "The recycle bin is empty.",
        );
    const tools = h("form", { onsubmit }, input);
    return withSidebar(
        { page: "bin" },
        panel({ title: "Recycle bin", route, values: { date }, tools, draw, pause: 15_000 }),
    );
}

/** @param {Deleted} item */
function title(item) {
    const path = item["restore-path"];
    if (!placeOf(parentOf(path))) return [name(path), item.type !== "file" && "/"];
    const origin = stepsTo(parentOf(path)).map((step) => step.title);
    return [name(baseName(path)), item.type !== "file" && "/", h("small.quiet", "from ", name(origin.join("/")))];
}

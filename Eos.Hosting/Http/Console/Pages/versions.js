// The earlier states of an entry: the versions of a file, its S3 versions, and its states in snapshots.
import { action } from "./actions.js";
import { urlOf } from "./api.js";
import { button, bytes, h, link, name, quiet, table, time, update } from "./dom.js";
import { contentsUrl, fileLink } from "./open.js";
import { watch } from "./panels.js";
import { baseName, join, parentOf } from "./paths.js";
import { revertButton } from "./restore.js";

/** @typedef {Record<string, any>} Row A version, an S3 version, or a state in a snapshot. */

const VERSIONS_PAUSE_MS = 10_000;

/** The node looks at every snapshot to find an entry's states. */
const HISTORY_PAUSE_MS = 60_000;

/** @param {string} text */
const seconds = (text) => Date.parse(text) / 1000;

/** @param {string} path @param {boolean} isFile @param {{ writable?: boolean }} rights */
export function versionsPanel(path, isFile, rights) {
    const body = h("div", quiet("Loading…"));
    const section = h("section.wide", { "data-route": "files/history" }, h("div.head", h("h2", "Versions")), body);

    /** @type {{ records?: Row[], next?: string, status?: number, message?: string }[]} The responses or errors. */
    const outcomes = [{ records: isFile ? undefined : [] }, {}, { records: isFile ? undefined : [] }];
    const objectPage = { path, after: "" };

    /** @param {string} route @param {Record<string, string>} values */
    const restore = (route, values) =>
        rights.writable && action("Restore", route, { about: path, given: { path, ...values } });

    /** @param {Row} version */
    const itemOf = (version) => ({
        path: join(parentOf(path), `.sys.v#.${baseName(path)}/${version.name}`),
        size: Number(version.size),
        name: baseName(path),
    });

    /** @param {Row} version */
    const ofVersion = (version) => ({
        id: version.name,
        modified: Number(version.mtime),
        size: version.size,
        source: fileLink(itemOf(version), undefined, `version ${version.name}`),
        actions: [
            h("a.choice", { href: contentsUrl(itemOf(version)), download: true }, "Download"),
            restore("files/restore", { version: version.name }),
        ],
    });

    /** @param {Row} object */
    function ofObject({ version, modified, size, deleted, latest }) {
        const row = { id: `s3/${version}`, modified };
        if (deleted) return { ...row, source: ["S3 delete marker", h("small.quiet", name(version))] };
        const item = { path, size, version };
        return {
            ...row,
            size,
            source: [fileLink(item, undefined, "S3 version"), latest && " (current)", h("small.quiet", name(version))],
            actions: [
                h("a.choice", { href: contentsUrl(item), download: true }, "Download"),
                !latest && restore("files/restore-object", { version }),
            ],
        };
    }

    /** @param {string} after */
    function showObjects(after) {
        objectPage.after = after;
        if (refreshObjects) refreshObjects();
    }

    /** @param {Row} state */
    const ofState = (state) => ({
        id: state.path,
        modified: seconds(state.modified),
        size: state.size,
        source: [
            state.type === "directory"
                ? link(name(state.snapshot), "files", { path: state.path })
                : fileLink({ path: state.path, size: Number(state.size) }, undefined, state.snapshot),
            h("small.quiet", `snapshot of ${time(seconds(state.created))}`),
        ],
        actions: [download(state), rights.writable && revertButton(path, state.snapshot)],
    });

    section.redraw = () => {
        if (outcomes.some((outcome) => !outcome.records && !outcome.message)) return;
        const [versions = [], states = [], objects = []] = outcomes.map((outcome) => outcome.records);
        const rows = [...versions.map(ofVersion).reverse(), ...objects.map(ofObject), ...states.map(ofState)];
        const { next } = outcomes[2];
        const columns = [
            ["Modified", (/** @type {Row} */ row) => time(row.modified)],
            ["Size", (/** @type {Row} */ row) => row.size !== undefined && bytes(row.size), "number.minor"],
            ["Kept in", (/** @type {Row} */ row) => row.source, "text"],
            ["", (/** @type {Row} */ row) => row.actions, "actions"],
        ];
        const bin = link("recycle bin", "bin", { text: baseName(path) });
        rows.sort((a, b) => b.modified - a.modified);
        update(
            body,
            outcomes.map(({ status, message }) => h("p.problem", status !== 403 && message)),
            table(columns, rows, "There are no previous versions that you can read."),
            h(
                "p.pages",
                objectPage.after && button("Newest S3 versions", () => showObjects("")),
                next && button("Older S3 versions", () => showObjects(next)),
            ),
            isFile && quiet("Contents that were replaced may also be in the ", bin, "."),
        );
    };

    /** @param {number} index @param {string} route @param {number} pause */
    const follow = (index, route, pause, values = { path }) =>
        watch({ route, values, pause }, (outcome) => {
            outcomes[index] = outcome;
            section.redraw();
        });
    if (isFile) follow(0, "files/versions", VERSIONS_PAUSE_MS);
    follow(1, "files/history", HISTORY_PAUSE_MS);
    const refreshObjects = isFile && follow(2, "files/object-versions", VERSIONS_PAUSE_MS, objectPage);
    return section;
}

/** @param {Row} state */
function download({ type, path }) {
    const href = urlOf(type === "directory" ? "files/archive" : "files/contents", { path });
    return h("a.choice", { href, download: true }, "Download");
}

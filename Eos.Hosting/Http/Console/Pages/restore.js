// Restores from the recycle bin and from snapshots. Whatever a restore replaces is kept, and the user is told where.
import { askingAct, choose, confirm, notify } from "./actions.js";
import { act, commandOf, previewOf, read } from "./api.js";
import { button, count, h, name, number, quiet, sentences, update } from "./dom.js";
import { refreshPanels } from "./panels.js";
import { baseName, namesOf, parentOf } from "./paths.js";
import { places } from "./places.js";
import { recipientOf } from "./shares.js";

/** @typedef {Record<string, any>} Step A record of `eos snapshot restore --dry-run`. */
/** @typedef {{ records: Step[], counts: Record<string, number> }} Plan */

const EEXIST = 17;

/** The node compares the whole tree for a plan. */
const PLAN_TIMEOUT_MS = 600_000;

const MAX_NOTES = 5;

/**
 * Shows an outcome, with the command's warnings and where it has kept entries. Such a notice stays longer.
 * @param {string} outcome
 * @param {string} output
 */
export function notifyKept(outcome, output) {
    const notes = [...output.matchAll(/^(?:info|note|warning): (?!.*'eos share resume)([^;\n]*)/gm)].map(
        ([, text]) => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`,
    );
    if (notes.length === 0) return notify(outcome);
    const more = notes.length > MAX_NOTES && ` (${number(notes.length - MAX_NOTES)} more)`;
    notify([`${outcome}. `, name(notes.slice(0, MAX_NOTES).join(" ")), more], { label: "OK", run() {} });
}

/**
 * Returns a function that restores an entry from the bin, and asks what to do if its name is in use.
 * @param {boolean} isForSeveral Whether the user can answer for all further entries.
 * @returns {(key: string, path: string) => Promise<{ message: string }>}
 */
export function restoring(isForSeveral) {
    const send = askingAct();
    let answer = "";
    return async (key, path) => {
        try {
            return await send("bin/restore", { key });
        } catch (error) {
            if (/** @type {{ errno?: number }} */ (error).errno !== EEXIST) throw error;
        }

        if (!answer.endsWith(" all"))
            answer = await choose({
                title: "The name is in use",
                about: path,
                warning:
                    "Replace moves the current entry to the recycle bin, or beside it if there is none. A file keeps " +
                    "its owner and its shares. Keep both restores under another name. Nobody gets access to a " +
                    "restored file who cannot read the current one.",
                choices: ["Cancel", "Keep both", "Replace", ...(isForSeveral ? ["Keep all", "Replace all"] : [])],
            });
        if (answer === "Cancel") throw new Error("Cancelled, because the name is in use.");
        return send(answer.startsWith("Keep") ? "bin/restore-beside" : "bin/replace", { key });
    };
}

/** @param {string} path @param {string} key @param {() => void} done */
export function restoreDialog(path, key, done) {
    const plan = h("p.cost", { role: "status" });
    previewOf("bin/restore", { key }).then((preview) => {
        update(plan, name(preview ? sentences(preview.text) : ""));
        plan.classList.toggle("caution", !!preview?.harmful);
    });
    confirm({
        title: "Restore",
        about: path,
        content: [plan, h("code.command", commandOf("bin/restore", { key }))],
        run: async () => {
            const { message } = await restoring(false)(key, path);
            notifyKept(`Restored ${baseName(message.match(/^success: restored path=(.*)$/m)?.[1] ?? path)}`, message);
            done();
            refreshPanels();
        },
    });
}

/** @param {string} path @param {string} snapshot */
export const revertButton = (path, snapshot) => button("Restore", () => revertDialog(path, snapshot));

/**
 * Returns the button that restores an entry of a snapshot to its original path, or false for any other entry.
 * @param {string} path
 */
export function revertButtonInSnapshot(path) {
    const names = namesOf(path);
    const index = names.indexOf(".snap");
    const snapshot = index >= 0 && names[index + 1];
    return snapshot && revertButton(`/${names.filter((_, at) => at < index || at > index + 1).join("/")}`, snapshot);
}

/** @param {string} path @param {string} snapshot */
function revertDialog(path, snapshot) {
    const values = { path, snapshot };
    const body = h("div.plan", quiet("Comparing with the snapshot…"));
    let isShown = false;

    /** @param {string} selector @returns {HTMLInputElement[]} */
    const checked = (selector) => [...body.querySelectorAll(`${selector}:checked`)];

    async function run() {
        if (!isShown) throw new Error("Wait for the comparison, or close this dialog and try again.");
        const { message } = await act(checked("[name=conflict]")[0]?.value ?? "files/revert", values);
        for (const box of checked("[name=share]"))
            await act("shares/resume", { path: box.dataset.path, share: box.value });
        notifyKept(`Restored ${baseName(path)}`, message);
    }

    read("files/revert/plan", values, PLAN_TIMEOUT_MS).then(
        (plan) => {
            update(body, describePlan(plan, parentOf(path)));
            isShown = true;
        },
        (error) => update(body, h("p.problem", error.message)),
    );
    const content = [quiet("Snapshot ", name(snapshot)), body];
    confirm({ title: "Restore from the snapshot", about: path, content, run, onEnd: refreshPanels });
}

/** @param {Plan} plan @param {string} top The directory above the restored entry. */
function describePlan({ records, counts }, top) {
    /** @param {Step} step */
    const titleOf = ({ path, type }) =>
        name(`${path.startsWith(`${top}/`) ? path.slice(top.length + 1) : path}${type === "directory" ? "/" : ""}`);

    /** @param {string} action @param {string} verb @param {(step: Step) => unknown} remark */
    function list(action, verb, remark) {
        const steps = records.filter((step) => step.action === action);
        const rest = counts[action] - steps.length;
        const items = steps.map((step) => h("li", titleOf(step), h("small.quiet", [remark(step)])));
        return (
            steps.length > 0 && [
                h("h3", `${verb} ${count(counts[action], "item")}`),
                h("ul", items, rest > 0 && h("li.quiet", `and ${number(rest)} more`)),
            ]
        );
    }

    /** @param {Step} step */
    const accessOf = ({ gains, losses }) => [
        gains && [" The earlier contents can then also be read by ", name(gains), "."],
        losses && [" It is then no longer readable by ", name(losses), "."],
    ];

    /** @param {Step} step @param {string} id */
    function offer(step, id) {
        const share = places.shares?.find((/** @type {{ id: string }} */ one) => one.id === id);
        const box = h("input", { type: "checkbox", name: "share", value: id, "data-path": step.path });
        return share && h("label.inline", box, h("span", titleOf(step), " with ", recipientOf(share)));
    }

    const offers = records
        .flatMap((step) => step.shares.split(",").map((/** @type {string} */ id) => offer(step, id)))
        .filter(Boolean);
    return [
        list("create", "Adds", () => ""),
        list("replace", "Replaces", (step) => [`The current contents are kept ${step.kept}.`, accessOf(step)]),
        list("remove", "Makes room by removing", (step) => [`It is kept ${step.kept}.`, accessOf(step)]),
        list("skip", "Skips", (step) => name(step.warning)),
        counts.create || counts.replace
            ? quiet("No file gets wider permissions or new shares. Newer files stay.")
            : quiet("There is nothing to add or replace."),
        (counts.replace || counts.remove || counts.skip) && [
            choice("files/revert", "Replace the changed files", true),
            choice("files/revert-beside", "Keep both: restore them under another name", false),
        ],
        offers.length > 0 && [h("h3", "Share again, as before the deletion"), offers],
    ];
}

/** @param {string} route @param {string} label @param {boolean} isChecked */
function choice(route, label, isChecked) {
    const input = h("input", { type: "radio", name: "conflict", value: route, checked: isChecked });
    return h("label.inline", input, h("span", label));
}

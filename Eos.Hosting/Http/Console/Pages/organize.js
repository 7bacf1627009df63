// Moves, copies, renames and deletes entries. Nothing here replaces an entry that already exists.
import { askingAct, choose, confirm, notify } from "./actions.js";
import { act, commandOf, hasAccount, read } from "./api.js";
import { count, h, name, quiet, sentences, update } from "./dom.js";
import { refreshPanels } from "./panels.js";
import { baseName, isSame, isWithin, join, parentOf } from "./paths.js";
import { ownPlaces, sharedPlaces, startPath, stepsTo } from "./places.js";
import { notifyKept, restoring } from "./restore.js";

/** @typedef {{ path: string, isDirectory: boolean }} Item */

/** @param {Item[]} items */
const titleOf = (items) => (items.length === 1 ? baseName(items[0].path) : count(items.length, "item"));

/** @param {Item} item */
const removeRoute = (item) => (item.isDirectory ? "files/remove-tree" : "files/remove");

/**
 * Deletes entries after a confirmation, and offers to restore those that went to a recycle bin.
 * @param {Item[]} items
 * @param {() => void} [done]
 */
export function remove(items, done) {
    const pending = [...items];
    /** @type {{ key: string, path: string }[]} */
    const keys = [];
    confirm({
        title: "Delete",
        about: items.map((item) => baseName(item.path)).join(", "),
        warning: [
            items.some((item) => item.isDirectory) && "Directories are deleted with all their contents. ",
            "Homes and team directories have a recycle bin. Without one, entries are deleted permanently.",
        ],
        content: items.length === 1 && h("code.command", commandOf(removeRoute(items[0]), items[0])),
        run: async () => {
            for (const item of pending.slice()) {
                const { message } = await act(removeRoute(item), { path: item.path });
                const key = message.match(/'recycle restore (\S+)'/)?.[1];
                if (key) keys.push({ key, path: item.path });
                pending.shift();
            }
            done?.();
        },
        // After a failure, the entries that were deleted before it can be restored too.
        onEnd: () => {
            const deleted = items.slice(0, items.length - pending.length);
            const undo = keys.length > 0 && { label: "Undo", run: () => restore(keys) };
            if (deleted.length > 0) notify(["Deleted ", name(titleOf(deleted))], undo);
            refreshPanels();
        },
    });
}

/** @param {{ key: string, path: string }[]} keys */
async function restore(keys) {
    /** @type {string[]} */
    const failures = [];
    /** @type {string[]} */
    const messages = [];
    const send = restoring(keys.length > 1);
    for (const { key, path } of keys) {
        const result = await send(key, path).catch((error) => error);
        (result instanceof Error ? failures : messages).push(result.message);
    }
    const failed = `${count(failures.length, "item")} could not be restored from the recycle bin: ${failures[0]}`;
    notifyKept(failures.length > 0 ? failed : `Restored ${count(keys.length, "item")}`, messages.join("\n"));
    refreshPanels();
}

/**
 * Returns a form that takes the place of an entry's name. Enter renames the entry, and Escape cancels.
 * @param {Item & { draft?: string, problem?: string }} item Keeps what was typed while the list redraws.
 * @param {() => void} redraw
 * @param {() => void} end
 */
export function renameForm(item, redraw, end) {
    const old = baseName(item.path);
    const input = h("input", { name: "name", value: item.draft ?? old, "aria-label": "New name", required: true });
    input.oninput = () => (item.draft = input.value);
    input.addEventListener("keydown", (/** @type {KeyboardEvent} */ event) => event.key === "Escape" && end());

    /** @param {SubmitEvent} event */
    async function onsubmit(event) {
        event.preventDefault();
        try {
            if (input.value !== old)
                await askingAct()("files/move", { path: item.path, to: pathIn(parentOf(item.path), input.value) });
            end();
            refreshPanels();
        } catch (error) {
            item.problem = /** @type {Error} */ (error).message;
            redraw();
        }
    }

    return h(
        "form.rename",
        { onsubmit },
        input,
        h("button.primary", "Save"),
        h("button", { type: "button", onclick: end }, "Cancel"),
        h("p.problem", { role: "alert" }, item.problem),
    );
}

/** @param {string} directory @param {string} entry */
function pathIn(directory, entry) {
    if (entry.includes("/") || entry === "." || entry === "..")
        throw new Error(`'${entry}' is not a valid name: it cannot contain a slash, or be . or ..`);
    return join(directory, entry);
}

/**
 * Asks for a directory, and moves or copies the entries there. A single entry can also get another name.
 * @param {"Move" | "Copy"} verb
 * @param {Item[]} items
 * @param {() => void} [done]
 */
export async function transfer(verb, items, done) {
    const route = verb === "Move" ? "files/move" : "files/copy";
    const pending = [...items];
    const source = parentOf(items[0].path);
    const { records } = await read("files/rights", { path: join(source, "") }).catch(() => ({ records: [] }));
    const newName = h("input", { name: "name", value: baseName(items[0].path), required: true, autocomplete: "off" });
    const picker = directoryPicker(records[0]?.writable ? source : startPath(), items);
    confirm({
        title: `${verb} here`,
        heading: [`${verb} `, name(titleOf(items))],
        content: [picker.element, items.length === 1 && h("label", "Name", newName)],
        run: async () => {
            if (verb === "Move" && hasAccount()) await confirmMove(pending, picker.path());
            const send = askingAct();
            const messages = [];
            for (const { path } of pending.slice()) {
                const to = pathIn(picker.path(), items.length === 1 ? newName.value : baseName(path));
                if (isSame(to, path)) throw new Error("Choose another directory or another name.");
                messages.push((await send(route, { path, to })).message);
                pending.shift();
            }
            const place = stepsTo(picker.path()).at(-1)?.title ?? "/";
            const outcome = [verb === "Move" ? "Moved " : "Copied ", name(titleOf(items)), " to ", name(place)];
            const notes = [...messages.join("\n").matchAll(/^note: (.*)/gm)].map(([, note]) => sentences(note));
            if (notes.length > 0) notify([outcome, ". ", name(notes.join(" "))], { label: "OK", run() {} });
            else notify(outcome);
            done?.();
        },
        onEnd: refreshPanels,
    });
}

/**
 * Asks before a move takes entries from a team, ends shares or exceeds a quota. Throws if the user cancels.
 * @param {Item[]} items Entries of one directory. @param {string} to Their new directory.
 */
async function confirmMove(items, to) {
    const names = items.map((item) => baseName(item.path)).join("/");
    const { message } = await act("files/before-move", { path: parentOf(items[0].path), names, to });
    if (!message) return;
    const warning = message.split("\n").map(sentences).join(" ");
    const question = { title: "Before you move", about: titleOf(items), warning, choices: ["Cancel", "Move anyway"] };
    if ((await choose(question)) === "Cancel") throw new Error("Cancelled. Nothing more was moved.");
}

/** @param {string} start @param {Item[]} excluded The entries that cannot be the destination. */
function directoryPicker(start, excluded) {
    const element = h("div.picker");
    let current = start;

    /** @param {{ title: string, path: string }} place */
    const step = ({ title, path }) => h("button", { type: "button", onclick: () => open(path) }, name(title));

    /** @param {string} path @param {string} [after] @param {string[]} [earlier] The names of the previous pages. */
    async function open(path, after = "", earlier = []) {
        current = path;
        if (!after) draw(quiet("Loading…"));
        const page = await read("files", { path, after, sort: "name" }).catch((error) => error);
        if (current !== path) return;
        if (page instanceof Error) return draw(h("p.problem", page.message));

        /** @type {{ name: string, type: string }[]} */
        const entries = page.records;
        const names = [...earlier, ...entries.filter(({ type }) => type === "directory").map((entry) => entry.name)];
        const choices = names
            .map((title) => ({ title: `${title}/`, path: join(path, title) }))
            .filter((choice) => !excluded.some((item) => isWithin(choice.path, item.path)));
        const hasMore = page.next && (page.total === null || entries.at(-1)?.type === "directory");
        const more = hasMore && h("button", { type: "button", onclick: () => open(path, page.next, names) }, "More…");
        draw(choices.length > 0 || more ? [choices.map(step), more] : quiet("No directories here."));
    }

    /** @param {unknown} list */
    function draw(list) {
        const shared = sharedPlaces(true);
        update(
            element,
            h("div.tools", [...ownPlaces(), ...shared].map(step)),
            h(
                "div.steps",
                h("span.quiet", "To:"),
                stepsTo(current).map((place, index) => [index > 0 && "/", step(place)]),
            ),
            h("div.choices", [list]),
        );
    }

    open(start);
    return { element, path: () => current };
}

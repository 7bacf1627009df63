// What the user picks or drops at once is a batch, with one progress bar. Batches run one after another, and continue
// when the user switches to another page of the console.
import { act, ApiError, quote, read, session, urlOf } from "./api.js";
import { choose, notify } from "./actions.js";
import { badge, button, bytes, count, h, name, number, sum, update } from "./dom.js";
import { refreshPanels } from "./panels.js";
import { baseName, isSame, join, namesOf, parentOf } from "./paths.js";

/** A browser opens six connections to a host, and the page needs some for itself. */
const PARALLEL_FILES = 4;

/** A larger file is looked up first, because a browser reads an error response only after sending the whole body. */
const SMALL_BYTES = 256_000;

/** What an entry counts for in the progress bar, in addition to its size. */
const ENTRY_BYTES = 100_000;

/** How often a request is repeated while the node responds to others. During an outage, there is no limit. */
const MAX_RETRIES = 10;
const RETRY_MS = 1000;
const MAX_SHOWN_FAILURES = 20;

const TRANSIENT_STATUSES = new Set([0, 408, 429, 500, 502, 503, 504]);

/** EBUSY, and ENOSPC, which is also the error while too few disks are online. */
const TRANSIENT_ERRNOS = new Set([16, 28]);

const rows = h("div");
const head = h("div.head", h("h2", "Uploads"), button("Clear", clearEnded));
export const uploadList = h("section.wide", { hidden: true }, head, rows);
let last = Promise.resolve();

window.addEventListener("beforeunload", (event) => rows.querySelector("progress") && event.preventDefault());

function clearEnded() {
    [...rows.children].filter((row) => !row.querySelector("progress")).forEach((row) => row.remove());
    uploadList.hidden = !rows.firstChild;
}

/** Returns a button that lets the user pick files, and its hidden input. `pathOf` returns a file's destination. */
function picker(label, kind, options, top, pathOf) {
    function onchange({ target }) {
        const items = [...target.files].map((file) => ({ path: pathOf(file), file }));
        target.value = "";
        enqueue(top, items);
        if (options.webkitdirectory) notify("Empty folders are left out, unless you drop the folder on the list.");
    }
    const input = h("input", { type: "file", hidden: true, onchange, ...options });
    function onclick({ currentTarget }) {
        if (options.webkitdirectory && window.showDirectoryPicker) return pickFolder(top);
        currentTarget.nextSibling.click();
    }
    return [h(`button.${kind}`, { type: "button", onclick }, label), input];
}

/** Unlike a file input, this picker reports empty folders too. Only some browsers have it. */
async function pickFolder(top) {
    const items = [];
    try {
        await collectHandle(await window.showDirectoryPicker(), top, items);
    } catch (error) {
        if (error.name !== "AbortError") notify(error.message);
    }
    enqueue(top, items);
}

/** Adds an entry of a picked folder to `items`. */
async function collectHandle(handle, parent, items) {
    const path = join(parent, handle.name);
    try {
        items.push({ path, file: handle.kind === "file" && (await handle.getFile()) });
        if (handle.kind === "directory")
            for await (const child of handle.values()) await collectHandle(child, path, items);
    } catch (readError) {
        items.push({ path, readError });
    }
}

export const uploadButtons = (top) => [
    picker("Upload", "primary", { multiple: true }, top, (file) => join(top, file.name)),
    picker("Upload a folder", "minor", { webkitdirectory: true }, top, (file) => join(top, file.webkitRelativePath)),
];

export const replaceButton = (path) => picker("Replace", "", {}, parentOf(path), () => path);

export function takeDrops(element, top) {
    element.ondragover = (event) => event.preventDefault();
    element.ondrop = async (event) => {
        event.preventDefault();
        const dropped = [...event.dataTransfer.items].map((item) => [item.webkitGetAsEntry(), item.getAsFile()]);
        const items = [];
        for (const [entry, file] of dropped) {
            if (entry?.isDirectory) await collect(entry, top, items);
            else if (file) items.push({ path: join(top, file.name), file });
        }
        enqueue(top, items);
    };
}

/** Adds an entry of a dropped folder to `items`. A reader returns the entries in parts. */
async function collect(entry, parent, items) {
    const path = join(parent, entry.name);
    try {
        items.push({ path, file: entry.isFile && (await new Promise((...ends) => entry.file(...ends))) });
        if (entry.isFile) return;
        const reader = entry.createReader();
        const next = () => new Promise((...ends) => reader.readEntries(...ends));
        for (let part = await next(); part.length > 0; part = await next())
            for (const child of part) await collect(child, path, items);
    } catch (readError) {
        items.push({ path, readError });
    }
}

/** Each item has a `path` below `top`, and a `file` unless it is a directory. */
function enqueue(top, items) {
    if (items.length > 0) new Batch(top, items).start(items);
}

const weightOf = (item) => ENTRY_BYTES + (item.file?.size ?? 0);

class Batch {
    row = h("div.upload");
    uid = session.caller.uid;
    counts = { uploaded: 0, skipped: 0 };

    /** The bytes that each running item has sent. */
    sent = new Map();

    /** An error that outlasted its retries, such as full disks. It is not retried again until a file succeeds. */
    lastingError = null;

    /** The user's latest answer about an existing file. Each question waits for the one before it. */
    answer = Promise.resolve("");

    constructor(top, items) {
        const files = items.filter((item) => item.file);
        const names = [...new Set(items.map((item) => namesOf(item.path)[namesOf(top).length]))];
        this.top = top;
        this.files = files.length;
        this.size = sum(files, (item) => item.file.size);
        this.title = names.length === 1 ? names[0] : `${names[0]} and ${number(names.length - 1)} more`;
        this.command = names.length === 1 && `eos cp -r ${quote(`./${names[0]}`)} ${quote(join(top, ""))}`;
        rows.append(this.row);
        uploadList.hidden = false;
    }

    start(items) {
        this.stop = new AbortController();
        this.directories = new Map();
        this.failed = [];
        this.lossAnswer = null;
        this.lastingError = null;
        this.progress = { done: 0, max: sum(items, weightOf) };
        this.draw();

        const queue = items.values();
        last = last.then(async () => {
            await Promise.all(Array.from({ length: PARALLEL_FILES }, () => this.work(queue)));
            this.progress = null;
            this.draw();
            refreshPanels();
        });
    }

    cancel() {
        this.stop.abort();
        this.draw();
    }

    async work(queue) {
        for (const item of queue) {
            try {
                if (item.readError) throw item.readError;
                await this.makeDirectory(item.file ? parentOf(item.path) : item.path);
                const outcome = item.file && (await this.retry(() => this.upload(item)));
                if (outcome) this.counts[outcome]++;
            } catch (error) {
                if (this.stop.signal.aborted) return;
                this.failed.push({ ...item, problem: error.message });
            }
            this.sent.delete(item);
            this.progress.done += weightOf(item);
            this.delayReason = "";
            this.draw();
        }
    }

    /** Creates a directory and its parents, each only once. */
    async makeDirectory(path) {
        if (isSame(path, this.top)) return;
        await this.makeDirectory(parentOf(path));
        const make = () => makeIfMissing(path);
        if (!this.directories.has(path)) this.directories.set(path, this.retry(make));
        await this.directories.get(path);
    }

    async retry(step) {
        const { signal } = this.stop;
        for (let retries = 0; ; ) {
            signal.throwIfAborted();
            if (session.caller.uid !== this.uid) throw new Error("Your session has ended. Log in again and retry.");
            try {
                return await step();
            } catch (error) {
                if (signal.aborted || !isTransient(error)) throw error;
                this.delayReason = error.message;
                this.draw();
                const isOutage = await find(this.top).then(() => false, isTransient);
                if (!isOutage && ++retries > MAX_RETRIES) this.lastingError = error;
                if (!isOutage && this.lastingError?.status === error.status) throw error;
                await new Promise((resolve) => setTimeout(resolve, RETRY_MS * (retries + 1)));
            }
        }
    }

    /** Returns "uploaded" or "skipped". A small new file takes one request. */
    async upload(item) {
        const { wasSent } = item;
        const answer = await this.answer;
        if (this.files > 1 && item.file.size <= SMALL_BYTES && !wasSent && !answer.endsWith(" all")) {
            try {
                return await this.put(item, false);
            } catch (error) {
                if (error.status !== 409 && error.status !== 412) throw error;
            }
        }

        const existing = await find(item.path);
        if (!existing) return this.put(item, false);
        // An earlier attempt may have been stored although its response was lost.
        if (wasSent && Number(existing.size) === item.file.size && (await isStored(item, this.stop.signal)))
            return "uploaded";
        item.replaces ||= await this.mayReplace(item.path);
        if (!item.replaces) return "skipped";
        item.isKept ||= await this.keep(item.path);
        return item.isKept ? this.put(item, true) : "skipped";
    }

    /** Copies a file to the recycle bin. Returns false if that fails, unless the user accepts it for this batch. */
    async keep(path) {
        try {
            await act("files/keep", { path });
            return true;
        } catch (error) {
            if (isTransient(error)) throw error;
            this.lossAnswer ??= choose({
                title: "The old contents cannot be kept",
                about: path,
                warning: `${error.message}. Your answer applies to all such files of this upload.`,
                choices: ["Skip", "Replace anyway"],
            });
            return (await this.lossAnswer) !== "Skip";
        }
    }

    async mayReplace(path) {
        const question = {
            title: "This file already exists",
            about: path,
            warning: "Its contents go to the recycle bin or become a version. Without either, they are lost.",
            choices: ["Skip", "Replace the file", ...(this.files > 1 ? ["Skip all", "Replace all", "Cancel all"] : [])],
        };
        this.answer = this.answer.then((earlier) =>
            earlier.endsWith(" all") || this.stop.signal.aborted ? earlier : choose(question),
        );
        const answer = await this.answer;
        if (answer === "Cancel all") this.cancel();
        this.stop.signal.throwIfAborted();
        return answer.startsWith("Replace");
    }

    /** Uses XMLHttpRequest, because fetch() does not report upload progress. */
    async put(item, replaces) {
        const { signal } = this.stop;
        signal.throwIfAborted();
        const request = new XMLHttpRequest();
        const abort = () => request.abort();
        request.open("PUT", urlOf("files/contents", { path: item.path }));
        if (!replaces) request.setRequestHeader("If-None-Match", "*");
        request.setRequestHeader("X-OC-Mtime", Math.max(0, Math.floor(item.file.lastModified / 1000)));
        request.upload.onprogress = ({ loaded }) => {
            this.sent.set(item, loaded);
            this.delayReason = "";
            this.draw();
        };

        item.wasSent = true;
        signal.addEventListener("abort", abort);
        request.send(item.file);
        await new Promise((resolve) => (request.onloadend = resolve));
        signal.removeEventListener("abort", abort);
        if (request.status < 200 || request.status >= 300) throw errorOf(request);
        this.lastingError = null;
        return "uploaded";
    }

    draw() {
        const { uploaded, skipped } = this.counts;
        const summary = [
            `${number(uploaded)} of ${count(this.files, "file")} (${bytes(this.size)})`,
            skipped > 0 && `, ${number(skipped)} skipped`,
            this.failed.length > 0 && `, ${number(this.failed.length)} failed`,
        ];
        const isDelayed = this.progress && !this.stop.signal.aborted && this.delayReason;
        update(
            this.row,
            h("span", name(this.title), " ", h("span.quiet", summary)),
            h("span.tools", this.state()),
            isDelayed && h("small", { role: "status" }, badge("warning", "waiting to retry"), " ", this.delayReason),
            this.failed
                .slice(0, MAX_SHOWN_FAILURES)
                .map((item) => h("small.problem", { title: item.path }, name(baseName(item.path)), ": ", item.problem)),
            this.command && h("code.command", this.command),
        );
    }

    state() {
        if (this.stop.signal.aborted) return badge("off", "canceled");
        if (this.progress) {
            const value = this.progress.done + sum([...this.sent.values()], Number);
            return [
                h("progress", { value, max: this.progress.max, "aria-label": this.title }),
                button(this.files > 1 ? "Cancel all" : "Cancel", () => this.cancel()),
            ];
        }
        if (this.failed.length > 0) return [badge("fail", "failed"), button("Retry", () => this.start(this.failed))];
        const { uploaded, skipped } = this.counts;
        return skipped > 0 && uploaded === 0 ? badge("off", "skipped") : badge("ok", "uploaded");
    }
}

const isTransient = ({ status, errno }) => TRANSIENT_STATUSES.has(status) || TRANSIENT_ERRNOS.has(errno);

/** Returns an entry's metadata, or null if the user sees no such entry. */
const find = (path) =>
    read("files/info", { path }).then(
        ({ records }) => records[0],
        (error) => (isTransient(error) ? Promise.reject(error) : null),
    );

async function makeIfMissing(path) {
    try {
        await act("files/mkdir", { path });
    } catch (error) {
        if (!(await find(path))) throw error;
    }
}

/** Compares the stored contents with the local file. */
async function isStored({ path, file }, signal) {
    const lost = () => Promise.reject(new ApiError(0, "The connection was lost."));
    const response = await fetch(urlOf("files/contents", { path }), { signal }).catch(lost);
    if (isTransient(response)) return lost();
    if (!response.ok) return false;

    const reader = response.body.getReader();
    for (let offset = 0; ; ) {
        const { done, value } = await reader.read().catch(lost);
        if (done) return offset === file.size;
        const local = new Uint8Array(await file.slice(offset, offset + value.length).arrayBuffer());
        if (value.some((byte, index) => byte !== local[index])) return reader.cancel().then(() => false);
        offset += value.length;
    }
}

/** The data port returns errors as plain text. */
function errorOf(request) {
    const isJson = request.getResponseHeader("Content-Type")?.includes("json");
    const text = isJson ? JSON.parse(request.responseText).error : request.responseText;
    const errno = Number(request.getResponseHeader("X-Eos-Errno"));
    return Object.assign(new ApiError(request.status, text || "The connection was lost."), { errno });
}

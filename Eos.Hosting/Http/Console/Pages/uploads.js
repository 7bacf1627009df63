// Uploads run one at a time, and continue when the user switches to another page of the console.
import { act, ApiError, quote, read, urlOf } from "./api.js";
import { confirm } from "./actions.js";
import { badge, bytes, h, name, update } from "./dom.js";
import { refreshPanels } from "./panels.js";

const rows = h("div");
const clear = h("button", { type: "button", onclick: clearEnded }, "Clear");
const list = h("section.wide", { hidden: true }, h("div.head", h("h2", "Uploads"), clear), rows);
let last = Promise.resolve();

window.addEventListener("beforeunload", (event) => rows.querySelector("progress") && event.preventDefault());

export function uploader(directory) {
    const top = directory.replace(/\/$/, "");
    const picker = (options) => h("input", { type: "file", hidden: true, onchange: addPicked, ...options });
    const [files, folder] = [picker({ multiple: true }), picker({ webkitdirectory: true })];

    function addPicked({ target }) {
        const made = new Set();
        for (const file of target.files) {
            const names = (file.webkitRelativePath || file.name).split("/");
            const parents = names.slice(1).map((_, index) => `${top}/${names.slice(0, index + 1).join("/")}`);
            parents.filter((path) => !made.has(path) && made.add(path)).forEach(enqueueDirectory);
            enqueue(file, `${top}/${names.join("/")}`);
        }
        target.value = "";
    }

    return {
        list,
        button: [
            h("button.primary", { type: "button", onclick: () => files.click() }, "Upload"),
            files,
            h("button.minor", { type: "button", onclick: () => folder.click() }, "Upload a folder"),
            folder,
        ],
        takeDropsOn(element) {
            element.ondragover = (event) => event.preventDefault();
            element.ondrop = (event) => {
                event.preventDefault();
                for (const item of event.dataTransfer.items) {
                    const [entry, file] = [item.webkitGetAsEntry(), item.getAsFile()];
                    if (entry?.isDirectory) addDropped(entry, top);
                    else if (file) enqueue(file, `${top}/${file.name}`);
                }
            };
        },
    };
}

/** Queues an entry of a dropped folder. A reader returns the entries in batches. */
async function addDropped(entry, parent) {
    const path = `${parent}/${entry.name}`;
    try {
        if (entry.isFile) return enqueue(await new Promise((...ends) => entry.file(...ends)), path);
        enqueueDirectory(path);
        const reader = entry.createReader();
        const next = () => new Promise((...ends) => reader.readEntries(...ends));
        for (let batch = await next(); batch.length > 0; batch = await next())
            for (const child of batch) await addDropped(child, path);
    } catch (error) {
        showFailure(path, error);
    }
}

function enqueueDirectory(path) {
    last = last.then(async () => {
        try {
            if (!(await exists(path))) await act("files/mkdir", { path });
            refreshPanels();
        } catch (error) {
            showFailure(path, error);
        }
    });
}

function showFailure(path, error) {
    rows.append(h("div.upload", name(path), h("span.tools", badge("fail", "failed"), error.message)));
    list.hidden = false;
}

function clearEnded() {
    [...rows.children].filter((row) => !row.querySelector("progress")).forEach((row) => row.remove());
    list.hidden = !rows.firstChild;
}

function enqueue(file, path) {
    const stop = new AbortController();
    const progress = h("progress", { value: 0, max: file.size || 1, "aria-label": file.name });
    const state = h("span.tools", progress, h("button", { type: "button", onclick: () => stop.abort() }, "Cancel"));
    const command = h("code.command", `eos cp ${quote(`./${file.name}`)} ${quote(path)}`);
    rows.append(h("div.upload", h("span", name(file.name), h("span.quiet", ` ${bytes(file.size)}`)), state, command));
    list.hidden = false;

    last = last.then(async () => {
        try {
            const replaces = await exists(path);
            if (replaces && !(await mayReplace(path))) stop.abort();
            stop.signal.throwIfAborted();
            await put(file, path, replaces, progress, stop.signal);
            update(state, badge("ok", "uploaded"));
            refreshPanels();
        } catch (error) {
            update(state, stop.signal.aborted ? badge("off", "canceled") : [badge("fail", "failed"), error.message]);
        }
    });
}

/** This is checked first, because a browser reads an error response only after sending the whole body. */
const exists = (path) =>
    read("files/info", { path }).then(
        () => true,
        () => false,
    );

function mayReplace(path) {
    return new Promise((resolve) => {
        const dialog = confirm({
            title: "Replace the file",
            warning: "This file already exists. Its contents will be lost unless its directory keeps versions.",
            about: path,
            run: () => resolve(true),
        });
        dialog.addEventListener("close", () => resolve(false));
    });
}

/** Uses XMLHttpRequest, because fetch() does not report upload progress. */
function put(file, path, replaces, progress, signal) {
    return new Promise((resolve, reject) => {
        const request = new XMLHttpRequest();
        request.open("PUT", urlOf("files/contents", { path }));
        if (!replaces) request.setRequestHeader("If-None-Match", "*");
        request.upload.onprogress = (event) => (progress.value = event.loaded);
        request.onloadend = () =>
            request.status >= 200 && request.status < 300 ? resolve() : reject(errorOf(request));
        signal.onabort = () => request.abort();
        request.send(file);
    });
}

/** The data port returns errors as plain text. */
function errorOf(request) {
    const isJson = request.getResponseHeader("Content-Type")?.includes("json");
    const text = isJson ? JSON.parse(request.responseText).error : request.responseText;
    return new ApiError(request.status, text || "The connection was lost.");
}

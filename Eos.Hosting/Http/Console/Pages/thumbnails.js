// The pictures of the grid. Nodes do not scale images, so only the tiles in view are loaded, a few at a time. The
// browser keeps only the scaled picture.
import { urlOf } from "./api.js";
import { h } from "./dom.js";
import { embeddedThumbnail } from "./formats.js";
import { MAX_IMAGE, isImage } from "./preview.js";

const WIDTH = 320;
const HEIGHT = 240;
const MAX_LOADS = 2;

/** A JPEG's Exif data has at most 64 KiB, and is near the start. */
const START_BYTES = 100_000;

/** @type {Set<HTMLCanvasElement>} The tiles in view that have not begun to load. */
const waiting = new Set();

/** @type {Map<HTMLCanvasElement, AbortController>} */
const loading = new Map();

/** @type {Set<HTMLCanvasElement>} The tiles that have no picture yet. */
const observed = new Set();

/** @type {WeakSet<HTMLCanvasElement>} */
const finished = new WeakSet();

const observer = new IntersectionObserver((changes) => {
    for (const { target, isIntersecting } of changes) {
        const canvas = /** @type {HTMLCanvasElement} */ (target);
        if (!isIntersecting) cancel(canvas);
        else if (observed.has(canvas) && !loading.has(canvas)) waiting.add(canvas);
    }
    loadNext();
});

/**
 * Returns an empty picture for an image, which `loadThumbnails` fills, or false for any other file.
 * @param {{ path: string, size: number, modified: number }} item
 */
export function thumbnail({ path, size, modified }) {
    const source = { "data-url": urlOf("files/contents", { path }), "data-size": size };
    const key = `${size}/${modified}`; // A changed file gets a new element.
    return isImage(path) && size > 0 && h("canvas", { width: WIDTH, height: HEIGHT, "data-key": key, ...source });
}

/** Watches the pictures that are now on the page, and forgets those that have left it. */
export function loadThumbnails() {
    for (const canvas of observed) if (!canvas.isConnected) forget(canvas);
    document.querySelectorAll("canvas").forEach((canvas) => {
        if (!canvas.dataset.url || finished.has(canvas)) return;
        observed.add(canvas);
        observer.observe(canvas);
    });
}

/** @param {HTMLCanvasElement} canvas */
function cancel(canvas) {
    waiting.delete(canvas);
    loading.get(canvas)?.abort();
    loading.delete(canvas);
}

/** @param {HTMLCanvasElement} canvas */
function forget(canvas) {
    cancel(canvas);
    observed.delete(canvas);
    observer.unobserve(canvas);
}

function loadNext() {
    for (const canvas of waiting) {
        if (loading.size === MAX_LOADS) return;
        waiting.delete(canvas);
        load(canvas);
    }
}

/** @param {HTMLCanvasElement} canvas It stays transparent if the file cannot be shown, so the icon is seen. */
async function load(canvas) {
    const request = new AbortController();
    loading.set(canvas, request);
    const { url = "", size } = canvas.dataset;
    const picture = await readPicture(url, Number(size), request.signal).catch(() => null);
    if (!request.signal.aborted) {
        if (picture) draw(canvas, picture);
        finished.add(canvas);
        forget(canvas);
    }
    picture?.close();
    loadNext();
}

/** @param {string} url @param {number} size @param {AbortSignal} signal */
async function readPicture(url, size, signal) {
    /** @param {Record<string, string>} headers */
    async function read(headers) {
        const response = await fetch(url, { headers, signal });
        if (!response.ok) throw new Error(response.statusText);
        return response.blob();
    }
    const scale = (/** @type {Blob} */ blob) => createImageBitmap(blob, { resizeWidth: WIDTH, resizeQuality: "high" });

    if (size > START_BYTES && /\.jpe?g$/i.test(url)) {
        const start = await read({ Range: `bytes=0-${START_BYTES - 1}` });
        const embedded = embeddedThumbnail(new Uint8Array(await start.arrayBuffer()));
        const picture = embedded && (await scale(embedded).catch(() => null));
        if (picture) return picture;
    }
    return size > MAX_IMAGE ? null : scale(await read({}));
}

/** @param {HTMLCanvasElement} canvas @param {ImageBitmap} picture */
function draw(canvas, picture) {
    const context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d"));
    const factor = Math.min(1, HEIGHT / picture.height);
    const [width, height] = [picture.width * factor, picture.height * factor];
    const [left, top] = [(WIDTH - width) / 2, (HEIGHT - height) / 2];
    context.fillStyle = getComputedStyle(document.body).backgroundColor;
    context.fillRect(0, 0, WIDTH, HEIGHT);
    context.fillStyle = "#fff"; // Plots with a transparent background are made for white paper.
    context.fillRect(left, top, width, height);
    context.drawImage(picture, left, top, width, height);
}

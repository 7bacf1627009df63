// Previews cannot run a file's code: images go into <img>, and text becomes a text node.
import { urlOf } from "./api.js";
import { show } from "./actions.js";
import { bytes, h, quiet, update } from "./dom.js";

const IMAGE = /\.(avif|bmp|gif|ico|jpe?g|png|webp)$/i;
const MAX_IMAGE = 32e6;
const MAX_TEXT = 64_000;

export async function preview(path, size) {
    const title = path.split("/").at(-1);
    const url = urlOf("files/contents", { path });
    const body = h("div.preview");
    show(title, body);
    if (IMAGE.test(path) && size <= MAX_IMAGE) {
        const onerror = () => update(body, quiet("This image cannot be shown."));
        body.append(h("img", { src: url, alt: title, onerror }));
    } else update(body, size > 0 ? await text(url, size) : quiet("This file is empty."));
}

async function text(url, size) {
    const response = await fetch(url, { headers: { Range: `bytes=0-${MAX_TEXT - 1}` } }).catch(() => null);
    if (!response?.ok) return quiet("This file cannot be read.");
    const start = new Uint8Array(await response.arrayBuffer());
    const encoding = { 0xfffe: "utf-16le", 0xfeff: "utf-16be" }[start[0] * 256 + start[1]] ?? "utf-8";
    const decoded = new TextDecoder(encoding).decode(start, { stream: true });
    if (decoded.includes("\0")) return quiet("There is no preview for this kind of file.");
    return [h("pre", decoded), size > MAX_TEXT && quiet(`Showing the first ${bytes(MAX_TEXT)}.`)];
}

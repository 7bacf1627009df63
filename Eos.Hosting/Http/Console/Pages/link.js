// Opens the files on the page of a link in the viewer. Without this script, they are downloaded.
import { isPlainClick, preview } from "./preview.js";

const anchors = /** @type {HTMLAnchorElement[]} */ (Array.from(document.querySelectorAll("a[data-size]")));
const files = anchors.map(({ pathname, dataset }) => {
    const nameStart = pathname.lastIndexOf("/") + 1;
    return {
        name: decodeURIComponent(pathname.slice(nameStart)),
        url: pathname,
        size: Number(dataset.size),
        locate: (/** @type {string[]} */ names) =>
            pathname.slice(0, nameStart) + names.map(encodeURIComponent).join("/"),
    };
});

anchors.forEach((anchor, index) => {
    anchor.addEventListener("click", (event) => {
        if (!isPlainClick(event)) return;
        event.preventDefault();
        preview(files, index);
    });
});

// The icons of entries, by type and extension.

const SVG = "http://www.w3.org/2000/svg";
const SHEET = "M6 2h8l5 5v15H6zM14 2v5h5";

/** @type {Record<string, string>} Outlines on a grid of 24 by 24. */
const SHAPES = {
    directory: "M2 5h7l2 3h11v12H2z",
    link: `${SHEET}M9 18l6-6M11 12h4v4`,
    image: "M3 4h18v16H3zM3 17l6-6 5 5 2-2 5 4M15 9a1 1 0 1 0 2 0a1 1 0 1 0-2 0",
    video: "M3 5h18v14H3zM10 9l5 3-5 3z",
    audio: "M9 18V5l10-2v13M4 18a2.5 2.5 0 1 0 5 0a2.5 2.5 0 1 0-5 0M14 16a2.5 2.5 0 1 0 5 0a2.5 2.5 0 1 0-5 0",
    table: "M3 4h18v16H3zM3 9h18M3 14.5h18M10 4v16",
    slides: "M3 4h18v12H3zM12 16v3M8 21l4-2 4 2M8 12l3-3 2 2 3-3",
    pdf: `${SHEET}M10 18v-7h3a2 2 0 0 1 0 4h-3`,
    text: `${SHEET}M9 12h7M9 15h7M9 18h4`,
    code: "M8 7l-5 5 5 5M16 7l5 5-5 5M13.5 5l-3 14",
    archive: "M3 4h18v5H3zM5 9v11h14V9M10 13h4",
    data: "M4 6a8 3 0 1 0 16 0a8 3 0 1 0-16 0v12a8 3 0 0 0 16 0V6M4 12a8 3 0 0 0 16 0",
    file: SHEET,
};

const EXTENSIONS = Object.entries({
    image: "avif bmp gif heic ico jpeg jpg png svg tif tiff webp",
    video: "avi m4v mkv mov mp4 webm",
    audio: "flac m4a mp3 ogg wav",
    table: "csv ods tsv xls xlsx",
    slides: "odp ppt pptx",
    pdf: "pdf",
    text: "doc docx log markdown md odt rst rtf tex txt",
    code: "c cc cpp cs css cxx go h html ipynb java jl js json m py r rs sh toml ts xml yaml yml",
    archive: "7z bz2 gz rar tar tgz xz zip zst",
    data: "db fits h5 hdf5 mat nc npy npz parquet root sqlite",
});

/** @param {string} name */
export const extensionOf = (name) => name.toLowerCase().match(/\.(\w+)$/)?.[1] ?? "";

/** @param {string} name @param {string} type "directory", "link" or "file". */
export function icon(name, type) {
    const extension = extensionOf(name);
    const [known = "file"] = EXTENSIONS.find(([, all]) => all.split(" ").includes(extension)) ?? [];
    const kind = type === "directory" || type === "link" ? type : known;
    const [element, path] = [document.createElementNS(SVG, "svg"), document.createElementNS(SVG, "path")];
    element.setAttribute("viewBox", "0 0 24 24");
    element.setAttribute("aria-hidden", "true");
    element.setAttribute("data-kind", kind);
    path.setAttribute("d", SHAPES[kind]);
    element.append(path);
    return element;
}

// Functions on absolute paths.

/** @param {string} directory @param {string} entry */
export const join = (directory, entry) => `${directory.replace(/\/$/, "")}/${entry}`;

/** @param {string} path */
export const parentOf = (path) => path.replace(/\/[^/]*\/?$/, "") || "/";

/** @param {string} path */
export const namesOf = (path) => path.split("/").filter(Boolean);

/** @param {string} path */
export const baseName = (path) => namesOf(path).at(-1) ?? "";

/** @param {string} path @param {string} top */
export const isWithin = (path, top) => join(path, "").startsWith(join(top, ""));

/** @param {string} one @param {string} other */
export const isSame = (one, other) => join(one, "") === join(other, "");

/** @param {string} path */
export const isInSnapshot = (path) => namesOf(path).includes(".snap");

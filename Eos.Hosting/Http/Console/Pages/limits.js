// The fields in which an administrator types a quota.

const UNITS = { P: 1e15, T: 1e12, G: 1e9, M: 1e6, k: 1e3, B: 1 };

/**
 * Returns a limit in the largest unit that loses no digits, such as 100G.
 * @param {number} size
 */
function withUnit(size) {
    const [unit, factor] = Object.entries(UNITS).find(([, one]) => size % one === 0) ?? ["B", 1];
    return `${size / factor}${unit}`;
}

/**
 * Returns the field for a limit on bytes. The command reads a bare number as bytes, and this field as gigabytes.
 * @param {number | string} [limit] The current limit, in the form of the command.
 */
export const sizeField = (limit = "") => ({
    description: "In GB, unless you add a unit, as in 500M or 2T. Two replicas count twice.",
    value: Number(limit) > 0 ? withUnit(Number(limit)) : limit || "",
    /** @param {string} typed */
    send: (typed) => (Number(typed) > 0 ? `${typed.trim()}G` : typed),
});

/**
 * Returns the field for the limit of a new home or team directory.
 * @param {number | string} [limit]
 */
export function quotaField(limit) {
    const field = sizeField(limit);
    return { ...field, description: `${field.description} The default is 100 GB.` };
}

/**
 * Returns the fields that change the limits of a quota. A field that is emptied removes its limit.
 * @param {Record<string, any>} quota
 */
export const limitFields = ({ maxbytes, maxfiles }) => ({
    bytes: { ...sizeField(maxbytes), empty: maxbytes > 0 ? "0" : "" },
    files: { value: maxfiles || "", empty: maxfiles > 0 ? "0" : "" },
});

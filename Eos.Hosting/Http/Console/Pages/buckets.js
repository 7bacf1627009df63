import { action } from "./actions.js";
import { badge, bytes, link, name, number, table } from "./dom.js";
import { panel } from "./panels.js";

export const KEY_CAPTION = "Use these credentials in your S3 client:";

export function buckets() {
    const tools = action("Create a bucket", "buckets/add", {
        fields: { name: { title: "Name", description: "3 to 63 small letters, digits, dashes and dots." } },
    });
    return panel({ title: "S3 buckets", route: "buckets", tools, draw, pause: 10_000 });
}

/** While the instance refuses anonymous clients, a public bucket is open only to those who log in. */
function access(bucket) {
    if (bucket.access !== "public") return badge("off", bucket.access);
    return badge("warning", bucket.anonymous ? "public" : "all users");
}

function draw(all) {
    const keys = (bucket) => {
        const options = { about: bucket.name, given: { bucket: bucket.name }, keep: KEY_CAPTION };
        return [action("Create a key", "s3/add", options), action("Read-only key", "s3/add-read-only", options)];
    };
    return table(
        [
            ["Name", (bucket) => link(name(bucket.name), "files", { path: bucket.path }), "text"],
            ["Owner", (bucket) => name(bucket.owner), "minor"],
            ["Access", access],
            ["Versioning", (bucket) => bucket.versioning, "minor"],
            ["Files", (bucket) => number(bucket.files), "number"],
            ["Size", (bucket) => bytes(bucket.bytes), "number"],
            ["", keys, "actions"],
        ],
        all,
        "You have no buckets.",
    );
}

import { action } from "./actions.js";
import { isRoot, session } from "./api.js";
import { badge, bytes, h, link, name, number, table, update } from "./dom.js";
import { panel } from "./panels.js";
import { teamNames, watchSpaces } from "./places.js";
import { readAddresses, showKey } from "./settings.js";

/** Returns the field that chooses between the user and one of the user's teams. Root can type any team. */
export function ownerField(value = "") {
    if (isRoot()) return { value };
    const options = () => [["", session.caller.user], ...teamNames().map((team) => [team, `Team ${team}`])];
    return { title: "Owner", description: "", value, options };
}

export function buckets() {
    const tools = action("Create a bucket", "buckets/add", {
        fields: {
            name: { title: "Name", description: "3 to 63 small letters, digits, dashes and dots." },
            team: ownerField(),
        },
    });
    const fixed = h("p.quiet.endpoint");
    readAddresses().then(
        ({ s3 }) => update(fixed, s3 && ["Endpoint: ", h("code.url", s3), ", region ", h("code", "us-east-1")]),
        (error) => update(fixed, `The endpoint is unknown. ${error.message}`),
    );
    const section = panel({ title: "S3 buckets", route: "buckets", tools, draw, fixed, pause: 10_000 });
    watchSpaces(section.redraw);
    return section;
}

/** While the instance refuses anonymous clients, a public bucket is open only to those who log in. */
function access(bucket) {
    if (bucket.access !== "public") return badge("off", bucket.access);
    return badge("warning", bucket.anonymous ? "public" : "all users");
}

/** A key for a bucket belongs to the bucket's owner, if the user may create such a key. */
function bucketActions(bucket) {
    const isOwn = bucket.team ? teamNames().includes(bucket.owner) : bucket.owner === session.caller.user;
    const ofOther = isRoot() && !isOwn && !bucket.team && bucket.owner !== "root";
    const options = {
        about: bucket.name,
        given: { bucket: bucket.name, ...(!isRoot() && { user: "" }) },
        fields: {
            team: ownerField(bucket.team && (isOwn || isRoot()) ? bucket.owner : ""),
            user: { value: ofOther ? bucket.owner : "" },
        },
        present: showKey,
    };
    return [
        action("Create a key", "s3/add", options),
        action("Read-only key", "s3/add-read-only", options),
        (isOwn || isRoot()) && action("Delete", "buckets/remove", { about: bucket.name, given: { name: bucket.name } }),
    ];
}

function draw(all) {
    return table(
        [
            ["Name", (bucket) => link(name(bucket.name), "files", { path: bucket.path }), "text"],
            ["Owner", (bucket) => [bucket.team && "Team ", name(bucket.owner)], "minor"],
            ["Access", access],
            ["Versioning", (bucket) => bucket.versioning, "minor"],
            ["Files", (bucket) => number(bucket.files), "number.minor"],
            ["Size", (bucket) => bytes(bucket.bytes), "number"],
            ["", bucketActions, "actions"],
        ],
        all,
        "You have no buckets.",
    );
}

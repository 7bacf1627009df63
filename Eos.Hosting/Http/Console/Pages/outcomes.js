// The notices that follow an administrator's actions. They say what has happened, in the words of the pages.

/** @typedef {Record<string, string>} Values */

/** @param {Values} values */
function describeQuota({ bytes, files }) {
    const parts = [
        bytes && (Number(bytes) === 0 ? "no limit on bytes" : `a limit of ${bytes.replace(/B?$/i, "B")}`),
        files && (Number(files) === 0 ? "no limit on files" : `a limit of ${files} files`),
    ];
    return parts.filter(Boolean).join(" and ");
}

/** @param {Values} values */
function describeSetting({ service, key, value }) {
    if (key === "status") return `${service} is now ${value}.`;
    if (key !== "rate") return `${service}: ${key} is now ${value}.`;
    if (Number(value) === 0) return `${service} has no rate limit.`;
    return `${service} is limited to ${value} MB/s per transfer.`;
}

/** @param {Values} values */
const describeFiles = ({ heir }) => (heir ? `The files now belong to ${heir}.` : "The files are kept.");

/** @type {Record<string, (values: Values, about?: string) => string>} */
const OUTCOMES = {
    "disks/add": ({ folder, node }) => `${folder} on ${node} is now a disk of the instance.`,
    "disks/drain": ({ fsid }) => `Disk #${fsid} accepts no new files, and is being drained.`,
    "disks/use": ({ fsid }) => `Disk #${fsid} accepts new files whenever it is online.`,
    "disks/replace": ({ fsid }) => `Disk #${fsid} is being replaced. Its files are copied in the background.`,
    "disks/remove": ({ fsid }) => `Disk #${fsid} is removed.`,
    "services/configure": describeSetting,
    "services/switch": ({ switch: service, state, space }) => `${service} is now ${state} in space ${space}.`,
    "members/lead": ({ member }, about = member) => `${about} was asked to become the leader.`,
    "backups/make": () => "The metadata is backed up, and the backup is verified.",
    "upgrade/drain": ({ node }) => `${node} is drained, and can be restarted.`,
    "upgrade/resume": ({ node }) => `${node} serves clients again.`,
    "upgrade/finish": () => "The upgrade is finished.",
    "quota/set": (values, about = values.path) => `The quota of ${about} now has ${describeQuota(values)}.`,
    "quota/remove": ({ path }, about = path) => `The quota of ${about} is removed.`,
    "users/set": ({ name, fullname }) => (fullname ? `${name} is now ${fullname}.` : `${name} has no full name.`),
    "users/disable": ({ name }) => `${name} is disabled.`,
    "users/enable": ({ name }) => `${name} is enabled.`,
    "users/remove": (values) => `${values.name} is removed. ${describeFiles(values)}`,
    "users/archive": ({ name }) => `${name} is removed. The files are in the archive.`,
    "teams/add": ({ name }) => `Team ${name} is added.`,
    "teams/remove": (values) => `Team ${values.name} is removed. ${describeFiles(values)}`,
    "teams/archive": ({ name }) => `Team ${name} is removed. The files are in the archive.`,
    "mappings/add": ({ caller, user }) => `${caller} is mapped to ${user}.`,
    "mappings/remove": () => "The mapping is removed.",
    "bans/add": ({ kind, name }) => `The ${kind} ${name} is banned.`,
    "bans/remove": ({ kind, name }) => `The ${kind} ${name} is no longer banned.`,
    "tokens/revoke": () => "All tokens and links are revoked.",
};

/**
 * Returns the notice for an action that has succeeded, or undefined if the route has none of its own.
 * @param {string} route
 * @param {Values} values
 * @param {string} [about] The name of the action's target.
 */
export const outcomeOf = (route, values, about) => OUTCOMES[route]?.(values, about);

// The users and teams that the instance stores, and credentials.
import { hasAccount, routeOf, session } from "./api.js";
import { action } from "./actions.js";
import { badge, h, hashOf, link, name, table, time } from "./dom.js";
import { quotaField } from "./limits.js";
import { pagedPanel, panel } from "./panels.js";
import { signOnPanel, signOnState } from "./signon.js";

const PAUSE_MS = 10_000;
const INVITATION_CAPTION = "Send this link to the user. It works once, within seven days:";
const OWN_ACCOUNT = "This is your own account. You are logged out, and cannot undo this yourself.";
const LEVELS = { active: "ok", invited: "busy", disabled: "off", suspended: "off" };

/** `user` is the one whose credentials are shown, if any. */
export function accounts(user) {
    if (!hasAccount()) return [];
    const userName = { name: { title: "User name", description: "Small letters, digits, dots and dashes." } };
    const teamName = { name: { title: "Team name", description: "" } };
    const users = pagedPanel({
        title: "Users",
        route: "users",
        search: "User or team",
        tools: action("Add a user", "users/add", {
            fields: { ...userName, quota: quotaField() },
            keep: INVITATION_CAPTION,
        }),
        draw: userTable,
        pause: PAUSE_MS,
    });
    return [
        user && credentials(user),
        users,
        pagedPanel({
            title: "Teams",
            route: "teams",
            search: "Team or member",
            tools: action("Add a team", "teams/add", { fields: { ...teamName, quota: quotaField() } }),
            draw: teamTable,
            pause: PAUSE_MS,
        }),
        signOnPanel(),
    ];
}

function userTable(users) {
    const rowActions = (user) => {
        const options = { about: user.name, given: { name: user.name } };
        const invite = action("Invite", "users/invite", { ...options, keep: INVITATION_CAPTION });
        const ending = (route) =>
            user.uid === session.caller.uid
                ? { ...options, warning: `${OWN_ACCOUNT} ${routeOf(route)["x-eos-warning"]}` }
                : options;
        return [
            invite && h("a.choice", { href: hashOf("people", { user: user.name }) }, "Credentials"),
            invite,
            action("Full name", "users/set", { ...options, fields: { fullname: { value: user["full-name"] } } }),
            user.state === "disabled"
                ? action("Enable", "users/enable", options)
                : action("Disable", "users/disable", ending("users/disable")),
            action("Remove", "users/remove", ending("users/remove")),
            action("Archive", "users/archive", ending("users/archive")),
        ];
    };
    return table(
        [
            ["Name", (user) => [name(user.name), user.role === "admin" && [" ", badge("busy", "administrator")]]],
            ["Full name", (user) => name(user["full-name"] ?? ""), "text.minor"],
            ["State", (user) => [badge(LEVELS[user.state], user.state), signOnState(user)]],
            ["Teams", (user) => name(user.teams), "text"],
            ["Home", (user) => link(name(user.home), "files", { path: user.home }), "text.minor"],
            ["", rowActions, "actions"],
        ],
        users,
        "No users found.",
    );
}

const membersOf = (team) => [
    name(team.members.replaceAll(",", ", ")),
    team.groups && h("small.quiet", " follows ", name(team.groups)),
];

function teamTable(teams) {
    const rowActions = (team) => {
        const options = { about: team.name, given: { name: team.name } };
        return [
            action("Add members", "teams/join", options),
            action("Remove members", "teams/leave", options),
            action("Link to groups", "teams/link", { ...options, fields: { groups: { value: team.groups } } }),
            team.groups && action("Unlink", "teams/unlink", options),
            action("Remove", "teams/remove", options),
            action("Archive", "teams/archive", options),
        ];
    };
    return table(
        [
            ["Name", (team) => name(team.name)],
            ["Members", membersOf, "text"],
            ["Directory", (team) => link(name(team.directory), "files", { path: team.directory }), "text.minor"],
            ["", rowActions, "actions"],
        ],
        teams,
        "No teams found.",
    );
}

/** Shows when and from which address a credential was last used. Without a time, no use is recorded. */
export const lastUse = (seconds, address) =>
    seconds > 0
        ? [time(seconds), address && address !== "-" && h("small.quiet", "from ", name(address))]
        : "not recorded";

/** Lists the credentials of a user, or with "" those of the caller. */
export function credentials(user) {
    function revoke({ id }) {
        const options = { about: id, given: { user, credential: id } };
        return [
            /^(console|login):/.test(id) && action("Log out", "credentials/log-out", options),
            action("Revoke", "credentials/revoke", options),
        ];
    }
    function originOf({ origin = "-" }, all) {
        const label = all.find(({ id }) => id === origin)?.label ?? "another login";
        const parent = label === "browser" ? "another browser" : label;
        return origin !== "-" && h("small.quiet", { title: origin }, "created with ", name(parent));
    }
    const draw = (all) =>
        table(
            [
                ["Credential", (one) => [h("code", name(one.id)), h("small.narrow", name(one.label))], "text"],
                ["Label", (one) => [name(one.label), originOf(one, all)], "text.minor"],
                ["Last use", (one) => lastUse(Date.parse(one.used) / 1000, one.from), "date"],
                ["Created", (one) => one.created, "minor"],
                ["Expires", (one) => one.expires, "minor"],
                ["", revoke, "actions"],
            ],
            all,
            "There are no credentials.",
        );
    return panel({
        title: user ? ["Credentials of ", name(user)] : "Your credentials",
        route: "credentials",
        values: { user },
        tools: user && action("End all credentials", "credentials/revoke-all", { about: user, given: { user } }),
        draw,
        pause: PAUSE_MS,
    });
}

// Accounts that follow the provider of single sign-on: the settings, and warnings of suspensions.
import { action } from "./actions.js";
import { session } from "./api.js";
import { h, name, number, properties, quiet } from "./dom.js";
import { quotaField } from "./limits.js";
import { panel } from "./panels.js";

const PAUSE_MS = 10_000;

/** @param {number | string} days The full days that are left. */
const within = (days) => (Number(days) > 1 ? `within ${days} days` : "within a day");

/** Returns the warning for the current user, whom the node describes with days only if a suspension is near. */
export const suspensionWarning = () =>
    "days-left" in session.caller && [
        h("a", { href: "sso" }, "Sign on again"),
        ` ${within(session.caller["days-left"])}, or your logins, keys and mounts will be suspended. Your files stay.`,
    ];

/**
 * Returns a user's last sign-on and deadline, if the listing has them.
 * @param {Record<string, string>} user
 */
export function signOnState({ "signed-on": date = "-", "days-left": days = "-", "unknown-groups": problem = "-" }) {
    const parts = [
        date !== "-" && `signed on ${date}`,
        days !== "-" && `must sign on ${within(days)}`,
        problem !== "-" && `groups unknown: ${problem}`,
    ].filter(Boolean);
    return parts.length > 0 && h("small.quiet", ` ${parts.join(", ")}`);
}

export const signOnPanel = () => panel({ title: "Single sign-on", route: "sso", draw: status, pause: PAUSE_MS });

/** @param {Record<string, any>[]} records */
function status([sso]) {
    const fields = { groups: { value: sso.groups }, days: { value: sso.days }, quota: quotaField(sso.quota) };
    const admit = action("Admit groups", "sso/enable", { fields });
    if (sso.state === "off")
        return [quiet("Single sign-on creates no users, and suspends nobody."), h("div.buttons", admit)];
    return [
        properties([
            ["Admitted groups", name(sso.groups)],
            ["Quota of new homes", sso.quota],
            ["Days without a sign-on", sso.days > 0 ? number(sso.days) : "no limit"],
            sso.days > 0 && ["Provider last reached", sso.reached],
            ["Users", `${number(sso.users)} of at most ${number(sso["max-users"])}`],
            ["Suspended soon", number(sso.warned)],
            ["Suspended", number(sso.suspended)],
            sso["unknown-groups"] > 0 && ["Groups unknown", number(sso["unknown-groups"])],
        ]),
        h("div.buttons", admit, action("Stop following the provider", "sso/disable")),
    ];
}

// The page on which a user gives a sync client access.
import { act, session } from "./api.js";
import { button, go, h, link, name, properties, slowButton, time, update } from "./dom.js";

/** @param {URLSearchParams} query */
export function device(query) {
    const request = query.get("request") ?? "";
    const problem = h("p.problem", { role: "alert" });
    const content = h("div");
    const fail = (/** @type {Error} */ error) => update(problem, error.message);

    function granted() {
        update(problem);
        content.replaceChildren(
            h("p", h("strong", "The device has access."), " You can close this page and return to the client."),
            h("p", "To end its access, remove its password on your ", link("account page", "account"), "."),
        );
    }

    /** @param {{ device: string, address: string, asked: number, here: boolean }} login */
    function ask({ device: label, address, asked, here }) {
        const grant = () => act("session/grant", { request }).then(granted, fail);
        content.replaceChildren(
            h("p", "This device asks to read and change all files of ", h("strong", name(session.caller.user)), "."),
            properties([
                ["Calls itself", name(label)],
                ["Address", `${address} (${here ? "the same as" : "not that of"} this browser)`],
                ["Asked at", time(asked)],
            ]),
            h("p.caution", "Go on only if you have just started this login yourself. Anybody can send such a link."),
            h(
                "div.buttons",
                button("Cancel", () => go("files")),
                slowButton("Grant access", grant, "primary"),
            ),
        );
    }

    act("session/device", { request }).then(({ records }) => ask(records[0]), fail);
    return h("section.login.wide", h("h2", "Connect a sync client"), problem, content);
}

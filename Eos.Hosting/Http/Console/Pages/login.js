import { act } from "./api.js";
import { h, link, quiet, update } from "./dom.js";

/** why: what has gone wrong before, if anything.  enter: is called after a login. */
export function login(why, enter) {
    const problem = h("p.problem", { role: "alert" }, why);
    const token = h("input", { name: "token", type: "password", required: true, autocomplete: "off" });

    async function logIn(event, values) {
        event.preventDefault();
        try {
            await act("session/login", values);
            await enter();
        } catch (refusal) {
            update(problem, refusal.message);
        }
    }

    return h(
        "section.login.wide",
        h("h2", "Log in"),
        problem,
        h("p", "Run this where you use eos, and open the link that it prints:"),
        h("code.command", "eos console"),
        h(
            "form",
            { onsubmit: (event) => logIn(event, { token: token.value }) },
            h("label", "Or with a token", token),
            h(
                "div.buttons",
                h("button", { type: "button", onclick: (event) => logIn(event, {}) }, "Use certificate or Kerberos"),
                h("button.primary", "Log in with the token"),
            ),
        ),
        quiet("Without a login you see the ", link("files", "files"), " that everybody may read."),
    );
}

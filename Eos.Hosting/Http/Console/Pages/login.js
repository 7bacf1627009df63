import { act } from "./api.js";
import { h, link, quiet, update } from "./dom.js";

/** Shows the login page with the previous error, if any, and calls `enter` after a successful login. */
export function login(previousError, enter) {
    const problem = h("p.problem", { role: "alert" }, previousError);
    const token = h("input", { name: "token", type: "password", required: true, autocomplete: "off" });

    async function logIn(event, values) {
        event.preventDefault();
        try {
            await act("session/login", values);
            await enter();
        } catch (error) {
            update(problem, error.message);
        }
    }

    return h(
        "section.login.wide",
        h("h2", "Log in"),
        problem,
        h("p", "Run this command in a terminal, then open the link that it prints:"),
        h("code.command", "eos console"),
        h(
            "form",
            { onsubmit: (event) => logIn(event, { token: token.value }) },
            h("label", "Or enter a token", token),
            h(
                "div.buttons",
                h("button", { type: "button", onclick: (event) => logIn(event, {}) }, "Use certificate or Kerberos"),
                h("button.primary", "Log in with token"),
            ),
        ),
        quiet("Without logging in, you can browse the ", link("files", "files"), " that are public."),
    );
}

import { act, read } from "./api.js";
import { h, link, name, quiet, update } from "./dom.js";

const field = (name, type, autocomplete) => h("input", { name, type, required: true, autocomplete });

/** Returns the place for errors, and a submit handler that sends what `values` returns. */
function submitting(previousError, enter) {
    const problem = h("p.problem", { role: "alert" }, previousError);
    const submit = (values) => async (event) => {
        event.preventDefault();
        try {
            await act("session/login", values());
            await enter();
        } catch (error) {
            update(problem, error.message);
        }
    };
    return [problem, submit];
}

/** The link stays hidden unless the node has an identity provider. */
function singleSignOn(query = {}) {
    const choice = h("a.choice", { href: `sso?${new URLSearchParams(query)}`, hidden: true }, "Single sign-on");
    read("session/methods").then(
        ({ records }) => (choice.hidden = !records[0].sso),
        () => {},
    );
    return choice;
}

/** Shows the login page with the previous error, if any, and calls `enter` after a successful login. */
export function login(previousError, mayBrowse, enter) {
    const [problem, submit] = submitting(previousError, enter);
    const user = field("user", "text", "username");
    const password = field("password", "password", "current-password");
    const token = field("token", "password", "off");
    return h(
        "section.login.wide",
        h("h2", "Log in"),
        problem,
        h(
            "form",
            { onsubmit: submit(() => ({ user: user.value.trim(), password: password.value })) },
            h("label", "User", user),
            h("label", "Password", password),
            h("div.buttons", singleSignOn(), h("button.primary", "Log in with password")),
        ),
        h("p", "Or run this command in a terminal, then open the link that it prints:"),
        h("code.command", "eos console"),
        h(
            "form",
            { onsubmit: submit(() => ({ token: token.value })) },
            h("label", "Or enter a token", token),
            h(
                "div.buttons",
                h("button", { type: "button", onclick: submit(() => ({})) }, "Use certificate or Kerberos"),
                h("button", "Log in with token"),
            ),
        ),
        mayBrowse && quiet("Without logging in, you can browse the ", link("files", "files"), " that are public."),
    );
}

/** Shows the page of an invitation link. `current` is the user who is logged in, if any. */
export function invited(invitation, current, enter) {
    const [problem, submit] = submitting("", enter);
    const password = field("password", "password", "new-password");
    const repeated = field("repeated", "password", "new-password");

    const user = h("input", { name: "user", readonly: true, autocomplete: "username" });
    const userField = h("label", { hidden: true }, "Your user name", user);
    const heading = h("h2", "Accept the invitation");
    act("session/invitation", { invitation }).then(
        ({ records: [invitee] }) => {
            update(heading, "Accept the invitation for ", name(invitee.user));
            user.value = invitee.user;
            userField.hidden = false;
        },
        (error) => update(problem, error.message),
    );

    function values() {
        if (password.value !== repeated.value) throw new Error("The passwords differ.");
        return { invitation, password: password.value };
    }

    return h(
        "section.login.wide",
        heading,
        current && h("p.caution", `You are ${current}. This invitation logs you in as the user that it is for.`),
        problem,
        h(
            "form",
            { onsubmit: submit(values) },
            userField,
            h("label", "Choose a password", password, h("small.quiet", "At least 8 characters.")),
            h("label", "Repeat it", repeated),
            h("div.buttons", singleSignOn({ invitation }), h("button.primary", "Set the password")),
        ),
    );
}

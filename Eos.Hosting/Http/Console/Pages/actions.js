// Action dialogs are generated from a route's OpenAPI description and show the equivalent command.
import { NEW_READERS, act, commandOf, may, previewOf, routeOf } from "./api.js";
import { h, name, sentences, update } from "./dom.js";
import { inConsoleTerms } from "./hints.js";
import { outcomeOf } from "./outcomes.js";
import { refreshPanels } from "./panels.js";

const NOTICE_MS = 6000;

/** A notice with a button stays longer, to leave time for pressing it. */
const OFFER_MS = 20_000;

/** Shows a notice for a few seconds. `offer` is a button, as { label, run }. */
export function notify(text, offer) {
    function onclick() {
        notice.remove();
        offer.run();
    }
    const notice = h("p", h("span", text), offer && h("button", { type: "button", onclick }, offer.label));
    document.querySelector("#notices").append(notice);
    setTimeout(() => notice.remove(), offer ? OFFER_MS : NOTICE_MS);
}

/** Returns a button that copies a text. Browsers offer the clipboard only over TLS and on localhost. */
export function copyButton(text, kind = "") {
    async function onclick({ currentTarget }) {
        await navigator.clipboard.writeText(text);
        update(currentTarget, "Copied");
    }
    return navigator.clipboard && h(`button.${kind}`, { type: "button", onclick }, "Copy");
}

/**
 * Returns a function like act() that asks before a move or a restore gives an entry new readers. It remembers the
 * answer, so that several entries with the same new readers need one question.
 */
export function askingAct() {
    const answers = new Map();
    return async (route, values) => {
        if (!("readers" in schemaOf(route).properties)) return act(route, values);
        try {
            return await act(route, { ...values, readers: "refuse" });
        } catch (error) {
            if (error.reason !== NEW_READERS) throw error;
            const { path, readers } = describeNewReaders(error.message);
            if (!answers.has(readers)) {
                const warning = `This gives access to ${readers}.`;
                const choices = ["Cancel", "Give access"];
                answers.set(readers, await choose({ title: "New readers", about: path, warning, choices }));
            }
            if (answers.get(readers) === "Cancel") throw new Error(`Cancelled, because of new readers: ${readers}.`);
            return act(route, values);
        }
    };
}

/** Splits the node's message for display. The question is asked even if the message has another form. */
function describeNewReaders(text) {
    const parts = text.match(/^(.*): could then also be read by ([^()\n]*[^()\s])/) ?? [];
    const [, path = text, readers = "new readers"] = parts;
    return { path, readers };
}

const schemaOf = (route) => routeOf(route).requestBody.content["application/json"].schema;

/** Returns a button that opens a route's dialog, or false if the user lacks permission. */
export const action = (label, route, options = {}) =>
    may(route) && h("button", { type: "button", onclick: () => ask(route, options) }, label);

/**
 * Opens a route's dialog. `about` names the target, and `given` holds values that the user is not asked for.
 * `fields` overrides inputs by parameter: `value` is the initial value, `options` returns pairs of a value and its
 * text, `repeats` asks for a password twice, and `send` converts what was typed.
 * `present` shows the response in its own way.
 * `empty` is what a field sends if nothing is typed.
 * If `keep` is set, the response, or what `extract` finds in it, is shown for copying under that caption.
 * `done` is called on success, with the values and the response.
 * `outcome` is the notice for a command that prints nothing.
 */
export function ask(route, { title, about, given = {}, fields = {}, warning, done, ...output }) {
    const { present, keep, extract, outcome = "done" } = output;
    const description = routeOf(route);
    const schema = schemaOf(route);
    const inputs = Object.entries(schema.properties)
        .filter(([key]) => !(key in given) && key !== "readers")
        .map(([key, field]) => inputOf(key, { ...field, required: schema.required?.includes(key), ...fields[key] }));
    const values = () => ({ ...given, ...Object.fromEntries(inputs.map((input) => input.read())) });
    const command = h("code.command", commandOf(route, values()));
    title ??= description.summary;
    const cost = h("p.cost", { role: "status" });

    /** Shows what the action would cost. Resolves to whether that is harmful, and was not shown before. */
    async function showCost() {
        const preview = await previewOf(route, values());
        const text = preview && (preview.harmful || inputs.length === 0) ? sentences(preview.text) : "";
        const isNew = text !== cost.textContent;
        update(cost, text);
        cost.classList.toggle("caution", !!preview?.harmful);
        return isNew && !!preview?.harmful;
    }

    let pendingCost = inputs.length === 0 && showCost().finally(() => (pendingCost = false));

    const dialog = confirm({
        title,
        warning: warning ?? description["x-eos-warning"],
        about,
        content: [inputs, cost, description["x-eos-command"] && command],
        run: async () => {
            if (await (inputs.length > 0 ? showCost() : pendingCost)) throw new Error(`Choose "${title}" again to go on.`);
            const { message } = await askingAct()(route, values());
            if (present) await present(message);
            else if (keep) showToCopy(keep, extract?.(message) ?? message);
            else notifyOutcome(message, `${title}: ${outcome}`, outcomeOf(route, values(), about));
            done?.(values(), message);
            refreshPanels();
        },
    });
    dialog.oninput = () => update(command, commandOf(route, values()));
}

/**
 * Shows the route's own notice, or else the last line of the command's output. Warnings, and the notes that name the
 * affected keys, get notices that stay longer.
 */
function notifyOutcome(message, fallback, notice) {
    const lines = inConsoleTerms(message).split("\n");
    const notes = lines.filter((line) => /^(note: .* keys |warning: )/.test(line));
    for (const note of notes) notify(note.replace(/^\w+: /, ""), { label: "OK", run() {} });
    notify(notice ?? (lines.findLast((line) => !notes.includes(line))?.replace(/^success: /, "") || fallback));
}

/**
 * Shows a dialog that closes once run() succeeds. If it has a warning and no inputs, Enter cancels.
 * onEnd() is called once the dialog is closed and run() has returned.
 * @param {Record<string, any>} options
 */
export function confirm({ title, heading = title, about, warning, content, run, onEnd }) {
    const problem = h("p.problem", { role: "alert" });
    const submit = h(`button.${warning ? "danger" : "primary"}`, title);
    const cancel = h("button", { type: "button", onclick: () => dialog.close() }, "Cancel");
    const buttons = h("div.buttons", cancel, submit);
    const form = h(
        "form",
        { onsubmit },
        h("h2", heading),
        about && h("p.about", name(about)),
        warning && h("p.caution", warning),
        content,
        problem,
        buttons,
    );
    const dialog = open(title, form);
    dialog.addEventListener("close", () => submit.disabled || onEnd?.());
    (form.querySelector("input, select, textarea") ?? (warning ? cancel : submit)).focus();
    return dialog;

    async function onsubmit(event) {
        event.preventDefault();
        submit.disabled = true;
        update(problem);
        const error = await Promise.resolve()
            .then(run)
            .then(
                () => null,
                (failure) => failure,
            );
        submit.disabled = false;
        if (!dialog.open) {
            if (error) notify(`${title}: ${error.message}`);
            onEnd?.();
        } else if (error) update(problem, error.message);
        else dialog.close();
    }
}

/** Asks a question, and resolves to the label that was clicked. The first is the default, also for Escape. */
export function choose({ title, about, warning, choices }) {
    const buttons = choices.map((label) => h("button", { type: "button", onclick: () => dialog.close(label) }, label));
    const text = [h("h2", title), h("p.about", name(about)), h("p.caution", warning)];
    const dialog = open(title, text, h("div.buttons", buttons));
    return new Promise((resolve) => dialog.addEventListener("close", () => resolve(dialog.returnValue || choices[0])));
}

function inputOf(key, field) {
    const { title, description, required, options, empty = "", send = (typed) => typed } = field;
    const input = controlOf(key, field);
    const hint = description && h("small.quiet", description);
    const label = h("label", h("span", title, !required && !options && h("span.quiet", " (optional)")), input, hint);
    const element = field.repeats ? h("div", label, repetitionOf(input)) : label;
    element.read = () => [key, input.value ? send(input.value) : empty];
    return element;
}

function controlOf(key, { enum: choices, options = () => choices?.map((one) => [one, one]), format, required, value }) {
    const option = ([one, text]) => h("option", { value: one, selected: one === value }, text);
    const pairs = options();
    if (pairs) return h("select", { name: key }, pairs.map(option));
    const attributes = { name: key, required, autocomplete: "off", spellcheck: "false" };
    if (format === "json") return h("textarea", { ...attributes, rows: 12 }, value);
    return h("input", { ...attributes, type: format === "password" ? format : undefined, value });
}

/** Returns the field that repeats a new password. The form cannot be sent while the two differ. */
function repetitionOf(password) {
    const repeated = h("input", { name: "repeated", type: "password", required: true, autocomplete: "new-password" });
    const compare = () => repeated.setCustomValidity(repeated.value === password.value ? "" : "The passwords differ.");
    for (const input of [password, repeated]) input.addEventListener("input", compare);
    return h("label", "Repeat it", repeated);
}

/** Shows content in a dialog that has only a Close button. */
export function show(title, ...content) {
    const close = h("button", { type: "button", onclick: () => dialog.close() }, "Close");
    const dialog = open(title, h("h2", name(title)), content, h("div.buttons", close));
    return dialog;
}

function showToCopy(sentence, text) {
    const field = h("textarea", { readonly: true, rows: 5, "aria-label": sentence }, text);
    const close = h("button", { type: "button", onclick: () => dialog.close() }, "Close");
    const copy = copyButton(text, "primary");
    const dialog = open(sentence, h("p", sentence), field, h("div.buttons", close, copy));
    field.select();
}

function open(title, ...content) {
    const dialog = h("dialog", { "aria-label": title, onclose: () => dialog.remove() }, content);
    document.body.append(dialog);
    dialog.showModal();
    return dialog;
}

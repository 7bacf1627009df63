// node browse.js STEP…: drives Chromium through its pipe, which works from any network namespace.
// Steps: open:URL, see:TEXT, type:FIELD=TEXT, click:LABEL, run:COMMAND and shoot:NAME.
const { spawn, execSync } = require("node:child_process");
const { existsSync, mkdtempSync, writeFileSync } = require("node:fs");
const { setTimeout: pause } = require("node:timers/promises");

const flags = "headless no-sandbox disable-gpu no-proxy-server ignore-certificate-errors remote-debugging-pipe".split(" ");
// These parts of the browser take more time to start than the page under test.
const unused = "extensions background-networking component-update component-extensions-with-background-pages sync";
const args = [
    ...flags.map((flag) => `--${flag}`),
    ...unused.split(" ").map((part) => `--disable-${part}`),
    "--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup",
    "--no-first-run",
    `--user-data-dir=${mkdtempSync("/mnt/browser-")}`,
    "about:blank",
];
const [, , , requests, answers] = spawn("chromium", args, { stdio: ["ignore", "ignore", "ignore", "pipe", "pipe"] }).stdio;
const pending = new Map();
let session;
let buffer = "";

answers.setEncoding("utf8").on("data", (chunk) => {
    const messages = (buffer + chunk).split("\0");
    buffer = messages.pop();
    for (const { id, result } of messages.map((text) => JSON.parse(text))) pending.get(id)?.(result);
});

function call(method, params) {
    const id = pending.size + 1;
    requests.write(`${JSON.stringify({ id, method, params, sessionId: session })}\0`);
    return new Promise((resolve) => pending.set(id, resolve));
}

async function evaluate(action, argument) {
    const expression = `(${action})(${JSON.stringify(argument)})`;
    return (await call("Runtime.evaluate", { expression, returnByValue: true }))?.result.value === true;
}

const IN_PAGE = {
    see: (text) => document.body.innerText.includes(text),
    type(pair) {
        const [name, value] = pair.split(/=(.*)/);
        document.querySelector(`[name=${name}]`).value = value;
        return true;
    },
    click(label) {
        [...document.querySelectorAll("a:not([hidden]), button")].find((one) => one.innerText === label).click();
        return true;
    },
};

/** Saves a wide and a narrow picture of the page if the repository has the folder artifacts/screenshots. */
async function shoot(name) {
    const folder = "/mnt/repository/artifacts/screenshots";
    if (!existsSync(folder)) return;
    for (const [width, suffix] of [[375, "-narrow"], [800, ""]]) {
        await call("Emulation.setDeviceMetricsOverride", { width, height: 520, deviceScaleFactor: 1, mobile: false });
        const { data } = await call("Page.captureScreenshot");
        writeFileSync(`${folder}/${name}${suffix}.png`, data, "base64");
    }
}

async function perform(step) {
    const [verb, argument] = step.split(/:(.*)/s);
    if (verb === "open") return call("Page.navigate", { url: argument });
    if (verb === "shoot") return shoot(argument);
    if (verb === "run") return execSync(argument);
    for (const end = Date.now() + 120_000; !(await evaluate(IN_PAGE[verb].toString().replace(/^(\w+)\(/, "function ("), argument)); await pause(100))
        if (Date.now() > end) {
            const page = await call("Runtime.evaluate", { expression: "location + document.body.innerText" });
            throw new Error(`${step} has failed on ${page.result.value}`);
        }
}

async function main() {
    const { targetId } = await call("Target.createTarget", { url: "about:blank" });
    session = (await call("Target.attachToTarget", { targetId, flatten: true })).sessionId;
    try {
        for (const step of process.argv.slice(2)) await perform(step);
    } finally {
        session = undefined;
        call("Browser.close");
    }
}

main();

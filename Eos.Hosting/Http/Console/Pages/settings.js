// The settings that programs need, as blocks to paste into a shell.
import { copyButton, show } from "./actions.js";
import { quote, read, session } from "./api.js";
import { h, quiet } from "./dom.js";

/** @typedef {{ node: string, webdav: string, s3: string, proxied: boolean }} Addresses */

/** @returns {Promise<Addresses>} */
export const readAddresses = async () => (await read("session/clients")).records[0];

/** @param {unknown[]} lines The lines of a shell script. Those that are false are left out. */
export function script(...lines) {
    const text = lines.flat().filter(Boolean).join("\n");
    return h("div.script", h("pre", { tabindex: 0 }, text), copyButton(text));
}

/**
 * Returns the fingerprint of the instance's own certificate authority, unless a proxy shows another certificate.
 * @param {Addresses} addresses
 * @returns {string}
 */
export const authorityOf = (addresses) => (addresses.proxied ? "" : (session.nodes[0]?.authority ?? ""));

/** Returns the lines that lead an S3 client to this instance, and store its certificate authority if needed. */
async function s3Settings() {
    const addresses = await readAddresses();
    const lines = [`export AWS_ENDPOINT_URL=${quote(addresses.s3)}`, "export AWS_DEFAULT_REGION=us-east-1"];
    const fingerprint = addresses.s3.startsWith("https:") && authorityOf(addresses).replace(/\W/g, "");
    if (!fingerprint) return lines;

    const response = await fetch("/ca.pem");
    if (!response.ok) throw new Error("The certificate authority cannot be read.");
    return [
        ...lines,
        // The file ca.pem may be that of another instance, to which the user has logged in.
        `export AWS_CA_BUNDLE=~/.config/eos/ca-${fingerprint.slice(-12)}.pem`,
        "mkdir -p ~/.config/eos",
        `echo ${quote((await response.text()).trim())} > "$AWS_CA_BUNDLE"`,
    ];
}

/**
 * Shows a key with everything else that an S3 client needs.
 * @param {string} message The output of a command that prints a key.
 */
export async function showKey(message) {
    // The command quotes only a secret with spaces or letters outside ASCII.
    const key = [...message.matchAll(/^(AWS_\w+)=(.*)$/gm)].map(
        ([, variable, value]) => `export ${variable}=${/^[!-~]+$/.test(value) ? quote(value) : value}`,
    );
    const settings = await s3Settings().catch((error) => error);
    const hasFailed = settings instanceof Error;
    show(
        "Your S3 settings",
        quiet("Paste this block into a shell, and then run a command such as ", h("code", "aws s3 ls"), "."),
        script(key, "unset AWS_SESSION_TOKEN", !hasFailed && settings),
        hasFailed && h("p.problem", `The endpoint is missing. ${settings.message} Show the key again under Account.`),
    );
}

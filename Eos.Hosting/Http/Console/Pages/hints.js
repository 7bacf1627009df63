// The node's messages advise commands. For display, these are replaced by the places in the console that do the same.

/** @type {[RegExp, string][]} */
const PLACES = [
    [/; see 'eos user ls'(?: and 'eos team ls')?|; 'eos (?:user|team) ls' lists the \w+/g, ""],
    [/; see 'eos share ls'|; 'eos share ls' lists yours/g, ""],
    [/with 'eos share rm'/g, 'under "Shared by me"'],
    [/'eos share rm' ends/g, '"Remove" in the Share dialog ends'],
    [/use 'eos share add'/g, 'choose "Share"'],
    [/'eos permissions who'/g, '"Who has access" in the Share dialog'],
    [/run 'eos chmod (\d+) .*', which also/g, 'change its mode to $1 under "Details", which also'],
    [/'eos user credentials' and 'eos user revoke'/g, 'your credentials under "Account"'],
    [/'eos s3 key rotate' replaces/g, '"New secret" replaces'],
    [/'eos recycle purge(?: --team \S+)? --preview' shows/g, "the recycle bin shows"],
    [/with 'eos recycle purge(?: --team [^\s']+)?'/g, "in the recycle bin"],
    [/'eos recycle (?:ls -H|purged)'/g, "the recycle bin"],
    [/'eos snapshot history PATH' lists/g, '"Details" lists'],
    [/ \('eos (?:quota set|user set) [^']*'\)/g, ""],
];

/** @param {string} message */
export const inConsoleTerms = (message) =>
    PLACES.reduce((text, [command, place]) => text.replace(command, place), message);

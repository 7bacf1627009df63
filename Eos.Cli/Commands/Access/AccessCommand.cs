using System.CommandLine;

namespace Eos.Cli.Commands;

/// <summary>The <c>access</c> command, which controls who may use the instance and at what rate.</summary>
internal static class AccessCommand
{
    public static Command Build(Session session) =>
        new("access", "Manage access to the instance: bans, allow lists, redirects, stalls and rate limits.")
        {
            VerbWithArguments(
                session,
                "ban",
                "Ban a user, group, host, domain or token.",
                "user|group|host|domain|token NAME"
            ),
            VerbWithArguments(session, "unban", "Remove a ban.", "user|group|host|domain|token NAME"),
            VerbWithArguments(
                session,
                "allow",
                "Add an entry to an allow list. Only allowed clients can then use the instance.",
                "user|group|host|domain|token NAME. A client must be on one of these lists and connect from "
                    + "an allowed domain. With `domain -`, either condition is sufficient."
            ),
            VerbWithArguments(
                session,
                "unallow",
                "Remove an entry from an allow list.",
                "user|group|host|domain|token NAME"
            ),
            VerbWithArguments(
                session,
                "set",
                "Redirect, stall (delay) or rate-limit client requests.",
                "redirect HOST[:PORT[:MS[:HTTP-PORT]]] [r|w|ENOENT|ENONET|ENETUNREACH] | stall SECONDS [type] | "
                    + "limit N rate:user|group:NAME:COUNTER | limit N threads:NAME"
            ),
            VerbWithArguments(
                session,
                "rm",
                "Remove a redirect, stall or limit.",
                "redirect [type] | stall [type] | limit KEY"
            ),
            VerbWithArguments(
                session,
                "stallhosts",
                "Select the hosts that are stalled or exempt from stalls.",
                "add|remove stall|nostall PATTERN"
            ),
            Reports.Verb(
                session,
                "access",
                "ls",
                "List all access rules.",
                [],
                [Symbols.Flag("-n", "Show numeric user and group ids.")]
            ),
        };

    private static Command VerbWithArguments(Session session, string verb, string description, string usage) =>
        Reports.Verb(
            session,
            "access",
            verb,
            description,
            [new Argument<string[]>("arguments") { Arity = ArgumentArity.OneOrMore, Description = usage }]
        );
}

using System.CommandLine;
using static Eos.Cli.Commands.Symbols;

namespace Eos.Cli.Commands;

/// <summary>The <c>sso</c> command, with which accounts follow the provider of single sign-on.</summary>
internal static class SignOnCommand
{
    public static Command Build(Session session) =>
        new("sso", "Let accounts follow the provider of single sign-on.")
        {
            Reports.Verb(
                session,
                "sso",
                "enable",
                "Create users for the members of groups at their first sign-on, and suspend those who have left. "
                    + "Replaces the earlier groups, and keeps the options that are omitted.",
                [Groups()],
                [
                    Value(
                        "--days",
                        "Suspend after this many days without a sign-on (default: 90; 0: never).",
                        "number"
                    ),
                    Value("--quota", "The volume limit of new homes on disk (default: 100G).", "bytes"),
                    Value("--files", "The file count limit of new homes (default: 1M).", "number"),
                ]
            ),
            Reports.Verb(session, "sso", "disable", "Stop creating users, changing teams and suspending accounts."),
            Reports.Verb(session, "sso", "status", "Print the settings, the issuers and the numbers of users."),
            Reports.Verb(
                session,
                "sso",
                "rebind",
                "Bind all users of an issuer to its new URL.",
                [
                    new Argument<string>("old") { Description = "The earlier URL, as `sso status` prints it." },
                    new Argument<string>("new") { Description = "The URL that is now in `eos.oidc.issuer`." },
                ]
            ),
            Reports.Verb(
                session,
                "sso",
                "unbind",
                "Make a user a local one, which lifts a suspension. For a removed user, allow a new account.",
                [new Argument<string>("name") { Description = "A user name." }]
            ),
        };

    public static Argument<string[]> Groups() =>
        new("group") { Arity = ArgumentArity.OneOrMore, Description = "Groups, exactly as the provider names them." };
}

using System.CommandLine;
using static Eos.Cli.Commands.Symbols;

namespace Eos.Cli.Commands;

/// <summary>The <c>vid</c> command, which manages identity mapping, impersonation and anonymous access.</summary>
internal static class VidCommand
{
    public static Command Build(Session session) =>
        new("vid", "Manage the rules that map clients to users and groups (virtual identities).")
        {
            Reports.Verb(
                session,
                "vid",
                "ls",
                "List the identity mapping rules.",
                [],
                [
                    Flag("-u", "Show user memberships."),
                    Flag("-g", "Show group memberships."),
                    Flag("-s", "Show sudoers."),
                    Flag("-U", "Show user mappings."),
                    Flag("-G", "Show group mappings."),
                    Flag("-y", "Show trusted proxy hosts."),
                    Flag("-a", "Show authentication protocols."),
                    Flag("-N", "Show the public access level."),
                    Flag("-l", "Show geotags."),
                    Flag("-n", "Show numeric user and group ids."),
                ]
            ),
            VerbWithArguments(
                session,
                "set",
                "Set an identity mapping, role membership, sudo privilege or client geotag.",
                "membership UID -uids a,b | -gids a,b | +sudo | -sudo; map -sss|-unix|-https|… PATTERN vuid:U "
                    + "vgid:G; geotag ADDRESS-PREFIX TAG"
            ),
            VerbWithArguments(session, "rm", "Remove a rule.", "A KEY from `vid ls`, or membership UID"),
            VerbWithArguments(
                session,
                "enable",
                "Enable an authentication protocol.",
                "krb5|gsi|https|sss|unix|grpc|ztn"
            ),
            VerbWithArguments(
                session,
                "disable",
                "Disable an authentication protocol. Its clients are mapped to the user nobody.",
                "krb5|gsi|https|sss|unix|grpc|ztn"
            ),
            VerbWithArguments(
                session,
                "add",
                "Add a trusted proxy host. The user identities that it reports are accepted without credentials.",
                "gateway HOST [protocol]"
            ),
            VerbWithArguments(session, "remove", "Remove a trusted proxy host.", "gateway HOST [protocol]"),
            VerbWithArguments(
                session,
                "publicaccesslevel",
                "Limit the directory depth that unauthenticated clients can access.",
                "LEVEL: unauthenticated clients have no access at this depth or deeper."
            ),
            VerbWithArguments(session, "anonymous", "Serve or refuse callers that have no credentials.", "on|off"),
            VerbWithArguments(
                session,
                "tokensudo",
                "Select the connections on which the bearer of a token acts as the user named in it.",
                "always|encrypted|strong|never"
            ),
        };

    private static Command VerbWithArguments(Session session, string verb, string description, string usage) =>
        Reports.Verb(
            session,
            "vid",
            verb,
            description,
            [new Argument<string[]>("arguments") { Arity = ArgumentArity.OneOrMore, Description = usage }]
        );
}

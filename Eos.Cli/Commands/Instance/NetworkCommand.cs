using System.CommandLine;

namespace Eos.Cli.Commands;

/// <summary>The <c>network</c> command, which decides what other machines may do.</summary>
internal static class NetworkCommand
{
    public static Command Build(Session session) =>
        new("network", "Decide who may connect, and how.")
        {
            Reports.Verb(session, "network", "status", "Print the settings."),
            Reports.Verb(
                session,
                "network",
                "plain",
                "Serve or refuse other machines that connect without TLS.",
                [State()]
            ),
            Reports.Verb(
                session,
                "network",
                "copies",
                "Allow or forbid copies that a node makes from or to another server.",
                [
                    State(),
                    new Argument<string[]>("networks")
                    {
                        Arity = ArgumentArity.ZeroOrMore,
                        Description = "The private networks to allow beside public addresses, such as 10.1.0.0/16.",
                    },
                ]
            ),
            Reports.Verb(
                session,
                "network",
                "realms",
                "Set the realms that a web front end may add to the names of users.",
                [
                    new Argument<string[]>("realms")
                    {
                        Arity = ArgumentArity.OneOrMore,
                        Description = "Realms such as EXAMPLE.ORG, or none.",
                    },
                ]
            ),
            Reports.Verb(session, "network", "protect-redis", "Require the Redis password of every client, for good."),
        };

    private static Argument<string> State() => new("state") { Description = "on or off." };
}

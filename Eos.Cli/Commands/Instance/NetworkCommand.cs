using System.CommandLine;

namespace Eos.Cli.Commands;

/// <summary>The <c>network</c> command, which allows traffic without TLS and third-party copies.</summary>
internal static class NetworkCommand
{
    public static Command Build(Session session) =>
        new("network", "Allow or forbid traffic without TLS, and third-party copies.")
        {
            Reports.Verb(session, "network", "status", "Print both settings."),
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
        };

    private static Argument<string> State() => new("state") { Description = "on or off." };
}

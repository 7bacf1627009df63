using System.CommandLine;

namespace Eos.Cli.Commands;

/// <summary>The <c>route</c> command, which redirects path prefixes to other instances.</summary>
internal static class RouteCommand
{
    public static Command Build(Session session) =>
        new("route", "Manage routes that redirect paths to other instances.")
        {
            Reports.Verb(
                session,
                "route",
                "ls",
                "List the routes.",
                [
                    new Argument<string?>("path")
                    {
                        Arity = ArgumentArity.ZeroOrOne,
                        Description = "Print only this route.",
                    },
                ]
            ),
            Reports.Verb(
                session,
                "route",
                "link",
                "Redirect requests for paths under PATH to another instance.",
                [
                    new Argument<string>("path"),
                    new Argument<string>("endpoints")
                    {
                        Description = "A comma-separated list of host[:port[:http-port]].",
                    },
                ]
            ),
            Reports.Verb(session, "route", "unlink", "Remove a route.", [new Argument<string>("path")]),
        };
}

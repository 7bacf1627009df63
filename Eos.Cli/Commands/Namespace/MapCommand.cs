using System.CommandLine;

namespace Eos.Cli.Commands;

/// <summary>The <c>map</c> command, which maps one path prefix to another for all clients.</summary>
internal static class MapCommand
{
    public static Command Build(Session session) =>
        new("map", "Manage path mappings.")
        {
            Reports.Verb(session, "map", "ls", "List the mappings."),
            Reports.Verb(
                session,
                "map",
                "link",
                "Map all paths below SOURCE to paths below DESTINATION.",
                [new Argument<string>("source"), new Argument<string>("destination")]
            ),
            Reports.Verb(session, "map", "unlink", "Remove a mapping.", [new Argument<string>("source")]),
        };
}

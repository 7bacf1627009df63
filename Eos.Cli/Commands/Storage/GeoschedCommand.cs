using System.CommandLine;
using Eos.Cli;

namespace Eos.Cli.Commands;

/// <summary>The <c>geosched</c> commands, which control the placement of new replicas by geotag.</summary>
internal static class GeoschedCommand
{
    public static Command Build(Session session) =>
        new("geosched", "Manage replica placement by geotag.")
        {
            Reports.Verb(
                session,
                "geosched",
                "show",
                "List the filesystems by group and geotag.",
                [Arguments("`tree`, optionally followed by a group.")]
            ),
            Reports.Verb(
                session,
                "geosched",
                "disabled",
                "Exclude geotags from the placement of new replicas.",
                [Arguments("`show`, or `add` or `rm` followed by GEOTAG plct GROUP. Use * to match all.")],
                preview: Preview.OfStorage(session, "geosched", "disabled")
            ),
        };

    private static Argument<string[]> Arguments(string description) =>
        new("arguments") { Arity = ArgumentArity.OneOrMore, Description = description };
}

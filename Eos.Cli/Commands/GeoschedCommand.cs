using System.CommandLine;
using Eos.Cli;

namespace Eos.Cli.Commands;

/// <summary>`geosched …`: where new copies may go.</summary>
internal static class GeoschedCommand
{
    public static Command Build(Session session) =>
        new("geosched", "Where filesystems stand, and which places get new copies.")
        {
            Reports.Verb(
                session,
                "geosched",
                "show",
                "List the filesystems by group and geotag.",
                [Words("`tree`, and perhaps a group.")]
            ),
            Reports.Verb(
                session,
                "geosched",
                "disabled",
                "Keep new copies from a geotag.",
                [Words("`show`, or `add` or `rm` with GEOTAG plct GROUP; * stands for all.")]
            ),
        };

    private static Argument<string[]> Words(string description) =>
        new("words") { Arity = ArgumentArity.OneOrMore, Description = description };
}

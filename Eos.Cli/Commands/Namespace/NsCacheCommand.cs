using System.CommandLine;

namespace Eos.Cli.Commands;

/// <summary>
/// The <c>ns cache</c> commands, which manage the gateways' directory caches and the directories that are loaded in
/// memory.
/// </summary>
internal static class NsCacheCommand
{
    public static Command Build(Session session) =>
        new("cache", "Manage the in-memory namespace cache.")
        {
            Verb(
                session,
                "set",
                "Limit the number of directories that gateways cache. The limit lasts until they restart.",
                [],
                [
                    new Option<string>("--directories", "-d")
                    {
                        Description = "The maximum number of cached directories.",
                    },
                    new Option<string>("--files", "-f")
                    {
                        Description = "Not supported, because there is no separate file cache.",
                    },
                ]
            ),
            Verb(
                session,
                "drop",
                "Evict idle directories from memory on all nodes.",
                [],
                [
                    Symbols.Flag(
                        "--directories",
                        "-d",
                        "Accepted for compatibility with CERN EOS; the result is the same without it."
                    ),
                    Symbols.Flag(
                        "--files",
                        "-f",
                        "Accepted for compatibility with CERN EOS; the result is the same without it."
                    ),
                ]
            ),
            Verb(
                session,
                "drop-single-file",
                "Not supported, because files are cached with their directories.",
                [new Argument<string>("fid") { Description = "The decimal id." }],
                []
            ),
            Verb(
                session,
                "drop-single-container",
                "Evict one directory from memory.",
                [new Argument<string>("cid") { Description = "The decimal id." }],
                []
            ),
        };

    private static Command Verb(Session session, string verb, string description, Argument[] arguments, Option[] flags)
    {
        var command = new Command(verb, description);
        Reports.Configure(session, command, "ns", $"cache {verb}", arguments, flags);
        return command;
    }
}

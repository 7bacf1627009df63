using System.CommandLine;

namespace Eos.Cli.Commands;

/// <summary>The <c>site</c> command, which manages an instance that spans several sites.</summary>
internal static class SiteCommand
{
    public static Command Build(Session session) =>
        new("site", "Manage the sites of the instance. A node's site is the first part of its geotag.")
        {
            Reports.Verb(session, "site", "ls", "List the sites with their nodes and voters."),
            Reports.Verb(
                session,
                "site",
                "home",
                "Choose the site of the Raft leader, the master and the directories.",
                [
                    new Argument<string>("site")
                    {
                        Description = "A site name, auto for the site with the most voters, or none.",
                    },
                ]
            ),
        };
}

using System.CommandLine;

namespace Eos.Cli.Commands;

/// <summary>The <c>qdb</c> command, which manages the members of the metadata store.</summary>
internal static class QdbCommand
{
    public static Command Build(Session session) =>
        new("qdb", "Manage the members of the metadata store.")
        {
            Reports.Verb(session, "qdb", "ls", "List the members with their roles and replication lag in log entries."),
            Reports.Verb(
                session,
                "qdb",
                "add",
                "Add a node that was started with --member. It is promoted to voter when that results "
                    + "in an odd number of voters, up to eos.qdb.voters.",
                [new Argument<string>("host:port") { Description = "The remoting address of the node." }],
                [
                    Symbols.Flag(
                        "--observer",
                        "Add the node as an observer, which replicates the metadata but does not vote."
                    ),
                ]
            ),
            Reports.Verb(session, "qdb", "promote", "Promote an observer to voter.", [Member]),
            Reports.Verb(session, "qdb", "demote", "Demote a voter to observer.", [Member]),
            Reports.Verb(session, "qdb", "rm", "Remove a member.", [Member]),
            Reports.Verb(session, "qdb", "lead", "Transfer leadership to a voter.", [Member]),
        };

    private static Argument<string> Member => new("member") { Description = "The name, host or address of a node." };
}

using System.CommandLine;

namespace Eos.Cli.Commands;

/// <summary>`qdb …`: the members of the metadata store.</summary>
internal static class QdbCommand
{
    public static Command Build(Session session) =>
        new("qdb", "The members of the metadata store.")
        {
            Reports.Verb(session, "qdb", "ls", "List the members, their roles and how many entries each is behind."),
            Reports.Verb(
                session,
                "qdb",
                "add",
                "Add a node that was started with --member. It gets a vote when that helps.",
                [new Argument<string>("host:port") { Description = "The remoting address of the node." }],
                [new Option<bool>("--observer") { Description = "It gets the data, and no vote." }]
            ),
            Reports.Verb(session, "qdb", "promote", "Give an observer a vote.", [Member]),
            Reports.Verb(session, "qdb", "demote", "Take the vote of a member away.", [Member]),
            Reports.Verb(session, "qdb", "rm", "Remove a member.", [Member]),
            Reports.Verb(session, "qdb", "lead", "Make a voter the leader.", [Member]),
        };

    private static Argument<string> Member => new("member") { Description = "The name, host or address of a node." };
}

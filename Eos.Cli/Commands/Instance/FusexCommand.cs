using System.CommandLine;
using Eos.Kernel;

namespace Eos.Cli.Commands;

/// <summary>The <c>fusex</c> command, which manages the mounts of the instance and their leases and locks.</summary>
internal static class FusexCommand
{
    private const string Locks = "sys.eos.locks";

    public static Command Build(Session session)
    {
        var reason = new Argument<string?>("reason")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description = "A message to log on the client host.",
        };
        return new Command("fusex", "Manage FUSE mounts of the instance (root only).")
        {
            Reports.Verb(session, "fusex", "ls", "List the mounts.", [Id(ArgumentArity.ZeroOrOne)]),
            Reports.Verb(
                session,
                "fusex",
                "caps",
                "List the directory leases held by mounts.",
                [Id(ArgumentArity.ZeroOrOne)]
            ),
            Reports.Verb(session, "fusex", "dropcaps", "Revoke the leases of a mount.", [Id(ArgumentArity.ExactlyOne)]),
            Reports.Verb(
                session,
                "fusex",
                "evict",
                "Make a mount flush its changes and unmount.",
                [Id(ArgumentArity.ExactlyOne), reason]
            ),
            DropLocks(session),
        };
    }

    private static Argument<string?> Id(ArgumentArity arity) =>
        new("id") { Arity = arity, Description = "A mount id from `fusex ls`." };

    private static Command DropLocks(Session session)
    {
        var file = new Argument<string>("file") { Description = "A file path or fid:NUMBER." };
        var command = new Command("droplocks", "Release all locks that mounts hold on a file.") { file };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var path = session.Path(parsed.GetRequiredValue(file));
                try
                {
                    await session.Client.RemoveAttributeAsync(path, Locks, cancel);
                }
                catch (EosException none) when (none.Why == Errno.NoData)
                {
                    throw new EosException(Errno.NoData, $"{path}: no mount holds a lock on the file");
                }

                session.Out.WriteLine($"success: dropped the locks on {path}");
                return 0;
            }
        );
        return command;
    }
}

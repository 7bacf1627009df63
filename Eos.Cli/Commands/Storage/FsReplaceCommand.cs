using System.CommandLine;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Cli.Commands;

/// <summary>The <c>fs replace</c> command, which replaces the disk of a filesystem with an empty one.</summary>
internal static class FsReplaceCommand
{
    private const int MaxPolls = 100;

    /// <summary>How many polls a filesystem gets to notice that its disk was exchanged a moment ago.</summary>
    private const int PollsToNotice = 15;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    public static Command Build(Session session)
    {
        var id = new Argument<uint>("fsid");
        var path = new Argument<string?>("path")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description = "An empty directory on the new disk, on the same node (default: that of the old disk).",
        };
        var command = new Command("replace", "Replace a filesystem's disk with an empty one and rebuild its files.")
        {
            id,
            path,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var old = await FindAsync(session, new FsId(parsed.GetValue(id)), cancel);
                if (parsed.GetValue(path)?.TrimEnd('/') is { } other && other != old.Report.Identity.Path)
                    await MoveAsync(session, old, other, cancel);
                else
                    await RelabelAsync(session, old, cancel);
                return 0;
            }
        );
        return command;
    }

    private static async Task MoveAsync(Session session, FsView old, string path, CancellationToken cancel)
    {
        var added = await session.Client.AdministerAsync("fs", "add", [old.Report.Identity.Node, path], null, cancel);
        Reports.Print(session, Form.Human, added);
        var id = added.Records[0].ValueOf("id");
        if (
            (await FindAsync(session, new FsId(uint.Parse(id)), cancel)).Report.Identity.Group
            != old.Report.Identity.Group
        )
            await session.Client.AdministerAsync(
                "fs",
                "mv",
                [id, old.Report.Identity.Group],
                [new("force", "")],
                cancel
            );
        Reports.Print(
            session,
            Form.Human,
            await session.Client.AdministerAsync("fs", "retire", [$"{old.Id}"], [new("replaced", "")], cancel)
        );
    }

    /// <exception cref="EosException">EBUSY if the filesystem still has its disk, and the disk works.</exception>
    private static async Task RequireBrokenAsync(Session session, FsView old, CancellationToken cancel)
    {
        if (!Works(old))
            return;

        await session.Client.AdministerAsync("fs", "boot", [$"{old.Id}"], null, cancel);
        using var timer = new PeriodicTimer(PollInterval);
        for (var polls = 0; polls < PollsToNotice && await timer.WaitForNextTickAsync(cancel); polls++)
        {
            var now = await FindAsync(session, old.Id, cancel);
            if (now.Report.Health.Error != Errno.None)
                return;
        }
        throw new EosException(
            Errno.Busy,
            $"filesystem {old.Id} still has its disk, so nothing was replaced; give a directory on the new disk, "
                + "or mount that disk in place of the old one"
        );

        static bool Works(FsView fs) =>
            fs
                is {
                    Active: Activity.Online,
                    Report.Health: { Boot: FstProtocol.BootStatus.Booted, Error: Errno.None }
                };
    }

    /// <summary>Labels the new disk, waits for it to boot, and re-enables the filesystem if it was retired.</summary>
    private static async Task RelabelAsync(Session session, FsView old, CancellationToken cancel)
    {
        await RequireBrokenAsync(session, old, cancel);
        await session.Client.AdministerAsync("fs", "boot", [$"{old.Id}"], [new("replaced", "")], cancel);
        using var timer = new PeriodicTimer(PollInterval);
        var now = old;
        for (var looks = 0; looks < MaxPolls && await timer.WaitForNextTickAsync(cancel); looks++)
        {
            now = await FindAsync(session, old.Id, cancel);
            if (now is { Active: Activity.Online, Report.Health.Boot: FstProtocol.BootStatus.Booted })
            {
                if (now.Report.Status < FstProtocol.ConfigStatus.ReadOnly)
                    await session.Client.AdministerAsync(
                        "fs",
                        "config",
                        [$"{old.Id}", "configstatus=rw"],
                        null,
                        cancel
                    );
                session.Out.WriteLine($"success: filesystem {old.Id} is online, and its files are being copied again");
                return;
            }
            if (now.Report.Health.Error == Errno.NotEmpty)
                break;
        }
        throw now.Report.Health is { Error: not Errno.None } health
            ? new EosException(health.Error, health.Text)
            : new EosException(Errno.NoNetwork, $"the node of filesystem {old.Id} does not respond");
    }

    private static async Task<FsView> FindAsync(Session session, FsId id, CancellationToken cancel) =>
        (await session.Client.FilesystemsAsync(cancel)).Rows.FirstOrDefault(fs => fs.Id == id)
        ?? throw new EosException(Errno.NoEntry, $"there is no filesystem '{id}'");
}

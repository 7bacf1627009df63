using System.CommandLine;
using System.Globalization;
using Eos.Cli.Render;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>
/// The <c>stat</c> command, which prints the type and size of an entry. A missing path fails with EFAULT (14), as in
/// CERN EOS. With <c>-f</c> or <c>-d</c>, only the exit code is set.
/// </summary>
internal static class StatCommand
{
    public static Command Build(Session session)
    {
        var file = Symbols.Flag("-f", "Exit with 0 if the path is a file, and 1 otherwise.");
        var directory = Symbols.Flag("-d", "Exit with 0 if the path is a directory, and 1 otherwise.");
        var path = new Argument<string>("path");
        var command = new Command("stat", "Print the type and size of a file or directory.") { file, directory, path };
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var whole = session.Path(parsed.GetValue(path)!);
            var entry = await StatAsync(session, whole, cancel);
            if (parsed.GetValue(file) || parsed.GetValue(directory))
                return entry.Kind == (parsed.GetValue(file) ? EntryKind.File : EntryKind.Directory) ? 0 : 1;
            if (!Printing.Rows(session, form, [EntryText.Record(entry)]))
                session.Out.WriteLine(Text(whole, entry));
            return 0;
        });
        return command;
    }

    /// <summary>Formats an entry as a line such as <c>File: '/eos/dev/x' Size: 12 12 regular file</c>.</summary>
    internal static string Text(string path, Entry entry) =>
        entry.Kind != EntryKind.File
            ? $"  File: '{path}' {(entry.Kind == EntryKind.Directory ? "directory" : "symbolic link")}"
            : $"  File: '{path}'  Size: "
                + $"{entry.Size.ToString(CultureInfo.InvariantCulture), -14}{HumanSize.Format((long)entry.Size)} "
                + "regular file";

    private static async Task<Entry> StatAsync(Session session, string path, CancellationToken cancel)
    {
        try
        {
            return await session.Client.StatAsync(path, cancel);
        }
        catch (EosException missing) when (missing.Why == Errno.NoEntry)
        {
            return await FindLinkAsync(session, path, cancel)
                ?? throw new EosException(Errno.Fault, $"failed to stat {path}");
        }
    }

    /// <summary>Returns the entry of a dangling symbolic link, or null if the path is not a link.</summary>
    private static async Task<Entry?> FindLinkAsync(Session session, string path, CancellationToken cancel)
    {
        try
        {
            if (await session.Client.InfoAsync(path, cancel) is not FileInformation { File.IsLink: true })
                return null;
            var entries = session.Client.ListAsync(RemotePath.Parent(path), true, cancel);
            return await entries.FirstOrDefaultAsync(entry => entry.Name == RemotePath.Name(path), cancel);
        }
        catch (EosException missing) when (missing.Why == Errno.NoEntry)
        {
            return null;
        }
    }
}

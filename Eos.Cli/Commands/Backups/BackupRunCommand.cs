using System.CommandLine;
using System.Diagnostics;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Cli.Commands;

/// <summary>The <c>backup run</c> command, which lets a backup program read the whole instance.</summary>
internal sealed class BackupRunCommand(Session session, string folder, string[] program, CancellationToken cancel)
{
    private const string DefaultFolder = "/run/eos-backup";

    private readonly BackupReader _reader = new(session.Client);
    private long _lacking;

    public static Command Build(Session session)
    {
        var program = BackupProgram.Argument(ArgumentArity.OneOrMore);
        var folder = Symbols.Value("--at", $"The mount point. Default: {DefaultFolder}.", "folder");
        var every = Symbols.Value(
            "--every",
            "The time from one backup to the next. After twice that, health warns. Default: 1d.",
            "duration"
        );
        var command = new Command(
            "run",
            "Run a backup program in a folder that shows all files, their permissions and versions, and the accounts."
        )
        {
            program,
            folder,
            every,
        };
        command.SetAction(
            (parsed, cancel) =>
            {
                var interval = LongSpan.Parse(parsed.GetValue(every) ?? "1d")
                    is { TotalSeconds: >= 1, TotalDays: <= 366 } span
                    ? span
                    : throw new EosException(Errno.Invalid, "--every takes a duration such as 6h or 7d, up to 1y");
                var at = Path.GetFullPath(parsed.GetValue(folder) ?? DefaultFolder);
                return new BackupRunCommand(session, at, parsed.GetValue(program)!, cancel).RunAsync(interval);
            }
        );
        return command;
    }

    private async Task<int> RunAsync(TimeSpan interval)
    {
        var mounts = BackupProgram.MountsOf(session);
        var trees = (await _reader.ReadScopeAsync(cancel)).Trees;
        var clock = Stopwatch.StartNew();
        string? failure;
        try
        {
            failure = await BackUpAsync(mounts, trees);
        }
        catch (Exception error) when (error is EosException or IOException or UnauthorizedAccessException)
        {
            failure = ErrorText.Of(error);
        }

        var report = new Dictionary<string, string>
        {
            ["interval"] = $"{(long)interval.TotalSeconds}",
            ["took"] = $"{(long)clock.Elapsed.TotalSeconds}",
            ["lacking"] = $"{_lacking}",
        };
        if (failure is not null)
            report["failure"] = failure;
        await session.Client.AdministerAsync("backup", "report", [], report, cancel);
        if (failure is not null)
            throw new EosException(Errno.InputOutput, $"the backup has failed: {failure}");

        var lacks = _lacking == 0 ? "" : ", except for what the warnings name";
        session.Out.WriteLine($"success: the instance is backed up{lacks}");
        return 0;
    }

    /// <returns>The reason why the backup has failed, or null.</returns>
    private async Task<string?> BackUpAsync(IBackupMounts mounts, List<BackupTree> trees)
    {
        using var turn = TakeTurn();
        try
        {
            // An earlier run may have been killed.
            await RemoveSnapshotsAsync();
            foreach (var tree in trees)
                await CreateSnapshotAsync(tree);

            // The accounts are read last, so that they include the owners of all files.
            var scope = await _reader.ReadScopeAsync(cancel);
            var accounts = await session.Client.AdministerAsync("backup", "accounts", [], null, cancel);
            var view = new BackupView(_reader, scope, BackupManifest.WriteLines(accounts.Lines), NameLacking);
            string? failure;
            await using (await mounts.MountAsync(folder, view))
                failure = await BackupProgram.RunAsync(session, program, folder, cancel);

            failure = view.Failure
                ?? failure
                ?? (view.WasRead ? null : $"{program[0]} has not read {folder}{scope.Path}")
                ?? (
                    view.SkippedRecord is { } record
                        ? $"{program[0]} has skipped {record}, which a restore needs"
                        : null
                );
            foreach (var path in failure is null ? view.Skipped : [])
                NameLacking(path, $"{program[0]} has skipped it");
            return failure;
        }
        finally
        {
            await RemoveSnapshotsAsync();
        }
    }

    /// <summary>Locks a file beside the mount point, so that no other run removes this one's snapshots.</summary>
    private FileStream TakeTurn()
    {
        Directory.CreateDirectory(Path.GetDirectoryName(folder)!);
        return File.Open($"{folder}.lock", FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
    }

    /// <summary>A tree whose snapshots are at their limit still needs a backup.</summary>
    private async Task CreateSnapshotAsync(BackupTree tree)
    {
        try
        {
            await session.Client.AdministerAsync("snapshot", "create", [tree.Path, BackupNames.Snapshot], null, cancel);
        }
        catch (EosException refused) when (refused.Why is Errno.NoSpace or Errno.QuotaExceeded)
        {
            Warn($"{refused.Message}; its files are read as they are, and not as of one moment");
        }
    }

    private async Task RemoveSnapshotsAsync()
    {
        foreach (var tree in (await _reader.ReadScopeAsync(default)).Trees.Where(one => one.Epoch > 0))
            await session.Client.AdministerAsync("snapshot", "rm", [tree.Path, BackupNames.Snapshot], null, default);
    }

    private void NameLacking(string path, string reason)
    {
        _lacking++;
        Warn($"{PlainText.Name(path)}: is not in the backup, because {reason}");
    }

    private void Warn(string text) => session.Terminal.Error.WriteLine($"warning: {text}");
}

using System.Globalization;
using Eos.Api;
using Eos.Cli.Render;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Copying;

/// <summary>
/// Implements the default <c>snapshot restore</c>. The gateway chooses the steps and each entry's permissions. One of
/// format 7 sends an exact plan, so no step relies on it to spare anything. A repeated run skips what is done.
/// </summary>
internal sealed class SnapshotRestore(Session session, IRestoreCopier copier, bool overwrites, CancellationToken cancel)
{
    private const string ClosedWarning =
        "came back private, because a share, link or team could give it new readers; 'eos share open' opens it";

    private readonly Lock _lock = new();

    /// <summary>The new directories, each with the mode that it gets once it is filled.</summary>
    private readonly Dictionary<RestoreNode, string?> _created = [];

    /// <summary>Compares restored entries. With <c>force</c>, no error hides the permissions that differ.</summary>
    private RestorePlan _forced = null!;
    private bool _isCopy;
    private int _different;
    private int _closed;
    private Errno _error;

    /// <summary>Returns an entry's path in a snapshot, and the target path with symbolic links resolved.</summary>
    public static async Task<(string Source, string Target)> LocateAsync(
        EosClient client,
        string path,
        string snapshot,
        string to,
        CancellationToken cancel
    )
    {
        if (snapshot.Length == 0)
            throw new EosException(Errno.Invalid, "the name of the snapshot is empty");

        var report = await client.AdministerAsync("snapshot", "history", [path, snapshot], [new("to", to)], cancel);
        return (report.Records[0]["path"]!, report.Records[0]["to"]!);
    }

    /// <summary>Returns an entry without following a symbolic link, or null if it does not exist.</summary>
    public static async Task<Entry?> LookAsync(EosClient client, string path, CancellationToken cancel) =>
        (
            await client.AskAsync<IFinal>(
                head => new MountProtocol.Look(head, path, MountProtocol.Rights.None),
                cancel,
                Errno.NoEntry
            ) as Status
        )?.Entry;

    /// <param name="to">The path of the copy, or null for the original path.</param>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(string path, string snapshot, string? to)
    {
        var (source, target) = await LocateAsync(session.Client, path, snapshot, to ?? path, cancel);
        _isCopy = to is not null;
        var policy = NoOptions.Add("default", _isCopy ? "copy" : "original");
        _forced = new(session.Client, policy.Add("force", ""), _ => { }, cancel);
        var planner = overwrites ? _forced : new(session.Client, policy, _ => { }, cancel);
        if (!_isCopy)
            await RestoreParentsAsync(source, target, $"/{TreeSnapshotSettings.DirectoryName}/{snapshot}");
        var plan = await planner.BuildAsync(RestoreNode.Above(), target, source);
        var run = new RestoreRun(RunStepAsync, copier.MaxConcurrency, _ => { }, cancel);
        await run.RunAsync(plan);

        var (restored, unchanged) = (0, planner.Unchanged);
        foreach (var node in plan.Where(node => !node.HasFailed && node.Item.Past != 0))
        {
            if (IsCopied(node.Item.Action))
                restored++;
            else if (node.Item.Action == RestoreAction.Skip)
                run.Errors.Add(new(node.Item.Why, $"{node.Target}: {node.Item.Warning}"));
            else if (node.Item.Action == RestoreAction.Unlock)
                run.Errors.Add(new(Errno.AccessDenied, $"{node.Target}: is skipped, because you cannot read it"));
            else
            {
                unchanged++;
                if (!(_isCopy && node.Item.IsDirectory))
                    Warn(node, isNew: false);
            }
        }
        foreach (var error in run.Errors)
        {
            _error = error.Why == Errno.None ? Errno.NotPermitted : error.Why;
            session.Terminal.Error.WriteLine($"error: {PlainText.OneLine(error.Message)}");
        }

        var counts = $"{restored} entries restored, {unchanged} unchanged";
        if (run.Errors.Count > 0)
            counts += $", {run.Errors.Count} failed";
        if (_closed > 0)
            counts += $", {_closed} came back private";
        if (_different > 0)
            counts += $", {_different} with other permissions" + (_isCopy ? "" : "; --exact restores those too");
        if (_error != Errno.None)
            throw new EosException(_error, $"{target}: {counts}");
        session.Out.WriteLine(
            $"{(_different + _closed == 0 ? "success" : "warning")}: {PlainText.OneLine(target)}: {counts}"
        );
        return 0;
    }

    private static bool IsCopied(RestoreAction action) =>
        action is RestoreAction.Create or RestoreAction.Copy or RestoreAction.Link;

    private async Task<Entry> GetAsync(EosClient client, string path) =>
        await LookAsync(client, path, cancel) ?? throw new EosException(Errno.NoEntry, $"{path}: no such entry");

    /// <summary>Restores the directories above an entry that were deleted with it.</summary>
    private async Task RestoreParentsAsync(string source, string target, string top)
    {
        var (from, to) = (RemotePath.Parent(source), RemotePath.Parent(target));
        if (source.EndsWith(top, StringComparison.Ordinal) || await LookAsync(session.Client, to, cancel) is not null)
            return;
        await RestoreParentsAsync(from, to, top);
        var parent = new RestoreNode(RestoreNode.Above(), new("", RestoreAction.Create), to, from);
        await MakeDirectoryAsync(session.Client, parent);
        await CheckAsync(parent);
    }

    private async Task RunStepAsync(RestoreNode node, RestoreAction action)
    {
        var client = session.Client.At(node.Parent!.Anchors);
        if (action == RestoreAction.Create && node.Item.IsDirectory)
        {
            await MakeDirectoryAsync(client, node);
            return;
        }

        if (action == RestoreAction.Update && _created.TryGetValue(node, out var mode))
            await FinishDirectoryAsync(node, mode);
        else if (action == RestoreAction.Create)
            await MakeLinkAsync(client, node);
        else if (IsCopied(action))
            await CopyAsync(client, node);
        else
            return;
        await CheckAsync(node);
    }

    private async Task CheckAsync(RestoreNode restored) =>
        Warn((await _forced.CompareAsync(restored.Parent!, restored.Target, restored.Source))[^1], isNew: true);

    /// <summary>Names an entry whose permissions are not those of the snapshot.</summary>
    private void Warn(RestoreNode node, bool isNew)
    {
        lock (_lock)
        {
            if (isNew && node.Item.IsClosed)
                Print(ref _closed, ClosedWarning);
            if (node.Item.Warning.Length == 0 || node.Item.Action == RestoreAction.Skip)
                return;
            Print(ref _different, node.Item.Warning);
            _error = node.Item.Why == Errno.None ? _error : node.Item.Why;
        }

        void Print(ref int count, string text)
        {
            count++;
            session.Terminal.Error.WriteLine(PlainText.OneLine($"warning: {node.Target}: {text}"));
        }
    }

    private async Task MakeDirectoryAsync(EosClient client, RestoreNode node)
    {
        var options = _isCopy ? NoOptions : NoOptions.Add("quota", "");
        var report = await client.AdministerAsync("snapshot", "mkdir", [node.Source, node.Target], options, cancel);
        var created = report.Records.FirstOrDefault();
        var id = created?["id"] is { } text
            ? ulong.Parse(text, CultureInfo.InvariantCulture)
            : (await GetAsync(client, node.Target)).Id;
        node.Item = node.Item with { Live = id };
        _created[node] = created?["mode"];
    }

    private async Task FinishDirectoryAsync(RestoreNode node, string? modeText)
    {
        var client = session.Client.At(node.Anchors);
        var modified = (await GetAsync(client, node.Source)).Attributes.Times.Modified;
        await client.AskAsync<IFinal>(
            head => new MountProtocol.ChangeTimes(head, node.Target, null, modified),
            cancel,
            Errno.NotPermitted
        );
        if (Digits.TryParse(modeText, out uint mode) && (mode & Modes.OwnerBits) != Modes.OwnerBits)
            await client.ChangeModeAsync(node.Target, mode, cancel);
    }

    private async Task MakeLinkAsync(EosClient client, RestoreNode node)
    {
        if (await GetAsync(client, node.Source) is not { Kind: EntryKind.Link } original)
            throw new EosException(Errno.NotSupported, $"{node.Target}: is a special file; use --exact");
        await client.LinkAsync(node.Target, original.Target, overwrites && node.Item.Live != 0, cancel);
        var link = await GetAsync(client, node.Target);
        var inode = link.Origin == default ? link.Id : link.Origin.Value;
        string[] arguments = [node.Target, node.Source, $"{RestoreAction.Update}", $"{node.Item.Past}", $"{inode}"];
        try
        {
            await client.AdministerAsync("snapshot", "apply", arguments, null, cancel);
        }
        catch (EosException error) when (error.Why is Errno.Invalid or Errno.NotSupported or Errno.NotPermitted)
        {
            // If the gateway refuses this step, the link stays the caller's. The comparison reports that.
        }
    }

    /// <summary>Replaces a hard link or a read-only file by a rename, so other names keep their data.</summary>
    private async Task CopyAsync(EosClient client, RestoreNode node)
    {
        var options = new PutOptions(node.Item.Size, overwrites && node.Item.Live != 0)
        {
            Query = NoOptions.Add(CopyOptions.Restores, node.Source),
        };
        try
        {
            await copier.CopyAsync(client, node, node.Target, options, cancel);
        }
        catch (EosException error) when (options.Overwrite && NeedsRename(error.Why))
        {
            var temporary = $"{RemotePath.Parent(node.Target)}/.restore-{Guid.NewGuid():N}";
            await copier.CopyAsync(client, node, temporary, options with { Overwrite = false }, cancel);
            await RenameAsync(client, temporary, node.Target);
        }

        bool NeedsRename(Errno why) =>
            why == Errno.TooManyLinks || (node.Item.IsReadOnly && why is Errno.AccessDenied or Errno.NotPermitted);
    }

    private async Task RenameAsync(EosClient client, string temporary, string target)
    {
        try
        {
            await client.AskAsync<Done>(head => new Rename(head, temporary, target, true) { IsExact = true }, cancel);
        }
        catch (EosException error) when (error.Why != Errno.NoNetwork)
        {
            await client.RemoveAsync(temporary, cancel: cancel);
            throw;
        }
    }
}

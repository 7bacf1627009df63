using System.Globalization;
using Eos.Api;
using Eos.Cli.Render;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Copying;

/// <summary>
/// Implements the default <c>snapshot restore</c>. The gateway chooses the steps and each entry's permissions, and
/// keeps each file that is replaced. A repeated run skips what is done.
/// </summary>
internal sealed class SnapshotRestore(
    Session session,
    IRestoreCopier copier,
    RestoreOptions options,
    CancellationToken cancel
)
{
    private const string ClosedWarning =
        "came back private, because a share, link or team could give it new readers; 'eos share open' opens it";

    private readonly Lock _lock = new();
    private readonly RestorePlanView _view = new(session, options);

    /// <summary>The new directories, each with the mode that it gets once it is filled.</summary>
    private readonly Dictionary<RestoreNode, string?> _created = [];

    /// <summary>Compares restored entries. With <c>force</c>, no error hides the permissions that differ.</summary>
    private RestorePlan _forced = null!;
    private bool _isCopy;
    private int _different;
    private int _closed;
    private Errno _error;

    private RestoreSteps Steps => field ??= new(session.Client, "replace", copier, options, _view, cancel);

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
        var policy = options.ForGateway.Add("default", _isCopy ? "copy" : "original");
        _forced = new(session.Client, policy.Add("force", ""), _ => { }, cancel);
        var planner = options.Replaces || options.KeepsBoth ? _forced : new(session.Client, policy, _ => { }, cancel);
        var above = _isCopy
            ? RestoreNode.Above()
            : await PlanParentsAsync(planner, source, target, $"/{TreeSnapshotSettings.DirectoryName}/{snapshot}");
        var plan = await planner.BuildAsync(above, target, source);
        _view.Show(plan, target);
        await _view.RequireSpaceAsync(plan, target, cancel);
        if (options.IsDryRun)
        {
            _view.ShowRemarks(plan);
            _view.OfferShares(plan);
            return 0;
        }

        if (NeedsConfirmation(plan))
            Confirmation.Ask(session, "snapshot restore", "Type 'yes' to do this: ", "yes", "--yes");
        var run = new RestoreRun(RunStepAsync, copier.MaxConcurrency, _ => { }, cancel);
        await run.RunAsync(plan);
        _view.ShowKept();
        _view.OfferShares(plan);
        return Finish(plan, run, target, planner.Unchanged);
    }

    private static bool IsCopied(RestoreAction action) => action is RestoreAction.Create or RestoreAction.Copy;

    /// <summary>Scripts are not asked, unless the restore destroys something.</summary>
    private bool NeedsConfirmation(List<RestoreNode> plan) =>
        options is { IsConfirmed: false, Replaces: true }
        && (options.DiscardsNewer || (session.Terminal.InputIsTerminal && !session.Options.Batch))
        && plan.Exists(node =>
            (IsCopied(node.Item.Action) && node.Item.Live != 0) || node.Item.Action == RestoreAction.Remove
        );

    private int Finish(List<RestoreNode> plan, RestoreRun run, string target, int unchanged)
    {
        var restored = 0;
        foreach (var node in plan.Where(node => !node.HasFailed && node.Item.Past != 0))
        {
            if (IsCopied(node.Item.Action))
                restored++;
            else if (node.Item.Action == RestoreAction.Skip)
                run.Errors.Add(new(node.Item.Why, ErrorText.WithPath(node.Target, node.Item.Warning)));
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

    private async Task<Entry> GetAsync(EosClient client, string path) =>
        await LookAsync(client, path, cancel) ?? throw new EosException(Errno.NoEntry, $"{path}: no such entry");

    /// <summary>Plans the directories above an entry that were deleted with it. Returns the deepest.</summary>
    private async Task<RestoreNode> PlanParentsAsync(RestorePlan planner, string source, string target, string top)
    {
        var (from, to) = (RemotePath.Parent(source), RemotePath.Parent(target));
        if (source.EndsWith(top, StringComparison.Ordinal) || await LookAsync(session.Client, to, cancel) is not null)
            return RestoreNode.Above();
        return await planner.AddParentAsync(await PlanParentsAsync(planner, from, to, top), to, from);
    }

    private async Task RunStepAsync(RestoreNode node, RestoreAction action)
    {
        var client = session.Client.At(node.Parent!.Anchors);
        if (action == RestoreAction.Remove)
        {
            await Steps.ApplyAsync(node, action);
            return;
        }
        if (action == RestoreAction.Create && node.Item.IsDirectory)
        {
            await MakeDirectoryAsync(client, node);
            return;
        }

        if (action == RestoreAction.Update && _created.TryGetValue(node, out var mode))
            await FinishDirectoryAsync(node, mode);
        else if (!IsCopied(action))
            return;
        else if (node.Item.Live == 0)
            await (action == RestoreAction.Create ? MakeLinkAsync(client, node) : CopyAsync(client, node));
        else if (await ReplaceAsync(client, node) is { } copy && options.KeepsBoth)
        {
            lock (_lock)
                session.Out.WriteLine(PlainText.OneLine($"note: {node.Target}: is restored as {copy}"));
            if (node.Item.IsClosed)
                Print(copy, ref _closed, ClosedWarning);
            return;
        }

        await CheckAsync(node);
    }

    /// <returns>The path that the restored file has got.</returns>
    private async Task<string?> ReplaceAsync(EosClient client, RestoreNode node)
    {
        if (node.Item.Action == RestoreAction.Copy)
            return await Steps.CopyAsync(node);
        await GetLinkAsync(client, node);
        return await Steps.ApplyAsync(node, RestoreAction.Create);
    }

    private async Task CheckAsync(RestoreNode restored) =>
        Warn((await _forced.CompareAsync(restored.Parent!, restored.Target, restored.Source))[^1], isNew: true);

    /// <summary>Names an entry whose permissions are not those of the snapshot.</summary>
    private void Warn(RestoreNode node, bool isNew)
    {
        if (isNew && node.Item.IsClosed)
            Print(node.Target, ref _closed, ClosedWarning);
        if (node.Item.Warning.Length == 0 || node.Item.Action == RestoreAction.Skip)
            return;

        Print(node.Target, ref _different, node.Item.Warning);
        lock (_lock)
            _error = node.Item.Why == Errno.None ? _error : node.Item.Why;
    }

    private void Print(string path, ref int count, string warning)
    {
        lock (_lock)
        {
            count++;
            session.Terminal.Error.WriteLine(PlainText.OneLine($"warning: {path}: {warning}"));
        }
    }

    private async Task MakeDirectoryAsync(EosClient client, RestoreNode node)
    {
        var given = _isCopy ? NoOptions : NoOptions.Add("quota", "");
        var report = await client.AdministerAsync("snapshot", "mkdir", [node.Source, node.Target], given, cancel);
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

    private async Task<Entry> GetLinkAsync(EosClient client, RestoreNode node) =>
        await GetAsync(client, node.Source) is { Kind: EntryKind.Link } original
            ? original
            : throw new EosException(Errno.NotSupported, $"{node.Target}: is a special file; use --exact");

    private async Task MakeLinkAsync(EosClient client, RestoreNode node)
    {
        var original = await GetLinkAsync(client, node);
        await client.LinkAsync(node.Target, original.Target, false, cancel);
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

    private Task<FileId> CopyAsync(EosClient client, RestoreNode node)
    {
        var upload = new PutOptions(node.Item.Size, Overwrite: false)
        {
            Query = NoOptions.Add(CopyOptions.Restores, node.Source),
        };
        return copier.CopyAsync(client, node, node.Target, upload, cancel);
    }
}

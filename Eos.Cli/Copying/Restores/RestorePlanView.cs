using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Copying;

/// <summary>Shows what a restore is about to do, and where it has kept what it replaced.</summary>
internal sealed class RestorePlanView(Session session, RestoreOptions options)
{
    private readonly HashSet<string> _printed = [];
    private readonly List<(string Target, KeptEntry Kept)> _kept = [];
    private readonly Lock _lock = new();

    /// <summary>Checks for a step that does more than to clean up or to set a directory's time.</summary>
    public static bool IsShown(RestoreNode node) =>
        node.IsStep
        && node.Item is not ({ Action: RestoreAction.Discard } or { Action: RestoreAction.Update, Changes: "" });

    /// <summary>Fails if what the plan replaces does not fit into the bin, or into the quota where it stays.</summary>
    public async Task RequireSpaceAsync(List<RestoreNode> plan, string target, CancellationToken cancel)
    {
        await RequireBinSpaceAsync(
            plan.FindAll(node => node is { IsStep: true, Item.KeptIn: KeptIn.Bin }),
            target,
            cancel
        );
        var needed = plan.Where(node => node.IsStep && node.Item.KeptIn is KeptIn.Version or KeptIn.Directory)
            .Aggregate(0ul, (sum, node) => sum + node.Item.Size);
        if (plan.Max(node => node.Item.SpaceLeft) is { } left && needed > left)
            throw new EosException(
                Errno.QuotaExceeded,
                $"{target}: nothing was changed; keeping the current files needs {ByteCount.Format(needed)}, but only "
                    + $"{ByteCount.Format(left)} are left; free space, or ask for a larger quota"
            );
    }

    public void Show(List<RestoreNode> plan, string target)
    {
        var steps = plan.FindAll(IsShown);
        var wider = plan.FindAll(node => node.Item.Widens && node.Walk().Any(IsShown));
        if (options.PrintRecords is { } print)
        {
            var listed = plan.Where(node => IsShown(node) || HasRemarks(node.Item)).Union(wider);
            print(new Report(default, [.. listed.Select(RecordOf)], []));
            return;
        }

        foreach (var node in steps)
            Print(VerbOf(node.Item), node, node.Item.Changes, FateOf(node.Item), ReadersOf(node.Item));
        foreach (var node in wider)
            Print("widen", node, node.Item.Changes, node.Item.Gains is "" ? "" : $"new readers: {node.Item.Gains}");
        foreach (var node in steps.Where(node => node.Item.Losses.Length > 0))
            Print("narrow", node, $"no longer readable by {node.Item.Losses}");
        if (steps.Count == 0 && !options.IsDryRun)
            return;

        var removals = steps.Count(node => node.Item.Action == RestoreAction.Remove);
        var bytes = steps.Where(node => node.Item.Action == RestoreAction.Copy).Sum(node => (long)node.Item.Size);
        session.Out.WriteLine(
            $"plan: {PlainText.OneLine(target)}: {steps.Count - removals} entries to restore "
                + $"({ByteCount.Format((ulong)bytes)}), {removals} to remove, {wider.Count} with wider access"
        );
    }

    /// <summary>Prints each note and warning of a plan, unless an earlier plan has had it.</summary>
    public void ShowRemarks(List<RestoreNode> plan)
    {
        foreach (var node in plan.Where(_ => options.PrintRecords is null))
        {
            PrintOnce(session.Out, "note", node, node.Item.Note);
            PrintOnce(session.Terminal.Error, "warning", node, node.Item.Warning);
        }
    }

    /// <summary>Offers the shares and links that the originals had when they were deleted.</summary>
    public void OfferShares(List<RestoreNode> plan)
    {
        foreach (var node in plan.Where(node => !node.HasFailed && options.PrintRecords is null))
        foreach (var share in node.Item.FormerShares)
        {
            var command = $"eos share resume PATH {share.Id}";
            PrintOnce(session.Out, "note", node, $"had {share.Description}, which '{command}' gives back");
        }
    }

    /// <summary>Records where a step has kept the entry at a path. Steps run concurrently.</summary>
    public void AddKept(string target, KeptEntry kept)
    {
        lock (_lock)
            _kept.Add((target, kept));
    }

    public void ShowKept()
    {
        foreach (var place in _kept.Where(one => one.Kept.Where != KeptIn.None).GroupBy(one => one.Kept))
        {
            var subject =
                place.Count() == 1 ? $"the newer {place.First().Target} is" : $"{place.Count()} newer entries are";
            session.Out.WriteLine(PlainText.OneLine($"info: {subject} kept {place.Key.Description}"));
        }
        _kept.Clear();
    }

    private async Task RequireBinSpaceAsync(List<RestoreNode> recycled, string target, CancellationToken cancel)
    {
        if (recycled.Count == 0)
            return;

        var bytes = recycled.Aggregate(0ul, (sum, node) => sum + node.Item.KeptSize);
        try
        {
            await session.Client.AdministerAsync("snapshot", "fits", [$"{bytes}", $"{recycled.Count}"], null, cancel);
        }
        catch (EosException full) when (full.Why != Errno.NoNetwork)
        {
            throw new EosException(
                full.Why,
                $"{target}: nothing was changed; the recycle bin must take {recycled.Count} entries with "
                    + $"{ByteCount.Format(bytes)}: {full.Message}"
            );
        }
    }

    private static bool HasRemarks(RestoreItem item) =>
        item is not { Note: "", Warning: "", FormerShares.IsEmpty: true };

    private static bool Displaces(RestoreItem item) =>
        item.Live != 0 && item.Action is RestoreAction.Copy or RestoreAction.Create or RestoreAction.Remove;

    /// <summary>Names those who can read the current file, but could not read its earlier contents.</summary>
    private static string ReadersOf(RestoreItem item) =>
        item is { Widens: false, Gains.Length: > 0 } ? $"new readers of the earlier contents: {item.Gains}" : "";

    private string VerbOf(RestoreItem item) =>
        item.Action switch
        {
            RestoreAction.Copy or RestoreAction.Create when item.Live == 0 => "create",
            RestoreAction.Copy or RestoreAction.Create => options.KeepsBoth ? "copy" : "replace",
            RestoreAction.Update => "change",
            _ => $"{item.Action}".ToLowerInvariant(),
        };

    private string FateOf(RestoreItem item) =>
        item switch
        {
            { KeptIn: not KeptIn.None } => $"the newer one is kept {new KeptEntry(item.KeptIn).Description}",
            _ when Displaces(item) && options.KeepsBoth => "it returns under another name",
            _ when Displaces(item) && options.DiscardsNewer => "the newer one is deleted permanently",
            _ => "",
        };

    private AdminRecord RecordOf(RestoreNode node) =>
        AdminRecord
            .Empty.Add("action", VerbOf(node.Item))
            .Add("path", node.Target)
            .Add("type", node.Item.IsDirectory ? "directory" : "file")
            .Add("size", node.Item.Size)
            .Add("kept", node.Item.KeptIn == KeptIn.None ? "" : new KeptEntry(node.Item.KeptIn).Description)
            .Add("changes", node.Item.Changes)
            .Add("gains", node.Item.Gains)
            .Add("losses", node.Item.Losses)
            .Add("shares", string.Join(',', node.Item.FormerShares.Select(share => share.Id)))
            .Add("note", node.Item.Note)
            .Add("warning", node.Item.Warning);

    private void Print(string verb, RestoreNode node, params string[] details)
    {
        var text = string.Join("; ", details.Where(detail => detail.Length > 0));
        var line = $"{verb, -8}{node.Target}{(node.Item.IsDirectory ? "/" : "")}";
        session.Out.WriteLine(PlainText.OneLine(text.Length > 0 ? $"{line} ({text})" : line));
    }

    private void PrintOnce(TextWriter writer, string label, RestoreNode node, string text)
    {
        if (text.Length > 0 && _printed.Add($"{node.Target}: {text}"))
            writer.WriteLine(PlainText.OneLine($"{label}: {ErrorText.WithPath(node.Target, text)}"));
    }
}

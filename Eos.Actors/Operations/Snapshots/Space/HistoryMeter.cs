using Eos.Api;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;

namespace Eos.Operations;

/// <param name="OnlyEpoch">The only snapshot that shows the file, or 0 if there is not exactly one.</param>
internal sealed record MeasuredFile(HistoryHolder Holder, Usage Usage, ulong OnlyEpoch)
{
    /// <summary>The snapshots that can show the file, as a key of <see cref="HeldHistory.Spans"/>, or null.</summary>
    public string? Span { get; init; }
}

/// <summary>
/// Finds the snapshots that show preserved files. A file counts for the home or team that had it in the latest of them,
/// so neither a later rename nor another owner changes who holds it.
/// </summary>
internal sealed class HistoryMeter(DirectoryId mark, OperationFacts facts, IOperationContext context)
{
    private readonly DirectorySession _session = DirectorySession.OfRoot(facts, context);
    private readonly Dictionary<(DirectoryId, ulong), TreeName?> _locations = [];

    /// <summary>An undo row that refers to a file.</summary>
    private sealed record Reference(TreeName At, ulong Epoch);

    public HistoryQuota Quota { get; } = new(mark, facts, context);

    /// <summary>Measures a file. Returns null if it only awaits its removal.</summary>
    public async Task<MeasuredFile?> MeasureAsync(FileEntry entry)
    {
        if (PreservedName.Parse(entry.Name) is not { } name)
            return null;

        var (references, epochs) = await ReadReferencesAsync(UndoKeys.Contents(mark, name));
        var usage = Usage.Measure(entry.File);
        var isCopy = entry.File.Id != name.File;
        if (references.MaxBy(one => one.Epoch) is not { } latest)
            return isCopy ? await MeasurePendingCopyAsync(name, usage) : null;

        // A copy belongs to root, so only the row has the file's owner.
        var owner = isCopy ? await ReadOwnerAsync(latest) : entry.File.Owner;
        var holder = await FindHolderAsync(latest.At.Directory, LastUpTo(epochs, latest.Epoch), owner);
        var only = await FindOnlyEpochAsync(references, epochs);
        var last = LastUpTo(epochs, latest.Epoch);

        // A copy is younger than its contents.
        var born = isCopy ? 0 : entry.File.Times.Born.Seconds;
        var first =
            only > 0 ? only : facts.Snapshots[mark]?.Snapshots.FirstOrDefault(one => one.CreatedAt >= born)?.Epoch;
        return new(holder, usage, only) { Span = HistoryRelease.SpanOf(Math.Min(first ?? 0, last), last) };
    }

    /// <summary>Returns the holder that an update has charged for a copy, or null if there is none to find.</summary>
    public async Task<HistoryHolder?> FindPayerAsync(FileEntry entry)
    {
        if (PreservedName.Parse(entry.Name) is not { } name || entry.File.Id == name.File)
            return null;

        var live = await new PreservedFiles(mark, facts, context).LocateAsync(name.File);
        return live.File is { } file ? await FindHolderAsync(live.Directory, ulong.MaxValue, file.Owner) : null;
    }

    /// <summary>Measures the copy for an update that has not committed, to which no row refers yet.</summary>
    private async Task<MeasuredFile?> MeasurePendingCopyAsync(PreservedName name, Usage usage)
    {
        var live = await new PreservedFiles(mark, facts, context).LocateAsync(name.File);
        return live.File is { } file && PreservedName.Of(file) == name
            ? new(await FindHolderAsync(live.Directory, ulong.MaxValue, file.Owner), usage, 0)
            : null;
    }

    private static ulong LastUpTo(UndoEpochs epochs, ulong max) =>
        epochs.Snapshots.LastOrDefault(epoch => epoch <= max);

    private async Task<ulong> FindOnlyEpochAsync(List<Reference> references, UndoEpochs epochs)
    {
        if (references.Select(one => LastUpTo(epochs, one.Epoch)).Distinct().ToList() is not [> 0 and var last])
            return 0;

        var previous = LastUpTo(epochs, last - 1);
        foreach (var reference in previous == 0 ? [] : references)
            if (
                await ReadRowAsync(reference.At, previous) is { } row
                && UndoKeys.EpochOf(row.Key.Span) == reference.Epoch
            )
                return 0;
        return last;
    }

    private async Task<Owner> ReadOwnerAsync(Reference reference) =>
        await ReadRowAsync(reference.At, reference.Epoch) is { } row
        && UndoRow.Codec.Decode(row.Value).Previous is { IsEmpty: false } previous
        && EntryShapes.Entry.Decode(previous) is FileEntry entry
            ? entry.File.Owner
            : default;

    /// <summary>Returns the row that a snapshot reads for a name, or null if it reads the live entry.</summary>
    private async Task<KvRow?> ReadRowAsync(TreeName at, ulong epoch)
    {
        var item = UndoKeys.Entry(mark, at.Directory, at.Name);
        var page = await UndoPage.ReadAsync(context, item, UndoKeys.At(item, epoch - 1), limit: 1);
        return page.Rows is [var row] ? row : null;
    }

    private async Task<(List<Reference> References, UndoEpochs Epochs)> ReadReferencesAsync(byte[] prefix)
    {
        var references = new List<Reference>();
        var epochs = new UndoEpochs(0, []);
        await foreach (var page in UndoPage.ReadAllAsync(context, prefix))
        {
            epochs = page.Epochs;
            foreach (var row in page.Rows)
                references.Add(new(UndoKeys.NameOf(row.Key.Span, prefix.Length), UndoKeys.EpochOf(row.Key.Span)));
        }
        return (references, epochs);
    }

    private async Task<HistoryHolder> FindHolderAsync(DirectoryId directory, ulong epoch, Owner owner)
    {
        var names = new Stack<string>();
        while (directory != DirectoryId.Root)
        {
            if (!_locations.TryGetValue((directory, epoch), out var location))
                _locations[(directory, epoch)] = location = await LocateAsync(directory, epoch);
            if (location is not { } at || names.Count > EosPath.MaxPath)
                return HistoryHolder.Other;
            names.Push(at.Name);
            directory = at.Directory;
        }
        return await Quota.FindHolderAsync(names.Aggregate(EosPath.Root, (path, name) => path.Child(name)), owner.Uid);
    }

    /// <summary>Returns the first location that a directory has left since a snapshot, or else today's.</summary>
    private async Task<TreeName?> LocateAsync(DirectoryId directory, ulong epoch)
    {
        var today = await _session.ReadSpotAsync(NamespaceIndex.Directories, NamespaceIndex.Key(directory));
        var (references, _) = await ReadReferencesAsync(UndoKeys.Location(mark, directory));
        if (references.Where(one => one.Epoch >= epoch).MinBy(one => one.Epoch) is { } left)
            return left.At;
        return today is { } spot ? new(spot.Directory, spot.Name) : null;
    }
}

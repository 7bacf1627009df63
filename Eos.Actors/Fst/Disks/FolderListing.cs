using System.Globalization;
using Eos.Kernel;
using static Eos.Fst.FolderPaths;

namespace Eos.Fst;

/// <summary>Lists the contents of a mount.</summary>
internal sealed class FolderListing(FolderDisk disk, FolderPaths paths)
{
    /// <summary>The records that a survey reads in one turn of the disk. Each may cost a seek.</summary>
    public const int RecordsPerStep = 8;

    /// <summary>Returns the folder numbers, in order.</summary>
    public List<ulong> ListFolders() => ListHexNames(disk.Root, areFolders: true);

    /// <summary>Returns the ids of the files that have data in the given folder, in order.</summary>
    public List<ulong> ListFiles(ulong number) =>
        DiskFault.Guard(() =>
            disk.Volume.Exists(paths.Folder(number)) ? ListHexNames(paths.Folder(number), areFolders: false) : []
        );

    /// <summary>Returns the opens that have <c>.part</c> files in the same folder as the given file.</summary>
    public IEnumerable<(FileId File, OpenId Open)> ListPartsBeside(FileId file)
    {
        foreach (var name in disk.Volume.Exists(paths.FolderOf(file)) ? FilesIn(paths.FolderOf(file)) : [])
            if (TryParsePart(name, out var part))
                yield return (part.File, part.Open);
    }

    public IEnumerable<ReplicaRecord> ListRecords(FileId after)
    {
        disk.CheckLabel();
        return from number in ListFolders()
            where number >= FolderNumberOf(after)
            from file in ListFiles(number)
            where file > after.Value
            let record = disk.Reader.FindRecord(new FileId(file))
            where record is not null
            select record with
            {
                Blocks = null,
            };
    }

    /// <inheritdoc cref="IDisk.FindPendingUpdate"/>
    public PendingUpdate? FindPendingUpdate(FileId file)
    {
        using var record = RecordFile.Open(disk.Volume, paths.RecordPath(file));
        if (record?.Journal?.ReadPending() is not { Locations.IsEmpty: false } pending)
            return null;

        var isUsable = !disk.CleanStop.WasBegun(file, pending.Record.Open) && HasIntactPatches(pending);
        return new PendingUpdate(pending.Record, pending.Locations, isUsable);
    }

    /// <summary>Classifies the contents of a folder. The result is empty if the folder does not exist.</summary>
    /// <returns>Null after each step, and finally the result.</returns>
    public IEnumerable<FoundFolder?> Survey(ulong number)
    {
        using var steps = Survey(paths.Folder(number)).GetEnumerator();
        while (DiskFault.Guard(() => steps.MoveNext()))
            yield return steps.Current;
    }

    public IEnumerable<string> FilesIn(string folder) =>
        disk.Volume.List(folder).Where(entry => !entry.IsFolder).Select(entry => entry.Name);

    /// <summary>An entry and its patches share a sync, so a power cut during it can leave the entry alone.</summary>
    private bool HasIntactPatches(PatchJournalEntry pending)
    {
        try
        {
            using var stored = disk.Open(pending.Record.File, pending.Record.Open);
            var buffer = new byte[BlockTable.UsualBlockSize];
            foreach (var patch in pending.Patches)
            {
                for (long at = patch.Start, read; at < patch.End; at += read)
                    if ((read = stored.Read(buffer.AsSpan(0, (int)Math.Min(buffer.Length, patch.End - at)), at)) == 0)
                        return false;
            }
            return true;
        }
        catch (DiskFault fault) when (fault.Why is Errno.InputOutput or Errno.Stale or Errno.NoEntry)
        {
            return false;
        }
    }

    /// <summary>Returns the hexadecimal names in a folder as sorted numbers.</summary>
    private List<ulong> ListHexNames(string folder, bool areFolders) =>
        DiskFault.Guard(() =>
            disk
                .Volume.List(folder)
                .Where(entry => entry.IsFolder == areFolders && IsHex(entry.Name) && entry.Name.Length <= 16)
                .Select(entry => ulong.Parse(entry.Name, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture))
                .Order()
                .ToList()
        );

    private IEnumerable<FoundFolder?> Survey(string folder)
    {
        disk.CheckLabel();
        var kept = new List<ReplicaRecord>();
        var complete = new List<ReplicaRecord>();
        var partial = new List<FstProtocol.Held>();
        var strange = new List<string>();
        var names = (disk.Volume.Exists(folder) ? FilesIn(folder) : [])
            .Where(name => !name.EndsWith(PagesSuffix, StringComparison.Ordinal)) // These are deleted with their data.
            .ToHashSet(StringComparer.Ordinal);
        var records = 0;
        foreach (var name in names)
        {
            var path = Path.Combine(folder, name);
            if (name.EndsWith(RecordSuffix, StringComparison.Ordinal))
            {
                var ofOpen = !IsHex(name[..^RecordSuffix.Length]);
                if (!TryAddRecord(path, ofOpen) && disk.Volume.Exists(path))
                    strange.Add(path);
                if (++records % RecordsPerStep == 0)
                    yield return null;
            }
            else if (TryParseAsPart(name, ReservationSuffix, out var held))
            {
                if (!names.Contains(Path.ChangeExtension(name, RecordSuffix)))
                    partial.Add(held);
            }
            else if (name.EndsWith(NewSuffix, StringComparison.Ordinal))
            {
                var isComplete = names.Contains(name[..^NewSuffix.Length]);
                if (!isComplete && TryParseAsPart(name, RecordSuffix + NewSuffix, out var begun))
                    partial.Add(begun);
            }
            else if (!IsHex(name) || !HasRecord(names, path))
            {
                strange.Add(path);
            }
        }

        // Uploads with saved progress may be resumed by their clients.
        partial.RemoveAll(upload => disk.Volume.Exists(paths.ProgressPath(upload.File, upload.Open)));
        yield return new FoundFolder(kept, complete, [.. partial.Distinct()], strange);

        bool TryAddRecord(string path, bool ofOpen)
        {
            using var record = RecordFile.Open(disk.Volume, path);
            if (record?.Head is not { } head)
                return false;

            (ofOpen ? complete : kept).Add(head);
            if (!ofOpen && record.Journal is { IsUnmerged: true })
                disk.DeferredMerges.AddLeftover(head.File);
            if (!ofOpen && record.Journal?.ReadPending() is { } pending)
                complete.Add(pending.Record with { Update = new(head.Open, pending.CutAt ?? (long)head.Size, []) });
            else if (!ofOpen && disk.PatchJournals.HasAbortedWrites(record))
                partial.Add(new FstProtocol.Held(head.File, default)); // Discarding any open removes them.
            return true;
        }
    }

    /// <summary>Checks for a file's record, also on disk, as a listing can miss one being renamed.</summary>
    private bool HasRecord(HashSet<string> names, string path) =>
        names.Contains(Path.GetFileName(path) + RecordSuffix)
        || HasOpenRecord(names, Path.GetFileName(path))
        || disk.Volume.Exists(path + RecordSuffix);

    private static bool HasOpenRecord(HashSet<string> names, string file) =>
        names.Any(name =>
            name.StartsWith(file + ".", StringComparison.Ordinal)
            && name.EndsWith(RecordSuffix, StringComparison.Ordinal)
        );

    private static bool TryParseAsPart(string name, string suffix, out FstProtocol.Held held) =>
        TryParsePart(name.Replace(suffix, PartSuffix, StringComparison.Ordinal), out held);

    private static bool IsHex(string name) => name.Length >= 8 && name.All(char.IsAsciiHexDigitLower);
}

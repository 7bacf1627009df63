using System.Globalization;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>The walk over all that lies on a mount.</summary>
public sealed partial class FolderDisk
{
    /// <inheritdoc />
    public IEnumerable<FoundFolder> Survey()
    {
        foreach (var number in ListFolders())
            yield return Survey(number);
    }

    internal static ulong FolderNumberOf(FileId file) => file.Value / FilesPerFolder;

    /// <summary>The numbers of the folders, in order.</summary>
    internal List<ulong> ListFolders() => Numbers(Root, areFolders: true);

    /// <summary>The numbers of the files that have bytes in the folder of that number, in order.</summary>
    internal List<ulong> ListFiles(ulong number) =>
        Guarded(() =>
            FolderOf(new FileId(number * FilesPerFolder)) is var folder && Volume.Exists(folder)
                ? Numbers(folder, areFolders: false)
                : []
        );

    /// <summary>The opens that have bytes under their own names in the folder of that file.</summary>
    internal IEnumerable<(FileId File, OpenId Open)> ListPartsBeside(FileId file)
    {
        foreach (var name in Volume.Exists(FolderOf(file)) ? FilesIn(FolderOf(file)) : [])
            if (TryParsePart(name, out var part))
                yield return (part.File, part.Open);
    }

    /// <summary>What lies in the folder of that number; nothing if there is none.</summary>
    internal FoundFolder Survey(ulong number) => Guarded(() => Survey(FolderOf(new FileId(number * FilesPerFolder))));

    (IBareBytes Bytes, Instant Written)? IDisk.OpenBare(FileId file) =>
        Guarded<(IBareBytes, Instant)?>(() =>
            new[] { PathOf(file), Path.Combine(Root, Orphans, file.ToString()) }.FirstOrDefault(Volume.Exists)
                is { } path
                ? (OpenToRead(path), Volume.ChangedAt(path))
                : null
        );

    void IDisk.Tend() => Census.Step();

    ulong? IDisk.CountReplicas() => Census.Read();

    ReplicaRecord? IDisk.FindRecord(FileId file) => FindRecord(file);

    IEnumerable<ReplicaRecord> IDisk.ListRecords(FileId after)
    {
        CheckLabel();
        return from number in ListFolders()
            where number >= FolderNumberOf(after)
            from file in ListFiles(number)
            where file > after.Value
            let record = FindRecord(new FileId(file))
            where record is not null
            select record with
            {
                Blocks = null,
            };
    }

    private ReplicaRecord? FindRecord(FileId file) =>
        Guarded(() => Volume.Exists(PathOf(file)) ? ReadRecord(RecordPath(file)) : null);

    /// <summary>The names in a folder that are numbers, in order.</summary>
    private List<ulong> Numbers(string folder, bool areFolders) =>
        Guarded(() =>
            Volume
                .List(folder)
                .Where(entry => entry.IsFolder == areFolders && IsHex(entry.Name) && entry.Name.Length <= 16)
                .Select(entry => ulong.Parse(entry.Name, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture))
                .Order()
                .ToList()
        );

    private FoundFolder Survey(string folder)
    {
        CheckLabel();
        var kept = new List<ReplicaRecord>();
        var complete = new List<ReplicaRecord>();
        var partial = new List<FstProtocol.Held>();
        var strange = new List<string>();
        var names = (Volume.Exists(folder) ? FilesIn(folder) : [])
            .Where(name => !name.EndsWith(PagesSuffix, StringComparison.Ordinal)) // they go with their bytes
            .ToHashSet(StringComparer.Ordinal);
        foreach (var name in names)
        {
            var path = Path.Combine(folder, name);
            var bytes = IsHex(name);
            if (name.EndsWith(RecordSuffix, StringComparison.Ordinal))
            {
                var stem = name[..^RecordSuffix.Length];
                var ofOpen = !IsHex(stem);
                if (ReadRecord(path) is { } record)
                    (ofOpen ? complete : kept).Add(record);
                else if (Volume.Exists(path))
                    strange.Add(path);
            }
            else if (TryParsePart(name.Replace(RoomSuffix, PartSuffix, StringComparison.Ordinal), out var held))
            {
                if (!names.Contains(Path.ChangeExtension(name, RecordSuffix)))
                    partial.Add(held);
            }
            else if (name.EndsWith(NewSuffix, StringComparison.Ordinal))
            {
                if (
                    TryParsePart(
                        name.Replace(RecordSuffix + NewSuffix, PartSuffix, StringComparison.Ordinal),
                        out var begun
                    )
                )
                    partial.Add(begun);
            }
            else if (!bytes || !HasRecord(names, path))
            {
                strange.Add(path);
            }
        }

        partial.RemoveAll(upload => Volume.Exists(NotePath(upload.File, upload.Open))); // their clients may come back
        return new FoundFolder(kept, complete, [.. partial.Distinct()], strange);
    }

    /// <summary>A listing may miss a record that is renamed meanwhile, under both its names.</summary>
    private bool HasRecord(HashSet<string> names, string path) =>
        Path.GetFileName(path) is var name
        && (names.Contains(name + RecordSuffix) || HasOpenRecord(names, name) || Volume.Exists(path + RecordSuffix));

    private static bool HasOpenRecord(HashSet<string> names, string file) =>
        names.Any(name =>
            name.StartsWith(file + ".", StringComparison.Ordinal)
            && name.EndsWith(RecordSuffix, StringComparison.Ordinal)
        );

    private static bool IsHex(string name) => name.Length >= 8 && name.All(char.IsAsciiHexDigitLower);

    /// <summary>Reads <c>&lt;fid&gt;.&lt;client&gt;-&lt;n&gt;.part</c>.</summary>
    private static bool TryParsePart(string name, out FstProtocol.Held held)
    {
        held = default;
        var dot = name.IndexOf('.', StringComparison.Ordinal);
        if (dot < 8 || !name.EndsWith(PartSuffix, StringComparison.Ordinal))
            return false;
        if (
            !ulong.TryParse(
                name.AsSpan(0, dot),
                NumberStyles.AllowHexSpecifier,
                CultureInfo.InvariantCulture,
                out var file
            )
        )
            return false;
        var middle = name.AsSpan(dot + 1, Math.Max(0, name.Length - PartSuffix.Length - dot - 1)).ToString();
        if (!OpenId.TryParse(middle.Replace('-', '/'), out var open))
            return false;
        held = new FstProtocol.Held(new FileId(file), open);
        return true;
    }
}

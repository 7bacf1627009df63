using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Operations;

/// <summary>Finds the file that holds the data of an entry in a snapshot: the live file, or a preserved one.</summary>
internal sealed class PreservedFiles(DirectoryId mark, OperationFacts facts, IOperationContext context)
{
    /// <summary>The max number of lookups of a file that keeps moving.</summary>
    private const int MaxTries = 4;

    private readonly DirectorySession _session = DirectorySession.OfRoot(facts, context);

    /// <summary>The location of a file.</summary>
    /// <param name="File">The record, or null if the file does not exist or is in transit.</param>
    /// <param name="IsInTransit">Whether the file is between two directories, or is being deleted.</param>
    public sealed record Location(DirectoryId Directory, FileRecord? File, bool IsInTransit = false);

    /// <summary>Checks whether a file begins with the contents that have this name and size.</summary>
    public static bool Holds(FileRecord file, PreservedName name, ulong size) =>
        PreservedName.Of(file) == name && file.Content.Size >= size;

    /// <summary>Describes a snapshot's data, with the layout and locations of the file that holds it.</summary>
    public static Content ContentOf(FileRecord shown, FileRecord stored) =>
        stored.Content with
        {
            Size = shown.Content.Size,
            Checksum = (stored.Content.Size == shown.Content.Size ? stored : shown).Content.Checksum,
            Generation = shown.Content.Generation,
            Lineage = null,
        };

    /// <summary>Finds the data of a file that is not empty. The file that holds it may be longer.</summary>
    public Task<Location> FindDataAsync(FileRecord shown) => FindDataAsync(PreservedName.Of(shown), shown.Content.Size);

    /// <inheritdoc cref="FindDataAsync(FileRecord)"/>
    public async Task<Location> FindDataAsync(PreservedName name, ulong size)
    {
        // An update stores its copy before it commits, so the live file must be read first.
        var live = await LocateAsync(name.File);
        if (live.File is { } file && Holds(file, name, size))
            return live;

        var store = name.DirectoryIn(mark);
        return
            await _session.AskAsync(_session.Lookup(store, $"{name}")) is Found { Entry: FileEntry copy }
            && PreservationRules.Covers(copy.File, size)
            ? new(store, copy.File)
            : live with
            {
                File = null,
            };
    }

    public async Task<Location> LocateAsync(FileId file)
    {
        for (var tries = 0; tries < MaxTries; tries++)
        {
            if (await _session.ReadSpotAsync(NamespaceIndex.Files, NamespaceIndex.Key(file)) is not { } spot)
                return new(default, null);
            if (spot.Name.Length == 0)
                return new(spot.Directory, null, IsInTransit: true);

            var reply = await _session.AskAsync(_session.Lookup(spot.Directory, spot.Name));
            if (reply is Found { Entry: FileEntry entry } && entry.File.Id == file)
                return new(spot.Directory, entry.File);
        }

        return new(default, null, IsInTransit: true);
    }
}

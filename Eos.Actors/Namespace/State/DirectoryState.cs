using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>The lifecycle stage of a directory. The values are stored, so only append new ones.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum Life
{
    Unborn = 0,
    Live = 1,
    Sealed = 2,
    Gone = 3,
}

/// <summary>A removal that was aborted after the subdirectory had been sealed for it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
[Wire("aborted-removal")]
public readonly partial record struct AbortedRemoval(
    [Field(1)] DirectoryId Child,
    [Field(2)] OpId Removal,
    [Field(3)] Instant At
);

/// <summary>
/// Holds the complete state of a directory and defines how each event changes it. The state is immutable, so a
/// reference serves as a snapshot.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial record DirectoryState
{
    public static readonly DirectoryState Unborn = new();

    public Life Life { get; init; } = Life.Unborn;

    /// <summary>The directory's own metadata, or null until the directory is initialized.</summary>
    public DirectoryRecord? Self { get; init; }

    /// <summary>The removal that sealed this directory, and when.</summary>
    public (OpId Op, Instant At)? Removal { get; init; }

    public EntryPages Entries { get; init; } = EntryPages.Empty;

    public DirectoryCounts Counts { get; init; }

    /// <summary>The granted opens by id. Only concurrent uploads share a name.</summary>
    public ImmutableDictionary<OpenId, OpenRecord> Opens { get; init; } = ImmutableDictionary<OpenId, OpenRecord>.Empty;

    /// <summary>The latest open of each name that has one.</summary>
    [NotEncoded]
    public ImmutableDictionary<string, OpenId> Current { get; init; } = ImmutableDictionary<string, OpenId>.Empty;

    /// <summary>
    /// The unlinked replicas by filesystem. Each is listed until its filesystem confirms the deletion.
    /// </summary>
    public ImmutableSortedDictionary<FsId, ImmutableSortedSet<FileId>> Unlinked { get; init; } =
        ImmutableSortedDictionary<FsId, ImmutableSortedSet<FileId>>.Empty;

    /// <summary>Aborted removals, kept for <see cref="Outcomes.Keep"/> to reject late removal commands.</summary>
    public ImmutableList<AbortedRemoval> Aborted { get; init; } = [];

    /// <summary>The names of files that mounts have locked, with the time of the last claim of each.</summary>
    internal ImmutableSortedDictionary<string, Instant> Locked { get; init; } =
        ImmutableSortedDictionary.Create<string, Instant>(StringComparer.Ordinal);

    public Outcomes Seen { get; init; } = Outcomes.Empty;

    internal SaveSteps Saves { get; init; } = SaveSteps.None;

    /// <summary>In a snapshot, the keys of the previous snapshot's pages that this one no longer uses.</summary>
    public ImmutableArray<ulong> ReplacedPages { get; init; } = [];

    /// <summary>
    /// Applies an event. All state changes go through this method, both live and in recovery. It never fails on an
    /// event that <see cref="DirectoryRules"/> produced.
    /// </summary>
    public DirectoryState Apply(IEvent e)
    {
        var next = ChangeCountRules.Count(this, e, e.ApplyTo(this)).WithNextVersion(before: this);
        if (e is TotalsProtocol.IUnasked)
            return next;
        var answer = e.ReplyOf(Self?.Id ?? default);
        return next with { Seen = next.Seen.With(e.Stamp, answer), Saves = next.Saves.After(e) };
    }

    /// <summary>Records that the client has received the response to the operation.</summary>
    private DirectoryState WithAnswered(OpId op) => this with { Seen = Seen.WithAnswered(op) };

    /// <summary>Updates the directory's mtime and ctime after a change to its names.</summary>
    internal DirectoryState ModifiedAt(Instant now) => this with { Self = Self!.ModifiedAt(now) };

    internal DirectoryState WithAbortedRemoval(RemovalAborted x)
    {
        var recent = Aborted.RemoveAll(aborted => aborted.At + Outcomes.Keep < x.Stamp.At);
        return this with { Aborted = recent.Add(new AbortedRemoval(x.Child, x.Removal, x.Stamp.At)) };
    }

    // Entries

    /// <summary>Adds the entry, replacing any entry of the same name.</summary>
    internal DirectoryState WithEntry(DirectoryEntry entry)
    {
        var cleared = WithoutEntry(entry.Name);
        return cleared with
        {
            Entries = cleared.Entries.Set(entry),
            Counts = cleared.Counts.Plus(entry),
            Totals = cleared.Totals.With(entry),
        };
    }

    /// <summary>Removes the named entry. If it is a file, its replicas are queued for deletion.</summary>
    internal DirectoryState WithoutEntry(string name)
    {
        if (Entries.Find(name) is not { } entry)
            return this;
        var next = WithoutName(entry);
        return entry is FileEntry file ? next.WithDetached(name, file.File) : next;
    }

    /// <summary>Removes the entry without queuing its replicas for deletion.</summary>
    private DirectoryState WithoutName(DirectoryEntry entry) =>
        this with
        {
            Entries = Entries.Remove(entry.Name),
            Counts = Counts.Minus(entry),
            Totals = Totals.Without(entry),
        };

    /// <summary>
    /// Returns the named file if it still has this id, otherwise null. The file is missing if the journal rejected the
    /// event that created it; later events about it then have no effect.
    /// </summary>
    internal FileEntry? FindFile(string name, FileId id) =>
        Entries.Find(name) is FileEntry entry && entry.File.Id == id ? entry : null;

    /// <summary>Replaces the record of an existing file.</summary>
    private DirectoryState WithRecord(FileEntry old, FileRecord file)
    {
        var entry = old with { File = file };
        return this with
        {
            Entries = Entries.Set(entry),
            Counts = Counts.Minus(old).Plus(entry),
            Totals = Totals.Without(old).With(entry),
        };
    }

    /// <summary>Stores a file under the name, queuing the replicas of a different old file for deletion.</summary>
    internal DirectoryState WithFile(string name, FileRecord file) =>
        Entries.Find(name) is FileEntry same && same.File.Id == file.Id
            ? WithRecord(same, file)
            : WithEntry(new FileEntry(name, file));

    internal DirectoryState WithRenamed(EntryRenamed x)
    {
        if (Entries.Find(x.From) is not { } entry)
            return this; // The journal rejected the event that created the entry; see FindFile.
        var cleared = WithoutFile(x.To, x.Leaves, x.Stamp.At);
        var renamed = entry is FileEntry file ? file with { File = file.File.ChangedAt(x.Stamp.At) } : entry;
        return cleared with { Entries = cleared.Entries.Remove(x.From).Set(renamed with { Name = x.To }) };
    }

    internal DirectoryState WithExchanged(PosixProtocol.Exchanged x)
    {
        if (Entries.Find(x.One) is not { } one || Entries.Find(x.Other) is not { } other)
            return this; // The journal rejected the event that created an entry; see FindFile.

        return ModifiedAt(x.Stamp.At) with
        {
            Entries = Entries.Set(Named(one, x.Other)).Set(Named(other, x.One)),
        };

        DirectoryEntry Named(DirectoryEntry entry, string name) =>
            (entry is FileEntry file ? file with { File = file.File.ChangedAt(x.Stamp.At) } : entry) with
            {
                Name = name,
            };
    }

    // Replicas

    /// <summary>Adds a replica to a file, removes one, or both. A removed replica is queued for deletion.</summary>
    internal DirectoryState WithReplicaMoved(string name, FileId file, FsId? added, FsId? removed)
    {
        if (FindFile(name, file) is not { } entry)
            return this;
        var locations = entry.File.Content.Locations;
        if (removed is { } gone)
            locations = locations.Remove(gone);
        if (added is { } come && !locations.Contains(come))
            locations = locations.Add(come);

        ImmutableArray<FsId> dropped = removed is { } fs ? [fs] : [];
        var record = entry.File.WithLocations(locations).WithDropsOf(dropped);
        var next = this with { Entries = Entries.Set(entry with { File = record }) };
        return next.WithUnlinked(file, dropped);
    }

    /// <summary>Replaces a file's record, and queues its data on the filesystems that it left for deletion.</summary>
    internal DirectoryState WithHolders(FileEntry entry, FileRecord file)
    {
        var left = entry.File.Content.Holders.RemoveRange(file.Content.Holders);
        return WithRecord(entry, file.WithDropsOf(left)).WithUnlinked(file.Id, left);
    }

    /// <summary>Queues replicas for deletion. If the file remains, the caller also counts them in its record.</summary>
    private DirectoryState WithUnlinked(FileId file, ImmutableArray<FsId> locations)
    {
        var unlinked = Unlinked;
        foreach (var fs in locations)
            unlinked = unlinked.SetItem(fs, (unlinked.GetValueOrDefault(fs) ?? []).Add(file));
        return this with { Unlinked = unlinked };
    }
}

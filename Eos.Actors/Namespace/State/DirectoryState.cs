using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>How far a directory's life has come. Append only.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum Life
{
    Unborn = 0,
    Live = 1,
    Sealed = 2,
    Gone = 3,
}

/// <summary>A removal that a child was sealed for and that will never happen.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct AbortedRemoval(DirectoryId Child, OpId Removal, Instant At);

/// <summary>
/// Holds the complete state of a directory and defines how each event changes it. The state is immutable, so a
/// reference serves as a snapshot.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial record DirectoryState
{
    public static readonly DirectoryState Unborn = new();

    public Life Life { get; init; } = Life.Unborn;

    /// <summary>Own attributes; null before the beginning.</summary>
    public DirectoryRecord? Self { get; init; }

    /// <summary>The removal that sealed this directory, and when.</summary>
    public (OpId Op, Instant At)? Removal { get; init; }

    public EntryPages Entries { get; init; } = EntryPages.Empty;

    public DirectoryCounts Counts { get; init; }

    /// <summary>Granted opens by id; at most one for a name.</summary>
    public ImmutableDictionary<OpenId, OpenRecord> Opens { get; init; } = ImmutableDictionary<OpenId, OpenRecord>.Empty;

    /// <summary>The current open of each name that has one.</summary>
    public ImmutableDictionary<string, OpenId> Current { get; init; } = ImmutableDictionary<string, OpenId>.Empty;

    /// <summary>
    /// Replicas that no file here has any more, by filesystem, until that filesystem says that the bytes are gone.
    /// </summary>
    public ImmutableSortedDictionary<FsId, ImmutableSortedSet<FileId>> Unlinked { get; init; } =
        ImmutableSortedDictionary<FsId, ImmutableSortedSet<FileId>>.Empty;

    /// <summary>Kept for <see cref="Outcomes.Keep"/>: a late order to remove such a child is refused.</summary>
    public ImmutableList<AbortedRemoval> Aborted { get; init; } = [];

    /// <summary>The names of files on which mounts have locks, and when these were last claimed.</summary>
    internal ImmutableSortedDictionary<string, Instant> Locked { get; init; } =
        ImmutableSortedDictionary.Create<string, Instant>(StringComparer.Ordinal);

    public Outcomes Seen { get; init; } = Outcomes.Empty;

    /// <summary>In a snapshot: pages of the one before it that this one does not name.</summary>
    public ImmutableArray<ulong> ReplacedPages { get; init; } = [];

    /// <summary>
    /// The only writer of state, live and in recovery. Never fails on an event that <see cref="DirectoryRules"/>
    /// decided.
    /// </summary>
    public DirectoryState Apply(IEvent e)
    {
        var next = e.ApplyTo(this).WithNextVersion(before: this);
        if (e is TotalsProtocol.IUnasked)
            return next;
        var answer = e.ReplyOf(Self?.Id ?? default);
        return next with { Seen = next.Seen.With(e.Stamp, answer) };
    }

    /// <summary>The client of this operation has had the answer.</summary>
    private DirectoryState WithAnswered(OpId op) => this with { Seen = Seen.WithAnswered(op) };

    /// <summary>Names have changed: mtime and ctime.</summary>
    internal DirectoryState ModifiedAt(Instant now) => this with { Self = Self!.ModifiedAt(now) };

    internal DirectoryState WithAbortedRemoval(RemovalAborted x)
    {
        var recent = Aborted.RemoveAll(aborted => aborted.At + Outcomes.Keep < x.Stamp.At);
        return this with { Aborted = recent.Add(new AbortedRemoval(x.Child, x.Removal, x.Stamp.At)) };
    }

    // entries

    /// <summary>With this entry, in place of what had its name.</summary>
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

    /// <summary>Without that name. A file's replicas wait to be deleted.</summary>
    internal DirectoryState WithoutEntry(string name)
    {
        if (Entries.Find(name) is not { } entry)
            return this;
        var next = WithoutName(entry);
        return entry is FileEntry file ? next.WithDetached(name, file.File) : next;
    }

    /// <summary>Without the entry's name, and nothing is said of its replicas.</summary>
    private DirectoryState WithoutName(DirectoryEntry entry) =>
        this with
        {
            Entries = Entries.Remove(entry.Name),
            Counts = Counts.Minus(entry),
            Totals = Totals.Without(entry),
        };

    /// <summary>
    /// The file of that name if it is still this one. It is not there if the journal has rejected the event that made
    /// it, and then events about it change nothing.
    /// </summary>
    private FileEntry? FindFile(string name, FileId id) =>
        Entries.Find(name) is FileEntry entry && entry.File.Id == id ? entry : null;

    /// <summary>Another record for a file that is there.</summary>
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

    /// <summary>A file that has the name already keeps its copies; those of another one wait to be deleted.</summary>
    internal DirectoryState WithFile(string name, FileRecord file) =>
        Entries.Find(name) is FileEntry same && same.File.Id == file.Id
            ? WithRecord(same, file)
            : WithEntry(new FileEntry(name, file));

    internal DirectoryState WithRenamed(EntryRenamed x)
    {
        if (Entries.Find(x.From) is not { } entry)
            return this; // as in FindFile
        var cleared = WithoutFile(x.To, x.Leaves, x.Stamp.At);
        var renamed = entry is FileEntry file ? file with { File = file.File.ChangedAt(x.Stamp.At) } : entry;
        return cleared with { Entries = cleared.Entries.Remove(x.From).Set(renamed with { Name = x.To }) };
    }

    internal DirectoryState WithExchanged(PosixProtocol.Exchanged x)
    {
        if (Entries.Find(x.One) is not { } one || Entries.Find(x.Other) is not { } other)
            return this; // as in FindFile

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

    // replicas

    /// <summary>One replica of a file comes, one goes, or both. What goes waits to be deleted.</summary>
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

    /// <summary>These replicas of a file wait to be deleted. A file that stays counts them in its record.</summary>
    private DirectoryState WithUnlinked(FileId file, ImmutableArray<FsId> locations)
    {
        var unlinked = Unlinked;
        foreach (var fs in locations)
            unlinked = unlinked.SetItem(fs, (unlinked.GetValueOrDefault(fs) ?? []).Add(file));
        return this with { Unlinked = unlinked };
    }
}

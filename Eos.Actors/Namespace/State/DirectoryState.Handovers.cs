using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <remarks>Files that leave for other directories, and that come from others.</remarks>
public sealed partial record DirectoryState
{
    /// <summary>Files on their way, by the number of their leaving.</summary>
    public ImmutableSortedDictionary<ulong, Handover> Outbox { get; init; } =
        ImmutableSortedDictionary<ulong, Handover>.Empty;

    /// <summary>The last number of the outbox.</summary>
    public ulong Handed { get; init; }

    /// <summary>
    /// Files that have left lately, the oldest first: a server that repeats its commit must hear that it was stored,
    /// else it deletes bytes that live on elsewhere.
    /// </summary>
    public ImmutableQueue<(FileId File, Instant At)> Departed { get; init; } = [];

    /// <summary>The same for looking up.</summary>
    public ImmutableHashSet<FileId> Away { get; init; } = [];

    /// <summary>
    /// Without what has the name. <paramref name="leaves"/> null: its replicas wait to be deleted; else it goes to the
    /// outbox, and with it comes the version directory that is made for it.
    /// </summary>
    internal DirectoryState WithoutFile(string name, Handover? leaves, Instant at)
    {
        if (leaves is null)
            return WithoutEntry(name);
        if (FindFile(name, leaves.File.Id) is not { } entry)
            return this;
        var next = WithDeparted(entry.File, at)
            .WithoutName(entry)
            .WithoutDeletionsOf(entry.File.Id, leaves.Unlinked)
            .WithLeaving(leaves);
        return leaves.Begins is { } seed ? next.WithEntry(new ChildEntry(HiddenNames.VersionsOf(name), seed)) : next;
    }

    internal DirectoryState WithLeaving(Handover leaves) =>
        this with
        {
            Outbox = Outbox.SetItem(leaves.Number, leaves),
            Handed = Math.Max(Handed, leaves.Number),
        };

    /// <summary>The file has left; those that left long ago are forgotten.</summary>
    private DirectoryState WithDeparted(FileRecord file, Instant at)
    {
        if (file.Opened is not null && RewriteRules.IsUnfilled(file))
            return this; // the commit of its first bytes must not count as repeated

        var departed = Departed;
        var away = Away;
        while (!departed.IsEmpty && departed.Peek().At + Outcomes.Keep < at)
        {
            departed = departed.Dequeue(out var old);
            away = away.Remove(old.File);
        }
        return this with { Departed = departed.Enqueue((file.Id, at)), Away = away.Add(file.Id) };
    }

    /// <summary>
    /// A file may come back before its arrival elsewhere is confirmed. Its replicas then count for its entry alone.
    /// </summary>
    private DirectoryState WithReturned(FileId file) =>
        Outbox
            .Values.Where(handover => handover.File.Id == file)
            .Aggregate(this, (state, left) => state.WithLeaving(left with { File = left.File.WithLocations([]) }));

    internal DirectoryState WithAdopted(FileAdopted x)
    {
        var next = WithReturned(x.File.Id)
            .WithoutFile(x.Name, x.Leaves, x.Stamp.At)
            .WithEntry(new FileEntry(x.Name, x.File))
            .WithUnlinked(x.File.Id, x.Unlinked);
        return x.Dropped.Aggregate(next, (state, version) => state.WithoutEntry(version));
    }

    internal DirectoryState WithHandoverEnded(HandoverEnded x)
    {
        if (!Outbox.TryGetValue(x.Number, out var handover))
            return this;
        var next = this with { Outbox = Outbox.Remove(x.Number) };
        return x.Lost
            ? next.WithUnlinked(handover.File.Id, handover.Unlinked).WithDetached(handover.Name, handover.File)
            : next;
    }
}

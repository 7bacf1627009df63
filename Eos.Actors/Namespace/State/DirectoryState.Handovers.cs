using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <remarks>This part applies handovers, in which a file is passed from one directory to another.</remarks>
public sealed partial record DirectoryState
{
    /// <summary>The files that are being handed over to other directories, by handover number.</summary>
    public ImmutableSortedDictionary<ulong, Handover> Outbox { get; init; } =
        ImmutableSortedDictionary<ulong, Handover>.Empty;

    /// <summary>The highest handover number used so far.</summary>
    public ulong Handed { get; init; }

    /// <summary>
    /// The files that recently left this directory, oldest first. A data server that retries the commit of such a file
    /// must get a success response, or it would delete data that another directory still refers to.
    /// </summary>
    public ImmutableQueue<(FileId File, Instant At)> Departed { get; init; } = [];

    /// <summary>The file ids in <see cref="Departed"/>, for fast lookup.</summary>
    [NotEncoded]
    public ImmutableHashSet<FileId> Away { get; init; } = [];

    /// <summary>
    /// Removes the entry. If <paramref name="leaves"/> is null, its replicas are queued for deletion. Otherwise the
    /// file goes to the outbox, and its version directory is added if the handover creates one.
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
            .WithOutboxEntry(leaves);
        return leaves.Begins is { } seed ? next.WithEntry(new ChildEntry(HiddenNames.VersionsOf(name), seed)) : next;
    }

    /// <summary>Moves a removed file, whose replicas are queued for deletion, to the outbox.</summary>
    internal DirectoryState WithPreserved(Handover leaves, Instant at) =>
        WithDetachedDropped(leaves.File.Id).WithDeparted(leaves.File, at).WithOutboxEntry(leaves);

    internal DirectoryState WithOutboxEntry(Handover leaves) =>
        this with
        {
            Outbox = Outbox.SetItem(leaves.Number, leaves),
            Handed = Math.Max(Handed, leaves.Number),
        };

    /// <summary>Records that the file has left this directory, and drops expired departure records.</summary>
    private DirectoryState WithDeparted(FileRecord file, Instant at)
    {
        if (file.Opened is not null && RewriteRules.IsUnfilled(file))
            return this; // The commit of the file's first bytes must not be treated as a retry.

        var departed = Departed;
        var away = Away;
        while (!departed.IsEmpty && departed.Peek().At + Outcomes.Keep < at)
        {
            departed = departed.Dequeue(out var old);
            away = away.Remove(old.File);
        }
        return this with { Departed = departed.Enqueue((file.Id, at)), Away = away.Add(file.Id) };
    }

    /// <summary>Clears the outbox locations of a file that returns unconfirmed, so its replicas count once.</summary>
    private DirectoryState WithReturned(FileId file) =>
        Outbox
            .Values.Where(handover => handover.File.Id == file)
            .Aggregate(this, (state, left) => state.WithOutboxEntry(left with { File = left.File.WithoutCopies() }));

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

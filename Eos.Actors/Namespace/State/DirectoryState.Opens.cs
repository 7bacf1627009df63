using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <remarks>This part applies the events of an upload, from the open to its commit, abort or expiry.</remarks>
public sealed partial record DirectoryState
{
    /// <summary>Adds or renews an open. A new open of rank 0 ends the earlier opens of its name.</summary>
    internal DirectoryState WithOpen(OpenRecord open)
    {
        if (Opens.TryGetValue(open.Id, out var renewed))
            return this with { Opens = Opens.SetItem(open.Id, open), Totals = Totals.Without(renewed).With(open) };

        var cleared = open.Rank == 0 ? WithoutOpens(ConcurrentUploads.OpensOf(this, open.Name)) : this;
        return cleared with
        {
            Opens = cleared.Opens.SetItem(open.Id, open),
            Current = cleared.Current.SetItem(open.Name, open.Id),
            Totals = cleared.Totals.With(open),
        };
    }

    private DirectoryState WithoutOpen(OpenId id)
    {
        if (!Opens.TryGetValue(id, out var open))
            return this;
        var latest = ConcurrentUploads.OpensOf(this, open.Name).LastOrDefault(other => other.Id != id);
        return this with
        {
            Opens = Opens.Remove(id),
            Current = latest is null ? Current.Remove(open.Name) : Current.SetItem(open.Name, latest.Id),
            Totals = Totals.Without(open),
        };
    }

    private DirectoryState WithoutOpens(IEnumerable<OpenRecord> opens) =>
        opens.Aggregate(this, (state, open) => state.WithoutOpen(open.Id));

    /// <summary>
    /// Ends opens. One that ends before it expires has reached a filesystem, so its client has the response.
    /// </summary>
    internal DirectoryState WithOpensEnded(OpensEnded x)
    {
        var next = this;
        foreach (var id in x.Opens)
        {
            if (Opens.TryGetValue(id, out var open) && open.Expires > x.Stamp.At)
                next = next.WithAnswered(id.Op);
            next = next.WithoutOpen(id);
        }
        return next;
    }

    /// <summary>Applies a conversion: the file keeps its id and gets a new layout and new locations.</summary>
    private DirectoryState WithConverted(OpenRecord open, FileCommitted x)
    {
        if (ConversionRules.FindSource(this, open) is not { } entry)
            return this;
        var file = entry.File;
        var content = file.Content with
        {
            Layout = open.Plan.Layout,
            Checksum = x.Checksum,
            Locations = x.Locations,
            IsEvicted = false,
        };
        if (file.IsOffline())
            file = file with { Attributes = TapeCopy.AfterRetrieve(file) };
        var left = file.Content.Locations.Union(open.Plan.Locations).Except(x.Locations).ToImmutableArray();
        var converted = (file with { Open = open.Id, Content = content }).WithDropsOf(left);
        return WithRecord(entry, Self!.Tree == default ? converted : converted.AsCopyOf(MirrorKeys.Of(file)))
            .WithUnlinked(file.Id, left);
    }

    /// <summary>Applies a commit. Unless it is inline, it proves that the client has the open's response.</summary>
    internal DirectoryState WithCommit(FileCommitted x)
    {
        if (!Opens.TryGetValue(x.Open, out var open))
            return WithAnswered(x.Open.Op); // The journal rejected the open, and neither event was acknowledged.
        var answered = open.Plan.IsInline ? this : WithAnswered(x.Open.Op);
        if (open.Plan.Converts is not null)
            return answered.WithoutOpen(x.Open).WithConverted(open, x);

        var there = Entries.Find(open.Name) as FileEntry;
        if (open.Plan.Updates is not null && there is not null)
        {
            var updated = answered
                .WithoutOpen(x.Open)
                .WithHolders(there, RewriteRules.Updated(Self!, there.File, open, x));
            return x.Next is { } next ? updated.WithOpen(next) : updated;
        }
        var old = there?.File;
        var file = new FileRecord(
            open.File,
            open.Id,
            open.Owner,
            open.Mode,
            new Times(Changed: x.Stamp.At, x.Modified, Born: old?.Times.Born ?? x.Stamp.At),
            open.Plan.ContentOf(x),
            old is null ? ImmutableSortedDictionary<string, string>.Empty : AttributeRules.InheritedFrom(old)
        );
        if (open.Plan.OfNewKey is { } ofObject)
            file = file with { Attributes = KeyRules.WithInherited(ofObject, old) };
        if (open.Plan.Unwritten.Length > 0)
            file = file with { Holes = Holes.After("", 0, open.Plan.Unwritten, x.Size) };
        if (open.Plan.Headers is { } headers)
            file = file with { Attributes = file.Attributes.SetItems(headers) };
        file = PosixCreation.Committed(Self!, old, file, open.Plan);
        if (open.Plan.Continues && old is not null)
            file = RewriteRules.Continue(old, file, open, x.Leaves);
        file = open.Plan.Settings?.ApplyTo(file) ?? file;
        if (open.Plan.Import is { } import)
            file = ImportRules.Apply(Self!, file with { Owner = open.Owner }, import);
        if (open.Plan.Restored is { } restored)
            file = RestoredProperties.Apply(file, restored);
        var ended = ConcurrentUploads.OpensOf(this, open.Name).Where(other => other.Rank <= open.Rank);
        var cleared = answered.WithoutOpens(ended).WithoutFile(open.Name, x.Leaves, x.Stamp.At);
        var unused = open.Plan.WithoutStripes(x.Locations); // These filesystems may hold partial data.
        var stored = cleared
            .WithEntry(new FileEntry(open.Name, file.WithDropsOf(unused)))
            .WithUnlinked(file.Id, unused);

        // A mount's write changes no name, so mtime changes only if it is propagated, for sync clients to see.
        return open.Plan is { Continues: true, IsHeldOpen: true } && !PassesChanges
            ? stored
            : stored.ModifiedAt(x.Stamp.At);
    }
}

using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Operations;

/// <summary>Prepares the fills of one file, and the orders that make their targets copy it.</summary>
/// <param name="read">A capability to read the file's current version.</param>
internal sealed class FillOrders(OperationFacts facts, IOperationContext context, FileRecord file, Capability read)
{
    /// <summary>Returns a new fill, or null if a location does not say which stripe it has.</summary>
    /// <param name="online">
    /// The locations whose stripes the new one must not repeat, except the one that it replaces.
    /// </param>
    public async Task<Fill?> CreateAsync(OpId id, FsId target, FsId? replaces, IEnumerable<FsId> online)
    {
        var content = file.Content;
        var fill = new Fill(id, target, replaces == target ? null : replaces, null, FileVersion.Of(file));
        if (!content.Layout.IsCoded)
            return fill;
        // The logs of superseded fills are of use only for the same stripe.
        if (FillPolicy.NeedsFills(content))
            return fill with { Stripe = content.ActiveFill!.Stripe };

        var places = ViewRules.Places(facts.View(), [.. online]);
        var text = facts.Sign(read with { Places = places });
        var looks = await context.OrderAsync(
            [.. places.Select(place => new ReplicaOrder(place.Fs, facts.NewOp(), OrderKind.Look, file.Id, text))],
            facts.Settings.NodePatience
        );
        if (looks.Any(look => !look.IsDone))
            return null;

        var others = looks.Where(look => look.Fs != (replaces ?? target)).Select(look => look.Stripe);
        var own = looks.Where(look => look.Fs == (replaces ?? target)).Select(look => look.Stripe);
        var free = own.Concat(Enumerable.Range(0, content.Layout.Stripes).Select(index => (int?)index))
            .Except(others.Append(null));
        return free.FirstOrDefault() is { } stripe ? fill with { Stripe = stripe } : null;
    }

    /// <summary>Returns the order for the active fill. It lists the sources for each fill, newest first.</summary>
    /// <param name="content">The file's copies, including that fill.</param>
    /// <param name="preferred">The locations in the order in which to read them. Others come last.</param>
    public ReplicaOrder OrderFor(Content content, IEnumerable<FsId> preferred)
    {
        var fills = content.Fills;
        var holders = preferred.Union(content.Locations).ToList();
        var sources = new List<Capability>();
        for (var i = fills.Length - 1; i >= 0; i--)
        {
            if (i < fills.Length - 1)
                sources.Add(ToRead(fills[i], Online([fills[i].Target])) with { LogEnd = fills[i + 1].Basis.Open });
            holders = [.. holders.Union(fills[i].Stale.Select(copy => copy.Fs))];
            sources.Add(ToRead(fills[i], Online(holders.OrderBy(fs => fs == fills[^1].Target))));
        }

        var usable = sources
            .TakeWhile(source => source.LogEnd is null || !source.Places.IsEmpty)
            .Where(source => !source.Places.IsEmpty);
        var own = facts.Sign(ToRead(fills[^1], [fills[^1].Target]));
        return new ReplicaOrder(fills[^1].Target, facts.NewOp(), OrderKind.Fill, file.Id, own)
        {
            Target = string.Join('\n', usable.Select(facts.Sign)),
        };
    }

    private ImmutableArray<FsId> Online(IEnumerable<FsId> filesystems) =>
        [.. filesystems.Where(fs => facts.Places.ForJob(fs).Presence == Presence.Online)];

    private Capability ToRead(Fill fill, ImmutableArray<FsId> places) =>
        read with
        {
            Open = fill.Basis.Open,
            Generation = fill.Basis.Generation,
            Content = read.Content with { Size = fill.Basis.Size, Checksum = new(read.Content.Checksum.Type, "") },
            Places = ViewRules.Places(facts.View(), places),
            Fill = fill with { Stale = [] },
        };
}

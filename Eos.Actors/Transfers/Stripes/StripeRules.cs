using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>A place of a file, and what it says that it has.</summary>
/// <param name="Index">Null: no stripe.</param>
/// <param name="IsSilent">It did not answer: nobody knows what it has.</param>
internal readonly record struct StripePlace(FsId Fs, int? Index, bool IsSilent);

/// <summary>Which stripe a filesystem is to make.</summary>
/// <param name="Stripes">As many has the file.</param>
/// <param name="Others">All other places of the file that serve.</param>
/// <param name="Own">What the record of its own broken stripe says; null: there is none.</param>
internal sealed record StripeQuestion(int Stripes, FsId Fs, ImmutableArray<StripePlace> Others, int? Own)
{
    /// <summary>The place that is taken over.</summary>
    public FsId? Replaces { get; init; }

    /// <summary>Of several filesystems that were ordered at once: which one it is.</summary>
    public int Ordinal { get; init; }

    /// <summary>The filesystem is a place of the file, and its stripe was lost; else it becomes one.</summary>
    public bool IsPlace { get; init; }

    /// <summary>Its disk has failed to read the record. No guess overwrites a stripe that may be sound.</summary>
    public bool IsOwnUnread { get; init; }
}

/// <summary>
/// Several filesystems may make stripes of one file at once, and none knows of the others. All see the same places, so
/// each takes another one of the missing stripes: first those whose own stripe is gone, in the order of their numbers,
/// then the new ones, in the order in which they were told. Pure.
/// </summary>
internal static class StripeRules
{
    /// <inheritdoc cref="StripeMaker.MakeAsync"/>
    public static int Choose(StripeQuestion q)
    {
        var there = q.Others.Where(place => place.Index is not null).ToList();
        if (there.Find(place => place.Fs == q.Replaces) is { Index: { } moved })
            return moved;
        var isUntold = q.Others.Any(place => place.Fs == q.Replaces);
        if (!isUntold && q.Own is { } own && there.All(place => place.Index != own))
            return own;
        if (q.Others.Any(place => place.IsSilent))
            throw new EosException(Errno.TryAgain, "a server that has a stripe does not say which");

        var missing = Enumerable.Range(0, q.Stripes).Except(there.Select(place => place.Index!.Value)).ToList();
        if (missing.Count == 0)
            throw new EosException(Errno.Exists, "no stripe is missing");

        // the place that is given up may still have its stripe, so no other one is made for it
        if (isUntold)
            return missing is [var only]
                ? only
                : throw new EosException(Errno.TryAgain, "it can't be told which stripe is to be moved");

        var empty = q.Others.Where(place => place.Index is null).Select(place => place.Fs).ToList();
        if (!q.IsPlace)
            return empty.Count + q.Ordinal < missing.Count
                ? missing[empty.Count + q.Ordinal]
                : throw new EosException(Errno.Exists, "no further stripe is missing");

        if (q.IsOwnUnread && missing.Count > 1)
            throw new EosException(Errno.InputOutput, "the disk does not say which stripe it has");

        // somebody may have one of them and not serve now
        if (missing.Count > empty.Count + 1)
            throw new EosException(Errno.TryAgain, "it can't be told which stripe this was while others are away");
        return missing[empty.Count(fs => fs.Value < q.Fs.Value)];
    }
}

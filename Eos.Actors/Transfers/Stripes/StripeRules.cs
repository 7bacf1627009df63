using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>A location of a file and the stripe that it reports.</summary>
/// <param name="Index">The stripe index, or null if no stripe was reported.</param>
/// <param name="IsUnresponsive">Whether the location failed to respond, so its stripe is unknown.</param>
internal readonly record struct StripeLocation(FsId Fs, int? Index, bool IsUnresponsive);

/// <summary>The input for choosing which stripe a filesystem must create.</summary>
/// <param name="Stripes">The number of stripes in the file's layout.</param>
/// <param name="Others">All other online locations of the file.</param>
/// <param name="OwnIndex">The index in the record of the broken local stripe, if any.</param>
internal sealed record StripeChoiceInput(int Stripes, FsId Fs, ImmutableArray<StripeLocation> Others, int? OwnIndex)
{
    /// <summary>The location being replaced, if any.</summary>
    public FsId? Replaces { get; init; }

    /// <summary>The position of this filesystem among those ordered to create stripes together.</summary>
    public int Ordinal { get; init; }

    /// <summary>Whether the filesystem is an existing location that lost its stripe, rather than a new one.</summary>
    public bool IsExistingLocation { get; init; }

    /// <summary>Whether reading the local record failed. The stripe may then still be intact.</summary>
    public bool IsOwnUnreadable { get; init; }
}

/// <summary>
/// Assigns missing stripes to filesystems that rebuild them concurrently, without coordination. All see the same
/// locations, so each picks a different stripe: first the locations that lost theirs, by fsid, then the new locations,
/// by ordinal. Has no side effects.
/// </summary>
internal static class StripeRules
{
    /// <inheritdoc cref="StripeMaker.MakeAsync"/>
    public static int Choose(StripeChoiceInput q)
    {
        var there = q.Others.Where(place => place.Index is not null).ToList();
        if (there.Find(place => place.Fs == q.Replaces) is { Index: { } moved })
            return moved;
        var isUntold = q.Others.Any(place => place.Fs == q.Replaces);
        if (!isUntold && q.OwnIndex is { } own && there.All(place => place.Index != own))
            return own;
        if (q.Others.Any(place => place.IsUnresponsive))
            throw new EosException(
                Errno.TryAgain,
                "cannot choose a stripe to rebuild: a server that holds a stripe did not report its index"
            );

        var missing = Enumerable.Range(0, q.Stripes).Except(there.Select(place => place.Index!.Value)).ToList();
        if (missing.Count == 0)
            throw new EosException(Errno.Exists, "no stripe is missing");

        // The replaced location may still hold its stripe, so no other stripe may be created in its place.
        if (isUntold)
            return missing is [var only]
                ? only
                : throw new EosException(Errno.TryAgain, "cannot determine which stripe to move");

        var empty = q.Others.Where(place => place.Index is null).Select(place => place.Fs).ToList();
        if (!q.IsExistingLocation)
            return empty.Count + q.Ordinal < missing.Count
                ? missing[empty.Count + q.Ordinal]
                : throw new EosException(Errno.Exists, "no further stripe is missing");

        if (q.IsOwnUnreadable && missing.Count > 1)
            throw new EosException(Errno.InputOutput, "cannot read the index of the local stripe from the disk");

        // An offline location may hold one of the missing stripes.
        if (missing.Count > empty.Count + 1)
            throw new EosException(
                Errno.TryAgain,
                "cannot determine which stripe was lost while other filesystems of the file are offline"
            );
        return missing[empty.Count(fs => fs.Value < q.Fs.Value)];
    }
}

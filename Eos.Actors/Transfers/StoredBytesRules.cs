using Eos.Fst;
using Eos.Kernel;
using Eos.Layouts;

namespace Eos.Transfers;

/// <summary>Checks that a stored replica or stripe matches the file's metadata in the namespace.</summary>
internal static class StoredBytesRules
{
    /// <summary>
    /// Returns why a replica or stripe is broken, or null if no mismatch is found. Compares its length on disk with its
    /// record, and its record with the capability, which also determines the stripe length.
    /// </summary>
    public static string? FindMismatch(IStoredBytes stored, CapabilityContent content) =>
        (ulong)stored.Length != stored.Head.Size
            ? $"{stored.Length} bytes are on disk, but {stored.Head.Size} were stored"
            : FindMismatch(stored.Head, content);

    /// <summary>Returns how the record differs from the capability, or null. Does not check the data on disk.</summary>
    public static string? FindMismatch(ReplicaRecord record, CapabilityContent content)
    {
        if (content.Layout.IsCoded)
            return FindStripeMismatch(record, content);
        if (record.Stripe is not null)
            return "it is a stripe, but the file is not erasure-coded";
        if (content.Size is { } size && size != record.Size)
            return $"the stored size is {record.Size} bytes, but the namespace has {size}";
        return content.Checksum is { Hex.Length: > 0 } sum && sum != record.Checksum
            ? $"the stored checksum is {record.Checksum.Hex}, but the namespace has {sum.Hex}"
            : null;
    }

    /// <summary>Builds the record of a file that is not read from a local replica.</summary>
    public static ReplicaRecord RecordOf(Capability c, Instant modified) =>
        new(
            c.File,
            c.Directory,
            c.Open,
            c.Content.Size ?? 0,
            c.Content.Checksum,
            c.Content.Layout,
            modified,
            c.Grant.Uid
        )
        {
            Generation = c.Generation,
            Lineage = c.Lineage,
        };

    private static string? FindStripeMismatch(ReplicaRecord record, CapabilityContent content)
    {
        if (record.Stripe is not { } stripe || stripe.Index >= content.Layout.Stripes)
            return "the stored data is not a stripe of the file";
        if (stripe.Format != StripeGeometry.Format)
            return $"stripe format {stripe.Format} is not supported; this node supports format {StripeGeometry.Format}";
        var length = (ulong)StripeGeometry.Of(content.Layout, content.Size ?? 0).StripeLength;
        return content.Size is null || length == record.Size
            ? null
            : $"the stripe has {record.Size} bytes, but {length} are expected";
    }
}

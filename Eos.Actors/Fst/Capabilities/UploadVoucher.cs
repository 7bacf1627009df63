using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Encodes a data server's statement that the locations of an upload have synced their data. It is a read capability
/// for held data, which no gateway issues, so a client cannot commit what it has not stored.
/// </summary>
internal static class UploadVoucher
{
    /// <param name="lost">The locations that did not store their stripes.</param>
    public static Capability Create(Capability upload, ulong size, Checksum checksum, ImmutableArray<FsId> lost) =>
        upload with
        {
            Operation = CapabilityOperation.Read,
            Places = upload.Places.RemoveAll(place => lost.Contains(place.Fs)),
            Content = upload.Content with { Size = size, Checksum = checksum },
            Handle = null,
            Client = null,
        };

    /// <summary>Checks the signature. A voucher does not expire, but its open does.</summary>
    public static bool IsValid(string voucher, CapabilityKeys? keys) =>
        keys is not null
        && SignedCapability.Open(voucher, keys, Instant.Epoch).Capability
            is { Operation: CapabilityOperation.Read, IsHeld: true };

    /// <summary>Returns the commit that a valid voucher stands for.</summary>
    public static FstProtocol.CommitFile ToCommit(string voucher)
    {
        var held = SignedCapability.Peek(voucher)!;
        return new(
            held.Directory,
            held.Open.Op,
            held.Open,
            held.File,
            held.Content.Size!.Value,
            held.Content.Checksum,
            held.Locations,
            held.Modified!.Value
        );
    }
}

using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>The version of a file that a reader has begun with. Not thread-safe.</summary>
/// <param name="Generation">The number of updates, or null if the capability can't be decoded.</param>
internal sealed record ReadVersion(FileId File, OpenId Open, uint? Generation, ulong Size, Checksum Checksum)
{
    /// <summary>The last newer version that was confirmed, so that further ranges need no query.</summary>
    private OpenId? _extension;

    public static ReadVersion Of(FileRecord file) =>
        new(file.Id, file.Open, file.Content.Generation, file.Content.Size, file.Content.Checksum);

    public static ReadVersion Of(Redirect file)
    {
        var capability = SignedCapability.Peek(file.Capability);
        return new(
            file.File,
            file.Open,
            capability?.Generation,
            file.Size,
            capability?.Content.Checksum ?? Checksum.None
        );
    }

    /// <summary>Checks whether a redirect is for this version, or for one that has only been appended to.</summary>
    /// <exception cref="TransferFault">The data server could not be asked.</exception>
    public async Task<bool> IsPrefixOfAsync(Redirect file, Transfer dataPorts, CancellationToken cancel)
    {
        if (file.File != File || file.Size < Size)
            return false;
        if (file.Open == Open || file.Open == _extension)
            return true;
        if (Generation is not { } generation || !await dataPorts.ExtendsAsync(file, generation, cancel))
            return false;

        _extension = file.Open;
        return true;
    }
}

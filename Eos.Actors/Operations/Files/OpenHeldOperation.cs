using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Opens one transfer for a client that holds a file open. Permissions were checked at the open, so the caller must be
/// the same user.
/// </summary>
internal sealed class OpenHeldOperation(HandleProtocol.IByHolder request, VirtualIdentity who, OperationFacts facts)
    : HeldFileOperation(request.Head, SignedCapability.Peek(request.Capability)!, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        if (Opened is not { HasDraft: true } || Opened.Grant.Uid != who.Uid || !HasValidSignature())
            return Refuse(Errno.NotPermitted, "the caller does not have this file open");
        if (request is HandleProtocol.ReadHeld && Opened.IsWriteOnly)
            return Refuse(Errno.AccessDenied, $"{OpenedPath}: no permission to read");
        var answer = await WithFileAsync(Opened.File, OpenAsync);
        return answer ?? Refuse(Errno.Stale, GoneError.Text);
    }

    private async Task<IFinal> OpenAsync(EosPath real, DirectoryProtocol.Found found)
    {
        var held = new HeldFile(who, real, found, null);
        if (request is HandleProtocol.UpdateHeld update)
            return await UpdateAsync(held, update.FirstOffset, update.Avoided);
        var read = (HandleProtocol.ReadHeld)request;
        var open = new OpenRead(request.Head, real.ToString()) { Excluded = read.Excluded };
        return await new OpenReadOperation(open, who, Facts) { Held = held }.RunAsync(Context);
    }

    /// <summary>Verifies the signature only, as an open file may outlast its capability and a key rotation.</summary>
    private bool HasValidSignature() =>
        Facts.SigningKeys() is { } keys
        && SignedCapability.Open(request.Capability, keys, Instant.Epoch).Capability is not null;
}

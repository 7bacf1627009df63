using Eos.Fst;

namespace Eos.Transfers;

/// <summary>
/// Signs the right to read the version that an update is based on. A repair must read that version from the other
/// locations, which the update's own capability does not allow.
/// </summary>
internal sealed class BasisGrantSigner(DataServerParts dependencies)
{
    public ChainGrant Sign(ChainGrant update)
    {
        var capability = update.Capability;
        var ownFs = update.Place.Fs;
        var basis = capability with
        {
            Operation = CapabilityOperation.Read,
            Open = capability.Updates!.Value,
            Updates = null,
            Generation = capability.Generation - 1,
            Fill = null,
            Places = capability.Places.RemoveAll(place => place.Fs == capability.Fill?.Target && place.Fs != ownFs),
            IsWriteOnly = false,
            Pace = CapabilityPace.None,
            Grant = capability.Grant with { Expires = dependencies.Clock.Now + CapabilityGrant.UsualLife },
        };
        return new ChainGrant(basis, SignedCapability.Sign(basis, dependencies.Keys().Current), update.Position);
    }
}

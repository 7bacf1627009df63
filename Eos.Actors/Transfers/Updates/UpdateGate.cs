using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Wraps a filesystem for use by an update. A repair must read the old data from other locations, which the write
/// capability does not allow, so this class signs a read capability for it.
/// </summary>
internal sealed class UpdateGate(IFilesystemGate gate, DataServerParts dependencies) : IFilesystemGate
{
    public FsId Id => gate.Id;

    public IDisk Disk => gate.Disk;

    public FilesystemMeter Meter => gate.Meter;

    public Task<TransferId> BeginAsync(Capability capability, CancellationToken cancel) =>
        gate.BeginAsync(capability, cancel);

    public Task CommitAsync(FilesystemProtocol.Finish upload) => gate.CommitAsync(upload);

    Task<bool> IFilesystemGate.CommitWriteAsync(FilesystemProtocol.Finish upload) => gate.CommitWriteAsync(upload);

    public Task HoldAsync(TransferId transfer, ReplicaRecord record) => gate.HoldAsync(transfer, record);

    public void Settle(FileId file, OpenId open, Settlement settlement) => gate.Settle(file, open, settlement);

    public void FoundBad(ChainGrant replica, ReplicaFault fault) => gate.FoundBad(replica, fault);

    void IFilesystemGate.ReportFailedUpdate(FileId file) => gate.ReportFailedUpdate(file);

    Task<FstProtocol.Owned?> IFilesystemGate.AskDirectoryAsync(FstProtocol.WhoOwns question) =>
        gate.AskDirectoryAsync(question);

    Task IFilesystemGate.DelayAsync(TimeSpan time, CancellationToken cancel) => gate.DelayAsync(time, cancel);

    public void End(TransferId transfer) => gate.End(transfer);

    Task IFilesystemGate.RepairAsync(ChainGrant update, ReplicaFault fault, TimeSpan timeout, CancellationToken cancel)
    {
        var capability = update.Capability;
        var basis = capability with
        {
            Operation = CapabilityOperation.Read,
            Open = capability.Updates!.Value,
            Updates = null,
            Generation = capability.Generation - 1,
            Fill = null,
            Places = capability.Places.RemoveAll(place => place.Fs == capability.Fill?.Target && place.Fs != Id),
            IsWriteOnly = false,
            Pace = CapabilityPace.None,
            Grant = capability.Grant with { Expires = dependencies.Clock.Now + CapabilityGrant.UsualLife },
        };
        var text = SignedCapability.Sign(basis, dependencies.Keys().Current);
        return gate.RepairAsync(new ChainGrant(basis, text, update.Position), fault, timeout, cancel);
    }
}

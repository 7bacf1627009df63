using System.ComponentModel;
using Eos.Admin;
using Eos.Api;
using Eos.Fst;
using Eos.Instance;
using Eos.Journal;
using Eos.Kv;
using Eos.Logs;
using Eos.Mounts;
using Eos.Namespace;
using Eos.Operations;
using Eos.Raft;
using Eos.Traffic;
using Eos.Uplinks;
using Eos.Wire;

namespace Eos;

/// <summary>
/// Lists every message that is stored or leaves a process. No other type depends on all modules.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Manifests
{
    public static readonly IReadOnlyList<Manifest> All =
    [
        .. DirectoryWire.Manifests,
        .. DirectoryStore.Manifests,
        .. TotalsStore.Manifests,
        .. HandoverWire.Manifests,
        .. OwnershipWire.Manifests,
        .. EntryWire.Manifests,
        .. PosixProtocol.Manifests,
        .. TreeProtocol.Manifests,
        .. TreeSnapshotProtocol.Manifests,
        RestoreEntry.Manifest,
        VacateLink.Manifest,
        .. TreeSnapshotSpaceProtocol.Manifests,
        .. OpenStateProtocol.Manifests,
        .. HardLinkProtocol.Manifests,
        .. GhostWire.Manifests,
        ChangeTape.Manifest,
        TapeCopyDropped.Manifest,
        TakeVersion.Manifest,
        SetFill.Manifest,
        CopiesChanged.Manifest,
        .. KeyCommands.Manifests,
        .. UploadCommands.Manifests,
        .. QuotaStore.Manifests,
        .. MoveWire.Manifests,
        .. DetachedWire.Manifests,
        .. MoverWire.Manifests,
        .. IdWire.Manifests,
        .. FstWire.Manifests,
        ReplicaOrder.Manifest,
        OrderResult.Manifest,
        .. InlineProtocol.Manifests,
        LookupFiles.Manifest,
        FilesFound.Manifest,
        ReadTotals.Manifest,
        TotalsRead.Manifest,
        ReadReport.Manifest,
        ReportRead.Manifest,
        NameMoved.Manifest,
        NameForgotten.Manifest,
        TimedCommandWire.Manifest,
        TooLate.Manifest,
        .. ClientMessages.All,
        .. FilesystemWire.Manifests,
        .. RaftWire.Manifests,
        .. KvWire.Manifests,
        .. JournalWire.Manifests,
        .. InstanceWire.Manifests,
        .. LogWire.Manifests,
        .. UpkeepWire.Manifests,
        .. NodeAdminProtocol.Manifests,
        .. RunnerProtocol.Manifests,
        .. TrafficProtocol.Manifests,
        .. LeaseManagerProtocol.Manifests,
        .. UplinkProtocol.Manifests,
    ];

    public static ManifestTable Table { get; } = new(All) { ForHyperion = AdminMessages.All };

    public static Manifest? Find(Type type) => Table.Find(type);

    public static Manifest? Named(string name) => Table.Named(name);
}

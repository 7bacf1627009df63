using System.ComponentModel;
using Akka.Actor;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>What a filesystem's actor is given by its node.</summary>
/// <param name="Directories">Where messages for directories go: the shard region.</param>
/// <param name="Views">Who gets the reports.</param>
/// <param name="Sessions">Gives a fresh id for each start of the actor: it names the actor in operation ids.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FilesystemParts(
    FstProtocol.FsIdentity Identity,
    FstProtocol.ConfigStatus Status,
    IDisk Disk,
    FilesystemMeter Meter,
    ICanTell Directories,
    ICanTell Views,
    IClock Clock,
    Func<Guid> Sessions
)
{
    /// <summary>Tells the configuration of the instance; nobody: there is none.</summary>
    public IActorRef Instance { get; init; } = ActorRefs.Nobody;

    /// <summary>Which directory has a file now, by the index; null: there is no index.</summary>
    public Func<FileId, Task<DirectoryId?>>? Find { get; init; }

    /// <summary>Which files are on this filesystem, by the index; null: there is no index.</summary>
    public ListFiles? List { get; init; }

    /// <summary>What the process takes of its machine now; called where disks are measured.</summary>
    public Func<FstProtocol.FsSystem> System { get; init; } = () => FstProtocol.FsSystem.None;

    /// <summary>
    /// Makes the actor that makes replicas again, from the filesystem's own; null: bad replicas are only counted.
    /// </summary>
    public Func<IActorRef, Props>? Restorer { get; init; }

    /// <summary>The child that reads all replicas in time; null: there is no index to go by.</summary>
    internal Props? Scanner { get; init; }

    /// <summary>Null: the disk serves whichever metadata store its node has.</summary>
    internal DiskAdmission? Admission { get; init; }
}

using System.ComponentModel;
using Akka.Actor;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>The dependencies of a filesystem actor.</summary>
/// <param name="Directories">The shard region of the directories.</param>
/// <param name="Views">The recipient of the reports.</param>
/// <param name="Sessions">Creates a new session id for each start of the actor, for use in operation ids.</param>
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
    /// <summary>The actor that publishes the instance configuration, or <c>Nobody</c>.</summary>
    public IActorRef Instance { get; init; } = ActorRefs.Nobody;

    /// <summary>Checks whether the data port currently needs TLS, which the next report then says.</summary>
    internal Func<bool> RequiresTls { get; init; } = () => false;

    /// <summary>Looks up a file's current directory in the index. Null if there is no index.</summary>
    public Func<FileId, Task<DirectoryId?>>? Find { get; init; }

    /// <summary>Lists this filesystem's files from the index. Null if there is no index.</summary>
    public ListFiles? List { get; init; }

    /// <summary>Measures the resource usage of the process. Called whenever the disk is measured.</summary>
    public Func<FstProtocol.FsSystem> System { get; init; } = () => FstProtocol.FsSystem.None;

    /// <summary>
    /// Creates the repair actor's props, given the filesystem actor. If null, bad replicas are only counted.
    /// </summary>
    public Func<IActorRef, Props>? Restorer { get; init; }

    /// <summary>Reads a small file for a gateway on another node.</summary>
    internal Func<InlineProtocol.ReadFile, Task<InlineProtocol.Response>> ReadInline { get; init; } =
        read => Task.FromResult(new InlineProtocol.Response(read.Fs, read.Op, IsSuccess: false));

    /// <summary>The props of the child that periodically scans all replicas. Null if there is no index.</summary>
    internal Props? Scanner { get; init; }

    /// <summary>Checks that the disk belongs to the node's metadata store. Null to skip the check.</summary>
    internal DiskAdmission? Admission { get; init; }

    internal EncryptionProbe Encryption { get; init; } = EncryptionProbe.WithoutDeclarations;

    /// <inheritdoc cref="MetadataStore.RequiresEncryption"/>
    internal Func<bool> RequiresEncryption { get; init; } = () => false;

    internal FilesystemFacts CreateContext(
        Guid session,
        FstProtocol.FsIdentity identity,
        FilesystemSettings settings,
        DeletionPause pause
    ) =>
        new(Clock.Now, session, RequiresTls() ? identity with { IsEncrypted = true } : identity, Status, settings)
        {
            DeletionPause = pause,
            RequiresEncryption = RequiresEncryption(),
            Encryption = Encryption,
        };
}

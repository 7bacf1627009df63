using System.Collections.Immutable;
using Akka.Actor;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>The options with which a job runs.</summary>
/// <param name="Token">The fencing token of the master lease, or 0 if a command runs the job.</param>
/// <param name="Lease">The time after which a filesystem abandons an order that is not renewed.</param>
/// <param name="Overdue">The filesystems that have been offline for longer than the grace period.</param>
internal sealed record JobOptions(ulong Token, TimeSpan Lease, IReadOnlySet<FsId> Overdue)
{
    /// <summary>Options for a job run by a command: its orders never expire, and no filesystem is overdue.</summary>
    public static readonly JobOptions OfCommand = new(0, TimeSpan.Zero, ImmutableHashSet<FsId>.Empty);

    /// <summary>The max rate of each transfer, in bytes per second, or 0 for no limit.</summary>
    public ulong Bandwidth { get; init; }

    /// <summary>The copies of all services, or null if the job runs on its own.</summary>
    public CopyLoad? Load { get; init; }
}

/// <summary>The arguments from which a job's operation is constructed.</summary>
internal sealed record JobStart(Head Head, OperationFacts Facts, JobOptions Options);

/// <summary>The outcome of a job. Never serialized.</summary>
/// <param name="Failure">The error, or null if the job succeeded or the file no longer exists.</param>
internal sealed record JobResult(OpId Op, Refusal? Failure) : IFinal, INoSerializationVerificationNeeded
{
    /// <summary>The number of bytes written to disks.</summary>
    public ulong Bytes { get; init; }

    /// <summary>Whether the file lacked copies, so that the bytes restored its redundancy.</summary>
    public bool WasDegraded { get; init; }

    /// <summary>The remaining faults of the file's copies, or null if the job did not check them.</summary>
    public ImmutableArray<Finding>? Findings { get; init; }

    /// <summary>The current classification of an unindexed copy, or null if the job did not check it.</summary>
    public Stray? Stray { get; init; }

    /// <summary>Checks whether an error is probably transient, such as a busy file or an offline server.</summary>
    public static bool IsTransient(Errno why) =>
        why
            is Errno.Busy
                or Errno.TryAgain
                or Errno.Stale
                or Errno.TimedOut
                or Errno.NetworkUnreachable
                or Errno.NoNetwork
                or Errno.Communication;

    /// <summary>Converts a response to a job result. A report fails if it lists leftovers after line one.</summary>
    public static JobResult Of(IFinal answer) =>
        answer switch
        {
            JobResult result => result,
            Refused refused => new(answer.Op, refused.Refusal),
            Unknown => new(answer.Op, new Refusal(Errno.TimedOut, "a filesystem or directory did not respond")),
            Report { Lines: [_, var left, ..] } => new(answer.Op, new Refusal(Errno.InputOutput, left)),
            _ => new(answer.Op, null),
        };
}

/// <summary>Represents an item for which a background service plans a job.</summary>
/// <param name="File">The file id, or 0 if the item is the directory itself.</param>
/// <param name="Entry">The file's entry, or null if the file is not at its indexed location.</param>
internal sealed record SourceItem(FileId File, DirectoryId Directory, FileEntry? Entry)
{
    public ImmutableArray<Finding> Findings { get; init; } = [];

    /// <summary>The unindexed copy, if the source lists such copies.</summary>
    public Stray? Stray { get; init; }

    /// <summary>The requested job, if the source is a queue.</summary>
    public StoredJob? Job { get; init; }

    /// <summary>The directory, if the source searches for rules.</summary>
    public WalkedDirectory? Walked { get; init; }

    /// <summary>The entry's name in the directory, if the source lists names.</summary>
    public string Name { get; init; } = "";

    /// <summary>
    /// A row that an index lacks, or has without its entry. The runner stores the change instead of planning a job. It
    /// affects only the master's own rows, so it never hides one that a directory has written meanwhile.
    /// </summary>
    public Kv.SystemProtocol.IndexOp? Correction { get; init; }
}

/// <param name="Attributes">The attributes. A walk includes those of a linked directory and the space.</param>
internal sealed record WalkedDirectory(
    EosPath Path,
    DirectoryRecord Record,
    ImmutableSortedDictionary<string, string> Attributes,
    bool IsEmpty
);

/// <summary>One page of items from a file source. Never serialized.</summary>
/// <param name="Next">The cursor of the next page, or null if this is the last page.</param>
internal sealed record SourcePage(OpId Op, ImmutableArray<SourceItem> Items, byte[]? Next)
    : IFinal,
        INoSerializationVerificationNeeded;

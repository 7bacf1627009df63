using System.Collections.Immutable;
using Akka.Actor;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Raft;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>On which terms a job runs.</summary>
/// <param name="Token">Of the master's lease; 0: a command runs the job.</param>
/// <param name="Lease">Filesystems give an order up that is not repeated for this long.</param>
/// <param name="Overdue">Filesystems that have been away for longer than the grace time.</param>
internal sealed record JobTerms(ulong Token, TimeSpan Lease, IReadOnlySet<FsId> Overdue)
{
    /// <summary>A command's orders go on after its request, and it waits for no filesystem.</summary>
    public static readonly JobTerms OfCommand = new(0, TimeSpan.Zero, ImmutableHashSet<FsId>.Empty);

    /// <summary>Bytes a second of each transfer at most; 0: any number.</summary>
    public ulong Bandwidth { get; init; }
}

/// <summary>What the operation of a job is made from.</summary>
internal sealed record JobStart(Head Head, OperationFacts Facts, JobTerms Terms);

/// <summary>How a job has ended. Never leaves the process.</summary>
/// <param name="Failure">Null: the file is as the job wanted it, or gone.</param>
internal sealed record JobResult(OpId Op, Refusal? Failure) : IFinal, INoSerializationVerificationNeeded
{
    /// <summary>Bytes that were written to disks.</summary>
    public ulong Bytes { get; init; }

    /// <summary>What is wrong with the file's copies now; null: the job has not looked.</summary>
    public ImmutableArray<Finding>? Findings { get; init; }

    /// <summary>What a copy without a row in the index is now; null: the job has not looked.</summary>
    public Stray? Stray { get; init; }

    /// <summary>Whether a failure is likely to pass: the file is in use, or a server is away.</summary>
    public static bool MayPass(Errno why) =>
        why
            is Errno.Busy
                or Errno.TryAgain
                or Errno.Stale
                or Errno.TimedOut
                or Errno.NetworkUnreachable
                or Errno.NoNetwork
                or Errno.Communication;

    /// <summary>
    /// The same of any operation. A report has one line, and then one for each thing that was left undone.
    /// </summary>
    public static JobResult Of(IFinal answer) =>
        answer switch
        {
            JobResult result => result,
            Refused refused => new(answer.Op, refused.Refusal),
            Unknown => new(answer.Op, new Refusal(Errno.TimedOut, "a filesystem or directory has not answered")),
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

    /// <summary>Of a source of copies without a row: what is known of it.</summary>
    public Stray? Stray { get; init; }

    /// <summary>Of a queue: what was asked for.</summary>
    public StoredJob? Job { get; init; }

    /// <summary>Of a walk that looks for attributes: the directory.</summary>
    public WalkedDirectory? Walked { get; init; }

    /// <summary>Of a source of names: the name in the directory.</summary>
    public string Name { get; init; } = "";
}

/// <param name="Attributes">Those that count there, also of a linked directory and of the space.</param>
internal sealed record WalkedDirectory(
    EosPath Path,
    DirectoryRecord Record,
    ImmutableSortedDictionary<string, string> Attributes,
    bool IsEmpty
);

/// <summary>Some items of a source. Never leaves the process.</summary>
/// <param name="Next">Where the source goes on; null: that was all.</param>
internal sealed record SourcePage(OpId Op, ImmutableArray<SourceItem> Items, byte[]? Next)
    : IFinal,
        INoSerializationVerificationNeeded;

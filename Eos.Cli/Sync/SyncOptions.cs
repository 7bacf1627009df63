using Eos.Kernel;

namespace Eos.Cli.Sync;

internal sealed record SyncOptions(int Jobs, OwnerMap Owners, ExcludeList Excludes)
{
    public bool Deletes { get; init; }

    /// <summary>The max number of entries to remove, or null for no limit.</summary>
    public long? MaxDelete { get; init; }

    public bool ComparesChecksums { get; init; }

    public bool IsDryRun { get; init; }

    /// <summary>Whether to also copy versions, settings, owners and ACLs from S3 or EOS.</summary>
    public bool CopiesAll { get; init; }

    /// <summary>Whether this is the check of a full import: <c>--all --dry-run --exit-code</c>.</summary>
    public bool Checks { get; init; }

    /// <summary>The users of MinIO that a full import copies, or null for none.</summary>
    public IamExport? Iam { get; init; }

    public AcceptedKinds Accepted { get; init; } = AcceptedKinds.None;

    public bool Widens { get; init; }

    /// <summary>Whether the user has named an owner, which then also replaces that of existing entries.</summary>
    public bool SetsOwner { get; init; }

    /// <summary>The max rate at which all files together are read, in bytes per second, or 0 for no limit.</summary>
    public ulong BytesPerSecond { get; init; }

    /// <summary>Throws if there is a reason why a copy would be open to more users, unless that is allowed.</summary>
    public void RejectWidening(SyncPair pair, string? reason)
    {
        if (reason is not null && !Widens)
            throw new EosException(
                Errno.NotPermitted,
                $"{pair.SourcePath}: skipped because {reason}; use --widen to copy it"
            );
    }
}

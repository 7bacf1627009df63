using Eos.Api;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Verifies the <see cref="CachedBucket"/> of an upload, as root.</summary>
internal sealed class CachedBucketCheck(Head head, OperationFacts facts, IOperationContext context)
    : DirectoryClient(head, HeldFileOperation.RootIdentity, facts, context)
{
    /// <summary>Checks that the bucket is unchanged, and that the upload's directory still has its name.</summary>
    /// <param name="isInline">Whether the commit checks the digest, if the directory is the bucket itself.</param>
    public async Task<bool> IsCurrentAsync(CachedBucket bucket, KnownPlace directory, bool isInline)
    {
        if (await ParseAsync(bucket.Path) is not ({ } path, null))
            return false;
        var (top, end) = await ResolveDirectoryIdAsync(path);
        if (end is not null || top.Directory != bucket.Id || top.Links != directory.Links)
            return false;
        if (directory.Directory == bucket.Id)
            return isInline || Matches(bucket, await AskAsync(Lookup(bucket.Id, "")));

        var inParent = Lookup(directory.Record.Parent, directory.Path.Name);
        var replies = await AskAllAsync(
            directory.Record.Parent == bucket.Id ? [inParent] : [inParent, Lookup(bucket.Id, "")]
        );
        return replies[0] is DirectoryProtocol.Found { Entry: ChildEntry child }
            && child.Id == directory.Directory
            && Matches(bucket, replies[^1]);
    }

    /// <summary>Checks whether a lookup in the bucket shows the cached settings.</summary>
    public static bool Matches(CachedBucket bucket, DirectoryProtocol.IReply? reply) =>
        reply is DirectoryProtocol.Found found && CachedBucket.DigestOf(found.Self) == bucket.Digest;
}

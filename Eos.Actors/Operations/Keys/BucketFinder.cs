using Eos.Api;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Finds out, as root, whether S3 serves a directory. A copy may have a bucket's settings too.</summary>
internal sealed class BucketFinder(OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, facts, context)
{
    /// <summary>A bucket lies in the directory of buckets, or its owner's or root's link there leads to it.</summary>
    public async Task<bool> IsBucketAsync(EosPath path, DirectoryRecord directory)
    {
        var (buckets, missing) = await ResolveAsync(EosPath.OfOwn(ObjectNames.BucketsOf(Facts.Settings.Instance)));
        if (missing is not null || buckets.Directory == directory.Parent)
            return missing is null;

        var read = new DirectoryProtocol.ReadPage(buckets.Directory, Facts.NewOp(), "", EntryPages.MaxEntries);
        while (await AskAsync(read) is DirectoryProtocol.Page { Entries.IsEmpty: false } page)
        {
            foreach (var link in page.Entries.OfType<FileEntry>().Where(entry => IsTrusted(entry.File)))
            {
                if ((await ResolveAsync(buckets.Path.Child(link.Name))).Value?.Directory == directory.Id)
                    return true;
            }

            read = read with { Op = Facts.NewOp(), After = page.Entries[^1].Name };
        }

        return false;

        bool IsTrusted(FileRecord link) =>
            link.IsLink
            && (link.Owner.Uid == directory.Owner.Uid || (link.Owner.Uid == 0 && link.Link.TrimEnd('/') == $"{path}"));
    }
}

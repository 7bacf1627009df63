using Eos.Identity;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>Finds those of the shares that a restore from the recycle bin would resume at or below a path.</summary>
internal sealed class RecycledShares(string top, List<Share> shares, OperationFacts facts, IOperationContext context)
    : RecycleWalk(_ => true, [], facts, context)
{
    public List<Share> Found { get; } = [];

    protected override async Task VisitAsync(RecycleFolder folder)
    {
        await foreach (var item in ReadItemsAsync(folder))
        {
            if (!$"{item.Path}/".StartsWith($"{top}/", StringComparison.Ordinal))
                continue;
            foreach (var share in shares)
            {
                if (await HoldsAsync(item, share.Entry))
                    Found.Add(share);
            }
        }
    }

    private async Task<bool> HoldsAsync(RecycleItem item, SharedEntry shared)
    {
        if (item.Entry is not ChildEntry tree)
            return shared.IsFile && ((FileEntry)item.Entry).File.ShareId == shared.Id;
        return (!shared.IsFile && tree.Seed.Attributes.GetValueOrDefault(RecycleNames.EmptiedKey) == $"{shared.Id}")
            || await Facts.ShareLocations.IsWithinAsync(Context, shared, tree.Id, Facts.Now);
    }
}

using System.Collections.Immutable;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>Reads the directory that another one names in <see cref="AttributeRules.LinkKey"/>.</summary>
internal static class LinkedDirectory
{
    /// <summary>Reads the attributes as root, because the caller need not have access to the directory.</summary>
    public static async Task<ImmutableSortedDictionary<string, string>> ReadAttributesAsync(
        string link,
        OperationFacts facts,
        IOperationContext context
    )
    {
        var none = ImmutableSortedDictionary<string, string>.Empty;
        if (EosPath.Parse(link).Path is not { } path)
            return none;
        var (place, end) = await new PathWalker(DirectorySession.OfRoot(facts, context)).GetCachedDirectoryAsync(path);
        var all = end is null ? place.Record.Attributes : none;
        return all.RemoveRange(all.Keys.Where(key => key == AttributeRules.LinkKey || DavRules.IsKey(key)));
    }
}

using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Services;

/// <summary>
/// Computes a directory's permissions for the time in which it holds both old and new files. They grant nothing that
/// either the old or the new permissions withhold.
/// </summary>
internal static class MirrorNarrowing
{
    private static readonly string[] GrantKeys =
    [
        EntryAcl.SysKey,
        EntryAcl.UserKey,
        EntryAcl.OwnerKey,
        PosixAcl.AccessKey,
        GrantRules.BucketKey,
        AttributeKeys.ShareOwner,
        RecipientEntries.Key,
    ];

    /// <param name="hasMoved">Whether the copy is not yet below its new ancestors, which may be private.</param>
    /// <returns>Null if the permissions are the same.</returns>
    public static TreeEntry? Between(TreeEntry existing, TreeEntry wanted, bool hasMoved = false)
    {
        // A directory with another key is the top of a new mirror, and has no old files.
        if (existing.Key != wanted.Key)
            return wanted;

        var (old, next) = (existing.Properties, wanted.Properties);
        var hasSameRules = !hasMoved && old.Owner == next.Owner && RulesOf(old).SequenceEqual(RulesOf(next));
        if (hasSameRules && old.Mode == next.Mode)
            return null;

        var rights = old.Mode & next.Mode & (hasSameRules ? Modes.Permissions : Modes.OwnerBits);
        var narrowed = next with
        {
            Owner = !hasMoved && old.Owner?.Uid == next.Owner?.Uid ? next.Owner : default(Owner),
            Mode = (next.Mode & ~Modes.Permissions) | rights,
            Modified = old.Modified,
            Attributes = hasSameRules ? next.Attributes : WithBothBlocks(old, next).RemoveRange(GrantKeys),
        };
        return wanted with { Properties = narrowed };
    }

    /// <summary>Returns the new attributes, with every flag of the old and the new public access block.</summary>
    private static ImmutableSortedDictionary<string, string> WithBothBlocks(FileImport old, FileImport next)
    {
        if (!old.Attributes.TryGetValue(PublicAccess.Key, out var earlier))
            return next.Attributes;
        var both =
            PublicAccess.Parse(earlier) | PublicAccess.Parse(next.Attributes.GetValueOrDefault(PublicAccess.Key));
        return next.Attributes.SetItem(PublicAccess.Key, $"{both}");
    }

    private static IEnumerable<KeyValuePair<string, string>> RulesOf(FileImport directory) =>
        directory.Attributes.Where(one => !AttributeKeys.IsPlain(one.Key));
}

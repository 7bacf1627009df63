using System.Collections.Immutable;
using Eos.Api;

namespace Eos.Namespace;

/// <summary>Selects the attributes that a restore from a snapshot copies. Locks, shares and versions are not.</summary>
internal static class RestoredProperties
{
    public static bool IsPermission(string key) =>
        PosixAcl.IsKey(key)
        || key
            is EntryAcl.SysKey
                or EntryAcl.UserKey
                or EntryAcl.EvaluateKey
                or EntryAcl.OwnerKey
                or PosixRules.Key
                or RecipientEntries.Key
                or PrivateEntries.InheritedKey;

    public static bool IsRestored(string key) =>
        IsPermission(key)
        || AttributeKeys.IsPlain(key)
        || key is ObjectAttributes.ETag or ObjectAttributes.Tags
        || key.StartsWith(ObjectAttributes.Header, StringComparison.Ordinal);

    /// <summary>Replaces the selected attributes of an entry with those of another.</summary>
    public static ImmutableSortedDictionary<string, string> Merge(
        ImmutableSortedDictionary<string, string> own,
        ImmutableSortedDictionary<string, string> other,
        Func<string, bool> isSelected
    ) => own.RemoveRange(own.Keys.Where(isSelected)).SetItems(other.Where(one => isSelected(one.Key)));

    public static FileRecord Apply(FileRecord file, FileImport restored) =>
        file with
        {
            Owner = restored.Owner ?? file.Owner,
            Mode = restored.Mode & ~SetIds.Both,
            SetIds = restored.Mode & SetIds.Both,
            Times = file.Times with { Modified = restored.Modified },
            Attributes = Merge(file.Attributes, restored.Attributes, IsRestored),
        };
}

using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Handles imports: uploads that specify the file's owner, mode, time and attributes.</summary>
internal static class ImportRules
{
    /// <summary>Checks that the caller may replace any existing file and set the imported properties.</summary>
    public static Refusal? Validate(DirectoryState s, OpenFile c, FileEntry? replaced, Facts facts)
    {
        if (c.Plan.Import is not { } import)
            return null;

        var (caller, directory) = (c.Call.Caller, s.Self!);
        if (import.MirrorKey.Length > 0)
            return !TreeRules.IsMirror(caller)
                    ? new Refusal(Errno.NotPermitted, "only a mirror can import files with mirror keys")
                : directory.Id != import.Directory ? new Refusal(Errno.Stale, "the directory was renamed")
                : null;
        if (import.Owner is not null && !caller.IsRoot)
            return new Refusal(Errno.NotPermitted, "only root can set the owner of an uploaded file");

        var file = Apply(directory, EntryRules.EmptyFile(s, c.Call, c.Plan.File, 0, default, facts), import);
        return (replaced is null ? null : c.Authorize(s, facts, EntryAction.Replace, replaced))
            ?? import
                .Attributes.Select(one => ValidateAttribute(one.Key, one.Value))
                .FirstOrDefault(refusal => refusal is not null)
            ?? AttributeRules.ValidateSize(file.Attributes.Clear(), file.Attributes);

        Refusal? ValidateAttribute(string key, string value) =>
            AttributeRules.IsKey(key)
            && (
                key is PosixAcl.AccessKey or ObjectAttributes.ETag or ObjectAttributes.Tags
                || key.StartsWith(ObjectAttributes.Header, StringComparison.Ordinal)
                || AttributeKeys.IsPlain(key)
            )
                ? OwnershipRules.ChangeAttribute(caller, directory, file, key) ?? AttributeRules.Check(key, value)
                : new Refusal(Errno.Invalid, $"an upload cannot set '{key}'");
    }

    /// <summary>Removes from the plan the set-ID bits that the caller may not set.</summary>
    public static OpenPlan Restrict(DirectoryRecord directory, Caller caller, OpenPlan plan) =>
        plan.Import is not { } import
            ? plan
            : plan with
            {
                Import = import with
                {
                    Mode =
                        (import.Mode & Modes.PermissionsAndSticky)
                        | OwnershipRules.AllowedSetIds(
                            caller,
                            OwnershipRules.OwnerOfNew(caller, directory),
                            import.Mode
                        ),
                },
            };

    /// <summary>Applies the imported properties. A private file stays private in an older tree too.</summary>
    /// <param name="file">The new file, with the owner from its open.</param>
    public static FileRecord Apply(DirectoryRecord directory, FileRecord file, FileImport import)
    {
        if (import.MirrorKey.Length > 0)
            return MirrorRules.Apply(file, import);
        var attributes = file
            .Attributes.RemoveRange(
                file.Attributes.Keys.Where(key =>
                    AttributeKeys.IsPlain(key)
                    || key is PosixAcl.AccessKey or PosixRules.Key or PrivateEntries.InheritedKey
                )
            )
            .SetItems(import.Attributes);
        if (PosixAcl.Of(import.Attributes, import.Mode) is { } acl)
            attributes = attributes.SetItem(PosixAcl.AccessKey, acl.StoredText);
        var imported = file with
        {
            Owner = import.Owner ?? file.Owner,
            Mode = import.Mode & Modes.PermissionsAndSticky,
            SetIds = import.Mode & SetIds.Both,
            Times = file.Times with { Modified = import.Modified },
            Attributes = attributes,
        };
        return PrivateMarks.Apply(directory, imported);
    }
}

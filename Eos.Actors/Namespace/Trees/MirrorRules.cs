using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Gives an entry exactly the properties of its original, at another site or in a backup.</summary>
internal static class MirrorRules
{
    public static Decision Copy(DirectoryState s, TreeProtocol.CopyEntry c, Facts facts)
    {
        var (original, stamp) = (c.Original, c.StampAt(facts));
        if (c.Call.Caller is not { IsRoot: true, App: TreeRules.MirrorApp or TreeRules.RestoreApp })
            return c.Refuse(Errno.NotPermitted, "only a mirror or a restore can copy entries");
        if (original.LinkedBy.Length > 0 && HardLinkRules.FindLink(s, c.Name) is { } link)
        {
            var attributes = link.Attributes.SetItem(HardLinkRules.CreatorKey, original.LinkedBy);
            var owner = (c.Call.Caller.App == TreeRules.RestoreApp ? original.Properties.Owner : null) ?? link.Owner;
            link = link with { Attributes = attributes, Owner = owner };
            return Decision.Accept(new FileMade(stamp, c.Name, link), c.Done());
        }

        if (c.Name.Length == 0)
        {
            var self = Apply(s.Self!, original.Properties);
            return Decision.Accept(
                new TreeProtocol.DirectoryCopied(stamp, original.Properties),
                c.Done(),
                OwnershipRules.InformParent(s, c, self.Owner, self.Mode)
            );
        }

        var file = s.Entries.Find(c.Name) switch
        {
            null when original.Size == 0 => EntryRules.EmptyFile(s, c.Call, c.NewFile, 0, c.Layout, facts) with
            {
                Link = original.Link,
                Special = original.Special,
            },
            FileEntry { File: var there } when MirrorKeys.Of(there) == original.Key => there.ChangedAt(facts.Now),
            _ => null,
        };
        return file is null
            ? c.Refuse(Errno.Stale, $"'{c.Name}' is missing or is not a copy of the original file")
            : Decision.Accept(new FileMade(stamp, c.Name, Apply(file, original.Properties)), c.Done());
    }

    public static FileRecord Apply(FileRecord file, FileImport original) =>
        (
            file with
            {
                Owner = original.Owner ?? file.Owner,
                Mode = original.Mode & ~SetIds.Both,
                SetIds = original.Mode & SetIds.Both,
                Times = file.Times with { Modified = original.Modified },
                Attributes = MirroredAttributes.Merge(file.Attributes, original.Attributes),
            }
        ).AsCopyOf(original.MirrorKey);

    public static DirectoryRecord Apply(DirectoryRecord directory, FileImport original) =>
        directory with
        {
            Owner = original.Owner ?? directory.Owner,
            Mode = original.Mode & ~(SetIds.Both << TreeEntry.DirectorySetIdShift),
            SetIds = (original.Mode >> TreeEntry.DirectorySetIdShift) & SetIds.Both,
            Times = directory.Times with { Modified = original.Modified },
            Attributes = MirroredAttributes.Merge(directory.Attributes, original.Attributes),
            Mirrored = original.MirrorKey,
        };
}

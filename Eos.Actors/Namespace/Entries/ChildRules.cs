using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Creates directories. See <see cref="RemovalRules"/> for their removal.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ChildRules
{
    public static Decision Begin(DirectoryState s, Begin c, Facts facts) =>
        s.Life switch
        {
            Life.Unborn => Decision.Accept(new Begun(c.StampAt(facts), c.Seed), c.Done() with { Epoch = facts.Epoch }),
            Life.Gone => Decision.Answer(new Gone(c.Directory, c.Call.Op)),
            _ => Decision.Answer(c.Done()),
        };

    /// <summary>
    /// Creates a subdirectory. If the parent has <see cref="Permission.Inherit"/>, the child inherits its mode and
    /// attributes, including that flag.
    /// </summary>
    public static Decision MakeChild(DirectoryState s, MakeChild c, Facts facts)
    {
        if (EosPath.CheckName(c.Name) is { } bad)
            return c.Refuse(bad);
        if (s.Entries.Find(c.Name) is not null)
            return c.Refuse(Errno.Exists, $"'{c.Name}' exists");
        var parent = s.Self!;
        if (c.Authorize(s, facts, EntryAction.CreateDirectory) is { } denied)
            return c.Refuse(denied);

        var mode = c.IsModeInherited && TeamDirectory.Is(parent) ? null : TeamDirectory.ModeOfNew(parent, c.Mode);
        var seed = new DirectoryRecord(
            c.Child,
            parent.Id,
            OwnershipRules.OwnerOfNew(c.Call.Caller, parent),
            mode is { } wanted ? (wanted & Modes.PermissionsAndSticky) | Permission.Inherit : parent.Mode,
            Times.At(facts.Now),
            DavRules.InheritDeepLocks(AttributeRules.Inherited(parent, c.Name), parent, facts.Now)
        );
        seed = PosixCreation.Directory(parent, seed, mode);
        seed = seed with { Attributes = RecipientEntries.Mark(seed.Attributes, c.Call.Caller, parent) };
        if (
            (mode is null || c.IsModeInherited)
            && PrivateEntries.IsPrivate(seed.Mode)
            && (parent.IsPosix() || PrivateEntries.MarksChildren(parent.Attributes))
            && EntryRoles.OfName(c.Name).IsListed()
        )
            seed = seed with { Attributes = seed.Attributes.SetItem(PrivateEntries.InheritedKey, "1") };
        seed = SaveRules.PlanDirectory(s, c, seed, facts);
        if (c.IsPosix && !parent.IsPosix())
        {
            if (OwnershipRules.MayChangeMode(c.Call.Caller, seed, null) is { } refusal)
                return c.Refuse(refusal);
            seed = seed with { Attributes = seed.Attributes.SetItem(PosixRules.Key, PosixRules.Posix) };
        }

        if (c.Template is { } template && c.Call.Caller.IsRoot)
            seed = template with
            {
                Id = c.Child,
                Parent = parent.Id,
                IsQuotaNode = false,
                Mirrored = TreeRules.IsMirror(c.Call.Caller) ? template.Mirrored : "",
            };
        var isKeeper = c.Call.Caller is { IsRoot: true, App: TreeSnapshotProtocol.KeeperApp };
        seed = TreeRules.Inherit(parent, c.Name, seed) with { HoldsProc = false };
        if (isKeeper && c.Template is { } store)
            seed = seed with { Snapshots = store.Snapshots };

        return Decision.Accept(
            new ChildAdded(c.StampAt(facts), c.Name, seed),
            new ChildMade(c.Directory, c.Call.Op, seed)
        );
    }
}

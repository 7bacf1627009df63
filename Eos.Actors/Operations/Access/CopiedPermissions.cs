using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Keeps the copy of a private file private. The copying client supplies the source.</summary>
internal sealed class CopiedPermissions(Head head, VirtualIdentity who, OperationFacts facts, IOperationContext context)
    : DirectoryClient(head, who, facts, context)
{
    private readonly bool _isSyncClient = head.Claim.IsSyncClient;

    public static bool AreRequested(ImmutableSortedDictionary<string, string> options) =>
        options.ContainsKey(CopyOptions.Source)
        || options.ContainsKey(CopyOptions.Private)
        || options.ContainsKey(CopyOptions.SourceMode);

    public async Task<DirectoryProtocol.OpenPlan> ApplyAsync(
        DirectoryProtocol.OpenPlan plan,
        DirectoryRecord target,
        ImmutableSortedDictionary<string, string> options
    )
    {
        if (options.ContainsKey(CopyOptions.Private))
            return AsPrivate(plan);
        if (Modes.TryParse(options.GetValueOrDefault(CopyOptions.SourceMode, "")) is { } local)
            plan = plan with { Mode = plan.Mode ?? ((local & Modes.OthersRead) == 0 ? local & Modes.OwnerBits : null) };
        if (!options.TryGetValue(CopyOptions.Source, out var text))
            return plan;
        if (await ParseAsync(text) is not ({ } path, null))
            return plan;
        var (found, _) = await StatEntryAsync(path, follow: true);
        if (found is not FoundFile { Above: { } above, Record: var source })
            return plan;
        if (await new ProtectedLinks(Facts, Context).ContainsAsync(path, source))
            return AsPrivate(plan);
        return Find(Caller, above, source, target) is var (mode, marks)
            ? plan with
            {
                Mode = mode,
                Headers = (plan.Headers ?? NoOptions).SetItems(marks),
            }
            : plan;
    }

    /// <summary>Rejects an upload that its sync client could not read, and so would delete locally.</summary>
    public Refusal? CheckSyncAccess(DirectoryProtocol.OpenPlan plan, DirectoryRecord target, string name) =>
        _isSyncClient
        && plan.Mode is { } mode
        && PrivateEntries.IsPrivate(mode, plan.Headers ?? NoOptions)
        && OwnershipRules.OwnerOfNew(Caller, target).Uid != Caller.Uid
            ? new(
                Errno.AccessDenied,
                $"{name}: cannot be stored private, because new files here belong to the folder's owner"
            )
            : null;

    /// <summary>Returns the record that a file's copy would have, as far as it decides on access.</summary>
    /// <param name="replaced">The file that has the name of the copy, or null.</param>
    public static FileRecord PredictFile(Caller caller, AccessSite source, DirectoryRecord target, FileRecord? replaced)
    {
        var copy = source.File! with
        {
            Owner = OwnershipRules.OwnerOfNew(caller, target),
            Mode = PosixCreation.FileMode(target, "", null, Modes.OwnerReadWrite | Modes.AllRead),
            Attributes = NoOptions,
            InSnapshot = null,
        };
        return Find(caller, source.Directory, source.File!, target) is var (mode, marks)
            ? copy with
            {
                Mode = mode,
                Attributes = marks,
            }
            : replaced ?? PrivateMarks.OfNew(target, PosixCreation.WithAcl(target, copy), null);
    }

    /// <summary>Returns the record that a directory's copy would have, as far as it decides on access.</summary>
    public static DirectoryRecord PredictDirectory(
        Caller caller,
        DirectoryRecord source,
        DirectoryRecord parent,
        string name
    )
    {
        var attributes = AttributeRules.Inherited(parent, name).SetItem(PrivateEntries.InheritedKey, "1");
        var owner = OwnershipRules.OwnerOfNew(caller, parent);
        var copy = new DirectoryRecord(default, parent.Id, owner, parent.Mode, parent.Times, attributes);
        if ((source.Mode & Modes.OthersRead) != 0)
            return PosixCreation.Directory(parent, copy, null);

        var mode = Modes.OwnerBits | ModeAccess.ModeOfCopy(source.Owner, source.Mode, null, owner.Gid);
        if (PrivateEntries.IsPrivate(source))
            return copy with { Mode = mode, Attributes = attributes.Remove(PrivateEntries.InheritedKey) };
        return copy with { Mode = TeamDirectory.Is(parent) ? PrivateEntries.ForTeam(mode) : mode };
    }

    private static DirectoryProtocol.OpenPlan AsPrivate(DirectoryProtocol.OpenPlan plan) =>
        plan with
        {
            Mode = Modes.OwnerReadWrite,
            Headers = (plan.Headers ?? NoOptions).SetItem(PosixRules.Key, PosixRules.Posix),
        };

    /// <summary>Returns the mode and the attributes that keep a copy closed, or null if it needs none.</summary>
    private static (uint Mode, ImmutableSortedDictionary<string, string> Marks)? Find(
        Caller caller,
        DirectoryRecord above,
        FileRecord source,
        DirectoryRecord target
    )
    {
        var isInherited = !PrivateEntries.IsPrivate(source.Mode, source.Attributes);
        if (!PosixRules.IsPrivate(above, source) || (isInherited && TeamDirectory.Is(target)))
            return null;

        var gid = OwnershipRules.OwnerOfNew(caller, target).Gid;
        var defaultAcl = target.Attributes.GetValueOrDefault(PosixAcl.DefaultKey);
        var mode = ModeAccess.ModeOfCopy(source.Owner, source.Mode, source.Attributes, gid, defaultAcl);
        var marks = PrivateMarks.Mark;
        return (
            mode,
            isInherited && PrivateEntries.IsPrivate(mode) ? marks.Add(PrivateEntries.InheritedKey, "1") : marks
        );
    }
}
